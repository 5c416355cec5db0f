//! What a `StatefulsetRollout` lets account, budget and movers do: its terms, from its spec and status.

use std::collections::BTreeMap;

use super::{VersionLeak, World};
use crate::health::Probation;
use crate::inputs::{Facts, Inputs, Limits, Recorded, Remedies};
use crate::traits::KindTraits;
use crate::world::{Uid, Workload};

/// By ordinal alone: a StatefulSet's Pods go by nothing that they ask for themselves.
static NO_COSTS: BTreeMap<Uid, i32> = BTreeMap::new();

const REMEDIES: Remedies = Remedies {
    unready: ", or unhealthyPods: Replace in the rollout",
    locked_in: "; with percent 100, or versionLeak Report, it is moved first",
    cannot_hold: "set percent to 100, or versionLeak to Report for this rollout",
};

/// The ground of a rollout over its StatefulSet.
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
        discovery: &world.discovery,
        outcome: &world.outcome,
        settings: &world.settings,
    };
    let limits = Limits {
        target: rollout.percent.of(workload.replicas),
        all: rollout.percent.is_all(),
        held: rollout.version_leak == VersionLeak::Prevent,
        share: false,
        stable: None,
        unhealthy_pods: rollout.unhealthy_pods,
        interval: rollout.min_eviction_interval,
        unbudgeted: 1,
        percent: None,
        own_pace: false,
        most: None,
        tolerated: 0,
        probation: Probation::DEFAULT,
        services: &rollout.services,
        remedies: REMEDIES,
    };
    let recorded = Recorded {
        rows: Some(&status.pods),
        announced: &status.evicting,
        last_eviction: status.last_eviction,
        stable_revision: &status.stable_revision,
        services_seen: &status.consul_services,
    };
    Inputs { facts, limits, recorded }
}
