//! From a `RolloutCheck` to the engine's spec.

use engine::analysis::{self, Check, Number, Query, Rule, Source, Spec, Tolerance};

use super::{CheckSpec, OnNoData, RolloutCheckSpec, Worse};
use crate::finding::{Finding, Severity};

impl RolloutCheckSpec {
    /// The spec with its defaults. The error is its first, if it was stored past the webhook.
    pub fn to_engine(&self) -> Result<Spec, Finding> {
        let error = self.findings().into_iter().find(|it| it.severity == Severity::Error);
        error.map_or_else(|| Ok(self.with_defaults()), Err)
    }

    /// Of fields that contradict each other, this keeps one.
    pub(super) fn with_defaults(&self) -> Spec {
        let default = Spec::default();
        Spec {
            checks: self.checks.iter().map(check).collect(),
            duration_seconds: self.duration_seconds.unwrap_or(default.duration_seconds),
            warm_up_seconds: self.warm_up_seconds.unwrap_or(default.warm_up_seconds),
            pod_label: self.pod_label.clone().unwrap_or(default.pod_label),
            namespace_label: self.namespace_label.clone().unwrap_or(default.namespace_label),
        }
    }
}

fn check(spec: &CheckSpec) -> Check {
    let source = match &spec.url {
        Some(url) => Source::Url(url.trim().to_owned()),
        None => Source::Query(Query {
            query: spec.query.clone().unwrap_or_default(),
            divided_by: spec.divided_by.clone(),
            rule: rule(spec),
        }),
    };
    let on_no_data = match spec.on_no_data.unwrap_or_default() {
        OnNoData::Hold => analysis::OnNoData::Hold,
        OnNoData::Skip => analysis::OnNoData::Skip,
    };
    Check { name: spec.name.clone(), source, on_no_data }
}

fn rule(spec: &CheckSpec) -> Rule {
    let number = |value: Option<f64>| value.and_then(Number::new);
    let worse = match spec.worse.unwrap_or_default() {
        Worse::Higher => analysis::Worse::Higher,
        Worse::Lower => analysis::Worse::Lower,
    };
    let percent = number(spec.tolerance_percent).map(Tolerance::Percent);
    let tolerance = number(spec.tolerance).map(Tolerance::Amount).or(percent).unwrap_or_default();
    let limit = number(spec.max).map(Rule::Max).or(number(spec.min).map(Rule::Min));
    limit.unwrap_or(Rule::Compare { worse, tolerance })
}
