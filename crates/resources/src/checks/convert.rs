//! From a `RolloutCheck` to the engine's spec.

use engine::analysis::{
    self, Check, CheckSource, Datadog, Job, Language, Number, Query, Rule, Spec, Tolerance,
};

use super::preset::{Preset, RANGE_SECONDS};
use super::{CheckSpec, OnBreach, OnNoData, RolloutCheckSpec, When, Worse, hook};
use crate::finding::{Finding, Severity};

const JOB_TIMEOUT_SECONDS: u32 = 600;
const DATADOG_DELAY_SECONDS: u32 = 60;

impl RolloutCheckSpec {
    /// The spec with its defaults. The error is its first, if it was stored past the webhook.
    pub fn to_engine(&self) -> Result<Spec, Finding> {
        let error = self.findings().into_iter().find(|it| it.severity == Severity::Error);
        error.map_or_else(|| Ok(self.with_defaults()), Err)
    }

    /// The checks for display, with the queries behind the presets.
    pub fn expanded_checks(&self) -> Vec<CheckSpec> {
        let expanded = |(written, check): (&CheckSpec, Check)| match check.source {
            CheckSource::Query(Query { query, divided_by, language: Language::PromQl, .. }) => {
                CheckSpec { query: Some(query), divided_by, ..written.clone() }
            }
            _ => written.clone(),
        };
        self.checks.iter().zip(self.with_defaults().checks).map(expanded).collect()
    }

    /// Of fields that contradict each other, this keeps one.
    pub(super) fn with_defaults(&self) -> Spec {
        let default = Spec::default();
        let shared = Spec {
            checks: Vec::new(),
            duration_seconds: self.duration_seconds.unwrap_or(default.duration_seconds),
            warm_up_seconds: self.warm_up_seconds.unwrap_or(default.warm_up_seconds),
            pod_label: self.pod_label.clone().unwrap_or(default.pod_label),
            namespace_label: self.namespace_label.clone().unwrap_or(default.namespace_label),
        };
        Spec { checks: self.checks.iter().map(|it| self.check(it, &shared)).collect(), ..shared }
    }

    fn check(&self, check: &CheckSpec, shared: &Spec) -> Check {
        let source = match (&check.url, &check.job) {
            (Some(url), _) => CheckSource::Hook(hook::to_engine(check, url)),
            (None, Some(job)) => CheckSource::Job(Job {
                cron_job: job.cron_job.clone(),
                timeout_seconds: check.timeout_seconds.unwrap_or(JOB_TIMEOUT_SECONDS),
                release_image: job.release_image,
            }),
            (None, None) if check.approval == Some(true) => CheckSource::Approval,
            (None, None) => CheckSource::Query(self.query(check, shared)),
        };
        let on_breach = match check.on_breach {
            None | Some(OnBreach::Fail) => analysis::OnBreach::Fail,
            Some(OnBreach::Hold) => analysis::OnBreach::Hold,
        };
        let on_no_data = match check.on_no_data.unwrap_or_default() {
            OnNoData::Hold => analysis::OnNoData::Hold,
            OnNoData::Skip => analysis::OnNoData::Skip,
        };
        let steps = check.steps.clone().unwrap_or_default();
        Check {
            name: check.name.clone(),
            source,
            on_no_data,
            steps,
            when: check.place(),
            on_breach,
        }
    }

    fn query(&self, check: &CheckSpec, shared: &Spec) -> Query {
        let base = match check.preset.as_deref().and_then(Preset::named) {
            Some(preset) => preset.query(
                check.pod_label.as_ref().unwrap_or(&shared.pod_label),
                self.range_seconds.unwrap_or(RANGE_SECONDS).into(),
                shared.interval().as_secs(),
            ),
            None => Query {
                query: check.query.clone().unwrap_or_default(),
                divided_by: check.divided_by.clone(),
                ..Query::default()
            },
        };
        let base = check.datadog.as_ref().map_or(base, |datadog| Query {
            query: datadog.query.clone(),
            divided_by: datadog.divided_by.clone(),
            language: Language::Datadog(Datadog {
                version_tag: datadog.version_tag.clone(),
                delay_seconds: datadog.delay_seconds.unwrap_or(DATADOG_DELAY_SECONDS),
            }),
            pod_label: Some("pod_name".to_owned()),
            namespace_label: Some("kube_namespace".to_owned()),
            ..Query::default()
        });
        Query {
            provider: check.provider.clone(),
            rule: rule(check, base.rule),
            pod_label: check.pod_label.clone().or(base.pod_label),
            namespace_label: check.namespace_label.clone().or(base.namespace_label),
            follows_load: check.follows_load.or(base.follows_load),
            ..base
        }
    }
}

impl CheckSpec {
    /// Its `when`, or the default.
    pub fn place(&self) -> analysis::When {
        match self.when {
            None if self.approval == Some(true) => analysis::When::BeforeRelease,
            Some(When::BeforeRelease) => analysis::When::BeforeRelease,
            Some(When::BeforeTraffic) => analysis::When::BeforeTraffic,
            None | Some(When::DuringStep) => analysis::When::DuringStep,
            Some(When::AfterRelease) => analysis::When::AfterRelease,
        }
    }
}

/// What the check says, and for the rest the `default`.
fn rule(check: &CheckSpec, default: Rule) -> Rule {
    let number = |value: Option<f64>| value.and_then(Number::new);
    let worse = match (check.worse, default) {
        (None, Rule::Compare { worse, .. }) => worse,
        (Some(Worse::Lower), _) => analysis::Worse::Lower,
        _ => analysis::Worse::Higher,
    };
    let percent = number(check.tolerance_percent).map(Tolerance::Percent);
    let tolerance = number(check.tolerance).map(Tolerance::Amount).or(percent);
    let limit = number(check.max).map(Rule::Max).or(number(check.min).map(Rule::Min));
    limit.unwrap_or(match (tolerance, default) {
        (Some(tolerance), _) | (None, Rule::Compare { tolerance, .. }) => {
            Rule::Compare { worse, tolerance }
        }
        (None, _) => default,
    })
}
