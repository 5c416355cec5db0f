//! Validates a Rollout's steps. Some checks also apply to the batches of a BatchRelease.

use engine::front::Style;
use engine::quantity::IntOrPercent;
use serde_json::{Value, json};

use super::ValidationOptions;
use super::view::View;
use crate::finding::{Finding, FindingKind};
use crate::replicas::count;
use crate::rollout::convert::Version;

const REPLICAS: &str = "replicas must be positive number, or a percentage with \
                        \"0%\" < canaryReplicas <= \"100%\"";
const ORDER: &str = "Steps.CanaryReplicas must be a non decreasing sequence";

pub(super) fn check(view: &View<'_>, rules: ValidationOptions, out: &mut Vec<Finding>) {
    let (steps, list, style) = (view.steps(), view.setting("steps"), view.style_in_effect());
    if steps.is_empty() {
        out.push(Finding::error(list, "The number of Canary.Steps cannot be empty"));
        return;
    }
    // The limit keeps enough stable Pods for routed traffic. Without routing, a weight is only a size.
    let routed = !view.routings().is_empty();
    let limit =
        if routed && style == Style::Partition { rules.partition_percent_limit } else { 100 };
    // Blue-green steps have one form in both versions.
    let by_weight = view.version == Version::V1alpha1 && style != Style::BlueGreen;
    let mut sizes = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let path = format!("{list}[{index}]");
        sizes.push(if by_weight {
            old_step(step, &path, limit, out)
        } else {
            share(step, &path, style, out);
            new_step(step, &path, limit, out)
        });
        pause(step, &path, out);
    }
    order(&sizes, "replicas", &list, out);
    if style == Style::BlueGreen && view.workload().is_some_and(|it| it.kind == "CloneSet") {
        whole(&sizes, "replicas", &list, out);
    }
    if by_weight && routed {
        weights(steps, &list, style, out);
    }
    // A canary Deployment is meant to stay small.
    if let Some(Some(last)) = sizes.last().filter(|_| style != Style::Canary) {
        end(*last, &format!("{list}[{}].replicas", steps.len() - 1), out);
    }
}

fn field<'a>(step: &'a Value, key: &str) -> Option<&'a Value> {
    step.get(key).filter(|value| !value.is_null())
}

fn new_step(step: &Value, path: &str, limit: u32, out: &mut Vec<Finding>) -> Option<IntOrPercent> {
    let Some(replicas) = field(step, "replicas") else {
        out.push(Finding::error(format!("{path}.replicas"), "replicas cannot be empty"));
        return None;
    };
    let size = size(replicas, &format!("{path}.replicas"), out)?;
    let traffic = field(step, "traffic");
    let matches = step.get("matches").and_then(Value::as_array).is_some_and(|all| !all.is_empty());
    if (traffic.is_some() || matches) && over(size, limit) {
        out.push(Finding::error(
            format!("{path}.replicas"),
            "For partition style rollout: step[x].replicas must not greater than \
             partition-percent-limit if traffic specified",
        ));
    }
    Some(size)
}

fn share(step: &Value, path: &str, style: Style, out: &mut Vec<Finding>) {
    let (least, words) = match style {
        Style::BlueGreen => (0, "\"0%\" <= traffic <= \"100%\" in blueGreen strategy"),
        Style::Canary => (0, "\"0%\" <= traffic <= \"100%\" in canary strategy"),
        Style::Partition => (1, "\"0%\" < traffic <= \"100%\" in canary strategy"),
    };
    let is_share = |traffic| matches!(count(traffic), Ok(IntOrPercent::Percent(share)) if (least..=100).contains(&share));
    if field(step, "traffic").is_some_and(|traffic| !is_share(traffic)) {
        let mut words = format!("traffic must be percentage with {words}");
        if step["traffic"] == "0%" {
            words += "; \"0%\" needs blueGreen, or a Deployment with enableExtraWorkloadForCanary";
        }
        out.push(Finding::error(format!("{path}.traffic"), words));
    }
}

fn old_step(step: &Value, path: &str, limit: u32, out: &mut Vec<Finding>) -> Option<IntOrPercent> {
    let (replicas, weight) = (field(step, "replicas"), field(step, "weight"));
    match (replicas, weight) {
        (None, None) => {
            out.push(Finding::error(path, "weight and replicas cannot be empty at the same time"));
            None
        }
        (Some(replicas), weight) => {
            let size = size(replicas, &format!("{path}.replicas"), out)?;
            if over(size, limit) && (weight.is_some() || field(step, "matches").is_some()) {
                out.push(Finding::error(
                    format!("{path}.replicas"),
                    "For patition style rollout: step[x].replicas must not greater than \
                     replicasLimitWithTraffic if traffic or matches specified",
                ));
            }
            Some(size)
        }
        (None, Some(weight)) => {
            let path = format!("{path}.weight");
            let share = weight.as_i64().and_then(|weight| u32::try_from(weight).ok());
            let Some(share) = share.filter(|share| (1..=100).contains(share)) else {
                out.push(Finding::error(
                    path,
                    "weight must be positive number, and less than or equal to \
                     replicasLimitWithTraffic (defaults to 30)",
                ));
                return None;
            };
            if share > limit {
                out.push(Finding::error(
                    path,
                    "For patition style rollout: step[x].weight must not greater than \
                     replicasLimitWithTraffic if replicas is not specified",
                ));
            }
            Some(IntOrPercent::Percent(share))
        }
    }
}

