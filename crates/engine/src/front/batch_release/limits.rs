//! The current batch's target, and the limits for account, budget and movers.

use jiff::SignedDuration;

use super::status::{Phase, Status};
use super::world::{Mechanism, Release, TargetWorkload, World};
use crate::health::{self, Probation};
use crate::inputs::{Facts, Inputs, Limits, Recorded, Remedies, StrandedLimits};
use crate::mover::replica_sets::Bounds;
use crate::quantity::{IntOrPercent, step_size};
use crate::remedy::Remedy;
use crate::traits::{KindTraits, PartitionScope, ReplacementMode};
use crate::world::{Discovery, Strategy, UnhealthyPods};

const REMEDIES: Remedies = Remedies {
    unready: Remedy::AllowUnhealthyOrDelete,
    locked_in: Remedy::DeleteHigherPods,
    cannot_hold: Remedy::RollBack,
};

/// A batch's current size for labelling, including all earlier batches.
pub(super) fn planned(release: &Release, body: &TargetWorkload, batch: u32) -> u32 {
    step(release, batch).map_or(0, |step| share(step, body, body.workload.replicas))
}

/// How many Pods should run the update revision in a batch. Pods that need no update already do; the batch
/// size applies to the rest.
pub(super) fn target(release: &Release, status: &Status, body: &TargetWorkload, batch: u32) -> u32 {
    let step = step(release, batch).unwrap_or(IntOrPercent::Int(0));
    pods_of(step, status, body)
}

/// The most Pods that may stay on the update revision. More than these were never approved.
pub(super) fn approved(release: &Release, status: &Status, body: &TargetWorkload) -> u32 {
    let steps = unlocked(release).chain(status.baseline.map(|baseline| baseline.approved));
    let current = target(release, status, body, status.current_batch);
    steps.map(|step| pods_of(step, status, body)).fold(current, u32::max)
}

/// The batches that `batchPartition` allows.
pub(super) fn unlocked(release: &Release) -> impl Iterator<Item = IntOrPercent> {
    (0..=release.batch_partition.unwrap_or(0)).zip(&release.batches).map(|(_, step)| *step)
}

/// The stable revision, while surplus and superseded Pods should go back to it.
pub(super) fn revert_to<'a>(status: &'a Status, body: &TargetWorkload) -> Option<&'a str> {
    let releasing = status.phase == Some(Phase::Progressing) && body.is_at(&status.update_revision);
    let rolls_back = status.no_need_update.is_some();
    (releasing && !rolls_back && status.baseline?.reverts).then_some(&status.stable_revision)
}

fn pods_of(step: IntOrPercent, status: &Status, body: &TargetWorkload) -> u32 {
    let replicas = body.workload.replicas;
    if let Some(done) = status.no_need_update {
        let done = done.min(replicas);
        return done + share(step, body, replicas - done);
    }
    if let Mechanism::Canary(_) | Mechanism::BlueGreen(_) = body.mechanism {
        // It takes no Pod from the stable revision, however few there are.
        return share(step, body, replicas);
    }
    step_size(|pods| share(step, body, pods), replicas, status.baseline.map(|it| it.replicas))
}

/// The size of a batch out of `pods`, rounded as OpenKruise does for this kind.
pub(super) fn share(step: IntOrPercent, body: &TargetWorkload, pods: u32) -> u32 {
    match body.mechanism {
        Mechanism::Deployment(_) | Mechanism::MinReady(_) => step.of_deployment(pods),
        Mechanism::Pods { .. } | Mechanism::BlueGreen(_) | Mechanism::Canary(_) => step.of(pods),
    }
}

/// A Deployment's own `maxSurge` and `maxUnavailable`; `None` for other kinds.
pub(super) fn bounds(body: &TargetWorkload) -> Option<Bounds> {
    let rolling = match &body.mechanism {
        Mechanism::Deployment(it) => it.saved.or(it.rolling).unwrap_or_default(),
        Mechanism::MinReady(it) => it.rolling,
        Mechanism::Canary(it) => it.rolling,
        Mechanism::Pods { .. } | Mechanism::BlueGreen(_) => return None,
    };
    Some(Bounds::of(rolling.max_surge, rolling.max_unavailable, body.workload.replicas))
}

