//! Serializable views of rollouts. They are what `-o json` prints, so their field names are an interface.
//!
//! A summary needs only the rollout and its workload. A view adds revisions, Pods and budgets.

pub mod age;
pub mod batch;
pub mod percent;
pub mod plan;
pub mod steps;
pub mod workload;

use api::batches::BatchRelease;
use cluster::Front;
use serde::Serialize;

use self::batch::BatchSummary;
use self::percent::{PercentSummary, PercentView};
use self::steps::{StepsSummary, StepsView};
use crate::facts::steps::StepsFacts;
use crate::facts::{PercentFacts, decoded};
use crate::find::FoundRollout;
use crate::warning::Warning;
use crate::{Session, VerbError, diagnosis};

/// The summary of a rollout of any resource.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum RolloutSummary {
    Percent(PercentSummary),
    Steps(StepsSummary),
    Batch(BatchSummary),
}

impl RolloutSummary {
    /// Problems that the phase does not show.
    pub fn warnings(&self) -> &[Warning] {
        match self {
            Self::Percent(it) => &it.warnings,
            Self::Steps(it) => &it.warnings,
            Self::Batch(it) => &it.warnings,
        }
    }

    pub(crate) fn with_warnings(mut self, more: impl IntoIterator<Item = Warning>) -> Self {
        match &mut self {
            Self::Percent(it) => it.warnings.extend(more),
            Self::Steps(it) => it.warnings.extend(more),
            Self::Batch(it) => it.warnings.extend(more),
        }
        self
    }
}

/// The full view of a rollout of any resource.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum RolloutView {
    Percent(PercentView),
    Steps(Box<StepsView>),
    Batch(BatchSummary),
}

impl RolloutView {
    /// Reads the objects around a rollout and builds its view.
    pub async fn read(session: &Session, found: &FoundRollout) -> Result<Self, VerbError> {
        let raw = found.raw.clone();
        Ok(match found.front {
            Front::StatefulsetRollout => {
                let mut facts = PercentFacts::fetch(session, raw).await?;
                Self::Percent(diagnosis::percent(session, found, &mut facts).await)
            }
            Front::Rollout => {
                let mut facts = StepsFacts::fetch(session, raw).await?;
                Self::Steps(Box::new(diagnosis::steps(session, found, &mut facts).await))
            }
            Front::BatchRelease => {
                let release: BatchRelease = decoded(&raw, "batchrelease")?;
                let reference = release.spec.workload_ref.clone().unwrap_or_default();
                let workload = crate::find::workload(session, &found.namespace, &reference).await?;
                Self::Batch(
                    diagnosis::batch(session, found, BatchSummary::of(&release, workload.as_ref()))
                        .await,
                )
            }
        })
    }

    /// The cause and the ways out.
    pub fn diagnosis(&self) -> &diagnosis::Diagnosis {
        match self {
            Self::Percent(it) => &it.diagnosis,
            Self::Steps(it) => &it.diagnosis,
            Self::Batch(it) => &it.diagnosis,
        }
    }
}

/// Why a rollout is blocked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Blocked {
    /// A reason code; see `docs/reference/reasons.md`.
    pub reason: String,
    pub message: String,
}

/// A generation that a status does not speak of.
pub fn generations(generation: i64, observed: i64) -> String {
    format!("generation {generation} (last seen: {observed})")
}
