//! The background loop. On every replica it follows the store and announces changes. On the leader
//! it also records what the clusters say, and writes to them what the store wants.
//!
//! On PostgreSQL a lease picks the leader. `write` has the order of the writes once, and one `Writer`
//! for each resource. Each write carries the resourceVersion that was read, so a late one cannot undo a
//! newer one. A pause tests the rollout's UID, generation and attempt instead, so that a busy status
//! cannot keep it out.
//!
//! One release's error stops no other. A write that fails becomes its target's reason. A release that
//! cannot be read or saved gets the event `release.stalled`, and is tried again.

mod failures;
mod slots;
mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use cluster::chain;
use futures::FutureExt;
use release::Claim;
use release::decide::advance::advance;
use release::decide::checks;
use release::decide::observe::{self, WriteResult};
use release::decide::overview::Catalog;
use release::decide::present::{self, UnreadyWorkload};
use release::decide::view::needs_person;
use release::model::{Moment, ReleaseEvent};
use release::record::ReleaseRecord;
use tracing::{Instrument, Span, error_span, info, warn};

use crate::random::random_hex;
use crate::service::{Rewinds, save_verb};
use crate::store::{ReleaseKey, StoreError};
use crate::{LiveUpdate, Releases};
use failures::{Failures, UpdateError};
use slots::WriteSlots;

const PRUNE_INTERVAL: Duration = Duration::from_secs(600);

impl Releases {
    /// Runs until `shutdown` resolves. Writes in flight are dropped; the next leader repeats them.
    pub async fn run(self, shutdown: impl Future<Output = ()>) {
        let holder = random_hex(8);
        let driver = ReleaseDriver::new(self.clone());
        tokio::select! {
            biased;
            () = shutdown => {}
            () = self.campaign(&holder) => {}
            () = driver.run() => {}
            () = self.follow_operators() => {}
        }
        self.lead_until(Moment::default());
        if self.database().is_shared()
            && let Err(error) = self.database().release_lease(&holder).await
        {
            warn!(error = chain(&error), "cannot release the lease; it will expire");
        }
    }

    /// Reads the operators' Leases where a release is unfinished. A slow cluster delays no tick.
    async fn follow_operators(&self) {
        loop {
            tokio::time::sleep(self.settings().timings.lease_read_interval()).await;
            // The driver reports an error of the database.
            if self.is_leader()
                && let Ok(catalog) = self.catalog().await
            {
                let mut served = BTreeSet::new();
                for release in catalog.active.values() {
                    served.extend(
                        release.unfinished().map(|it| (&*it.cluster, &*it.setup.namespace)),
                    );
                }
                self.fleet().read_leases(&served).await;
            }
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
            match self.database().hold_lease(holder, now, now + lease).await {
                Ok(held) => {
                    if held != self.is_leader() {
                        info!(leader = held, "leadership changed");
                    }
                    // Stopping early leaves room for clocks that differ.
                    self.lead_until(if held { now + lease * 2 / 3 } else { Moment::default() });
                }
                Err(error) => warn!(error = chain(&error), "cannot renew the lease"),
            }
            tokio::time::sleep(lease / 5).await;
        }
    }
}

struct ReleaseDriver {
    service: Releases,
    writes: WriteSlots,
    failures: Failures,
    /// What the store says about each cluster's silence.
    silent: BTreeMap<String, bool>,
    /// The releases that needed a person at the last tick.
    urgent: BTreeSet<String>,
    /// The workloads that lacked Pods at the last tick.
    unready: BTreeSet<UnreadyWorkload>,
    /// The freezes that were in force at the last tick.
    freezes: BTreeSet<String>,
    next_prune: Moment,
    rewinds: Rewinds,
}

impl ReleaseDriver {
    fn new(service: Releases) -> Self {
        Self {
            writes: WriteSlots::default(),
            failures: Failures::default(),
            silent: BTreeMap::new(),
            urgent: BTreeSet::new(),
            unready: BTreeSet::new(),
            freezes: BTreeSet::new(),
            next_prune: service.now(),
            rewinds: service.rewinds(),
            service,
        }
    }

    /// Starts afresh if the database has gone back in time, which stops the writes in flight.
    async fn catalog(&mut self) -> Result<Arc<Catalog>, StoreError> {
        loop {
            let catalog = self.service.catalog().await?;
            if self.service.rewinds() == self.rewinds {
                return Ok(catalog);
            }
            *self = Self::new(self.service.clone());
        }
    }

    async fn run(mut self) {
        let timings = self.service.settings().timings;
        loop {
            let pause = match self.tick().await {
                Ok(()) => timings.tick,
                Err(error) => {
                    warn!(error = chain(&error), "cannot update the releases; retrying");
                    self.writes = WriteSlots::default();
                    timings.retry
                }
            };
            let _ = tokio::time::timeout(pause, self.service.changed()).await;
        }
    }

