//! The background loop. On every replica it follows the store and announces changes. On the leader
//! it also records what the clusters say, and writes to them what the store wants.

mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use cluster::chain;
use futures::FutureExt;
use release::decide::advance::advance;
use release::decide::observe::{self, WriteResult};
use release::decide::overview::Catalog;
use release::decide::view::needs_person;
use release::model::{Moment, ReasonCode, ReleaseEvent};
use release::record::ReleaseRecord;
use tokio::task::JoinHandle;
use tracing::{info, warn};

use crate::random::random_hex;
use crate::service::save;
use crate::store::StoreError;
use crate::{LiveUpdate, Releases};

const PRUNE_INTERVAL: Duration = Duration::from_secs(600);

impl Releases {
    /// Runs until `shutdown` resolves. Writes in flight are dropped; the next leader repeats them.
    pub async fn run(self, shutdown: impl Future<Output = ()>) {
        let holder = random_hex(8);
        let driver = ReleaseDriver {
            service: self.clone(),
            writes: BTreeMap::new(),
            silent: BTreeMap::new(),
            urgent: BTreeSet::new(),
            next_prune: self.now(),
        };
        tokio::select! {
            biased;
            () = shutdown => {}
            () = self.campaign(&holder) => {}
            () = driver.run() => {}
        }
        self.lead_until(Moment::default());
        if self.database().is_shared() && self.database().release_lease(&holder).await.is_err() {
            warn!("cannot release the lease; it will expire");
        }
    }

    async fn campaign(&self, holder: &str) {
        if !self.database().is_shared() {
            // The file lock keeps other replicas away.
            self.lead_until(Moment::from_millis(i64::MAX));
            return std::future::pending().await;
        }
        let lease = self.settings().timings.lease;
        loop {
            let now = self.now();
            if let Ok(held) = self.database().hold_lease(holder, now, now + lease).await {
                if held != self.is_leader() {
                    info!(leader = held, "leadership changed");
                }
                // Stopping early leaves room for clocks that differ.
                self.lead_until(if held { now + lease * 2 / 3 } else { Moment::default() });
            }
            tokio::time::sleep(lease / 5).await;
        }
    }
}

struct ReleaseDriver {
    service: Releases,
    /// By release and cluster.
    writes: BTreeMap<(String, String), WriteSlot>,
    /// What the store says about each cluster's silence.
    silent: BTreeMap<String, bool>,
    /// The releases that needed a person at the last tick.
    urgent: BTreeSet<String>,
    next_prune: Moment,
}

/// The tries to bring one target up to `wanted`. Dropping it stops the one in flight.
struct WriteSlot {
    wanted: i64,
    task: Option<JoinHandle<WriteResult>>,
    next_try: Moment,
    delay: Duration,
}

impl Drop for WriteSlot {
    fn drop(&mut self) {
        self.task.iter().for_each(JoinHandle::abort);
    }
}

impl ReleaseDriver {
    async fn run(mut self) {
        let timings = self.service.settings().timings;
        loop {
            let pause = match self.tick().await {
                Ok(()) => timings.tick,
                Err(error) => {
                    warn!(error = chain(&error), "cannot update the releases; retrying");
                    self.writes.clear();
                    timings.retry
                }
            };
            let _ = tokio::time::timeout(pause, self.service.changed()).await;
        }
    }

    async fn tick(&mut self) -> Result<(), StoreError> {
        let catalog = self.service.catalog().await?;
        self.announce(&catalog);
        if !self.service.is_leader() {
            self.writes.clear();
            self.silent.clear();
            return Ok(());
        }
        self.record_silence().await?;
        let mut results = self.finished_writes();
        for release in catalog.active.values() {
            self.reconcile(release, &results.remove(&release.id).unwrap_or_default()).await?;
        }
        let catalog = self.service.catalog().await?;
        self.start_writes(&catalog);
        let now = self.service.now();
        if now >= self.next_prune {
            self.next_prune = now + PRUNE_INTERVAL;
            self.service.database().prune(now).await?;
        }
        Ok(())
    }

