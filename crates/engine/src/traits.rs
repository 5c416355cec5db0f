//! Differences between the workload kinds whose Pods are moved individually. Account and movers branch on
//! these properties, never on the kind.

/// The properties of one workload kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KindTraits {
    /// The kind's name in messages.
    pub name: &'static str,
    /// How its Pods are told apart.
    pub places: PodNaming,
    /// Whether a Pod's replacement runs on the same Node.
    pub on_nodes: bool,
    /// What a partition holds.
    pub holds: PartitionScope,
    /// How the Pods that a partition opens are replaced.
    pub replaced: ReplacementMode,
    /// Which open Pods the workload's controller replaces first.
    pub first: ReplacementOrder,
    /// Whether a partition may be a percentage, which keeps its share when the workload is scaled.
    pub percent: bool,
    /// Set where the partition also keeps missing Pods from being created (Kruise's `partitionedScaling`):
    /// the user's own partition, which is how many Nodes may stay without a Pod.
    pub partitioned_scaling: Option<u32>,
}

/// How Pods are told apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PodNaming {
    /// By ordinal: a deleted Pod is recreated under the same name.
    Ordinals,
    /// By names that are never used again.
    Names,
}

/// Which Pods a partition of n holds at the old revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartitionScope {
    /// The n lowest ordinals: a deleted Pod is recreated at the old revision.
    Lowest,
    /// Any n: a deleted Pod is recreated at the old revision while fewer than n run it.
    Any,
    /// Any n existing Pods: a deleted Pod is recreated at the update revision.
    Living,
    /// No partition: `OnDelete` holds all Pods, and a deleted Pod is recreated at the update revision.
    Nothing,
}

/// How the Pods that a partition opens are replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplacementMode {
    /// By the workload's controller, one at a time. Sluice evicts Pods to move several at once.
    OneByOne,
    /// By the workload's controller, within its `maxUnavailable` and `maxSurge`. That controller ignores
    /// disruption budgets, so Sluice opens no more Pods than the budget allows.
    Together,
}

/// Which of the open Pods the workload's own controller replaces first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplacementOrder {
    /// Those that are not ready.
    Unready,
    /// The highest ordinal.
    Highest,
    /// The order depends on user-defined priorities or Node names.
    Unknown,
}

impl ReplacementOrder {
    /// A Pod's sort key under a count-based partition: lower is replaced sooner. An unknown order assumes the
    /// worst case, ready Pods first.
    pub fn sort_key(self, ready: bool) -> bool {
        match self {
            Self::Unready => ready,
            Self::Unknown => !ready,
            Self::Highest => false,
        }
    }
}

impl KindTraits {
    /// `apps/v1` StatefulSet.
    pub const STATEFUL_SET: Self = Self {
        name: "StatefulSet",
        places: PodNaming::Ordinals,
        on_nodes: false,
        holds: PartitionScope::Lowest,
        replaced: ReplacementMode::OneByOne,
        first: ReplacementOrder::Highest,
        percent: false,
        partitioned_scaling: None,
    };

    /// `apps/v1` DaemonSet.
    pub const DAEMON_SET: Self = Self {
        name: "DaemonSet",
        places: PodNaming::Names,
        on_nodes: true,
        holds: PartitionScope::Nothing,
        replaced: ReplacementMode::OneByOne,
        first: ReplacementOrder::Unready,
        percent: false,
        partitioned_scaling: None,
    };

    /// `apps.kruise.io` CloneSet.
    pub const CLONE_SET: Self = Self {
        name: "CloneSet",
        places: PodNaming::Names,
        on_nodes: false,
        holds: PartitionScope::Any,
        replaced: ReplacementMode::Together,
        first: ReplacementOrder::Unready,
        percent: true,
        partitioned_scaling: None,
    };

    /// `apps.kruise.io` StatefulSet.
    pub const ADVANCED_STATEFUL_SET: Self = Self {
        name: "Advanced StatefulSet",
        places: PodNaming::Ordinals,
        on_nodes: false,
        holds: PartitionScope::Lowest,
        replaced: ReplacementMode::Together,
        first: ReplacementOrder::Highest,
        percent: false,
        partitioned_scaling: None,
    };

    /// `apps.kruise.io` StatefulSet with `unorderedUpdate`.
    pub const UNORDERED_STATEFUL_SET: Self = Self {
        holds: PartitionScope::Any,
        first: ReplacementOrder::Unknown,
        ..Self::ADVANCED_STATEFUL_SET
    };

    /// `apps.kruise.io` DaemonSet.
    pub const ADVANCED_DAEMON_SET: Self = Self {
        name: "Advanced DaemonSet",
        places: PodNaming::Names,
        on_nodes: true,
        holds: PartitionScope::Living,
        replaced: ReplacementMode::Together,
        first: ReplacementOrder::Unknown,
        percent: false,
        partitioned_scaling: None,
    };

    /// Whether a deleted Pod is recreated at the update revision regardless of the partition.
    pub fn recreates_updated(self) -> bool {
        matches!(self.holds, PartitionScope::Living | PartitionScope::Nothing)
    }
}
