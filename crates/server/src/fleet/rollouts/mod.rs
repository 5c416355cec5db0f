//! An index of every Rollout and StatefulsetRollout in the watched namespaces.
//!
//! Where releases have watches, those feed it. [`watch`] adds what they lack: other namespaces, the
//! other kinds of workload once a Rollout names one, and the Pods of a rollout that somebody looks at.

mod scope;
mod seen;
mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, RwLockReadGuard};
use std::time::Duration;

use cluster::watch::WatchUpdate;
use kube::Client;
use objects::Kind;
use objects::source::Source;
use release::decide::namespace::NamespaceSet;
use release::live::ObjectKind;
use release::model::{Moment, RolloutKey, RolloutKind};
use tokio::sync::Notify;
use tokio::sync::watch::Receiver;
use verbs::Session;
use verbs::commands::Commands;

pub(crate) use scope::{Entry, EntryKey, ScopeRollouts};
pub(crate) use seen::{RowSummary, Seen};
pub(super) use watch::RolloutWatcher;

use super::link::ClusterLink;
use super::source::source;
use super::{Fleet, FleetState, POISONED};

/// How long after a rollout was read a change of its Pods is announced.
const FOLLOW: Duration = Duration::from_secs(300);

/// A namespace, or `None` for all.
pub(crate) type Scope = Option<String>;

/// A cluster whose rollouts are shown, and to which nothing is released.
pub struct WatchedCluster {
    pub name: String,
    pub client: Client,
    /// `None` for all.
    pub namespace: Option<String>,
    /// How people reach it, for the commands that they are shown.
    pub commands: Commands,
}

/// The objects of one watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Feed {
    Rollouts(RolloutKind),
    Workloads(Kind),
}

impl Feed {
    /// Those that the watches for releases supply.
    const SHARED: [(ObjectKind, Self); 4] = [
        (ObjectKind::StatefulsetRollout, Self::Rollouts(RolloutKind::StatefulsetRollout)),
        (ObjectKind::Rollout, Self::Rollouts(RolloutKind::Rollout)),
        (ObjectKind::StatefulSet, Self::Workloads(Kind::StatefulSet)),
        (ObjectKind::Deployment, Self::Workloads(Kind::Deployment)),
    ];

    pub(super) fn of(kind: ObjectKind) -> Option<Self> {
        Self::SHARED.into_iter().find(|it| it.0 == kind).map(|it| it.1)
    }

    fn is_shared(self) -> bool {
        Self::SHARED.iter().any(|it| it.1 == self)
    }

    pub(crate) fn source(self) -> Source {
        match self {
            Self::Rollouts(RolloutKind::Rollout) => source(ObjectKind::Rollout),
            Self::Rollouts(RolloutKind::StatefulsetRollout) => {
                source(ObjectKind::StatefulsetRollout)
            }
            Self::Workloads(kind) => kind.facts().source,
        }
    }
}

#[derive(Default)]
pub(crate) struct RolloutIndex {
    pub clusters: BTreeMap<String, ClusterRollouts>,
    /// The further namespaces of every cluster.
    further: Vec<String>,
    changed: BTreeSet<Scope>,
}

#[derive(Default)]
pub(crate) struct ClusterRollouts {
    /// Where services run that name no namespace. `None` if nothing is released to it.
    pub own: Option<String>,
    /// Why it did not answer its last probe.
    pub error: Option<String>,
    pub lacks_crds: bool,
    /// The namespaces whose operator is silent, and since when.
    pub unattended: BTreeMap<String, Moment>,
    scopes: BTreeMap<Scope, ScopeRollouts>,
    commands: Commands,
    operator_namespace: Option<String>,
    further: Vec<String>,
    /// Tells its watcher that other watches may be wanted.
    wake: Arc<Notify>,
}

impl ClusterRollouts {
    /// They don't overlap.
    pub(crate) fn scopes(&self) -> impl Iterator<Item = (&Scope, &ScopeRollouts)> {
        self.scopes.iter().filter(|(_, it)| it.is_shown)
    }