    /// Publishes the changes that don't pass through the store.
    fn announce(&mut self, catalog: &Catalog) {
        let (service, releases) = (&self.service, catalog.active.values());
        service.fleet().watch_pods(
            &releases
                .clone()
                .flat_map(|it| it.unfinished())
                .map(|it| it.cluster.as_str())
                .collect(),
        );
        let changes = service.fleet().take_changes();
        if changes.objects {
            service.publish(LiveUpdate::Fleet);
        }
        let was_urgent = std::mem::take(&mut self.urgent);
        for release in releases {
            let urgent = needs_person(release, service.settings(), service.now());
            self.urgent.extend(urgent.then(|| release.id.clone()));
            if urgent != was_urgent.contains(&release.id)
                || changes.pods_of.contains(&release.workload())
            {
                service.publish(LiveUpdate::of(release));
            }
        }
    }

    async fn record_silence(&mut self) -> Result<(), StoreError> {
        let mut news = Vec::new();
        for (name, cache) in self.service.fleet().caches().iter() {
            if (cache.silent || cache.answers()) && self.silent.get(name) != Some(&cache.silent) {
                news.push((name.clone(), cache.silent));
            }
        }
        if news.is_empty() {
            return Ok(());
        }
        let mut tx = self.service.database().begin().await?;
        for (cluster, silent) in &news {
            if tx.set_silent(cluster, *silent).await? {
                let (kind, message) = if *silent {
                    ("cluster.silent", "stopped answering")
                } else {
                    ("cluster.back", "answers again")
                };
                tx.append_event(ReleaseEvent {
                    kind: kind.to_owned(),
                    time: self.service.now(),
                    cluster: Some(cluster.clone()),
                    message: message.to_owned(),
                    ..ReleaseEvent::default()
                })
                .await?;
            }
        }
        tx.commit().await?;
        self.silent.extend(news);
        Ok(())
    }

    async fn reconcile(
        &self,
        cached: &ReleaseRecord,
        results: &[WriteResult],
    ) -> Result<(), StoreError> {
        let service = &self.service;
        let step = |before: &ReleaseRecord| {
            let (mut release, now) = (before.clone(), service.now());
            for result in results {
                observe::write(&mut release, result, now);
            }
            observe::caches(
                &mut release,
                &service.fleet().caches(),
                &service.settings().timings,
                now,
            );
            advance(before, &mut release, now);
            release
        };
        if step(cached) == *cached {
            return Ok(());
        }
        // A verb may have come in between, so decide again under the lock.
        let mut tx = service.database().begin().await?;
        if let Some(before) = tx.release(&cached.id).await? {
            save(&mut tx, &before, &step(&before)).await?;
        }
        tx.commit().await
    }

    /// The results since the last tick, by release.
    fn finished_writes(&mut self) -> BTreeMap<String, Vec<WriteResult>> {
        let mut results: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for ((release, _), slot) in &mut self.writes {
            let Some(ended) = slot.task.as_mut().and_then(FutureExt::now_or_never) else {
                continue;
            };
            let timings = self.service.settings().timings;
            (slot.task, slot.next_try) = (None, self.service.now() + slot.delay);
            slot.delay = (slot.delay * 2).max(timings.tick).min(timings.retry);
            results.entry(release.clone()).or_default().extend(ended.ok());
        }
        results
    }

    fn start_writes(&mut self, catalog: &Catalog) {
        let now = self.service.now();
        self.writes.retain(|(release, cluster), slot| {
            let target = catalog.active.get(release).and_then(|it| it.target(cluster));
            target.is_some_and(|it| it.needs_write() && it.wanted == slot.wanted)
        });
        for release in catalog.active.values() {
            for (index, target) in
                release.targets.iter().enumerate().filter(|(_, it)| it.needs_write())
            {
                let slot = self
                    .writes
                    .entry((release.id.clone(), target.cluster.clone()))
                    .or_insert(WriteSlot {
                        wanted: target.wanted,
                        task: None,
                        next_try: now,
                        delay: Duration::ZERO,
                    });
                // These wait for a person, whose verb makes a new slot.
                let refusal = target.observed.refusal.as_ref().filter(|_| !slot.delay.is_zero());
                let hopeless = refusal.is_some_and(|it| {
                    matches!(it.code, ReasonCode::InvalidManifest | ReasonCode::ChangedSincePlan)
                }) && target.outcome.is_none()
                    && !target.paused;
                if slot.task.is_none() && now >= slot.next_try && !hopeless {
                    slot.task = Some(tokio::spawn(write::deliver(
                        self.service.clone(),
                        Arc::clone(release),
                        index,
                    )));
                }
            }
        }
    }
}
