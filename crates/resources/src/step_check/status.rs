//! `status.check`, which StatefulsetRollout and Rollout share.

use engine::analysis::{CheckResult, Number, Reason, Verdict, When};
use engine::checks::{self, State, Watch};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Baseline, ReadyPod, RejectedTime, Routed, Run};
use crate::checks::CheckReport;
use crate::narrow;
use crate::schema;

/// The checks of the current step, or of the last one that had any.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct CheckStatus {
    /// Failed, Inconclusive, Watching, Passed or Skipped.
    pub verdict: String,
    /// The time of the latest look; null before the first.
    #[schemars(schema_with = "schema::date_time")]
    pub at: Option<Timestamp>,
    /// Each check, in the RolloutCheck's order.
    pub checks: Vec<CheckRecord>,
    /// The RolloutCheck.
    pub name: String,
    /// The step's index from 1, or its percent.
    pub step: i64,
    /// The revision that is released.
    pub revision: String,
    /// The label value that identifies its Pods.
    pub pod_revision: String,
    /// The revision that it is compared with.
    pub stable_revision: String,
    /// Looking, Paused, Decided (the verdict is final) or Closed (the release is over).
    pub state: String,
    /// When this attempt began: with the step, a retry, or the end of a pause.
    #[schemars(schema_with = "schema::known_time")]
    pub since: Timestamp,
    /// Until when only the stable version ran.
    #[schemars(schema_with = "schema::known_time")]
    pub started_at: Timestamp,
    /// When the step's Pods were ready; null until then.
    #[schemars(schema_with = "schema::date_time")]
    pub reached_at: Option<Timestamp>,
    /// When a failure of this revision was last cleared.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub retried_at: Option<Timestamp>,
    /// When the latest look was judged.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub taken_at: Option<Timestamp>,
    /// The RolloutCheck's duration, as of the latest look.
    pub duration_seconds: i64,
    /// The first look that can pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub earliest_pass_at: Option<Timestamp>,
    /// How many looks in a row were inconclusive or missed.
    pub inconclusive_looks: i64,
    /// The first of the looks that were answered without a break.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub answered_since: Option<Timestamp>,
    /// What a Rollout's progress deadline had counted when the checks stopped the Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stall: Option<Stall>,
    /// Set if somebody overrode the step's checks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiver: Option<Waiver>,
    /// When the release was over, including its rollback.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub ended_at: Option<Timestamp>,
    /// A value of sluice.dev/skip-check that was meant for an earlier release, until it is removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inherited_skip: Option<String>,
    /// The step's routing, if the Rollout has trafficRoutings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<Routed>,
    /// True if a person has yet to decide what follows the step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub awaits_approval: Option<bool>,
    /// What stands in for the stable Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub baseline: Option<Baseline>,
    /// When Pods of rejected versions ran. No history has these times.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rejected: Vec<RejectedTime>,
    /// Up to 50 updated Pods that have been ready.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ready_pods: Vec<ReadyPod>,
    /// How often this step has lost the Pods that it had watched longest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replacements: Option<i64>,
    /// Identifies the RolloutCheck's spec, as of the latest look.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spec_hash: Option<String>,
    /// BeforeRelease, BeforeTraffic or AfterRelease, while at that place.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub when: Option<String>,
    /// The Jobs, hooks and approvals that count.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub runs: Vec<Run>,
    /// True if Jobs may have run unrecorded, as after a restore.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_doubt: Option<bool>,
}

/// A time without progress.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, JsonSchema)]
#[serde(default)]
#[schemars(transform = schema::status)]
pub struct Stall {
    /// How long it was.
    pub seconds: i64,
    /// A count of Pods that rises with progress.
    pub progress: i64,
}

