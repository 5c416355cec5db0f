//! Detects a running OpenKruise Rollouts manager, so that two operators never drive one workload.
//!
//! RBAC: `list` and `watch` on its Lease.
//!
//! As in leader election, a Lease expires once we have seen it unchanged for its duration. An
//! abandoned Lease therefore counts for one duration after we start.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::FutureExt;
use futures::future::BoxFuture;
use jiff::{SignedDuration, Timestamp};
use kube::Client;
use objects::key::Key;
use objects::source::{Source, Watched};
use resources::rollout::names::KRUISE_LEASE;
use serde::Deserialize;
use serde_json::Value;
use tracing::{info, warn};

use crate::clock::Clock;
use crate::lease::LeaseRecord;
use crate::watch::{self, WatchUpdate};

/// Tracks the Leases of the OpenKruise Rollouts manager.
pub struct KruiseManager {
    clock: Clock,
    leases: Mutex<BTreeMap<Key, Record>>,
    wake: Box<dyn Fn() + Send + Sync>,
}

/// Selects its Leases by name.
const LEASES: Source =
    Source { name: Some(KRUISE_LEASE), ..Source::of("leases", &["/apis/coordination.k8s.io/v1"]) };

/// A Lease, and when we last saw it change.
struct Record {
    facts: LeaseRecord,
    since: Timestamp,
}

/// A manager whose Lease has not expired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Running {
    /// The Lease's holder, for messages.
    pub holder: String,
    /// When the Lease expires unless it is renewed.
    pub until: Timestamp,
}

impl KruiseManager {
    /// `wake` is called when a manager starts, or its Lease is released or deleted.
    pub fn new(clock: Clock, wake: Box<dyn Fn() + Send + Sync>) -> Arc<Self> {
        Arc::new(Self { clock, leases: Mutex::default(), wake })
    }

    /// The watch that feeds it; runs until dropped.
    pub fn watch(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> BoxFuture<'static, ()> {
        let (original, client) = (Arc::clone(self), client.clone());
        let namespace = namespace.map(str::to_owned);
        let on_update = move |seen: WatchUpdate<CachedLease>| original.apply(seen);
        watch::watch(client, LEASES, namespace, seed, on_update).boxed()
    }

    /// The running manager, if there is one.
    pub fn running(&self, now: Timestamp) -> Option<Running> {
        let leases = self.lock();
        let alive = leases.iter().filter_map(|(key, record)| {
            let until = record.until()?;
            let holder = format!("{} of lease {key}", record.facts.holder);
            (until > now).then_some(Running { holder, until })
        });
        alive.max_by_key(|running| running.until)
    }

    fn apply(&self, seen: WatchUpdate<CachedLease>) {
        let now = self.clock.now();
        let before = self.running(now).is_some();
        match seen {
            WatchUpdate::Applied(lease) => self.put(lease, now),
            WatchUpdate::Deleted(lease) => drop(self.lock().remove(&lease.key)),
            WatchUpdate::All(leases, _) => {
                self.lock().retain(|key, _| leases.iter().any(|lease| lease.key == *key));
                leases.into_iter().for_each(|lease| self.put(lease, now));
            }
            WatchUpdate::Served(_) | WatchUpdate::Broken { .. } | WatchUpdate::Open => {}
        }
        match (before, self.running(now)) {
            (false, Some(Running { holder, .. })) => {
                warn!(
                    holder,
                    "the manager of OpenKruise Rollouts runs on this cluster: Rollouts and BatchReleases are left \
                     to it until it is stopped"
                );
                (self.wake)();
            }
            (true, None) => {
                info!("the manager of OpenKruise Rollouts has stopped");
                (self.wake)();
            }
            _ => {}
        }
    }

    fn put(&self, lease: CachedLease, now: Timestamp) {
        let mut leases = self.lock();
        let same = leases.get(&lease.key).is_some_and(|it| !it.facts.differs(&lease.facts));
        if !same {
            leases.insert(lease.key, Record { facts: lease.facts, since: now });
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Key, Record>> {
        self.leases.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Record {
    /// When the Lease expires; `None` if it was released.
    fn until(&self) -> Option<Timestamp> {
        let length = SignedDuration::from_secs(self.facts.seconds.max(1));
        let until = self.since.saturating_add(length).unwrap_or(Timestamp::MAX);
        (!self.facts.holder.is_empty()).then_some(until)
    }
}

/// A watched Lease.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Value")]
struct CachedLease {
    key: Key,
    facts: LeaseRecord,
}

impl From<Value> for CachedLease {
    fn from(lease: Value) -> Self {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let metadata = &lease["metadata"];
        let key = Key::new(text(&metadata["namespace"]), text(&metadata["name"]));
        Self { key, facts: LeaseRecord::read(&lease) }
    }
}

impl Watched for CachedLease {
    fn resource_version(&self) -> &str {
        &self.facts.resource_version
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use serde_json::json;

    use super::*;

    fn lease(holder: &str, renewed: &str, version: u32) -> CachedLease {
        CachedLease::from(json!({
            "metadata": {"namespace": "kruise-rollout", "name": KRUISE_LEASE,
                "resourceVersion": version.to_string()},
            "spec": {"holderIdentity": holder, "leaseDurationSeconds": 15, "renewTime": renewed},
        }))
    }

    #[tokio::test(start_paused = true)]
    async fn the_manager_counts_as_running_while_its_lease_is_renewed() {
        let clock = Clock::starting_at("2026-01-01T00:00:00Z".parse().unwrap());
        let woken = Arc::new(AtomicU32::new(0));
        let count = Arc::clone(&woken);
        let wake = Box::new(move || {
            count.fetch_add(1, Ordering::Relaxed);
        });
        let original = KruiseManager::new(clock.clone(), wake);
        let runs = || original.running(clock.now()).is_some();
        let pass = |seconds| tokio::time::sleep(std::time::Duration::from_secs(seconds));
        assert!(!runs());
        original.apply(WatchUpdate::All(vec![lease("one", "a", 1)], "1".to_owned()));
        assert!(runs(), "nobody knows yet whether it is renewed");
        pass(10).await;
        original.apply(WatchUpdate::Applied(lease("one", "b", 2)));
        pass(10).await;
        assert!(runs());
        // A write that does not renew the Lease does not count.
        original.apply(WatchUpdate::Applied(lease("one", "b", 3)));
        pass(5).await;
        assert!(!runs());
        original.apply(WatchUpdate::Applied(lease("two", "c", 4)));
        assert!(runs());
        original.apply(WatchUpdate::Applied(lease("", "d", 5)));
        assert!(!runs(), "it was given back");
        assert_eq!(woken.load(Ordering::Relaxed), 3);
    }
}
