//! The controller's dependencies and the state that all reconciles share.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};

use cluster::{ApiClient, Caches, Clock, KruiseManager, Leadership, Trigger};
use jiff::{SignedDuration, Timestamp};
use kube::Client;
use objects::{Front, Subject};
use tokio::sync::{Notify, watch};

use crate::gates::Gates;
use crate::metrics::Metrics;
use crate::outbox::Outbox;

/// The controller's configuration.
#[derive(Clone, Debug)]
pub struct ControllerSettings {
    /// The engine's settings.
    pub engine: engine::world::Settings,
    /// The engine's settings for Rollouts.
    pub rollout: engine::front::rollout::RolloutSettings,
    /// The feature gates.
    pub gates: Gates,
    /// The namespace to serve; `None` for all.
    pub namespace: Option<String>,
    /// The maximum number of concurrent reconciles.
    pub concurrency: usize,
    /// The least time between two reconciles of a rollout for watch events.
    pub least_rest: SignedDuration,
    /// Whether other threads wait for users' scripts. Else they take no virtual time, and a run replays.
    pub scripts_on_threads: bool,
    /// Seeds the backoff jitter; the same seed gives the same delays.
    pub seed: u64,
    /// The name of this replica in Events.
    pub identity: String,
}

impl Default for ControllerSettings {
    fn default() -> Self {
        Self {
            engine: engine::world::Settings::default(),
            rollout: engine::front::rollout::RolloutSettings::default(),
            gates: Gates::default(),
            namespace: None,
            concurrency: 16,
            least_rest: crate::pace::LEAST_REST,
            scripts_on_threads: false,
            seed: 0,
            identity: "sluice".to_owned(),
        }
    }
}

/// The controller's dependencies.
#[derive(Clone)]
pub struct Context {
    /// Talks to the API server; must not retry by itself.
    pub client: Client,
    /// The time source.
    pub clock: Clock,
    /// The controller's configuration.
    pub settings: ControllerSettings,
    /// Whether this process may write.
    pub leadership: watch::Receiver<Leadership>,
    /// The Prometheus metrics.
    pub metrics: Metrics,
    /// The caches and the reconciles that they request.
    pub triggers: Triggers,
}

impl Context {
    /// Whether this process may write now, by its own clock.
    pub fn is_leader(&self) -> bool {
        self.leadership.borrow().holds(self.clock.now())
    }
}

/// Collects reconcile requests from the caches and from background tasks. Clones share them.
#[derive(Clone)]
pub struct Triggers {
    /// The caches whose changes trigger reconciles.
    pub caches: Arc<Caches>,
    woken: Arc<Mutex<BTreeMap<Subject, Trigger>>>,
    notified: Arc<Notify>,
    /// Weak to avoid a cycle: the detector's callback holds a clone of these triggers.
    kruise_manager: Arc<OnceLock<Weak<KruiseManager>>>,
}

impl Triggers {
    /// Creates empty caches that report their changes here.
    #[expect(clippy::new_without_default, reason = "it makes caches, not a default value")]
    pub fn new() -> Self {
        let woken: Arc<Mutex<BTreeMap<Subject, Trigger>>> = Arc::default();
        let notified = Arc::new(Notify::new());
        let (inner, notify) = (Arc::clone(&woken), Arc::clone(&notified));
        let caches = Caches::new(Box::new(move |subject, why| {
            let mut woken = inner.lock().unwrap_or_else(PoisonError::into_inner);
            let entry = woken.entry(subject.clone()).or_insert(why);
            *entry = (*entry).max(why);
            notify.notify_one();
        }));
        Self { caches, woken, notified, kruise_manager: Arc::default() }
    }

    /// Registers the detector for a running OpenKruise Rollouts manager.
    pub(crate) fn set_kruise_manager(&self, kruise_manager: &Arc<KruiseManager>) {
        // If two controllers share the caches, the first one's detector serves both.
        let _ = self.kruise_manager.set(Arc::downgrade(kruise_manager));
    }

    /// Whether OpenKruise Rollouts is running, in which case we leave its resources and workloads
    /// alone.
    pub(crate) fn kruise_manager_runs(&self, now: Timestamp) -> bool {
        let kruise_manager = self.kruise_manager.get().and_then(Weak::upgrade);
        kruise_manager.is_some_and(|kruise_manager| kruise_manager.running(now).is_some())
    }

    /// Resolves when a reconcile has been requested.
    pub(crate) async fn notified(&self) {
        self.notified.notified().await;
    }

    /// Requests a reconcile of every Rollout and BatchRelease.
    pub(crate) fn wake_batches(&self) {
        let batches = self.caches.subjects().into_iter();
        let batches = batches.filter(|subject| subject.front != Front::StatefulsetRollout);
        for subject in batches {
            self.wake(subject);
        }
    }

    /// Asks for a reconcile of `subject`, paced like one that a watch event asks for.
    pub fn wake(&self, subject: Subject) {
        let mut woken = self.woken.lock().unwrap_or_else(PoisonError::into_inner);
        woken.entry(subject).or_insert(Trigger::Event);
        self.notified.notify_one();
    }

    /// Takes the requests made since the last call.
    pub(crate) fn take(&self) -> BTreeMap<Subject, Trigger> {
        std::mem::take(&mut *self.woken.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// The state that all reconciles share.
pub(crate) struct Reconciler {
    pub(crate) context: Context,
    pub(crate) api_client: ApiClient,
    pub(crate) outbox: Outbox,
    /// Detects a running OpenKruise Rollouts manager.
    pub(crate) kruise_manager: Arc<KruiseManager>,
}
