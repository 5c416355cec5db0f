//! The control loop. One task owns the queue and all per-rollout state, and runs a bounded number
//! of reconciles concurrently.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use cluster::observe::orphans::{Orphan, orphans};
use cluster::{ApiClient, Clock, Event, Events, KruiseManager, Leadership, Trigger};
use engine::event::EventReason;
use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use jiff::{SignedDuration, Timestamp};
use objects::{Front, Subject};
use thiserror::Error;
use tokio::sync::watch;
use tracing::{info, warn};

use crate::backoff::after;
use crate::context::{Context, ControllerSettings, Reconciler};
use crate::inbox::{self, Inbox, InboxSender};
use crate::metrics::Gauges;
use crate::outbox::Outbox;
use crate::queue::Queue;
use crate::reconcile::state::ReconcileState;
use crate::reconcile::{Finished, Reconciled, reconcile};

/// The lease was lost. Another replica may be acting, so this one must stop.
#[derive(Debug, Error)]
#[error("the lease was lost")]
pub struct LeaseLost;

/// A Rollout moves no Pod itself, so it follows events no sooner than this after its last write.
const ROLLOUT_DEBOUNCE: SignedDuration = SignedDuration::from_millis(200);

/// The delay between a Rollout's deletion and the search for orphans. Watches of different kinds
/// can lag behind each other.
const ORPHAN_DELAY: SignedDuration = SignedDuration::from_secs(5);

/// How long running reconciles and background tasks may take to finish at shutdown.
const GRACE: Duration = Duration::from_secs(15);

/// The control loop with its watches and background tasks. Nothing runs unless [`run`](Self::run) or
/// [`step`](Self::step) is being awaited.
pub struct Controller {
    state: LoopState,
    lease: Lease,
    reconciles: Reconciles,
    /// Requests that reconciles have left running.
    detached: FuturesUnordered<BoxFuture<'static, (Subject, Finished)>>,
    /// Run until they are dropped.
    watches: FuturesUnordered<BoxFuture<'static, ()>>,
    /// End by themselves once `state` is dropped and their queues are empty.
    tasks: FuturesUnordered<BoxFuture<'static, ()>>,
}

impl Controller {
    /// A controller that has not made any request yet.
    pub fn new(context: Context) -> Self {
        let Context { client, clock, settings, triggers, .. } = &context;
        let (namespace, seed) = (settings.namespace.as_deref(), settings.seed);
        let watches = triggers.caches.watches(client, namespace, seed);
        let watches: FuturesUnordered<_> = watches.into_iter().map(|(_, watch)| watch).collect();
        let api_client = ApiClient { client: client.clone(), clock: clock.clone() };
        let events = Events::new(api_client.clone(), &settings.identity);
        let (outbox, worker) = Outbox::new(events, clock.clone(), seed);
        let waker = triggers.clone();
        let kruise_manager =
            KruiseManager::new(clock.clone(), Box::new(move || waker.wake_batches()));
        triggers.set_kruise_manager(&kruise_manager);
        watches.push(kruise_manager.watch(client, namespace, seed));
        watches.push(triggers.caches.watch_events(client, namespace, seed));
        watches.push(triggers.caches.watch_nodes(client, namespace, seed));
        watches.push(triggers.caches.watch_checks(client, namespace, seed));
        watches.push(triggers.caches.watch_networks(client, namespace, seed));
        watches.push(triggers.caches.watch_traffic_routings(client, namespace, seed));
        Self {
            lease: Lease::of(&context),
            state: LoopState::new(Reconciler { context, api_client, outbox, kruise_manager }),
            reconciles: Reconciles::new(),
            detached: FuturesUnordered::new(),
            watches,
            tasks: [worker.boxed()].into_iter().collect(),
        }
    }

    /// Adds a background task, which should return once its [`Inbox`] has ended. It shares a thread with the
    /// loop and must not block.
    pub fn spawn<F>(&mut self, task: impl FnOnce(Context, Inbox) -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let (sender, inbox) = inbox::channel();
        self.state.inboxes.push(sender);
        self.tasks.push(task(self.state.reconciler.context.clone(), inbox).boxed());
    }

    /// Reconciles until `shutdown` resolves, then lets running reconciles and background tasks finish.
    ///
    /// Watches run from the start; reconciles only while this process holds the lease.
    ///
    /// # Errors
    /// The lease was lost. Everything in flight is dropped at once.
    pub async fn run(mut self, shutdown: impl Future<Output = ()>) -> Result<(), LeaseLost> {
        let concurrency = self.state.reconciler.context.settings.concurrency;
        let mut shutdown = pin!(shutdown);
        loop {
            tokio::select! {
                biased;
                () = &mut shutdown => break,
                reconciled = self.next(concurrency) => reconciled?,
            };
        }
        info!(reconciles = self.reconciles.len(), "stopping");
        tokio::time::timeout(GRACE, self.drain()).await.unwrap_or_else(|_| {
            warn!("work was still unfinished after {GRACE:?}; the next leader takes it over");
            Ok(())
        })
    }

