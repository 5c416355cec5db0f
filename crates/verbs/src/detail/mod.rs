//! A rollout in full, as `sluice get` shows it: its summary with revisions, Pods, budgets and a diagnosis.
//!
//! `-o json` prints these views, so their field names are an interface.

pub mod batch_release;
pub mod rollout;
pub mod rules;
pub mod statefulset_rollout;
pub mod workload;

use objects::Front;
use resources::rollout::BatchRelease;
use serde::Serialize;

use self::batch_release::BatchReleaseView;
use self::rollout::RolloutView;
use self::statefulset_rollout::StatefulsetRolloutView;
use crate::facts::StatefulsetRolloutFacts;
use crate::facts::rollout::RolloutFacts;
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{Session, VerbError, caveat, diagnosis};

/// The full view of a rollout of any resource.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum AnyView {
    StatefulsetRollout(Box<StatefulsetRolloutView>),
    Rollout(Box<RolloutView>),
    BatchRelease(Box<BatchReleaseView>),
}

impl AnyView {
    /// Reads the objects around a rollout and builds its view.
    pub async fn read(session: &Session, found: &FoundRollout) -> Result<Self, VerbError> {
        let raw = found.raw.clone();
        Ok(match found.front {
            Front::StatefulsetRollout => {
                let mut facts = StatefulsetRolloutFacts::fetch(session, raw).await?;
                let mut view = StatefulsetRolloutView::diagnosed(session, found, &mut facts).await;
                view.summary.warnings.extend(caveat::of_statefulset_rollout(session, &facts).await);
                Self::StatefulsetRollout(Box::new(view))
            }
            Front::Rollout => {
                let mut facts = RolloutFacts::fetch(session, raw).await?;
                let mut view = RolloutView::diagnosed(session, found, &mut facts).await;
                view.summary.warnings.extend(caveat::of_rollout(session, &facts).await);
                Self::Rollout(Box::new(view))
            }
            Front::BatchRelease | Front::TrafficRouting => {
                let release: BatchRelease = decoded(&raw, "batchrelease")?;
                let reference = release.spec.workload_ref.clone().unwrap_or_default();
                let workload = crate::find::workload(session, &found.namespace, &reference).await?;
                Self::BatchRelease(Box::new(
                    BatchReleaseView::diagnosed(session, found, &release, workload.as_ref()).await,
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
