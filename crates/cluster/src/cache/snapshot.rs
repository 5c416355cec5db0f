//! Collects what belongs to a workload: its Pods, revisions and canary Deployments.

use objects::cached::meta::Meta;
use objects::cached::{CachedPod, CachedReplicaSet, event};
use objects::kind::RevisionSource;
use objects::workload::Snapshot;
use objects::workload::canary;
use objects::workload::canary::copy::{self, Canary, copied, is_left};
use objects::{Key, Kind, WorkloadKey};
use serde_json::{Value, json};

use super::Stores;

impl Stores {
    /// A workload and what it owns.
    pub(crate) fn snapshot(&self, workload: &WorkloadKey) -> Option<Snapshot<'_>> {
        let seen = self.workload(workload)?;
        let uid = seen.meta.uid.as_str();
        let sets: Vec<_> = self.replica_sets.owned_by(uid).collect();
        let object = seen.live();
        let canaries = if canary::applies(&object) { self.canaries(workload) } else { Vec::new() };
        let all_sets = sets.iter().chain(canaries.iter().flat_map(|canary| &canary.sets));
        let pods: Vec<&CachedPod> = match workload.kind.facts().owns {
            RevisionSource::ReplicaSets => {
                all_sets.clone().flat_map(|set| self.pods.owned_by(&set.meta.uid)).collect()
            }
            RevisionSource::Pods | RevisionSource::Revisions => self.pods.owned_by(uid).collect(),
        };
        let revisions = self.revisions.owned_by(uid).collect();
        let refused =
            all_sets.filter(|set| set.pods < set.size).find_map(|set| set.create_failure.clone());
        let create_failure = refused.or_else(|| {
            event::create_failure(uid, pods.iter().map(|it| &it.pod), self.events.owned_by(uid))
        });
        let canary = canaries.into_iter().find(|it| copy::is_current(&it.seen.meta, &object));
        Some(Snapshot {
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

    /// The canary Deployments of a workload, except those that only wait for somebody else's finalizer.
    pub(crate) fn canaries(&self, workload: &WorkloadKey) -> Vec<Canary<'_>> {
        let Key { namespace, name } = &workload.key;
        let label = engine::label::value(name);
        let all = self.workloads.of(workload.kind).owned_by(&label);
        all.filter(|seen| seen.meta.namespace == *namespace && is_left(&seen.meta))
            .map(|seen| Canary { seen, sets: self.replica_sets.owned_by(&seen.meta.uid).collect() })
            .collect()
    }

    /// A hidden ReplicaSet that wants Pods though its canary is gone. It may still name that one as its owner.
    pub(crate) fn canary_orphan<'a>(
        &'a self,
        workload: &'a WorkloadKey,
        live: &Value,
    ) -> Option<&'a CachedReplicaSet> {
        let (label, canaries) = (engine::label::value(&workload.key.name), self.canaries(workload));
        self.replica_sets.in_namespace(&workload.key.namespace).find(|set| {
            set.size > 0
                && copied(&set.meta).is_some_and(|it| it == label)
                && canaries.iter().flat_map(|it| &it.sets).all(|it| it.meta.uid != set.meta.uid)
                && !canary::hide::selects(live, &json!(set.meta.labels))
        })
    }

    /// The workload that a canary Deployment copies; `None` for any other Deployment.
    pub(crate) fn copied_by(&self, canary: &Meta) -> Option<WorkloadKey> {
        let key = |name: &str| Key::new(canary.namespace.as_str(), name);
        let labelled = WorkloadKey::new(Kind::Deployment, key(copied(canary)?));
        // The label has only the beginning of a long name.
        let release = canary.owner.as_ref().and_then(|owner| self.releases.get(&key(&owner.name)));
        Some(release.and_then(|release| release.workload.clone()).unwrap_or(labelled))
    }

    /// The workload whose release a change of this one concerns.
    pub(crate) fn released_through(&self, workload: WorkloadKey) -> WorkloadKey {
        self.workload(&workload).and_then(|seen| self.copied_by(&seen.meta)).unwrap_or(workload)
    }
}
