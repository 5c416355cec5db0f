//! Services, Ingresses and HTTPRoutes. Each kind is watched only while a Rollout routes through one.
//!
//! The caches are ready without them, so a missing CRD or permission holds only the Rollouts that ask.
//!
//! RBAC: `list` and `watch` on `services`, `ingresses` and `httproutes`.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::batches::Rollout;
use engine::traffic::{Targets, TrafficStatus};
use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use kube::Client;
use tokio::sync::Notify;
use tracing::info;

use super::objects::SOURCES;
use super::{Part, service};
use crate::backoff::Backoff;
use crate::cached::CachedPod;
use crate::cached::network::CachedNetworkObject;
use crate::caches::{Caches, Trigger};
use crate::key::Key;
use crate::subject::{Front, Subject};
use crate::table::{RowChange, Table};
use crate::triggers::Woken;
use crate::watch::{WatchUpdate, watch};

/// The objects, and the Rollouts that need them.
#[derive(Default)]
pub(crate) struct Networks {
    kinds: [Followed; SOURCES.len()],
    needs: BTreeMap<Key, Need>,
}

/// One kind.
#[derive(Default)]
struct Followed {
    table: Table<CachedNetworkObject>,
    forbidden: bool,
    needed: tokio::sync::watch::Sender<bool>,
}

/// The objects of one Rollout.
#[derive(Clone, PartialEq)]
struct Need {
    targets: Targets,
    /// Whether they are those of `status.traffic`.
    recorded: bool,
}

/// What is known of a kind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Loading,
    Forbidden,
    /// Its CRD is missing.
    NotInstalled,
    Listed,
}

impl Followed {
    fn access(&self) -> Access {
        match self.table.served() {
            _ if self.forbidden => Access::Forbidden,
            _ if !self.table.listed() => Access::Loading,
            None => Access::NotInstalled,
            Some(_) => Access::Listed,
        }
    }
}

impl Need {
    fn of(rollout: &Rollout) -> Option<Self> {
        match rollout.status.as_ref().and_then(|status| status.traffic.as_ref()) {
            Some(stored) => {
                Some(Self { targets: TrafficStatus::from(stored).targets, recorded: true })
            }
            None => {
                let asked = api::batches::traffic::read(rollout).ok()??;
                Some(Self { targets: asked.targets, recorded: false })
            }
        }
    }

    fn names(&self, kind: usize) -> impl Iterator<Item = String> {
        let parts = Part::all(&self.targets);
        parts.filter(move |(part, _)| part.kind_index() == kind).map(|(_, name)| name)
    }
}

impl Networks {
    /// Notes what a Rollout needs. `rollout` is `None` if it is gone or unreadable.
    pub(crate) fn note(&mut self, key: &Key, rollout: Option<&Rollout>, woken: &mut Woken) {
        let new = rollout.and_then(Need::of);
        let old = match &new {
            Some(new) => self.needs.insert(key.clone(), new.clone()),
            None => self.needs.remove(key),
        };
        if old == new {
            return;
        }
        // Others may be waiting for its Service.
        for (other, need) in self.in_namespace(&key.namespace) {
            if old.iter().chain(&new).any(|it| it.targets.service == need.targets.service) {
                wake(other, woken);
            }
        }
        for (index, kind) in self.kinds.iter().enumerate() {
            let now = self.needs.values().any(|need| need.names(index).next().is_some());
            kind.needed.send_if_modified(|needed| std::mem::replace(needed, now) != now);
        }
    }

    pub(crate) fn access(&self, part: Part) -> Access {
        self.kinds[part.kind_index()].access()
    }

    pub(crate) fn get(&self, part: Part, key: &Key) -> Option<&CachedNetworkObject> {
        self.kinds[part.kind_index()].table.get(key)
    }

    /// The objects of a Rollout.
    pub(crate) fn targets(&self, rollout: &Key) -> Option<&Targets> {
        self.needs.get(rollout).map(|need| &need.targets)
    }

