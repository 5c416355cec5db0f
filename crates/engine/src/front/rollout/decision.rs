//! The result of reconciling a Rollout: the next status, at most one write, Events, and when to requeue.

use jiff::Timestamp;

use crate::checkpoint::Checkpoint;
use crate::notice::Notice;
use crate::rejection::Rejection;
use crate::traffic::{Routing, Targets};
use crate::world::Uid;

use super::status::Status;
use super::world::{Policy, ReleasePlan};

/// The result of one reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// The next status. A state change is written **before** the action, under the resourceVersion that was
    /// read; see [`Status::change`]. A concurrent user edit is therefore not lost: the next reconcile sees
    /// it.
    pub status: Status,
    /// The action to take.
    pub action: Option<Action>,
    /// The checkpoint to store on the Rollout. There is no action then.
    pub checkpoint: Option<Checkpoint>,
    /// Whether to remove the annotation that waived an earlier step. There is no other write then.
    pub clear_skip: bool,
    /// Events to emit on the Rollout once the status is written.
    pub notices: Vec<Notice>,
    /// When to requeue if no event arrives.
    pub wake: Option<Timestamp>,
}

/// One write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Put our finalizer on the Rollout, and the hash of its plan beside it.
    AddFinalizer,
    /// Bring the hash of the plan on the Rollout up to date.
    UpdatePlanHash,
    /// Remove our finalizer, once an uncached read confirms that the workload is neither marked nor held and
    /// the BatchRelease is gone. Nothing reconciles them afterwards.
    RemoveFinalizer,
    /// Put the label on the workload by which the webhooks select.
    Label,
    /// Hold a change that no webhook held: mark the workload, and stop whatever has not moved, as
    /// admission would have done.
    Hold,
    /// Create the BatchRelease, owned by the Rollout.
    Create(ReleasePlan),
    /// Write the whole spec and our annotations of the BatchRelease.
    Update(ReleasePlan),
    /// Have the BatchRelease hand the workload back: clear the partition and set this policy.
    Promote(Policy),
    /// Delete the BatchRelease of this UID.
    Delete(Uid),
    /// Make these Services and routes say this, in an order in which no route names a missing Service.
    Route(Vec<Targets>, Routing),
    /// Put the stable template back into the workload, as `sluice abort` does, and record this rejection.
    RollBack(Option<Rejection>),
    /// End the rejection, as `sluice retry` does.
    Retry,
    /// Hand the workload back, under the resourceVersion that was read. Removes any remaining hold, and the
    /// mark in the same write or a later one.
    HandBack {
        /// Remove only the mark and our own metadata; the hold stays.
        freeze: bool,
    },
}

impl Action {
    /// The name in logs and metrics. Dashboards match on it, so it stays when a variant is renamed.
    pub fn name(&self) -> &'static str {
        match self {
            Self::AddFinalizer => "adopt",
            Self::UpdatePlanHash => "mark-hash",
            Self::RemoveFinalizer => "forget",
            Self::Label => "label",
            Self::Hold => "hold",
            Self::Route(..) => "route",
            Self::RollBack(_) => "roll-back",
            Self::Retry => "retry",
            Self::Create(_) => "create-release",
            Self::Update(_) => "update-release",
            Self::Promote(_) => "promote-release",
            Self::Delete(_) => "delete-release",
            Self::HandBack { .. } => "release",
        }
    }
}