pub(super) fn step(release: &Release, batch: u32) -> Option<IntOrPercent> {
    release.batches.get(usize::try_from(batch).ok()?).copied()
}

/// The last batch that there is.
pub(super) fn last_batch(release: &Release) -> u32 {
    u32::try_from(release.batches.len()).unwrap_or(u32::MAX).saturating_sub(1)
}

/// How many updated Pods may be unready: `failureThreshold` of them rounded up, or else the workload's
/// `maxUnavailable` of them rounded down.
pub(super) fn tolerated(release: &Release, body: &TargetWorkload, updated: u32) -> u32 {
    health::tolerated(release.failure_threshold, body.max_unavailable, updated)
}

/// Whether the template is back at the stable revision, or at one that finished earlier.
pub(super) fn rolls_back(world: &World, status: &Status, body: &TargetWorkload) -> bool {
    let update = &body.workload.update_revision;
    status.stable(body) == Some(update)
        || body.aliases.iter().chain([update]).any(|name| world.history.is_rollback(name))
}

/// The mover inputs for a workload whose Pods are moved individually.
pub(super) fn inputs<'a>(
    world: &'a World,
    status: &'a Status,
    body: &'a TargetWorkload,
    traits: KindTraits,
    target: u32,
) -> Inputs<'a> {
    let facts = Facts {
        traits,
        namespace: &world.release.namespace,
        name: &world.release.workload_name,
        workload: &body.workload,
        pods: &world.pods,
        costs: &world.costs,
        budgets: &world.budgets,
        rules: &world.rules,
        placement: &world.placement,
        discovery: &Discovery::NotAsked,
        outcome: &world.outcome,
        settings: &world.settings,
    };
    let quota = body.max_unavailable.map_or(1, |max| max.of_rounded_down(body.workload.replicas));
    let rolling = matches!(body.workload.strategy, Strategy::RollingUpdate { .. });
    let step = step(&world.release, status.current_batch);
    // An abort must not wait for stable Pods to prove themselves.
    let aborted = world.release.batch_partition.is_none() && body.is_at(&status.stable_revision);
    // The other kinds have a `maxUnavailable` of their own.
    let max_unavailable =
        world.rules.limit(body.workload.replicas).filter(|_| traits == KindTraits::STATEFUL_SET);
    let limits = Limits {
        target,
        all: false,
        held: rolling && traits.holds != PartitionScope::Nothing,
        share: true,
        stable: revert_to(status, body),
        unhealthy_pods: UnhealthyPods::Report,
        interval: SignedDuration::ZERO,
        unbudgeted: max_unavailable.unwrap_or(quota.max(1)),
        percent: match step {
            Some(IntOrPercent::Percent(percent)) => Some(percent),
            _ => None,
        },
        own_pace: traits.replaced == ReplacementMode::OneByOne
            && traits.holds == PartitionScope::Lowest
            && max_unavailable.is_none()
            && world.placement.group.is_none(),
        // Caps our evictions only; the workload's controller limits its own replacements.
        most: world.rules.fallback().or(traits.recreates_updated().then_some(quota.max(1))),
        max_unavailable,
        tolerated: tolerated(&world.release, body, status.updated),
        stranded: StrandedLimits {
            failure_threshold: world.release.failure_threshold,
            max_unavailable: body.max_unavailable,
            stand_in: true,
            last_chance: status.phase == Some(Phase::Finalizing),
        },
        probation: if aborted { Probation::NONE } else { world.release.probation },
        services: &[],
        remedies: REMEDIES,
    };
    let recorded = Recorded {
        rows: None,
        announced: &status.evicting,
        last_eviction: status.last_eviction,
        stable_revision: &status.stable_revision,
        finished_revision: &status.stable_revision,
        services_seen: &[],
        rolling_back: rolls_back(world, status, body),
        domains: &status.domains,
    };
    Inputs { facts, limits, recorded }
}
