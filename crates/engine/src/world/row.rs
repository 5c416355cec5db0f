//! The state of one Pod, as a status records it.

use jiff::Timestamp;

use super::Uid;
use crate::names::names;

/// One row of `status.Pods`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodRow {
    /// Name.
    pub name: String,
    /// UID of the present Pod, or of the last one under this name.
    pub uid: Uid,
    /// Node; empty in short rows.
    pub node: String,
    /// Revision.
    pub revision: String,
    /// Version label or image tag.
    pub version: String,
    /// Ready by Kubernetes.
    pub ready: bool,
    /// Passing in service discovery; `None` where it is not asked.
    pub discovery_ready: Option<bool>,
    /// The Pod's state.
    pub state: PodState,
    /// Since when, for Pods in motion or in trouble.
    pub since: Option<Timestamp>,
    /// Came back at the update revision though no step released it.
    pub leaked: bool,
}

names!(
    /// Where a Pod stands in its rollout: `status.Pods[].state`.
    PodState {
        /// At an old revision, and available.
        Old,
        /// At an old revision, and not available.
        OldUnready,
        /// This rollout is about to evict it, or has.
        Evicting,
        /// Terminating for another reason.
        Terminating,
        /// Removed by this rollout, and not back yet.
        Recreating,
        /// Gone for another reason, or never there.
        Missing,
        /// At the update revision, coming up.
        Starting,
        /// At the update revision, and failing.
        Broken,
        /// At the update revision, and available.
        Updated,
    }
);
