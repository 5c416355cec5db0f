//! The checks of a rollout's current or last step.

use engine::analysis::{Check, CheckSource, Spec, Verdict, When};
use engine::checks::{CheckStatus, Run, State};
use jiff::{SignedDuration, Timestamp};
use kube::core::ObjectMeta;
use objects::Front;
use serde::{Serialize, Serializer};

use crate::age::{age, span};

/// `status.check`, which is also its JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckView {
    pub status: CheckStatus,
    /// A request that the status does not reflect yet. Requests are annotations, so no generation tells.
    pub unseen: Option<CheckRequest>,
}

/// What a person has asked for, to get past a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckRequest {
    Skip,
    Retry,
}

impl CheckView {
    /// `meta` is the rollout's.
    pub fn of(status: CheckStatus, meta: &ObjectMeta) -> Self {
        let request = resources::step_check::request(meta);
        let names = |id: &String| [status.watch.id(), status.waiver_id()].contains(id);
        let skips =
            request.skip.as_ref().is_some_and(names) && request.skip != status.inherited_skip;
        let retries = status.can_be_retried() && request.retry == Some(status.watch.since);
        let skip = (skips && status.holds_step()).then_some(CheckRequest::Skip);
        let unseen = skip.or(retries.then_some(CheckRequest::Retry));
        Self { status, unseen }
    }

    /// Whether the step cannot end yet, and nobody has waived its checks.
    pub fn holds_step(&self) -> bool {
        self.status.holds_step() && self.unseen != Some(CheckRequest::Skip)
    }

    /// Whether a failure waits for a person.
    pub fn has_failed(&self) -> bool {
        self.status.has_failed() && self.unseen.is_none()
    }

    /// The name of the Job or hook that has failed, or that needs a retry for another reason.
    pub fn failed_run(&self) -> Option<&str> {
        let run = self.status.awaited_run();
        run.filter(|it| it.can_be_retried() || it.result.verdict == Verdict::Failed).map(Run::name)
    }

    /// The step that is checked: `step 2`, or `25%`.
    pub fn step(&self, front: Front) -> String {
        match front {
            _ if self.status.watch.when == When::BeforeRelease => "the release's start".to_owned(),
            _ if self.status.watch.when == When::AfterRelease => "the release's end".to_owned(),
            Front::StatefulsetRollout => format!("{}%", self.status.watch.step),
            Front::Rollout | Front::BatchRelease | Front::TrafficRouting => {
                format!("step {}", self.status.watch.step)
            }
        }
    }

    /// How long until the step can pass at the earliest. `None` before its Pods are ready, and once it has
    /// been watched for long enough.
    fn time_left(&self, now: Timestamp) -> Option<SignedDuration> {
        let status = &self.status;
        let pass =
            status.earliest_pass.filter(|_| status.holds_step() && status.wanted().is_some())?;
        // A look is taken half an interval after its time.
        let left = pass.duration_since(now) + self.duration() / 20;
        (left.as_secs() > 0).then_some(left)
    }

    /// What comes next for these checks, or how they ended; `None` if the verdict says it all.
    pub fn outlook(&self, now: Timestamp) -> Option<String> {
        let status = &self.status;
        if let Some(request) = self.unseen {
            return Some(request.unseen());
        }
        if let Some(waiver) = &status.waiver {
            return waiver.note.as_ref().map(|note| format!("waived: {note}"));
        }
        Some(match (status.state, status.verdict, self.time_left(now)) {
            (State::Closed, ..) => format!("the release ended {} ago", age(status.ended_at?, now)),
            (State::Decided, ..) => return None,
            (State::Paused, ..) => "no looks while the rollout stands still".to_owned(),
            _ if status.taken_at.is_none() => "waits for its first look".to_owned(),
            _ if let Some(run) = status.awaited_run() => {
                format!("{} began {} ago", run.name(), age(run.since.min(now), now))
            }
            _ if status.watch.when == When::BeforeRelease => "no Pod moves yet".to_owned(),
            (_, _, Some(left)) => format!("at least {} left", span(left.as_secs())),
            (_, Verdict::Watching, None) if status.watch.reached_at.is_none() => {
                "its time starts when the step's Pods are ready".to_owned()
            }
            _ => format!("looks again every {}", span((self.duration() / 10).as_secs())),
        })
    }

    fn duration(&self) -> SignedDuration {
        SignedDuration::from_secs(self.status.duration_seconds.into())
    }
}

/// What a check does and how long that takes, for plans and rehearsals.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PlannedCheck {
    pub name: String,
    /// Its place in the release.
    pub when: &'static str,
    /// The longest that a Job or one call may take, or about how long a metric is watched. Absent for a person.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seconds: Option<i64>,
    /// The same as a sentence without its stop.
    pub message: String,
}

impl PlannedCheck {
    /// `check` is one of `spec`'s.
    pub fn of(spec: &Spec, check: &Check) -> Self {
        let (what, limit) = match &check.source {
            CheckSource::Job(job) => {
                (format!("runs a Job from CronJob {}", job.cron_job), Some(job.timeout_seconds))
            }
            CheckSource::Hook(hook) => {
                (format!("calls {} {}", hook.method, hook.url), Some(hook.timeout_seconds))
            }
            CheckSource::Query(_) if check.runs_once() => ("asks its query".to_owned(), None),
            CheckSource::Query(_) => ("watches its metric".to_owned(), None),
            CheckSource::Approval => ("waits for `sluice approve`".to_owned(), None),
        };
        let (seconds, time) = match limit.map(i64::from) {
            _ if !check.runs_once() => {
                let seconds = spec.watch_time(check).as_secs();
                (Some(seconds), format!(", for about {}", span(seconds)))
            }
            Some(seconds) => (Some(seconds), format!(", for up to {}", span(seconds))),
            None => (None, String::new()),
        };
        let steps = Vec::from_iter(check.steps.iter().map(u32::to_string)).join(", ");
        let steps = if steps.is_empty() { "each step".to_owned() } else { format!("step {steps}") };
        let place = match check.when {
            When::BeforeTraffic => format!("before the traffic of {steps}"),
            When::DuringStep => format!("during {steps}"),
            other => other.words().to_owned(),
        };
        let (name, when) = (check.name.clone(), check.when.name());
        Self { message: format!("{name} {what} {place}{time}"), name, when, seconds }
    }

    /// Those that a step's own time does not cover.
    pub fn besides_steps(spec: &Spec) -> Vec<Self> {
        let others = spec.checks.iter().filter(|it| !it.watches(When::DuringStep));
        others.map(|check| Self::of(spec, check)).collect()
    }
}

impl CheckRequest {
    pub(crate) fn unseen(self) -> String {
        let what = match self {
            Self::Skip => "waiver",
            Self::Retry => "retry",
        };
        format!("the operator has not seen the {what} yet")
    }
}

impl Serialize for CheckView {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        resources::step_check::CheckStatus::from(&self.status).serialize(to)
    }
}
