//! From a `RolloutCheck` to the engine's spec.

use engine::analysis::{self, Check, CheckSource, Number, Query, Rule, Spec, Tolerance};

use super::preset::{Preset, RANGE_SECONDS};
use super::{CheckSpec, OnNoData, RolloutCheckSpec, Worse};
use crate::finding::{Finding, Severity};

impl RolloutCheckSpec {
    /// The spec with its defaults. The error is its first, if it was stored past the webhook.
    pub fn to_engine(&self) -> Result<Spec, Finding> {
        let error = self.findings().into_iter().find(|it| it.severity == Severity::Error);
        error.map_or_else(|| Ok(self.with_defaults()), Err)
    }

    /// The checks for display, with the queries behind the presets.
    pub fn expanded_checks(&self) -> Vec<CheckSpec> {
        let expanded = |(written, check): (&CheckSpec, Check)| match check.source {
            CheckSource::Query(Query { query, divided_by, .. }) => {
                CheckSpec { query: Some(query), divided_by, ..written.clone() }
            }
            CheckSource::Url(_) => written.clone(),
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
        let source = match &check.url {
            Some(url) => CheckSource::Url(url.trim().to_owned()),
            None => CheckSource::Query(self.query(check, shared)),
        };
        let on_no_data = match check.on_no_data.unwrap_or_default() {
            OnNoData::Hold => analysis::OnNoData::Hold,
            OnNoData::Skip => analysis::OnNoData::Skip,
        };
        let steps = check.steps.clone().unwrap_or_default();
        Check { name: check.name.clone(), source, on_no_data, steps }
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
        Query {
            rule: rule(check, base.rule),
            pod_label: check.pod_label.clone(),
            namespace_label: check.namespace_label.clone(),
            follows_load: check.follows_load.or(base.follows_load),
            ..base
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
