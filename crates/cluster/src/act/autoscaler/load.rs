//! What an autoscaler measures.

use resources::statefulset_rollout::nanos;
use serde_json::Value;

/// 1, as [`nanos`] gives it.
const WHOLE: i128 = 1_000_000_000;
/// By default, Kubernetes does not scale for a metric that is this close to its target.
const TOLERANCE: i128 = WHOLE / 10;

const SOURCES: [&str; 5] = ["resource", "containerResource", "pods", "object", "external"];
const MEASURES: [&str; 3] = ["averageUtilization", "averageValue", "value"];

/// Whether extra Pods raise its result. An outside total that is divided by a target for each Pod does not
/// depend on them.
pub(super) fn counts_pods(autoscaler: &Value) -> bool {
    let is_total = |metric: &Value| {
        ["object", "external"].iter().any(|it| !metric[it]["target"]["averageValue"].is_null())
    };
    !items(&autoscaler["spec"]["metrics"]).all(is_total)
}

/// Whether a metric is so far above its target that the workload would grow without a release too.
pub fn is_overloaded(autoscaler: &Value) -> bool {
    let (spec, status) = (&autoscaler["spec"], &autoscaler["status"]);
    let tolerance = nanos(&spec["behavior"]["scaleUp"]["tolerance"]).unwrap_or(TOLERANCE);
    // The status has the metrics in the order of the spec that it was computed for.
    let mut metrics = items(&spec["metrics"]).zip(items(&status["currentMetrics"]));
    metrics.any(|(asked, seen)| SOURCES.iter().any(|it| exceeds(&asked[it], &seen[it], tolerance)))
}

/// Whether it wants more replicas than its `behavior` allows.
pub fn is_limited(autoscaler: &Value) -> bool {
    items(&autoscaler["status"]["conditions"]).any(|it| it["reason"] == "ScaleUpLimit")
}

fn exceeds(asked: &Value, seen: &Value, tolerance: i128) -> bool {
    let is_same =
        asked["name"] == seen["name"] && asked["metric"]["name"] == seen["metric"]["name"];
    let mut amounts = MEASURES
        .iter()
        .filter_map(|it| nanos(&asked["target"][it]).zip(nanos(&seen["current"][it])));
    is_same
        && amounts.any(|(target, current)| {
            current.saturating_sub(target) > target.saturating_mul(tolerance) / WHOLE
        })
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
