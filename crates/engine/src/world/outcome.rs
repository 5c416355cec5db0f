//! Results of this process's recent actions.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::{Pod, Uid};

/// Results of this process's actions that the caches do not show yet. Losing them in a crash is harmless: the
/// next decision repeats a write that is safe to repeat.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    /// When the last action was taken.
    pub acted_at: Option<Timestamp>,
    /// The last successful apply.
    pub applied: Option<Applied>,
    /// Pods whose eviction or deletion was accepted, or is about to be, but is not in the cache yet.
    pub accepted: BTreeSet<Uid>,
    /// Those of them whose request has no answer yet.
    pub unanswered: BTreeSet<Uid>,
    /// Pods whose eviction was refused in the last action.
    pub refused: BTreeMap<Uid, Refusal>,
    /// The evictions that have failed since the last one was accepted.
    pub refusals: Option<RefusalSeries>,
    /// The last write to the StatefulSet was refused.
    pub apply_refused: Option<ApplyRefused>,
    /// The end of the backoff that the API server requested.
    pub hold_until: Option<Timestamp>,
    /// The batch labels, which are written beside the other actions.
    pub labelling: Labelling,
}

impl Outcome {
    /// Forgets the evictions of Pods that `pods`, which are all of the workload, show to be gone.
    pub fn forget_gone<'a>(&mut self, pods: impl Iterator<Item = &'a Pod>) {
        let standing = pods.filter(|pod| pod.deletion.is_none()).map(|pod| &pod.uid);
        let (accepted, mut refusals) = (std::mem::take(&mut self.accepted), self.refusals.take());
        for uid in standing {
            self.accepted.extend(accepted.get(uid).cloned());
            if let Some(series) = refusals.take_if(|it| it.pod == *uid) {
                self.refusals = Some(series);
            }
        }
    }

    /// Notes that the eviction of `pod` has failed.
    pub fn note_refusal(&mut self, pod: &Uid, refusal: &Refusal, at: Timestamp) {
        if matches!(refusal, Refusal::Gone | Refusal::NotTried) {
            return;
        }
        let (since, count) = self.refusals.as_ref().map_or((at, 0), |it| (it.since, it.count));
        let (pod, last, count) = (pod.clone(), refusal.clone(), count.saturating_add(1));
        self.refusals = Some(RefusalSeries { pod, last, since, at, count });
    }
}

/// Evictions that failed in a row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefusalSeries {
    /// The Pod of the last one.
    pub pod: Uid,
    /// Why the last one failed.
    pub last: Refusal,
    /// When the first one failed.
    pub since: Timestamp,
    /// When the last one failed.
    pub at: Timestamp,
    /// How many have failed.
    pub count: u32,
}

/// How the writing of batch labels stands.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Labelling {
    /// Whether some are being written.
    pub running: bool,
    /// When the API server refused the last attempt, or failed once too often, and its message.
    pub refused: Option<(Timestamp, String)>,
}

/// A StatefulSet as it was applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applied {
    /// UID of the StatefulSet. The record does not apply to a recreated one of the same name.
    pub uid: Uid,
    /// Hash of the desired StatefulSet.
    pub hash: String,
    /// The StatefulSet's generation that the API server answered with.
    pub generation: i64,
}

/// Why an eviction was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The budget has no room (429 with the cause `DisruptionBudget`).
    Budget(String),
    /// The server is busy (429 without it), with its message.
    Overloaded(String),
    /// The server failed or did not answer, so the eviction may yet take effect.
    Failed(String),
    /// More than one budget selects the Pod (500).
    AmbiguousBudget(String),
    /// Denied by a webhook or missing permission, with the server's message.
    Policy(String),
    /// The Pod was already replaced or deleted: nothing to do.
    Gone,
    /// The batch was stopped before its turn came.
    NotTried,
}

/// Why a write to the StatefulSet was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApplyRefused {
    /// Hash of the desired StatefulSet.
    pub hash: String,
    /// Whether trying again cannot help until the rollout is changed (422).
    pub invalid: bool,
    /// The server's message.
    pub message: String,
}
