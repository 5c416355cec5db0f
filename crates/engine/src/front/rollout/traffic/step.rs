//! The traffic of a step: what must hold before its Pods move, and its share once they are ready.

use super::super::cause::Awaited;
use super::super::status::ConditionKind;
use super::super::world::WorkloadSummary;
use super::super::{Flow, Reconcile, change, health, release};
use super::{apply, ending, endpoints, grace, is_settled, routing, service, set, settle};
use crate::front::Style;
use crate::quantity::step_size;
use crate::reason::Reason;
use crate::traffic::{CanaryPods, Split};

/// Readies the stable Service for the Pods of this step; `None` if they may move.
pub(in super::super) fn prepare(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    // Once the batch is allowed, waiting here would only hide how its Pods are doing.
    let allowed = cx.release().is_some_and(|it| {
        cx.steps().iter().map(|step| &step.replicas).eq(&it.plan.batches)
            && it.plan.partition >= index.checked_sub(1)
    });
    let usable = cx.world.network.as_ref().is_some_and(|it| it.problem.is_none());
    if cx.world.rollout.traffic.is_some() && !usable && !allowed {
        return Some(cx.wait(Awaited::Routes { service: service(cx) }));
    }
    if planned(cx, index).is_none() {
        return ending::restore(cx);
    }
    let pods = endpoints::stable(cx);
    let kept = kept_pods(cx, workload, index);
    // A pin that comes late, as after a third version, must not leave all requests to a few Pods.
    let enough = pods.others == 0 || pods.stable >= kept.min(workload.replicas.div_ceil(2));
    set(cx, |routing| match kept {
        0 => routing.pin = None,
        _ if enough && routing.pin.is_none() => routing.pin = pods.label,
        _ => {}
    });
    if allowed { None } else { settle(cx) }
}

/// Sends the step's share to its Pods; `None` once that is in effect.
pub(in super::super) fn reach(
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
    // The share of an abandoned release may be too large for this step's Pods alone.
    if now.canary == Some(CanaryPods::All)
        && let Some(flow) = apply(cx, |routing| routing.split = Some(split))
    {
        return Some(flow);
    }
    if let Some(flow) = apply(cx, |routing| routing.canary = Some(pods)) {
        return Some(flow);
    }
    let opens = now.split.is_none_or(|it| it == Split::CLOSED) && now.split != Some(split);
    // A Pod that has only just become ready may not be an endpoint yet.
    let ready = workload.updated_pods.pods.iter().filter_map(|pod| pod.ready_since).min();
    let known = ready.and_then(|since| since.checked_add(grace(cx)).ok());
    if opens && known.is_some_and(|at| at > cx.now) {
        cx.wake_at(known);
        return Some(cx.wait(Awaited::Routes { service: service(cx) }));
    }
    apply(cx, |routing| routing.split = Some(split))
}

/// Like [`reach`], but holds nothing up: for a step that is past its routing, and whose canary was down or whose
/// approval came early.
pub(in super::super) fn keep(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) {
    let had_share = routing(cx).split == Some(Split::CLOSED);
    if had_share || release::has_reached(cx, index) {
        let before = (cx.waits.take(), cx.unhealthy.take());
        reach(cx, workload, index);
        (cx.waits, cx.unhealthy) = before;
    }
}

/// Whether the step's Pods get the requests that it asks for.
pub(in super::super) fn is_reached(
    cx: &Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> bool {
    wanted(cx, workload, index).is_none_or(|it| routing(cx).split == Some(it) && is_settled(cx))
}

/// Takes requests off a side that the current step leaves without Pods. A scale-down can make it so at any time,
/// and the BatchRelease keeps the last updated Pod until the canary Service is gone.
pub(super) fn spare_empty_side(cx: &mut Reconcile<'_>) {
    let stage = cx.status.condition(ConditionKind::Progressing).map(|it| it.reason);
    let rolls = matches!(stage, Some(Reason::InRolling | Reason::Paused));
    let workload = cx.workload().filter(|it| rolls && !change::changed(cx, it));
    let Some((canary, workload)) = cx.status.canary.as_ref().zip(workload) else { return };
    let index = canary.current_step;
    if cx.step(index).is_none() {
        return;
    }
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

fn planned(cx: &Reconcile<'_>, index: u32) -> Option<Split> {
    let steps = &cx.world.rollout.traffic.as_ref()?.steps;
    *steps.get(usize::try_from(index.checked_sub(1)?).ok()?)?
}

/// The step's split, unless it has no new Pods or no old ones to split between.
fn wanted(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> Option<Split> {
    planned(cx, index)
        .filter(|_| new_pods(cx, workload, index) > 0 && kept_pods(cx, workload, index) > 0)
}

/// How many updated Pods there are at the end of the step.
fn new_pods(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> u32 {
    let Some(step) = cx.step(index) else { return 0 };
    let baseline = cx.release().and_then(|it| it.baseline).map(|it| it.replicas);
    let initial = baseline.or(cx.status.inherited_replicas).filter(|_| replaces_pods(cx));
    step_size(|pods| step.replicas.of(pods), workload.replicas, initial)
}

/// How many old Pods are left then.
fn kept_pods(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> u32 {
    workload.replicas - if replaces_pods(cx) { new_pods(cx, workload, index) } else { 0 }
}

fn replaces_pods(cx: &Reconcile<'_>) -> bool {
    cx.world.rollout.style == Style::Partition
}
