//! The state of a release after one reconcile.

use jiff::Timestamp;

use super::cause::ReleaseCause;
use super::decision::Action;
use super::surplus::Surplus;
use crate::explain::{Explanation, Hold};
use crate::reason::Reason;

/// Why the release is where it is.
pub(super) type Remark = Explanation<ReleaseCause>;

/// How a release can go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProgressState {
    /// By itself.
    On,
    /// When the batch after this one is allowed, or not at all: there is nothing to do.
    Rest,
    /// When somebody else has done something: a budget, an approval, a pause.
    Held,
    /// Only after someone fixes the problem.
    Degraded,
}

impl Remark {
    #[rustfmt::skip]
    pub(super) fn progress_state(&self) -> ProgressState {
        use Reason::*;
        let reason = self.reason();
        match reason {
            UnsupportedWorkload | WorkloadNotFound | OwnedByAnother | UnsupportedStyle | InvalidPlan
            | NoBatches | CannotWriteWorkload | MinReadyDegradedMissingAnnotations
            | MinReadyDegradedDriftDetected => ProgressState::Degraded,
            BatchReady | Completed => ProgressState::Rest,
            Paused | TemplateChanged | WaitingForTurn => ProgressState::Held,
            _ if reason.blocks() => ProgressState::Held,
            _ => ProgressState::On,
        }
    }

    /// Whether a user paused the release, so that only a user can resume it.
    pub(super) fn is_paused(&self) -> bool {
        matches!(self.reason(), Reason::Paused | Reason::WorkloadPaused)
    }
}

impl From<Hold> for Remark {
    fn from(hold: Hold) -> Self {
        hold.map(|cause| ReleaseCause::Held { cause })
    }
}

/// Where a release stands.
#[derive(Debug)]
pub(super) struct Progress {
    pub(super) remark: Remark,
    pub(super) action: Option<Action>,
    /// Whether the status has to be seen as it is before it goes on.
    pub(super) again: bool,
    /// When labels that were put off are due.
    pub(super) labels_due: Option<Timestamp>,
    /// Set when more Pods have moved than requested.
    pub(super) surplus: Option<Surplus>,
}

impl Progress {
    pub(super) fn new(remark: Remark) -> Self {
        Self { remark, action: None, again: false, labels_due: None, surplus: None }
    }

    pub(super) fn act(remark: Remark, action: Action) -> Self {
        Self { action: Some(action), ..Self::new(remark) }
    }
}
