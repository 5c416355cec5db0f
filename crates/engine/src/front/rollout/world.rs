//! The input of a decision about a Rollout: the resource, its workload and its BatchRelease.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::checkpoint::Checkpoint;
use crate::checks::Checks;
use crate::explain::StatusDetails;
use crate::front::Style;
use crate::front::batch_release::Baseline;
use crate::front::batch_release::{BatchState, Phase as ReleasePhase};
use crate::group::Group;
use crate::label;
use crate::quantity::IntOrPercent;
use crate::reason::Reason;
use crate::rejection::Rejection;
use crate::rollback::OnFailure;
use crate::traffic::{Network, TrafficSpec};
use crate::world::{Pod, Uid};

use super::status::Status;
use super::{NodeCoverage, Shared, WorkloadSummary};

/// The input of one decision.
#[derive(Clone, Debug, PartialEq)]
pub struct World {
    /// The resource.
    pub rollout: RolloutInput,
    /// Its status, as read; a user may have written into it.
    pub status: Status,
    /// The workload that it names; `None` while there is none.
    pub workload: Option<WorkloadSummary>,
    /// The BatchRelease of its name; `None` while there is none.
    pub release: Option<OwnedRelease>,
    /// Its Services and routes; `None` if it routes no traffic, or they have not been read yet.
    pub network: Option<Network>,
    /// Its TrafficRouting.
    pub shared: Option<Shared>,
    /// Describes another release manager running on this cluster: that of OpenKruise Rollouts.
    pub other_manager: Option<String>,
    /// Whether the operator recently had to restore the webhook's label on the workload more than once.
    pub label_contested: bool,
    /// The rejection that its workload records.
    pub rejected: Option<Rejected>,
    /// What tells the stable revision where the status does not.
    pub evidence: Evidence,
    /// What its annotations ask of checks, and the latest look.
    pub checks: Checks,
    /// The rollouts that it takes turns with.
    pub group: Option<Group>,
    /// Of a DaemonSet: the Nodes that its template has lost.
    pub coverage: NodeCoverage,
    /// Operator settings.
    pub settings: RolloutSettings,
}

impl World {
    /// The workload's Pods of every revision.
    pub(super) fn pods(&self) -> impl Iterator<Item = &Pod> {
        self.workload
            .iter()
            .flat_map(|it| it.updated_pods.pods.iter().chain(&it.updated_pods.others))
    }

    /// The rejection, if the workload has the rejected template.
    pub fn stored_rejected(&self) -> Option<&Rejected> {
        self.rejected.as_ref().filter(|it| it.stored)
    }
}

/// The rejection that the workload records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejected {
    /// What the status shows.
    pub rejection: Rejection,
    /// Whether the workload has the rejected template.
    pub stored: bool,
    /// Whether its controller would create Pods from the template in spite of a hold.
    pub exposed: bool,
    /// Whether the cluster still has the stable revision.
    pub can_restore: bool,
    /// The Rollout's `spec.changeID`.
    pub change_id: Option<String>,
    /// Whether a tool that applies manifests by itself has written that.
    pub change_id_synced: bool,
}

/// What a Rollout has to go by when its status is missing or names no stable revision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    /// The checkpoint in its annotation.
    pub checkpoint: Option<Checkpoint>,
    /// The revision labels of the Pods that are not terminating, and whether most of each are ready.
    pub running: BTreeMap<String, bool>,
    /// An earlier release has left Pods on several revisions, and the workload does not say which is stable.
    pub ambiguous: bool,
    /// The workload has neither old Pods nor the release's stable revision.
    pub stable_is_gone: bool,
    /// The BatchRelease is a copy of the Rollout's own, restored without its owner reference.
    pub copied_release: bool,
}

impl Evidence {
    /// The label of the Pods that run `revision`, and whether most are ready.
    pub fn pods_of(&self, revision: &str) -> Option<(&str, bool)> {
        let found = self.running.iter().find(|(it, _)| label::is_of_revision(it, revision));
        found.map(|(label, ready)| (label.as_str(), *ready))
    }

    pub(super) fn has_pods(&self, revision: &str) -> bool {
        self.pods_of(revision).is_some()
    }
}

