//! What changes a verdict within a step: looks, their absence, an override and a retry.

use jiff::{SignedDuration, Timestamp};

use super::{CheckRecord, CheckStatus, Checks, PastLook, Reading, Request, State, Waiver};
use crate::analysis::{CheckResult, Reason, Verdict};

/// How many looks of each check the status keeps.
const KEPT_LOOKS: usize = 10;
/// After how many missed looks a verdict no longer counts.
pub(super) const STALE_LOOKS: u32 = 3;
/// The longest note that is kept, in characters. An annotation can be far longer than an Event.
const NOTE_LIMIT: usize = 500;

impl CheckStatus {
    /// Takes in the annotations and the latest look. A second call changes nothing.
    pub(crate) fn follow(&mut self, checks: &Checks, now: Timestamp) {
        let Some(request) = checks.request.as_ref().filter(|_| self.is_open()) else { return };
        if request.retry == Some(self.watch.since) {
            self.retry(now);
        }
        if self.state != State::Decided && self.watch.name != request.name {
            self.watch.name.clone_from(&request.name);
            self.checks.clear();
            self.renew(now);
        }
        if let Some(reading) = checks.reading.as_ref().filter(|it| self.is_news(it)) {
            self.record(reading);
        }
        if self.stale_at().is_some_and(|at| at <= now) {
            let since = self.taken_at.unwrap_or(self.watch.since);
            let message = format!("there has been no look since {since:.0}.");
            self.declare(Verdict::Inconclusive, Reason::Unreachable, &message);
            self.inconclusive_looks = self.inconclusive_looks.max(STALE_LOOKS);
        }
        self.waive(request);
    }

    /// Clears a failure, and watches a fresh duration.
    pub(crate) fn retry(&mut self, now: Timestamp) {
        if !self.has_failed() {
            return;
        }
        self.state = State::Looking;
        self.renew(now);
        self.watch.retried_at = Some(self.watch.since);
        self.watch.reached_at = self.watch.reached_at.and(Some(self.watch.since));
        self.earliest_pass = None;
    }

    /// When the verdict expires unless another look comes. A missing setting stays the better explanation.
    pub(crate) fn stale_at(&self) -> Option<Timestamp> {
        let unconfigured = self.worst().is_some_and(|it| it.reason == Reason::NotConfigured);
        let watch = self.wanted().filter(|_| !unconfigured)?;
        let interval = i64::from(self.duration_seconds / 10).max(1);
        // The third look is not late until its own second is over.
        let patience = SignedDuration::from_secs(interval * i64::from(STALE_LOOKS) + 1);
        self.taken_at.unwrap_or(watch.since).checked_add(patience).ok()
    }

    fn is_news(&self, reading: &Reading) -> bool {
        // A failure counts even if a pause overtook it.
        let failed = reading.look.verdict() == Verdict::Failed;
        let listens = self.state == State::Looking || (self.state == State::Paused && failed);
        listens
            && self.watch.is_same_attempt(&reading.watch)
            && (failed || self.taken_at < Some(reading.taken_at))
    }

    fn record(&mut self, reading: &Reading) {
        let look = self.without_outages(reading);
        let (at, verdict) = (look.at, look.verdict());
        let mut before = std::mem::take(&mut self.checks);
        let record = |result: &CheckResult| {
            let same = before.iter_mut().find(|it| it.result.name == result.name);
            let mut looks = same.map(|it| std::mem::take(&mut it.looks)).unwrap_or_default();
            let CheckResult { verdict, updated, stable, limit, .. } = *result;
            looks.retain(|look| look.at < at);
            looks.push(PastLook { at, verdict, updated, stable, limit });
            looks.drain(..looks.len().saturating_sub(KEPT_LOOKS));
            CheckRecord { result: result.clone(), looks }
        };
        self.checks = look.checks.iter().map(record).collect();
        self.inconclusive_looks = match verdict {
            Verdict::Inconclusive if self.at == Some(at) => self.inconclusive_looks.max(1),
            Verdict::Inconclusive => self.inconclusive_looks.saturating_add(1),
            _ => 0,
        };
        (self.verdict, self.at, self.taken_at) = (verdict, Some(at), Some(reading.taken_at));
        self.duration_seconds = reading.duration_seconds;
        self.earliest_pass = reading.earliest_pass;
        if verdict == Verdict::Failed {
            self.state = State::Decided;
        }
    }

    fn waive(&mut self, request: &Request) {
        self.inherited_skip.take_if(|inherited| request.skip.as_ref() != Some(inherited));
        let asked = request.skip == Some(self.watch.id()) && self.inherited_skip.is_none();
        if !asked || (self.state == State::Decided && !self.has_failed()) {
            return;
        }
        let note = request.note.as_ref().map(|it| it.chars().take(NOTE_LIMIT).collect::<String>());
        let why = note.as_ref().map(|note| format!(", with the note: {note}")).unwrap_or_default();
        let message = format!("overridden while it was {}{why}", self.verdict.name());
        self.declare(Verdict::Skipped, Reason::Overridden, &message);
        (self.state, self.waiver) = (State::Decided, Some(Waiver { note }));
        self.inconclusive_looks = 0;
    }
}
