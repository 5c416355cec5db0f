//! Counts the ready Pods behind the two Services.

use crate::front::rollout::Reconcile;
use crate::label;
use crate::traffic::CanaryPods;

/// The ready Pods that the stable Service selects without a pin.
#[derive(Debug, Default)]
pub(super) struct StablePods {
    /// The revision label of the stable ones; `None` if none is ready.
    pub(super) label: Option<String>,
    /// Those of the stable revision.
    pub(super) stable: u32,
    /// Those that a pin keeps out.
    pub(super) others: u32,
}

pub(super) fn stable(cx: &Reconcile<'_>) -> StablePods {
    let Some(network) = &cx.world.network else { return StablePods::default() };
    let revision = stable_revision(cx);
    let ready = network.stable_pods.iter().filter(|(_, count)| **count > 0);
    let found = ready.clone().find(|(it, _)| label::is_of_revision(it, revision));
    let stable = found.map_or(0, |(_, count)| *count);
    let all: u32 = ready.map(|(_, count)| count).sum();
    StablePods { label: found.map(|(it, _)| it.clone()), stable, others: all - stable }
}

/// Between two releases, only the pin knows it.
pub(super) fn stable_revision<'a>(cx: &'a Reconcile<'_>) -> &'a str {
    let named = cx.status.canary.as_ref().map(|it| it.stable_revision.as_str());
    let pinned = cx.status.traffic.as_ref().and_then(|it| it.routing.pin.as_deref());
    pinned.or(named).unwrap_or_default()
}

/// The ready Pods behind a canary Service that selects `pods`.
pub(super) fn canary(cx: &Reconcile<'_>, pods: &CanaryPods) -> u32 {
    let Some(network) = &cx.world.network else { return 0 };
    match pods {
        CanaryPods::Revision(label) => network.canary_pods.get(label).copied().unwrap_or(0),
        CanaryPods::All => network.canary_pods.values().sum(),
    }
}

/// Whether this many Pods can take all requests: three quarters of the replicas, which is what a rolling update
/// leaves of a Deployment by default.
pub(super) fn can_carry_all(cx: &Reconcile<'_>, pods: u32) -> bool {
    let replicas = cx.workload().map_or(0, |it| it.replicas);
    4 * u64::from(pods) >= 3 * u64::from(replicas)
}
