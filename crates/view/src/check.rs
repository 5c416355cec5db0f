//! The checks of a rollout's current or last step.

use engine::analysis::Verdict;
use engine::checks::{CheckStatus, State};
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
        let skips =
            request.skip == Some(status.watch.id()) && request.skip != status.inherited_skip;
        let retries = status.has_failed() && request.retry == Some(status.watch.since);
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

    /// The step that is checked: `step 2`, or `25%`.
    pub fn step(&self, front: Front) -> String {
        match front {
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
