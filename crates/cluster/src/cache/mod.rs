//! The caches: one ordered table per kind, fed by watches and read by `observe`.
//!
//! After a change is stored, the wake callback is called for each subject that it affects.

pub mod resource;
pub(crate) mod network;
pub(crate) mod triggers;
pub(crate) mod table;
pub(crate) mod nodes;
pub(crate) mod rollout_checks;
pub(crate) mod traffic_routings;
pub mod written;
mod owner;
pub mod pending;
pub mod placement;
pub mod readings;
pub(crate) mod group;
mod scripts;
mod snapshot;

mod templates;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use engine::action::Victim;
use engine::world::Uid;
use futures::FutureExt;
use futures::future::BoxFuture;
use kube::Client;
use objects::cached::meta::Meta;
use objects::cached::{
    CachedBudget, CachedEvent, CachedPod, CachedReplicaSet, CachedRevision, CachedWorkload,
};
use objects::key::Key;
use objects::kind::Kind;
use objects::labels::LabelPool;
use objects::subject::{Front, Subject, WorkloadKey};
use resources::rollout::{BatchRelease, Rollout};
use resources::statefulset_rollout::StatefulsetRollout;

use crate::cache::network::Networks;
use crate::cache::nodes::Nodes;
use crate::cache::pending::PendingWrites;
use crate::cache::placement::PlacementChanges;
use crate::cache::readings::Readings;
use crate::cache::resource::{Resource, Served};
use crate::cache::rollout_checks::RolloutChecks;
use crate::cache::table::Table;
use crate::cache::traffic_routings::TrafficRoutings;
use crate::cache::triggers::{Cached, Woken};
use crate::cache::written::PendingStatuses;
use crate::watch::{self, WatchUpdate};

/// Why a subject needs a reconcile.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trigger {
    /// A related object or its own status has changed.
    Event,
    /// Its desired state has changed, so it is reconciled at once.
    Changed,
}

/// The callback that requests a reconcile. It must not call back into [`Caches`].
pub type WakeFn = Box<dyn Fn(&Subject, Trigger) + Send + Sync>;

/// The tables, shared by watches and loop.
pub struct Caches {
    stores: Mutex<Stores>,
    wakes: WakeFn,
}

/// The data behind the lock of [`Caches`].
#[derive(Default)]
pub(crate) struct Stores {
    pub(crate) statefulset_rollouts: Table<Resource<StatefulsetRollout>>,
    pub(crate) rollouts: Table<Resource<Rollout>>,
    pub(crate) releases: Table<Resource<BatchRelease>>,
    pub(crate) workloads: Workloads,
    pub(crate) replica_sets: Table<CachedReplicaSet>,
    pub(crate) revisions: Table<CachedRevision>,
    pub(crate) pods: Table<CachedPod>,
    pub(crate) budgets: Table<CachedBudget>,
    /// Indexed by the object that they are about.
    pub(crate) events: Table<CachedEvent>,
    pub(crate) nodes: Nodes,
    pub(crate) rollout_checks: RolloutChecks,
    pub(crate) networks: Networks,
    pub(crate) traffic_routings: TrafficRoutings,
    script_runs: scripts::ScriptRuns,
    /// The labels that Pods, and Nodes, have in common.
    pub(crate) label_pool: LabelPool,
    pub(crate) placement_changes: PlacementChanges,
    /// The subjects that refer to each workload.
    by_workload: BTreeMap<WorkloadKey, BTreeSet<Subject>>,
    /// Statuses that we wrote ourselves and that the watch has not yet shown, by front.
    pub(crate) written: PendingStatuses,
    /// Facts from outside the cluster.
    pub(crate) readings: Readings,
    /// Whether the subjects have been woken for the first time.
    awake: bool,
}

/// The workloads, a table for each kind.
#[derive(Default)]
pub(crate) struct Workloads([Table<CachedWorkload>; Kind::ALL.len()]);

impl Workloads {
    pub(crate) fn of(&self, kind: Kind) -> &Table<CachedWorkload> {
        &self.0[kind as usize]
    }

    pub(crate) fn of_mut(&mut self, kind: Kind) -> &mut Table<CachedWorkload> {
        &mut self.0[kind as usize]
    }
}

