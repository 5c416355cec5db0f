//! The facts of a Rollout or a StatefulsetRollout, for callers that treat both alike.

use cluster::Front;

use super::revision::Revision;
use super::steps::StepsFacts;
use super::workload::WorkloadFacts;
use super::{PercentFacts, decoded};
use crate::change::rollback::unsupported;
use crate::find::FoundRollout;
use crate::{Session, VerbError};

/// A rollout with what is around it.
pub enum RolloutFacts {
    Percent(Box<PercentFacts>),
    Steps(Box<StepsFacts>),
}

impl RolloutFacts {
    /// Reads the workload with its Pods, revisions and budgets.
    pub(crate) async fn fetch(session: &Session, found: &FoundRollout) -> Result<Self, VerbError> {
        let raw = found.raw.clone();
        Ok(match found.front {
            Front::StatefulsetRollout => {
                Self::Percent(PercentFacts::fetch(session, raw).await?.into())
            }
            Front::Rollout => Self::Steps(StepsFacts::fetch(session, raw).await?.into()),
            Front::BatchRelease => return unsupported(found),
        })
    }

    /// The rollout alone.
    pub(crate) fn bare(found: &FoundRollout) -> Result<Self, VerbError> {
        let (raw, workload) = (found.raw.clone(), None);
        Ok(match found.front {
            Front::StatefulsetRollout => {
                let rollout = decoded(&raw, "statefulsetrollout")?;
                Self::Percent(PercentFacts { rollout, raw, workload }.into())
            }
            Front::Rollout => {
                let rollout = decoded(&raw, "rollout")?;
                Self::Steps(StepsFacts { rollout, raw, workload, release: None }.into())
            }
            Front::BatchRelease => return unsupported(found),
        })
    }

    pub fn workload(&self) -> Option<&WorkloadFacts> {
        match self {
            Self::Percent(it) => it.workload.as_ref(),
            Self::Steps(it) => it.workload.as_ref(),
        }
    }

    /// The revision that finished last, if the cluster still has it.
    pub fn stable(&self) -> Option<&Revision> {
        match self {
            Self::Percent(it) => it.stable(),
            Self::Steps(it) => it.stable(),
        }
    }
}