/// An override.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(default)]
#[schemars(transform = schema::status)]
pub struct Waiver {
    /// Why, in the user's words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// One check.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, JsonSchema)]
pub struct CheckRecord {
    #[serde(flatten)]
    pub report: CheckReport,
    /// Its last ten looks in this release, oldest first.
    pub looks: Vec<PastLook>,
}

/// One check at one look.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(default)]
#[schemars(transform = schema::status)]
pub struct PastLook {
    /// The look's time.
    #[schemars(schema_with = "schema::known_time")]
    pub at: Timestamp,
    /// The check's verdict.
    pub verdict: String,
    /// The updated Pods' value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub updated: Option<f64>,
    /// The stable Pods' value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stable: Option<f64>,
    /// The limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<f64>,
}

impl CheckStatus {
    /// Converts it for the engine. A name that this version does not know lets no step end.
    pub fn to_engine(&self) -> checks::CheckStatus {
        let known = Verdict::of(&self.verdict).is_some();
        checks::CheckStatus {
            watch: Watch {
                name: self.name.clone(),
                revision: self.revision.clone(),
                pod_revision: self.pod_revision.clone(),
                stable_revision: self.stable_revision.clone(),
                step: narrow(self.step),
                when: self.when.as_deref().and_then(When::of).unwrap_or_default(),
                since: self.since,
                started_at: self.started_at,
                reached_at: self.reached_at,
                retried_at: self.retried_at,
                traffic: self.traffic.as_ref().map(Into::into),
                awaits_approval: self.awaits_approval == Some(true),
            },
            state: State::of(&self.state)
                .filter(|state| known || *state == State::Closed)
                .unwrap_or(State::Looking),
            verdict: verdict(&self.verdict),
            at: self.at,
            taken_at: self.taken_at,
            checks: self.checks.iter().map(record_in).collect(),
            duration_seconds: narrow(self.duration_seconds),
            earliest_pass: self.earliest_pass_at,
            inconclusive_looks: narrow(self.inconclusive_looks),
            answered_since: self.answered_since,
            stall: self.stall.map(|it| checks::Stall {
                seconds: narrow(it.seconds),
                progress: narrow(it.progress),
            }),
            waiver: self.waiver.clone().map(|Waiver { note }| checks::Waiver { note }),
            ended_at: self.ended_at,
            inherited_skip: self.inherited_skip.clone(),
            baseline: self.baseline.as_ref().map(Into::into),
            rejected: self.rejected.iter().map(Into::into).collect(),
            ready_pods: self.ready_pods.iter().map(Into::into).collect(),
            spec_hash: self.spec_hash.clone(),
            runs: self.runs.iter().map(Into::into).collect(),
            in_doubt: self.in_doubt == Some(true),
            replacements: self.replacements.map_or(0, narrow),
        }
    }
}

fn verdict(name: &str) -> Verdict {
    Verdict::of(name).unwrap_or(Verdict::Inconclusive)
}

fn record_in(CheckRecord { report, looks }: &CheckRecord) -> checks::CheckRecord {
    let unknown = || {
        let (verdict, message) = (verdict(&report.verdict), report.message.clone());
        CheckResult::without_numbers(&report.name, verdict, Reason::NoData, message)
    };
    let look = |look: &PastLook| checks::PastLook {
        at: look.at,
        verdict: verdict(&look.verdict),
        updated: look.updated.and_then(Number::new),
        stable: look.stable.and_then(Number::new),
        limit: look.limit.and_then(Number::new),
    };
    let result = report.to_engine().unwrap_or_else(unknown);
    checks::CheckRecord { result, looks: looks.iter().map(look).collect() }
}

fn record_out(record: &checks::CheckRecord) -> CheckRecord {
    let look = |look: &checks::PastLook| PastLook {
        at: look.at,
        verdict: look.verdict.name().to_owned(),
        updated: look.updated.map(Number::get),
        stable: look.stable.map(Number::get),
        limit: look.limit.map(Number::get),
    };
    CheckRecord { report: (&record.result).into(), looks: record.looks.iter().map(look).collect() }
}

impl From<&checks::CheckStatus> for CheckStatus {
    fn from(status: &checks::CheckStatus) -> Self {
        let watch = status.watch.clone();
        Self {
            verdict: status.verdict.name().to_owned(),
            at: status.at,
            checks: status.checks.iter().map(record_out).collect(),
            name: watch.name,
            step: watch.step.into(),
            revision: watch.revision,
            pod_revision: watch.pod_revision,
            stable_revision: watch.stable_revision,
            state: status.state.name().to_owned(),
            since: watch.since,
            started_at: watch.started_at,
            reached_at: watch.reached_at,
            retried_at: watch.retried_at,
            taken_at: status.taken_at,
            duration_seconds: status.duration_seconds.into(),
            earliest_pass_at: status.earliest_pass,
            inconclusive_looks: status.inconclusive_looks.into(),
            answered_since: status.answered_since,
            stall: status
                .stall
                .map(|it| Stall { seconds: it.seconds.into(), progress: it.progress.into() }),
            waiver: status.waiver.clone().map(|checks::Waiver { note }| Waiver { note }),
            ended_at: status.ended_at,
            inherited_skip: status.inherited_skip.clone(),
            traffic: watch.traffic.as_ref().map(Into::into),
            awaits_approval: watch.awaits_approval.then_some(true),
            baseline: status.baseline.as_ref().map(Into::into),
            rejected: status.rejected.iter().map(Into::into).collect(),
            ready_pods: status.ready_pods.iter().map(Into::into).collect(),
            spec_hash: status.spec_hash.clone(),
            when: (watch.when != When::DuringStep).then(|| watch.when.name().to_owned()),
            runs: status.runs.iter().map(Into::into).collect(),
            in_doubt: status.in_doubt.then_some(true),
            replacements: (status.replacements > 0).then_some(status.replacements.into()),
        }
    }
}
