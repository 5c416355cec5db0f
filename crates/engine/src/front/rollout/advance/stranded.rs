//! [Stranded](crate::stranded) Pods at the end of a release, and the condition that names them.

use super::health;
use crate::explain::StrandedPods;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{ConditionKind, Flow, Phase, Reconcile, UpdatedPods, WorkloadSummary};
use crate::reason::Reason;
use crate::remedy::Remedy;
use crate::stranded::{self, is_lasting, is_stranded};
use crate::world::Pod;

/// Waits for the workload's controller to update the remaining Pods; `None` once the release may end.
pub(super) fn await_remaining(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    succeeded: bool,
) -> Option<Flow> {
    let UpdatedPods { pods, others, max_unavailable, pace, create_failure, .. } =
        &workload.updated_pods;
    let (now, replicas) = (cx.now, workload.replicas);
    let all = || pods.iter().chain(others);
    let remaining = Awaited::RemainingPods { updated: workload.updated, replicas };
    let Some(stranded) = StrandedPods::new(all().filter(|pod| is_stranded(pod, now))) else {
        return (!workload.promoted()).then(|| cx.wait(remaining));
    };
    let replaced = workload.promoted()
        || (all().count() >= replicas as usize && others.iter().all(|pod| is_lasting(pod, now)));
    let threshold = cx.world.rollout.failure_threshold;
    let tolerated = stranded::tolerated(threshold, *max_unavailable, *pace, replicas);
    // A rollback is over when no bad Pod runs.
    if replaced && (!succeeded || stranded.count() <= tolerated) {
        return None;
    }
    cx.wake_at(now.checked_add(health::RECHECK).ok());
    let moving = |pod: &Pod| !pod.is_up() && !is_stranded(pod, now);
    let leaving = others.iter().filter(|pod| pod.deletion.is_some());
    if pods.iter().chain(leaving).any(moving) || create_failure.is_some() {
        return Some(cx.wait(remaining));
    }
    cx.unhealthy = Some(stranded.hold(cx.object(), Remedy::FixNodes));
    Some(Flow::Rest)
}

/// Keeps the condition `PodsStranded`. It begins only in a release, and lasts as long as its Pods.
pub(crate) fn note(cx: &mut Reconcile<'_>) {
    let (kind, reason, now) = (ConditionKind::PodsStranded, Reason::NodeUnavailable, cx.now);
    let pods = cx.workload().into_iter().map(|it| &it.updated_pods);
    let pods = pods.flat_map(|it| it.pods.iter().chain(&it.others));
    if cx.status.phase == Some(Phase::Progressing) {
        cx.wake_at(pods.clone().filter_map(stranded::lasting_at).filter(|at| *at > now).min());
    }
    let Some(stranded) = StrandedPods::lasting(pods, now) else {
        return cx.status.remove_condition(kind);
    };
    if cx.status.condition(kind).is_none() {
        cx.notify(reason.name(), true, stranded.to_string());
    }
    cx.status.set_condition(kind, true, reason, stranded.to_string(), now);
}
