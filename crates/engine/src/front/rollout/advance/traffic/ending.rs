//! The traffic at the end of a release. Each function returns `None` once its part is in effect.

use super::{apply, endpoints, routing, service, set, superseded};
use crate::front::Style;
use crate::front::rollout::advance::change;
use crate::front::rollout::advance::finalise::{FinaliseCause, at};
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Finalising, Flow, Reconcile};
use crate::reason::Reason;
use crate::traffic::{CanaryPods, Routing, Split};

const ALL_TO_NEW: Split = Split::share(100);

/// The largest share that always returns at once. It adds a third to the load of the stable Pods.
const SMALL_SHARE: u8 = 25;

/// Takes requests off the Pods that the hand-back removes. Routes that send everything to the new Pods
/// stay until the workload has `resumed`, and the old ones are gone.
pub(crate) fn before_hand_back(
    cx: &mut Reconcile<'_>,
    why: FinaliseCause,
    resumed: bool,
) -> Option<Flow> {
    finalise(cx, |cx| match why {
        FinaliseCause::RolledBack => withdraw(cx),
        FinaliseCause::Succeeded if !resumed && can_switch(cx) => switch(cx),
        _ => restore(cx),
    })
}

/// Unpins once no abandoned Pod is left to get requests by that.
pub(crate) fn after_rollback(cx: &mut Reconcile<'_>) -> Option<Flow> {
    if routing(cx).pin.is_some() && endpoints::stable(cx).others > 0 {
        at(cx, Finalising::RestoreStableService);
        return Some(cx.wait(Awaited::AbandonedPods { service: service(cx) }));
    }
    finalise(cx, restore)
}

/// Takes requests off a revision that is abandoned, no faster than the stable Pods can take them.
pub(crate) fn withdraw(cx: &mut Reconcile<'_>) -> Option<Flow> {
    cx.status.traffic.as_ref()?;
    drop_refused(cx);
    let pods = endpoints::stable(cx);
    let Routing { pin, split, .. } = routing(cx);
    let is_large = split.and_then(|it| it.weight).is_some_and(|weight| weight > SMALL_SHARE);
    let carries_all = endpoints::can_carry_all(cx, pods.stable);
    let third = cx.workload().filter(|it| change::changed(cx, it) && !it.in_rollback);
    let stable_pods_return = match third {
        Some(workload) => superseded::can_revert(cx, workload),
        None => cx.world.rollout.style == Style::Partition,
    };
    if stable_pods_return && pin.is_some() && is_large && !carries_all {
        // Stable Pods only return as the others go. Spread over both, the share follows them by itself.
        return apply(cx, |routing| routing.canary = Some(CanaryPods::All));
    }
    apply(cx, |routing| {
        routing.split = None;
        if carries_all && pods.others > 0 {
            routing.pin = pods.label;
        }
    })
}

/// Puts the Services and routes back as the user has them. The pin goes first, so that the stable Service has
/// every Pod before it gets every request.
pub(super) fn restore(cx: &mut Reconcile<'_>) -> Option<Flow> {
    drop_refused(cx);
    apply(cx, |routing| routing.pin = None)
        .or_else(|| apply(cx, |routing| routing.split = None))
        .or_else(|| apply(cx, |routing| routing.canary = None))
}

/// Gives up what the API server or a Gateway does not accept, or an ending would wait for it for ever.
fn drop_refused(cx: &mut Reconcile<'_>) {
    let Some(network) = &cx.world.network else { return };
    let is_refused = network.problem.as_ref().is_some_and(|it| it.reason == Reason::CannotRoute);
    if is_refused && !network.in_sync {
        set(cx, |routing| {
            routing.split = None;
            routing.pin = routing.pin.take().and(network.found.pin.clone());
            routing.canary = routing.canary.take().and(network.found.canary.clone());
        });
    } else if cx.is_stuck() && network.unconfirmed.is_some() {
        set(cx, |routing| routing.split = None);
    }
}

/// Runs `part`, and names the change that it makes in `finalisingStep`.
fn finalise(
    cx: &mut Reconcile<'_>,
    part: impl FnOnce(&mut Reconcile<'_>) -> Option<Flow>,
) -> Option<Flow> {
    let before = routing(cx);
    let flow = part(cx);
    let after = routing(cx);
    if after != before {
        let step = match after {
            Routing { pin: None, .. } if before.pin.is_some() => Finalising::RestoreStableService,
            Routing { canary: None, .. } if before.canary.is_some() => {
                Finalising::RemoveCanaryService
            }
            Routing { split: Some(ALL_TO_NEW), .. } if after.split != before.split => {
                Finalising::RouteTrafficToNew
            }
            _ => Finalising::RouteTrafficToStable,
        };
        at(cx, step);
    }
    flow
}

/// Whether the new Pods get all requests while the old ones go.
fn can_switch(cx: &Reconcile<'_>) -> bool {
    let Routing { canary: Some(pods), split: Some(split), .. } = routing(cx) else { return false };
    let ready = endpoints::canary(cx, &pods);
    match cx.world.rollout.style {
        _ if cx.workload().is_some_and(|it| change::changed(cx, it)) => false,
        Style::BlueGreen => ready > 0 && endpoints::can_carry_all(cx, ready),
        // Its users have left the old version, and must not meet it again.
        Style::Canary => ready > 0 && split.percent() == 100 && is_replacing_old_pods(cx),
        Style::Partition => false,
    }
}

/// If a Deployment makes no headway, its canary may be in the way and has to go.
fn is_replacing_old_pods(cx: &Reconcile<'_>) -> bool {
    let rolls = cx.workload().is_some_and(|it| it.updated_pods.create_failure.is_none());
    rolls && !cx.is_stuck() && endpoints::stable(cx).stable > 0
}

fn switch(cx: &mut Reconcile<'_>) -> Option<Flow> {
    apply(cx, |routing| routing.split = Some(ALL_TO_NEW))
        .or_else(|| apply(cx, |routing| routing.pin = None))
}
