//! The release service: what the HTTP API and the page call.
//!
//! A request about a release never writes to a cluster. Each change is one transaction with its events,
//! its audit entry and its idempotent answer.
//!
//! No caller stalls another. A launch is planned on a worker thread, from a snapshot and a copy of the
//! caches, and its transaction checks that the stored inputs have not changed. Each caller holds only a
//! few places in the queues for the workers, the connections and the write lock (`turns`). The numbers
//! are in `release::limits` and `bedrock::limits`.

mod callback;
mod change;
mod error;
mod freeze;
mod launch;
mod questions;
mod read;
mod refusals;
mod turns;
mod retire;
mod rollouts;
mod verb;
mod versions;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use cluster::Clock;
use release::decide::overview::Catalog;
use release::decide::view::Viewer;
use release::model::{Moment, ReleaseState};
use release::record::ReleaseRecord;
use release::{Caller, ErrorCode, Refusal, ReleaseSettings};
use tokio::sync::{Mutex, Notify, broadcast, watch};
use tokio::time::Instant;

use crate::store::{Lineage, Revision, StoreError, UnreadableRelease};
use crate::{Database, Fleet, Rollouts};

pub(crate) use change::save_verb;
pub use error::ServiceError;
pub(crate) use refusals::Refused;
pub(crate) use turns::Turn;

/// The release service. Clones share it.
#[derive(Clone)]
pub struct Releases(Arc<ServiceState>);

struct ServiceState {
    settings: Arc<ReleaseSettings>,
    database: Database,
    fleet: Fleet,
    rollouts: Rollouts,
    clock: Clock,
    catalog: watch::Sender<Arc<Catalog>>,
    loaded: Mutex<CatalogLoad>,
    rewinds: watch::Sender<Rewinds>,
    updates: broadcast::Sender<LiveUpdate>,
    changed: Notify,
    /// Until when this replica may write to the clusters, in milliseconds.
    leader_until: AtomicI64,
    /// For plans, launches and new versions.
    file_turns: turns::Turns,
    /// Verbs have their own, so that a rollback never waits for a plan.
    verb_turns: turns::Turns,
    read_turns: turns::Turns,
    workers: turns::Workers,
    refusals: refusals::RefusalCounts,
}

/// What the last load of the catalog found.
#[derive(Default)]
struct CatalogLoad {
    revision: Option<Revision>,
    started: Option<Instant>,
    /// The releases that the catalog lacks, by id. A repair by hand raises no counter, so while
    /// there are any, every call loads again.
    unreadable: BTreeMap<String, Arc<UnreadableRelease>>,
}

/// The times that the database went back under this replica. Whoever keeps something that came from
/// the database drops it when this changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Rewinds {
    pub count: u64,
    /// Event numbers up to this one may have been given out twice.
    pub last_event: i64,
}

/// A hint to read again. It also arrives for changes made by another replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LiveUpdate {
    /// There are new events.
    Events,
    /// A release or its Pods have changed.
    Release { id: String, service: String, stage: String },
    /// Workloads or clusters have changed.
    Fleet,
    /// Rollouts have changed in a namespace, or with `None` in any.
    Rollouts { namespace: Option<String> },
}

/// Numbers for metrics.
#[derive(Clone, Debug)]
pub struct ReleaseStats {
    pub leader: bool,
    pub clusters: usize,
    pub silent_clusters: usize,
    /// Targets whose cluster is configured, and has not taken the last write yet.
    pub pending_writes: usize,
    pub unfinished: BTreeMap<ReleaseState, usize>,
    /// How often the database has gone back in time under this replica.
    pub rewinds: u64,
}

impl Releases {
    /// Loads the unfinished releases. Nothing reaches a cluster until [`Releases::run`] runs.
    pub async fn new(
        settings: ReleaseSettings,
        database: Database,
        fleet: Fleet,
        clock: Clock,
    ) -> Result<Self, StoreError> {
        fleet.watch_further(&settings.watch_namespaces);
        let service = Self(Arc::new(ServiceState {
            settings: Arc::new(settings),
            rollouts: Rollouts::of(fleet.clone(), clock.clone()),
            database,
            fleet,
            clock,
            catalog: watch::Sender::default(),
            loaded: Mutex::default(),
            rewinds: watch::Sender::default(),
            updates: broadcast::Sender::new(1024),
            changed: Notify::new(),
            leader_until: AtomicI64::new(0),
            file_turns: turns::Turns::new(1),
            verb_turns: turns::Turns::new(1),
            read_turns: turns::Turns::new(release::limits::READS),
            workers: turns::Workers::default(),
            refusals: refusals::RefusalCounts::default(),
        }));
        service.catalog().await?;
        Ok(service)
    }

    pub fn settings(&self) -> &ReleaseSettings {
        &self.0.settings
    }

    pub fn database(&self) -> &Database {
        &self.0.database
    }

    pub fn fleet(&self) -> &Fleet {
        &self.0.fleet
    }

    pub fn now(&self) -> Moment {
        self.0.clock.now().into()
    }

    pub fn subscribe(&self) -> broadcast::Receiver<LiveUpdate> {
        self.0.updates.subscribe()
    }

