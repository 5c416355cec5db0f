//! Validates the spec of a Rollout.

use engine::front::Style;
use engine::quantity::IntOrPercent;
use serde::Deserialize;
use serde_json::Value;

use super::view::View;
use super::{ValidationContext, canary, steps, workload};
use crate::finding::{Finding, Severity};
use crate::replicas::count;
use crate::rollout::convert::Version;
use crate::rollout::names::{ROLLING_STYLE, TRAFFIC_ROUTING};
use crate::rollout::spec::{BLUE_GREEN, CANARY, CanaryStrategy};
use crate::rollout::{blue_green, traffic};
use crate::slack;

pub(super) fn check(view: &View<'_>, context: &ValidationContext<'_>, out: &mut Vec<Finding>) {
    workload(view.at(view.workload_path()), view.workload_path(), context.rules, out);
    style(view, out);
    if strategy(view, out) {
        steps::check(view, context.rules, out);
        threshold(view.at(&view.setting("failureThreshold")), view.settings_path(), out);
        routing(view, out);
        without_effect(view, out);
    }
    match (view.style_in_effect(), view.workload()) {
        (Style::Canary, _) => canary::check(view, context.workload, out),
        (Style::BlueGreen, Some(workload)) => {
            out.extend(blue_green::refuse_kind(&workload, view.workload_path()));
        }
        _ => {}
    }
    conflict(view, context, out);
    slack::check_annotations(view.annotation(slack::CHANNEL), view.annotation(slack::LEVEL), out);
    out.extend(super::update_rules::findings(
        view.root,
        view.workload().as_ref(),
        context.workload,
    ));
}

fn style(view: &View<'_>, out: &mut Vec<Finding>) {
    let style = view.annotation(ROLLING_STYLE).to_ascii_lowercase();
    if view.version == Version::V1alpha1 && !["", "canary", "partition"].contains(&style.as_str()) {
        out.push(Finding::error(
            format!("metadata.annotations.{ROLLING_STYLE}"),
            "Rolling style must be 'Canary', 'Partition' or empty",
        ));
    }
}

/// Checks that exactly one strategy is set. Returns whether that is so.
fn strategy(view: &View<'_>, out: &mut Vec<Finding>) -> bool {
    let canary = view.at(CANARY).is_some();
    let blue_green = view.at(BLUE_GREEN).is_some();
    let path = "spec.strategy";
    match (canary, blue_green, view.version) {
        (false, false, Version::V1alpha1) => {
            out.push(Finding::error(CANARY, "Canary cannot be empty"));
        }
        (false, false, Version::V1beta1) => {
            out.push(Finding::error(path, "Canary and BlueGreen cannot both be empty"));
        }
        (true, true, _) => {
            out.push(Finding::error(path, "Canary and BlueGreen cannot both be set"));
        }
        _ => {}
    }
    canary != blue_green
}

/// Rejects routing that is wrong or unsupported. Ignoring it would run only half of the intended release.
fn routing(view: &View<'_>, out: &mut Vec<Finding>) {
    let path = view.settings_path();
    // The schema check reports fields of the wrong type.
    let Some(Ok(settings)) = view.at(path).map(CanaryStrategy::deserialize) else { return };
    let mut found = Vec::new();
    let spec = traffic::check(&settings, path, view.annotation(TRAFFIC_ROUTING), &mut found);
    for class in spec.iter().flat_map(|it| traffic::classes(&it.entries)) {
        found.extend(traffic::dropped(&settings, path, class, 1));
    }
    // The checks of the schema and the steps have the original's words for some of these.
    found.retain(|new| !out.iter().any(|it| it.severity == Severity::Error && it.path == new.path));
    out.extend(found);
}

/// Warns about fields that are left over from another strategy.
fn without_effect(view: &View<'_>, out: &mut Vec<Finding>) {
    if view.style_in_effect() != Style::Canary && view.at(canary::PATCH).is_some() {
        out.push(Finding::warning(canary::PATCH, "has no effect: it is for a canary Deployment"));
    }
    if !view.routings().is_empty() {
        return;
    }
    for (index, step) in view.steps().iter().enumerate() {
        for key in ["traffic", "weight", "matches", "requestHeaderModifier"] {
            let is_there = step.get(key).is_some_and(|value| !value.is_null());
            // A weight without replicas sizes the step.
            let counts = key == "weight" && step.get("replicas").is_none_or(Value::is_null);
            if is_there && !counts {
                out.push(Finding::warning(
                    view.setting(&format!("steps[{index}].{key}")),
                    "has no effect without trafficRoutings",
                ));
            }
        }
    }
}

/// Validates the `failureThreshold` under `path`, for a Rollout or a BatchRelease.
pub(super) fn threshold(found: Option<&Value>, path: &str, out: &mut Vec<Finding>) {
    let is_good = |value| match count(value) {
        Ok(IntOrPercent::Percent(percent)) => percent <= 100,
        Ok(IntOrPercent::Int(_)) => true,
        Err(_) => false,
    };
    if found.is_some_and(|value| !is_good(value)) {
        out.push(Finding::error(
            format!("{path}.failureThreshold"),
            "must be a number of Pods, or a percentage from \"0%\" to \"100%\"",
        ));
    }
}

fn conflict(view: &View<'_>, context: &ValidationContext<'_>, out: &mut Vec<Finding>) {
    let (namespace, name) = view.place();
    let Some(workload) = view.workload() else { return };
    let other = context.others.iter().find(|other| {
        other.namespace == namespace
            && other.name != name
            && other.workload.is_same_workload(&workload)
    });
    if let Some(other) = other {
        // Both may have been created while the webhook was down. Disabling one resolves the conflict.
        let disabling = context.before.is_some() && view.root["spec"]["disabled"] == true;
        let finding = if disabling { Finding::warning } else { Finding::error };
        out.push(finding(
            view.workload_path(),
            format!(
                "This rollout conflict with Rollout({}/{}), one workload only have less than one \
                 Rollout",
                other.namespace, other.name
            ),
        ));
    }
}
