//! What holds in every state, even a paused or blocked one: no Service that gets requests is empty, and the
//! objects say what is recorded.

use super::super::status::Phase;
use super::super::{Action, Reconcile, withheld};
use super::{ending, endpoints, is_settled, routing, set, settles_at, step};
use crate::reason::Reason;
use crate::traffic::{Routing, Split};

/// Takes in what the cluster shows, before anything else is decided.
pub(in super::super) fn read(cx: &mut Reconcile<'_>) {
    let Some(network) = cx.world.network.as_ref().filter(|_| is_ours(cx)) else { return };
    // Deleting or disabling the Rollout is the way out when a Gateway no longer answers.
    let leaving = cx.world.rollout.deleted || cx.world.rollout.disabled;
    match &mut cx.status.traffic {
        None => set(cx, |routing| routing.clone_from(&network.found)),
        Some(traffic) if !network.in_sync => traffic.applied = None,
        Some(traffic) if network.unconfirmed.is_none() || leaving => {
            traffic.applied.get_or_insert(cx.now);
        }
        Some(_) => {}
    }
    let Routing { pin, canary, split } = routing(cx);
    // Without the stable Service, or the permission to read it, no Pod is counted.
    let is_blind = network.problem.is_some()
        && network.stable_pods.is_empty()
        && network.canary_pods.is_empty();
    if !is_blind && split.is_some() && canary.is_none_or(|pods| endpoints::canary(cx, &pods) == 0) {
        if split != Some(Split::CLOSED) {
            let text = "the canary Service has no ready Pod, so it gets no more requests";
            cx.notify("CanaryDown", true, text);
        }
        set(cx, |routing| routing.split = Some(Split::CLOSED));
    }
    let pods = endpoints::stable(cx);
    if pin.is_some() && pods.stable == 0 && pods.others > 0 {
        set(cx, |routing| routing.pin = None);
    }
    step::spare_empty_side(cx);
    if routing(cx) == Routing::default() && is_settled(cx) {
        cx.status.traffic = None;
    }
}

/// Asks for the write that the record calls for, after everything else is decided.
pub(in super::super) fn write(cx: &mut Reconcile<'_>) {
    if !is_ours(cx) {
        return;
    }
    let idle = matches!(cx.status.phase, Some(Phase::Initial | Phase::Healthy | Phase::Disabled));
    if idle && cx.managed_workload().is_none_or(|it| !it.marked) {
        ending::restore(cx);
    }
    cx.wake_at(settles_at(cx).filter(|at| *at > cx.now));
    let Some(traffic) = cx.status.traffic.clone() else { return };
    let is_new = cx.world.status.traffic.as_ref().is_none_or(|it| it.routing != traffic.routing);
    let drifted = cx.world.network.as_ref().is_some_and(|it| !it.in_sync);
    // A repair that keeps failing must not keep a pause or a rollback out.
    if is_new || (drifted && cx.action.is_none()) {
        cx.action = Some(Action::Route(traffic.targets, traffic.routing));
    }
}

/// What a user must fix before traffic can be routed or restored.
pub(in super::super) fn problem(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let rollout = &cx.world.rollout;
    let matters = cx.status.traffic.is_some() || !(rollout.disabled || rollout.deleted);
    let problem = cx.world.network.as_ref()?.problem.as_ref().filter(|_| matters)?;
    Some((problem.reason, problem.message.clone()))
}

/// Whether marks on the objects are this Rollout's to follow up.
fn is_ours(cx: &Reconcile<'_>) -> bool {
    let rollout = &cx.world.rollout;
    let serves = rollout.not_served.is_none() && rollout.rival.is_none() && !withheld::applies(cx);
    cx.status.traffic.is_some() || serves
}
