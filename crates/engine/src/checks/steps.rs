//! The way of a release's checks through its steps, from the first to the end.

use jiff::{SignedDuration, Timestamp};

use super::past::Start;
use super::{CheckStatus, CheckedStep, Release, Request, Run, State, Watch};
use crate::analysis::{CheckResult, Reason, Routing, Spec, Verdict, When};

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
        let start = Start::of(previous, release, now);
        let of_revision = |skip: &String| {
            skip.strip_prefix(release.revision).is_some_and(|rest| rest.starts_with('/'))
        };
        let earlier = previous.into_iter().flat_map(|it| &it.runs);
        Self {
            watch: Watch {
                name: request.name.clone().unwrap_or_default(),
                revision: release.revision.to_owned(),
                pod_revision: release.pod_revision.to_owned(),
                stable_revision: release.stable_revision.to_owned(),
                step,
                since,
                started_at: start.at,
                ..Watch::default()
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
            baseline: Some(start.baseline),
            rejected: start.rejected,
            ready_pods: Vec::new(),
            replacements: 0,
            spec_hash: None,
            runs: earlier.map(|run| Run { obsolete: true, ..run.clone() }).collect(),
            // Pods that a rollback has yet to remove belong to a release whose runs are known.
            in_doubt: release.updated().next().is_some()
                && previous.is_none_or(|it| {
                    it.watch.revision != release.revision || it.verdict != Verdict::Failed
                }),
        }
    }

    /// The checks of a rollout that has lost its status. A pass is lost with it, and a failure is not. `None`
    /// if the rollout names no RolloutCheck and they are not binding.
    pub(crate) fn restore(
        stored: &CheckedStep,
        request: &Request,
        release: &Release<'_>,
        now: Timestamp,
    ) -> Option<Self> {
        let mut status = Self::begin(None, request, release, stored.step, now);
        (status.watch.started_at, status.inherited_skip) = (stored.started_at, None);
        status.watch.name = request.name.as_ref().unwrap_or(&stored.name).clone();
        status.watch.retried_at = stored.retried_at;
        status.baseline = release.stored.and_then(|it| it.baseline.clone());
        status.rejected = release.stored.map(|it| it.rejected.clone()).unwrap_or_default();
        (status.runs, status.in_doubt) = (stored.runs.clone(), true);
        status.runs.iter_mut().for_each(Run::doubt);
        if let Some(reason) = stored.failure {
            let message = "its numbers were lost with the rollout's status.";
            status.declare(Verdict::Failed, reason, message);
            status.state = State::Decided;
        }
        (request.name.is_some() || status.is_binding()).then_some(status)
    }

    /// What [`Self::restore`] needs.
    pub(crate) fn checkpoint(&self) -> Option<CheckedStep> {
        self.is_open().then(|| CheckedStep {
            name: self.watch.name.clone(),
            revision: self.watch.revision.clone(),
            step: self.watch.step,
            started_at: self.watch.started_at,
            retried_at: self.watch.retried_at,
            failure: self.worst().filter(|_| self.has_failed()).map(|it| it.reason),
            runs: self.runs.clone(),
        })
    }

    /// Goes to another step, which needs a verdict of its own. A failure comes along.
    pub(crate) fn enter(&mut self, step: u32, request: &Request, now: Timestamp) {
        if !self.holds_step() {
            self.add_compared(self.answered());
        }
        self.renumber(step, request);
        self.replacements = 0;
        self.watch.when = self.watch.when.min(When::DuringStep);
        if let Some(traffic) = &mut self.watch.traffic {
            (traffic.since, traffic.diverged_at) = (None, None);
        }
        (self.watch.reached_at, self.earliest_pass) = (None, None);
        if !self.has_failed() {
            (self.state, self.waiver) = (State::Looking, None);
            self.renew(now);
        }
    }

    /// The checks that this step has passed, or that a person has gone on without. Under weights a regression can
    /// hide in the unequal load, so only the looks can tell.
    pub(super) fn answered(&self) -> Vec<String> {
        let routing = self.watch.traffic.map(|it| it.routing);
        let is_answered = |it: &&CheckResult| match it.verdict {
            Verdict::Passed => !matches!(routing, Some(Routing::Weighted(1..=99))),
            _ => matches!(it.reason, Reason::Overridden | Reason::NoStablePods),
        };
        let results = self.checks.iter().map(|it| &it.result);
        results.filter(is_answered).map(|it| it.name.clone()).collect()
    }

    pub(super) fn add_compared(&mut self, names: Vec<String>) {
        let Some(baseline) = &mut self.baseline else { return };
        baseline.compared.extend(names);
        baseline.compared.sort();
        baseline.compared.dedup();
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
            self.watch.when = self.watch.when.max(When::DuringStep);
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
        self.ready_pods.clear();
        self.runs.iter_mut().for_each(|run| run.obsolete = true);
        self.follow_runs(&[]);
        self.in_doubt = false;
        self.ended_at = (!returning).then(|| self.ended_at.unwrap_or(whole(now)));
    }
}

pub(super) fn whole(time: Timestamp) -> Timestamp {
    Timestamp::from_second(time.as_second()).unwrap_or(time)
}

/// The current second, or the one after `previous`.
pub(super) fn after(previous: Option<Timestamp>, now: Timestamp) -> Timestamp {
    let next = previous.and_then(|at| at.checked_add(SignedDuration::from_secs(1)).ok());
    next.map_or(whole(now), |next| next.max(whole(now)))
}