    /// The other Rollouts in the namespace that name this Service.
    pub(crate) fn sharing<'a>(
        &'a self,
        rollout: &'a Key,
        service: &'a str,
    ) -> impl Iterator<Item = &'a Key> {
        let all = self.in_namespace(&rollout.namespace);
        all.filter(move |(key, need)| *key != rollout && need.targets.service == service)
            .map(|(key, _)| key)
    }

    /// Whether a write to the kind with this title needs no more waiting: it is shown, or never will be.
    pub(crate) fn shows(&self, title: &str, version: &str) -> bool {
        self.kinds.iter().zip(SOURCES).any(|(kind, source)| {
            source.title == title && (kind.access() != Access::Listed || kind.table.shows(version))
        })
    }

    /// Wakes the Rollouts with changed traffic for which this Pod begins or ceases to serve.
    pub(crate) fn wake_for_pod(&self, change: &RowChange<CachedPod>, woken: &mut Woken) {
        let [old, new] = [&change.old, &change.new]
            .map(|pod| pod.as_ref().filter(|it| it.is_serving()).map(|it| &it.labels));
        if old == new {
            return;
        }
        let namespace = change.key.namespace.as_str();
        let services = Part::Service.kind_index();
        for (key, need) in self.in_namespace(namespace).filter(|(_, need)| need.recorded) {
            let names = need.names(services);
            let mut found =
                names.filter_map(|name| self.get(Part::Service, &Key::new(namespace, name)));
            let selects = |found: &CachedNetworkObject| {
                let own =
                    || found.selector.iter().filter(|(key, _)| !service::is_revision_label(key));
                old.iter()
                    .chain(&new)
                    .any(|pod| own().all(|(key, value)| pod.get(key) == Some(value)))
            };
            if found.any(selects) {
                wake(key, woken);
            }
        }
    }

    fn in_namespace<'a>(&'a self, namespace: &'a str) -> impl Iterator<Item = (&'a Key, &'a Need)> {
        let from = self.needs.range(Key::new(namespace, "")..);
        from.take_while(move |(key, _)| key.namespace == namespace)
    }

    /// Stores an update, and returns the Rollouts that it concerns.
    fn update(&mut self, index: usize, update: WatchUpdate<CachedNetworkObject>) -> Woken {
        let kind = &mut self.kinds[index];
        let before = kind.access();
        let mut changes = Vec::new();
        if matches!(update, WatchUpdate::Broken { forbidden: true, .. }) {
            (kind.table, kind.forbidden) = (Table::default(), true);
        } else {
            changes = kind.table.apply(update);
            kind.forbidden &= !kind.table.listed();
        }
        let mut woken = Woken::new();
        if kind.access() != before {
            let concerned = self.needs.iter().filter(|(_, it)| it.names(index).next().is_some());
            concerned.for_each(|(key, _)| wake(key, &mut woken));
            return woken;
        }
        for RowChange { key: changed, .. } in &changes {
            for (key, need) in self.in_namespace(&changed.namespace) {
                if need.names(index).any(|name| name == changed.name) {
                    wake(key, &mut woken);
                }
            }
        }
        woken
    }
}

fn wake(rollout: &Key, woken: &mut Woken) {
    woken.entry(Subject::new(Front::Rollout, rollout.clone())).or_insert(Trigger::Event);
}

impl Caches {
    /// Watches Services, Ingresses and HTTPRoutes whenever a Rollout needs them. Runs until dropped.
    pub fn watch_networks(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> BoxFuture<'static, ()> {
        let (caches, client, namespace) =
            (Arc::clone(self), client.clone(), namespace.map(str::to_owned));
        async move {
            let namespace = namespace.as_deref();
            let kinds = 0..SOURCES.len();
            join_all(kinds.map(|index| caches.watch_while_needed(index, &client, namespace, seed)))
                .await;
        }
        .boxed()
    }

    async fn watch_while_needed(
        &self,
        index: usize,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) {
        let mut needed = self.lock().networks.kinds[index].needed.subscribe();
        while needed.wait_for(|needed| *needed).await.is_ok() {
            info!("watching {}", SOURCES[index].title);
            tokio::select! {
                biased;
                _ = needed.wait_for(|needed| !needed) => {}
                () = self.follow_network(index, client, namespace, seed) => {}
            }
            let kind = &mut self.lock().networks.kinds[index];
            (kind.table, kind.forbidden) = Default::default();
        }
    }

    /// Starts with a new list after each refusal: a watch that is merely open again may yet be refused.
    async fn follow_network(
        &self,
        index: usize,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) {
        let mut backoff = Backoff::new(seed);
        loop {
            let refused = Notify::new();
            let on_update = |update| {
                if matches!(update, WatchUpdate::Broken { forbidden: true, .. }) {
                    refused.notify_one();
                }
                let woken = self.lock().networks.update(index, update);
                woken.keys().for_each(|subject| self.wake(subject));
            };
            let namespace = namespace.map(str::to_owned);
            tokio::select! {
                biased;
                () = refused.notified() => {}
                () = watch(client.clone(), SOURCES[index], namespace, seed, on_update) => {}
            }
            tokio::time::sleep(backoff.pause()).await;
        }
    }
}
