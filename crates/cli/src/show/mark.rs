//! The mark and tone of a rollout.

use jiff::{SignedDuration, Timestamp};
use verbs::detail::workload::{PodView, RevisionView};
use view::pod::PodHealth;
use view::state::RolloutState;
use view::{Activity, Summary};

use super::paint::Tone;

pub(crate) type Mark = (&'static str, Tone);

const FAILED: Mark = ("✖", Tone::Bad);

/// For so long, a new Pod that is not ready is no sign of trouble.
const START_UP: SignedDuration = SignedDuration::from_secs(60);

pub(crate) fn of(all: &Summary) -> Mark {
    match all.state {
        _ if all.blocked.is_some() || all.state.has_failed() => FAILED,
        RolloutState::Healthy => at_rest(all),
        // A StatefulsetRollout is done at its percentage.
        RolloutState::Approval(_) if all.is_partial => at_rest(all),
        RolloutState::Approval(_)
        | RolloutState::CheckApproval(..)
        | RolloutState::Paused(_)
        | RolloutState::Blocked(_) => ("‖", Tone::Busy),
        RolloutState::Unseen | RolloutState::NoWorkload | RolloutState::Disabled => {
            ("·", Tone::Faint)
        }
        _ => ("◌", Tone::Busy),
    }
}

/// The same where the Pods are known. A recent restart takes the tick away, and a normal start raises no alarm.
pub(super) fn with_pods(all: &Summary, revisions: &[RevisionView], now: Timestamp) -> Mark {
    let pods = revisions.iter().flat_map(|revision| &revision.pods);
    let unwell = Vec::from_iter(pods.filter(|pod| pod.state != PodHealth::Ready));
    let is_starting = |pod: &&PodView| {
        pod.state.is_coming_up()
            && pod.restarts.is_none()
            && now.duration_since(pod.created) < START_UP
    };
    let only_starts = !unwell.is_empty() && unwell.iter().all(is_starting) && !all.has_broken_pods;
    match of(all) {
        (_, Tone::Good) if unwell.iter().any(|pod| pod.state == PodHealth::Restarted) => {
            ("!", Tone::Busy)
        }
        _ if only_starts && all.activity() == Activity::Unready => ("◌", Tone::Busy),
        mark => mark,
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
