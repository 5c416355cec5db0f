//! Derives the limits for account, budget and movers from a `StatefulsetRollout`'s spec and status.

use std::collections::BTreeMap;

use super::{Phase, VersionLeak, World};
use crate::health::Probation;
use crate::inputs::{Facts, Inputs, Limits, Recorded, Remedies, StrandedLimits};
use crate::remedy::Remedy;
use crate::traits::KindTraits;
use crate::world::{Uid, Workload};

/// A StatefulSet's Pods are ordered by ordinal alone, so deletion costs do not apply.
static NO_COSTS: BTreeMap<Uid, i32> = BTreeMap::new();

const REMEDIES: Remedies = Remedies {
    unready: Remedy::AllowUnhealthyOrReplace,
    locked_in: Remedy::StopPreventingLeaks,
    cannot_hold: Remedy::StopPreventingLeaks,
};

/// The mover inputs for a rollout's StatefulSet.
pub fn inputs<'a>(world: &'a World, workload: &'a Workload) -> Inputs<'a> {
    let World { rollout, status, .. } = world;
    let facts = Facts {
        traits: KindTraits::STATEFUL_SET,
        namespace: &rollout.namespace,
        name: &rollout.workload_name,
        workload,
        pods: &world.pods,
        costs: &NO_COSTS,
        budgets: &world.budgets,
        rules: &world.rules,
        placement: &world.placement,
        discovery: &world.discovery,
        outcome: &world.outcome,
        settings: &world.settings,
    };
    let percent = super::rollback::percent(world);
    let max_unavailable = world.rules.limit(workload.replicas);
    let limits = Limits {
        target: percent.of(workload.replicas),
        all: percent.is_all(),
        held: rollout.version_leak == VersionLeak::Prevent,
        share: false,
        stable: None,
        unhealthy_pods: rollout.unhealthy_pods,
        interval: rollout.min_eviction_interval,
        unbudgeted: max_unavailable.unwrap_or(1),
        percent: None,
        own_pace: false,
        most: world.rules.fallback(),
        max_unavailable,
        tolerated: 0,
        stranded: StrandedLimits {
            stand_in: status.phase != Some(Phase::Done),
            ..StrandedLimits::default()
        },
        probation: Probation::DEFAULT,
        services: &rollout.services,
        remedies: REMEDIES,
    };
    let recorded = Recorded {
        rows: Some(&status.pods),
        announced: &status.evicting,
        last_eviction: status.last_eviction,
        stable_revision: &status.stable_revision,
        finished_revision: status.history.stable().unwrap_or(&status.stable_revision),
        services_seen: &status.consul_services,
        rolling_back: status.history.is_rollback(&workload.update_revision)
            || super::rollback::marked(world)
                .is_some_and(|it| it.revision == workload.update_revision),
        domains: &status.domains,
    };
    Inputs { facts, limits, recorded }
}
