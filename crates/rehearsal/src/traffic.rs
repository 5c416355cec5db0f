//! What the timeline says of traffic.

use engine::reason::Reason;
use engine::traffic::Split;
use resources::progress::RolloutProgress;
use resources::progress::Share;
use resources::rollout::Rollout;
use resources::rollout::traffic::TrafficWarning;

/// The traffic at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    /// The new version's effective share.
    pub(crate) percent: Option<u8>,
    /// The same in words, while routes split the requests. Otherwise it changes with every Pod.
    split: Option<String>,
    /// The routes are being written, so the share is still that of the routing before.
    is_pending: bool,
    warnings: Vec<TrafficWarning>,
}

impl Traffic {
    pub(crate) fn of(rollout: &Rollout, status: &RolloutProgress) -> Self {
        use Reason::{RoutingPending, StaleRouteStatus, UnknownIngressController};
        // A rehearsal has no proxy, so doubts about one say nothing of the user's. A divergence has its own row.
        // What a script's change does is unknown with any proxy.
        let share = Share::now(rollout, status).map(|it| Share {
            unverified: it.unverified && view::traffic::is_scripted(rollout),
            diverged: false,
            ..it
        });
        let mut warnings = status.traffic_concerns();
        warnings.retain(|it| {
            !matches!(
                Reason::of(&it.reason),
                Some(RoutingPending | StaleRouteStatus | UnknownIngressController)
            )
        });
        let recorded = rollout.status.as_ref().and_then(|it| it.traffic.as_ref());
        // The pin goes before the split, so for a moment both ways lead to new Pods.
        let is_unpinned = recorded.is_some_and(|it| it.pinned_revision.is_none());
        let words = |(split, share): (Split, Share)| {
            let is_ending = is_unpinned && share.weight > split.weight;
            let why =
                if is_ending { " while routing ends (the Service selects them again)" } else { "" };
            format!("traffic to the new Pods: {share}{why}")
        };
        Self {
            is_pending: recorded.is_some_and(|it| it.applied_time.is_none()),
            percent: share.as_ref().map(|it| it.weight.unwrap_or(0)),
            split: status.split.zip(share).map(words),
            warnings,
        }
    }

    /// Takes in a later moment, and returns the rows for what has changed.
    pub(crate) fn advance(&mut self, to: &Self) -> Vec<String> {
        let mut rows = Vec::new();
        if !to.is_pending && to.split != self.split {
            rows.push(to.split.as_deref().unwrap_or("the traffic is no longer split").to_owned());
            self.split.clone_from(&to.split);
        }
        let is_new = |it: &&TrafficWarning| self.warnings.iter().all(|old| old.reason != it.reason);
        rows.extend(
            to.warnings.iter().filter(is_new).map(|it| format!("{}: {}", it.reason, it.message)),
        );
        *self = Self { split: self.split.take(), ..to.clone() };
        rows
    }
}