/// A blue-green CloneSet starts its surge once, and adds no Pods when `maxSurge` is raised afterwards.
pub(super) fn whole(
    sizes: &[Option<IntOrPercent>],
    field: &str,
    list: &str,
    out: &mut Vec<Finding>,
) {
    let partial = |size: &Option<IntOrPercent>| size.is_some_and(|it| it != IntOrPercent::ALL);
    out.extend(sizes.iter().position(partial).map(|index| {
        let words = "must be \"100%\" in a blue-green release of a CloneSet, whose controller starts new \
                     Pods beside the old ones only once";
        Finding::error(format!("{list}[{index}].{field}"), words)
    }));
}

fn over(size: IntOrPercent, limit: u32) -> bool {
    matches!(size, IntOrPercent::Percent(percent) if percent > limit)
}

/// A number of Pods above 0, or a percentage from 1 to 100.
pub(super) fn size(value: &Value, path: &str, out: &mut Vec<Finding>) -> Option<IntOrPercent> {
    let size = count(value).ok().filter(|size| match size {
        IntOrPercent::Int(count) => *count > 0,
        IntOrPercent::Percent(percent) => (1..=100).contains(percent),
    });
    if size.is_none() {
        out.push(Finding { kind: FindingKind::InvalidSize, ..Finding::error(path, REPLICAS) });
    }
    size
}

fn pause(step: &Value, path: &str, out: &mut Vec<Finding>) {
    let duration = field(step, "pause").and_then(|pause| field(pause, "duration"));
    let with_unit = duration.and_then(Value::as_str).map(str::parse::<jiff::SignedDuration>);
    if let Some(Ok(duration)) = with_unit {
        let path = format!("{path}.pause.duration");
        out.retain(|finding| finding.path != path);
        let seconds = duration.as_secs();
        out.push(Finding::error(
            path,
            format!("must be a whole number of seconds; write {seconds}"),
        ));
    }
    // The schema check covers type and range. Replace its message for a negative value with a more
    // helpful one.
    if duration.and_then(Value::as_f64).is_some_and(|seconds| seconds < 0.0) {
        out.retain(|finding| finding.path != format!("{path}.pause.duration"));
        out.push(Finding::error(
            format!("{path}.pause.duration"),
            "is negative; use 0 to continue at once, or leave it out to wait for an approval",
        ));
    }
}

/// Checks that sizes don't decrease. Without the replica count, only neighbours of the same type
/// can be compared.
pub(super) fn order(sizes: &[Option<IntOrPercent>], key: &str, list: &str, out: &mut Vec<Finding>) {
    for (index, pair) in sizes.windows(2).enumerate() {
        let goes_back = match pair {
            [Some(IntOrPercent::Int(less)), Some(IntOrPercent::Int(more))]
            | [Some(IntOrPercent::Percent(less)), Some(IntOrPercent::Percent(more))] => less > more,
            _ => false,
        };
        if goes_back {
            out.push(Finding::error(format!("{list}[{}].{key}", index + 1), ORDER));
        }
    }
}

fn weights(steps: &[Value], list: &str, style: Style, out: &mut Vec<Finding>) {
    let least = i64::from(style != Style::Canary);
    let weight = |step: &Value| field(step, "weight").and_then(Value::as_i64);
    // A weight that sizes its step was checked as a size.
    for (index, step) in steps.iter().enumerate().filter(|(_, it)| field(it, "replicas").is_some())
    {
        if weight(step).is_some_and(|weight| !(least..=100).contains(&weight)) {
            let words = format!("must be from {least} to 100");
            out.push(Finding::error(format!("{list}[{index}].weight"), words));
        }
    }
    for (index, pair) in steps.windows(2).enumerate() {
        if let [before, after] = pair
            && let (Some(before), Some(after)) = (weight(before), weight(after))
            && after < before
        {
            out.push(Finding::error(
                format!("{list}[{}].weight", index + 1),
                "Steps.Weight must be a non decreasing sequence",
            ));
        }
    }
}

/// Warns if the last step is not 100%, because the release does not stop there.
fn end(last: IntOrPercent, path: &str, out: &mut Vec<Finding>) {
    if last != IntOrPercent::ALL {
        out.push(Finding::warning(
            path,
            format!(
                "is {} at the last step: when that is approved, the rest is updated at once; end \
                 with \"100%\"",
                json!(last.to_string())
            ),
        ));
    }
}
