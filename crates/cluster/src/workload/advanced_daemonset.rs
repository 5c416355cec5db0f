//! Advanced DaemonSets, those of Kruise: held and moved by their partition, a count of Pods or a part of them;
//! under OnDelete by eviction.

use engine::front::batch_release::{Body, Mechanism};
use engine::traits::KindTraits;
use serde_json::Value;

use super::partition::ByPartition;
use super::units::Units;
use super::{
    Adapter, Ownership, Patcher, Reader, Snapshot, WorkloadCounts, number, revisions, status,
};

/// Advanced DaemonSets.
pub(super) const ADAPTER: Adapter = Adapter { reader: &AdvancedDaemonSets, patcher: &HAND };

static HAND: ByPartition = ByPartition {
    within: Some("rollingUpdate"),
    units: Units::Down,
    pauses: true,
    on_delete: true,
    replicas: scheduled,
};

struct AdvancedDaemonSets;

impl Reader for AdvancedDaemonSets {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> Body {
        let object = &snapshot.object;
        let saved = HAND.own(object);
        let mechanism = Mechanism::Pods { traits: KindTraits::ADVANCED_DAEMON_SET, saved };
        let (strategy, most) = (HAND.strategy(object), HAND.max_unavailable(object));
        let spoilt = HAND.spoilt(&snapshot.object);
        let body = revisions::body(snapshot, strategy, most, mechanism, claimed, spoilt);
        Body { stopped: HAND.stopped(&snapshot.object), ..body }
    }

    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        let update = revisions::update(snapshot).unwrap_or_default();
        let stands =
            if HAND.rolls(&snapshot.object) { HAND.partition(&snapshot.object) } else { 0 };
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
