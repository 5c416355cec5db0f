//! What a release inherits from those before it, so that no history shows a rejected version.
//!
//! The times of such versions are left out of every history. Where that would leave little, the release also keeps
//! the earlier one's start, and with it the history from before.

use jiff::{SignedDuration, Timestamp};

use super::steps::whole;
use super::{CheckStatus, Release};
use crate::analysis::Baseline;

/// For how many durations after a rollback the history would still show the rejected version.
const HISTORY_DURATIONS: i64 = 3;
/// Beyond this many rejected times, the oldest are joined. None expires, because the duration may be raised.
const KEPT_TIMES: usize = 5;

/// A time in which Pods of a rejected version ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RejectedTime {
    /// `None` if that is not known.
    pub from: Option<Timestamp>,
    /// `None` while some still run.
    pub until: Option<Timestamp>,
}

/// What outlasts a checked release. The fields are those of its [`CheckStatus`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Past {
    /// The label of its Pods.
    pub pod_revision: String,
    /// The revision that it was compared with.
    pub stable_revision: String,
    /// Until when only that one ran.
    pub started_at: Timestamp,
    /// When it was over, including its rollback.
    pub ended_at: Option<Timestamp>,
    /// The RolloutCheck's duration.
    pub duration_seconds: u32,
    /// What stood in for its stable Pods.
    pub baseline: Option<Baseline>,
    /// The times of the rejected versions before it.
    pub rejected: Vec<RejectedTime>,
}

/// What a release begins with.
pub(super) struct Start {
    pub(super) at: Timestamp,
    pub(super) baseline: Baseline,
    pub(super) rejected: Vec<RejectedTime>,
}

impl CheckStatus {
    pub(crate) fn past(&self) -> Past {
        Past {
            pod_revision: self.watch.pod_revision.clone(),
            stable_revision: self.watch.stable_revision.clone(),
            started_at: self.watch.started_at,
            ended_at: self.ended_at,
            duration_seconds: self.duration_seconds,
            baseline: self.baseline.clone(),
            rejected: self.rejected.clone(),
        }
    }
}

impl Start {
    /// `previous` is the status of the release before, which has followed it to its end. The checkpoint may not have.
    pub(super) fn of(previous: Option<&CheckStatus>, next: &Release<'_>, now: Timestamp) -> Self {
        let (followed, now) = (previous.map(CheckStatus::past), whole(now));
        let past = followed.as_ref().or(next.stored);
        let stable_since = next.stable_since().map_or(now, |at| whole(at).min(now));
        let ended_at = past.and_then(|it| it.ended_at);
        let ended_at = ended_at.unwrap_or(if previous.is_some() { now } else { stable_since });
        let first_pod = next.updated().map(|pod| pod.created).min();
        let superseded = next.superseded_since();

        let undone = past.filter(|it| it.stable_revision == next.stable_revision);
        let kept = undone.filter(|it| {
            let history = i64::from(it.duration_seconds) * HISTORY_DURATIONS;
            first_pod.or(superseded).is_some()
                || now.duration_since(ended_at) <= SignedDuration::from_secs(history)
        });
        let at = kept.map_or(first_pod.map_or(now, |at| whole(at).min(now)), |it| it.started_at);

        let mut rejected = past.map(|it| it.rejected.clone()).unwrap_or_default();
        end(&mut rejected, ended_at);
        let mut reject = |from, until| add(&mut rejected, RejectedTime { from, until });
        match (undone, past) {
            (Some(it), _) if previous.is_some() => reject(Some(it.started_at), Some(ended_at)),
            (None, _) if next.follows_rejection => reject(None, Some(stable_since)),
            // Whatever replaced it without checks may have been its rollback.
            (_, Some(it)) if previous.is_none() && it.pod_revision != next.stable_revision => {
                reject(Some(it.started_at), Some(ended_at.max(stable_since)));
            }
            _ => {}
        }
        if let Some(since) = superseded {
            reject(Some(kept.map_or(whole(since), |it| it.started_at)), None);
        }

        let pods = kept.and_then(|it| Some(it.baseline.as_ref()?.pods.clone()));
        let pods = pods.unwrap_or_else(|| next.baseline_pods());
        Self { at, baseline: Baseline { pods, compared: Vec::new() }, rejected }
    }
}

/// No Pod of a rejected version has run since `at`.
pub(super) fn end(times: &mut [RejectedTime], at: Timestamp) {
    for time in times {
        time.until.get_or_insert(at);
    }
}

/// Adds a time to some that have ended, and joins it with those that it overlaps.
fn add(times: &mut Vec<RejectedTime>, mut new: RejectedTime) {
    while let Some(last) = times.pop_if(|last| last.until >= new.from) {
        new.from = new.from.min(last.from);
        new.until = new.until.and(new.until.max(last.until));
    }
    times.push(new);
    if times.len() > KEPT_TIMES {
        let oldest = times.remove(0);
        times[0].from = oldest.from;
    }
}
