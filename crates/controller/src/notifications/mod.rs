//! The task that delivers a rollout's events to `--notify-url`, in order and at least once.
//!
//! Its queue is kept in the status, where the next leader finds it. The loop only stores that queue, so no rollout
//! waits for the receiver.

mod queue;
mod request;

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::backoff::Backoff;
use engine::world::Uid;
use futures::stream::{FuturesUnordered, StreamExt};
use objects::Subject;
use resources::notifications::{Notification, Notifications};
use slack::Observation;
use tokio::sync::Semaphore;
use tracing::warn;

use crate::report::{Reporter, reported_subject};
use crate::{Context, Inbox};
use queue::Origin;
pub use request::Receiver;

const CONCURRENCY: usize = 8;
const LONGEST_PAUSE: Duration = Duration::from_secs(300);
/// The messages of a deleted rollout are only in memory. They get about an hour.
const TRIES_AFTER_DELETION: u32 = 20;

/// The messages of one rollout.
struct Feed {
    origin: Origin,
    queue: Notifications,
    /// That of a StatefulsetRollout which was last reported.
    generation: Option<i64>,
    is_sending: bool,
    backoff: Backoff,
    /// `None` while the rollout exists.
    tries_left: Option<u32>,
}

struct Task<'a> {
    reporter: Reporter<'a>,
    feeds: BTreeMap<Uid, Feed>,
    uids: BTreeMap<Subject, Uid>,
}

/// Runs until the inbox ends.
pub(crate) async fn run(receiver: Receiver, context: Context, mut inbox: Inbox) {
    let (receiver, context, permits) = (&receiver, &context, &Semaphore::new(CONCURRENCY));
    let reporter = Reporter { context, cluster: &receiver.cluster };
    let mut task = Task { reporter, feeds: BTreeMap::new(), uids: BTreeMap::new() };
    let mut sending = FuturesUnordered::new();
    loop {
        let touched = tokio::select! {
            biased;
            subject = inbox.next() => match subject {
                Some(subject) => task.observe(reported_subject(subject)),
                None => return,
            },
            Some(answer) = sending.next() => task.sent(answer),
        };
        for uid in touched {
            let Some((message, pause)) = task.next(&uid) else { continue };
            sending.push(async move {
                tokio::time::sleep(pause).await;
                let _permit = permits.acquire().await;
                let result = receiver.send(&message, context.clock.now()).await;
                (uid, message.id, result)
            });
        }
    }
}

impl Task<'_> {
    /// Returns the rollouts that may have something to send.
    fn observe(&mut self, subject: Subject) -> Vec<Uid> {
        let Context { triggers, clock, settings, .. } = self.reporter.context;
        let found = triggers.caches.stored_notifications(&subject);
        let gone =
            self.uids.remove(&subject).filter(|uid| found.as_ref().is_none_or(|it| it.0 != *uid));
        if let Some(feed) = gone.as_ref().and_then(|uid| self.feeds.get_mut(uid)) {
            let deleted = Observation::Closed("The resource was deleted.");
            queue::observe(&mut feed.queue, &feed.origin, deleted, clock.now());
            feed.tries_left = Some(TRIES_AFTER_DELETION);
        }
        let Some((uid, stored)) = found else { return Vec::from_iter(gone) };
        let feed = self.feeds.entry(uid.clone()).or_insert_with(|| Feed {
            origin: Origin {
                cluster: self.reporter.cluster.to_owned(),
                subject: subject.clone(),
                uid: uid.clone(),
            },
            queue: stored.unwrap_or_default(),
            generation: None,
            is_sending: false,
            backoff: Backoff::new(settings.seed).up_to(LONGEST_PAUSE),
            tries_left: None,
        });
        let observation = self.reporter.observe(&subject, None, &mut feed.generation);
        let observation =
            observation.filter(|it| feed.queue.sequence > 0 || !self.reporter.is_old_news(it));
        if observation
            .is_some_and(|it| queue::observe(&mut feed.queue, &feed.origin, it, clock.now()))
        {
            triggers.caches.report_notifications(&subject, uid.clone(), feed.queue.clone());
        }
        self.uids.insert(subject, uid.clone());
        gone.into_iter().chain([uid]).collect()
    }

    fn sent(&mut self, (uid, id, result): (Uid, String, Result<(), String>)) -> Vec<Uid> {
        let Context { triggers, metrics, .. } = self.reporter.context;
        let Some(feed) = self.feeds.get_mut(&uid) else { return Vec::new() };
        let before = feed.queue.clone();
        feed.is_sending = false;
        match result {
            Ok(()) => {
                feed.queue.pending.retain(|it| it.id != id);
                feed.queue.problem.clear();
                feed.backoff.reset();
            }
            Err(error) => {
                let Subject { front, key } = &feed.origin.subject;
                metrics.error("notification");
                warn!(
                    kind = front.kind(),
                    namespace = key.namespace,
                    name = key.name,
                    id,
                    error,
                    "notification failed"
                );
                feed.queue.problem = error;
                feed.tries_left = feed.tries_left.map(|it| it.saturating_sub(1));
            }
        }
        if feed.queue != before && feed.tries_left.is_none() {
            triggers.caches.report_notifications(
                &feed.origin.subject,
                uid.clone(),
                feed.queue.clone(),
            );
        }
        vec![uid]
    }

    /// The message to send next, and the pause before it.
    fn next(&mut self, uid: &Uid) -> Option<(Notification, Duration)> {
        let feed = self.feeds.get_mut(uid).filter(|it| !it.is_sending)?;
        let message = feed.queue.pending.first().filter(|_| feed.tries_left != Some(0)).cloned();
        let Some(message) = message else {
            if feed.tries_left.is_some() {
                self.feeds.remove(uid);
            }
            return None;
        };
        feed.is_sending = true;
        let pause =
            if feed.queue.problem.is_empty() { Duration::ZERO } else { feed.backoff.pause() };
        Some((message, pause))
    }
}