    /// The scope that has this namespace.
    pub(crate) fn scope_of(&self, namespace: &str) -> Option<(&Scope, &ScopeRollouts)> {
        self.scopes().find(|(scope, _)| scope.as_ref().is_none_or(|it| it == namespace))
    }

    fn scope_of_mut(&mut self, namespace: &str) -> Option<&mut ScopeRollouts> {
        let scope = self.scope_of(namespace)?.0.clone();
        self.scopes.get_mut(&scope)
    }

    /// Announces a change that all of its rollouts share.
    fn touch(&mut self) {
        self.scopes.values_mut().for_each(|it| it.changed.extend([None]));
    }

    /// Shows `named`, where `*` is all, and keeps what the watches in `shared` report.
    fn set_scopes(&mut self, named: BTreeSet<String>, shared: &BTreeSet<Scope>, now: Moment) {
        let shown: BTreeSet<Scope> = match named.contains("*") {
            true => [None].into(),
            false => named.into_iter().map(Some).collect(),
        };
        let is_same = self.scopes().map(|(scope, _)| scope).eq(&shown);
        self.scopes.retain(|scope, _| shown.contains(scope) || shared.contains(scope));
        for scope in shown.union(shared) {
            let it = self.scopes.entry(scope.clone()).or_insert_with(|| ScopeRollouts::new(now));
            (it.is_shown, it.is_shared) = (shown.contains(scope), shared.contains(scope));
        }
        if !is_same {
            self.touch();
        }
        self.wake.notify_one();
    }
}

/// What the settings say about a cluster's rollouts.
pub(super) struct RolloutSetup {
    pub own: Option<String>,
    pub further: Vec<String>,
    pub operator_namespace: Option<String>,
    pub commands: Commands,
    /// Whether only the credentials are new, so that what is known still holds.
    pub is_known: bool,
}

impl FleetState {
    /// Changes a cluster's part of the index, and announces that. No other lock may be taken inside.
    fn update_rollouts(&self, cluster: &str, change: impl FnOnce(&mut ClusterRollouts)) {
        let RolloutIndex { clusters, changed, .. } = &mut *self.rollouts.write().expect(POISONED);
        let Some(cluster) = clusters.get_mut(cluster) else { return };
        change(cluster);
        for (scope, it) in &mut cluster.scopes {
            let news = std::mem::take(&mut it.changed);
            if it.is_shown && !news.is_empty() {
                changed.extend(news.into_iter().map(|namespace| namespace.or(scope.clone())));
                self.rollout_changes.send_replace(());
            }
        }
    }

    pub(super) fn feed_rollouts(
        &self,
        cluster: &str,
        scope: &Scope,
        feed: Feed,
        update: WatchUpdate<Seen>,
    ) {
        let now = self.clock.now().into();
        self.update_rollouts(cluster, |cluster| {
            let it = cluster.scopes.entry(scope.clone()).or_insert_with(|| ScopeRollouts::new(now));
            let before = it.feeds().count();
            it.apply(feed, update, now, self.timings.needs_you_after);
            if it.feeds().count() != before {
                cluster.wake.notify_one();
            }
        });
    }

    /// Takes in the answer to a probe: whether Sluice's resources are installed.
    pub(super) fn note_probe(&self, cluster: &str, answer: &Result<bool, String>, now: Moment) {
        self.update_rollouts(cluster, |cluster| {
            let before = (cluster.error.is_some(), cluster.lacks_crds);
            cluster.error = answer.clone().err();
            cluster.lacks_crds = answer.as_ref().map_or(before.1, |installed| !installed);
            if before != (cluster.error.is_some(), cluster.lacks_crds) {
                cluster.touch();
            }
            for scope in cluster.scopes.values_mut() {
                scope.probed(answer.is_ok(), now, self.timings.silent_after);
            }
        });
    }

    /// Makes room for a cluster. It comes before the cluster's watches start.
    pub(super) fn set_up_rollouts(&self, name: &str, setup: RolloutSetup) {
        let RolloutSetup { own, further, operator_namespace, commands, is_known } = setup;
        let clusters = &mut self.rollouts.write().expect(POISONED).clusters;
        let known = clusters.remove(name).filter(|_| is_known).unwrap_or_default();
        let wake = Arc::default();
        let cluster = ClusterRollouts { own, further, operator_namespace, commands, wake, ..known };
        clusters.insert(name.to_owned(), cluster);
    }

