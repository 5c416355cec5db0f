//! What holds in every state, even a paused or blocked one: no Service that gets requests is empty, and the
//! objects say what is recorded.

use super::{ending, plan, share, step};
use crate::front::rollout::advance::withheld;
use crate::front::rollout::{
    Action, ConditionKind, Phase, Priority, Reconcile, SharedState, Stage,
};
use crate::reason::Reason;
use crate::traffic::Network;

/// Takes requests off a side that has no ready Pod, or is going to have none.
pub(crate) fn protect(cx: &mut Reconcile<'_>) {
    if cx.world.network.is_none() || !is_ours(cx) {
        return;
    }
    cx.routes.drop_refused_share();
    if cx.routes.close_empty_canary() {
        let text = "the canary Service has no ready Pod, so it gets no more requests";
        cx.warn_once(Reason::CanaryDown, text);
    }
    step::spare_empty_side(cx);
    if cx.routes.unpin_empty_stable() {
        let text = format!(
            "no Pod of the stable revision is ready, so the other Pods get all requests of Service {}",
            cx.routes.service()
        );
        cx.warn_once(Reason::StableDown, text);
    }
    share::extend_pause(cx);
    cx.routes.forget_restored();
}

/// Takes away the routing that the new state does not allow, and proposes the write for the record.
pub(crate) fn propose(cx: &mut Reconcile<'_>) {
    if !is_ours(cx) {
        return;
    }
    let idle = matches!(cx.status.phase, Some(Phase::Initial | Phase::Healthy | Phase::Disabled));
    if (idle && cx.managed_workload().is_none_or(|it| !it.marked)) || is_workload_gone(cx) {
        ending::restore(cx);
    }
    step::limit(cx);
    cx.wake_at(cx.routes.settles_at().filter(|at| *at > cx.now));
    let Some(traffic) = cx.routes.record().cloned() else { return };
    let is_new = cx.world.status.traffic.as_ref().is_none_or(|it| it.routing != traffic.routing);
    if is_new || cx.routes.has_drifted() {
        let priority = if is_new { Priority::NewRouting } else { Priority::RoutingRepair };
        cx.propose(priority, Action::Route(traffic.entries, traffic.routing));
    }
}

/// Whether the workload is deleted with all its Pods. A pin would keep requests from one that is created again.
fn is_workload_gone(cx: &Reconcile<'_>) -> bool {
    let is_empty = |it: &Network| {
        !it.blind && it.stable_pods.is_empty() && it.canary_pods.is_empty() && it.other_pods == 0
    };
    cx.workload().is_none() && cx.world.network.as_ref().is_some_and(|it| it.each().all(is_empty))
}

/// What a user must fix before traffic can be routed or restored.
pub(crate) fn problem(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let rollout = &cx.world.rollout;
    let Some(network) = &cx.world.network else { return last_problem(cx) };
    let only_restores = rollout.disabled
        || rollout.deleted
        || matches!(cx.stage(), Stage::Cancelling | Stage::Finalising)
        || plan::waived(cx).is_some()
        || plan::current(cx).is_some_and(|(_, index)| plan::is_past_routing(cx, index));
    let problem = match only_restores {
        true => {
            network.problem.as_ref().filter(|_| cx.routes.record().is_some() && !network.in_sync)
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
pub(super) fn last_problem(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    use Reason::{CannotRoute, TrafficForbidden, TrafficTargetNotFound};
    let is_loading = cx.world.shared.as_ref().is_some_and(|it| it.state == SharedState::Loading);
    let block = cx
        .world
        .status
        .condition(ConditionKind::Blocked)
        .filter(|_| cx.routes.is_used() || is_loading)?;
    matches!(block.reason, CannotRoute | TrafficForbidden | TrafficTargetNotFound)
        .then(|| (block.reason, block.message.clone()))
}

/// Whether marks on the objects are this Rollout's to follow up.
pub(crate) fn is_ours(cx: &Reconcile<'_>) -> bool {
    let rollout = &cx.world.rollout;
    let serves = rollout.not_served.is_none()
        && rollout.steps.is_ok()
        && rollout.rival.is_none()
        && !withheld::applies(cx);
    cx.routes.record().is_some() || serves
}
