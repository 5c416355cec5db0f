//! The task that delivers `status.callbacks`, at least once.

mod request;

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::backoff::Backoff;
use futures::future::{AbortHandle, abortable};
use futures::stream::{FuturesUnordered, StreamExt};
use objects::{Front, Key};
use resources::statefulset_rollout::{Callback, CallbackState};
use tokio::sync::Semaphore;
use tracing::{info, warn};

use crate::{Context, Inbox};
pub use request::Callbacks;

/// The maximum number of requests in flight.
const CONCURRENCY: usize = 32;
const LONGEST_PAUSE: Duration = Duration::from_secs(300);

/// Runs one sender for each rollout that has pending callbacks.
pub(crate) async fn run(callbacks: Callbacks, context: Context, mut inbox: Inbox) {
    let mut seed = context.settings.seed;
    let sender = CallbackSender { callbacks, context, permits: Semaphore::new(CONCURRENCY) };
    let mut running = FuturesUnordered::new();
    // The callbacks that each sender was started for.
    let mut started: BTreeMap<Key, (Vec<Callback>, AbortHandle)> = BTreeMap::new();
    loop {
        let subject = tokio::select! {
            biased;
            subject = inbox.next() => subject,
            Some(_) = running.next() => continue,
        };
        // The loop has stopped and could record no delivery, so the rest is the next leader's.
        let Some(subject) = subject else { return };
        if subject.front != Front::StatefulsetRollout {
            continue;
        }
        let key = subject.key;
        let pending = sender.context.triggers.caches.pending_callbacks(&key);
        if let Some((known, abort)) = started.get(&key) {
            // A new result or a corrected address does not wait for the backoff.
            if pending.last().is_some_and(|newest| known.iter().any(|it| it.is_same(newest))) {
                continue;
            }
            abort.abort();
            started.remove(&key);
        }
        if !pending.is_empty() {
            seed = seed.wrapping_add(1);
            let (sending, abort) = abortable(sender.keep_sending(key.clone(), seed));
            running.push(sending);
            started.insert(key, (pending, abort));
        }
    }
}

struct CallbackSender {
    callbacks: Callbacks,
    context: Context,
    permits: Semaphore,
}

impl CallbackSender {
    /// Sends a rollout's pending callbacks in order, until it is aborted.
    async fn keep_sending(&self, key: Key, seed: u64) {
        let mut backoff = Backoff::new(seed).up_to(LONGEST_PAUSE);
        loop {
            for callback in self.context.triggers.caches.pending_callbacks(&key) {
                if !self.attempt(&key, callback).await {
                    break;
                }
            }
            tokio::time::sleep(backoff.pause()).await;
        }
    }

    /// Returns whether the next callback may follow.
    async fn attempt(&self, key: &Key, callback: Callback) -> bool {
        let Context { triggers, clock, metrics, .. } = &self.context;
        let _permit = self.permits.acquire().await;
        let result = self.callbacks.send(key, &callback, clock.now()).await;
        let (state, error) = match &result {
            Ok(()) => {
                info!(
                    kind = Front::StatefulsetRollout.kind(),
                    namespace = key.namespace,
                    name = key.name,
                    stage = callback.stage_id,
                    "callback delivered"
                );
                (CallbackState::Delivered, String::new())
            }
            Err(error) => {
                metrics.error("callback");
                warn!(kind = Front::StatefulsetRollout.kind(), namespace = key.namespace, name = key.name, stage = callback.stage_id, %error, "callback failed");
                (error.state(), error.to_string())
            }
        };
        triggers.caches.report_callback(key, Callback { state, error, ..callback });
        result.err().is_none_or(|error| error.is_about_one_callback())
    }
}