    pub(super) fn remove_rollouts(&self, cluster: &str) {
        self.update_rollouts(cluster, ClusterRollouts::touch);
        self.rollouts.write().expect(POISONED).clusters.remove(cluster);
    }

    /// Shows each cluster's own namespace, the further ones, and those where services were launched.
    pub(super) fn choose_scopes(&self, name: &str, link: &ClusterLink, launched: &NamespaceSet) {
        let everywhere = self.rollouts.read().expect(POISONED).further.clone();
        let is_launched = |it: &&String| launched.contains(&(name.to_owned(), (*it).clone()));
        let shared = link.namespaces.keys().cloned().map(Some).collect();
        self.update_rollouts(name, |cluster| {
            let named = cluster.own.iter().chain(&cluster.further).chain(&everywhere);
            let named = named.chain(link.namespaces.keys().filter(is_launched)).cloned().collect();
            cluster.set_scopes(named, &shared, self.clock.now().into());
        });
    }

    /// A session that writes as the commands do, so that Helm and Flux keep their fields.
    fn command_session(&self, cluster: &str, client: Client, namespace: &str) -> Option<Session> {
        let index = self.rollouts.read().expect(POISONED);
        let known = index.clusters.get(cluster)?;
        let mut session = Session::new(client, namespace, cluster, self.clock.clone());
        session.commands = known.commands.clone();
        session.operator_namespace.clone_from(&known.operator_namespace);
        Some(session)
    }
}

impl Fleet {
    /// Starts watching the rollouts of a cluster, and nothing that only releases need.
    pub(crate) fn insert_watched(&self, cluster: WatchedCluster) {
        let WatchedCluster { name, client, namespace, commands } = cluster;
        let further = vec![namespace.unwrap_or_else(|| "*".to_owned())];
        let setup = RolloutSetup {
            own: None,
            further,
            operator_namespace: None,
            commands,
            is_known: false,
        };
        self.shared.set_up_rollouts(&name, setup);
        let link = ClusterLink::open(&self.shared, &name, client);
        self.links.lock().expect(POISONED).insert(name, link);
        self.meet_demand();
    }

    /// Also watches the rollouts in these namespaces of every cluster.
    pub(crate) fn watch_further(&self, namespaces: &[String]) {
        self.shared.rollouts.write().expect(POISONED).further = namespaces.to_vec();
        self.meet_demand();
    }

    pub(crate) fn rollouts(&self) -> RwLockReadGuard<'_, RolloutIndex> {
        self.shared.rollouts.read().expect(POISONED)
    }

    pub(crate) fn rollout_changes(&self) -> Receiver<()> {
        self.shared.rollout_changes.subscribe()
    }

    /// Where rollouts have changed since the last call.
    pub(crate) fn take_rollout_changes(&self) -> BTreeSet<Scope> {
        std::mem::take(&mut self.shared.rollouts.write().expect(POISONED).changed)
    }

    /// Announces the changes of a rollout's Pods for a while.
    pub(crate) fn follow_pods(&self, key: &RolloutKey) {
        let until = Moment::from(self.shared.clock.now()) + FOLLOW;
        self.shared.update_rollouts(&key.cluster, |cluster| {
            let entry = (key.namespace.clone(), key.name.clone(), key.kind);
            let scope = cluster.scope_of_mut(&key.namespace);
            let entry = scope.and_then(|it| it.entries.get_mut(&entry));
            if entry.is_some_and(|it| it.followed.replace(until).is_none()) {
                cluster.wake.notify_one();
            }
        });
    }

    pub(crate) fn command_session(&self, cluster: &str, namespace: &str) -> Option<Session> {
        self.shared.command_session(cluster, self.client(cluster)?, namespace)
    }

    /// How many namespaces have watches for rollouts alone, in all clusters.
    pub(super) fn further_count(&self) -> usize {
        let index = self.rollouts();
        index.clusters.values().flat_map(|it| it.scopes()).filter(|(_, it)| !it.is_shared).count()
    }
}