    /// Waits until a reconcile is due, runs exactly that one, and returns its subject. Cancel safe.
    ///
    /// # Errors
    /// The lease was lost.
    pub async fn step(&mut self) -> Result<Subject, LeaseLost> {
        self.next(1).await
    }

    /// Drives everything until a reconcile ends, with at most `concurrency` of them running.
    async fn next(&mut self, concurrency: usize) -> Result<Subject, LeaseLost> {
        loop {
            self.state.start(&mut self.reconciles, concurrency);
            let alarm = self.state.alarm(self.reconciles.len() < concurrency);
            let notified = self.state.notified();
            tokio::select! {
                biased;
                lost = self.lease.change() => lost?,
                Some((subject, finished)) = self.detached.next() => self.state.deliver(subject, finished),
                Some(mut done) = self.reconciles.next() => {
                    let subject = done.subject.clone();
                    for request in done.state.iter_mut().flat_map(|it| it.detached.drain(..)) {
                        let subject = subject.clone();
                        self.detached.push(request.map(|finished| (subject, finished)).boxed());
                    }
                    self.state.finish(done);
                    return Ok(subject);
                }
                () = notified => {}
                Some(()) = self.watches.next() => {}
                Some(()) = self.tasks.next() => {}
                () = alarm => {}
            }
        }
    }

    async fn drain(mut self) -> Result<(), LeaseLost> {
        while !self.reconciles.is_empty() {
            self.next(0).await?;
        }
        // An eviction that is cut off may cost the budget a slot for two minutes.
        while !self.detached.is_empty() {
            tokio::select! {
                biased;
                lost = self.lease.change() => lost?,
                _ = self.detached.next() => {}
                Some(()) = self.watches.next() => {}
            }
        }
        // This closes the outbox and every inbox.
        drop(self.state);
        while !self.tasks.is_empty() {
            tokio::select! {
                biased;
                lost = self.lease.change() => lost?,
                _ = self.tasks.next() => {}
            }
        }
        Ok(())
    }
}

type Reconciles = FuturesUnordered<BoxFuture<'static, Reconciled>>;

/// The state that the loop's task owns.
struct LoopState {
    reconciler: Arc<Reconciler>,
    queue: Queue,
    /// One for each background task.
    inboxes: Vec<InboxSender>,
    states: BTreeMap<Subject, ReconcileState>,
    /// Subjects that received an event while they were being reconciled.
    overtaken: BTreeSet<Subject>,
    /// Results of detached requests that no reconcile has seen yet.
    finished: BTreeMap<Subject, Vec<Finished>>,
    rollouts: BTreeMap<Subject, Gauges>,
    /// Workloads that are still marked for a release whose Rollout and BatchRelease are gone.
    orphans: BTreeSet<Orphan>,
    /// When to search for orphans next. Set after a subject is deleted.
    sweep: Option<Timestamp>,
}

impl LoopState {
    fn new(reconciler: Reconciler) -> Self {
        Self {
            reconciler: Arc::new(reconciler),
            queue: Queue::default(),
            inboxes: Vec::new(),
            states: BTreeMap::new(),
            overtaken: BTreeSet::new(),
            finished: BTreeMap::new(),
            rollouts: BTreeMap::new(),
            orphans: BTreeSet::new(),
            sweep: Some(Timestamp::MIN),
        }
    }

    /// Asks for the reconcile that an event needs, at the subject's pace.
    fn schedule_event(&mut self, subject: Subject) {
        if self.queue.is_running(&subject) {
            // The running reconcile has the state needed for pacing, so `finish` queues this one.
            self.overtaken.insert(subject);
            return;
        }
        let now = self.reconciler.context.clock.now();
        let at = self.states.get(&subject).map_or(now, |state| {
            let wrote = state.wrote_at.max(state.outcome.acted_at);
            let debounced = wrote.filter(|_| subject.front == Front::Rollout);
            state.pace.next_look(debounced.map_or(now, |at| after(at, ROLLOUT_DEBOUNCE).max(now)))
        });
        self.queue.schedule(&subject, at);
    }

    /// Keeps the result of a detached request for its subject's next reconcile.
    fn deliver(&mut self, subject: Subject, finished: Finished) {
        self.finished.entry(subject.clone()).or_default().push(finished);
        self.schedule_event(subject);
    }

    fn may_reconcile(&self) -> bool {
        self.reconciler.context.is_leader() && self.reconciler.context.triggers.caches.ready()
    }

