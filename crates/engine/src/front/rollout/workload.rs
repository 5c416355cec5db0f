//! What a Rollout knows of its workload.

use jiff::{SignedDuration, Timestamp};

use crate::label;
use crate::quantity::IntOrPercent;
use crate::world::{CreateFailure, Pod};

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

/// The input of the health check.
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
