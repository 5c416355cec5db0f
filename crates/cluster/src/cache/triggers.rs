//! Maps a change of each watched kind to the subjects that need a reconcile.

use std::collections::BTreeMap;

use objects::cached::meta::{Meta, Owner};
use objects::cached::{
    CachedBudget, CachedEvent, CachedPod, CachedReplicaSet, CachedRevision, CachedWorkload,
};
use objects::key::Key;
use objects::kind::{Kind, RevisionSource};
use objects::source::Source;
use objects::subject::{Front, Subject, WorkloadKey};
use objects::workload::canary::copy::copied;
use resources::rollout::{BatchRelease, Rollout};
use resources::statefulset_rollout::StatefulsetRollout;
use serde_json::Value;

use crate::cache::resource::{Resource, Served};
use crate::cache::table::{Row, RowChange, Table};
use crate::cache::{Stores, Trigger};

/// Subjects to be woken.
pub(crate) type Woken = BTreeMap<Subject, Trigger>;

/// A kind with a table among the caches.
pub(crate) trait Cached: Row {
    /// Selects the table when several have the same row type.
    type StoreKey: Copy + Send + 'static;

    /// The API endpoint to list and watch.
    fn source(store_key: Self::StoreKey) -> Source;

    fn table(stores: &Stores, store_key: Self::StoreKey) -> &Table<Self>;

    fn table_mut(stores: &mut Stores, store_key: Self::StoreKey) -> &mut Table<Self>;

    /// Updates the indexes and collects the affected subjects, after the table has stored the
    /// change.
    fn on_change(
        stores: &mut Stores,
        store_key: Self::StoreKey,
        change: &RowChange<Self>,
        woken: &mut Woken,
    );

    /// Called before the row is stored, to share what other rows have too.
    fn compact(&mut self, _stores: &mut Stores) {}

    /// Called after a full list.
    fn listed(_stores: &mut Stores) {}

    /// Called when the kind is installed, removed, or served in another version.
    fn served_changed(_stores: &Stores, _store_key: Self::StoreKey, _woken: &mut Woken) {}
}

/// Implements the table accessors and `source` for a row type that has a single table.
macro_rules! table {
    ($name:ident, $source:expr) => {
        type StoreKey = ();

        fn source((): ()) -> Source {
            $source
        }

        fn table(stores: &Stores, (): ()) -> &Table<Self> {
            &stores.$name
        }

        fn table_mut(stores: &mut Stores, (): ()) -> &mut Table<Self> {
            &mut stores.$name
        }
    };
}

impl<T: Served> Row for Resource<T> {
    fn key(&self) -> Key {
        self.meta.key()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        self == other
    }
}

impl Cached for Resource<StatefulsetRollout> {
    table!(statefulset_rollouts, StatefulsetRollout::SOURCE);

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        resource(stores, change, woken);
        if change.new.is_none() {
            stores.prune_readings();
        }
    }

    fn listed(stores: &mut Stores) {
        stores.written.statefulset_rollouts.clear();
    }
}

impl Cached for Resource<Rollout> {
    table!(rollouts, Rollout::SOURCE);

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        resource(stores, change, woken);
        let rollout = change.new.as_ref().and_then(|new| new.object.as_deref().ok());
        stores.networks.note(&change.key, rollout, woken);
        if change.new.is_none() {
            stores.prune_readings();
        }
        stores.wake_traffic_routings_of(&change.key, woken);
        // Its BatchRelease may be waiting to remove the last Pod behind that Service.
        let [was, is] = [&change.old, &change.new].map(|it| {
            let status = it.as_ref().and_then(|it| it.object.as_ref().ok()?.status.as_ref());
            status.is_some_and(|status| status.has_canary_service())
        });
        if was && !is {
            let release = Subject::new(Front::BatchRelease, change.key.clone());
            woken.entry(release).or_insert(Trigger::Event);
        }
    }

    fn listed(stores: &mut Stores) {
        stores.written.rollouts.clear();
    }
}

impl Cached for Resource<BatchRelease> {
    table!(releases, BatchRelease::SOURCE);

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        resource(stores, change, woken);
        // The owning Rollout follows its progress.
        woken.entry(Subject::new(Front::Rollout, change.key.clone())).or_insert(Trigger::Event);
    }

    fn listed(stores: &mut Stores) {
        stores.written.releases.clear();
    }
}

