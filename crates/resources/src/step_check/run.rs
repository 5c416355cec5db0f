//! An entry of `status.check.runs`.

use engine::analysis::{CheckResult, Reason, Verdict, When};
use engine::checks::{self, JobState};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Waiver;
use crate::{narrow, schema};

/// One run of a Job, a hook or an approval.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct Run {
    /// The check's name.
    pub name: String,
    /// Its place in the release.
    pub when: String,
    /// Its step.
    pub step: i64,
    /// When it began.
    #[schemars(schema_with = "schema::known_time")]
    pub since: Timestamp,
    /// Failed, Inconclusive, Watching, Passed or Skipped.
    pub verdict: String,
    /// Why, as a code.
    pub reason: String,
    /// The same for people.
    pub message: String,
    /// Only for a Job.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job: Option<JobRecord>,
    /// Set if a person has waived it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiver: Option<Waiver>,
    /// Kept only until its Job ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obsolete: Option<bool>,
}

/// The Job of a run.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(default)]
#[schemars(transform = schema::status)]
pub struct JobRecord {
    /// Announced, Created, Started, Finished, Released or Cancelled.
    pub state: String,
    /// Set once it exists.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// No other Job is started.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub uid: String,
}

/// A word that this version does not know neither starts a Job nor lets a step end.
impl From<&Run> for checks::Run {
    fn from(it: &Run) -> Self {
        let known = Verdict::of(&it.verdict).zip(Reason::of(&it.reason));
        let (verdict, reason) = known.unwrap_or((Verdict::Inconclusive, Reason::OutcomeUnknown));
        Self {
            when: When::of(&it.when).unwrap_or_default(),
            step: narrow(it.step),
            since: it.since,
            result: CheckResult::without_numbers(&it.name, verdict, reason, it.message.clone()),
            job: it.job.clone().map(|JobRecord { state, name, uid }| checks::JobRecord {
                state: JobState::of(&state).unwrap_or(JobState::Released),
                name,
                uid,
            }),
            waiver: it.waiver.clone().map(|Waiver { note }| checks::Waiver { note }),
            obsolete: it.obsolete == Some(true),
        }
    }
}

impl From<&checks::Run> for Run {
    fn from(it: &checks::Run) -> Self {
        Self {
            name: it.result.name.clone(),
            when: it.when.name().to_owned(),
            step: it.step.into(),
            since: it.since,
            verdict: it.result.verdict.name().to_owned(),
            reason: it.result.reason.name().to_owned(),
            message: it.result.message.clone(),
            job: it.job.clone().map(|checks::JobRecord { state, name, uid }| JobRecord {
                state: state.name().to_owned(),
                name,
                uid,
            }),
            waiver: it.waiver.clone().map(|checks::Waiver { note }| Waiver { note }),
            obsolete: it.obsolete.then_some(true),
        }
    }
}
