//! The input of a decision about a `StatefulsetRollout`.

use jiff::SignedDuration;

use super::cause::PhaseCause;
use super::repeat::Repeat;
use super::status::Status;
use crate::checkpoint::Checkpoint;
use crate::checks::Checks;
use crate::explain::{Explain, Explanation};
use crate::inputs::{Placement, UpdateRules};
use crate::quantity::Percent;
use crate::remedy::Remedy;
use crate::rollback::OnFailure;
use crate::world::{
    Budget, Claim, Discovery, ObjectName, Outcome, Pod, Settings, Uid, UnhealthyPods, Workload,
};

/// The input of one decision.
#[derive(Clone, Debug, PartialEq)]
pub struct World {
    /// The desired state.
    pub rollout: StatefulsetRolloutInput,
    /// Whether the stored spec has a rejected template. While that is held, `rollout` asks for the stable one.
    pub repeat: Repeat,
    /// The status as last read. The next status write is conditional on its resourceVersion.
    pub status: Status,
    /// The StatefulSet under that name, if there is one.
    pub workload: Option<Workload>,
    /// Its Pods: those whose controller reference has the workload's UID. Any order.
    pub pods: Vec<Pod>,
    /// Names of its ControllerRevisions.
    pub revisions: Vec<String>,
    /// The checkpoint in the rollout's annotation.
    pub checkpoint: Option<Checkpoint>,
    /// An earlier rollout that still exists and names the same StatefulSet: `KIND/NAME`.
    pub rival: Option<String>,
    /// A workload of another kind whose Pods have the names that those of the StatefulSet would have: `KIND
    /// NAME`.
    pub namesake: Option<String>,
    /// The disruption budgets whose selector matches the workload's Pod template.
    pub budgets: Vec<Budget>,
    /// What the rollout's annotations ask for.
    pub rules: UpdateRules,
    /// The domains of the Pods, and the leaders among them.
    pub placement: Placement,
    /// Pod health according to service discovery, or why there is no reading.
    pub discovery: Discovery,
    /// What its annotations ask of checks, and the latest look.
    pub checks: Checks,
    /// The result of the last action, as far as this process knows.
    pub outcome: Outcome,
    /// Operator settings.
    pub settings: Settings,
}

impl World {
    /// Attaches the StatefulSet to a cause.
    pub(super) fn explain<C: Explain>(&self, cause: C) -> Explanation<C> {
        cause.about(ObjectName::new(
            "StatefulSet",
            &self.rollout.namespace,
            &self.rollout.workload_name,
        ))
    }

    /// Why this rollout cannot have its StatefulSet, or the StatefulSet its Pods.
    pub(crate) fn conflict(&self) -> Option<Explanation<PhaseCause>> {
        if let Some(owner) = self.other_owner().map(str::to_owned) {
            return Some(self.explain(PhaseCause::Owned { owner }).with_remedy());
        }
        // If the StatefulSet has Pods already, it is the other workload that can have none.
        let other = self.namesake.clone().filter(|_| self.pods.is_empty())?;
        Some(
            self.explain(PhaseCause::PodNamesTaken { other })
                .remedy(Remedy::DeleteNamesakeOrUseRollout),
        )
    }

    /// The other rollout that manages the StatefulSet, by claim or by being first.
    pub fn other_owner(&self) -> Option<&str> {
        match self.workload.as_ref().map(|workload| &workload.claim) {
            Some(Claim::Other { owner }) => Some(owner),
            Some(Claim::Ours) => None,
            Some(Claim::Free) | None => self.rival.as_deref(),
        }
    }
}

/// A `StatefulsetRollout`: what the user asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatefulsetRolloutInput {
    /// Namespace of the rollout, its StatefulSet and its Pods.
    pub namespace: String,
    /// Name of the rollout.
    pub name: String,
    /// UID of the rollout.
    pub uid: Uid,
    /// `metadata.generation`.
    pub generation: i64,
    /// Name of the StatefulSet.
    pub workload_name: String,
    /// How much of the set is to run the new revision.
    pub percent: Percent,
    /// The last `abort`, `undo` or automatic rollback, until another revision replaces it.
    pub rollback: Option<Rollback>,
    /// Whether the user requested a pause.
    pub pause_requested: bool,
    /// A new value starts the rollout again.
    pub identity: String,
    /// Minimum time between two evictions of ready Pods; zero for none.
    pub min_eviction_interval: SignedDuration,
    /// How long Pods may take without progress.
    pub progress_deadline: SignedDuration,
    /// What happens after that.
    pub on_failure: OnFailure,
    /// What to do with an unready Pod whose eviction the budget refuses.
    pub unhealthy_pods: UnhealthyPods,
    /// What to do about Pods that come back at a revision that no step released.
    pub version_leak: VersionLeak,
    /// Hash of the StatefulSet that is asked for, without its update strategy.
    pub desired_hash: String,
    /// `replicas` of the StatefulSet, absent when somebody else (an autoscaler) owns it.
    pub replicas: Option<u32>,
    /// Slack channel to notify, if any.
    pub channel: Option<String>,
    /// Stage to call back, if any.
    pub callback_stage: Option<String>,
    /// Services that must list a Pod as passing, in the order given.
    pub services: Vec<String>,
    /// Where the template comes from, shown in status and messages.
    pub build: Build,
}

/// A rollback that reaches all Pods, whatever the percentage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rollback {
    /// The restored revision.
    pub revision: String,
    /// The generation of the rollout that it wrote.
    pub generation: i64,
    /// Whether the spec is still as the rollback wrote it.
    pub is_current: bool,
}

/// Where a template comes from: the annotations `slack.com/bedrock.git.*` and the version label.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Build {
    /// Version label or image tag.
    pub version: String,
    /// Git branch.
    pub branch: String,
    /// Git commit.
    pub commit: String,
    /// Git origin.
    pub origin: String,
}

/// `spec.versionLeak`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum VersionLeak {
    /// Ignore leaks.
    Ignore,
    /// Count and report leaks.
    #[default]
    Report,
    /// Count and report leaks, and pause.
    Pause,
    /// Hold the old revision by a partition, so that nothing leaks.
    Prevent,
}
