//! The progress of a `StatefulsetRollout`.

use engine::checks::CheckStatus;
use engine::explain::Details;
use engine::front::statefulset_rollout::{ConditionKind, Phase};
use engine::history::ReleaseHistory;
use engine::reason::Reason;
use engine::rejection::Rejection;
use engine::world::PodState;
use jiff::Timestamp;
use serde_json::Value;

use super::{
    Condition, Conditions, Reported, Stranded, non_empty, older_status, positive, status_of,
};
use crate::group::GroupStatus;
use crate::narrow;
use crate::statefulset_rollout::convert::row_in;
use crate::statefulset_rollout::{
    PodEntry, RolloutPhase, StatefulsetRollout, StatefulsetRolloutStatus,
};

/// What the status of a StatefulsetRollout says.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatefulsetRolloutProgress {
    /// The generation that the status describes.
    pub observed_generation: Option<i64>,
    /// The `rolloutIdentity` that it describes.
    pub identity: Option<String>,
    /// The percentage that it describes.
    pub percent: Option<u8>,
    pub phase: Option<Reported<Phase>>,
    /// `status.reason`, which is a sentence. [`Self::reason`] has the code.
    pub message: String,
    pub conditions: Conditions<ConditionKind>,
    /// What the messages say, as data.
    pub details: Details,
    /// The domain that is being updated, under `sluice.dev/update-by`.
    pub domain: Option<String>,
    /// Whose turn it is, under `sluice.dev/group`.
    pub group: Option<GroupStatus>,
    /// The verdict on the current or last step, if it has checks.
    pub check: Option<CheckStatus>,
    /// The revision that `onFailure` or an abort took back.
    pub rejected: Option<Rejection>,
    pub paused: bool,
    pub update_revision: Option<String>,
    /// Whether another revision is still the stable one, however many Pods run the update revision.
    pub unfinished: bool,
    /// The version that is rolled out.
    pub version: Option<String>,
    pub last_progress: Option<Timestamp>,
    /// When the status was written.
    pub last_updated: Option<Timestamp>,
    /// `None` until the operator has written a status.
    pub counts: Option<PodCounts>,
    /// By ordinal.
    pub pods: Vec<PodProgress>,
}

/// The Pods of a StatefulSet, counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PodCounts {
    /// The desired number.
    pub replicas: u32,
    /// Those that may run the update revision now.
    pub target: u32,
    pub updated: u32,
    /// Of any revision.
    pub ready: u32,
    /// Of any revision.
    pub available: u32,
    pub leaked: u32,
}

/// One row of `status.Pods`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodProgress {
    pub name: String,
    pub uid: Option<String>,
    pub node: Option<String>,
    pub version: Option<String>,
    pub state: Option<Reported<PodState>>,
    /// It came back at the update revision although no step released it.
    pub leaked: bool,
    /// Whether it passes in service discovery, if that is checked.
    pub discovery_ready: Option<bool>,
}

impl StatefulsetRolloutProgress {
    pub fn of(rollout: &StatefulsetRollout) -> Self {
        rollout.status.as_ref().map(Self::from).unwrap_or_default()
    }

    /// From a StatefulsetRollout as the API server returns it. Only its status has to be readable.
    pub fn read(rollout: &Value) -> Result<Self, serde_json::Error> {
        Ok(Self::from(&status_of::<StatefulsetRolloutStatus>(rollout)?))
    }

    /// The phase, if there is one that this version knows.
    pub fn known_phase(&self) -> Option<Phase> {
        self.phase.as_ref()?.known()
    }

    /// Why the rollout is in its phase: the reason of the condition `Progressing`.
    pub fn reason(&self) -> Option<Reason> {
        self.conditions.get(ConditionKind::Progressing)?.known_reason()
    }

    /// The Pods that the condition `PodsStranded` names, or else a block by Nodes.
    pub fn stranded(&self) -> Option<Stranded> {
        Stranded::read(about_nodes(&self.conditions)?, &self.details)
    }

    /// The condition `Blocked`, if it is true.
    pub fn blocked(&self) -> Option<&Condition<ConditionKind>> {
        self.conditions.if_true(ConditionKind::Blocked)
    }

    /// Whether the release needs more than `percent` to end. Leaks do not replace that.
    pub fn is_partial(&self, percent: i64) -> bool {
        let counts = self.counts.unwrap_or_default();
        percent < 100 && (self.unfinished || counts.updated.max(counts.target) < counts.replicas)
    }

    /// The Pods that are in this state.
    pub fn pods_in(&self, state: PodState) -> impl Iterator<Item = &PodProgress> {
        self.pods.iter().filter(move |pod| pod.known_state() == Some(state))
    }
}

impl PodProgress {
    /// The state, if there is one that this version knows.
    pub fn known_state(&self) -> Option<PodState> {
        self.state.as_ref()?.known()
    }

    fn read(pod: &PodEntry, status: &StatefulsetRolloutStatus) -> Self {
        Self {
            name: pod.name.clone(),
            uid: non_empty(&pod.uid),
            node: non_empty(&pod.node),
            // The rows of a large set leave out what the rest of the status implies.
            version: non_empty(&row_in(pod, status).version),
            state: Reported::read(&pod.state),
            leaked: pod.leaked,
            discovery_ready: pod.service_discovery_ready,
        }
    }
}

impl From<&StatefulsetRolloutStatus> for StatefulsetRolloutProgress {
    fn from(status: &StatefulsetRolloutStatus) -> Self {
        let conditions = status.conditions.as_slice().into();
        Self {
            observed_generation: positive(status.observed_generation),
            identity: non_empty(&status.rollout_identity),
            percent: status.percent_requested.and_then(|percent| percent.try_into().ok()),
            phase: status.phase.as_ref().map(Reported::from),
            message: status.reason.clone(),
            details: details(status, &conditions),
            conditions,
            domain: status.domain.clone(),
            group: status.group.clone(),
            rejected: status.rejected.as_ref().map(Into::into),
            check: status.check.as_ref().map(crate::step_check::CheckStatus::to_engine),
            paused: status.paused,
            update_revision: non_empty(&status.update_revision),
            unfinished: ReleaseHistory::from(&status.history)
                .stable()
                .is_some_and(|stable| stable != status.update_revision),
            version: non_empty(&status.build_metadata.version),
            last_progress: status.last_progress_time,
            last_updated: status.last_updated,
            // The operator writes every count with every phase.
            counts: status.phase.is_some().then(|| PodCounts {
                replicas: narrow(status.replicas),
                target: narrow(status.target_replicas),
                updated: narrow(status.updated_replicas),
                ready: narrow(status.ready_replicas),
                available: narrow(status.available_replicas),
                leaked: narrow(status.leaked_replicas),
            }),
            pods: status.pods.iter().map(|pod| PodProgress::read(pod, status)).collect(),
        }
    }
}

impl From<&RolloutPhase> for Reported<Phase> {
    fn from(phase: &RolloutPhase) -> Self {
        phase.to_engine().map_or_else(|name| Self::Unknown(name.to_owned()), Self::Known)
    }
}

fn about_nodes(all: &Conditions<ConditionKind>) -> Option<&Condition<ConditionKind>> {
    all.if_true(ConditionKind::PodsStranded).or(all.if_true(ConditionKind::Blocked))
}

fn details(status: &StatefulsetRolloutStatus, conditions: &Conditions<ConditionKind>) -> Details {
    if let Some(details) = status.current_details().0 {
        return *details;
    }
    let nodes = about_nodes(conditions).map(|it| it.message.as_str());
    older_status::details(&status.reason, nodes)
}
