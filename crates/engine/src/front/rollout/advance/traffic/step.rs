//! The traffic of a step: what must hold before its Pods move, and its share once they are ready.

use super::plan::{self, kept_pods, new_pods, planned, wanted};
use super::{ending, is_in_effect, problem, stable_pods, superseded, wait_for};
use crate::front::rollout::advance::{check, health, release};
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Flow, Reconcile, WorkloadSummary};
use crate::traffic::{CanaryPods, RoutingWait, Split, can_carry_all, can_pin};

/// Readies the Services for the Pods of this step; `None` if they may move.
pub(crate) fn prepare(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    // Once the batch is allowed, waiting here would only hide how its Pods are doing.
    let allowed = release::allows(cx, index);
    let usable = cx.routes.is_known() && problem(cx).is_none();
    let needed = cx.world.rollout.traffic.is_some() && !plan::is_past_routing(cx, index);
    if needed && !usable && !allowed {
        return Some(wait_for(cx, RoutingWait::Objects));
    }
    if planned(cx, index).is_none() {
        return level(cx, workload, index).or_else(|| unroute(cx, workload, index));
    }
    limit(cx);
    if !allowed {
        return superseded::hold(cx, workload, index)
            .or_else(|| cx.routes.pending().map(|wait| wait_for(cx, wait)));
    }
    if usable && wanted(cx, workload, index).is_some() {
        let awaits_gate = workload.updated_pods.pods.iter().any(|pod| pod.readiness_gate.is_some());
        cx.routes.select(&workload.pod_template_hash, awaits_gate);
    }
    None
}

/// Gives every Pod its part of the requests. A preview Service goes on selecting only the new ones.
fn unroute(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> Option<Flow> {
    let works = cx.world.network.as_ref().is_none_or(|it| it.problem.is_none());
    if !(plan::has_preview(cx) && works && new_pods(cx, workload, index) > 0) {
        return ending::restore(cx);
    }
    cx.routes.drop_unaccepted(cx.is_stuck());
    if let Some(wait) = cx.routes.stop_splitting() {
        return Some(wait_for(cx, wait));
    }
    if cx.routes.is_known() && release::allows(cx, index) {
        cx.routes.select(&workload.pod_template_hash, false);
    }
    None
}

/// Keeps the new Pods within the part of this unrouted step, while the routing ends.
fn level(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> Option<Flow> {
    if problem(cx).is_some() {
        return None;
    }
    let wait = cx.routes.level(new_pods(cx, workload, index), workload.replicas)?;
    Some(wait_for(cx, wait))
}

/// Takes from the other revisions what the step does not give them. That waits for no Pod, pause or check,
/// because people jump back to take requests off a doubtful version.
pub(super) fn limit(cx: &mut Reconcile<'_>) {
    let Some((workload, index)) = plan::current(cx) else { return };
    let Some(planned) = planned(cx, index).filter(|_| !cx.routes.is_unread()) else {
        return;
    };
    if superseded::awaits_stable_pods(cx, workload, index) {
        return;
    }
    let (pods, kept) = (stable_pods(cx), kept_pods(cx, workload, index));
    let enough = pods.others == 0 || pods.stable >= kept || can_pin(pods.stable, workload.replicas);
    // A step without new Pods has no canary, and so no subsets.
    let lacks_subsets = cx.routes.uses_subsets() && new_pods(cx, workload, index) == 0;
    if kept == 0 {
        cx.routes.unpin();
    } else if enough && !lacks_subsets {
        cx.routes.pin(pods, workload.updated > 0);
    }
    cx.routes.limit(planned);
}

/// What the step's canary Service lacks before a check can call the new Pods through it.
pub(crate) fn canary_wait(
    cx: &Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<RoutingWait> {
    let previews = plan::has_preview(cx) && planned(cx, index).is_none();
    let has_canary = wanted(cx, workload, index).is_some() || previews;
    let last_ready = workload.updated_pods.pods.iter().filter_map(|pod| pod.ready_since).max();
    cx.routes.canary_wait(&workload.pod_template_hash, last_ready).filter(|_| has_canary)
}

/// Waits for that; `None` once the Service leads to them.
pub(crate) fn await_canary(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    let has_begun = check::open(cx).is_some_and(|it| it.awaited_run().is_some());
    let wait = canary_wait(cx, workload, index).filter(|_| !has_begun)?;
    Some(wait_for(cx, wait))
}

/// Sends the step's share to its Pods; `None` once that is in effect.
pub(crate) fn reach(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    let Some(wait) = open(cx, workload, index) else {
        return (!is_in_effect(cx, workload, index)).then(|| cx.wait(Awaited::Share));
    };
    // Pods that fail say more about these than the routing does.
    let may_be_pods = matches!(wait, RoutingWait::CanaryPod | RoutingWait::CannotSplit);
    Some(if may_be_pods && health::holds(cx, workload) { Flow::Rest } else { wait_for(cx, wait) })
}

fn open(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> Option<RoutingWait> {
    let split = wanted(cx, workload, index)?;
    let first_ready = workload.updated_pods.pods.iter().filter_map(|pod| pod.ready_since).min();
    cx.routes.open(split, &workload.pod_template_hash, first_ready)
}

/// Like [`reach`], but holds nothing up: for a step that is past its routing, and whose canary was down or whose
/// approval came early.
pub(crate) fn keep(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) {
    if check::holds_traffic(cx) {
        if let Some(RoutingWait::Endpoint(at)) = canary_wait(cx, workload, index) {
            cx.wake_at(Some(at));
        }
        return;
    }
    let had_share = cx.routes.routing().split == Some(Split::CLOSED);
    if ((had_share && !would_overload(cx, workload, index)) || release::has_reached(cx, index))
        && let Some(RoutingWait::Endpoint(at)) = open(cx, workload, index)
    {
        cx.wake_at(Some(at));
    }
}

/// Whether the step would switch all requests to the first few of its Pods.
fn would_overload(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> bool {
    let ready = cx.routes.canary_pods(&CanaryPods::Revision(workload.pod_template_hash.clone()));
    planned(cx, index).is_some_and(|it| it.percent() == 100)
        && !can_carry_all(ready, new_pods(cx, workload, index))
}

/// Whether the step's Pods get the requests that it asks for.
pub(crate) fn is_reached(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> bool {
    wanted(cx, workload, index)
        .is_none_or(|it| cx.routes.routing().split == Some(it) && cx.routes.is_settled())
        && is_in_effect(cx, workload, index)
}

/// Takes requests off a side that the current step leaves without Pods. A scale-down can make it so at any time,
/// and the BatchRelease keeps the last updated Pod until the canary Service is gone.
pub(super) fn spare_empty_side(cx: &mut Reconcile<'_>) {
    let Some((workload, index)) = plan::current(cx) else { return };
    if kept_pods(cx, workload, index) == 0 {
        cx.routes.unpin();
    }
    if new_pods(cx, workload, index) == 0 {
        cx.routes.remove_canary();
    }
}
