//! The clusters: a client and watch caches for each.
//!
//! A cluster's own namespace is always watched, and another only where a claim or a recent plan names
//! it (`demand`). Where a release is unfinished, Pods are watched and the operator's Lease is polled.
//! Pods are also watched where a service lacks many. RolloutChecks are not watched, so a server without
//! them needs no permission for them.

mod checks;
mod connect;
mod demand;
mod leases;
mod link;
mod lookup;
mod namespace;
mod revisions;
mod rollouts;
mod source;
mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, RwLock, RwLockReadGuard};
use std::time::Duration;

use cluster::Clock;
use kube::Client;
use release::decide::namespace::NamespaceSet;
use release::live::{ClusterCache, FleetCache, NamespaceCache, aliases};
use release::model::Moment;
use release::settings::{ClusterSettings, ReleaseTimings};
use verbs::Session;
use verbs::commands::Commands;

pub(crate) use checks::check_refusal;
pub use connect::ConnectError;
use demand::Demand;
use link::ClusterLink;
pub use rollouts::WatchedCluster;
pub(crate) use rollouts::{ClusterRollouts, Entry, EntryKey, RowSummary, ScopeRollouts};
use rollouts::{RolloutIndex, RolloutSetup};
pub(crate) use source::collection;

const POISONED: &str = "no holder of the lock panics";
/// How long anything waits for the first answer of a cluster.
pub(crate) const WARM_UP: Duration = Duration::from_secs(5);
/// How long a plan waits for the answer to a question.
const PATIENCE: Duration = Duration::from_secs(3);

/// All clusters of a server. Clones share them, and dropping the last one stops the watches.
#[derive(Clone)]
pub struct Fleet {
    shared: Arc<FleetState>,
    links: Arc<Mutex<BTreeMap<String, ClusterLink>>>,
}

/// What the watches write to.
struct FleetState {
    clock: Clock,
    timings: ReleaseTimings,
    caches: RwLock<FleetCache>,
    changes: Mutex<FleetChanges>,
    demand: Mutex<Demand>,
    rollouts: RwLock<RolloutIndex>,
    rollout_changes: tokio::sync::watch::Sender<()>,
}

/// What has changed in the caches.
#[derive(Default)]
pub(crate) struct FleetChanges {
    pub objects: bool,
    /// The workloads whose Pods have changed.
    pub pods_of: BTreeSet<String>,
    /// The releases whose objects have changed, by id, with their service and stage.
    pub releases: BTreeMap<String, (String, String)>,
}

impl Fleet {
    /// A fleet without clusters.
    pub fn new(clock: Clock, timings: ReleaseTimings) -> Self {
        let shared = FleetState {
            clock,
            timings,
            caches: RwLock::default(),
            changes: Mutex::default(),
            demand: Mutex::default(),
            rollouts: RwLock::default(),
            rollout_changes: tokio::sync::watch::Sender::new(()),
        };
        Self { shared: Arc::new(shared), links: Arc::default() }
    }

    /// Starts watching a cluster, or replaces its client.
    pub fn insert(&self, settings: ClusterSettings, client: Client) {
        self.insert_at(settings, client, None);
    }

    /// The same for a cluster whose API server has an address.
    pub fn insert_at(&self, settings: ClusterSettings, client: Client, address: Option<String>) {
        let context = settings.user_context.or(settings.context);
        let ClusterSettings { name, namespace, dc, operator_namespace, watch_namespaces, .. } =
            settings;
        let namespace = namespace.unwrap_or_else(|| client.default_namespace().to_owned());
        let mut links = self.links.lock().expect(POISONED);
        links.remove(&name);
        let mut caches = self.shared.caches.write().expect(POISONED);
        // Rotated credentials keep what is known until the new watches have listed.
        let known = caches
            .remove(&name)
            .filter(|it| it.own.namespace == namespace && it.address == address);
        let context = context.unwrap_or_else(|| name.clone());
        let setup = RolloutSetup {
            own: Some(namespace.clone()),
            further: watch_namespaces,
            operator_namespace: operator_namespace.clone(),
            commands: Commands {
                context: Some(context.clone()).filter(|it| !it.is_empty()),
                ..Commands::default()
            },
            is_known: known.is_some(),
        };
        self.shared.set_up_rollouts(&name, setup);
        let mut cache = known.unwrap_or_else(|| ClusterCache {
            own: NamespaceCache::new(&namespace, self.shared.clock.now().into()),
            ..ClusterCache::default()
        });
        cache.leases.namespace = operator_namespace;
        caches.insert(name.clone(), ClusterCache { context, address, dc, ..cache });
        for alias in aliases(&caches, &name) {
            tracing::warn!(
                cluster = name,
                alias,
                namespace,
                "two clusters have the same API server and namespace; remove one"
            );
        }
        let mut link = ClusterLink::open(&self.shared, &name, client);
        for cache in caches[&name].namespaces() {
            link.watch(&cache.namespace);
        }
        links.insert(name, link);
        drop((caches, links));
        self.meet_demand();
    }

