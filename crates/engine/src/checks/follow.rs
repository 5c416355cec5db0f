//! What changes a verdict within a step: looks, their absence, an override and a retry.

use jiff::{SignedDuration, Timestamp};

use super::{CheckRecord, CheckStatus, Checks, PastLook, Reading, State, Waiver};
use crate::analysis::{CheckResult, Reason, Verdict, When};

/// How many looks of each check the status keeps.
const KEPT_LOOKS: usize = 10;
/// After how many missed looks a verdict no longer counts.
pub(super) const STALE_LOOKS: u32 = 3;
/// The longest note that is kept, in characters. An annotation can be far longer than an Event.
const NOTE_LIMIT: usize = 500;

impl CheckStatus {
    /// Takes in the annotations and the latest look. A second call changes nothing.
    pub(crate) fn follow(&mut self, checks: &Checks, now: Timestamp) {
        self.follow_runs(&checks.runs);
        if !self.is_open() {
            return;
        }
        let request = &checks.request;
        if request.retry == Some(self.watch.since) {
            self.retry(now);
        }
        if self.rests_on_another_spec(checks) {
            self.state = State::Looking;
            self.renew(now);
        }
        if let Some(name) = request.name.as_ref().filter(|it| **it != self.watch.name)
            && self.state != State::Decided
        {
            self.watch.name.clone_from(name);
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
        self.waive(checks, now);
    }

    /// Clears a failure, and watches a fresh duration. Without one, it only runs a Job again.
    pub(crate) fn retry(&mut self, now: Timestamp) {
        if !self.can_be_retried() {
            return;
        }
        self.retry_runs();
        if !self.has_failed() {
            return self.renew(now);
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

    /// Whether looks have cleared the step for good, and the RolloutCheck was edited since.
    fn rests_on_another_spec(&self, checks: &Checks) -> bool {
        let by_looks = self.taken_at.is_some() && self.waiver.is_none();
        let hashes = self.spec_hash.as_ref().zip(checks.spec_hash.as_ref());
        let is_cleared = self.state == State::Decided && !self.has_failed();
        is_cleared && by_looks && hashes.is_some_and(|(judged, current)| judged != current)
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
        let (at, mut verdict) = (look.at, look.verdict());
        self.add_compared(look.compared);
        if !self.watch.has_terms_of(&reading.watch) {
            verdict = verdict.min(Verdict::Watching);
        }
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
        self.spec_hash.clone_from(&reading.spec_hash);
        if verdict == Verdict::Failed {
            self.state = State::Decided;
            // Otherwise a retry without stable Pods would skip the check that has failed.
            if let Some(baseline) = &mut self.baseline {
                let failed = || look.checks.iter().filter(|it| it.verdict == Verdict::Failed);
                baseline.compared.retain(|name| failed().all(|it| it.name != *name));
            }
        }
    }

    fn waive(&mut self, checks: &Checks, now: Timestamp) {
        let request = &checks.request;
        self.inherited_skip.take_if(|inherited| request.skip.as_ref() != Some(inherited));
        let Some(asked) = request.skip.as_ref().filter(|_| self.inherited_skip.is_none()) else {
            return;
        };
        if self.state == State::Decided && !self.has_failed() {
            return;
        }
        let note = request.note.as_ref().map(|it| it.chars().take(NOTE_LIMIT).collect::<String>());
        if *asked == self.watch.id() {
            let why = note.as_ref().map(|it| format!(", with the note: {it}")).unwrap_or_default();
            let message = format!("overridden while it was {}{why}", self.verdict.name());
            self.waive_runs(checks.spec.as_deref(), &Waiver { note: note.clone() }, now);
            self.overrule(&message, note);
        } else if *asked == self.waiver_id() {
            self.waive_run(Waiver { note }, now);
        }
    }

    /// Ends the checks of a rollout that names none any more, unless they are binding. What frees a binding step
    /// must be `stored` first, so that people see it.
    pub(crate) fn withdraw(&mut self, stored: Option<&Self>, now: Timestamp) {
        if !self.is_open() || self.is_binding() || stored.is_some_and(Self::is_binding) {
            return;
        }
        if self.state != State::Decided {
            let verdict = self.verdict.name();
            let message = format!(
                "the annotation sluice.dev/check was removed while it was {verdict}, so the release goes on \
                 unchecked."
            );
            self.overrule(&message, None);
        }
        self.close(false, now);
    }

    fn overrule(&mut self, message: &str, note: Option<String>) {
        self.declare(Verdict::Skipped, Reason::Overridden, message);
        (self.state, self.waiver) = (State::Decided, Some(Waiver { note }));
        self.inconclusive_looks = 0;
        self.watch.when = self.watch.when.max(When::DuringStep);
    }
}
