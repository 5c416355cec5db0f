//! A stage's `check`, and what a release does with its verdicts. Doc comments on fields become the
//! descriptions in the JSON Schema.

use engine::analysis::{Forecast, Spec, StepShape, forecast};
use engine::quantity::IntOrPercent;
use resources::checks::{
    FIELDS, OnNoData, RolloutCheckSpec, Worse, preset_names, without_percent_sign,
};
use resources::{Finding, Remedy, Severity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Number, Value, json};

use super::render::without_nulls;
use super::{Mistakes, Orchestration, ServiceKind};

/// The spec of a RolloutCheck, in snake_case.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
pub struct StageCheck {
    /// From 1 to 10 checks. A phase passes when all of them do.
    checks: Vec<Check>,
    /// How long a phase is watched, a multiple of ten. The default is 600.
    duration_seconds: Option<u32>,
    /// How long a Pod is ignored after it becomes ready. The default is 60.
    warm_up_seconds: Option<u32>,
    /// The range of the presets' rates, which must hold two scrapes. The default is 120.
    range_seconds: Option<u32>,
    /// The metrics' label with a Pod's name. The default is pod.
    pod_label: Option<String>,
    /// The metrics' label with a Pod's namespace. The default is namespace.
    namespace_label: Option<String>,
}

// Numbers stay as written, so that a plan finds no change between 10 and 10.0.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
struct Check {
    /// A DNS label that no other check of the stage has.
    name: String,
    /// Instead of a query: a built-in one, with its own rule unless the check has a tolerance, max or min.
    #[schemars(extend("enum" = preset_names()))]
    preset: Option<String>,
    /// PromQL with one series for each Pod; $pods stands for their matchers. Without $pods: one series
    /// altogether, and max or min.
    query: Option<String>,
    /// A second query, by which the first is divided.
    divided_by: Option<String>,
    /// Which direction is bad. The default is Higher.
    #[schemars(with = "Option<String>", extend("enum" = [Worse::Higher, Worse::Lower]))]
    worse: Option<Worse>,
    /// How much worse than the stable Pods the updated ones may be. The default is 20.
    tolerance_percent: Option<Number>,
    /// The same in the metric's unit, which error ratios need.
    tolerance: Option<Number>,
    /// A fixed upper limit instead of the comparison.
    max: Option<Number>,
    /// A fixed lower limit instead of the comparison.
    min: Option<Number>,
    /// Whether a query without data holds the phase. The default is Hold.
    #[schemars(with = "Option<String>", extend("enum" = [OnNoData::Hold, OnNoData::Skip]))]
    on_no_data: Option<OnNoData>,
    /// Instead of a query: an address that must answer a GET with 2xx.
    url: Option<String>,
    /// The phases that it applies to, by their percentages. The default is all.
    steps: Option<Vec<u32>>,
    /// Replaces the stage's pod_label for this check.
    pod_label: Option<String>,
    /// Replaces the stage's namespace_label for this check.
    namespace_label: Option<String>,
    /// Whether the value grows with a Pod's requests. By default that is read from the query.
    follows_load: Option<bool>,
}

/// What a release does when it fails in a cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum OnFailure {
    #[default]
    Hold,
    RollBack,
}

/// Who takes a release to its next phase.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Promotion {
    #[default]
    Manual,
    Automatic,
}

impl StageCheck {
    /// With the `steps` of the rollout that a launch in these phases writes. A launch may have other phases than
    /// the file, so the next one takes over the checks of one that is missing.
    pub(crate) fn in_phases(&self, kind: ServiceKind, phases: &[u8]) -> Self {
        let mut launched = self.clone();
        for step in launched.checks.iter_mut().flat_map(|it| &mut it.steps).flatten() {
            let next = numbered(kind, phases).find(|(_, phase)| *phase >= (*step).min(100));
            *step = next.map_or(*step, |(number, _)| number);
        }
        launched
    }

