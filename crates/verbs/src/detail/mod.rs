//! Serializable views of rollouts. They are what `-o json` prints, so their field names are an interface.
//!
//! A summary needs only the rollout and its workload. A view adds revisions, Pods and budgets.

pub mod age;
pub mod batch;
pub mod check;
pub mod percent;
pub mod plan;
pub mod rules;
pub mod steps;
pub mod traffic;
pub mod workload;

use std::fmt;

use cluster::Front;
use engine::Named;
use engine::reason::Reason;
use engine::rejection::Rejection;
use resources::progress::{Condition, Reported};
use resources::rollout::BatchRelease;
use serde::{Serialize, Serializer};
use view::warning::Warning;

use self::batch::BatchSummary;
use self::check::CheckView;
use self::percent::{PercentSummary, StatefulsetRolloutView};
use self::steps::{RolloutView, StepsSummary};
use crate::facts::StatefulsetRolloutFacts;
use crate::facts::rollout::RolloutFacts;
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{Session, VerbError, caveat, diagnosis};

/// The summary of a rollout of any resource.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum RolloutSummary {
    StatefulsetRollout(PercentSummary),
    Rollout(StepsSummary),
    BatchRelease(BatchSummary),
}

impl RolloutSummary {
    /// Problems that the phase does not show.
    pub fn warnings(&self) -> &[Warning] {
        match self {
            Self::StatefulsetRollout(it) => &it.warnings,
            Self::Rollout(it) => &it.warnings,
            Self::BatchRelease(it) => &it.warnings,
        }
    }

    /// The version of its Pod template. A BatchRelease does not say.
    pub fn version(&self) -> &str {
        match self {
            Self::StatefulsetRollout(it) => &it.version,
            Self::Rollout(it) => &it.version,
            Self::BatchRelease(_) => "",
        }
    }

    /// `25%`, `step 2/3` or the like.
    pub fn progress(&self) -> String {
        match self {
            Self::StatefulsetRollout(it) => format!("{}%", it.percent),
            Self::Rollout(it) => it.progress(),
            Self::BatchRelease(it) => format!("batch {}/{}", it.batch, it.plan.len()),
        }
    }

    /// Its group and whose turn it is there.
    pub fn group_words(&self) -> Option<String> {
        match self {
            Self::StatefulsetRollout(it) => Some(it.group.as_ref()?.words(&it.name)),
            Self::Rollout(it) => Some(it.group.as_ref()?.words(&it.name)),
            Self::BatchRelease(_) => None,
        }
    }

    /// The checks of the current or last step.
    pub fn check(&self) -> Option<&CheckView> {
        match self {
            Self::StatefulsetRollout(it) => it.check.as_ref(),
            Self::Rollout(it) => it.check.as_ref(),
            Self::BatchRelease(_) => None,
        }
    }

    pub(crate) fn with_warnings(mut self, more: impl IntoIterator<Item = Warning>) -> Self {
        match &mut self {
            Self::StatefulsetRollout(it) => it.warnings.extend(more),
            Self::Rollout(it) => it.warnings.extend(more),
            Self::BatchRelease(it) => it.warnings.extend(more),
        }
        self
    }
}

/// The full view of a rollout of any resource.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum AnyView {
    StatefulsetRollout(Box<StatefulsetRolloutView>),
    Rollout(Box<RolloutView>),
    BatchRelease(Box<BatchSummary>),
}

impl AnyView {
    /// Reads the objects around a rollout and builds its view.
    pub async fn read(session: &Session, found: &FoundRollout) -> Result<Self, VerbError> {
        let raw = found.raw.clone();
        Ok(match found.front {
            Front::StatefulsetRollout => {
                let mut facts = StatefulsetRolloutFacts::fetch(session, raw).await?;
                let mut view = diagnosis::statefulset_rollout(session, found, &mut facts).await;
                view.summary.warnings.extend(caveat::of_statefulset_rollout(session, &facts).await);
                Self::StatefulsetRollout(Box::new(view))
            }
            Front::Rollout => {
                let mut facts = RolloutFacts::fetch(session, raw).await?;
                let mut view = diagnosis::rollout(session, found, &mut facts).await;
                view.summary.warnings.extend(caveat::of_rollout(session, &facts).await);
                Self::Rollout(Box::new(view))
            }
            Front::BatchRelease => {
                let release: BatchRelease = decoded(&raw, "batchrelease")?;
                let reference = release.spec.workload_ref.clone().unwrap_or_default();
                let workload = crate::find::workload(session, &found.namespace, &reference).await?;
                Self::BatchRelease(Box::new(
                    diagnosis::batch_release(
                        session,
                        found,
                        BatchSummary::of(&release, workload.as_ref()),
                    )
                    .await,
                ))
            }
        })
    }

    /// The cause and the ways out.
    pub fn diagnosis(&self) -> &diagnosis::Diagnosis {
        match self {
            Self::StatefulsetRollout(it) => &it.diagnosis,
            Self::Rollout(it) => &it.diagnosis,
            Self::BatchRelease(it) => &it.diagnosis,
        }
    }
}

/// The end of a rollout's counts.
fn stranded(pods: Option<u32>) -> String {
    pods.map(|it| format!(", {it} down because of Nodes")).unwrap_or_default()
}

/// A generation that a status does not speak of.
pub fn generations(generation: i64, observed: i64) -> String {
    format!("generation {generation} (last seen: {observed})")
}