/// Evaluates an expression for each table in a fixed order, binding its row type and store key.
macro_rules! each_table {
    ($seen:ident, $store_key:ident => $what:expr) => {{
        let mut all = Vec::new();
        each_table!(all, $seen, $store_key => $what;
            Resource<StatefulsetRollout>, Resource<Rollout>, Resource<BatchRelease>);
        for $store_key in Kind::ALL {
            type $seen = CachedWorkload;
            all.push($what);
        }
        each_table!(all, $seen, $store_key => $what; CachedReplicaSet, CachedRevision, CachedPod, CachedBudget);
        all
    }};
    ($all:ident, $seen:ident, $store_key:ident => $what:expr; $($type:ty),*) => {
        $({
            type $seen = $type;
            let $store_key = ();
            $all.push($what);
        })*
    };
}

impl Caches {
    /// Creates empty caches. `wakes` is first called when all kinds have been listed, once for
    /// every subject, and then for each subject that a change affects.
    pub fn new(wakes: WakeFn) -> Arc<Self> {
        Arc::new(Self { stores: Mutex::default(), wakes })
    }

    /// The watches that feed the tables, in a fixed order; each runs until dropped. `namespace` is
    /// `None` for all; `seed` seeds their backoff jitter.
    pub fn watches(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> Vec<(&'static str, BoxFuture<'static, ()>)> {
        let mut seed = seed;
        each_table!(K, store_key => {
            seed = seed.wrapping_add(1);
            self.feed::<K>(store_key, client, namespace, seed)
        })
    }

    /// The watch of warning Events. They only add detail to messages, so the caches are ready without it.
    pub fn watch_events(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> BoxFuture<'static, ()> {
        self.feed::<CachedEvent>((), client, namespace, seed).1
    }

    fn feed<K: Cached>(
        self: &Arc<Self>,
        store_key: K::StoreKey,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> (&'static str, BoxFuture<'static, ()>) {
        let (caches, client) = (Arc::clone(self), client.clone());
        let namespace = namespace.map(str::to_owned);
        let source = K::source(store_key);
        let on_update = move |seen: WatchUpdate<K>| caches.apply(store_key, seen);
        (source.title, watch::watch(client, source, namespace, seed, on_update).boxed())
    }

    /// Stores a watch update and wakes the affected subjects.
    fn apply<K: Cached>(&self, store_key: K::StoreKey, mut seen: WatchUpdate<K>) {
        self.change(|stores, woken| {
            let all = matches!(seen, WatchUpdate::All(..));
            match &mut seen {
                WatchUpdate::All(rows, _) => rows.iter_mut().for_each(|row| row.compact(stores)),
                WatchUpdate::Applied(row) => row.compact(stores),
                _ => {}
            }
            let table = K::table_mut(stores, store_key);
            let served = table.served();
            let changes = table.apply(seen);
            let served_changed = table.served() != served;
            if all {
                K::listed(stores);
            }
            for change in &changes {
                K::on_change(stores, store_key, change, woken);
            }
            if served_changed {
                K::served_changed(stores, store_key, woken);
            }
        });
    }

    /// Makes a change, and wakes the subjects that it collects and the others of their groups.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Stores, &mut Woken)) {
        let woken = {
            let (mut stores, mut woken) = (self.lock(), Woken::new());
            change(&mut stores, &mut woken);
            stores.wake_groups(&mut woken);
            if !stores.awake {
                stores.awake = stores.waiting_for().is_empty();
                woken.clear();
                if stores.awake {
                    stores.drop_all_idle_templates();
                    woken = stores.subjects().map(|subject| (subject, Trigger::Changed)).collect();
                }
            }
            woken
        };
        for (subject, why) in woken {
            (self.wakes)(&subject, why);
        }
    }

    /// Whether every kind has been listed, so that a cache miss means the object does not exist.
    pub fn ready(&self) -> bool {
        let stores = self.lock();
        stores.awake || stores.waiting_for().is_empty()
    }

    /// The kinds that have not been listed yet, each with its last error.
    pub fn waiting_for(&self) -> Vec<String> {
        self.lock().waiting_for()
    }

    /// The kinds whose watch is failing, with the error. Their tables may be stale.
    pub fn broken(&self) -> BTreeMap<&'static str, String> {
        let stores = self.lock();
        let all = each_table!(K, store_key => {
            let broken = K::table(&stores, store_key).broken();
            (K::source(store_key).title, broken.map(str::to_owned))
        });
        all.into_iter().filter_map(|(kind, why)| Some((kind, why?))).collect()
    }