    /// Queues the triggered subjects and starts due reconciles, up to `concurrency`.
    fn start(&mut self, reconciles: &mut Reconciles, concurrency: usize) {
        let now = self.reconciler.context.clock.now();
        let ControllerSettings { seed, .. } = self.reconciler.context.settings;
        for (subject, why) in self.reconciler.context.triggers.take() {
            match why {
                Trigger::Event => self.schedule_event(subject),
                Trigger::Changed => self.queue.schedule(&subject, now),
            }
        }
        self.reconciler.context.metrics.leading(self.reconciler.context.is_leader());
        self.reconciler.context.metrics.queue_length(self.queue.len());
        if self.may_reconcile() && self.sweep.is_some_and(|at| at <= now) {
            self.find_orphans(now);
        }
        while self.may_reconcile() && reconciles.len() < concurrency {
            let Some(subject) = self.queue.take(now) else { break };
            let mut state =
                self.states.remove(&subject).unwrap_or_else(|| ReconcileState::new(seed));
            state.finished.extend(self.finished.remove(&subject).unwrap_or_default());
            let reconciler = Arc::clone(&self.reconciler);
            reconciles.push(async move { reconcile(&reconciler, subject, state).await }.boxed());
        }
    }

    /// Reports workloads that are still marked for a release that no longer exists.
    fn find_orphans(&mut self, now: Timestamp) {
        let first = self.sweep.take() == Some(Timestamp::MIN);
        if first {
            // The initial lists were taken at different times; let the watches catch up.
            self.sweep = now.checked_add(ORPHAN_DELAY).ok();
            return;
        }
        let found: BTreeSet<Orphan> =
            orphans(&self.reconciler.context.triggers.caches).into_iter().collect();
        for orphan in found.difference(&self.orphans) {
            let note = orphan.text();
            warn!(workload = %orphan.workload, "{note}");
            let (reason, action) = (EventReason::ReleaseGone.name().to_owned(), "Hold".to_owned());
            let event = Event { warning: true, reason, action, note };
            // There is no status to store this in; each new leader finds the orphans again.
            let (outbox, about) = (&self.reconciler.outbox, (&orphan.workload).into());
            let notice = outbox.prepare(&about, &orphan.uid, event);
            outbox.put(about, orphan.uid.clone(), notice);
        }
        self.reconciler.context.metrics.orphans(found.len());
        self.orphans = found;
    }

    fn finish(&mut self, done: Reconciled) {
        if self.sweep.is_none() && (done.state.is_none() || !self.orphans.is_empty()) {
            self.sweep = self.reconciler.context.clock.now().checked_add(ORPHAN_DELAY).ok();
        }
        self.queue.finish(&done.subject);
        for inbox in &self.inboxes {
            inbox.put(&done.subject);
        }
        let before = self.rollouts.remove(&done.subject);
        let metrics = &self.reconciler.context.metrics;
        metrics.rollouts(&done.subject.key, before.as_ref(), done.gauges.as_ref());
        if let Some(gauges) = done.gauges {
            self.rollouts.insert(done.subject.clone(), gauges);
        }
        if let Some(wake) = done.wake {
            self.queue.schedule(&done.subject, wake);
        }
        if let Some(state) = done.state {
            self.states.insert(done.subject.clone(), state);
        }
        if self.overtaken.remove(&done.subject) {
            self.schedule_event(done.subject);
        }
    }

    /// Resolves when the next rollout is due.
    fn alarm(&self, room: bool) -> impl Future<Output = ()> + use<> {
        let due = self.queue.next().filter(|_| room);
        let next = [due, self.sweep].into_iter().flatten().min().filter(|_| self.may_reconcile());
        let pause = next.map(|at| until(at, self.reconciler.context.clock.now()));
        async move {
            match pause {
                Some(pause) => tokio::time::sleep(pause).await,
                None => std::future::pending().await,
            }
        }
    }

    fn notified(&self) -> impl Future<Output = ()> + use<> {
        let triggers = self.reconciler.context.triggers.clone();
        async move { triggers.notified().await }
    }
}

/// Tracks whether this process is the leader.
struct Lease {
    leadership: watch::Receiver<Leadership>,
    clock: Clock,
    led: bool,
}

impl Lease {
    fn of(context: &Context) -> Self {
        let (leadership, clock) = (context.leadership.clone(), context.clock.clone());
        Self { leadership, clock, led: false }
    }

    /// Resolves when the lease changes. Returns `LeaseLost` if we held it and no longer do.
    async fn change(&mut self) -> Result<(), LeaseLost> {
        let (known, now) = (*self.leadership.borrow_and_update(), self.clock.now());
        let held = known.holds(now);
        match (self.led, held) {
            (true, false) => return Err(LeaseLost),
            (false, true) => {
                self.led = true;
                return Ok(());
            }
            _ => {}
        }
        let expiry = async {
            if held && known.valid_until < Timestamp::MAX {
                tokio::time::sleep(until(known.valid_until, now)).await;
            } else {
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            biased;
            () = expiry => {}
            changed = self.leadership.changed() => if changed.is_err() {
                // The elector has stopped, so the lease lasts until it expires.
                match known.valid_until < Timestamp::MAX {
                    true => tokio::time::sleep(until(known.valid_until, now)).await,
                    false => std::future::pending().await,
                }
            }
        }
        Ok(())
    }
}

/// The time until `at`, but at least one timer tick so that callers cannot spin.
fn until(at: Timestamp, now: Timestamp) -> Duration {
    let pause = Duration::try_from(at.duration_since(now)).unwrap_or_default();
    pause.max(Duration::from_millis(1))
}
