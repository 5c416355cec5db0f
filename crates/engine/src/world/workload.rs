//! A workload and its Pods.

use std::collections::BTreeSet;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};

use super::{NodeState, Uid};

/// A StatefulSet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Workload {
    /// UID.
    pub uid: Uid,
    /// `metadata.generation`.
    pub generation: i64,
    /// `status.observedGeneration`: the generation that the revisions below refer to.
    pub observed_generation: i64,
    /// `spec.replicas`.
    pub replicas: u32,
    /// `spec.ordinals.start`.
    pub first_ordinal: u32,
    /// `spec.reserveOrdinals`: ordinals to skip.
    pub reserved: BTreeSet<u32>,
    /// `spec.podManagementPolicy`.
    pub management: PodManagement,
    /// `spec.updateStrategy`.
    pub strategy: Strategy,
    /// `spec.minReadySeconds`.
    pub min_ready: SignedDuration,
    /// `status.updateRevision`.
    pub update_revision: String,
    /// `status.currentRevision`; never taken for "the old version", see `mover::partition`.
    pub current_revision: String,
    /// Whether the live object matches every field that the rollout specifies.
    pub matches: bool,
    /// Whether the live object has the desired Pod template.
    pub template_matches: bool,
    /// Which rollout manages the StatefulSet, according to its annotation.
    pub claim: Claim,
    /// Whether it is being deleted.
    pub terminating: bool,
    /// Why its controller cannot create Pods. Only messages use it.
    pub create_failure: Option<CreateFailure>,
}

impl Workload {
    /// The desired ordinals, ascending.
    pub fn ordinals(&self) -> impl Iterator<Item = u32> + use<'_> {
        let replicas = usize::try_from(self.replicas).unwrap_or(usize::MAX);
        let all = self.first_ordinal..=u32::MAX;
        all.filter(|ordinal| !self.reserved.contains(ordinal)).take(replicas)
    }
}

/// Which rollout manages a StatefulSet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Claim {
    /// None, or a rollout that no longer exists.
    Free,
    /// This rollout.
    Ours,
    /// Another existing rollout.
    Other {
        /// `StatefulsetRollout/NAME` or `Rollout/NAME`.
        owner: String,
    },
}

/// `spec.podManagementPolicy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PodManagement {
    /// Pods come up one after another; a missing one waits for all lower ordinals.
    OrderedReady,
    /// Pods come up together.
    Parallel,
}

/// `spec.updateStrategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strategy {
    /// A deleted Pod is recreated at the update revision.
    OnDelete,
    /// A Pod below the partition is recreated at the current revision. The StatefulSet controller replaces
    /// Pods at or above it, ignoring budgets.
    RollingUpdate {
        /// How many of the lowest Pods are held.
        partition: u32,
    },
}

/// A Pod of the workload. Every world has all Pods, so a clone shares the fields until one is changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pod(Arc<PodFields>);

impl From<PodFields> for Pod {
    fn from(fields: PodFields) -> Self {
        Self(Arc::new(fields))
    }
}

impl Deref for Pod {
    type Target = PodFields;

    fn deref(&self) -> &PodFields {
        &self.0
    }
}

impl DerefMut for Pod {
    fn deref_mut(&mut self) -> &mut PodFields {
        Arc::make_mut(&mut self.0)
    }
}

/// What is known of a [`Pod`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodFields {
    /// Name; used again by its successor.
    pub name: String,
    /// UID.
    pub uid: Uid,
    /// resourceVersion that was read: a guarded delete carries it.
    pub resource_version: String,
    /// The number at the end of the name.
    pub ordinal: u32,
    /// Node, once scheduled.
    pub node: Option<String>,
    /// How that Node is doing.
    pub node_state: NodeState,
    /// `status.podIP`, once assigned.
    pub ip: Option<String>,
    /// Label `controller-revision-hash`.
    pub revision: String,
    /// Version label or image tag of this Pod.
    pub version: String,
    /// `status.phase`.
    pub phase: PodPhase,
    /// Since when it is Ready; `None` when it is not.
    pub ready_since: Option<Timestamp>,
    /// Since when it is not Ready, if its condition says so.
    pub unready_since: Option<Timestamp>,
    /// Whether its running containers were Ready before that.
    pub was_ready: bool,
    /// `metadata.creationTimestamp`.
    pub created: Timestamp,
    /// `metadata.deletionTimestamp`: when its grace period ends, once it is being deleted.
    pub deletion: Option<Timestamp>,
    /// `metadata.finalizers`: while there is one, a Pod that is being deleted stays.
    pub finalizers: Vec<String>,
    /// Why it does not come up, as its containers and conditions say.
    pub trouble: Option<Trouble>,
    /// Its latest warning Event while it is not Ready. Only messages use it, because probes also fail during
    /// a normal start.
    pub warning: Option<Box<Trouble>>,
    /// The latest container restart, unless an in-place update caused it or came after it.
    pub restart: Option<Restart>,
    /// The running init container that its other containers wait for.
    pub init_container: Option<String>,
    /// The readiness gate that it waits for, although its containers are ready.
    pub readiness_gate: Option<String>,
}

impl Pod {
    /// Whether it is Ready and stays.
    pub fn is_up(&self) -> bool {
        self.ready_since.is_some() && self.deletion.is_none()
    }

    /// Whether it went down with its Node.
    pub fn is_lost(&self) -> bool {
        self.node_state.is_down() && !self.is_up()
    }

    /// When its grace period ends, if it is being deleted and still has time to shut down.
    pub fn grace_ends(&self, now: Timestamp) -> Option<Timestamp> {
        self.deletion.filter(|end| *end > now)
    }
}

/// A restart of a container.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restart {
    /// The container's name.
    pub container: String,
    /// When the container exited.
    pub at: Timestamp,
    /// Its `restartCount`.
    pub count: u32,
    /// The exit code, while the kubelet remembers it.
    pub exit_code: Option<i32>,
    /// The Event of a failed probe or hook for which the kubelet may have killed it. Only messages use it.
    pub warning: Option<String>,
}

impl Restart {
    /// Whether the exit code is what SIGTERM or SIGKILL usually leads to, and so does not explain the exit.
    pub fn looks_killed(&self) -> bool {
        matches!(self.exit_code, Some(0 | 137 | 143))
    }
}

/// `status.phase` of a Pod, as far as it matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PodPhase {
    /// Not all containers have started; eviction bypasses budgets.
    Pending,
    /// Running, ready or not.
    Running,
    /// Succeeded or Failed; eviction bypasses budgets.
    Finished,
}

/// Why a Pod does not come up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// CamelCase, as Kubernetes gives it: `ImagePullBackOff`, `CrashLoopBackOff`, `Unschedulable`.
    pub reason: String,
    /// The message that goes with it, may be empty.
    pub message: String,
}

/// The API server's refusal to create a Pod: a quota, a LimitRange, a policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateFailure {
    /// The error, as the workload's controller reported it.
    pub message: String,
    /// When it was first reported.
    pub since: Option<Timestamp>,
}