/// Wakes a changed resource and, if its desired state changed, the subjects that share its old or
/// new workload.
fn resource<T: Served>(stores: &mut Stores, change: &RowChange<Resource<T>>, woken: &mut Woken)
where
    Resource<T>: Cached<StoreKey = ()>,
{
    let subject = Subject::new(T::FRONT, change.key.clone());
    let (old, new) = (change.old.as_deref(), change.new.as_deref());
    let changed = match (old, new) {
        (Some(old), Some(new)) => new.desired_state_differs(old),
        _ => true,
    };
    woken.insert(subject.clone(), if changed { Trigger::Changed } else { Trigger::Event });
    stores.forget_written::<T>(&change.key);
    if T::FRONT != Front::BatchRelease {
        stores.note_rollout_check(&subject, new.map(|it| &it.meta));
    }
    match (old, new) {
        (_, None) => stores.placement_changes.forget(&subject),
        (Some(old), Some(new)) if old.rules != new.rules => stores.note_rules_change(&subject),
        _ => {}
    }
    if !changed {
        return;
    }
    if let Some(group) = old.and_then(|old| old.rules.0.group.as_deref()) {
        // It may have left with the turn.
        stores.wake_group(&change.key.namespace, group, woken);
    }
    if let Some(workload) = old.and_then(|old| old.workload.as_ref()) {
        stores.unindex(workload, &subject);
        // Others may be waiting to claim that workload.
        stores.wake_naming(workload, woken);
    }
    if let Some(workload) = new.and_then(|new| new.workload.as_ref()) {
        stores.index(workload.clone(), subject);
        stores.wake_naming(workload, woken);
    }
}

fn same_version(one: &Meta, other: &Meta) -> bool {
    one.uid == other.uid && one.resource_version == other.resource_version
}

impl Row for CachedWorkload {
    fn key(&self) -> Key {
        self.meta.key()
    }

    /// Only canary Deployments are indexed, and by their label: unlike their owner, it survives a restore.
    fn owner(&self) -> Option<&str> {
        copied(&self.meta)
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        same_version(&self.meta, &other.meta)
    }
}

impl Cached for CachedWorkload {
    type StoreKey = Kind;

    fn source(kind: Kind) -> Source {
        kind.facts().source
    }

    fn table(stores: &Stores, kind: Kind) -> &Table<Self> {
        stores.workloads.of(kind)
    }

    fn table_mut(stores: &mut Stores, kind: Kind) -> &mut Table<Self> {
        stores.workloads.of_mut(kind)
    }

    fn on_change(stores: &mut Stores, kind: Kind, change: &RowChange<Self>, woken: &mut Woken) {
        stores.wake_naming(&WorkloadKey::new(kind, change.key.clone()), woken);
        for seen in [&change.old, &change.new].into_iter().flatten() {
            if let Some(workload) = stores.copied_by(&seen.meta) {
                stores.wake_naming(&workload, woken);
            }
        }
        if kind == Kind::AdvancedStatefulSet && (change.old.is_none() || change.new.is_none()) {
            // Its Pod names collide with those of a native StatefulSet of the same name.
            stores.wake_naming(&WorkloadKey::new(Kind::StatefulSet, change.key.clone()), woken);
        }
    }

    fn served_changed(stores: &Stores, kind: Kind, woken: &mut Woken) {
        stores.wake_naming_any(kind, woken);
    }
}

/// Whether the owner is a workload of a kind that owns such objects.
fn belongs_to(owner: Option<&Owner>, owns: RevisionSource) -> bool {
    owner.and_then(Owner::workload_kind).is_some_and(|kind| kind.facts().owns == owns)
}

/// Wakes the subjects of the workloads that own these objects.
fn wake_for_owners<'a>(stores: &Stores, metas: impl Iterator<Item = &'a Meta>, woken: &mut Woken) {
    for meta in metas {
        let owner = meta.owner.as_ref();
        if let Some(workload) = owner.and_then(|owner| owner.workload(&meta.namespace)) {
            stores.wake_naming(&stores.released_through(workload), woken);
        }
    }
}

impl Row for CachedReplicaSet {
    fn key(&self) -> Key {
        self.meta.key()
    }

    fn owner(&self) -> Option<&str> {
        self.meta.owner.as_ref().map(|owner| owner.uid.as_str())
    }

    fn kept(&self) -> bool {
        belongs_to(self.meta.owner.as_ref(), RevisionSource::ReplicaSets)
            || copied(&self.meta).is_some()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        same_version(&self.meta, &other.meta)
    }
}

impl Cached for CachedReplicaSet {
    table!(replica_sets, CachedReplicaSet::SOURCE);

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        let both = [&change.old, &change.new].into_iter().flatten();
        for workload in both.clone().filter_map(|set| stores.copied_by(&set.meta)) {
            stores.wake_naming(&workload, woken);
        }
        wake_for_owners(stores, both.map(|set| &set.meta), woken);
    }
}

impl Row for CachedRevision {
    fn key(&self) -> Key {
        self.meta.key()
    }

