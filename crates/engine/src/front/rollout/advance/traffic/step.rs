//! The traffic of a step: what must hold before its Pods move, and its share once they are ready.

use super::plan::{self, kept_pods, new_pods, planned, wanted};
use super::{
    apply, ending, endpoints, grace, is_in_effect, is_settled, problem, routing, service, set,
    settle, superseded,
};
use crate::front::rollout::advance::{health, release};
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Flow, Reconcile, WorkloadSummary};
use crate::traffic::{CanaryPods, Routing, Split, can_pin};

/// Readies the Services for the Pods of this step; `None` if they may move.
pub(crate) fn prepare(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    // Once the batch is allowed, waiting here would only hide how its Pods are doing.
    let allowed = release::allows(cx, index);
    let usable = is_known(cx) && problem(cx).is_none();
    let needed = cx.world.rollout.traffic.is_some() && !plan::is_past_routing(cx, index);
    if needed && !usable && !allowed {
        return Some(cx.wait(Awaited::Routes { service: service(cx) }));
    }
    if planned(cx, index).is_none() {
        return level(cx, workload, index).or_else(|| ending::restore(cx));
    }
    limit(cx);
    if !allowed {
        return superseded::hold(cx, workload, index).or_else(|| settle(cx));
    }
    if usable && wanted(cx, workload, index).is_some() {
        select_new_pods(cx, workload);
    }
    None
}

