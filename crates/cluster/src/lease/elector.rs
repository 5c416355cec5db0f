//! Leader election through a Lease.
//!
//! RBAC: `get`, `create` and `update` on `leases` in the operator's own namespace.
//!
//! A leader that cannot renew steps down by its own clock before others may take over, even if it
//! cannot reach the API server.

use std::time::Duration;

use http::Method;
use jiff::Timestamp;
use kube::Client;
use serde_json::Value;
use tokio::sync::watch;
use tracing::{info, warn};

use crate::clock::Clock;
use crate::error::Error;
use crate::lease::{Durations, LeaseAction, LeaseRecord, evaluate};
use crate::wire::{self, ApiRequest, Content};

/// The name of the Lease.
pub const NAME: &str = "sluice";

/// How many times to try releasing the lease on conflicts.
const RELEASES: usize = 3;

/// Whether this process is the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// The result of the last attempt.
    pub leading: bool,
    /// When leadership ends unless it is renewed.
    pub valid_until: Timestamp,
}

impl Leadership {
    /// Always the leader, for when election is off.
    pub const ALONE: Self = Self { leading: true, valid_until: Timestamp::MAX };
    /// Not the leader.
    pub const NOT: Self = Self { leading: false, valid_until: Timestamp::MIN };

    /// Whether this process is the leader at `now`.
    pub fn holds(&self, now: Timestamp) -> bool {
        self.leading && now < self.valid_until
    }
}

/// One candidate.
pub struct Elector {
    client: Client,
    clock: Clock,
    me: String,
    namespace: String,
    durations: Durations,
    rng: fastrand::Rng,
    sender: watch::Sender<Leadership>,
    /// The lease as it was last read or written, and since when it has been the same.
    known: Option<(LeaseRecord, Timestamp)>,
}

impl Elector {
    /// A candidate with the unique identity `me`. `seed` seeds the retry jitter.
    pub fn new(
        client: Client,
        clock: Clock,
        me: impl Into<String>,
        namespace: impl Into<String>,
        durations: Durations,
        seed: u64,
    ) -> (Self, watch::Receiver<Leadership>) {
        let (sender, receiver) = watch::channel(Leadership::NOT);
        let elector = Self {
            client,
            clock,
            me: me.into(),
            namespace: namespace.into(),
            durations,
            rng: fastrand::Rng::with_seed(seed),
            sender,
            known: None,
        };
        (elector, receiver)
    }

    /// Runs the election until `stop`, then releases the lease if we hold it.
    ///
    /// All work must have ended before `stop`, because a standby takes over at once.
    pub async fn run(mut self, stop: impl Future<Output = ()>) {
        tokio::pin!(stop);
        let mut cut_off = false;
        loop {
            let pause = tokio::select! {
                biased;
                () = &mut stop => {
                    // The cancelled attempt may still have acquired or renewed the lease.
                    cut_off = true;
                    self.known = None;
                    break;
                }
                pause = self.attempt() => pause,
            };
            tokio::select! {
                biased;
                () = &mut stop => break,
                () = tokio::time::sleep(pause) => {}
            }
        }
        let led = self.sender.borrow().leading;
        self.announce(Leadership::NOT);
        if led || cut_off {
            self.release().await;
        }
    }

    /// Makes one attempt, which times out before leadership expires. Returns the delay until the
    /// next.
    async fn attempt(&mut self) -> Duration {
        let current = *self.sender.borrow();
        let now = self.clock.now();
        if current.leading && !current.holds(now) {
            warn!(me = self.me, "could not renew the lease in time: no longer leading");
            self.announce(Leadership::NOT);
            return Duration::ZERO;
        }
        let left = if current.leading {
            Duration::try_from(current.valid_until.duration_since(now)).unwrap_or_default()
        } else {
            wire::TIME_OUT
        };
        // A lost response must leave time for a second attempt.
        let half = Duration::try_from(self.durations.renew_deadline / 2).unwrap_or(wire::TIME_OUT);
        match tokio::time::timeout(left.min(half), self.try_once(now)).await {
            Ok(Ok(leadership)) => self.announce(leadership),
            // The other candidate was faster; what it wrote is read at the next attempt.
            Ok(Err(error)) if error.is_conflict() => self.known = None,
            Ok(Err(error)) => warn!(me = self.me, %error, "cannot renew or read the lease"),
            Err(_) => warn!(me = self.me, "the lease request timed out"),
        }
        let spread = self.durations.retry.as_secs_f64() * (1.0 + 0.2 * self.rng.f64());
        let pause = Duration::from_secs_f64(spread);
        let current = *self.sender.borrow();
        if !current.leading {
            return pause;
        }
        let left = current.valid_until.duration_since(self.clock.now());
        pause.min(Duration::try_from(left).unwrap_or_default())
    }

