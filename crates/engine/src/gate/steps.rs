//! The way of a release's checks through its steps, from the first to the end.

use jiff::{SignedDuration, Timestamp};

use super::{CheckStatus, Request, State, Watch};
use crate::analysis::{Reason, Spec, Verdict};
use crate::checkpoint::CheckedStep;

/// For how many durations after a rollback the history would still show the rejected version.
const HISTORY_DURATIONS: i64 = 3;

/// A release that is checked.
pub(crate) struct Release<'a> {
    pub(crate) revision: &'a str,
    pub(crate) pod_revision: &'a str,
    pub(crate) stable_revision: &'a str,
    /// When its oldest Pod was created, if it has any already.
    pub(crate) first_pod: Option<Timestamp>,
}

impl CheckStatus {
    /// The checks of a release's first step. `previous` are those of the release before.
    pub(crate) fn begin(
        previous: Option<&Self>,
        request: &Request,
        release: &Release<'_>,
        step: u32,
        now: Timestamp,
    ) -> Self {
        let since = after(previous.map(|it| it.watch.since), now);
        let kept = previous.and_then(|it| it.start_for(release, now));
        let of_revision = |skip: &String| {
            skip.rsplit_once('/').is_some_and(|(revision, _)| revision == release.revision)
        };
        Self {
            watch: Watch {
                name: request.name.clone(),
                revision: release.revision.to_owned(),
                pod_revision: release.pod_revision.to_owned(),
                stable_revision: release.stable_revision.to_owned(),
                step,
                since,
                started_at: kept.unwrap_or(whole(release.first_pod.map_or(now, |at| at.min(now)))),
                reached_at: None,
                retried_at: None,
            },
            state: State::Looking,
            verdict: Verdict::Watching,
            at: None,
            taken_at: None,
            checks: Vec::new(),
            duration_seconds: previous
                .map_or_else(|| Spec::default().duration_seconds, |it| it.duration_seconds),
            earliest_pass: None,
            inconclusive_looks: 0,
            answered_since: None,
            stall: None,
            waiver: None,
            ended_at: None,
            inherited_skip: request.skip.clone().filter(of_revision),
        }
    }

    /// Its `startedAt`, if the time since does not show the stable version of `next`.
    fn start_for(&self, next: &Release<'_>, now: Timestamp) -> Option<Timestamp> {
        let history = i64::from(self.duration_seconds) * HISTORY_DURATIONS;
        let recent = |end| now.duration_since(end) <= SignedDuration::from_secs(history);
        (self.watch.stable_revision == next.stable_revision && self.ended_at.is_none_or(recent))
            .then_some(self.watch.started_at)
    }

    /// The checks of a rollout that has lost its status. A pass is lost with it, and a failure is not.
    pub(crate) fn restore(
        stored: &CheckedStep,
        request: &Request,
        release: &Release<'_>,
        now: Timestamp,
    ) -> Self {
        let mut status = Self::begin(None, request, release, stored.step, now);
        (status.watch.started_at, status.inherited_skip) = (stored.started_at, None);
        if let Some(reason) = stored.failure {
            let message = "its numbers were lost with the rollout's status.";
            status.declare(Verdict::Failed, reason, message);
            status.state = State::Decided;
        }
        status
    }

    /// What [`Self::restore`] needs.
    pub(crate) fn checkpoint(&self) -> Option<CheckedStep> {
        self.is_open().then(|| CheckedStep {
            revision: self.watch.revision.clone(),
            step: self.watch.step,
            started_at: self.watch.started_at,
            failure: self.worst().filter(|_| self.has_failed()).map(|it| it.reason),
        })
    }

    /// Goes to another step, which needs a verdict of its own. A failure comes along.
    pub(crate) fn enter(&mut self, step: u32, request: &Request, now: Timestamp) {
        self.renumber(step, request);
        (self.watch.reached_at, self.earliest_pass) = (None, None);
        if !self.has_failed() {
            (self.state, self.waiver) = (State::Looking, None);
            self.renew(now);
        }
    }

    /// Gives the step another number. The override of a step that was left does not apply again.
    pub(crate) fn renumber(&mut self, step: u32, request: &Request) {
        let again = step <= self.watch.step;
        self.watch.step = step;
        if again && request.skip == Some(self.watch.id()) {
            self.inherited_skip.clone_from(&request.skip);
        }
    }

    /// Begins a new attempt, for which no earlier look counts.
    pub(super) fn renew(&mut self, now: Timestamp) {
        self.watch.since = after(Some(self.watch.since), now);
        (self.at, self.taken_at, self.inconclusive_looks) = (None, None, 0);
        self.verdict = Verdict::Watching;
        if !self.checks.is_empty() {
            self.declare(Verdict::Watching, Reason::Collecting, "waiting for the next look.");
        }
    }

    /// The step's Pods are ready.
    pub(crate) fn reach(&mut self, now: Timestamp) {
        self.watch.reached_at.get_or_insert(whole(now));
    }

    /// The step has lost all its updated Pods, as in a scale-down, and has to be reached again. Otherwise it
    /// would have no data, and for that reason get no Pod.
    pub(crate) fn lose_pods(&mut self, now: Timestamp) {
        if self.state != State::Decided && self.watch.reached_at.take().is_some() {
            self.earliest_pass = None;
            self.renew(now);
        }
    }

    /// Makes a pass final, where no timer keeps the step going.
    pub(crate) fn settle(&mut self) {
        if self.state == State::Looking && !self.holds_step() {
            self.state = State::Decided;
        }
    }

    /// Lets a step end in which there is nothing to judge.
    pub(crate) fn excuse(&mut self, why: &str) {
        if self.state != State::Decided {
            self.declare(Verdict::Skipped, Reason::NoData, why);
            (self.state, self.at, self.taken_at) = (State::Decided, None, None);
        }
    }

    /// Whether the step may end although neither a look nor a person has said so.
    pub(crate) fn is_excused(&self) -> bool {
        let unjudged = self.taken_at.is_none() && self.waiver.is_none();
        self.state == State::Decided && self.verdict == Verdict::Skipped && unjudged
    }

    /// Stops the looks, or takes them up with a fresh one.
    pub(crate) fn set_paused(&mut self, paused: bool, now: Timestamp) {
        match (self.state, paused) {
            (State::Looking, true) => self.state = State::Paused,
            (State::Paused, false) => {
                self.state = State::Looking;
                self.renew(now);
            }
            _ => {}
        }
    }

    /// The release is over. It has not ended while Pods are `returning` to the stable revision.
    pub(crate) fn close(&mut self, returning: bool, now: Timestamp) {
        self.state = State::Closed;
        self.inherited_skip = None;
        self.ended_at = (!returning).then(|| self.ended_at.unwrap_or(whole(now)));
    }
}

fn whole(time: Timestamp) -> Timestamp {
    Timestamp::from_second(time.as_second()).unwrap_or(time)
}

/// The current second, or the one after `previous`.
fn after(previous: Option<Timestamp>, now: Timestamp) -> Timestamp {
    let next = previous.and_then(|at| at.checked_add(SignedDuration::from_secs(1)).ok());
    next.map_or(whole(now), |next| next.max(whole(now)))
}
