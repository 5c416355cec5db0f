//! Starts and stops the watches as Rollouts need them.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, join, join_all};
use kube::Client;
use objects::source::Source;
use tokio::sync::Notify;
use tracing::{info, warn};

use super::{KINDS, Lookup, SOURCES};
use crate::backoff::Backoff;
use crate::cache::Caches;
use crate::watch::{WatchUpdate, watch};

/// How long a look-up may hold a first weight. It is enough for three retries.
const PATIENCE: Duration = Duration::from_secs(10);

fn source(index: usize) -> Source {
    Lookup::at(index).map_or_else(|| SOURCES[index], Lookup::source)
}

impl Caches {
    /// Watches Services, routes and what is looked up for them whenever a Rollout needs them. Runs until dropped.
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
            let kinds = 0..KINDS;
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
        let namespace = Lookup::at(index).map_or(namespace, |it| it.namespace(namespace));
        let mut needed = self.lock().networks.kinds[index].needed.subscribe();
        while needed.wait_for(|needed| *needed).await.is_ok() {
            info!("watching {}", source(index).title);
            let following = self.follow_network(index, client, namespace, seed);
            tokio::select! {
                biased;
                _ = needed.wait_for(|needed| !needed) => {}
                _ = join(following, self.limit_wait(index)) => {}
            }
            let kind = &mut self.lock().networks.kinds[index];
            (kind.table, kind.forbidden, kind.overdue) = Default::default();
        }
    }

    async fn limit_wait(&self, index: usize) {
        if Lookup::at(index).is_some() {
            tokio::time::sleep(PATIENCE).await;
            let woken = self.lock().networks.stop_waiting(index);
            woken.keys().for_each(|subject| self.wake(subject));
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
        let (is_lookup, mut logged) = (Lookup::at(index).is_some(), false);
        loop {
            let refused = Notify::new();
            let mut listed = false;
            let on_update = |update| {
                listed |= matches!(update, WatchUpdate::All(..));
                if matches!(update, WatchUpdate::Broken { forbidden: true, .. }) {
                    refused.notify_one();
                    if is_lookup && !std::mem::replace(&mut logged, true) {
                        warn!("may not watch {}; releases go on", source(index).title);
                    }
                    // The next list decides, or a role without `watch` would make findings come and go.
                    if is_lookup && listed {
                        return;
                    }
                }
                let woken = self.lock().networks.update(index, update);
                woken.keys().for_each(|subject| self.wake(subject));
            };
            let namespace = namespace.map(str::to_owned);
            tokio::select! {
                biased;
                () = refused.notified() => {}
                () = watch(client.clone(), source(index), namespace, seed, on_update) => {}
            }
            tokio::time::sleep(backoff.pause()).await;
        }
    }
}
