//! The writes that a mover of Pods can ask for.

use crate::world::{Strategy, Uid};

/// One typed batch of writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PodAction {
    /// Server-side apply of the StatefulSet that is asked for, with this update strategy in the
    /// same write; creates it if it isn't there.
    Apply {
        /// The strategy.
        strategy: Strategy,
    },
    /// Change the update strategy alone and leave the template as it is.
    SetStrategy {
        /// The strategy.
        strategy: Strategy,
    },
    /// Lower the partition, so that Pods at or above it are recreated at the update revision. Then evict
    /// `pods`, once the workload's controller has seen the partition: before that it would recreate them at
    /// the old revision, only to replace them again.
    Open {
        /// The new partition.
        partition: u32,
        /// The same as a percentage, where the workload takes one: it keeps its share when scaled.
        percent: Option<u32>,
        /// In this order; none where the workload's controller replaces them.
        pods: Vec<Victim>,
    },
    /// Point the workload's `status.currentRevision` at the stable revision again, so that its controller
    /// creates old Pods below the partition.
    RestoreRevision {
        /// Name of the ControllerRevision.
        revision: String,
    },
    /// Evict Pods through the Eviction API, each with its UID as precondition; stop at the first refusal.
    Evict {
        /// In this order.
        pods: Vec<Victim>,
    },
    /// Delete unready Pods whose eviction the budget refuses, each with its UID and resourceVersion
    /// as preconditions: one that has become ready since is left alone.
    Delete {
        /// In this order.
        pods: Vec<Victim>,
    },
}

impl PodAction {
    /// One word for logs and metrics.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Apply { .. } => "apply",
            Self::SetStrategy { .. } => "set-strategy",
            Self::Open { .. } => "open",
            Self::RestoreRevision { .. } => "restore-revision",
            Self::Evict { .. } => "evict",
            Self::Delete { .. } => "delete",
        }
    }

    /// The Pods that the action disturbs.
    pub fn victims(&self) -> &[Victim] {
        match self {
            Self::Open { pods, .. } | Self::Evict { pods } | Self::Delete { pods } => pods,
            Self::Apply { .. } | Self::SetStrategy { .. } | Self::RestoreRevision { .. } => &[],
        }
    }
}

/// A Pod to evict or delete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Victim {
    /// Name.
    pub name: String,
    /// UID, to protect a replacement Pod of the same name.
    pub uid: Uid,
    /// resourceVersion that was read.
    pub resource_version: String,
}
