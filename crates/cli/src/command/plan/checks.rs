//! What a rollout's checks do at each of its steps, and the time that they add.

use engine::analysis::{Exception, Forecast, Routing, Spec, StepShape, forecast};
use engine::front::Style;
use manifests::ManifestSet;
use resources::checks::{CHECK_ANNOTATION, KIND, RolloutCheck};
use resources::progress::Share;
use serde::Serialize;
use serde_json::Value;
use verbs::{Session, resource};
use view::check::PlannedCheck;
use view::plan::StepView;

use crate::show;
use crate::show::paint::{Paint, Tone};

/// The checks of a planned rollout.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PlannedChecks {
    /// Of the RolloutCheck.
    name: String,
    /// How long a step with all checks is watched after its Pods are ready; absent if that is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    seconds_per_step: Option<i64>,
    pub(super) message: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    steps: Vec<CheckedStep>,
    /// The Jobs, approvals and other checks whose time comes on top of the steps'.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    others: Vec<PlannedCheck>,
    #[serde(skip)]
    spec: Option<Spec>,
}

#[derive(Debug, Serialize)]
struct CheckedStep {
    /// Its index from 1, or its percent.
    step: u32,
    seconds: i64,
    exceptions: Vec<PlannedException>,
    #[serde(skip)]
    note: Option<String>,
}

#[derive(Debug, Serialize)]
struct PlannedException {
    checks: Vec<String>,
    treatment: &'static str,
    why: &'static str,
}

impl PlannedChecks {
    /// With what happens at these steps. `unit` follows their numbers.
    pub(super) fn at(self, shapes: &[StepShape], compared: &[String], unit: &str) -> Self {
        let Some(spec) = &self.spec else { return self };
        let forecasts = forecast(spec, shapes, compared);
        let message =
            format!("{KIND} {} {}", self.name, show::checks::timing(spec, "step", &forecasts));
        let exception = |Exception { checks, treatment, why }| PlannedException {
            checks,
            treatment: treatment.name(),
            why,
        };
        let step = |(shape, forecast): (&StepShape, Forecast)| CheckedStep {
            step: shape.number,
            seconds: forecast.time.as_secs(),
            note: note(shape, unit, &forecast),
            exceptions: forecast.exceptions.into_iter().map(exception).collect(),
        };
        Self { message, steps: shapes.iter().zip(forecasts).map(step).collect(), ..self }
    }

    /// Whether the step waits for checks, as it does for a RolloutCheck that is not known.
    pub(super) fn hold(&self, step: u32) -> bool {
        self.steps.iter().all(|it| it.step != step || it.seconds > 0)
    }

    /// A line for each of the other checks, and for each step at which some do not run as usual.
    pub(super) fn notes(&self, paint: Paint) -> String {
        let notes = self.steps.iter().filter_map(|it| it.note.as_ref());
        let others = self.others.iter().map(|it| ("check", &it.message));
        let lines = others.chain(notes.map(|note| ("note", note)));
        lines
            .map(|(label, text)| {
                format!("{}: {}\n", paint.text(Tone::Busy, label), paint.text(Tone::Plain, text))
            })
            .collect()
    }
}

fn note(shape: &StepShape, unit: &str, forecast: &Forecast) -> Option<String> {
    let step = format!("step {}{unit}", shape.number);
    if shape.routing != Some(Routing::Weighted(0)) {
        return show::checks::exceptions(&step, forecast);
    }
    let what = if forecast.time.is_zero() { "nothing" } else { "nothing that needs requests" };
    let details = show::checks::exceptions("It", forecast)?;
    Some(format!("{step} gets 0% of the traffic, so {what} is judged there. {details}"))
}

/// A Rollout's step as its checks will find it.
pub(super) fn shape(step: &StepView, style: Style, replicas: u32, is_routed: bool) -> StepShape {
    let updated = step.pods.unwrap_or(0);
    let stable =
        if style == Style::Partition { replicas.saturating_sub(updated) } else { replicas };
    let routing = match step.traffic.as_ref().filter(|_| stable > 0) {
        Some(Share { weight: None | Some(0), matches, .. }) if !matches.is_empty() => {
            Routing::Matched
        }
        Some(Share { weight: Some(weight), .. }) => Routing::Weighted(*weight),
        _ => Routing::Even,
    };
    StepShape { number: step.step, updated, stable, routing: is_routed.then_some(routing) }
}

