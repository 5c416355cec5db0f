//! What one object is, from a file or a cluster.

use engine::traffic::Targets;
use objects::cached::CachedBudget;
use objects::traffic::script::{CONFIG_MAP, NAMESPACE};
use objects::{Front, Kind};
use resources::checks;
use resources::rollout::traffic::kinds::{KindName, NetworkKind};
use resources::rollout::{Rollout, Version, to_stored, traffic};
use resources::traffic_routing::TrafficRouting;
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
    resource(object).filter(|it| matches!(it, Front::Rollout | Front::StatefulsetRollout))
}

/// The same, or a BatchRelease or TrafficRouting.
pub(crate) fn resource(object: &Value) -> Option<Front> {
    let version = object["apiVersion"].as_str()?;
    let all =
        [Front::Rollout, Front::StatefulsetRollout, Front::BatchRelease, Front::TrafficRouting];
    all.into_iter().find(|it| object["kind"] == it.kind()).filter(|it| match it {
        Front::StatefulsetRollout | Front::TrafficRouting => version == it.api_version(),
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

pub(crate) fn is_traffic_routing(object: &Value) -> bool {
    resource(object) == Some(Front::TrafficRouting)
}

/// The TrafficRouting that a Rollout names.
pub fn shared_name(rollout: &Value) -> Option<String> {
    traffic::shared(&Rollout::deserialize(stored(rollout)?).ok()?)
}

/// What a Rollout or TrafficRouting routes through, by its spec and by its status.
pub fn routing_entries(object: &Value) -> Vec<Targets> {
    if is_traffic_routing(object) {
        return TrafficRouting::deserialize(object).map(|it| it.entries()).unwrap_or_default();
    }
    let rollout = Some(object).filter(|it| front(it) == Some(Front::Rollout)).and_then(stored);
    let Some(Ok(rollout)) = rollout.map(Rollout::deserialize) else { return Vec::new() };
    let mut entries =
        traffic::read(&rollout).ok().flatten().map(|it| it.entries).unwrap_or_default();
    let recorded = traffic::recorded(&rollout).filter(|it| it.entries != entries);
    entries.extend(recorded.into_iter().flat_map(|it| it.entries));
    entries
}

/// Whether it is a Service, a route or of a kind that these entries name, in any version of its group.
pub fn is_routing(object: &Value, entries: &[Targets]) -> bool {
    let field = |name: &str| object[name].as_str().unwrap_or_default();
    let mut named = entries.iter().flat_map(|it| &it.references).map(KindName::from);
    named.any(|it| it.is(field("apiVersion"), field("kind")))
        || NetworkKind::all().any(|it| it.is(field("apiVersion"), field("kind")))
}

/// Whether it is the ConfigMap with the scripts. A manifest may leave its namespace to the tool that applies it.
pub fn has_scripts(object: &Value) -> bool {
    object["kind"] == "ConfigMap"
        && object["metadata"]["name"] == CONFIG_MAP
        && own_namespace(object).is_none_or(|it| it == NAMESPACE)
}
