//! Carries out the engine's actions as API requests. One file per front.

pub mod borrowed;
mod apply;
pub mod disrupt;
pub mod events;
pub mod status;
mod spec_patch;
pub mod autoscaler;

use std::collections::{BTreeMap, BTreeSet};

use engine::world::{Applied, ApplyRefused, Outcome, Refusal, Uid};
use jiff::{SignedDuration, Timestamp};
use kube::Client;

use crate::cache::pending::PendingWrites;
use crate::clock::Clock;
use crate::error::Error;

mod autoscalers;
pub mod batch_release;
pub mod annotations;
mod canary;
mod evictions;
pub mod history;
pub mod job;
pub mod probe;
pub mod rollout;
pub mod route;
pub mod secrets;
pub mod traffic_routing;
pub mod statefulset_rollout;
mod work;

pub use evictions::LateAnswers;

/// How long to back off from an overloaded server that sends no `Retry-After`.
pub(crate) const BUSY: SignedDuration = SignedDuration::from_secs(5);

/// The client and clock that actions use.
#[derive(Clone)]
pub struct ApiClient {
    /// Must not retry by itself, or an eviction could block for minutes.
    pub client: Client,
    /// The clock of the process.
    pub clock: Clock,
}

/// Whether an action may continue; checked before each request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proceed {
    /// Continue.
    Yes,
    /// The rollout was paused, edited or deleted since it was observed.
    Changed,
    /// This process may have lost the lease.
    NotLeading,
    /// The process is about to stop.
    Stopping,
}

/// How far an action got.
#[derive(Debug, Default)]
pub struct ActReport {
    /// When the last request was made; `None` if none was.
    pub acted_at: Option<Timestamp>,
    /// A write to the StatefulSet that was done.
    pub applied: Option<Applied>,
    /// A write to the StatefulSet that was refused.
    pub apply_refused: Option<ApplyRefused>,
    /// A write to the StatefulSet that the server could not do, or did not answer.
    pub apply_failed: Option<ApplyRefused>,
    /// Pods whose eviction or deletion was accepted.
    pub accepted: BTreeSet<Uid>,
    /// Pods that were not removed, with the reason.
    pub refused: BTreeMap<Uid, Refusal>,
    /// The first removal that was refused or failed.
    pub refusal: Option<(Uid, Refusal)>,
    /// Pods whose request had no answer yet when the action ended.
    pub unanswered: BTreeSet<Uid>,
    /// Those requests. They only go on while they are polled.
    pub late: LateAnswers,
    /// Set only in the report that one of those requests yields: the Pod that it was for.
    pub answered: Option<Uid>,
    /// Until when to back off from the API server.
    pub hold_until: Option<Timestamp>,
    /// The result of `proceed` that stopped the action.
    pub stopped: Option<Proceed>,
    /// The error that ended the action, unless it is in `apply_refused`.
    pub failed: Option<Error>,
    /// Why the action cannot be taken yet.
    pub postponed: Option<String>,
    /// Writes that the caches do not show yet.
    pub unseen: PendingWrites,
    /// How many requests were made.
    pub requests: u32,
}

impl ActReport {
    /// Merges this report into the outcome of earlier actions. A late answer only concerns its own Pod,
    /// and an action without requests changes nothing.
    pub fn add_to(self, outcome: &mut Outcome) {
        // A late answer may be older than the refusal of another Pod.
        let overtaken = self.answered.is_some()
            && outcome.refusals.as_ref().is_some_and(|it| outcome.refused.contains_key(&it.pod));
        if !self.accepted.is_empty() && !overtaken {
            outcome.refusals = None;
        }
        if let Some(((pod, refusal), at)) = self.refusal.as_ref().zip(self.acted_at) {
            outcome.note_refusal(pod, refusal, at);
        }
        if let Some(uid) = &self.answered {
            outcome.unanswered.remove(uid);
            if !self.accepted.contains(uid) {
                outcome.accepted.remove(uid);
            }
            outcome.acted_at = self.acted_at.max(outcome.acted_at);
            outcome.refused.extend(self.refused);
            outcome.hold_until = self.hold_until.max(outcome.hold_until);
            return;
        }
        if self.requests == 0 {
            return;
        }
        outcome.acted_at = self.acted_at.or(outcome.acted_at);
        outcome.applied = self.applied.or(outcome.applied.take());
        outcome.apply_refused = self.apply_refused;
        outcome.accepted.extend(self.accepted.into_iter().chain(self.unanswered.iter().cloned()));
        outcome.unanswered.extend(self.unanswered);
        outcome.refused = self.refused;
        outcome.hold_until = self.hold_until.or(outcome.hold_until);
    }

    /// Backs off from an overloaded server.
    fn hold(&mut self, seconds: Option<u32>, now: Timestamp) {
        let pause = seconds.map_or(BUSY, |seconds| SignedDuration::from_secs(seconds.into()));
        self.hold_until = now.checked_add(pause).ok();
    }
}