    /// What the checks will do in each phase.
    pub fn forecast(&self, kind: ServiceKind, phases: &[u8], replicas: u32) -> Vec<Forecast> {
        let spec = self.in_phases(kind, phases).spec().to_engine();
        spec.map(|spec| forecast_phases(&spec, kind, phases, replicas)).unwrap_or_default()
    }

    /// As a RolloutCheck has it.
    pub fn manifest(&self) -> Value {
        without_nulls(json!(self))
    }

    pub fn spec(&self) -> RolloutCheckSpec {
        serde_json::from_value(self.manifest()).expect("both have the same fields")
    }
}

/// What a rendered RolloutCheck will do in each phase.
pub fn forecast_phases(
    spec: &Spec,
    kind: ServiceKind,
    phases: &[u8],
    replicas: u32,
) -> Vec<Forecast> {
    let shape = |(number, phase)| {
        // Both kinds keep one of several Pods back until 100%.
        let updated = IntOrPercent::Percent(phase).of_deployment(replicas);
        StepShape { number, updated, stable: replicas - updated, routing: None }
    };
    forecast(spec, &Vec::from_iter(numbered(kind, phases).map(shape)), &[])
}

/// The number of each phase's step, and its percentage.
fn numbered(kind: ServiceKind, phases: &[u8]) -> impl Iterator<Item = (u32, u32)> {
    (1..).zip(phases.iter().copied().map(u32::from)).map(move |(index, phase)| match kind {
        ServiceKind::Deployment => (index, phase),
        ServiceKind::StatefulSet => (phase, phase),
    })
}

/// Reports the errors or the warnings of the `orchestration` at `path`.
pub(crate) fn report(of: &Orchestration, severity: Severity, path: &str, out: &mut Mistakes) {
    let Some(check) = &of.check else {
        if of.promote == Promotion::Automatic && severity == Severity::Error {
            out.add(
                format!("{path}.promote"),
                "promote: Automatic waits for checks to pass, and the stage has none",
                "Add \"check\", or remove \"promote\".",
            );
        }
        return;
    };
    let mut findings = check.spec().findings();
    let phases = Vec::from_iter(of.phases.iter().copied().map(u32::from));
    findings.extend(check.spec().step_findings("the stage", "phase", &phases));
    for finding in findings.iter().filter(|it| it.severity == severity) {
        add(finding, path, out);
    }
}

/// Words a finding about the RolloutCheck with the keys of this file.
fn add(finding: &Finding, path: &str, out: &mut Mistakes) {
    let place =
        FIELDS.iter().fold(finding.path.clone(), |path, it| path.replace(it, &snake_case(it)));
    let key = place.rsplit('.').next().unwrap_or_default();
    let inside = place.strip_prefix("spec").unwrap_or_default();
    let remedy = finding.remedy.as_ref().map_or_else(|| "Correct it.".to_owned(), sentence);
    out.add(
        format!("{path}.check{inside}"),
        format!("{key} {}", with_keys(&finding.message)),
        remedy,
    );
}

/// What to write instead of a percentage, if `key` is one of a check's numbers.
pub(crate) fn percentage_remedy(key: &str, value: &Value) -> Option<String> {
    let field = FIELDS.into_iter().find(|it| snake_case(it) == key).unwrap_or(key);
    without_percent_sign(field, value).as_ref().map(sentence)
}

fn sentence(remedy: &Remedy) -> String {
    let mut text = match remedy {
        Remedy::Action(action) => format!("{action}."),
        Remedy::Rule(rule) => format!("it {rule}."),
    };
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    with_keys(&text)
}

fn with_keys(text: &str) -> String {
    FIELDS.iter().fold(text.to_owned(), |text, field| {
        text.replace(&format!("`{field}`"), &format!("\"{}\"", snake_case(field)))
    })
}

fn snake_case(field: &str) -> String {
    let word = |it: char| it.is_ascii_uppercase().then_some('_').into_iter().chain([it]);
    field.chars().flat_map(word).collect::<String>().to_ascii_lowercase()
}
