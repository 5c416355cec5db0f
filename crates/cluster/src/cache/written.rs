//! Overlays our own status writes on the caches until the watch shows them.

use std::collections::BTreeMap;

use engine::world::Uid;
use objects::cached::meta::Meta;
use objects::key::Key;
use resources::rollout::{BatchReleaseStatus, RolloutStatus};
use resources::statefulset_rollout::StatefulsetRolloutStatus;
use resources::traffic_routing::TrafficRoutingStatus;

/// The pending statuses of all fronts.
#[derive(Default)]
pub struct PendingStatuses {
    pub(crate) statefulset_rollouts: Statuses<StatefulsetRolloutStatus>,
    pub(crate) rollouts: Statuses<RolloutStatus>,
    pub(crate) releases: Statuses<BatchReleaseStatus>,
    pub(crate) traffic_routings: Statuses<TrafficRoutingStatus>,
}

/// The pending statuses of one front.
#[derive(Debug)]
pub struct Statuses<S>(BTreeMap<Key, PendingStatus<S>>);

impl<S> Default for Statuses<S> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

/// A status that we wrote.
#[derive(Clone, Debug)]
pub(crate) struct PendingStatus<S> {
    uid: String,
    pub(crate) resource_version: String,
    pub(crate) status: S,
}

impl<S> Statuses<S> {
    pub(crate) fn put(&mut self, key: &Key, uid: &Uid, resource_version: &str, status: S) {
        let (uid, resource_version) = (uid.0.clone(), resource_version.to_owned());
        self.0.insert(key.clone(), PendingStatus { uid, resource_version, status });
    }

    /// Our status for this object, if it is newer than the cached one.
    pub(crate) fn newer_than(&self, seen: &Meta) -> Option<&PendingStatus<S>> {
        let own = self.0.get(&seen.key())?;
        let shown = seen.uid != own.uid
            || is_at_least(&seen.resource_version, &own.resource_version).unwrap_or(true);
        (!shown).then_some(own)
    }

    /// Drops the entry once the cache has caught up or the object is gone.
    pub(crate) fn forget(&mut self, key: &Key, seen: Option<&Meta>) {
        if seen.is_none_or(|seen| self.newer_than(seen).is_none()) {
            self.0.remove(key);
        }
    }

    /// Called after a list, which is at least as new as any earlier write. This also drops versions
    /// that will never arrive because the cluster was restored from a backup.
    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}

/// Whether `theirs` is at least as new as `ours`; `None` if either is not a number.
fn is_at_least(theirs: &str, ours: &str) -> Option<bool> {
    // Kubernetes guarantees numeric order since 1.35; before that, etcd provided it in practice.
    Some(theirs.parse::<u128>().ok()? >= ours.parse::<u128>().ok()?)
}
