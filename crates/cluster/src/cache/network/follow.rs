//! Starts and stops the watches, and feeds each kind from its own.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use kube::Client;
use objects::cached::network::CachedNetworkObject;
use resources::rollout::traffic::kinds::{KindName, NetworkKind, Unserved};
use serde_json::Value;
use tokio::sync::Notify;
use tracing::{info, warn};

use super::{Followed, KindKey};
use crate::backoff::Backoff;
use crate::cache::Caches;
use crate::cache::table::{RowChange, Table};
use crate::cache::triggers::Woken;
use crate::error::Error;
use crate::watch::WatchUpdate;
use crate::watch::on_demand::{WatchReport, WatchRequest};
use crate::wire;

type Changes = Vec<RowChange<CachedNetworkObject>>;

struct Feeder {
    caches: Arc<Caches>,
    client: Client,
    namespace: Option<String>,
    seed: u64,
}

impl Caches {
    /// Watches Services, routes and what is looked up for them whenever a Rollout needs them. Runs until dropped.
    pub fn watch_networks(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> BoxFuture<'static, ()> {
        let namespace = namespace.map(str::to_owned);
        Feeder { caches: Arc::clone(self), client: client.clone(), namespace, seed }.run().boxed()
    }
}

impl Feeder {
    async fn run(self) {
        let mut latest = self.caches.lock().networks.wanted.subscribe();
        let mut running = BTreeMap::new();
        loop {
            let wanted = latest.borrow_and_update().clone();
            for unused in running.keys().filter(|it| !wanted.contains(*it)) {
                let title = match unused {
                    KindKey::Carrier { kind, .. } => kind,
                    KindKey::Lookup(lookup) => lookup.source().title,
                };
                info!("no rollout needs {title} any more");
                self.caches.lock().networks.kinds.remove(unused);
            }
            running.retain(|key, _| wanted.contains(key));
            for key in wanted {
                running.entry(key.clone()).or_insert_with(|| self.follow(key).boxed());
            }
            tokio::select! {
                biased;
                _ = latest.changed() => {}
                _ = join_all(running.values_mut()), if !running.is_empty() => {}
            }
        }
    }

    /// Runs until dropped.
    async fn follow(&self, key: KindKey) {
        let namespace = self.namespace.as_deref();
        match &key {
            KindKey::Lookup(it) => {
                let request = WatchRequest::new(
                    &self.client,
                    it.source(),
                    it.namespace(namespace),
                    self.seed,
                );
                request.advisory().run(&|report| self.store(&key, |it| it.apply(report))).await;
            }
            KindKey::Carrier { api_version, kind } => {
                let name = KindName { api_version, kind };
                // The CRD of a missing kind cannot be watched, because only the plural names it.
                let mut backoff = Backoff::new(self.seed);
                loop {
                    if let Some(kind) = self.discover(&key, name).await {
                        self.follow_carrier(&key, kind).await;
                    }
                    tokio::time::sleep(backoff.pause()).await;
                }
            }
        }
    }

    /// Ends when a discovered kind is gone: it may come back with another plural or scope.
    async fn follow_carrier(&self, key: &KindKey, kind: &'static NetworkKind) {
        self.caches.lock().networks.discovered.insert(kind.title());
        let gone = Notify::new();
        let store = |report: WatchReport<CachedNetworkObject>| {
            if matches!(&report, WatchReport::Update(WatchUpdate::All(_, at)) if at.is_empty()) {
                gone.notify_one();
            }
            self.store(key, |it| it.apply(report));
        };
        let request =
            WatchRequest::new(&self.client, kind.into(), self.namespace.as_deref(), self.seed);
        tokio::select! {
            biased;
            () = gone.notified(), if kind.name().known().is_none() => {}
            () = request.run(&store) => {}
        }
    }

    /// Stores what the cluster says of a kind, and returns it if it can be watched.
    async fn discover(&self, key: &KindKey, name: KindName<'_>) -> Option<&'static NetworkKind> {
        let kind = match name.known() {
            Some(known) => Some(Ok(known)),
            None if name.refusal().is_some() => Some(Err(Unserved::Refused)),
            None => match wire::get(&self.client, name.api_version, &name.prefix()).await {
                Ok(answer) => Some(name.discover(&answer)),
                Err(Error::Gone { .. }) => Some(name.discover(&Value::Null)),
                Err(Error::Refused { code: 403, .. }) => None,
                Err(error) => {
                    warn!(kind = name.kind, %error, "discovery failed; retrying");
                    return None;
                }
            },
        };
        self.store(key, |it| {
            *it = Followed { kind, forbidden: kind.is_none(), ..Followed::default() };
            Changes::new()
        });
        kind?.ok()
    }

    /// Changes what is known of a kind, and wakes those whom that concerns.
    fn store(&self, key: &KindKey, change: impl FnOnce(&mut Followed) -> Changes) {
        let mut woken = Woken::new();
        {
            let networks = &mut self.caches.lock().networks;
            let before = networks.access(key);
            let changes = change(networks.kinds.entry(key.clone()).or_default());
            if networks.access(key) == before {
                for change in &changes {
                    networks.wake_for_object(key, change, &mut woken);
                }
            } else {
                networks.wake_readers(key, &mut woken);
            }
        }
        woken.keys().for_each(|subject| self.caches.wake(subject));
    }
}

impl Followed {
    fn apply(&mut self, report: WatchReport<CachedNetworkObject>) -> Changes {
        match report {
            WatchReport::Update(WatchUpdate::Broken { forbidden: true, .. }) => {
                (self.table, self.forbidden) = (Table::default(), true);
            }
            WatchReport::Update(update) => {
                let changes = self.table.apply(update);
                self.forbidden &= !self.table.listed();
                return changes;
            }
            WatchReport::Overdue => self.overdue = true,
            WatchReport::Stopped => {}
        }
        Changes::new()
    }
}
