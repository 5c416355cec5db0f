//! The Nodes: their health for every rollout, and their labels for domains.
//!
//! The operator works without them. An operator for one namespace, or one that was refused, asks only while a
//! rollout needs their labels.
//!
//! RBAC: `list` and `watch` on `nodes`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use engine::inputs::NodeAccess;
use engine::world::NodeState;
use futures::FutureExt;
use futures::future::BoxFuture;
use kube::Client;
use objects::node::CachedNode;
use objects::scheduling;
use objects::subject::Subject;
use serde_json::Value;
use tracing::info;

use crate::cache::triggers::Woken;
use crate::cache::{Caches, Stores, Trigger};
use crate::watch::WatchUpdate;
use crate::watch::on_demand::{OnDemand, WatchReport, WatchRequest};

/// What is known of the Nodes, and who needs it.
pub(crate) struct Nodes {
    by_name: BTreeMap<String, CachedNode>,
    access: NodeAccess,
    /// Whether the first answer is still to come. Until then, a dead Node's Pods would look like failures.
    pub(crate) awaited: bool,
    needed_by: BTreeSet<Subject>,
    watch: OnDemand<CachedNode>,
}

impl Default for Nodes {
    fn default() -> Self {
        Self {
            by_name: BTreeMap::new(),
            access: NodeAccess::Loading,
            awaited: false,
            needed_by: BTreeSet::new(),
            watch: OnDemand::default(),
        }
    }
}

impl Nodes {
    pub(crate) fn access(&self) -> NodeAccess {
        self.access
    }

    /// The value of a label of a Node.
    pub(crate) fn label(&self, node: &str, key: &str) -> Option<&str> {
        self.by_name.get(node)?.labels.get(key)
    }

    /// A Node whose state is current.
    pub(crate) fn get(&self, node: &str) -> Option<&CachedNode> {
        self.by_name.get(node).filter(|_| self.access == NodeAccess::Known)
    }

    /// All Nodes; `None` if they are not known.
    pub(crate) fn all(&self) -> Option<impl Iterator<Item = &CachedNode>> {
        (self.access == NodeAccess::Known).then(|| self.by_name.values().filter(|it| !it.deleted))
    }
}

impl Caches {
    /// Says whether a subject needs the labels of Nodes. While it does, it is woken when they change.
    pub fn need_nodes(&self, subject: &Subject, needed: bool) {
        let nodes = &mut self.lock().nodes;
        match needed {
            true => nodes.needed_by.insert(subject.clone()),
            false => nodes.needed_by.remove(subject),
        };
        nodes.watch.set_needed(!nodes.needed_by.is_empty());
    }

    /// Watches the Nodes until that is refused, and then whenever a subject [needs](Self::need_nodes) them.
    /// For one `namespace` it begins with the latter. Runs until dropped.
    pub fn watch_nodes(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> BoxFuture<'static, ()> {
        let caches = Arc::clone(self);
        let store = move |report| match report {
            WatchReport::Update(update) => caches.store_nodes(update),
            WatchReport::Overdue => {}
            WatchReport::Stopped => {
                let nodes = &mut caches.lock().nodes;
                nodes.by_name.clear();
                nodes.access = NodeAccess::Loading;
            }
        };
        let request = WatchRequest::new(client, CachedNode::SOURCE, None, seed);
        let on_demand = self.lock().nodes.watch.run(request, Box::new(store));
        let (caches, client, always) = (Arc::clone(self), client.clone(), namespace.is_none());
        self.lock().nodes.awaited = always;
        async move {
            if always {
                caches.feed_nodes(&client, seed, |access| access == NodeAccess::Forbidden).await;
                info!("Nodes may not be read; going by what the Pods show of them");
            }
            on_demand.await;
        }
        .boxed()
    }

    /// For commands: resolves once the Nodes are listed, or that is refused.
    pub async fn list_nodes(&self, client: &Client) {
        self.feed_nodes(client, 0, |access| access != NodeAccess::Loading).await;
    }

