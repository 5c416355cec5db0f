//! One run of a check that [runs once](Check::runs_once).

use jiff::Timestamp;

use super::Waiver;
use crate::analysis::{Check, CheckResult, CheckSource, Reason, Verdict, When};
use crate::names::names;

/// A check at one place in a release. A retry makes another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// Its place in the release.
    pub when: When,
    /// The step at which it began.
    pub step: u32,
    /// When it began. No two runs of a check have the same.
    pub since: Timestamp,
    /// Where it stands, under the check's name.
    pub result: CheckResult,
    /// Only for a Job.
    pub job: Option<JobRecord>,
    /// Set if a person has let the release go on without it, or has approved.
    pub waiver: Option<Waiver>,
    /// Its release is over, or a retry has replaced it. It is kept until its Job has ended.
    pub obsolete: bool,
}

/// The Job of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JobRecord {
    /// How far it has come.
    pub state: JobState,
    /// Empty until it is created.
    pub name: String,
    /// Empty until it is created. Only the Job with this UID is ever started.
    pub uid: String,
}

names! {
    /// How far a Job has come. Each state is stored before the next write to the Job.
    JobState {
        /// It is to be created, suspended.
        Announced,
        /// It exists, and may be started.
        Created,
        /// One of its containers has run.
        Started,
        /// It has its result.
        Finished,
        /// Kubernetes may delete it, or it is gone.
        Released,
        /// It was deleted before it ran.
        Cancelled,
    }
}

/// What the release wants of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intent {
    /// Its result.
    Finish,
    /// Nothing new for now. A Job that runs goes on.
    Wait,
    /// Nothing. A Job that runs goes on, since it may be a migration, but no other starts.
    Abandon,
}

impl Run {
    /// A run that has no result yet.
    pub fn begin(check: &Check, step: u32, since: Timestamp) -> Self {
        let name = &check.name;
        let (reason, what) = match &check.source {
            CheckSource::Approval => {
                (Reason::AwaitingApproval, format!("waits for an approval {}", check.when.words()))
            }
            CheckSource::Job(job) => {
                (Reason::Running, format!("gets a Job from CronJob {}", job.cron_job))
            }
            CheckSource::Hook(_) => (Reason::Running, "calls its URL".to_owned()),
            CheckSource::Query(_) => (Reason::Running, "asks its query".to_owned()),
        };
        let message = format!("{name} {what}.");
        let job = JobRecord { state: JobState::Announced, name: String::new(), uid: String::new() };
        Self {
            when: check.when,
            step,
            since,
            result: CheckResult::without_numbers(name, Verdict::Watching, reason, message),
            job: matches!(check.source, CheckSource::Job(_)).then_some(job),
            waiver: None,
            obsolete: false,
        }
    }

    /// The check's name.
    pub fn name(&self) -> &str {
        &self.result.name
    }

    /// Whether both are states of one run.
    pub fn is_same(&self, other: &Self) -> bool {
        (self.name(), self.since) == (other.name(), other.since)
    }

    /// Whether a person is its check.
    pub fn is_approval(&self) -> bool {
        self.result.reason == Reason::AwaitingApproval
    }

    /// Whether the release may go on as far as it is concerned.
    pub fn is_cleared(&self) -> bool {
        self.waiver.is_some() || self.result.verdict.lets_step_end()
    }

    /// Whether a retry would start a new Job: this one's result is lost, or its Pod cannot start.
    pub fn can_be_retried(&self) -> bool {
        !self.is_cleared()
            && matches!(self.result.reason, Reason::OutcomeUnknown | Reason::CannotStart)
    }

    /// Its result, with what a person has decided.
    pub fn shown(&self) -> CheckResult {
        let Some(Waiver { note }) = &self.waiver else { return self.result.clone() };
        let (verdict, reason, what) = match self.is_approval() {
            true => (Verdict::Passed, Reason::Succeeded, "approved"),
            false => (Verdict::Skipped, Reason::Overridden, "overridden"),
        };
        let why = note.as_ref().map(|note| format!(", with the note: {note}")).unwrap_or_default();
        let message = format!("{} was {what}{why}.", self.name());
        CheckResult::without_numbers(self.name(), verdict, reason, message)
    }

    /// Whether it is a run of `check` as that is now.
    pub(super) fn fits(&self, check: &Check) -> bool {
        (self.name(), self.when) == (&check.name, check.when)
            && self.job.is_some() == matches!(check.source, CheckSource::Job(_))
            && self.is_approval() == (check.source == CheckSource::Approval)
    }

    /// Whether its Job has yet to reach `state`.
    pub(super) fn is_job_before(&self, state: JobState) -> bool {
        self.job.as_ref().is_some_and(|job| job.state < state)
    }

    /// Whether the task has nothing more to do for it.
    pub(super) fn is_over(&self) -> bool {
        match &self.job {
            Some(job) => job.state >= JobState::Released,
            None => {
                self.is_cleared() || self.is_approval() || self.result.verdict == Verdict::Failed
            }
        }
    }

    /// Takes in what the task has found. A report that the status has overtaken changes nothing.
    pub(super) fn take_in(&mut self, report: &Self) {
        let state = |run: &Self| run.job.as_ref().map(|job| job.state);
        if !self.is_over() && state(report) >= state(self) {
            (self.result, self.job) = (report.result.clone(), report.job.clone());
        }
    }

    /// Nobody knows whether its Job has run.
    pub(super) fn doubt(&mut self) {
        let Some(job) = self.job.as_mut().filter(|job| job.state == JobState::Announced) else {
            return;
        };
        job.state = JobState::Released;
        let message = format!(
            "{} has no known result: the release began before its checks, or was restored from a backup, so \
             its Job may have run already. Find out whether it did. Only a retry clears this, and runs it.",
            self.name()
        );
        let (verdict, reason) = (Verdict::Inconclusive, Reason::OutcomeUnknown);
        self.result = CheckResult::without_numbers(self.name(), verdict, reason, message);
    }
}
