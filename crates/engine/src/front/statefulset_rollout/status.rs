//! The status of a `StatefulsetRollout`: all that a restart needs.

use jiff::Timestamp;

use super::Build;
use super::repeat::Memory;
use crate::account::announces_more;
use crate::checks::CheckStatus;
use crate::explain::StatusDetails;
use crate::front::batch_release::Change;
use crate::group::GroupStatus;
use crate::history::ReleaseHistory;
use crate::inputs::DomainRecord;
use crate::names::names;
use crate::reason::Reason;
use crate::world::{Applied, PodRow, Uid};

names!(
    /// Where a rollout stands: `status.phase`.
    Phase {
        /// Seen, nothing done yet.
        Pending = "RolloutPending",
        /// Moving towards the target.
        InProgress = "RolloutInProgress",
        /// Paused on request or because of a leak.
        Paused = "RolloutPaused",
        /// `percent` is reached.
        Done = "RolloutDone",
        /// Given up; needs a change to go on.
        Failed = "RolloutFailed",
    }
);

impl Phase {
    /// Whether the rollout has come to an end.
    pub fn is_final(self) -> bool {
        matches!(self, Self::Done | Self::Failed)
    }
}

/// `status` as decisions read and write it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Status {
    /// `phase`; `None` before the first reconcile.
    pub phase: Option<Phase>,
    /// `percentDeployed`: the percentage that this status refers to.
    pub percent_requested: Option<u8>,
    /// `reason`, a sentence.
    pub reason: String,
    /// The reason code, stored in the condition `Progressing`.
    pub reason_code: Option<Reason>,
    /// `readyReplicas`.
    pub ready_replicas: u32,
    /// `readyReplicasRotor`: Pods that service discovery lists as passing.
    pub discovery_ready: Option<u32>,
    /// `paused`.
    pub paused: bool,
    /// `deleted`: the StatefulSet was deleted by somebody.
    pub deleted: bool,
    /// `Pods`, by ordinal; one row for each ordinal that the set ought to have.
    pub pods: Vec<PodRow>,
    /// `reconcileAfter`: the latest time of the next reconcile. Stamped on writes only.
    pub reconcile_after: Option<Timestamp>,
    /// `lastUpdated`. Stamped on writes only.
    pub last_updated: Option<Timestamp>,
    /// `lastCallbackStageId`.
    pub last_callback_stage: String,
    /// `buildMetadata`.
    pub build: Build,
    /// `consulServices`: the named services that exist, or existed since this rollout began.
    pub consul_services: Vec<String>,
    /// `statefulsetName`; empty while there is none.
    pub workload_name: String,
    /// `statefulsetSpecCurrent`.
    pub spec_current: bool,
    /// The `rolloutIdentity` that this status refers to.
    pub identity: String,
    /// `observedGeneration`.
    pub observed_generation: i64,
    /// `conditions`.
    pub conditions: Vec<Condition>,
    /// `details`.
    pub details: StatusDetails,
    /// `updateRevision`.
    pub update_revision: String,
    /// `stableRevision`: what the Pods ran when this rollout began.
    pub stable_revision: String,
    /// `rollbackGeneration`: the generation of the rollback annotation that is in force; 0 if none is.
    pub rollback_generation: i64,
    /// `rejected` and `rejectedRecord`.
    pub rejected: Memory,
    /// `history`: the revisions that finished.
    pub history: ReleaseHistory,
    /// `replicas`.
    pub replicas: u32,
    /// `targetReplicas`.
    pub target_replicas: u32,
    /// `updatedReplicas`: Pods at the update revision, available or not.
    pub updated_replicas: u32,
    /// `availableReplicas`: Pods, of any revision, that are available by the set's minReadySeconds.
    pub available_replicas: u32,
    /// `leakedReplicas`.
    pub leaked_replicas: u32,
    /// `evicting`.
    pub evicting: Vec<Uid>,
    /// `domain` and `domainRecord`.
    pub domains: DomainRecord,
    /// `group`.
    pub group: Option<GroupStatus>,
    /// `lastEvictionTime`.
    pub last_eviction: Option<Timestamp>,
    /// `lastProgressTime`.
    pub last_progress: Option<Timestamp>,
    /// `progressedReplicas`: the progress at `lastProgressTime`.
    pub progressed: u32,
    /// `awaitedAtReplicas`: the size of the set while updated Pods were last awaited; 0 once they came up.
    pub awaited_at_replicas: u32,
    /// `pausedSeconds`: how long the deadline's clock has stood still since the last progress.
    pub paused_seconds: i64,
    /// `stoppedSince`: when the deadline's clock stopped, if it is stopped now.
    pub stopped_since: Option<Timestamp>,
    /// `statefulsetHash`: hash of the StatefulSet that this status refers to, applied or not.
    pub desired_hash: String,
    /// `statefulsetApplied`: what was last applied, and the generation that came of it.
    pub applied: Option<Applied>,
    /// `check`: the verdict on the step, if the rollout names a RolloutCheck.
    pub check: Option<CheckStatus>,
}

