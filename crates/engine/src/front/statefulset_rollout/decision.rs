//! The result of a reconcile: the next status, at most one action, and when to requeue.

use jiff::Timestamp;

use super::Status;
use crate::action::PodAction;
use crate::checkpoint::Checkpoint;

/// The result of reconciling a [`World`](super::World).
#[derive(Clone, Debug, PartialEq)]
pub struct Decision {
    /// The next status. If it changed meaningfully, it is written **before** the action, under the
    /// resourceVersion that was read.
    pub status: Status,
    /// The action to take. Partial completion is normal: the next reconcile continues from there.
    pub action: Option<PodAction>,
    /// Whether to put the stable template back into the rollout's spec. There is no other action then.
    pub roll_back: bool,
    /// Whether to copy the status's rejection to the annotation, or remove that, after the action.
    pub store_rejection: bool,
    /// The checkpoint to store on the rollout.
    pub checkpoint: Option<Checkpoint>,
    /// Whether to remove the rollout's [`Rollback`](super::Rollback), after the action.
    pub clear_rollback: bool,
    /// Whether to remove the annotation that waived an earlier step, after the action.
    pub clear_skip: bool,
    /// When to requeue if no event arrives; `None` for no timer.
    pub wake: Option<Timestamp>,
}
