//! Shares one workspace's limits among all rollouts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio::time::{Instant, sleep_until};
use tracing::warn;

use crate::failure::Failure;
use crate::feed::{Feed, Observation};
use crate::limiter::Limiter;
use crate::receipt::Receipt;
use crate::thread::Job;
use crate::web_api::{Method, Reply, Workspace};

/// How often the token's file is read while Slack refuses calls.
const TOKEN_CHECK: Duration = Duration::from_secs(5);

/// Keeps the messages of many objects current. `K` identifies an object.
///
/// Nothing is sent unless [`next`](Self::next) is being awaited.
pub struct Notifier<K> {
    workspace: Workspace,
    limiter: Limiter,
    /// Only objects with an unfinished message. The others are restored from their receipts.
    feeds: BTreeMap<K, Feed>,
    /// Objects whose receipt may have changed.
    touched: BTreeSet<K>,
    /// IDs by name, from earlier posts. Listing a workspace's channels would be far too slow.
    channel_ids: BTreeMap<String, String>,
    calls: FuturesUnordered<BoxFuture<'static, Finished<K>>>,
    /// The token as last read, and when to read it again.
    token: (Option<String>, Instant),
}

struct Finished<K> {
    key: K,
    number: i64,
    method: Method,
    channel: String,
    result: Result<Reply, Failure>,
}

impl<K: Clone + Ord + Send + 'static> Notifier<K> {
    /// A notifier that knows no object yet.
    pub fn new(workspace: Workspace) -> Self {
        Self {
            limiter: Limiter::new(workspace.edits_per_minute),
            feeds: BTreeMap::new(),
            touched: BTreeSet::new(),
            channel_ids: BTreeMap::new(),
            calls: FuturesUnordered::new(),
            token: (workspace.token.read().ok(), Instant::now()),
            workspace,
        }
    }

    /// Takes an object's state and its latest receipt. `stored` says whether that receipt is in its status.
    pub fn observe(&mut self, key: K, observation: Observation, receipt: &Receipt, stored: bool) {
        for known in receipt.deliveries.iter().filter(|it| !it.ts.is_empty()) {
            let id = self.channel_ids.entry(known.requested_channel.clone());
            id.or_insert_with(|| known.channel.clone());
        }
        let feed = self.feeds.entry(key.clone()).or_insert_with(|| Feed::restored(receipt));
        feed.observe(observation);
        if stored {
            feed.confirm(receipt);
        }
        self.touched.insert(key);
    }

    /// Ends the messages of a deleted object.
    pub fn delete(&mut self, key: K) {
        if let Some(feed) = self.feeds.get_mut(&key) {
            feed.delete();
            self.touched.insert(key);
        }
    }

    /// Sends messages until an object has a new receipt, which the caller must store and pass to
    /// [`observe`](Self::observe). Cancel safe.
    pub async fn next(&mut self) -> (K, Receipt) {
        loop {
            while let Some(key) = self.touched.pop_first() {
                if let Some(receipt) = self.settle(&key) {
                    return (key, receipt);
                }
            }
            let now = Instant::now();
            self.check_token(now);
            let wake = self.dispatch(now);
            if self.touched.is_empty() {
                tokio::select! {
                    biased;
                    Some(finished) = self.calls.next() => self.finish(finished),
                    () = sleep_until(wake.unwrap_or(now)), if wake.is_some() => {}
                    else => std::future::pending().await,
                }
            }
        }
    }

    fn settle(&mut self, key: &K) -> Option<Receipt> {
        let feed = self.feeds.get_mut(key)?;
        let deliveries = feed.threads.iter_mut().map(|thread| &mut thread.delivery);
        for delivery in deliveries.filter(|it| it.ts.is_empty() && !it.is_finished()) {
            let name = &delivery.requested_channel;
            if let Some(id) = self.channel_ids.get(name).or(is_id(name).then_some(name)) {
                delivery.channel.clone_from(id);
            }
        }
        let receipt = feed.settle();
        if feed.is_finished() {
            self.feeds.remove(key);
        }
        receipt
    }

    fn check_token(&mut self, now: Instant) {
        if now >= self.token.1 {
            let token = self.workspace.token.read().ok();
            if token != self.token.0 {
                self.limiter.forget_refusals();
            }
            self.token = (token, now + TOKEN_CHECK);
        }
    }

    /// Starts the most urgent call that is allowed now. Returns when the next of the others is.
    fn dispatch(&mut self, now: Instant) -> Option<Instant> {
        let (mut allowed, mut later) = (Vec::new(), Vec::new());
        for (key, feed) in &mut self.feeds {
            for thread in &mut feed.threads {
                let jobs = thread.jobs();
                let refusal = self.limiter.refusal(&thread.delivery.requested_channel, now);
                if let Some((until, failure)) = refusal.filter(|_| !jobs.is_empty()) {
                    self.touched.extend(thread.refused(failure).then(|| key.clone()));
                    later.push(self.token.1.min(*until));
                    continue;
                }
                let (waiting, free): (Vec<_>, Vec<_>) = jobs
                    .into_iter()
                    .map(|job| {
                        (
                            job.due.max(self.limiter.free_at(job.call.method(), thread.channel())),
                            job,
                        )
                    })
                    .partition(|(at, _)| *at > Some(now));
                later.extend(waiting.into_iter().filter_map(|(at, _)| at));
                let best = free.into_iter().map(|(_, job)| job).min_by_key(Job::rank);
                allowed.extend(best.map(|job| (job, key, thread)));
            }
        }
        if let Some((job, key, thread)) = allowed.into_iter().min_by_key(|(job, ..)| job.rank()) {
            let (method, number) = (job.call.method(), thread.delivery.number);
            self.limiter.started(method, thread.channel(), now);
            self.touched.insert(key.clone());
            let arguments = thread.start(job.call, now);
            let (key, channel) = (key.clone(), thread.delivery.requested_channel.clone());
            let workspace = self.workspace.clone();
            let call = async move {
                let result = workspace.call(method, &arguments).await;
                Finished { key, number, method, channel, result }
            };
            self.calls.push(call.boxed());
        }
        later.into_iter().min()
    }

    fn finish(&mut self, Finished { key, number, method, channel, result }: Finished<K>) {
        let now = Instant::now();
        match &result {
            Ok(reply) if method == Method::Post => {
                self.limiter.posted(&reply.channel, now);
                let before = self.channel_ids.insert(channel, reply.channel.clone());
                if before.as_ref() != Some(&reply.channel) {
                    // Other threads may be waiting to post there.
                    self.touched.extend(self.feeds.keys().cloned());
                }
            }
            Ok(_) => {}
            Err(failure) => {
                warn!(
                    method = method.name(),
                    channel,
                    error = failure.detail,
                    "a Slack call failed"
                );
                self.limiter.failed(method, &channel, failure, now);
            }
        }
        let mut threads = self.feeds.get_mut(&key).into_iter().flat_map(|feed| &mut feed.threads);
        if let Some(thread) = threads.find(|thread| thread.delivery.number == number) {
            thread.finish(result, now);
        }
        self.touched.insert(key);
    }
}

/// Names have no capitals.
fn is_id(channel: &str) -> bool {
    channel.starts_with(['C', 'G', 'D'])
        && channel.chars().all(|it| it.is_ascii_uppercase() || it.is_ascii_digit())
}
