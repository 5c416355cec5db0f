//! [Stranded](crate::stranded) Pods at the end of a release.

use super::health;
use crate::explain::StrandedPods;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Flow, Phase, Reconcile, UpdatedPods, WorkloadSummary};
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

/// Requeues a release for the moment at which the next Pod counts as stranded.
pub(super) fn wake_when_lasting(cx: &mut Reconcile<'_>) {
    if cx.status.phase == Some(Phase::Progressing) {
        cx.wake_at(
            cx.world.pods().filter_map(stranded::lasting_at).filter(|at| *at > cx.now).min(),
        );
    }
}