    /// `sent` is when the attempt began: a leader counts from there, not from the answer.
    async fn try_once(&mut self, sent: Timestamp) -> Result<Leadership, Error> {
        let leading = self.sender.borrow().leading;
        // The leader renews without reading first; a conflict reveals a stale copy.
        if !(leading && self.known.is_some()) {
            let read = self.read().await?;
            self.note(read, sent);
        }
        let known = self.known.as_ref();
        let seen_since = known.map_or(sent, |(_, since)| *since);
        let lease = known.map(|(lease, _)| lease);
        match evaluate(lease, seen_since, &self.me, sent) {
            LeaseAction::Yield { .. } => Ok(Leadership::NOT),
            LeaseAction::Acquire | LeaseAction::Renew => {
                let next = LeaseRecord::held_by(lease, &self.me, sent, &self.durations);
                let written = self.write(&next).await?;
                self.known = Some((written, sent));
                let valid_until =
                    sent.saturating_add(self.durations.renew_deadline).unwrap_or(Timestamp::MAX);
                Ok(Leadership { leading: true, valid_until })
            }
        }
    }

    fn note(&mut self, read: Option<LeaseRecord>, now: Timestamp) {
        self.known = match (read, self.known.take()) {
            (None, _) => None,
            (Some(read), Some((known, since))) if !read.differs(&known) => Some((read, since)),
            (Some(read), _) => Some((read, now)),
        };
    }

    async fn read(&self) -> Result<Option<LeaseRecord>, Error> {
        match self.request("get", Method::GET, None).await {
            Ok(lease) => Ok(Some(LeaseRecord::read(&lease))),
            Err(error) if error.is_gone() => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn write(&self, lease: &LeaseRecord) -> Result<LeaseRecord, Error> {
        let document = lease.document(&self.namespace, NAME);
        let (verb, method) = if lease.resource_version.is_empty() {
            ("create", Method::POST)
        } else {
            ("update", Method::PUT)
        };
        let written = self.request(verb, method, Some(&document)).await?;
        Ok(LeaseRecord::read(&written))
    }

    async fn request(
        &self,
        verb: &'static str,
        method: Method,
        body: Option<&Value>,
    ) -> Result<Value, Error> {
        let leases = format!("/apis/coordination.k8s.io/v1/namespaces/{}/leases", self.namespace);
        let path = if method == Method::POST { leases } else { format!("{leases}/{NAME}") };
        let object = format!("Lease {}/{NAME}", self.namespace);
        let ask = ApiRequest { verb, object: &object, method, path, content: Content::Json, body };
        wire::request_json(&self.client, &ask).await
    }

    async fn release(&mut self) {
        let mut known = match self.known.take() {
            Some((lease, _)) => Some(lease),
            None => self.read().await.ok().flatten(),
        };
        for _ in 0..RELEASES {
            let Some(lease) = known.filter(|lease| lease.holder == self.me) else { return };
            match self.write(&lease.released(self.clock.now())).await {
                Ok(_) => return info!(me = self.me, "released the lease"),
                // The cancelled attempt has gone through in the meantime.
                Err(error) if error.is_conflict() => known = self.read().await.ok().flatten(),
                Err(error) => {
                    return warn!(me = self.me, %error, "cannot release the lease; it will expire");
                }
            }
        }
        warn!(me = self.me, "cannot release the lease; it will expire");
    }

    fn announce(&self, next: Leadership) {
        let before = self.sender.send_replace(next);
        if before.leading != next.leading {
            info!(me = self.me, leading = next.leading, "leadership changed");
        }
    }
}
