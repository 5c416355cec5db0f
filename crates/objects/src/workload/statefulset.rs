//! StatefulSets: held and moved by their partition; under OnDelete by eviction.

use engine::front::batch_release::{Mechanism, TargetWorkload};
use engine::traits::KindTraits;
use engine::world::{Claim, PodManagement, Workload};
use serde_json::Value;

use super::partition::ByPartition;
use super::status::{self, StatusRevisions};
use super::units::Units;
use super::{Adapter, Ownership, Reader, Snapshot, WorkloadCounts, engine, number};

/// StatefulSets.
pub(super) const ADAPTER: Adapter = Adapter { reader: &StatefulSets, patcher: &PATCHER };

static PATCHER: ByPartition = ByPartition {
    within: Some("rollingUpdate"),
    units: Units::Count,
    pauses: false,
    rolling_type: "RollingUpdate",
    reshape: std::convert::identity,
    replicas: |object| number(&object["spec"]["replicas"], 1),
};

struct StatefulSets;

impl Reader for StatefulSets {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload {
        let saved = PATCHER.own(&snapshot.object);
        let mechanism = Mechanism::Pods { traits: KindTraits::STATEFUL_SET, saved };
        status::body(
            &PATCHER,
            snapshot,
            workload(snapshot),
            &StatusRevisions::of(snapshot),
            mechanism,
            claimed,
        )
    }

    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        let named = StatusRevisions::of(snapshot);
        let first = first_ordinal(snapshot.spec());
        // The partition counts from the first ordinal.
        let above = |ordinal: u32| (ordinal + 1).saturating_sub(first);
        let keeps = status::above_unmoved(snapshot, &named.update, above);
        status::read(&PATCHER, snapshot, named, stable, keeps)
    }
}

/// The user's own strategy, where it was saved.
#[cfg(test)]
pub(super) fn own(live: &Value) -> Option<engine::world::Strategy> {
    PATCHER.own(live)
}

/// The engine's notion of one that a `StatefulsetRollout` rolls out, given what only others know.
pub fn rolled_out(snapshot: &Snapshot<'_>, drift: &[String], claim: Claim) -> Workload {
    Workload {
        matches: drift.is_empty(),
        template_matches: !drift.iter().any(|path| path.starts_with("spec.template")),
        claim,
        ..workload(snapshot)
    }
}

fn workload(snapshot: &Snapshot<'_>) -> Workload {
    let spec = snapshot.spec();
    let strategy = PATCHER.strategy(&snapshot.object);
    let status = &snapshot.seen.status;
    Workload {
        first_ordinal: first_ordinal(spec),
        management: management(spec),
        current_revision: status.current_revision.clone(),
        ..engine(snapshot, number(&spec["replicas"], 1), strategy, &status.update_revision)
    }
}

/// The ordinal that they begin at.
pub(super) fn first_ordinal(spec: &Value) -> u32 {
    number(&spec["ordinals"]["start"], 0)
}

/// Whether one waits for the other.
pub(super) fn management(spec: &Value) -> PodManagement {
    match spec["podManagementPolicy"].as_str() {
        Some("Parallel") => PodManagement::Parallel,
        _ => PodManagement::OrderedReady,
    }
}
