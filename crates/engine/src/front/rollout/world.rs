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
use crate::rollback::OnFailure;
use crate::traffic::{Network, TrafficSpec};
use crate::world::{CreateFailure, Pod, Uid};

use super::status::Status;
use super::{NodeCoverage, Rejected};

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

/// What a Rollout has to go by when its status is missing or names no stable revision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    /// The checkpoint in its annotation.
    pub checkpoint: Option<Checkpoint>,
    /// The revision labels of the Pods that are not terminating, and whether most of each are ready.
    pub running: BTreeMap<String, bool>,
    /// An earlier release has left Pods on several revisions, and the workload does not say which is stable.
    pub ambiguous: bool,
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

/// A workload, whatever its kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkloadSummary {
    /// Why its kind cannot be released, in words; `None` where it can.
    pub unsupported: Option<String>,
    /// Whether its own strategy replaces all Pods at once, and no release has put that there.
    pub recreates: bool,
    /// Whether its own strategy is `OnDelete`, under which its controller replaces no Pod.
    pub on_delete: bool,
    /// Whether its controller runs a surge of new Pods beyond each step: the MinReadySeconds strategy.
    pub surges: bool,
    /// Whether superseded Pods can go back to the stable revision before any Pod is updated.
    pub reverts: bool,
    /// Whether a roll back may go through the steps: StatefulSets and CloneSets.
    pub rolls_back_in_batches: bool,
    /// `metadata.generation`.
    pub generation: i64,
    /// `status.observedGeneration`.
    pub observed_generation: i64,
    /// Desired number of Pods.
    pub replicas: u32,
    /// Pods of the update revision.
    pub updated: u32,
    /// The same Pods in detail, while a release is in progress or has left stranded Pods.
    pub updated_pods: UpdatedPods,
    /// Pods of other revisions.
    pub old: u32,
    /// The revision to go back to; empty where none is known.
    pub stable_revision: String,
    /// The template's revision. It stays the same while the template does, so a Deployment cannot use a hash
    /// that only exists once its ReplicaSet is created.
    pub update_revision: String,
    /// The label value that identifies Pods of the update revision; empty while unknown.
    pub pod_template_hash: String,
    /// While that is a canary Deployment's: a name of the template that outlasts the canary. It is the label of
    /// the workload's own Pods if it has run the template before, or else `update_revision`.
    pub own_hash: Option<String>,
    /// The template is back at the stable revision, and not all Pods are, or another one was to be released.
    pub in_rollback: bool,
    /// Annotation `rollouts.kruise.io/in-progressing` is there: a change is held.
    pub marked: bool,
    /// `sluice abort` has handed the workload back without the operator.
    pub aborted: bool,
    /// More than half of its Pods are ready.
    pub mostly_ready: bool,
    /// Whether the workload has traces that only a release leaves: the saved user strategy, the stable
    /// revision label or control-info. Those of someone else's existing BatchRelease do not count.
    pub held: bool,
    /// Label `rollouts.kruise.io/rollout-id`.
    pub rollout_id: Option<String>,
    /// Label `rollouts.kruise.io/workload-type` is there.
    pub labelled: bool,
}

/// The input of the health gate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UpdatedPods {
    /// The Pods at the update revision that are not terminating.
    pub pods: Vec<Pod>,
    /// The workload's other Pods.
    pub others: Vec<Pod>,
    /// How many Pods its budget and the Rollout's limit let be down.
    pub pace: u32,
    /// The workload's `minReadySeconds`.
    pub min_ready: SignedDuration,
    /// The workload's `maxUnavailable`.
    pub max_unavailable: Option<IntOrPercent>,
    /// Why no more of them can be created.
    pub create_failure: Option<CreateFailure>,
    /// Whether most of the other Pods are down.
    pub old_pods_down: bool,
    /// When the last grace period of the other Pods ends.
    pub old_pods_stop_by: Option<Timestamp>,
}

impl WorkloadSummary {
    /// Whether the workload's controller has observed the template, so revisions and counts are current.
    pub fn is_observed(&self) -> bool {
        self.observed_generation >= self.generation
    }

    /// Every Pod runs the template.
    pub(super) fn promoted(&self) -> bool {
        self.is_observed() && self.old == 0 && self.updated >= self.replicas
    }

    /// Whether this is the template's revision. OpenKruise Rollouts names a Deployment's revision by its
    /// ReplicaSet hash once there is one, and releases that it began must continue.
    pub fn is_at(&self, revision: &str) -> bool {
        revision == self.update_revision
            || (!revision.is_empty() && revision == self.pod_template_hash)
            || self.own_hash.as_deref() == Some(revision)
    }

    /// The id of the release of this revision, as its Pods are labelled.
    pub(super) fn id(&self, revision: &str) -> String {
        match &self.rollout_id {
            Some(id) if !id.is_empty() => label::value(id),
            _ if self.in_rollback => label::value(&format!("rollback-{revision}")),
            _ => label::value(revision),
        }
    }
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
