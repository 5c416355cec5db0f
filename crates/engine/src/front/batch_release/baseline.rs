//! Records where a release started, so that it can tell approved Pods from surplus ones later.

use super::limits::{share, unlocked};
use super::status::{Baseline, Phase, Status};
use super::world::{Mechanism, TargetWorkload, World};
use crate::quantity::IntOrPercent;
use crate::world::Strategy;

/// Sets the baseline on the first reconcile of a batch, and raises it as batches are approved.
pub(super) fn record(world: &World, status: &mut Status, body: &TargetWorkload) {
    // With no Pod to look at, a CloneSet's revision was recorded by name, but Pods may carry the hash alone.
    let current = &body.workload.current_revision;
    if status.stable_revision.rsplit_once('-').is_some_and(|(_, hash)| hash == current) {
        status.stable_revision.clone_from(current);
    }
    let mut baseline = status.baseline.unwrap_or_else(|| first(world, status, body));
    let replicas = baseline.replicas.max(body.workload.replicas);
    for step in unlocked(&world.release) {
        if share(step, body, replicas) > share(baseline.approved, body, replicas) {
            baseline.approved = step;
        }
    }
    status.baseline = Some(baseline);
}

fn first(world: &World, status: &Status, body: &TargetWorkload) -> Baseline {
    // Pods that were updated before a Rollout's release began slipped past the webhook. In any other case
    // somebody meant them: the author of a BatchRelease, or the operator that began this one.
    let slipped = body.in_progressing && world.status.phase != Some(Phase::Progressing);
    Baseline {
        replicas: body.workload.replicas.max(world.inherited_replicas.unwrap_or(0)),
        approved: IntOrPercent::Int(if slipped { 0 } else { status.updated }),
        reverts: is_safe_to_revert(world, body, &status.stable_revision),
    }
}

fn is_safe_to_revert(world: &World, body: &TargetWorkload, stable: &str) -> bool {
    let update = &body.workload.update_revision;
    if stable.is_empty() || stable == update {
        return false;
    }
    let Mechanism::Pods { saved, .. } = body.mechanism else { return true };
    if world.inherited_replicas.is_some()
        || world.pods.iter().all(|pod| pod.revision == stable || pod.revision == *update)
    {
        return true;
    }
    // A third revision is not always a superseded one. `currentRevision` can be months behind all Pods
    // after a time under OnDelete, and a user's own partition keeps two revisions on purpose.
    let own_partition = matches!(saved, Some(Strategy::RollingUpdate { partition: 1.. }));
    !own_partition && world.pods.iter().any(|pod| pod.revision == stable)
}