    pub fn stats(&self) -> ReleaseStats {
        let (catalog, caches) = (self.0.catalog.borrow().clone(), self.fleet().caches());
        let mut unfinished = BTreeMap::new();
        for release in catalog.active.values().filter(|release| release.outcome().is_none()) {
            *unfinished.entry(release.state()).or_default() += 1;
        }
        ReleaseStats {
            leader: self.is_leader(),
            clusters: caches.len(),
            silent_clusters: caches.values().filter(|cache| cache.own.silent).count(),
            pending_writes: catalog
                .active
                .values()
                .flat_map(|it| &it.targets)
                .filter(|it| it.needs_write() && caches.contains_key(&it.cluster))
                .count(),
            unfinished,
            rewinds: self.rewinds().count,
        }
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.now().millis() < self.0.leader_until.load(Ordering::SeqCst)
    }

    pub(crate) fn lead_until(&self, time: Moment) {
        self.0.leader_until.store(time.millis(), Ordering::SeqCst);
    }

    /// Resolves after this replica has accepted a change.
    pub(crate) async fn changed(&self) {
        self.0.changed.notified().await;
    }

    pub(crate) fn publish(&self, update: LiveUpdate) {
        // It fails only if nobody listens.
        let _ = self.0.updates.send(update);
    }

    /// The catalog, with everything that any replica has committed so far.
    pub(crate) async fn catalog(&self) -> Result<Arc<Catalog>, StoreError> {
        let asked = Instant::now();
        let newest = self.database().newest_revision().await?;
        let mut loaded = self.0.loaded.lock().await;
        let before = self.0.catalog.borrow().clone();
        let is_current = loaded.revision == Some(newest) && loaded.unreadable.is_empty();
        if is_current || loaded.started > Some(asked) {
            return Ok(before);
        }
        let started = Instant::now();
        let mut tx = self.database().snapshot().await?;
        let newest = tx.newest_revision().await?;
        let earlier = loaded.revision.clone();
        let lineage = match &earlier {
            Some(earlier) => tx.lineage(earlier, &newest).await?,
            None => Lineage::Unknown,
        };
        let (mut catalog, after, releases) = match (&earlier, lineage) {
            (Some(earlier), Lineage::Continues) => (
                Arc::clone(&before),
                earlier.number,
                tx.releases_changed(earlier.number, loaded.unreadable.keys()).await?,
            ),
            _ => (Arc::default(), 0, tx.active_releases().await?),
        };
        let (services, claims) =
            (tx.services_changed(after).await?, tx.claims_changed(after).await?);
        let next = Arc::make_mut(&mut catalog);
        if after == 0 || !claims.is_empty() {
            next.add_claims(claims);
            // Whoever reads this catalog finds a cache for each of its claims.
            self.fleet().watch_launched(next.named_namespaces());
        }
        if after == 0 {
            tx.cancelled_releases().await?.into_iter().for_each(|it| next.put_release(it));
        }
        next.freezes = tx.open_freezes(self.now()).await?;
        next.services.extend(services.into_iter().map(|(name, stages)| (name, Arc::new(stages))));
        loaded.unreadable.clear();
        for release in releases {
            let release = match release {
                Ok(release) => release,
                Err(unreadable) => {
                    next.active.remove(&unreadable.key.id);
                    loaded.unreadable.insert(unreadable.key.id.clone(), Arc::new(unreadable));
                    continue;
                }
            };
            self.publish(LiveUpdate::of(&release));
            next.put_release(release);
        }
        self.0.catalog.send_replace(Arc::clone(&catalog));
        if let Some(earlier) = &earlier {
            if lineage == Lineage::Rewound {
                self.note_rewind(earlier, &newest);
            }
            if lineage != Lineage::Continues {
                before.active.values().for_each(|release| self.publish(LiveUpdate::of(release)));
                self.publish(LiveUpdate::Fleet);
            }
            if lineage != Lineage::Continues || earlier.event != newest.event {
                self.publish(LiveUpdate::Events);
            }
        }
        (loaded.revision, loaded.started) = (Some(newest), Some(started));
        Ok(catalog)
    }

    fn note_rewind(&self, lost: &Revision, newest: &Revision) {
        tracing::error!(
            lost_revision = lost.number,
            revision = newest.number,
            "the database has gone back in time, and was loaded again; \
             check the releases and tokens as after a restore"
        );
        self.0.rewinds.send_modify(|rewinds| {
            rewinds.count += 1;
            rewinds.last_event = rewinds.last_event.max(lost.event);
        });
        if self.database().is_shared() {
            // The lease has gone back too, so another replica may have taken it.
            self.lead_until(Moment::default());
        }
    }

    /// As of the last call of [`Self::catalog`].
    pub(crate) fn rewinds(&self) -> Rewinds {
        *self.0.rewinds.borrow()
    }

    /// The releases that the catalog lacks because they can't be read.
    pub(crate) async fn unreadable(&self) -> Vec<Arc<UnreadableRelease>> {
        self.0.loaded.lock().await.unreadable.values().cloned().collect()
    }

    fn viewer<'a>(&'a self, caller: &'a Caller) -> Viewer<'a> {
        Viewer { caller, settings: self.settings(), now: self.now() }
    }
}

impl LiveUpdate {
    pub(crate) fn of(release: &ReleaseRecord) -> Self {
        Self::Release {
            id: release.id.clone(),
            service: release.service.clone(),
            stage: release.stage.clone(),
        }
    }
}

fn not_found(what: impl std::fmt::Display) -> ServiceError {
    Refusal::new(ErrorCode::NotFound, format!("There is no {what}.")).into()
}
