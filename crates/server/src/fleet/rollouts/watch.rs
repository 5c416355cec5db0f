//! Runs the watches that only the index of rollouts needs, and notices a silent operator.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cluster::watch::{WatchUpdate, watch};
use futures::future::join;
use kube::Client;
use objects::cached::CachedPod;
use objects::source::Source;
use release::decide::operator::absence;
use release::model::Moment;
use tokio::sync::watch::Receiver;
use tracing::Instrument;
use verbs::operator::OperatorLeases;

use super::{ClusterRollouts, Feed, Scope, Seen};
use crate::fleet::link::Task;
use crate::fleet::{FleetState, POISONED, jitter};

#[derive(Clone)]
pub(in crate::fleet) struct RolloutWatcher {
    pub fleet: Arc<FleetState>,
    pub cluster: String,
    pub client: Client,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Wanted {
    Feed(Scope, Feed),
    /// Of a namespace. They only say when to read a rollout again.
    Pods(String),
}

impl RolloutWatcher {
    /// The watches start over whenever the cluster's probe finds them `stale`.
    pub(in crate::fleet) async fn run(self, stale: Receiver<()>) {
        join(self.keep_watches(stale), self.follow_operators()).await;
    }

    fn read<T>(&self, read: impl FnOnce(&ClusterRollouts) -> T) -> Option<T> {
        self.fleet.rollouts.read().expect(POISONED).clusters.get(&self.cluster).map(read)
    }

    async fn keep_watches(&self, mut stale: Receiver<()>) {
        let mut running = BTreeMap::new();
        while let Some((wanted, wake)) = self.read(|it| (wanted(it), Arc::clone(&it.wake))) {
            running.retain(|it, _| wanted.contains(it));
            for it in wanted {
                running.entry(it.clone()).or_insert_with(|| Task::spawn(self.clone().watch(it)));
            }
            tokio::select! {
                biased;
                Ok(()) = stale.changed() => running.clear(),
                () = wake.notified() => {}
                // Nothing announces that Pods or a kind of workload are no longer wanted.
                () = tokio::time::sleep(self.fleet.timings.silent_after) => {}
            }
        }
    }

    async fn watch(self, wanted: Wanted) {
        let (source, scope) = match &wanted {
            Wanted::Feed(scope, feed) => (feed.source(), scope.clone()),
            Wanted::Pods(namespace) => {
                (Source { metadata_only: true, ..CachedPod::SOURCE }, Some(namespace.clone()))
            }
        };
        let span = tracing::warn_span!("watch", cluster = self.cluster, namespace = scope);
        let on_update = |update: WatchUpdate<Seen>| match &wanted {
            Wanted::Feed(scope, feed) => {
                self.fleet.feed_rollouts(&self.cluster, scope, *feed, update);
            }
            Wanted::Pods(namespace) => self.touch_pod(namespace, update),
        };
        let client = self.client.clone();
        watch(client, source, scope, jitter(&self.cluster), on_update).instrument(span).await;
    }

    fn touch_pod(&self, namespace: &str, update: WatchUpdate<Seen>) {
        let pod = match update {
            WatchUpdate::All(..) => None,
            WatchUpdate::Applied(pod) | WatchUpdate::Deleted(pod) => Some(pod.name),
            WatchUpdate::Served(_) | WatchUpdate::Broken { .. } | WatchUpdate::Open => return,
        };
        self.fleet.update_rollouts(&self.cluster, |cluster| {
            if let Some(scope) = cluster.scope_of_mut(namespace) {
                scope.touch_pod(namespace, pod.as_deref());
            }
        });
    }

    async fn follow_operators(&self) {
        loop {
            tokio::time::sleep(self.fleet.timings.lease_read_interval()).await;
            let Some((launched, plain)) = self.read(moving) else { return };
            let mut unattended = self.absent_for_releases(launched);
            unattended.extend(self.silent_by_lease(plain).await);
            self.fleet.update_rollouts(&self.cluster, |cluster| {
                // The first sight of an absence is the best guess at its start.
                for (namespace, since) in &mut unattended {
                    *since = cluster.unattended.get(namespace).map_or(*since, |it| *it.min(since));
                }
                if cluster.error.is_none() && cluster.unattended != unattended {
                    cluster.unattended = unattended;
                    cluster.touch();
                }
            });
        }
    }

    /// The driver reads these Leases already.
    fn absent_for_releases(&self, namespaces: BTreeSet<String>) -> BTreeMap<String, Moment> {
        let (caches, now) =
            (self.fleet.caches.read().expect(POISONED), self.fleet.clock.now().into());
        let is_absent = |namespace: &String| {
            let cache = caches.get(&self.cluster);
            cache.is_some_and(|it| absence(it, namespace, &self.fleet.timings, now).is_some())
        };
        namespaces.into_iter().filter(is_absent).map(|namespace| (namespace, now)).collect()
    }

    async fn silent_by_lease(&self, namespaces: BTreeSet<String>) -> BTreeMap<String, Moment> {
        let session = namespaces.first().and_then(|namespace| {
            self.fleet.command_session(&self.cluster, self.client.clone(), namespace)
        });
        let Some(session) = session else { return BTreeMap::new() };
        let served = Vec::from_iter(namespaces.iter().map(String::as_str));
        let leases = OperatorLeases::read_for(&session, &served).await;
        let since = |namespace: &str| leases.silence(namespace)?.silent_since.map(Moment::from);
        namespaces.into_iter().filter_map(|it| since(&it).map(|since| (it, since))).collect()
    }
}

fn wanted(cluster: &ClusterRollouts) -> BTreeSet<Wanted> {
    let mut wanted = BTreeSet::new();
    for (scope, it) in cluster.scopes() {
        let feeds = it.feeds().filter(|(feed, _)| !(it.is_shared && feed.is_shared()));
        wanted.extend(feeds.map(|(feed, _)| Wanted::Feed(scope.clone(), feed)));
        let followed = it.entries.iter().filter(|(_, entry)| entry.followed.is_some());
        wanted.extend(followed.map(|((namespace, ..), _)| Wanted::Pods(namespace.clone())));
    }
    wanted
}

/// The namespaces where releases wait for an operator, and those where other rollouts do.
fn moving(cluster: &ClusterRollouts) -> (BTreeSet<String>, BTreeSet<String>) {
    let (mut launched, mut plain) = (BTreeSet::new(), BTreeSet::new());
    for ((namespace, ..), entry) in cluster.scopes().flat_map(|(_, it)| &it.entries) {
        if entry.rollout.summary.activity.needs_operator() {
            let is_launched = cluster.own.is_some() && entry.rollout.launch.is_some();
            if is_launched { &mut launched } else { &mut plain }.insert(namespace.clone());
        }
    }
    (launched, plain)
}
