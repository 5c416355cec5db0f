//! Advanced DaemonSets, those of Kruise: held and moved by their partition, a count of Pods or a part of them;
//! under OnDelete by eviction.

use engine::front::batch_release::{Mechanism, TargetWorkload};
use engine::traits::KindTraits;
use engine::world::Strategy;
use serde_json::Value;

use super::partition::ByPartition;
use super::units::Units;
use super::{
    Adapter, Ownership, Patcher, Reader, Snapshot, WorkloadCounts, number, revisions, status,
};
use crate::json::annotation;

/// Advanced DaemonSets.
pub(super) const ADAPTER: Adapter = Adapter { reader: &AdvancedDaemonSets, patcher: &PATCHER };

static PATCHER: ByPartition = ByPartition {
    within: Some("rollingUpdate"),
    units: Units::Down,
    pauses: true,
    rolling_type: "RollingUpdate",
    reshape: std::convert::identity,
    replicas: scheduled,
};

struct AdvancedDaemonSets;

impl Reader for AdvancedDaemonSets {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload {
        let object = &snapshot.object;
        let saved = PATCHER.own(object);
        let partitioned_scaling = match saved {
            Some(Strategy::RollingUpdate { partition }) if scales_by_partition(object) => {
                Some(partition)
            }
            _ => None,
        };
        let traits = KindTraits { partitioned_scaling, ..KindTraits::ADVANCED_DAEMON_SET };
        let mechanism = Mechanism::Pods { traits, saved };
        let (strategy, most) = (PATCHER.strategy(object), PATCHER.max_unavailable(object));
        let corrupt_annotation = PATCHER.corrupt_annotation(&snapshot.object);
        let body =
            revisions::body(snapshot, strategy, most, mechanism, claimed, corrupt_annotation);
        TargetWorkload { stopped: PATCHER.stopped(&snapshot.object), ..body }
    }

    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        let update = revisions::update(snapshot).unwrap_or_default();
        let stands =
            if PATCHER.rolls(&snapshot.object) { PATCHER.partition(&snapshot.object) } else { 0 };
        let keeps = status::as_many_as_unmoved(snapshot, &update).max(stands);
        revisions::read(snapshot, stable, keeps)
    }

    /// Those that its status speaks of, as nobody asks for a number.
    fn replicas(&self, old: &Value, _new: &Value) -> u32 {
        scheduled(old)
    }
}

fn scheduled(object: &Value) -> u32 {
    number(&object["status"]["desiredNumberScheduled"], 0)
}

/// Whether Kruise creates only the Pods that the partition allows: a field in `v1beta1`, an annotation before.
fn scales_by_partition(object: &Value) -> bool {
    object["spec"]["scaleStrategy"]["partitionedScaling"] == true
        || annotation(object, "daemonset.kruise.io/progressive-create-pod") == Some("true")
}
