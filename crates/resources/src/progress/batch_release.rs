//! The progress of a `BatchRelease`.

use engine::explain::Details;
use engine::front::batch_release::{BatchState, ConditionKind, Phase};
use jiff::Timestamp;
use serde_json::Value;

use super::{Conditions, Reported, older_status, positive, status_of};
use crate::narrow;
use crate::rollout::{BatchRelease, BatchReleaseStatus};

/// What the status of a BatchRelease says. The stored form leaves out a count of 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchReleaseProgress {
    /// The generation that the status describes.
    pub observed_generation: Option<i64>,
    pub phase: Option<Reported<Phase>>,
    pub message: String,
    pub conditions: Conditions<ConditionKind>,
    /// What the messages say, as data.
    pub details: Details,
    /// The domain that is being updated, under `sluice.dev/update-by`.
    pub domain: Option<String>,
    /// The batch that is under way or comes first. From 1, like a Rollout's step; it is stored from 0.
    pub batch: i64,
    pub batch_state: Option<Reported<BatchState>>,
    /// When the batch became ready.
    pub ready_since: Option<Timestamp>,
    pub last_progress: Option<Timestamp>,
    /// The workload's replicas when the release began.
    pub initial_replicas: Option<u32>,
    /// Pods of the new revision.
    pub updated: u32,
    /// Those of them that are ready.
    pub updated_ready: u32,
}

impl BatchReleaseProgress {
    pub fn of(release: &BatchRelease) -> Self {
        Self::from(release.status.as_ref().unwrap_or(&BatchReleaseStatus::default()))
    }

    /// From a BatchRelease as the API server returns it. Only its status has to be readable.
    pub fn read(release: &Value) -> Result<Self, serde_json::Error> {
        Ok(Self::from(&status_of::<BatchReleaseStatus>(release)?))
    }

    /// The phase, if there is one that this version knows.
    pub fn known_phase(&self) -> Option<Phase> {
        self.phase.as_ref()?.known()
    }

    pub fn is_batch_ready(&self) -> bool {
        self.batch_state == Some(Reported::Known(BatchState::Ready))
    }
}

impl From<&BatchReleaseStatus> for BatchReleaseProgress {
    fn from(status: &BatchReleaseStatus) -> Self {
        let batch = &status.canary_status;
        Self {
            observed_generation: positive(status.observed_generation),
            phase: Reported::read(&status.phase),
            message: status.message.clone(),
            conditions: status.conditions.as_slice().into(),
            details: status
                .current_details()
                .0
                .map_or_else(|| older_status::details(&status.message, None), |it| *it),
            domain: status.domain.clone(),
            batch: batch.current_batch.saturating_add(1),
            batch_state: Reported::read(&batch.batch_state),
            ready_since: batch.batch_ready_time,
            last_progress: status.last_progress_time,
            initial_replicas: status.initial_replicas.map(narrow),
            updated: narrow(batch.updated_replicas),
            updated_ready: narrow(batch.updated_ready_replicas),
        }
    }
}
