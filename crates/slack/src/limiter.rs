//! When the next call may be made: rate limits, and pauses after a refusal.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::Duration;

use tokio::time::Instant;

use crate::failure::{Failure, FailureKind};
use crate::web_api::Method;

/// Slack allows one post a second in a channel. The rest is room for uneven latency.
const CHANNEL_GAP: Duration = Duration::from_millis(1100);
/// Slack allows "several hundred" posts a minute in a workspace.
const POST_GAP: Duration = Duration::from_millis(300);
/// How long to wait for a person to fix a token or channel before trying again.
const REFUSAL_PAUSE: Duration = Duration::from_mins(10);

/// Spaces calls evenly, so that no window of time has too many.
pub(crate) struct Limiter {
    /// Between two calls of any one method other than posting.
    gap: Duration,
    methods: BTreeMap<Method, Instant>,
    channels: BTreeMap<String, Instant>,
    refused_workspace: Option<(Instant, Failure)>,
    refused_channels: BTreeMap<String, (Instant, Failure)>,
}

impl Limiter {
    pub(crate) fn new(edits_per_minute: NonZeroU32) -> Self {
        Self {
            gap: Duration::from_mins(1) / edits_per_minute.get(),
            methods: BTreeMap::new(),
            channels: BTreeMap::new(),
            refused_workspace: None,
            refused_channels: BTreeMap::new(),
        }
    }

    /// When the rate limits allow `method` in `channel`; `None` if nothing has used them.
    pub(crate) fn free_at(&self, method: Method, channel: &str) -> Option<Instant> {
        let channel = self.channels.get(channel).filter(|_| method == Method::Post);
        self.methods.get(&method).max(channel).copied()
    }

    /// The refusal that stops all calls in `channel` now, and until when.
    pub(crate) fn refusal(&self, channel: &str, now: Instant) -> Option<&(Instant, Failure)> {
        let mut all = self.refused_workspace.iter().chain(self.refused_channels.get(channel));
        all.find(|(until, _)| *until > now)
    }

    pub(crate) fn started(&mut self, method: Method, channel: &str, now: Instant) {
        let gap = if method == Method::Post { POST_GAP } else { self.gap };
        self.methods.insert(method, now + gap);
        if method == Method::Post {
            self.posted(channel, now);
        }
    }

    pub(crate) fn posted(&mut self, channel: &str, now: Instant) {
        self.channels.retain(|_, free| *free > now);
        self.channels.insert(channel.to_owned(), now + CHANNEL_GAP);
    }

    pub(crate) fn failed(
        &mut self,
        method: Method,
        channel: &str,
        failure: &Failure,
        now: Instant,
    ) {
        let pause = |length| (now + length, failure.clone());
        match failure.kind {
            FailureKind::RateLimited(wait) => {
                let free = self.methods.entry(method).or_insert(now);
                *free = (*free).max(now + wait);
            }
            FailureKind::Token => self.refused_workspace = Some(pause(REFUSAL_PAUSE)),
            FailureKind::Plan => self.refused_workspace = Some(pause(Duration::from_hours(1))),
            FailureKind::Channel => {
                self.refused_channels.retain(|_, (until, _)| *until > now);
                self.refused_channels.insert(channel.to_owned(), pause(REFUSAL_PAUSE));
            }
            _ => {}
        }
    }

    /// Another token may have other rights.
    pub(crate) fn forget_refusals(&mut self) {
        self.refused_workspace = None;
        self.refused_channels.clear();
    }
}
