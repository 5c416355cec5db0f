//! How far a release is.

use super::{ConditionKind, Status};
use crate::reason::Reason;

/// The state of a release. It is stored as the reason of the condition `Progressing`, where OpenKruise Rollouts
/// has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// There has been no release, or the last one was cut short by disabling the Rollout.
    Idle,
    /// It waits for its first step.
    Initializing,
    /// It goes through its steps.
    Rolling,
    /// `spec.strategy.paused` holds it in a step.
    Paused,
    /// All steps are done, and the workload is handed back.
    Finalising,
    /// It is rolled back, and the workload is handed back.
    Cancelling,
    /// It has ended either way.
    Completed,
    /// Another writer has stored a reason of its own.
    Unknown,
}

impl Stage {
    pub(crate) fn stored(status: &Status) -> Self {
        status.condition(ConditionKind::Progressing).map_or(Self::Idle, |it| Self::of(it.reason))
    }

    pub(super) fn of(reason: Reason) -> Self {
        match reason {
            Reason::Disabled => Self::Idle,
            Reason::Initializing => Self::Initializing,
            Reason::InRolling => Self::Rolling,
            Reason::Paused => Self::Paused,
            Reason::Finalising => Self::Finalising,
            Reason::Cancelling => Self::Cancelling,
            Reason::Completed => Self::Completed,
            _ => Self::Unknown,
        }
    }

    pub(super) fn is_under_way(self) -> bool {
        !matches!(self, Self::Idle | Self::Completed)
    }

    /// Whether the release goes through its steps, or stands still in one.
    pub(crate) fn is_in_steps(self) -> bool {
        matches!(self, Self::Rolling | Self::Paused)
    }
}
