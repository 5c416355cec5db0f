//! The labels of Nodes, watched only while a rollout needs them.
//!
//! The caches are ready without them, so a missing permission holds only the rollouts that ask.
//!
//! RBAC: `list` and `watch` on `nodes`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use engine::order::NodeAccess;
use futures::FutureExt;
use futures::future::BoxFuture;
use kube::Client;
use tokio::sync::Notify;
use tracing::info;

use crate::backoff::Backoff;
use crate::cached::labels::Labels;
use crate::cached::node::{CachedNode, NodeMeta};
use crate::caches::{Caches, Stores};
use crate::subject::Subject;
use crate::watch::{WatchUpdate, watch};

/// What is known of the Nodes, and who needs it.
pub(crate) struct Nodes {
    labels: BTreeMap<String, Labels>,
    access: NodeAccess,
    needed_by: BTreeSet<Subject>,
}

impl Default for Nodes {
    fn default() -> Self {
        Self { labels: BTreeMap::new(), access: NodeAccess::Loading, needed_by: BTreeSet::new() }
    }
}

impl Nodes {
    pub(crate) fn access(&self) -> NodeAccess {
        self.access
    }

    /// The value of a label of a Node.
    pub(crate) fn label(&self, node: &str, key: &str) -> Option<&str> {
        self.labels.get(node)?.get(key)
    }
}

impl Caches {
    /// Says whether a subject needs the labels of Nodes. While it does, it is woken when they change.
    pub fn need_nodes(&self, subject: &Subject, needed: bool) {
        let mut stores = self.lock();
        let needed_by = &mut stores.nodes.needed_by;
        let changed = match needed {
            true => needed_by.insert(subject.clone()),
            false => needed_by.remove(subject),
        };
        if changed {
            self.nodes_needed.send_replace(!needed_by.is_empty());
        }
    }

    /// Watches the Nodes whenever a subject [needs](Self::need_nodes) them. Runs until dropped.
    pub fn watch_nodes(self: &Arc<Self>, client: &Client, seed: u64) -> BoxFuture<'static, ()> {
        let (caches, client) = (Arc::clone(self), client.clone());
        let mut needed = self.nodes_needed.subscribe();
        async move {
            while needed.wait_for(|needed| *needed).await.is_ok() {
                info!("watching Nodes");
                tokio::select! {
                    biased;
                    _ = needed.wait_for(|needed| !needed) => {}
                    () = caches.follow_nodes(&client, seed) => {}
                }
                info!("no rollout needs Nodes any more");
                let nodes = &mut caches.lock().nodes;
                nodes.labels.clear();
                nodes.access = NodeAccess::Loading;
            }
        }
        .boxed()
    }

    /// For commands: resolves once the Nodes are listed, or that is refused.
    pub async fn list_nodes(&self, client: &Client) {
        self.feed_nodes(client, 0, |access| access != NodeAccess::Loading).await;
    }

    /// Starts with a new list after each refusal: a watch that is merely open again may yet be refused.
    async fn follow_nodes(&self, client: &Client, seed: u64) {
        let mut backoff = Backoff::new(seed);
        loop {
            self.feed_nodes(client, seed, |access| access == NodeAccess::Forbidden).await;
            tokio::time::sleep(backoff.pause()).await;
        }
    }

    /// Lists and watches until a list or a refusal leaves the access as `until` wants it.
    async fn feed_nodes(&self, client: &Client, seed: u64, until: fn(NodeAccess) -> bool) {
        let reached = Notify::new();
        let on_update = |update: WatchUpdate<CachedNode>| {
            let answered = matches!(update, WatchUpdate::All(..) | WatchUpdate::Broken { .. });
            let mut stores = self.lock();
            let woken = stores.update_nodes(update);
            if answered && until(stores.nodes.access) {
                reached.notify_one();
            }
            drop(stores);
            for subject in &woken {
                self.wake(subject);
            }
        };
        tokio::select! {
            biased;
            () = reached.notified() => {}
            () = watch(client.clone(), CachedNode::SOURCE, None, seed, on_update) => {}
        }
    }
}

impl Stores {
    /// Stores an update, and returns the subjects to wake.
    fn update_nodes(&mut self, update: WatchUpdate<CachedNode>) -> BTreeSet<Subject> {
        let changed = match update {
            WatchUpdate::All(all, _) => {
                let listed: BTreeSet<&String> = all.iter().map(|it| &it.metadata.name).collect();
                let gone = self.nodes.labels.keys().filter(|name| !listed.contains(name));
                for name in gone.cloned().collect::<Vec<_>>() {
                    self.remove_node(&name);
                }
                for node in all {
                    self.put_node(node.metadata);
                }
                self.nodes.access = NodeAccess::Known;
                true
            }
            WatchUpdate::Applied(node) => self.put_node(node.metadata),
            WatchUpdate::Deleted(node) => {
                self.remove_node(&node.metadata.name);
                false
            }
            WatchUpdate::Broken { forbidden: true, .. } => {
                let before = std::mem::replace(&mut self.nodes.access, NodeAccess::Forbidden);
                before != NodeAccess::Forbidden
            }
            WatchUpdate::Broken { .. } | WatchUpdate::Served(_) | WatchUpdate::Open => false,
        };
        if changed { self.nodes.needed_by.clone() } else { BTreeSet::new() }
    }

    /// Returns whether the Node is new or has other labels. Most updates are its kubelet's heartbeats.
    fn put_node(&mut self, NodeMeta { name, mut labels, .. }: NodeMeta) -> bool {
        self.label_pool.share(&mut labels);
        let Some(old) = self.nodes.labels.insert(name, labels.clone()) else { return true };
        if old != labels {
            for subject in self.nodes.needed_by.clone() {
                self.note_node_change(subject, &old, &labels);
            }
        }
        old != labels
    }

    /// A Pod outlives its Node for a minute or so, and still counts for the domain where it ran.
    fn remove_node(&mut self, name: &str) {
        if !self.pods.rows().any(|it| it.pod.node.as_deref() == Some(name)) {
            self.nodes.labels.remove(name);
        }
    }
}
