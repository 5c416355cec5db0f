//! One workload with all that is held of it: what its [`Reader`](super::Reader) looks at.

use engine::label::is_of_revision;
use engine::world::CreateFailure;
use resources::rollout::names::POD_TEMPLATE_HASH;
use serde_json::Value;

use super::canary::copy;
use crate::cached::{CachedPod, CachedReplicaSet, CachedRevision, CachedWorkload};
use crate::kind::Kind;
use crate::scheduling::Scheduling;

/// A workload and what it owns.
pub struct Snapshot<'a> {
    pub kind: Kind,
    /// As the watch showed it.
    pub seen: &'a CachedWorkload,
    /// As a tree.
    pub object: Value,
    /// Its Pods, by name; those of ReplicaSets by that first. In the canary style those of its canaries follow.
    pub pods: Vec<&'a CachedPod>,
    /// Its ReplicaSets, by name.
    pub sets: Vec<&'a CachedReplicaSet>,
    /// Its ControllerRevisions, by name.
    pub revisions: Vec<&'a CachedRevision>,
    /// The canary Deployment of its template, while it is held in that style.
    pub canary: Option<copy::Canary<'a>>,
    /// Why its Pods cannot be created.
    pub create_failure: Option<CreateFailure>,
}

impl<'a> Snapshot<'a> {
    /// The ReplicaSet of that canary Deployment.
    pub fn canary_set(&self) -> Option<&'a CachedReplicaSet> {
        self.canary.as_ref()?.set()
    }

    /// Its `spec`.
    pub fn spec(&self) -> &Value {
        &self.object["spec"]
    }

    /// The revisions of its Pods.
    pub fn ran(&self) -> impl Iterator<Item = &str> {
        self.pods.iter().map(|seen| seen.pod.revision.as_str())
    }

    /// What a revision asks of the scheduler, if that revision still exists.
    pub fn scheduling(&self, revision: &str) -> Option<&Scheduling> {
        let named = self.revisions.iter().find(|it| is_of_revision(&it.meta.name, revision));
        named.map(|it| &it.scheduling).or_else(|| {
            let mut sets = self.sets.iter().copied().chain(self.canary_set());
            let set = sets.find(|set| {
                set.meta.labels.get(POD_TEMPLATE_HASH).is_some_and(|it| it == revision)
            });
            set.map(|set| &set.scheduling)
        })
    }
}
