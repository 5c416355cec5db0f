//! Which [`Run`] is due, and so how far the step has come. Runs follow each other: by their place in the release,
//! and then in the order of the spec.

use jiff::Timestamp;

use super::steps::{after, whole};
use super::{CheckStatus, Checks, Intent, JobState, Run, State, Waiver};
use crate::analysis::{Check, CheckResult, CheckSource, Reason, Spec, Verdict, When};

impl CheckStatus {
    /// The runs that a task has yet to bring to their end.
    pub fn open_runs(&self) -> Vec<(Run, Intent)> {
        let intent = |run: &Run| match self.state {
            _ if !self.is_current(run) || run.waiver.is_some() => Intent::Abandon,
            State::Looking => Intent::Finish,
            State::Paused | State::Decided => Intent::Wait,
            State::Closed => Intent::Abandon,
        };
        self.runs
            .iter()
            .filter(|run| !run.is_over())
            .map(|run| (run.clone(), intent(run)))
            .collect()
    }

    /// The run that the release waits for.
    pub fn awaited_run(&self) -> Option<&Run> {
        self.runs.iter().find(|run| self.is_open() && self.is_current(run) && !run.is_cleared())
    }

    /// The approval that the release waits for.
    pub fn awaited_approval(&self) -> Option<&Run> {
        self.awaited_run().filter(|run| run.is_approval() && !self.has_failed())
    }

    /// The run that a waiver is for, unless that is for the whole step. Whoever skips a migration or a smoke test
    /// still relies on the metrics.
    pub fn waivable_run(&self) -> Option<&Run> {
        let run = self.awaited_run().filter(|run| run.when < When::DuringStep || run.is_approval());
        run.filter(|run| !self.has_failed() || run.result.verdict == Verdict::Failed)
    }

    /// How the annotation names what it would waive or approve now.
    pub fn waiver_id(&self) -> String {
        match self.waivable_run() {
            Some(run) => format!("{}/{}/{}", self.watch.id(), run.name(), run.since.as_second()),
            None => self.watch.id(),
        }
    }

    /// Whether the step's Pods may not get its share of the traffic yet.
    pub fn holds_traffic(&self) -> bool {
        self.is_open() && self.watch.when < When::DuringStep
    }

    /// What the looks show of the runs.
    pub fn run_results(&self) -> Vec<CheckResult> {
        let waiting = self.runs.iter().filter(|run| self.is_in_the_way(run)).map(|run| {
            let message = format!(
                "{} waits for the end of Job {}, which an earlier attempt has started.",
                run.name(),
                run.job.as_ref().map_or("", |job| &job.name)
            );
            CheckResult::without_numbers(run.name(), Verdict::Watching, Reason::Pending, message)
        });
        let current = self.runs.iter().filter(|run| self.is_current(run));
        current.map(Run::shown).chain(waiting).collect()
    }

    /// Takes in what the task has reported, and forgets the runs that are of no more use.
    pub(super) fn follow_runs(&mut self, reports: &[Run]) {
        let mut runs = std::mem::take(&mut self.runs);
        for run in &mut runs {
            reports.iter().find(|it| it.is_same(run)).into_iter().for_each(|it| run.take_in(it));
        }
        // A Job's record outlasts its step, so that a jump back does not run it again.
        runs.retain(|run| match run.job.as_ref().map(|job| job.state) {
            None => self.is_current(run),
            Some(JobState::Cancelled) => run.waiver.is_some() && !run.obsolete,
            Some(state) => !run.obsolete || state < JobState::Released,
        });
        self.runs = runs;
    }

    /// Moves on to the place of the next run, and announces that run if its moment has come. `has_pods` says that
    /// the step's Pods are ready, and can be called through its canary Service.
    pub(crate) fn schedule(&mut self, checks: &Checks, has_pods: bool, now: Timestamp) {
        let Some(spec) = checks.spec.as_deref().filter(|_| self.state == State::Looking) else {
            return;
        };
        self.in_doubt &= spec.checks.iter().any(|it| matches!(it.source, CheckSource::Job(_)));
        for run in self.runs.iter_mut().filter(|run| !run.is_cleared()) {
            run.obsolete |= !spec.checks.iter().any(|it| run.fits(it) && it.applies_to(run.step));
        }
        let next = self.due(spec).next();
        let place = next.map_or(When::DuringStep, |check| check.when.min(When::DuringStep));
        if self.watch.when != When::AfterRelease {
            self.move_to(place, now);
        }
        let Some(check) = next.filter(|check| self.run_of(check).is_none()) else { return };
        let is_time = match check.when {
            When::BeforeRelease | When::AfterRelease => true,
            When::BeforeTraffic => has_pods,
            When::DuringStep => self.watch.steady_since().is_some(),
        };
        if is_time && !self.runs.iter().any(|it| it.name() == check.name && self.is_in_the_way(it))
        {
            self.announce(check, now);
        }
    }

