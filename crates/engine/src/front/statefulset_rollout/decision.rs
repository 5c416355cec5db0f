//! The result of a reconcile: the next status, at most one action, and when to requeue.

use jiff::Timestamp;

use super::Status;
use crate::action::Action;

/// What comes out of one look at a [`World`](super::World).
#[derive(Clone, Debug, PartialEq)]
pub struct Decision {
    /// The next status. It is written, if it says more than the last, **before** the action, under
    /// the resourceVersion that was read.
    pub status: Status,
    /// What to do then. Doing part of it is normal: the next look sees how far it got.
    pub action: Option<Action>,
    /// When to look again though nothing happens; `None` when nothing will.
    pub wake: Option<Timestamp>,
}
