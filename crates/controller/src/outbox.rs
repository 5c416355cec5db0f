//! Writes Events in the background, so that a slow answer never delays a rollout.

use std::collections::VecDeque;
use std::sync::Arc;

use cluster::backoff::Backoff;
use cluster::{Clock, Event, Events, Regarding};
use engine::world::Uid;
use jiff::SignedDuration;
use resources::StoredNotice;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until};
use tracing::debug;

/// How many Events may wait for their first attempt, and how many for another one.
const CAPACITY: usize = 8192;

/// How long API servers keep Events by default. Sending an older notice would bring an expired Event back.
const EVENT_TTL: SignedDuration = SignedDuration::from_hours(1);

/// Tells when the outbox is finished with a notice: it was written, refused, or has expired.
#[derive(Debug)]
pub(crate) struct Ticket(watch::Receiver<()>);

impl Ticket {
    pub(crate) fn is_done(&self) -> bool {
        self.0.has_changed().is_err()
    }

    pub(crate) async fn done(&mut self) {
        // Nothing is ever sent: the channel closes when the job is dropped.
        let _ = self.0.changed().await;
    }
}

struct Job {
    about: Regarding,
    uid: Uid,
    notice: StoredNotice,
    _ticket: watch::Sender<()>,
}

/// The queue of Events to write.
pub(crate) struct Outbox {
    events: Arc<Events>,
    queue: mpsc::Sender<Job>,
}

impl Outbox {
    /// An outbox and its worker. Once the outbox is dropped, the worker finishes the queue and ends.
    pub(crate) fn new(
        events: Events,
        clock: Clock,
        seed: u64,
    ) -> (Self, impl Future<Output = ()> + Send) {
        let (queue, jobs) = mpsc::channel(CAPACITY);
        let events = Arc::new(events);
        let worker = Worker { events: Arc::clone(&events), clock };
        (Self { events, queue }, worker.run(jobs, Backoff::new(seed)))
    }

    /// Turns an Event into a notice that can be stored and sent.
    pub(crate) fn prepare(&self, about: &Regarding, uid: &Uid, event: Event) -> StoredNotice {
        self.events.prepare(about.name(), uid, event)
    }

    /// Queues a notice. Returns `None` if the queue is full.
    pub(crate) fn put(&self, about: Regarding, uid: Uid, notice: StoredNotice) -> Option<Ticket> {
        let (sender, receiver) = watch::channel(());
        self.queue.try_send(Job { about, uid, notice, _ticket: sender }).ok()?;
        Some(Ticket(receiver))
    }
}

struct Worker {
    events: Arc<Events>,
    clock: Clock,
}

impl Worker {
    async fn run(self, mut jobs: mpsc::Receiver<Job>, mut backoff: Backoff) {
        // Failed jobs wait apart, so that one namespace cannot delay the Events of the others.
        let mut failed = VecDeque::new();
        let mut retry_at = Instant::now();
        loop {
            let job = tokio::select! {
                biased;
                job = jobs.recv(), if failed.len() < CAPACITY => job,
                () = sleep_until(retry_at), if !failed.is_empty() => failed.pop_front(),
            };
            let Some(job) = job else { break };
            if self.attempt(&job).await {
                backoff.reset();
            } else {
                retry_at = Instant::now() + backoff.pause();
                failed.push_back(job);
            }
        }
        // Whatever fails again is still in its status, where the next leader finds it.
        for job in failed {
            self.attempt(&job).await;
        }
    }

    /// Returns false if the job should be tried again.
    async fn attempt(&self, Job { about, uid, notice, .. }: &Job) -> bool {
        if self.clock.now().duration_since(notice.time) >= EVENT_TTL {
            return true;
        }
        let Err(error) = self.events.send(about, uid, notice).await else { return true };
        debug!(%about, %error, "cannot write an event");
        let pause = crate::backoff::retry_after(&error);
        if !pause.is_zero() {
            sleep_until(Instant::now() + pause).await;
        }
        !error.is_transient()
    }
}
