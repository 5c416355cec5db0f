//! Turns a stage's `check` into a RolloutCheck, and that resource's findings into the file's words.

use engine::analysis::{Forecast, Spec, StepShape, When, forecast};
use engine::quantity::IntOrPercent;
use resources::checks::{FIELDS, RolloutCheckSpec, without_percent_sign};
use resources::{Finding, Remedy, Severity};
use serde_json::{Value, json};

use super::mistakes::Mistakes;
use super::render::without_nulls;
use super::{Orchestration, Promotion, ServiceKind, StageCheck};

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
    let mut spec = check.spec();
    // With the nulls that the manifest has lost.
    spec.checks.iter_mut().zip(&check.checks).for_each(|(to, from)| to.body.clone_from(&from.body));
    let mut findings = spec.findings();
    for (index, _) in
        spec.checks.iter().enumerate().filter(|(_, it)| it.place() == When::BeforeTraffic)
    {
        let problem = "is BeforeTraffic, but a launch routes no traffic, so Pods get requests when they are ready";
        let finding = Finding::warning(format!("spec.checks[{index}].when"), problem);
        findings
            .push(finding.with_action("use a small first phase, if few requests may come first"));
    }
    let phases = Vec::from_iter(of.phases.iter().copied().map(u32::from));
    findings.extend(spec.step_findings("the stage", "phase", &phases));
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
