//! What a step asks of the traffic, and how many Pods it leaves on each side.

use super::stable_pods;
use crate::front::Style;
use crate::front::rollout::advance::{blue_green, change, check};
use crate::front::rollout::{Reconcile, WorkloadSummary};
use crate::quantity::step_size;
use crate::reason::Reason;
use crate::traffic::{CanaryService, Split, TrafficProblem, can_pin};

/// The workload and the step, while a release goes through its steps or stands still in one.
pub(super) fn current<'a>(cx: &Reconcile<'a>) -> Option<(&'a WorkloadSummary, u32)> {
    let rollout = &cx.world.rollout;
    let rolls = cx.is_in_steps() && !(rollout.deleted || rollout.disabled);
    let (workload, canary) = (cx.workload()?, cx.status.canary.as_ref()?);
    // A jump back takes requests away even while a pause or a third version keeps the release from following it.
    let back =
        u32::try_from(canary.next_step).ok().filter(|it| (1..canary.current_step).contains(it));
    let index = back.unwrap_or(canary.current_step);
    let stands = !change::changed(cx, workload) || blue_green::block(cx).is_some();
    (rolls && stands && cx.step(index).is_some()).then_some((workload, index))
}

/// The step's split; `None` if it is not routed.
pub(super) fn planned(cx: &Reconcile<'_>, index: u32) -> Option<Split> {
    asked(cx, index).filter(|_| waived(cx).is_none())
}

fn asked(cx: &Reconcile<'_>, index: u32) -> Option<Split> {
    let steps = &cx.world.rollout.traffic.as_ref()?.steps;
    *steps.get(usize::try_from(index.checked_sub(1)?).ok()?)?
}

/// Why a release goes through its steps without routing. One that returns to a finished revision does so rather
/// than be blocked, because it is the rollback of a release that has ended.
pub(super) fn waived(cx: &Reconcile<'_>) -> Option<TrafficProblem> {
    let (workload, index) = current(cx).filter(|(it, _)| check::goes_back(cx, it))?;
    let network = cx.world.network.as_ref().filter(|_| !is_past_routing(cx, index))?;
    // A refused write stops being a problem once it is given up, so only what precedes all writes counts.
    let problem = network
        .problem
        .as_ref()
        .filter(|it| it.reason == Reason::CannotRoute && cx.routes.record().is_none());
    let (pods, kept) = (stable_pods(cx), kept_pods(cx, workload, index));
    let is_outnumbered =
        pods.others > 0 && pods.stable < kept && !can_pin(pods.stable, workload.replicas);
    let (reason, why) = match network.refusal.as_ref().or(problem) {
        Some(problem) => (problem.reason, problem.message.as_str()),
        None if is_outnumbered && cx.routes.routing().pin.is_none() => {
            (Reason::TooFewStablePods, "too few of the Pods that it replaces are ready")
        }
        None => return None,
    };
    let message = format!("the return to an earlier revision goes on without routing: {why}");
    Some(TrafficProblem { reason, message })
}

/// The step's split, unless it has no new Pods or no old ones to split between.
pub(super) fn wanted(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> Option<Split> {
    planned(cx, index)
        .filter(|_| new_pods(cx, workload, index) > 0 && kept_pods(cx, workload, index) > 0)
}

/// Whether people call a canary Service themselves, so that it is of use at steps without routing too.
pub(super) fn has_preview(cx: &Reconcile<'_>) -> bool {
    let mut entries = cx.world.rollout.traffic.iter().flat_map(|it| &it.entries);
    entries.any(|it| !it.has_routes() || matches!(it.canary, CanaryService::Preview(_)))
}

/// Whether that is all: no step moves any request.
pub(super) fn only_previews(cx: &Reconcile<'_>) -> bool {
    has_preview(cx) && (1..=cx.step_count()).all(|step| asked(cx, step).is_none())
}

/// Whether the plan's routed steps are all behind this one.
pub(super) fn is_past_routing(cx: &Reconcile<'_>, index: u32) -> bool {
    (1..=cx.step_count()).rfind(|step| asked(cx, *step).is_some()).is_some_and(|last| last < index)
}

/// How many updated Pods there are at the end of the step.
pub(super) fn new_pods(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> u32 {
    let Some(step) = cx.step(index) else { return 0 };
    let baseline = cx.release().and_then(|it| it.baseline).map(|it| it.replicas);
    let initial = baseline.or(cx.status.inherited_replicas).filter(|_| replaces_pods(cx));
    step_size(|pods| step.replicas.of(pods), workload.replicas, initial)
}

/// How many old Pods are left then.
pub(super) fn kept_pods(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> u32 {
    workload.replicas - if replaces_pods(cx) { new_pods(cx, workload, index) } else { 0 }
}

pub(super) fn replaces_pods(cx: &Reconcile<'_>) -> bool {
    cx.world.rollout.style == Style::Partition
}