    fn owner(&self) -> Option<&str> {
        self.meta.owner.as_ref().map(|owner| owner.uid.as_str())
    }

    fn kept(&self) -> bool {
        self.meta.owner.as_ref().and_then(Owner::workload_kind).is_some()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        same_version(&self.meta, &other.meta)
    }
}

impl Cached for CachedRevision {
    table!(revisions, CachedRevision::SOURCE);

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        let both = [&change.old, &change.new].into_iter().flatten();
        wake_for_owners(stores, both.map(|revision| &revision.meta), woken);
        if let Some(new) = &change.new {
            stores.drop_idle_templates(&new.meta);
        }
    }
}

impl Row for CachedPod {
    fn key(&self) -> Key {
        self.key.clone()
    }

    fn owner(&self) -> Option<&str> {
        self.owner.as_ref().map(|owner| owner.uid.as_str())
    }

    fn kept(&self) -> bool {
        self.owner.as_ref().is_some_and(|owner| {
            let kind = owner.workload_kind();
            (owner.kind == "ReplicaSet" && owner.api_version == "apps/v1")
                || kind.is_some_and(|kind| kind.facts().owns != RevisionSource::ReplicaSets)
        })
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        CachedPod::is_equivalent(self, other)
    }
}

impl Cached for CachedPod {
    table!(pods, CachedPod::SOURCE);

    fn compact(&mut self, stores: &mut Stores) {
        stores.label_pool.share(&mut self.labels);
    }

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        for pod in [&change.old, &change.new].into_iter().flatten() {
            if let Some(workload) = stores.workload_of(pod) {
                stores.wake_for_pods(&workload, woken);
                for subject in stores.subjects_for_workload(&workload) {
                    stores.wake_traffic_routings_of(&subject.key, woken);
                }
            }
        }
        stores.networks.wake_for_pod(change, woken);
        let pod = change.new.as_ref().or(change.old.as_ref());
        if let Some(workload) = pod.and_then(|pod| stores.workload_of(pod)) {
            stores.note_pod_change(&workload, change);
        }
    }
}

impl Row for CachedBudget {
    fn key(&self) -> Key {
        self.meta.key()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        self.meta.uid == other.meta.uid
            && self.selector == other.selector
            && self.budget == other.budget
    }
}

impl Cached for CachedBudget {
    table!(budgets, CachedBudget::SOURCE);

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        let selects = |labels: &Value| {
            [&change.old, &change.new].into_iter().flatten().any(|budget| budget.selects(labels))
        };
        stores.networks.wake_for_budget(change, woken);
        let namespace = &change.key.namespace;
        for rollout in stores.statefulset_rollouts.in_namespace(namespace) {
            let live = rollout.workload.as_ref().and_then(|it| stores.template_labels(it));
            if selects(rollout.template_labels()) || live.is_some_and(selects) {
                woken.entry(rollout.subject()).or_insert(Trigger::Event);
            }
        }
        for release in stores.releases.in_namespace(namespace) {
            let live = release.workload.as_ref().and_then(|it| stores.template_labels(it));
            if live.is_some_and(selects) {
                woken.entry(release.subject()).or_insert(Trigger::Event);
            }
        }
    }
}

impl Row for CachedEvent {
    fn key(&self) -> Key {
        self.key.clone()
    }

    fn owner(&self) -> Option<&str> {
        Some(&self.object.uid)
    }

    fn kept(&self) -> bool {
        self.is_cause()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        self == other
    }
}

impl Cached for CachedEvent {
    table!(events, CachedEvent::SOURCE);

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        let Some(event) = &change.new else { return };
        let namespace = change.key.namespace.as_str();
        let workload = event.object.workload(namespace).or_else(|| {
            let pod = stores.pods.get(&Key::new(namespace, event.object.name.as_str()));
            stores.workload_of(pod.filter(|it| it.pod.ready_since.is_none())?)
        });
        if let Some(workload) = workload {
            stores.wake_for_pods(&workload, woken);
        }
    }
}

impl Stores {
    /// The workload that a Pod belongs to, directly or through a ReplicaSet.
    pub(crate) fn workload_of(&self, pod: &CachedPod) -> Option<WorkloadKey> {
        let (owner, namespace) = (pod.owner.as_ref()?, pod.key.namespace.as_str());
        owner.workload(namespace).or_else(|| {
            let set = self.replica_sets.get(&Key::new(namespace, owner.name.as_str()))?;
            Some(self.released_through(set.meta.owner.as_ref()?.workload(namespace)?))
        })
    }

    /// The labels of a workload's Pod template, as it stands.
    pub(crate) fn template_labels(&self, workload: &WorkloadKey) -> Option<&Value> {
        self.workload(workload).map(|seen| seen.spec.template_labels())
    }
}