/// A Rollout as it was written.
#[derive(Clone, Debug, PartialEq)]
pub struct RolloutInput {
    /// Namespace.
    pub namespace: String,
    /// Name.
    pub name: String,
    /// `metadata.generation`.
    pub generation: i64,
    /// Whether the Rollout is being deleted.
    pub deleted: bool,
    /// Whether the Rollout has our finalizer.
    pub finalizer: bool,
    /// Kind and name of the workload, for messages.
    pub workload: String,
    /// `spec.disabled`.
    pub disabled: bool,
    /// `spec.strategy.paused`.
    pub paused: bool,
    /// How long a release may make no progress. Its BatchRelease has the same deadline.
    pub progress_deadline: SignedDuration,
    /// What happens after that.
    pub on_failure: OnFailure,
    /// Annotation `rollouts.kruise.io/rollback-in-batch`.
    pub rollback_in_batch: bool,
    /// The style in effect, which is `Partition` for a kind that has no canary style.
    pub style: Style,
    /// `trafficRoutings`.
    pub traffic: Option<TrafficSpec>,
    /// The steps; or why there are none that could be followed.
    pub steps: Result<Vec<Step>, String>,
    /// `failureThreshold`; `None` for the workload's maxUnavailable.
    pub failure_threshold: Option<IntOrPercent>,
    /// Hash of the plan: the steps without their pauses.
    pub hash: String,
    /// The current value of the annotation `rollouts.kruise.io/hash`.
    pub marked_hash: Option<String>,
    /// Describes any unsupported feature in the spec, such as routing through Istio.
    pub not_served: Option<String>,
    /// Another Rollout that manages the workload: one that is releasing it or handing it back, or else the
    /// oldest that is not disabled.
    pub rival: Option<String>,
}

/// One step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step {
    /// Updated Pods at its end.
    pub replicas: IntOrPercent,
    /// The pause after the step.
    pub pause: Pause,
}

/// The pause at the end of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pause {
    /// Somebody's approval.
    Approval,
    /// A duration in seconds; zero continues at once.
    Seconds(u32),
}

/// The BatchRelease of a Rollout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnedRelease {
    /// UID.
    pub uid: Uid,
    /// Whether this Rollout is its controlling owner.
    pub ours: bool,
    /// Whether the BatchRelease is being deleted.
    pub deleting: bool,
    /// `metadata.generation`.
    pub generation: i64,
    /// `status.observedGeneration`.
    pub observed_generation: i64,
    /// The plan in the spec.
    pub plan: ReleasePlan,
    /// The rest of its spec, workload and style, is as this front writes it.
    pub as_written: bool,
    /// `status.observedReleasePlanHash` is that of the spec.
    pub plan_seen: bool,
    /// `status.phase`.
    pub phase: Option<ReleasePhase>,
    /// `status.canaryStatus.batchState`; `None` before the first batch.
    pub batch_state: Option<BatchState>,
    /// `status.canaryStatus.currentBatch`, from 0.
    pub current_batch: u32,
    /// `status.canaryStatus.updatedReplicas`.
    pub updated: u32,
    /// `status.canaryStatus.updatedReadyReplicas`.
    pub updated_ready: u32,
    /// `status.domain`.
    pub domain: Option<String>,
    /// `status.domainRecord.last`.
    pub last_domain: Option<String>,
    /// `status.lastProgressTime`.
    pub last_progress: Option<Timestamp>,
    /// Its condition `Stuck`.
    pub stuck: bool,
    /// `status.observedRolloutID`.
    pub observed_rollout_id: String,
    /// `status.message`.
    pub message: String,
    /// The BatchRelease's message when more Pods run the new revision than the batch's target.
    pub surplus: Option<String>,
    /// `status.details`.
    pub details: StatusDetails,
    /// Where its release started.
    pub baseline: Option<Baseline>,
    /// Reason and message of the Progressing condition, if the BatchRelease is waiting for someone else to
    /// act.
    pub held: Option<(Reason, String)>,
}

/// What a Rollout asks of its BatchRelease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReleasePlan {
    /// Updated Pods per batch, cumulative.
    pub batches: Vec<IntOrPercent>,
    /// The last allowed batch, from 0; `None` hands the workload back.
    pub partition: Option<u32>,
    /// The label of its Pods.
    pub rollout_id: String,
    /// Unready updated Pods that a batch may have.
    pub failure_threshold: Option<IntOrPercent>,
    /// How the workload is handed back.
    pub policy: Option<Policy>,
    /// Annotation `rollouts.kruise.io/rollback-in-batch`.
    pub rollback_in_batch: bool,
    /// Annotation `sluice.dev/paused`: stops even the current batch. The plan has no field for this.
    pub paused: bool,
}

/// `finalizingPolicy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// The workload goes on by itself.
    WaitResume,
    /// The Rollout goes: the gate `KeepWorkloadPausedOnRolloutDeletion` freezes the workload.
    Immediate,
}

/// The operator's settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RolloutSettings {
    /// How long a release waits before its first step, so that a plan that is changed together with the
    /// workload, and arrives after it, counts from the first step on.
    pub initial_wait: SignedDuration,

    /// Gate `KeepWorkloadPausedOnRolloutDeletion`.
    pub freeze_on_deletion: bool,
    /// Gate `MinReadySecondsStrategy`.
    pub min_ready_gate: bool,
    /// Whether the operator serves its admission webhook.
    pub webhook: bool,
}

impl Default for RolloutSettings {
    fn default() -> Self {
        Self {
            initial_wait: SignedDuration::from_secs(3),

            freeze_on_deletion: false,
            min_ready_gate: false,
            webhook: true,
        }
    }
}
