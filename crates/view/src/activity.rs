//! Whether a rollout needs a person.

use crate::named_enum;

named_enum! {
    /// What a rollout is doing, most urgent first. `sluice list` has the same words.
    Activity {
        Stuck = "stuck",
        Unready = "unready",
        Approval = "approval",
        Paused = "paused",
        Moving = "moving",
        Idle = "idle",
    }
}

impl Activity {
    /// Whether it becomes [`Self::Stuck`] when the operator falls silent.
    pub fn needs_operator(self) -> bool {
        self == Self::Moving
    }

    /// Whether something is wrong, so that a Pod which is down is not just starting.
    pub fn is_trouble(self) -> bool {
        matches!(self, Self::Stuck | Self::Unready)
    }
}
