//! Rejects changes to fields that are immutable during a release.

use engine::front::Style;
use engine::front::rollout::Phase;
use engine::traffic::IngressClass;
use serde_json::Value;

use super::version;
use super::view::View;
use crate::finding::Finding;
use crate::rollout::convert::Version;
use crate::rollout::names::ROLLING_STYLE;

pub(super) fn check(before: &Value, after: &Value, steps_unused: bool, out: &mut Vec<Finding>) {
    let (Some(old), Some(new)) = (version(before), version(after)) else { return };
    match after["kind"].as_str() {
        Some("Rollout") => {
            rollout(
                &View { root: before, version: old },
                &View { root: after, version: new },
                steps_unused,
                out,
            );
        }
        Some("BatchRelease") => release(before, after, out),
        _ => {}
    }
}

fn rollout(before: &View<'_>, after: &View<'_>, steps_unused: bool, out: &mut Vec<Finding>) {
    let moving = [Some(Phase::Progressing), Some(Phase::Terminating)];
    if !moving.contains(&Phase::of(before.phase())) {
        return;
    }
    if before.workload() != after.workload() {
        let path = after.workload_path();
        out.push(Finding::error(path, "Rollout 'ObjectRef' field is immutable"));
    }
    let is_old = after.version == Version::V1alpha1
        && ![before.style(), after.style()].contains(&Style::BlueGreen);
    if routings(before) != routings(after) {
        let strategy = if is_old { "Canary" } else { "Canary|BlueGreen" };
        out.push(Finding::error(
            after.setting("trafficRoutings"),
            format!("Rollout 'Strategy.{strategy}.TrafficRoutings' field is immutable"),
        ));
    }
    if is_old {
        let (was, is) = (before.annotation(ROLLING_STYLE), after.annotation(ROLLING_STYLE));
        if !was.eq_ignore_ascii_case(is) {
            out.push(Finding::error(
                format!("metadata.annotations.{ROLLING_STYLE}"),
                "Rollout 'Rolling-Style' annotation is immutable",
            ));
        }
        // v1alpha1 allows adding and removing steps, as in OpenKruise Rollouts.
        return;
    }
    if before.style() != after.style() {
        let path = match (before.style(), after.style()) {
            (Style::BlueGreen, _) | (_, Style::BlueGreen) => "spec.strategy",
            _ => "spec.strategy.canary.enableExtraWorkloadForCanary",
        };
        out.push(Finding::error(
            path,
            "Rollout style and enableExtraWorkloadForCanary are immutable",
        ));
    }
    if !steps_unused && before.steps().len() != after.steps().len() {
        out.push(Finding::error(after.setting("steps"), "Amount of Rollout steps are immutable during a release: change it with the Pod template, or afterwards"));
    }
}

/// The routings without a `classType` that is the default. Naming it frees a release that its Ingress's
/// controller has blocked, and changes no object.
fn routings(view: &View<'_>) -> Vec<Value> {
    let mut all = view.routings().to_vec();
    for ingress in all.iter_mut().filter_map(|it| it.get_mut("ingress")?.as_object_mut()) {
        let is_default = |class: &Value| class == "" || class == IngressClass::default().name();
        ingress.retain(|key, value| key != "classType" || !is_default(value));
    }
    all
}

/// Switching to another workload would leave the first one held.
fn release(before: &Value, after: &Value, out: &mut Vec<Finding>) {
    let phase = before.pointer("/status/phase").and_then(Value::as_str).unwrap_or_default();
    if phase.is_empty() || phase == "Completed" {
        return;
    }
    for path in ["/spec/workloadRef", "/spec/targetReference/workloadRef"] {
        let changed = before.pointer(path) != after.pointer(path);
        if changed && before.pointer(path).is_some() {
            out.push(Finding::error(
                path.trim_start_matches('/').replace('/', "."),
                "workloadRef is immutable until the BatchRelease is Completed",
            ));
        }
    }
}