    async fn tick(&mut self) -> Result<(), StoreError> {
        let catalog = self.catalog().await?;
        self.announce(&catalog);
        self.service.fleet().forget_old_plans();
        if !self.service.is_leader() {
            self.writes = WriteSlots::default();
            self.silent.clear();
            return Ok(());
        }
        self.record_silence().await?;
        let starting = self.service.fleet().starting();
        self.reconcile_all(&catalog).await?;
        let catalog = self.catalog().await?;
        self.writes.start(&self.service, &catalog, &starting);
        let now = self.service.now();
        if now >= self.next_prune {
            self.next_prune = now + PRUNE_INTERVAL;
            if let Err(error) = self.service.database().prune(now).await {
                warn!(error = chain(&error), "cannot delete old data");
            }
        }
        Ok(())
    }

    /// One release's error stops no other.
    async fn reconcile_all(&mut self, catalog: &Catalog) -> Result<(), StoreError> {
        let now = self.service.now();
        let mut results = self.writes.take_results(&self.service);
        for release in catalog.active.values() {
            // A write whose result is dropped here is repeated.
            if !self.failures.is_due(&release.id, now) {
                continue;
            }
            let results = results.remove(&release.id).unwrap_or_default();
            let claims = catalog.claims_on(&release.service, &release.stage);
            let work = self.reconcile(release, claims, &results).instrument(span(release));
            let error = match AssertUnwindSafe(work).catch_unwind().await {
                Ok(Ok(())) => {
                    self.failures.clear(&release.id);
                    self.writes.recorded(&release.id, &results);
                    continue;
                }
                Ok(Err(error)) => UpdateError::Store(error),
                Err(_) => UpdateError::Panicked,
            };
            self.failures.record(&self.service, &ReleaseKey::of(release), &error).await?;
        }
        for unreadable in self.service.unreadable().await {
            if self.failures.is_due(&unreadable.key.id, now) {
                self.failures.record(&self.service, &unreadable.key, &unreadable.error).await?;
            }
        }
        Ok(())
    }

    /// Publishes the changes that don't pass through the store.
    fn announce(&mut self, catalog: &Catalog) {
        let (service, releases) = (&self.service, catalog.active.values());
        let timings = &service.settings().timings;
        let unready = present::unready(catalog, &service.fleet().caches(), timings, service.now());
        let were_unready = std::mem::replace(&mut self.unready, unready);
        let short = self.unready.iter().filter(|it| it.needs_pods);
        service.fleet().watch_pods(
            &releases
                .clone()
                .flat_map(|it| it.unfinished())
                .map(|it| (it.cluster.as_str(), it.setup.namespace.as_str()))
                .chain(short.clone().map(|it| (it.cluster.as_str(), it.namespace.as_str())))
                .collect(),
        );
        let mut changes = service.fleet().take_changes();
        let moved = short.filter(|it| changes.pods_of.contains(&it.name));
        for it in self.unready.symmetric_difference(&were_unready).chain(moved) {
            let owner = (it.service.clone(), it.stage.clone());
            changes.releases.extend(it.release.clone().map(|id| (id, owner)));
            changes.objects = true;
        }
        // The page of a release that is over shows the present too.
        for (id, (name, stage)) in changes.releases {
            if !catalog.active.contains_key(&id) {
                service.publish(LiveUpdate::Release { id, service: name, stage });
            }
        }
        let in_force = catalog.freezes.iter().filter(|it| it.is_active(service.now()));
        let were_in_force =
            std::mem::replace(&mut self.freezes, in_force.map(|it| it.id.clone()).collect());
        let freezes_changed = were_in_force != self.freezes;
        if changes.objects || freezes_changed {
            service.publish(LiveUpdate::Fleet);
        }
        for namespace in service.fleet().take_rollout_changes() {
            service.publish(LiveUpdate::Rollouts { namespace });
        }
        let was_urgent = std::mem::take(&mut self.urgent);
        for release in releases {
            let urgent = needs_person(release, service.settings(), service.now());
            self.urgent.extend(urgent.then(|| release.id.clone()));
            if urgent != was_urgent.contains(&release.id)
                || freezes_changed
                || changes.pods_of.contains(&release.workload())
            {
                service.publish(LiveUpdate::of(release));
            }
        }
    }

    async fn record_silence(&mut self) -> Result<(), StoreError> {
        let mut news = Vec::new();
        for (name, cache) in self.service.fleet().caches().iter() {
            let cache = &cache.own;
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
        claims: &[Claim],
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
                claims,
                &service.settings().timings,
                now,
            );
            advance(before, &mut release, now);
            checks::act(release, &service.fleet().caches(), claims, service.settings(), now)
        };
        if step(cached) == *cached {
            return Ok(());
        }
        // A verb may have come in between, so decide again under the lock.
        let mut tx = service.database().begin().await?;
        if let Some(before) = tx.release(&cached.id).await? {
            let release = step(&before);
            warn_of_foreign_changes(&before, &release);
            save_verb(&mut tx, &before, &release).await?;
        }
        tx.commit().await
    }
}

fn warn_of_foreign_changes(before: &ReleaseRecord, release: &ReleaseRecord) {
    for (old, new) in before.targets.iter().zip(&release.targets) {
        if let (None, Some(foreign)) = (&old.observed.foreign, &new.observed.foreign) {
            let reason = &foreign.reason.message;
            warn!(cluster = new.cluster, reason, "the workload is not what the release has seen");
        }
    }
}

/// The span of everything that the driver does for a release. Its level keeps it in every log.
fn span(release: &ReleaseRecord) -> Span {
    error_span!("release", release = release.id, service = release.service, stage = release.stage)
}