    /// All subjects, in order.
    pub fn subjects(&self) -> Vec<Subject> {
        self.lock().subjects().collect()
    }

    /// Whether the subject still has this UID and generation and is not being deleted. Checked
    /// before every disruption, so that a pause stops a batch midway.
    pub fn is_unchanged(&self, subject: &Subject, uid: &Uid, generation: i64) -> bool {
        self.lock().meta(subject).is_some_and(|meta| {
            meta.uid == uid.0 && meta.generation == generation && meta.deletion_timestamp.is_none()
        })
    }

    /// The same check for a Rollout or BatchRelease, whose annotations are part of the desired
    /// state.
    pub fn is_unchanged_with_annotations(&self, subject: &Subject, seen: &Meta) -> bool {
        self.lock().meta(subject).is_some_and(|meta| {
            (&meta.uid, meta.generation, &meta.annotations, meta.deletion_timestamp)
                == (&seen.uid, seen.generation, &seen.annotations, seen.deletion_timestamp)
        })
    }

    /// Whether the Rollout that owns this BatchRelease is paused. Checked before every disruption,
    /// so that a pause takes effect before it is copied to the BatchRelease.
    pub fn is_paused_by_rollout(&self, key: &Key) -> bool {
        let stores = self.lock();
        stores.releases.get(key).is_some_and(|release| stores.is_paused_by_rollout(release))
    }

    /// Whether this Pod is terminating, or another has taken its name.
    pub(crate) fn has_left(&self, namespace: &str, pod: &Victim) -> bool {
        let stores = self.lock();
        let seen = stores.pods.get(&Key::new(namespace, pod.name.as_str()));
        seen.is_some_and(|seen| seen.pod.uid != pod.uid || seen.pod.deletion.is_some())
    }

    /// Whether a budget's controller has yet to note that this evicted Pod is terminating.
    pub(crate) fn is_eviction_unconfirmed(&self, namespace: &str, pod: &Victim) -> bool {
        let stores = self.lock();
        let seen = stores.pods.get(&Key::new(namespace, pod.name.as_str()));
        // While the watch of Pods lags, that of budgets may too.
        let lags = seen.is_some_and(|it| it.pod.uid == pod.uid && it.pod.deletion.is_none());
        stores.budgets.in_namespace(namespace).any(|it| lags || it.disrupted.contains(&pod.name))
    }

    /// Whether the workload's controller has seen this generation.
    pub(crate) fn is_observed(&self, workload: &WorkloadKey, generation: i64) -> bool {
        self.lock().workload(workload).is_some_and(|it| it.status.observed_generation >= generation)
    }

    /// Remembers a status that we wrote until the watch shows it. Deciding on the older one would
    /// repeat a step.
    pub(crate) fn wrote<T: Served>(
        &self,
        key: &Key,
        uid: &Uid,
        resource_version: &str,
        status: T::Status,
    ) where
        Resource<T>: Cached<StoreKey = ()>,
    {
        let mut stores = self.lock();
        T::written(&mut stores.written).put(key, uid, resource_version, status);
        stores.forget_written::<T>(key);
    }

    /// Removes the writes that the tables now show from `unseen`.
    pub fn prune_pending(&self, unseen: &mut PendingWrites) {
        let stores = self.lock();
        unseen.forget(|kind, version| {
            let all = each_table!(K, store_key => {
                K::source(store_key).title == kind && K::table(&stores, store_key).shows(version)
            });
            all.into_iter().any(|shown| shown)
                || stores.networks.shows(kind, version)
                || stores.traffic_routings.shows(kind, version)
        });
    }

