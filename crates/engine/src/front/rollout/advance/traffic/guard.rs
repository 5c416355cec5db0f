//! What holds in every state, even a paused or blocked one: no Service that gets requests is empty, and the
//! objects say what is recorded.

use jiff::SignedDuration;

use super::{ending, endpoints, is_settled, plan, routing, service, set, settles_at, share, step};
use crate::front::rollout::advance::withheld;
use crate::front::rollout::{Action, ConditionKind, Phase, Reconcile};
use crate::reason::Reason;
use crate::traffic::{Network, Routing, Split};

/// How long a rollback waits for a Gateway's confirmation.
const ROLLBACK_PATIENCE: SignedDuration = SignedDuration::from_secs(60);

/// Takes in what the cluster shows, before anything else is decided.
pub(crate) fn read(cx: &mut Reconcile<'_>) {
    let Some(network) = cx.world.network.as_ref().filter(|_| is_ours(cx)) else { return };
    match cx.status.traffic {
        None => set(cx, |routing| routing.clone_from(&network.found)),
        Some(_) => confirm(cx, network),
    }
    if network.refusal.is_some() {
        set(cx, |routing| routing.split = None);
    }
    let Routing { canary, split, .. } = routing(cx);
    let is_down = canary.is_none_or(|pods| endpoints::canary(cx, &pods) == 0);
    if is_down && !network.blind && split.is_some_and(|it| it != Split::CLOSED) {
        let text = "the canary Service has no ready Pod, so it gets no more requests";
        cx.warn_once(Reason::CanaryDown, text);
        set(cx, |routing| routing.split = Some(Split::CLOSED));
    }
    step::spare_empty_side(cx);
    let pods = endpoints::stable(cx);
    if routing(cx).pin.is_some() && pods.stable == 0 && pods.others + network.other_pods > 0 {
        let text = format!(
            "no Pod of the stable revision is ready, so the other Pods get all requests of Service {}",
            service(cx)
        );
        cx.warn_once(Reason::StableDown, text);
        set(cx, |routing| routing.pin = None);
    }
    share::extend_pause(cx);
    if routing(cx) == Routing::default() && is_settled(cx) {
        cx.status.traffic = None;
    }
}

/// Starts the grace period once the objects say what is recorded, and the Gateway has confirmed it.
fn confirm(cx: &mut Reconcile<'_>, network: &Network) {
    let (rollout, now) = (&cx.world.rollout, cx.now);
    let rolls_back = cx.stage() == Some(Reason::Cancelling);
    let Some(traffic) = &mut cx.status.traffic else { return };
    let since = traffic.unconfirmed_since.take().unwrap_or(now);
    if !network.in_sync {
        traffic.applied = None;
        return;
    }
    // Deleting or disabling the Rollout is the way out when a Gateway no longer answers.
    if traffic.applied.is_some()
        || network.unconfirmed.is_none()
        || rollout.deleted
        || rollout.disabled
    {
        traffic.applied.get_or_insert(now);
        return;
    }
    let patience = ROLLBACK_PATIENCE.min(rollout.progress_deadline);
    let gives_up_at = since.checked_add(patience).ok().filter(|_| rolls_back);
    if gives_up_at.is_some_and(|at| at <= now) {
        // Its status is stale from now on, so the later changes do not wait again.
        (traffic.applied, traffic.route_generation) = (Some(now), network.route_generation);
    } else {
        traffic.unconfirmed_since = Some(since);
        cx.wake_at(gives_up_at);
    }
}

/// Asks for the write that the record calls for, after everything else is decided.
pub(crate) fn write(cx: &mut Reconcile<'_>) {
    if !is_ours(cx) {
        return;
    }
    let idle = matches!(cx.status.phase, Some(Phase::Initial | Phase::Healthy | Phase::Disabled));
    if idle && cx.managed_workload().is_none_or(|it| !it.marked) {
        ending::restore(cx);
    }
    step::limit(cx);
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
pub(crate) fn problem(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let rollout = &cx.world.rollout;
    let Some(network) = &cx.world.network else { return last_problem(cx) };
    let only_restores = rollout.disabled
        || rollout.deleted
        || matches!(cx.stage(), Some(Reason::Cancelling | Reason::Finalising))
        || plan::waived(cx).is_some()
        || plan::current(cx).is_some_and(|(_, index)| plan::is_past_routing(cx, index));
    let problem = match only_restores {
        true => {
            network.problem.as_ref().filter(|_| cx.status.traffic.is_some() && !network.in_sync)
        }
        false if network.looking_up && network.problem.is_none() && network.refusal.is_none() => {
            return last_problem(cx);
        }
        false => {
            network.problem.as_ref().or(network.refusal.as_ref().filter(|_| !is_rolled_back(cx)))
        }
    }?;
    Some((problem.reason, problem.message.clone()))
}

/// Whether the last release was rolled back. A refusal is then only a warning, so that whoever waits for the
/// rollback sees it succeed.
pub(super) fn is_rolled_back(cx: &Reconcile<'_>) -> bool {
    cx.status.phase == Some(Phase::Healthy)
        && cx.status.condition(ConditionKind::Succeeded).is_some_and(|it| !it.holds)
}

/// After a restart, the last block stands until the objects are read.
fn last_problem(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    use Reason::{CannotRoute, TrafficForbidden, TrafficTargetNotFound};
    let routes = cx.world.rollout.traffic.is_some() || cx.status.traffic.is_some();
    let block = cx.world.status.condition(ConditionKind::Blocked).filter(|_| routes)?;
    matches!(block.reason, CannotRoute | TrafficForbidden | TrafficTargetNotFound)
        .then(|| (block.reason, block.message.clone()))
}

/// Whether marks on the objects are this Rollout's to follow up.
fn is_ours(cx: &Reconcile<'_>) -> bool {
    let rollout = &cx.world.rollout;
    let serves = rollout.not_served.is_none() && rollout.rival.is_none() && !withheld::applies(cx);
    cx.status.traffic.is_some() || serves
}