/// After the unpin, the new Pods are behind both Services until the routes are restored. Where that would give
/// them more than the part of this unrouted step, the canary Service first selects all Pods.
fn level(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> Option<Flow> {
    let Routing { pin: Some(_), split: Some(split), .. } = routing(cx) else { return None };
    let (pods, weight) = (endpoints::stable(cx), u128::from(split.percent()));
    let [old, new, size, replicas] =
        [pods.stable, pods.others, new_pods(cx, workload, index), workload.replicas]
            .map(u128::from);
    let exceeds = (weight * old + 100 * new) * replicas > 100 * size * (old + new);
    if weight == 0 || !exceeds || problem(cx).is_some() {
        return None;
    }
    apply(cx, |routing| routing.canary = Some(CanaryPods::All))
}

/// Whether everything that could refuse a share has been read.
fn is_known(cx: &Reconcile<'_>) -> bool {
    cx.world.network.as_ref().is_some_and(|it| !it.looking_up)
}

/// Takes from the other revisions what the step does not give them. That waits for no Pod, pause or check,
/// because people jump back to take requests off a doubtful version.
pub(super) fn limit(cx: &mut Reconcile<'_>) {
    let Some((workload, index)) = plan::current(cx) else { return };
    let Some((planned, network)) = planned(cx, index).zip(cx.world.network.as_ref()) else {
        return;
    };
    if superseded::awaits_stable_pods(cx, workload, index) {
        return;
    }
    let (pods, kept) = (endpoints::stable(cx), kept_pods(cx, workload, index));
    let enough = pods.others == 0 || pods.stable >= kept || can_pin(pods.stable, workload.replicas);
    // A release that cannot begin changes nothing.
    let works = network.refusal.is_none() && !network.looking_up;
    let begins = network.problem.is_none() && (works || workload.updated > 0);
    let pins = enough && (begins || cx.status.traffic.is_some());
    set(cx, |routing| {
        if kept == 0 {
            routing.pin = None;
        } else if pins && routing.pin.is_none() {
            routing.pin = pods.label;
        }
        if routing.canary == Some(CanaryPods::All) {
            routing.split = None;
        } else if routing.split.is_some_and(|it| it.percent() > planned.percent()) {
            routing.split = Some(planned);
        }
    });
}

/// Puts the new Pods behind the canary Service before they are ready. The pin hides them from monitors, and from
/// the load balancer whose readiness gate they may wait for.
fn select_new_pods(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) {
    let Routing { canary, split, .. } = routing(cx);
    let is_closed = split.is_none_or(|it| it == Split::CLOSED) && is_settled(cx);
    if !is_closed || workload.pod_template_hash.is_empty() {
        return;
    }
    let pods = Some(CanaryPods::Revision(workload.pod_template_hash.clone()));
    if canary != pods {
        set(cx, |routing| routing.canary = pods);
    } else if workload.updated_pods.pods.iter().any(|pod| pod.readiness_gate.is_some()) {
        // A load balancer only registers the Pods of a Service that a route names.
        set(cx, |routing| routing.split = Some(Split::CLOSED));
    }
}

/// Sends the step's share to its Pods; `None` once that is in effect.
pub(crate) fn reach(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    let split = wanted(cx, workload, index)?;
    let pods = CanaryPods::Revision(workload.pod_template_hash.clone());
    if endpoints::canary(cx, &pods) == 0 {
        let awaited = Awaited::CanaryPod { service: service(cx) };
        return Some(if health::holds(cx, workload) { Flow::Rest } else { cx.wait(awaited) });
    }
    let now = routing(cx);
    let is_refused = cx.world.network.as_ref().is_some_and(|it| it.refusal.is_some());
    // Without the pin, a weight would come on top of what the Pods get already.
    if is_refused || (now.pin.is_none() && split.percent() < 100) {
        health::holds(cx, workload);
        cx.waits.get_or_insert(Awaited::Share);
        return Some(Flow::Rest);
    }
    // A proxy may still be sending it the share of an abandoned release.
    if now.canary == Some(CanaryPods::All)
        && let Some(flow) = settle(cx)
    {
        return Some(flow);
    }
    if let Some(flow) = apply(cx, |routing| routing.canary = Some(pods)) {
        return Some(flow);
    }
    let opens = now.split.is_none_or(|it| it == Split::CLOSED) && now.split != Some(split);
    if opens && !is_known(cx) {
        return Some(cx.wait(Awaited::Routes { service: service(cx) }));
    }
    // A Pod that has only just become ready may not be an endpoint yet.
    let ready = workload.updated_pods.pods.iter().filter_map(|pod| pod.ready_since).min();
    let known = ready.and_then(|since| since.checked_add(grace(cx)).ok());
    if opens && known.is_some_and(|at| at > cx.now) {
        cx.wake_at(known);
        return Some(cx.wait(Awaited::Routes { service: service(cx) }));
    }
    apply(cx, |routing| routing.split = Some(split))
        .or_else(|| (!is_in_effect(cx, workload, index)).then(|| cx.wait(Awaited::Share)))
}

/// Like [`reach`], but holds nothing up: for a step that is past its routing, and whose canary was down or whose
/// approval came early.
pub(crate) fn keep(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) {
    let had_share = routing(cx).split == Some(Split::CLOSED);
    if had_share || release::has_reached(cx, index) {
        let before = (cx.waits.take(), cx.unhealthy.take());
        reach(cx, workload, index);
        (cx.waits, cx.unhealthy) = before;
    }
}

/// Whether the step's Pods get the requests that it asks for.
pub(crate) fn is_reached(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> bool {
    wanted(cx, workload, index).is_none_or(|it| routing(cx).split == Some(it) && is_settled(cx))
        && is_in_effect(cx, workload, index)
}

/// Takes requests off a side that the current step leaves without Pods. A scale-down can make it so at any time,
/// and the BatchRelease keeps the last updated Pod until the canary Service is gone.
pub(super) fn spare_empty_side(cx: &mut Reconcile<'_>) {
    let Some((workload, index)) = plan::current(cx) else { return };
    if kept_pods(cx, workload, index) == 0 {
        set(cx, |routing| routing.pin = None);
    }
    if new_pods(cx, workload, index) == 0 {
        set(cx, |routing| routing.split = None);
        if is_settled(cx) {
            set(cx, |routing| routing.canary = None);
        }
    }
}
