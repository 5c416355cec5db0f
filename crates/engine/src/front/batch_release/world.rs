//! The input of a decision about a `BatchRelease`.

use std::collections::BTreeMap;

use jiff::SignedDuration;

use super::blue_green::BlueGreenWorkload;
use super::canary::{Canaries, CanaryStyle};
use super::min_ready::MinReadyDeployment;
use super::status::Status;
use crate::explain::{Explain, Explanation};
use crate::front::Style;
use crate::health::Probation;
use crate::history::ReleaseHistory;
use crate::inputs::{Placement, UpdateRules};
use crate::mover::replica_sets::ReplicaSet;
use crate::quantity::IntOrPercent;
use crate::traits::KindTraits;
use crate::world::{Budget, ObjectName, Outcome, Pod, Settings, Strategy, Uid, Workload};

/// The input of one decision.
#[derive(Clone, Debug, PartialEq)]
pub struct World {
    /// The desired state.
    pub release: Release,
    /// The status as last read. The next status write is conditional on its resourceVersion.
    pub status: Status,
    /// The workload that it names.
    pub target: Target,
    /// The Pods of the workload, in any order; of a Deployment those of all its ReplicaSets.
    pub pods: Vec<Pod>,
    /// The workload's canary Deployments. They may outlast it.
    pub canaries: Canaries,
    /// Names of the workload's ControllerRevisions.
    pub revisions: Vec<String>,
    /// Release labels by Pod. A Pod without an entry has none.
    pub marks: BTreeMap<Uid, PodMarks>,
    /// The annotation `controller.kubernetes.io/pod-deletion-cost` of those Pods that have one.
    pub costs: BTreeMap<Uid, i32>,
    /// The disruption budgets whose selector matches the workload's Pods.
    pub budgets: Vec<Budget>,
    /// What the Rollout's annotations ask for.
    pub rules: UpdateRules,
    /// The domains of the Pods, and the leaders among them.
    pub placement: Placement,
    /// The result of the last action.
    pub outcome: Outcome,
    /// Whether the caches still lack one of this process's writes to the workload, its ReplicaSets or its
    /// Pods. Lost in a crash, along with the caches.
    pub unseen: bool,
    /// The gate `KeepWorkloadPausedOnRolloutDeletion`: a release that ends before it is through leaves its
    /// workload held.
    pub keep_paused: bool,
    /// `sluice abort` has handed the workload back, and the Rollout that owns this release has yet to end it.
    pub aborted: bool,
    /// The Rollout is ending this release because of a rollback, so its remaining batches are not approved.
    pub cancelled: bool,
    /// The Rollout is ending this release, and then waits until all Pods run the template.
    pub awaited: bool,
    /// The Rollout has a canary Service, through which the updated Pods may get requests.
    pub routed: bool,
    /// Whether its Rollout, past the last step, has yet to take the requests off the canary Service.
    pub canary_serves: bool,
    /// The initial size of the unfinished release that this one superseded. It also inherits that one's
    /// stable revision.
    pub inherited_replicas: Option<u32>,
    /// The history of the Rollout that owns this release, which tells an `undo` from a new revision.
    pub history: ReleaseHistory,
    /// Operator settings.
    pub settings: Settings,
}

impl World {
    /// The workload, as explanations name it.
    pub(super) fn object(&self) -> ObjectName {
        ObjectName::new(&self.release.kind, &self.release.namespace, &self.release.workload_name)
    }

    /// Attaches the workload to a cause.
    pub(super) fn explain<C: Explain>(&self, cause: C) -> Explanation<C> {
        cause.about(self.object())
    }
}

/// The metadata and spec of a `BatchRelease`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Release {
    /// Namespace of the release, its workload and its Pods.
    pub namespace: String,
    /// Name of the release.
    pub name: String,
    /// UID of the release: who the workload's control-info names.
    pub uid: Uid,
    /// `metadata.generation`.
    pub generation: i64,
    /// `workloadRef.kind`.
    pub kind: String,
    /// `workloadRef.name`.
    pub workload_name: String,
    /// `releasePlan.batches[].canaryReplicas`: Pods at the new revision, cumulative.
    pub batches: Vec<IntOrPercent>,
    /// `releasePlan.batchPartition`: the last allowed batch, from 0. `None` hands the workload back.
    pub batch_partition: Option<u32>,
    /// `releasePlan.rolloutID`; empty: Pods are not labelled.
    pub rollout_id: String,
    /// `releasePlan.failureThreshold`.
    pub failure_threshold: Option<IntOrPercent>,
    /// Opaque hash of the whole plan.
    pub plan_hash: String,
    /// Why the plan cannot be followed; `batches` is empty then.
    pub plan_error: Option<String>,
    /// The style in effect. It picks a new hold; the workload's `Mechanism` says how it is held now.
    pub style: Style,
    /// A `rollingStyle` that is unknown, or that the workload's kind lacks, as written.
    pub other_style: Option<String>,
    /// Annotation `rollouts.kruise.io/rollback-in-batch`.
    pub rollback_in_batches: bool,
    /// Annotation `sluice.dev/paused`: what has not moved stays where it is.
    pub paused: bool,
    /// Whether `releasePlan.finalizingPolicy` is `Immediate`, or absent: it ends before it is through.
    pub immediate: bool,
    /// Whether the release is being deleted.
    pub deleted: bool,
    /// Whether the release has our finalizer.
    pub finalizer: bool,
    /// How long a batch may take without progress before it is called stuck.
    pub progress_deadline: SignedDuration,
    /// How long a restarted Pod must stay ready. The Rollout that owns the release sets it for each step.
    pub probation: Probation,
}