    /// Asks for a reconcile. The stores must not be locked.
    pub(crate) fn wake(&self, subject: &Subject) {
        (self.wakes)(subject, Trigger::Event);
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Stores> {
        // Ignore poisoning: the tables are consistent after every single change.
        self.stores.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Stores {
    pub(crate) fn waiting_for(&self) -> Vec<String> {
        let all = each_table!(K, store_key => {
            let table = K::table(self, store_key);
            (K::source(store_key).title, table.listed(), table.broken())
        });
        let missing = all.into_iter().filter(|(_, listed, _)| !listed);
        missing
            .map(|(kind, _, why)| match why {
                Some(why) => format!("{kind} ({why})"),
                None => kind.to_owned(),
            })
            .chain(self.nodes.awaited.then(|| "nodes".to_owned()))
            .collect()
    }

    fn subjects(&self) -> impl Iterator<Item = Subject> + use<'_> {
        let subject = |front| move |key: &Key| Subject::new(front, key.clone());
        let first = self.statefulset_rollouts.keys().map(subject(Front::StatefulsetRollout));
        let second = self.rollouts.keys().map(subject(Front::Rollout));
        let third = self.releases.keys().map(subject(Front::BatchRelease));
        let fourth = self.traffic_routings.table.keys().map(subject(Front::TrafficRouting));
        first.chain(second).chain(third).chain(fourth)
    }

    /// The metadata of a subject, if it is there.
    fn meta(&self, subject: &Subject) -> Option<&Meta> {
        let key = &subject.key;
        match subject.front {
            Front::StatefulsetRollout => self.statefulset_rollouts.get(key).map(|it| &it.meta),
            Front::Rollout => self.rollouts.get(key).map(|it| &it.meta),
            Front::BatchRelease => self.releases.get(key).map(|it| &it.meta),
            Front::TrafficRouting => self.traffic_routings.table.get(key).map(|it| &it.meta),
        }
    }

    pub(crate) fn forget_written<T: Served>(&mut self, key: &Key)
    where
        Resource<T>: Cached<StoreKey = ()>,
    {
        let meta = <Resource<T> as Cached>::table(self, ()).get(key).map(|seen| seen.meta.clone());
        T::written(&mut self.written).forget(key, meta.as_ref());
    }

    /// A workload, if it is there.
    pub(crate) fn workload(&self, workload: &WorkloadKey) -> Option<&CachedWorkload> {
        self.workloads.of(workload.kind).get(&workload.key)
    }

    /// Path of a workload in the API, in the version that its kind was found in.
    pub(crate) fn path(&self, workload: &WorkloadKey) -> String {
        let source = workload.kind.facts().source;
        let served = self.workloads.of(workload.kind).served();
        let served = served.or(source.served.first().copied()).unwrap_or_default();
        let Key { namespace, name } = &workload.key;
        format!("{}/{name}", source.collection(served, Some(namespace)))
    }

    /// The subjects that refer to a workload, in order.
    pub(crate) fn subjects_for_workload(
        &self,
        workload: &WorkloadKey,
    ) -> impl Iterator<Item = &Subject> + use<'_> {
        self.by_workload.get(workload).into_iter().flatten()
    }

    /// The resources of one front that name a workload, in order.
    pub(crate) fn named_by<T: Served>(
        &self,
        workload: &WorkloadKey,
    ) -> impl Iterator<Item = &Resource<T>> + use<'_, T>
    where
        Resource<T>: Cached<StoreKey = ()>,
    {
        let table = <Resource<T> as Cached>::table(self, ());
        let named =
            self.subjects_for_workload(workload).filter(|subject| subject.front == T::FRONT);
        named.filter_map(|subject| table.get(&subject.key))
    }

    /// Adds a subject to the workload index.
    pub(crate) fn index(&mut self, workload: WorkloadKey, subject: Subject) {
        self.by_workload.entry(workload).or_default().insert(subject);
    }

    /// Removes a subject from the workload index.
    pub(crate) fn unindex(&mut self, workload: &WorkloadKey, subject: &Subject) {
        if let Some(naming) = self.by_workload.get_mut(workload) {
            naming.remove(subject);
            if naming.is_empty() {
                self.by_workload.remove(workload);
            }
        }
    }

    /// Wakes the subjects that refer to a workload.
    pub(crate) fn wake_naming(&self, workload: &WorkloadKey, woken: &mut Woken) {
        for subject in self.subjects_for_workload(workload) {
            woken.entry(subject.clone()).or_insert(Trigger::Event);
        }
    }

    /// Wakes the subjects that refer to any workload of a kind.
    pub(crate) fn wake_naming_any(&self, kind: Kind, woken: &mut Woken) {
        for workload in self.by_workload.keys().filter(|workload| workload.kind == kind) {
            self.wake_naming(workload, woken);
        }
    }

    /// Wakes the subjects that react to every change of the workload's Pods.
    pub(crate) fn wake_for_pods(&self, workload: &WorkloadKey, woken: &mut Woken) {
        for subject in self.subjects_for_workload(workload).filter(|it| it.front != Front::Rollout)
        {
            woken.entry(subject.clone()).or_insert(Trigger::Event);
        }
    }
}
