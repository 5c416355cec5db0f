//! The mark and tone of a rollout.

use view::Summary;
use view::state::RolloutState;

use super::paint::Tone;

pub(crate) type Mark = (&'static str, Tone);

const FAILED: Mark = ("✖", Tone::Bad);

pub(crate) fn of(all: &Summary) -> Mark {
    match all.state {
        _ if all.blocked.is_some() || all.state.has_failed() => FAILED,
        RolloutState::Healthy => at_rest(all),
        // A StatefulsetRollout is done at its percentage.
        RolloutState::Approval(_) if all.is_partial => at_rest(all),
        RolloutState::Approval(_) | RolloutState::Paused(_) | RolloutState::Blocked(_) => {
            ("‖", Tone::Busy)
        }
        RolloutState::Unseen | RolloutState::NoWorkload | RolloutState::Disabled => {
            ("·", Tone::Faint)
        }
        _ => ("◌", Tone::Busy),
    }
}

/// A tick needs every Pod to be ready.
fn at_rest(all: &Summary) -> Mark {
    match all.ready_replicas {
        0 if all.replicas > 0 => FAILED,
        ready if ready < i64::from(all.replicas) || all.has_broken_pods => ("!", Tone::Busy),
        _ => ("✔", Tone::Good),
    }
}