/// The workload that a release names.
#[derive(Clone, Debug, PartialEq)]
pub enum Target {
    /// Its kind is not one that can be released.
    Unsupported,
    /// There is none of that name.
    Missing,
    /// The workload exists.
    Found(Box<TargetWorkload>),
}

/// A workload, of whatever kind.
#[derive(Clone, Debug, PartialEq)]
pub struct TargetWorkload {
    /// Fields common to all kinds: UID, generations, replicas (a DaemonSet's `desiredNumberScheduled`),
    /// minReadySeconds, revisions. `update_revision` is the newest template's `controller-revision-hash` or
    /// `pod-template-hash` label; if a Deployment has no ReplicaSet for it yet, the hash that one will get. A
    /// Deployment's strategy and the `StatefulsetRollout` fields (`claim`, `matches`) have no meaning here.
    pub workload: Workload,
    /// What another manager may have called the update revision in a status that it left: the full name of
    /// a ControllerRevision, the label `controller-revision-hash` that it gave a Deployment's Pods.
    pub aliases: Vec<String>,
    /// What the workload ran before this release, where its status or a mark on it tells.
    pub stable_revision: Option<String>,
    /// Which release manages the workload.
    pub control: Control,
    /// Whether the workload has `rollouts.kruise.io/in-progressing`: a Rollout is releasing it.
    pub in_progressing: bool,
    /// The user's own `maxUnavailable`, where the live object has one.
    pub max_unavailable: Option<IntOrPercent>,
    /// Whether the user has paused the workload itself: a Deployment before the change, others mid-release.
    pub stopped: bool,
    /// The annotation that stores the user's strategy, if it is unreadable.
    pub corrupt_annotation: Option<String>,
    /// What moves its Pods.
    pub mechanism: Mechanism,
}

impl TargetWorkload {
    /// The name under which a release records the template's revision.
    pub(super) fn revision(&self) -> &String {
        match &self.mechanism {
            Mechanism::Canary(canary) => &canary.revision,
            _ => &self.workload.update_revision,
        }
    }

    /// Whether `revision` is one of the names of the template's revision.
    pub(super) fn is_at(&self, revision: &str) -> bool {
        self.workload.update_revision == revision
            || self.aliases.iter().any(|other| other == revision)
    }
}

/// Which release manages a workload, according to `batchrelease.rollouts.kruise.io/control-info`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Control {
    /// None, or a release that no longer exists.
    Free,
    /// This release.
    Ours,
    /// The release that this one is a copy of, restored from a backup without its owner.
    Original,
    /// Another existing release.
    Other {
        /// `BatchRelease/NAME`.
        owner: String,
    },
}

/// What moves the Pods of a workload.
#[derive(Clone, Debug, PartialEq)]
pub enum Mechanism {
    /// One by one: by a partition, or by eviction where it is `OnDelete`.
    Pods {
        /// The properties of the workload's kind.
        traits: KindTraits,
        /// The user's strategy from before the hold. Meaningless for kinds without a partition.
        saved: Option<Strategy>,
    },
    /// A Deployment: by the sizes of its ReplicaSets, held by `paused` and type Recreate.
    Deployment(Deployment),
    /// A Deployment under the MinReadySeconds strategy: by its own controller, within `maxUnavailable`.
    MinReady(MinReadyDeployment),
    /// A Deployment or CloneSet in a blue-green release: by its own controller, within `maxSurge`.
    BlueGreen(BlueGreenWorkload),
    /// A Deployment in the canary style: by the size of a second Deployment.
    Canary(CanaryStyle),
}

/// Deployment-specific state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deployment {
    /// `spec.paused`.
    pub paused: bool,
    /// Whether its type is Recreate. Paused as well, its own controller leaves it alone.
    pub recreate: bool,
    /// `strategy.rollingUpdate`, while its type is RollingUpdate.
    pub rolling: Option<Rolling>,
    /// The user's `rollingUpdate` from before the hold.
    pub saved: Option<Rolling>,
    /// The ReplicaSet of the newest template; `None` until it is created.
    pub new: Option<ReplicaSet>,
    /// All others, the oldest first.
    pub old: Vec<ReplicaSet>,
    /// Name of the ReplicaSet that is known to be stable.
    pub stable: Option<String>,
    /// The counts last published for other tools.
    pub extra_status: Option<ExtraStatus>,
}

/// The annotation `rollouts.kruise.io/deployment-extra-status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExtraStatus {
    /// `updatedReadyReplicas`.
    pub ready: u32,
    /// `expectedUpdatedReplicas`.
    pub expected: u32,
}

/// `strategy.rollingUpdate` of a Deployment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rolling {
    /// `maxSurge`.
    pub max_surge: IntOrPercent,
    /// `maxUnavailable`.
    pub max_unavailable: IntOrPercent,
}

impl Default for Rolling {
    /// The API server's defaults.
    fn default() -> Self {
        let quarter = IntOrPercent::Percent(25);
        Self { max_surge: quarter, max_unavailable: quarter }
    }
}

/// A Pod's release labels.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PodMarks {
    /// Label `rollouts.kruise.io/rollout-id`.
    pub rollout_id: String,
    /// Label `rollouts.kruise.io/rollout-batch-id`, from 1; `None` where it is no number.
    pub batch: Option<u32>,
    /// Label `rollouts.kruise.io/no-need-update`: the rollout id it applies to.
    pub no_need_update: String,
}
