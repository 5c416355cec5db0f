//! The checks of a release, and what a cluster's operator has made of them.

use bedrock::{OnFailure, Orchestration, Promotion};
use engine::analysis::{Number, Reason, Verdict, When};
use engine::checks::{CheckRecord, CheckStatus, PastLook};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::Moment;

/// What a release does without being asked, from its stage's `orchestration`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReleasePolicy {
    pub promote: Promotion,
    pub on_failure: OnFailure,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<CheckDefinition>,
}

/// What a check asks, as it was launched.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CheckDefinition {
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub query: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub divided_by: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The CronJob of a check that runs a Job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cron_job: Option<String>,
}

named_enum! {
    /// What checks say about a step. Ordered from worst to best.
    CheckVerdict {
        Failed = "Failed",
        Inconclusive = "Inconclusive",
        Watching = "Watching",
        Passed = "Passed",
        Skipped = "Skipped",
    }
}

/// The checks of a rollout's current or last step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CheckView {
    /// The worst of its checks', or `Skipped` if a comparison was never made.
    pub verdict: CheckVerdict,
    pub revision: String,
    /// A Rollout's step from 1, or a StatefulsetRollout's percentage.
    pub step: u32,
    /// The percentage of Pods at that step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<u8>,
    /// When the step began, or was last retried or resumed.
    pub since: Moment,
    /// The time of the last look.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<Moment>,
    /// Known once the step's Pods are ready.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub earliest_pass: Option<Moment>,
    /// BeforeRelease, BeforeTraffic or AfterRelease, while the cluster is at the checks of that place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<String>,
    /// The one check that `skipChecks` would get past. Without it, that waives the step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run: Option<AwaitedRun>,
    /// In the order of the spec. Empty before the first look.
    pub checks: Vec<CheckRow>,
}

/// A Job, hook or approval that a cluster waits for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AwaitedRun {
    /// New for each run of the check.
    pub id: String,
    /// The check's name.
    pub name: String,
    /// Whether it waits for a person.
    pub approval: bool,
}

impl AwaitedRun {
    /// What `skipChecks` does to it.
    pub(crate) fn waived(&self) -> &'static str {
        if self.approval { "approved" } else { "skipped" }
    }
}

/// One check at its last look. A number that is unknown is left out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CheckRow {
    pub name: String,
    pub verdict: CheckVerdict,
    /// Why it has that verdict. The examples are today's reasons, and more may be added.
    #[schemars(extend("examples" = reasons()))]
    pub reason: String,
    pub message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub updated: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stable: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<f64>,
    /// The last ten, oldest first.
    pub looks: Vec<CheckLook>,
}

/// The numbers of one look.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CheckLook {
    pub at: Moment,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub updated: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stable: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<f64>,
}

impl ReleasePolicy {
    /// `None` if the stage leaves everything to people.
    pub(crate) fn of(orchestration: &Orchestration) -> Option<Self> {
        let Orchestration { check, on_failure, promote, .. } = orchestration;
        let checks =
            check.iter().flat_map(|it| it.spec().expanded_checks()).map(CheckDefinition::from);
        (check.is_some() || *on_failure != OnFailure::Hold).then(|| Self {
            promote: *promote,
            on_failure: *on_failure,
            checks: checks.collect(),
        })
    }

    pub fn promotes(&self) -> bool {
        self.promote == Promotion::Automatic
    }

    pub fn rolls_back(&self) -> bool {
        self.on_failure == OnFailure::RollBack
    }
}

/// Such as `errors, cpu; a pass promotes; a failure rolls back`.
impl std::fmt::Display for ReleasePolicy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let names = Vec::from_iter(self.checks.iter().map(|it| it.name.as_str())).join(", ");
        let names = if names.is_empty() { "none" } else { &names };
        let pass = if self.promotes() { "; a pass promotes" } else { "" };
        let failure = if self.rolls_back() { "rolls back" } else { "holds" };
        write!(f, "{names}{pass}; a failure {failure}")
    }
}

