//! The facts of a Rollout or a StatefulsetRollout, for callers that treat both alike.

use objects::Front;

use super::StatefulsetRolloutFacts;
use super::revision::Revision;
use super::workload::WorkloadFacts;
use crate::facts::rollout::RolloutFacts;
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{RefusalReason, Session, VerbError};

/// A rollout with what is around it.
pub enum AnyFacts {
    StatefulsetRollout(Box<StatefulsetRolloutFacts>),
    Rollout(Box<RolloutFacts>),
}

impl AnyFacts {
    /// Reads the workload with its Pods, revisions and budgets.
    pub(crate) async fn fetch(session: &Session, found: &FoundRollout) -> Result<Self, VerbError> {
        let raw = found.raw.clone();
        Ok(match found.front {
            Front::StatefulsetRollout => {
                Self::StatefulsetRollout(StatefulsetRolloutFacts::fetch(session, raw).await?.into())
            }
            Front::Rollout => Self::Rollout(RolloutFacts::fetch(session, raw).await?.into()),
            Front::BatchRelease | Front::TrafficRouting => return unsupported(found),
        })
    }

    /// The rollout alone.
    pub(crate) fn bare(found: &FoundRollout) -> Result<Self, VerbError> {
        let (raw, workload) = (found.raw.clone(), None);
        Ok(match found.front {
            Front::StatefulsetRollout => {
                let rollout = decoded(&raw, "statefulsetrollout")?;
                Self::StatefulsetRollout(StatefulsetRolloutFacts { rollout, raw, workload }.into())
            }
            Front::Rollout => {
                let rollout = decoded(&raw, "rollout")?;
                Self::Rollout(RolloutFacts { rollout, raw, workload, release: None }.into())
            }
            Front::BatchRelease | Front::TrafficRouting => return unsupported(found),
        })
    }

    pub fn workload(&self) -> Option<&WorkloadFacts> {
        match self {
            Self::StatefulsetRollout(it) => it.workload.as_ref(),
            Self::Rollout(it) => it.workload.as_ref(),
        }
    }

    /// The revision that finished last, if the cluster still has it.
    pub fn stable(&self) -> Option<&Revision> {
        match self {
            Self::StatefulsetRollout(it) => it.stable(),
            Self::Rollout(it) => it.stable(),
        }
    }
}

pub(crate) fn unsupported<T>(found: &FoundRollout) -> Result<T, VerbError> {
    found.refuse(
        RefusalReason::Unsupported,
        "follows its workload's template: put the earlier template into the workload",
    )
}
