//! The tasks that serve one cluster. Dropping a link stops them.

use std::collections::BTreeMap;
use std::sync::Arc;

use kube::Client;
use tokio::sync::watch::Sender;
use tokio::task::AbortHandle;

use super::FleetState;
use super::namespace::NamespaceWatcher;
use super::rollouts::RolloutWatcher;
use super::watch::ClusterWatcher;

pub(super) struct ClusterLink {
    pub client: Client,
    /// Those that are watched.
    pub namespaces: BTreeMap<String, NamespaceLink>,
    fleet: Arc<FleetState>,
    name: String,
    stale: Sender<()>,
    _probe: Task,
    _rollouts: Task,
}

pub(super) struct NamespaceLink {
    pub wants_pods: Sender<bool>,
    _watches: Task,
}

pub(super) struct Task(AbortHandle);

impl Task {
    pub(super) fn spawn(work: impl Future<Output = ()> + Send + 'static) -> Self {
        Self(tokio::spawn(work).abort_handle())
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl ClusterLink {
    /// Starts probing the cluster. No namespace is watched yet.
    pub(super) fn open(fleet: &Arc<FleetState>, name: &str, client: Client) -> Self {
        let stale = Sender::new(());
        let watcher = ClusterWatcher {
            fleet: Arc::clone(fleet),
            name: name.to_owned(),
            client: client.clone(),
        };
        let rollouts = RolloutWatcher {
            fleet: Arc::clone(fleet),
            cluster: name.to_owned(),
            client: client.clone(),
        };
        Self {
            _rollouts: Task::spawn(rollouts.run(stale.subscribe())),
            _probe: Task::spawn(watcher.run(stale.clone())),
            client,
            namespaces: BTreeMap::new(),
            fleet: Arc::clone(fleet),
            name: name.to_owned(),
            stale,
        }
    }

    /// Starts watching a namespace, which must have a cache.
    pub(super) fn watch(&mut self, namespace: &str) {
        let watcher = NamespaceWatcher {
            fleet: Arc::clone(&self.fleet),
            cluster: self.name.clone(),
            namespace: namespace.to_owned(),
            client: self.client.clone(),
        };
        let wants_pods = Sender::new(false);
        let watches = Task::spawn(watcher.run(self.stale.subscribe(), wants_pods.subscribe()));
        self.namespaces
            .insert(namespace.to_owned(), NamespaceLink { wants_pods, _watches: watches });
    }
}
