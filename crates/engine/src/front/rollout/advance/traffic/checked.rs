//! The observed routing, as the checks need it.

use super::{plan, share};
use crate::analysis::Routing;
use crate::front::rollout::advance::{change, check};
use crate::front::rollout::{Reconcile, WorkloadSummary};
use crate::traffic::CanaryPods;

/// The routing, and whether it is the one that the step asks for. `None` if there is nothing to record.
pub(crate) fn for_checks(
    cx: &Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<(Routing, bool)> {
    let recorded = check::open(cx)?.watch.traffic;
    if !cx.routes.is_used() || plan::only_previews(cx) {
        return recorded.map(|_| (Routing::Even, true));
    }
    if cx.world.network.is_none() {
        return recorded.is_none().then_some((Routing::Even, false));
    }
    // A canary that is down loses its share, which must not discard the samples that speak against it.
    let pods = &workload.updated_pods.pods;
    let is_down = !pods.is_empty() && pods.iter().all(|pod| pod.ready_since.is_none());
    if is_down && recorded.is_some_and(|it| it.since.is_some()) {
        return None;
    }
    let routing = observed(cx).unwrap_or(Routing::Even);
    let in_effect = if change::is_plan_pending(cx) {
        // What the step of the earlier plan asked for is not known any more.
        routing != Routing::Weighted(0) || recorded.is_some_and(|it| it.routing == routing)
    } else if plan::planned(cx, index).is_none() {
        routing == Routing::Even
    } else {
        share::is_in_effect(cx, workload, index)
    };
    Some((routing, in_effect))
}

fn observed(cx: &Reconcile<'_>) -> Option<Routing> {
    let (found, share) = (&cx.world.network.as_ref()?.found, share::effective(cx)?);
    let splits = found.split.is_some() && found.canary != Some(CanaryPods::All);
    Some(match share.updated {
        _ if found.pin.is_none() && !splits => Routing::Even,
        0 if share.matches_of.is_some() => Routing::Matched,
        // The old Pods still get the requests of another entry.
        100 if share::of_entries(cx)?.iter().any(|it| it.stable > 0) => Routing::Weighted(99),
        percent => Routing::Weighted(percent),
    })
}