impl Status {
    /// The condition of this kind.
    pub fn condition(&self, kind: ConditionKind) -> Option<&Condition> {
        self.conditions.iter().find(|condition| condition.kind == kind)
    }

    /// Whether `self` differs from `old` enough to be worth a write.
    pub fn says_more_than(&self, old: &Self) -> bool {
        // A large set's rows are too many to copy for nothing.
        if self.pods != old.pods {
            return true;
        }
        let stamped = Self {
            reconcile_after: old.reconcile_after,
            last_updated: old.last_updated,
            ..self.clone()
        };
        stamped != *old
    }

    /// Classifies the difference between `old` and `self`. Pods that come and go are only numbers.
    pub fn change(&self, old: &Self) -> Change {
        if !self.says_more_than(old) {
            return Change::None;
        }
        if announces_more(&self.evicting, &old.evicting) {
            return Change::State;
        }
        let moving = |status: &Self| {
            use Reason::{Evicting, WaitingForController, WaitingForInterval, WaitingForPods};
            let planned = [Evicting, WaitingForController, WaitingForInterval, WaitingForPods];
            status.phase == Some(Phase::InProgress)
                && status.reason_code.is_some_and(|reason| planned.contains(&reason))
        };
        let rest = Self {
            reason: old.reason.clone(),
            reason_code: old.reason_code,
            conditions: old.conditions.clone(),
            pods: old.pods.clone(),
            evicting: old.evicting.clone(),
            updated_replicas: old.updated_replicas,
            ready_replicas: old.ready_replicas,
            available_replicas: old.available_replicas,
            discovery_ready: old.discovery_ready,
            last_progress: old.last_progress,
            progressed: old.progressed,
            paused_seconds: old.paused_seconds,
            stopped_since: old.stopped_since,
            ..self.clone()
        };
        let holding = |status: &Self| -> Vec<ConditionKind> {
            let holds = status.conditions.iter().filter(|it| it.holds).map(|it| it.kind);
            holds.filter(|kind| *kind != ConditionKind::Available).collect()
        };
        let same_reason = self.reason_code == old.reason_code || (moving(self) && moving(old));
        let same = same_reason && holding(self) == holding(old);
        if same && !rest.says_more_than(old) { Change::Numbers } else { Change::State }
    }
}

/// A standard Kubernetes condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// `type`.
    pub kind: ConditionKind,
    /// `True` or `False`; a condition that is not known is absent.
    pub holds: bool,
    /// The reason code.
    pub reason: Reason,
    /// A sentence.
    pub message: String,
    /// When `holds` last changed.
    pub since: Timestamp,
    /// The rollout generation that the condition refers to.
    pub observed_generation: i64,
}

names!(
    /// The conditions of a rollout: `conditions[].type`.
    ConditionKind {
        /// Whether the rollout goes on by itself, has got there, or has not failed.
        Progressing,
        /// Whether every Pod of the set is available.
        Available,
        /// Whether something else has to happen first.
        Blocked,
        /// Whether Pods run a revision that no step released.
        Leaked,
        /// Present while Pods are down because of Nodes.
        PodsStranded,
        /// Present if a service, channel or callback that the rollout names has no effect.
        NotGated,
        /// Present from the moment `onFailure: RollBack` takes effect until the next rollout.
        RolledBack,
        /// For kstatus: present while Pods move.
        Reconciling,
        /// For kstatus: present while the rollout is stuck or has failed.
        Stalled,
    }
);