impl super::LaunchPlan {
    /// Whether the release will wait for a person at a phase.
    pub fn is_promoted_by_hand(&self) -> bool {
        self.phases.len() > 1 && !self.policy.as_ref().is_some_and(ReleasePolicy::promotes)
    }
}

impl From<resources::checks::CheckSpec> for CheckDefinition {
    fn from(check: resources::checks::CheckSpec) -> Self {
        let resources::checks::CheckSpec { name, query, divided_by, url, job, datadog, .. } = check;
        let (query, divided_by) =
            datadog.map_or((query, divided_by), |it| (Some(it.query), it.divided_by));
        Self { name, query, divided_by, url, cron_job: job.map(|it| it.cron_job) }
    }
}

impl CheckVerdict {
    /// Whether the step may not end.
    pub fn holds(self) -> bool {
        self < Self::Passed
    }
}

impl From<Verdict> for CheckVerdict {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Failed => Self::Failed,
            Verdict::Inconclusive => Self::Inconclusive,
            Verdict::Watching => Self::Watching,
            Verdict::Passed => Self::Passed,
            Verdict::Skipped => Self::Skipped,
        }
    }
}

impl CheckView {
    /// From a `status.check`, as [`resources::progress`] reads it.
    pub fn new(status: &CheckStatus, phase: Option<u8>) -> Self {
        Self {
            verdict: status.verdict.into(),
            revision: status.watch.revision.clone(),
            step: status.watch.step,
            phase,
            since: status.watch.since.into(),
            at: status.at.map(Moment::from),
            earliest_pass: status.earliest_pass.map(Moment::from),
            when: (status.watch.when != When::DuringStep)
                .then(|| status.watch.when.name().to_owned()),
            run: status.waivable_run().map(|run| AwaitedRun {
                id: status.waiver_id(),
                name: run.name().to_owned(),
                approval: run.is_approval(),
            }),
            checks: status.checks.iter().map(CheckRow::from).collect(),
        }
    }

    /// The first check with the step's verdict. Those of other steps come last.
    pub fn worst(&self) -> Option<&CheckRow> {
        let alike = self.checks.iter().filter(|it| it.verdict == self.verdict);
        alike.min_by_key(|it| it.has_reason(Reason::OtherStep))
    }

    /// The check that has this reason, while the checks hold the step.
    pub(crate) fn waiting_with(&self, reason: Reason) -> Option<&CheckRow> {
        self.checks.iter().find(|it| it.has_reason(reason)).filter(|_| self.verdict.holds())
    }

    /// Where the release is, if that is not within a step.
    pub fn place(&self) -> Option<&'static str> {
        let when = When::of(self.when.as_ref()?).filter(|it| *it != When::BeforeTraffic);
        when.map(When::words)
    }
}

impl CheckRow {
    pub(crate) fn has_reason(&self, reason: Reason) -> bool {
        self.reason == reason.name()
    }
}

fn reasons() -> Vec<&'static str> {
    Reason::ALL.iter().map(|it| it.name()).collect()
}

impl From<&CheckRecord> for CheckRow {
    fn from(CheckRecord { result, looks }: &CheckRecord) -> Self {
        let look = |it: &PastLook| CheckLook {
            at: it.at.into(),
            updated: stored(it.updated),
            stable: stored(it.stable),
            limit: stored(it.limit),
        };
        Self {
            name: result.name.clone(),
            verdict: result.verdict.into(),
            reason: result.reason.name().to_owned(),
            message: result.message.clone(),
            updated: stored(result.updated),
            stable: stored(result.stable),
            limit: stored(result.limit),
            looks: looks.iter().map(look).collect(),
        }
    }
}

/// Six digits survive JSON unchanged. With more, a stored release could differ from its cluster forever.
fn stored(number: Option<Number>) -> Option<f64> {
    format!("{:.5e}", number?.get()).parse().ok()
}
