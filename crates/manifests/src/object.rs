//! What one object is, from a file or a cluster.

use objects::cached::CachedBudget;
use objects::{Front, Kind};
use resources::checks;
use resources::rollout::traffic::kinds::NetworkKind;
use resources::rollout::{Version, to_stored};
use serde::Deserialize;
use serde_json::{Value, json};

pub fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

/// `default`, if it names none.
pub fn namespace(object: &Value) -> &str {
    own_namespace(object).unwrap_or("default")
}

pub(crate) fn own_namespace(object: &Value) -> Option<&str> {
    object["metadata"]["namespace"].as_str().filter(|it| !it.is_empty())
}

/// `namespace/name`, as far as it has them.
pub(crate) fn title(object: &Value) -> String {
    Vec::from_iter(own_namespace(object).into_iter().chain(object["metadata"]["name"].as_str()))
        .join("/")
}

/// Which resource it is, if it is a Rollout or a StatefulsetRollout.
pub fn front(object: &Value) -> Option<Front> {
    resource(object).filter(|it| *it != Front::BatchRelease)
}

/// The same, or a BatchRelease.
pub(crate) fn resource(object: &Value) -> Option<Front> {
    let version = object["apiVersion"].as_str()?;
    let all = [Front::Rollout, Front::StatefulsetRollout, Front::BatchRelease];
    all.into_iter().find(|it| object["kind"] == it.kind()).filter(|it| match it {
        Front::StatefulsetRollout => version == it.api_version(),
        Front::Rollout | Front::BatchRelease => Version::of(version).is_some(),
    })
}

pub(crate) fn is_check(object: &Value) -> bool {
    object["apiVersion"] == checks::API_VERSION && object["kind"] == checks::KIND
}

pub fn is_budget(object: &Value) -> bool {
    object["kind"] == "PodDisruptionBudget"
}

/// The kind of a workload that Sluice can release, or of a reference to one.
pub fn workload_kind(object: &Value) -> Option<Kind> {
    Kind::of_version(object["apiVersion"].as_str()?, object["kind"].as_str()?)
}

/// A Rollout or BatchRelease in its stored version. The API server ignores a status that was saved with it.
pub(crate) fn stored(object: &Value) -> Option<Value> {
    let mut stored = to_stored(object).ok()?;
    stored["status"] = Value::Null;
    Some(stored)
}

/// The spec of a workload, or of the StatefulSet in a StatefulsetRollout.
pub(crate) fn workload_spec(object: &Value) -> Option<&Value> {
    object
        .pointer("/spec/statefulset/spec")
        .or_else(|| workload_kind(object).map(|_| &object["spec"]))
}

/// A PodDisruptionBudget without its status.
pub(crate) fn as_budget(object: &Value) -> Option<CachedBudget> {
    let written = is_budget(object)
        .then(|| json!({"metadata": object["metadata"], "spec": object["spec"]}))?;
    CachedBudget::deserialize(&written).ok()
}

pub(crate) fn covers(budget: &CachedBudget, workload: &Value) -> bool {
    workload_spec(workload).is_some_and(|it| budget.selects(&it["template"]["metadata"]["labels"]))
}

/// Whether the first object is a budget that selects the Pods of the second.
pub fn selects(budget: &Value, workload: &Value) -> bool {
    as_budget(budget).is_some_and(|it| covers(&it, workload))
}

/// Whether a Rollout routes traffic.
pub fn has_routing(rollout: &Value) -> bool {
    let strategy = &rollout["spec"]["strategy"];
    ["canary", "blueGreen"]
        .iter()
        .any(|style| strategy[style]["trafficRoutings"].as_array().is_some_and(|it| !it.is_empty()))
}

/// Whether it is a Service or a route, in any version of its group.
pub(crate) fn is_routing(object: &Value) -> bool {
    let field = |name: &str| object[name].as_str().unwrap_or_default();
    NetworkKind::all().any(|it| it.is(field("apiVersion"), field("kind")))
}
