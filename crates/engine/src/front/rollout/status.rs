//! The status of a Rollout, as a value.
//!
//! The names are the interface: `kubectl kruise rollout`, Argo CD and scripts read them, and write two of
//! them: an approval is `currentStepState`, a jump is `nextStepIndex`.

use jiff::Timestamp;

use crate::checks::CheckStatus;
use crate::explain::StatusDetails;
use crate::front::batch_release::Change;
use crate::group::GroupStatus;
use crate::history::ReleaseHistory;
use crate::names::names;
use crate::reason::Reason;
use crate::rejection::Rejection;
use crate::traffic::{EffectiveShare, TrafficProblem, TrafficStatus};

/// The state that a Rollout reports and keeps between reconciles.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// The generation that was read.
    pub observed_generation: i64,
    /// The phase; `None` before the first reconcile.
    pub phase: Option<Phase>,
    /// A human-readable explanation.
    pub message: String,
    /// In the order in which they last changed.
    pub conditions: Vec<Condition>,
    /// `details`.
    pub details: StatusDetails,
    /// The release; `None` before the workload was seen.
    pub canary: Option<Canary>,
    /// `history`: the revisions that finished.
    pub history: ReleaseHistory,
    /// `rejected`: the revision that was last taken back.
    pub rejected: Option<Rejection>,
    /// `rejectedChangeID`: the `changeID` that was last seen beside it.
    pub rejected_change_id: Option<String>,
    /// `inheritedReplicas`: the initial size of the unfinished release that the current one superseded.
    pub inherited_replicas: Option<u32>,
    /// `domain`: the one that its BatchRelease is updating.
    pub domain: Option<String>,
    /// `lastDomain`: the one in which a BatchRelease last evicted a ready Pod.
    pub last_domain: Option<String>,
    /// `group`.
    pub group: Option<GroupStatus>,
    /// `stableNodes`: how many Nodes a DaemonSet had before its release, if Nodes cannot be read.
    pub stable_nodes: Option<u32>,
    /// `check`: the verdict on the step, if the Rollout names a RolloutCheck.
    pub check: Option<CheckStatus>,
    /// `traffic`: what the release has changed about Services and routes.
    pub traffic: Option<TrafficStatus>,
    /// `trafficShare`: where requests go during a release.
    pub share: Option<EffectiveShare>,
    /// `sharedRouting`.
    pub shared: Option<super::Membership>,
    /// `trafficWarnings`.
    pub traffic_warnings: Vec<TrafficProblem>,
}

/// `status.canaryStatus`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Canary {
    /// Generation of the workload whose revision is released.
    pub observed_workload_generation: i64,
    /// Id of the release.
    pub observed_rollout_id: String,
    /// Hash of the plan that is followed.
    pub rollout_hash: String,
    /// The revision to go back to.
    pub stable_revision: String,
    /// The revision that is released.
    pub canary_revision: String,
    /// The label value that identifies the revision's Pods; empty until any can exist.
    pub pod_template_hash: String,
    /// Pods of the new revision.
    pub canary_replicas: u32,
    /// Those of them that are ready.
    pub canary_ready_replicas: u32,
    /// The step that is under way, from 1.
    pub current_step: u32,
    /// The step that comes next, -1 for none; any other number is a jump, or nonsense.
    pub next_step: i64,
    /// Where the step is.
    pub state: StepState,
    /// The current hand-back step; `None` until the release ends.
    pub finalising: Option<Finalising>,
    /// The BatchRelease's message.
    pub message: String,
    /// When the state last changed: pauses count from it.
    pub last_update: Option<Timestamp>,
}

names!(
    /// `status.phase`.
    Phase {
        /// The workload does not exist or has not been observed yet.
        Initial,
        /// No release is running.
        Healthy,
        /// A release is under way.
        Progressing,
        /// Deleted; the workload is given back.
        Terminating,
        /// Disabled; the workload is given back.
        Disabling,
        /// Disabled; nothing is held.
        Disabled,
    }
);

names!(
    /// `currentStepState`. An unknown value parses as the first state, since a step can always restart.
    #[derive(Default)]
    StepState {
        /// The step has not begun.
        #[default]
        BeforeStepUpgrade,
        /// Pods are updated.
        StepUpgrade,
        /// The step's share of the traffic is sent to its Pods.
        StepTrafficRouting,
        /// A last step of 100% waits here for its checks. All others pass through.
        StepMetricsAnalysis,
        /// The step is done, and waits for its pause to end.
        StepPaused,
        /// Approved, by a user or by the clock.
        StepReady,
        /// All steps are done.
        Completed,
    }
);

