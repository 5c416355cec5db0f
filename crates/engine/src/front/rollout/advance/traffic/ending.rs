//! The traffic at the end of a release. Each function returns `None` once its part is in effect.

use super::{shared, stable_pods, superseded, wait_for};
use crate::front::Style;
use crate::front::rollout::advance::change;
use crate::front::rollout::advance::finalise::{FinaliseCause, at};
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Finalising, Flow, Reconcile};
use crate::traffic::{Routing, Split, can_carry_all};

/// Takes requests off the Pods that the hand-back removes. Routes that send everything to the new Pods
/// stay until the workload has `resumed`, and the old ones are gone.
pub(crate) fn before_hand_back(
    cx: &mut Reconcile<'_>,
    why: FinaliseCause,
    resumed: bool,
) -> Option<Flow> {
    let shared = shared::leave(cx);
    finalise(cx, |cx| match why {
        FinaliseCause::RolledBack => withdraw_own(cx),
        FinaliseCause::Succeeded if !resumed && can_switch(cx) => {
            cx.routes.switch().map(|wait| wait_for(cx, wait))
        }
        _ => restore(cx),
    })
    .or(shared)
}

/// Unpins once no abandoned Pod is left to get requests by that.
pub(crate) fn after_rollback(cx: &mut Reconcile<'_>) -> Option<Flow> {
    if cx.routes.routing().pin.is_some() && stable_pods(cx).others > 0 {
        at(cx, Finalising::RestoreStableService);
        return Some(cx.wait(Awaited::AbandonedPods { service: cx.routes.service() }));
    }
    finalise(cx, restore)
}

/// Takes requests off a revision that is abandoned.
pub(crate) fn withdraw(cx: &mut Reconcile<'_>) -> Option<Flow> {
    let shared = shared::leave(cx);
    withdraw_own(cx).or(shared)
}

fn withdraw_own(cx: &mut Reconcile<'_>) -> Option<Flow> {
    let third = cx.workload().filter(|it| change::changed(cx, it) && !it.in_rollback);
    let stable_pods_return = match third {
        Some(workload) => superseded::can_revert(cx, workload),
        None => cx.world.rollout.style == Style::Partition,
    };
    cx.routes.drop_unaccepted(cx.is_stuck());
    let wait = cx.routes.withdraw(stable_pods(cx), replicas(cx), stable_pods_return)?;
    Some(wait_for(cx, wait))
}

/// Puts the Services and routes back as the user has them.
pub(super) fn restore(cx: &mut Reconcile<'_>) -> Option<Flow> {
    cx.routes.drop_unaccepted(cx.is_stuck());
    cx.routes.restore().map(|wait| wait_for(cx, wait))
}

/// Runs `part`, and names the change that it makes in `finalisingStep`.
fn finalise(
    cx: &mut Reconcile<'_>,
    part: impl FnOnce(&mut Reconcile<'_>) -> Option<Flow>,
) -> Option<Flow> {
    let before = cx.routes.routing();
    let flow = part(cx);
    let after = cx.routes.routing();
    if after != before {
        let step = match after {
            Routing { pin: None, .. } if before.pin.is_some() => Finalising::RestoreStableService,
            Routing { canary: None, .. } if before.canary.is_some() => {
                Finalising::RemoveCanaryService
            }
            Routing { split: Some(Split::ALL), .. } if after.split != before.split => {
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
    let Routing { canary: Some(pods), split: Some(split), .. } = cx.routes.routing() else {
        return false;
    };
    let ready = cx.routes.canary_pods(&pods);
    match cx.world.rollout.style {
        _ if cx.workload().is_some_and(|it| change::changed(cx, it)) => false,
        Style::BlueGreen => ready > 0 && can_carry_all(ready, replicas(cx)),
        // Its users have left the old version, and must not meet it again.
        Style::Canary => ready > 0 && split.percent() == 100 && is_replacing_old_pods(cx),
        Style::Partition => false,
    }
}

/// If a Deployment makes no headway, its canary may be in the way and has to go.
fn is_replacing_old_pods(cx: &Reconcile<'_>) -> bool {
    let rolls = cx.workload().is_some_and(|it| it.updated_pods.create_failure.is_none());
    // An interrupted rolling update leaves more than one old revision.
    let mut old = cx.workload().into_iter().flat_map(|it| &it.updated_pods.others);
    let serves = old.any(|pod| pod.ready_since.is_some() && pod.deletion.is_none());
    rolls && !cx.is_stuck() && (serves || stable_pods(cx).stable > 0)
}

fn replicas(cx: &Reconcile<'_>) -> u32 {
    cx.workload().map_or(0, |it| it.replicas)
}
