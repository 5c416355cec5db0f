//! One workload with all that is held of it: what its [`Reader`](super::Reader) looks at.

use engine::world::CreateFailure;
use serde_json::Value;

use super::canary::{self, copy};
use crate::cached::{CachedPod, CachedReplicaSet, CachedRevision, CachedWorkload, event};
use crate::caches::Stores;
use crate::kind::{Kind, RevisionSource};
use crate::subject::WorkloadKey;

/// A workload and what it owns.
pub(crate) struct Snapshot<'a> {
    pub(crate) kind: Kind,
    /// As the watch showed it.
    pub(crate) seen: &'a CachedWorkload,
    /// As a tree.
    pub(crate) object: Value,
    /// Its Pods, by name; those of ReplicaSets by that first. In the canary style those of its canaries follow.
    pub(crate) pods: Vec<&'a CachedPod>,
    /// Its ReplicaSets, by name.
    pub(crate) sets: Vec<&'a CachedReplicaSet>,
    /// Its ControllerRevisions, by name.
    pub(crate) revisions: Vec<&'a CachedRevision>,
    /// The canary Deployment of its template, while it is held in that style.
    pub(crate) canary: Option<copy::Canary<'a>>,
    /// Why its Pods cannot be created.
    pub(crate) create_failure: Option<CreateFailure>,
}

impl<'a> Snapshot<'a> {
    /// Looks at one, if it is there.
    pub(crate) fn of(stores: &'a Stores, workload: &WorkloadKey) -> Option<Self> {
        let seen = stores.workload(workload)?;
        let uid = seen.meta.uid.as_str();
        let sets: Vec<_> = stores.replica_sets.owned_by(uid).collect();
        let object = seen.live();
        let canaries =
            if canary::applies(&object) { stores.canaries(workload) } else { Vec::new() };
        let all_sets = sets.iter().chain(canaries.iter().flat_map(|canary| &canary.sets));
        let pods: Vec<&CachedPod> = match workload.kind.facts().owns {
            RevisionSource::ReplicaSets => {
                all_sets.clone().flat_map(|set| stores.pods.owned_by(&set.meta.uid)).collect()
            }
            RevisionSource::Pods | RevisionSource::Revisions => stores.pods.owned_by(uid).collect(),
        };
        let revisions = stores.revisions.owned_by(uid).collect();
        let refused =
            all_sets.filter(|set| set.pods < set.size).find_map(|set| set.create_failure.clone());
        let create_failure = refused.or_else(|| {
            event::create_failure(uid, pods.iter().map(|it| &it.pod), stores.events.owned_by(uid))
        });
        let canary = canaries.into_iter().find(|it| copy::is_current(&it.seen.meta, &object));
        Some(Self {
            kind: workload.kind,
            seen,
            object,
            pods,
            sets,
            revisions,
            canary,
            create_failure,
        })
    }

    /// The ReplicaSet of that canary Deployment.
    pub(crate) fn canary_set(&self) -> Option<&'a CachedReplicaSet> {
        self.canary.as_ref()?.set()
    }

    /// Its `spec`.
    pub(crate) fn spec(&self) -> &Value {
        &self.object["spec"]
    }

    /// The revisions of its Pods.
    pub(crate) fn ran(&self) -> impl Iterator<Item = &str> {
        self.pods.iter().map(|seen| seen.pod.revision.as_str())
    }
}