    fn remove(&self, cluster: &str) {
        self.links.lock().expect(POISONED).remove(cluster);
        self.shared.caches.write().expect(POISONED).remove(cluster);
        self.shared.remove_rollouts(cluster);
        self.shared.changes.lock().expect(POISONED).objects = true;
    }

    /// The client of a cluster.
    pub fn client(&self, cluster: &str) -> Option<Client> {
        self.links.lock().expect(POISONED).get(cluster).map(|link| link.client.clone())
    }

    pub(crate) fn session(&self, cluster: &str, namespace: &str) -> Option<Session> {
        let clock = self.shared.clock.clone();
        let mut session = Session::new(self.client(cluster)?, namespace, cluster, clock);
        // Unlike a command, the service writes whole manifests, and keeps their fields.
        session.field_manager = "sluice-release";
        Some(session)
    }

    pub(crate) fn caches(&self) -> RwLockReadGuard<'_, FleetCache> {
        self.shared.caches.read().expect(POISONED)
    }

    /// How many namespaces are watched, in all clusters.
    pub fn namespace_count(&self) -> usize {
        let for_releases = self.caches().values().flat_map(ClusterCache::namespaces).count();
        for_releases + self.further_count()
    }

    pub(crate) fn take_changes(&self) -> FleetChanges {
        std::mem::take(&mut self.shared.changes.lock().expect(POISONED))
    }

    /// Watches Pods in these clusters and namespaces, and no others.
    pub(crate) fn watch_pods(&self, places: &BTreeSet<(&str, &str)>) {
        for (cluster, link) in self.links.lock().expect(POISONED).iter() {
            for (namespace, link) in &link.namespaces {
                let wanted = places.contains(&(cluster.as_str(), namespace.as_str()));
                link.wants_pods.send_if_modified(|old| std::mem::replace(old, wanted) != wanted);
            }
        }
    }

    /// The namespaces whose watches were just started, and have neither answered nor failed yet.
    pub(crate) fn starting(&self) -> NamespaceSet {
        let (now, caches) = (Moment::from(self.shared.clock.now()), self.caches());
        let all = caches.iter().flat_map(|(name, it)| it.namespaces().map(move |it| (name, it)));
        let starting = all.filter(|(_, it)| {
            !it.is_listed() && it.errors.is_empty() && now.since(it.last_answer) < WARM_UP
        });
        starting.map(|(name, it)| (name.clone(), it.namespace.clone())).collect()
    }

    /// Gives clusters that were just added a moment to fill the caches of their own namespaces.
    pub(crate) async fn warm_up(&self) {
        self.wait_until(|starting| {
            let caches = self.caches();
            let is_own = |name: &str, namespace: &str| {
                caches.get(name).is_some_and(|it| it.own.namespace == namespace)
            };
            !starting.iter().any(|(name, namespace)| is_own(name, namespace))
        })
        .await;
    }

    async fn wait_until(&self, is_ready: impl Fn(NamespaceSet) -> bool) {
        let ready = async {
            while !is_ready(self.starting()) {
                tokio::time::sleep(Duration::from_millis(25)).await;
            }
        };
        let _ = tokio::time::timeout(WARM_UP, ready).await;
    }
}

/// Seeds the backoff of a cluster's watches, so that clusters don't retry in step.
fn jitter(cluster: &str) -> u64 {
    cluster.bytes().fold(0, |seed, byte| seed.rotate_left(7) ^ u64::from(byte))
}