names!(
    /// `finalisingStep`.
    Finalising {
        /// The stable Service is unpinned.
        RestoreStableService,
        /// The routes are restored.
        RouteTrafficToStable = "FinalisingStepRouteTrafficToStable",
        /// Blue-green: all requests go to the new Pods.
        RouteTrafficToNew = "FinalisingStepRouteTrafficToNew",
        /// The canary Service is deleted.
        RemoveCanaryService,
        /// The BatchRelease hands the workload back.
        ResumeWorkload,
        /// The BatchRelease is deleted, then the release's annotation is removed from the workload.
        ReleaseWorkloadControl,
        /// Written by OpenKruise Rollouts; parsed but never entered.
        WaitEndless,
        /// The hand-back is complete.
        End = "END",
    }
);

names!(
    /// `type` of a condition.
    ConditionKind {
        /// A release is under way; its reason says how far.
        Progressing,
        /// The last release came to its end.
        Succeeded,
        /// The Rollout is deleted.
        Terminating,
        /// A step makes no progress.
        Stuck,
        /// A problem must be fixed before the Rollout can continue.
        Blocked,
        /// False while the workload does not exist, absent otherwise.
        WorkloadFound,
        /// False when the next change of the workload may not be held in time.
        ChangesHeld,
        /// False during a release that has lost the record of its stable revision, absent otherwise.
        StableRevisionKnown,
        /// Present while Pods are down because of Nodes, in a release or since one.
        PodsStranded,
        /// Present while the share of the requests is not the one that the step asks for.
        TrafficDiverged,
        /// Present while there are `trafficWarnings`.
        TrafficAtRisk,
        /// Present from the moment `onFailure: RollBack` takes effect until the next release.
        RolledBack,
        /// For kstatus: present while Pods move.
        Reconciling,
        /// For kstatus: present while the release is stuck or has failed.
        Stalled,
    }
);

/// One condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// `type`.
    pub kind: ConditionKind,
    /// `status`.
    pub holds: bool,
    /// `reason`.
    pub reason: Reason,
    /// `message`.
    pub message: String,
    /// `lastUpdateTime`: when anything of it changed.
    pub updated: Timestamp,
    /// `lastTransitionTime`: when `status` changed.
    pub since: Timestamp,
}

impl Status {
    /// Classifies the difference between `old` and `self`.
    pub fn change(&self, old: &Self) -> Change {
        if self == old {
            return Change::None;
        }
        let keys = |status: &Self| -> Vec<(ConditionKind, bool, Reason)> {
            let waits = |it: &&Condition| it.kind == ConditionKind::Stuck && !it.holds;
            let counted = status.conditions.iter().filter(|it| !waits(it));
            counted.map(|it| (it.kind, it.holds, it.reason)).collect()
        };
        let mut same = Self { conditions: old.conditions.clone(), ..self.clone() };
        if let (Some(canary), Some(old)) = (&mut same.canary, &old.canary) {
            canary.canary_replicas = old.canary_replicas;
            canary.canary_ready_replicas = old.canary_ready_replicas;
            canary.message.clone_from(&old.message);
            canary.observed_workload_generation = old.observed_workload_generation;
        }
        if same != *old || keys(self) != keys(old) { Change::State } else { Change::Numbers }
    }

    /// The condition of this kind.
    pub fn condition(&self, kind: ConditionKind) -> Option<&Condition> {
        self.conditions.iter().find(|condition| condition.kind == kind)
    }

    /// The condition `Blocked`, if it names a problem that keeps any release from running.
    pub(super) fn obstacle(&self) -> Option<&Condition> {
        self.condition(ConditionKind::Blocked).filter(|it| !it.reason.blocks())
    }

    /// Sets a condition. A changed condition moves to the end; an unchanged one stays in place.
    pub(super) fn set_condition(
        &mut self,
        kind: ConditionKind,
        holds: bool,
        reason: Reason,
        message: impl Into<String>,
        now: Timestamp,
    ) {
        let message = message.into();
        let before = self.condition(kind);
        if before.is_some_and(|c| (c.holds, c.reason, &c.message) == (holds, reason, &message)) {
            return;
        }
        let since = before.filter(|c| c.holds == holds).map_or(now, |c| c.since);
        self.remove_condition(kind);
        self.conditions.push(Condition { kind, holds, reason, message, updated: now, since });
    }

    /// Takes a condition away.
    pub(super) fn remove_condition(&mut self, kind: ConditionKind) {
        self.conditions.retain(|condition| condition.kind != kind);
    }
}