    /// The warning for a change of a DaemonSet's Pod template that steps cannot hold.
    pub fn unheld_change(&self, old: &Value, new: &Value) -> Option<String> {
        scheduling::unheld_change(old, new, self.lock().nodes.all().map(Vec::from_iter), false)
    }

    /// Lists and watches until a list or a refusal leaves the access as `until` wants it.
    async fn feed_nodes(&self, client: &Client, seed: u64, until: fn(NodeAccess) -> bool) {
        let mut is_last = |update: WatchUpdate<CachedNode>| {
            let answered = is_answer(&update);
            self.store_nodes(update);
            answered && until(self.lock().nodes.access)
        };
        WatchRequest::new(client, CachedNode::SOURCE, None, seed)
            .until::<CachedNode>(&mut is_last)
            .await;
    }

    fn store_nodes(&self, update: WatchUpdate<CachedNode>) {
        self.change(|stores, woken| {
            stores.nodes.awaited &= !is_answer(&update);
            stores.update_nodes(update, woken);
        });
    }
}

impl Stores {
    /// Stores an update, and collects the subjects to wake.
    fn update_nodes(&mut self, update: WatchUpdate<CachedNode>, woken: &mut Woken) {
        // The Nodes whose state has changed.
        let mut changed = BTreeSet::new();
        let relabelled = match update {
            WatchUpdate::All(all, _) => {
                let listed: BTreeSet<&String> = all.iter().map(|it| &it.name).collect();
                changed
                    .extend(self.nodes.by_name.keys().filter(|it| !listed.contains(it)).cloned());
                self.remove_nodes(&changed);
                for node in all {
                    self.put_node(node, &mut changed);
                }
                self.nodes.access = NodeAccess::Known;
                true
            }
            WatchUpdate::Applied(node) => self.put_node(node, &mut changed),
            WatchUpdate::Deleted(node) => {
                changed.insert(node.name);
                self.remove_nodes(&changed);
                false
            }
            WatchUpdate::Broken { forbidden: true, .. } => {
                let before = std::mem::replace(&mut self.nodes.access, NodeAccess::Forbidden);
                before != NodeAccess::Forbidden
            }
            WatchUpdate::Broken { .. } | WatchUpdate::Served(_) | WatchUpdate::Open => false,
        };
        if relabelled {
            woken.extend(self.nodes.needed_by.iter().map(|it| (it.clone(), Trigger::Event)));
        }
        if changed.is_empty() {
            return;
        }
        let there = self
            .pods
            .rows()
            .filter(|it| it.pod.node.as_ref().is_some_and(|it| changed.contains(it)));
        for workload in there.filter_map(|pod| self.workload_of(pod)) {
            self.wake_naming(&workload, woken);
        }
    }

    /// Returns whether the Node is new or has other labels. Most updates are its kubelet's heartbeats.
    fn put_node(&mut self, mut node: CachedNode, changed: &mut BTreeSet<String>) -> bool {
        self.label_pool.share(&mut node.labels);
        let (name, labels, state) = (node.name.clone(), node.labels.clone(), node.state);
        let old = self.nodes.by_name.insert(name.clone(), node);
        if old.as_ref().map_or(NodeState::Healthy, |it| it.state) != state {
            changed.insert(name);
        }
        let Some(old) = old else { return true };
        if old.labels != labels {
            for subject in self.nodes.needed_by.clone() {
                self.note_node_change(subject, &old.labels, &labels);
            }
        }
        old.labels != labels
    }

    /// A Pod outlives its Node for a minute or so, and still counts for the domain where it ran.
    fn remove_nodes(&mut self, names: &BTreeSet<String>) {
        let used: BTreeSet<&String> =
            self.pods.rows().filter_map(|it| it.pod.node.as_ref()).collect();
        self.nodes.by_name.retain(|name, node| {
            if names.contains(name) {
                (node.deleted, node.state) = (true, NodeState::Unreachable);
            }
            !node.deleted || used.contains(name)
        });
    }
}

fn is_answer(update: &WatchUpdate<CachedNode>) -> bool {
    matches!(update, WatchUpdate::All(..) | WatchUpdate::Broken { .. })
}
