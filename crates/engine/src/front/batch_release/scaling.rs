//! Scaling gives no further Pods to a revision that is failing or withdrawn.
//!
//! A batch keeps its share of the replicas only as far as its Pods come up. From a scaling until the batch is
//! ready again, a ceiling lowers both its target and what may stay. Without a scaling there is none: Pods that
//! fail later are left as they are, for the user or `onFailure` to decide about.

use jiff::Timestamp;

use super::cause::ReleaseCause;
use super::count::{Count, counts, updated};
use super::decision::Action;
use super::limits::{bounds, revert_to, target, tolerated};
use super::min_ready::without_surge;
use super::progress::Progress;
use super::status::{Phase, Status};
use super::world::{Control, Mechanism, TargetWorkload, World};
use crate::explain::Cause;
use crate::mover::replica_sets::ReplicaSetWrite;
use crate::reason::Reason;
use crate::stranded::is_stranded;
use crate::world::Pod;

/// Remembers a scaling, and a failure whose Pods that scaling may remove. Call it before the observed replicas
/// are updated.
pub(super) fn record(world: &World, status: &mut Status, body: &TargetWorkload, now: Timestamp) {
    if status.phase != Some(Phase::Progressing) {
        return;
    }
    let count = Count::new(world, body, now);
    let allowed = tolerated(&world.release, body, count.updated);
    let too_many = failing(world, body, now) > allowed.min(count.updated.saturating_sub(1));
    status.scaled |= status.observed_replicas.is_some_and(|it| it != body.workload.replicas);
    status.failing = too_many || (status.failing && count.available == 0);
}

/// The largest batch that the update revision may have now; `None` if only the plan limits it.
pub(super) fn ceiling(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    now: Timestamp,
) -> Option<u32> {
    // In a blue-green release, failing Pods take the place of no old one.
    let replaces = !matches!(body.mechanism, Mechanism::BlueGreen(_));
    revert_to(status, body).filter(|_| status.scaled && replaces)?;
    let Count { updated, available, .. } = Count::new(world, body, now);
    let pods = match (status.failing, available) {
        (false, 1..) => return None,
        // Not proven yet. A Deployment also stays within the Pods that the user's bounds let it spare.
        (false, 0) => {
            let spare = bounds(body).map(|it| it.surge.saturating_add(it.unavailable));
            updated.min(spare.unwrap_or(u32::MAX)).max(1)
        }
        // One Pod stays to show the failure and its end, unless it would be the only one.
        (true, 0) => {
            u32::from(body.workload.replicas > 1 || matches!(body.mechanism, Mechanism::Canary(_)))
        }
        // With fewer failing Pods than that, the revision would pass for healthy and grow again.
        (true, 1..) => {
            let kept = tolerated(&world.release, body, updated).saturating_add(1);
            updated - failing(world, body, now).saturating_sub(kept)
        }
    };
    Some(without_surge(body, pods))
}

/// Lifts the ceiling once the batch is ready, and explains a batch that the ceiling leaves without a Pod.
pub(super) fn conclude(
    world: &World,
    status: &mut Status,
    body: &TargetWorkload,
    progress: &mut Progress,
    now: Timestamp,
) {
    let reason = progress.remark.reason();
    if matches!(reason, Reason::BatchReady | Reason::NextBatch) && !status.failing {
        status.scaled = false;
    }
    let wanted = target(&world.release, status, body, status.current_batch) > 0;
    let no_pod = status.updated == 0 && ceiling(world, status, body, now) == Some(0);
    if reason == Reason::WaitingForPods && status.failing && wanted && no_pod {
        let cause = Cause::TooFewReplicas { replicas: body.workload.replicas };
        progress.remark = world.explain(cause).with_remedy().into();
    }
}

/// Creates the ReplicaSet of a Deployment's template while there are no Pods. Scaled up, a paused Deployment
/// gives all Pods to that one, or else to the youngest, which may be a superseded one.
pub(super) fn prepare_for_pods(world: &World, body: &TargetWorkload) -> Option<Progress> {
    let Mechanism::Deployment(deployment) = &body.mechanism else { return None };
    let superseded = Some(&deployment.old.last()?.name) != deployment.stable.as_ref();
    let held = deployment.paused && body.in_progressing && body.control == Control::Ours;
    (held && superseded && deployment.new.is_none() && body.workload.replicas == 0).then(|| {
        let remark = world.explain(ReleaseCause::CreatingReplicaSet { size: 0 });
        Progress::act(remark, Action::Size(ReplicaSetWrite::Create { size: 0 }))
    })
}

/// How many updated Pods are worse than starting: in trouble, crashing, or not ready by the deadline.
fn failing(world: &World, body: &TargetWorkload, now: Timestamp) -> u32 {
    let fails = |pod: &&Pod| match pod.ready_since {
        Some(_) => {
            pod.restart.as_ref().is_some_and(|it| it.count > 1) && !counts(world, body, pod, now)
        }
        None if is_stranded(pod, now) => false,
        None => {
            let waited = now.duration_since(pod.unready_since.unwrap_or(pod.created));
            let late = waited >= world.release.progress_deadline;
            late || pod.trouble.is_some() || pod.restart.is_some()
        }
    };
    u32::try_from(updated(world, body).into_iter().filter(fails).count()).unwrap_or(u32::MAX)
}