    /// Whether the last step may end, but the release may not: it has checks after that step, or nobody knows yet.
    pub(crate) fn awaits_last_checks(&self, checks: &Checks) -> bool {
        let has_some = checks.spec.as_ref().is_some_and(|spec| spec.has(When::AfterRelease));
        self.is_open()
            && self.watch.when != When::AfterRelease
            && !self.is_excused()
            && (has_some || checks.is_loading)
    }

    /// Goes on to those checks, once the last step has passed.
    pub(crate) fn begin_last_checks(&mut self, checks: &Checks, now: Timestamp) {
        if !self.awaits_last_checks(checks) || checks.is_loading {
            return;
        }
        self.add_compared(self.answered());
        (self.watch.when, self.watch.reached_at) = (When::AfterRelease, Some(whole(now)));
        (self.state, self.waiver, self.earliest_pass) = (State::Looking, None, None);
        self.renew(now);
    }

    /// Marks the runs that a retry repeats: those that have not passed, and a failed step's load tests.
    pub(super) fn retry_runs(&mut self) {
        self.in_doubt = false;
        let mut runs = std::mem::take(&mut self.runs);
        for run in &mut runs {
            let gives_load = self.has_failed() && run.when == self.watch.when.max(When::DuringStep);
            run.obsolete |=
                !run.is_cleared() || (self.is_current(run) && gives_load && !run.is_approval());
        }
        self.runs = runs;
    }

    /// Lets the release go on without the [`Self::waivable_run`].
    pub(super) fn waive_run(&mut self, waiver: Waiver, now: Timestamp) {
        let waived = self.waivable_run().cloned();
        if let Some(run) = self.runs.iter_mut().find(|it| Some(&**it) == waived.as_ref()) {
            run.waiver = Some(waiver);
        }
        if self.has_failed() {
            self.state = State::Looking;
        }
        self.renew(now);
    }

    /// Lets it go on without any run of this step. Those before the first Pod would be due again at the next.
    pub(super) fn waive_runs(&mut self, spec: Option<&Spec>, waiver: &Waiver, now: Timestamp) {
        let due = Vec::from_iter(spec.into_iter().flat_map(|spec| self.due(spec)));
        for check in due.into_iter().filter(|it| it.when == When::BeforeRelease) {
            if self.run_of(check).is_none() {
                self.announce(check, now);
            }
        }
        let mut runs = std::mem::take(&mut self.runs);
        for run in runs.iter_mut().filter(|run| self.is_current(run) && !run.is_cleared()) {
            run.waiver = Some(waiver.clone());
        }
        self.runs = runs;
    }

    /// The checks that have to run before the step, or the release after it, can end.
    fn due<'a>(&self, spec: &'a Spec) -> impl Iterator<Item = &'a Check> + use<'a> {
        let is_last = self.watch.when == When::AfterRelease;
        let mut due = Vec::from_iter(spec.checks.iter().filter(|check| {
            check.runs_once()
                && check.applies_to(self.watch.step)
                && (check.when == When::AfterRelease) == is_last
                && !self.run_of(check).is_some_and(Run::is_cleared)
        }));
        due.sort_by_key(|check| check.when);
        due.into_iter()
    }

    fn run_of(&self, check: &Check) -> Option<&Run> {
        self.runs.iter().find(|run| self.is_current(run) && run.fits(check))
    }

    /// Whether it counts for the place that the release has come to.
    fn is_current(&self, run: &Run) -> bool {
        !run.obsolete
            && match run.when {
                When::BeforeRelease => true,
                When::BeforeTraffic | When::DuringStep => run.step == self.watch.step,
                When::AfterRelease => self.watch.when == When::AfterRelease,
            }
    }

    /// Two Jobs of one check never run side by side.
    fn is_in_the_way(&self, run: &Run) -> bool {
        !self.is_current(run) && run.is_job_before(JobState::Finished)
    }

    fn announce(&mut self, check: &Check, now: Timestamp) {
        // The attempt's start counts too: the record of a run that it has replaced may be gone.
        let latest = self.runs.iter().map(|run| run.since).chain([self.watch.since]).max();
        let mut run = Run::begin(check, self.watch.step, after(latest, now));
        if self.in_doubt {
            run.doubt();
        }
        self.runs.push(run);
    }

    /// Entering or leaving `BeforeRelease` discards the last look, whose verdict was about the other place.
    fn move_to(&mut self, place: When, now: Timestamp) {
        let before = std::mem::replace(&mut self.watch.when, place);
        if (before == When::BeforeRelease) == (place == When::BeforeRelease) {
            return;
        }
        if self.taken_at.is_some() {
            self.renew(now);
        }
        // An approval can take days, and the history should show the time just before the first Pod.
        let is_untouched = self.ready_pods.is_empty() && self.watch.reached_at.is_none();
        if before == When::BeforeRelease && is_untouched && self.rejected.is_empty() {
            self.watch.started_at = self.watch.started_at.max(whole(now));
        }
    }
}
