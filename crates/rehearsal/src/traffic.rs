//! What the timeline says of traffic.

use api::batches::Rollout;
use api::batches::traffic::{Share, TrafficWarning};
use api::progress::RolloutProgress;
use engine::reason::Reason;

/// The traffic at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    /// The new version's effective share.
    pub(crate) percent: Option<u8>,
    /// The same in words, while routes split the requests. Otherwise it changes with every Pod.
    split: Option<String>,
    warnings: Vec<TrafficWarning>,
}

impl Traffic {
    pub(crate) fn of(rollout: &Rollout, status: &RolloutProgress) -> Self {
        use Reason::{RoutingPending, StaleRouteStatus, UnknownIngressController};
        // A rehearsal has no proxy, so doubts about one say nothing of the user's. A divergence has its own row.
        let share = Share::now(rollout, status).map(|it| Share {
            unverified: false,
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
        Self {
            percent: share.as_ref().map(|it| it.weight.unwrap_or(0)),
            split: status.split.and(share).map(|it| format!("traffic to the new Pods: {it}")),
            warnings,
        }
    }

    /// The rows for what has changed.
    pub(crate) fn news(&self, before: &Self) -> Vec<String> {
        let split = self.split.as_deref().unwrap_or("the traffic is no longer split");
        let split = (self.split != before.split).then(|| split.to_owned());
        let is_new =
            |it: &&TrafficWarning| before.warnings.iter().all(|old| old.reason != it.reason);
        let warnings = self.warnings.iter().filter(is_new);
        split
            .into_iter()
            .chain(warnings.map(|it| format!("{}: {}", it.reason, it.message)))
            .collect()
    }
}