/// `None` if the rollout has no checks. Its RolloutCheck is in `set`, or else that of the cluster.
pub(super) async fn planned(
    rollout: &Value,
    set: &ManifestSet,
    session: Option<&Session>,
) -> Option<PlannedChecks> {
    let name = rollout["metadata"]["annotations"][CHECK_ANNOTATION]
        .as_str()
        .filter(|it| !it.is_empty())?;
    let spec = find(rollout, name, set, session).await.and_then(read);
    let words =
        spec.as_ref().map_or_else(String::clone, |it| show::checks::timing(it, "step", &[]));
    Some(PlannedChecks {
        name: name.to_owned(),
        seconds_per_step: spec.as_ref().ok().map(|it| it.time_per_step().as_secs()),
        message: format!("{KIND} {name} {words}"),
        steps: Vec::new(),
        others: spec.as_ref().map(PlannedCheck::besides_steps).unwrap_or_default(),
        spec: spec.ok(),
    })
}

/// The error follows the RolloutCheck's name in a sentence.
async fn find(
    rollout: &Value,
    name: &str,
    set: &ManifestSet,
    session: Option<&Session>,
) -> Result<Value, String> {
    let namespace = &rollout["metadata"]["namespace"];
    let in_files = set.checks().map(|it| &it.object).filter(|it| {
        let meta = &it["metadata"];
        let is_beside = meta["namespace"].is_null() || meta["namespace"] == *namespace;
        meta["name"] == name && is_beside
    });
    match (in_files.last(), session) {
        (Some(object), _) => Ok(object.clone()),
        (None, None) => Err("is not in the files, so the time that it adds is unknown".to_owned()),
        (None, Some(session)) => {
            let path = format!("{}/{name}", resource::rollout_checks(&session.namespace));
            match session.find(&path, &format!("rolloutcheck {}/{name}", session.namespace)).await {
                Ok(Some(object)) => Ok(object),
                Ok(None) => Err("does not exist, and a release waits until it does".to_owned()),
                Err(failure) => Err(format!("adds an unknown time: {failure}")),
            }
        }
    }
}

fn read(object: Value) -> Result<Spec, String> {
    let invalid =
        |why: String| format!("is invalid, and a release waits until it is corrected: {why}");
    let check: RolloutCheck =
        serde_json::from_value(object).map_err(|it| invalid(it.to_string()))?;
    check.spec.to_engine().map_err(|it| invalid(format!("{}: {}", it.path, it.text())))
}

#[cfg(test)]
mod tests {

    use fakeapi::FakeApi;
    use serde_json::json;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_time_comes_from_the_files_or_else_from_the_cluster() {
        let example =
            resources::parse(include_str!("../../../../../examples/rolloutcheck.yaml")).unwrap();
        let mut short = example[0].clone();
        short["spec"] = json!({"durationSeconds": 60, "warmUpSeconds": 0,
            "checks": [{"name": "cpu", "query": "cpu{$pods}"}]});
        let path = format!("{}/web", resource::rollout_checks("default"));
        let (with, without) = (FakeApi::default().with(&path, &short), FakeApi::default());
        let (with, without) = (with.session(), without.session());
        let rollout = json!({"metadata": {"annotations": {CHECK_ANNOTATION: "web"}}});
        for (objects, session, seconds, says) in [
            (
                &example[..],
                Some(&with),
                Some(780),
                "error-limit) holds each step for about 13m after",
            ),
            (&[], Some(&with), Some(60), "(cpu) holds each step for about 60s"),
            (&[], Some(&without), None, "RolloutCheck web does not exist"),
            (&[], None, None, "RolloutCheck web is not in the files"),
        ] {
            let plan =
                planned(&rollout, &ManifestSet::rendered("a.yaml", objects.to_vec()), session)
                    .await
                    .unwrap();
            assert_eq!(plan.seconds_per_step, seconds);
            assert!(plan.message.contains(says), "{}", plan.message);
        }
        assert!(
            planned(&json!({}), &ManifestSet::rendered("a.yaml", example), None).await.is_none()
        );
    }
}
