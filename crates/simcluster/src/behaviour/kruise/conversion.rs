//! Conversion between `v1alpha1` and `v1beta1`: the job of Kruise's conversion webhook.

use crate::json::{Value, json};
use crate::object;

/// The older `apiVersion`.
pub const V1ALPHA1: &str = "apps.kruise.io/v1alpha1";
/// The `apiVersion` that is stored.
pub const V1BETA1: &str = "apps.kruise.io/v1beta1";
/// The annotation by which a `v1alpha1` DaemonSet says `scaleStrategy.partitionedScaling`.
pub(super) const PARTITIONED_SCALING: &str = "daemonset.kruise.io/progressive-create-pod";

/// Converts a Kruise workload to an `apiVersion`. Any other object only gets the new label.
pub fn convert(mut object: Value, version: &str) -> Value {
    if object["apiVersion"] == version {
        return object;
    }
    object["apiVersion"] = version.into();
    // A server also converts fragments, to track who owns which field.
    if !object["spec"].is_object() {
        return object;
    }
    match (object["kind"].as_str(), version) {
        (Some("CloneSet"), V1BETA1) => clone_set_to_beta(&mut object["spec"]),
        (Some("CloneSet"), V1ALPHA1) => clone_set_to_alpha(&mut object["spec"]),
        (Some("DaemonSet"), V1BETA1) => daemon_set_to_beta(&mut object),
        (Some("DaemonSet"), V1ALPHA1) => daemon_set_to_alpha(&mut object),
        (Some("StatefulSet"), V1ALPHA1 | V1BETA1) => {}
        _ => return object,
    }
    if let Some(template) = object["spec"].get_mut("template") {
        fill_resources(template);
    }
    object
}

/// Gives each container `resources`, as a template has them once Kruise has encoded it.
pub fn fill_resources(template: &mut Value) {
    for list in ["/spec/initContainers", "/spec/containers"] {
        let containers = template.pointer_mut(list).and_then(Value::as_array_mut);
        for container in containers.into_iter().flatten().filter_map(Value::as_object_mut) {
            container.entry("resources").or_insert(json!({}));
        }
    }
}

/// The update strategy in a CloneSet's spec of either version, in the shape of `v1alpha1`.
pub(super) fn flat_strategy(spec: &Value) -> Value {
    let strategy = &spec["updateStrategy"];
    if strategy["type"] != "RollingUpdate" && strategy["rollingUpdate"].is_null() {
        return strategy.clone();
    }
    let mut flat = strategy["rollingUpdate"].clone();
    let policy = remove(&mut flat, "podUpdatePolicy").unwrap_or_else(|| "ReCreate".into());
    flat["type"] = if strategy["type"] == "OnDelete" { "OnDelete".into() } else { policy };
    flat
}

fn clone_set_to_beta(spec: &mut Value) {
    let mut rolling = spec["updateStrategy"].take();
    let policy = remove(&mut rolling, "type").unwrap_or_else(|| "ReCreate".into());
    spec["updateStrategy"] = if policy == "OnDelete" {
        json!({"type": "OnDelete"})
    } else {
        rolling["podUpdatePolicy"] = policy;
        json!({"type": "RollingUpdate", "rollingUpdate": rolling})
    };
    let disabled = remove(&mut spec["scaleStrategy"], "disablePVCReuse").unwrap_or_default();
    spec["scaleStrategy"]["enablePVCReuse"] = (disabled != true).into();
}

fn clone_set_to_alpha(spec: &mut Value) {
    spec["updateStrategy"] = flat_strategy(spec);
    if remove(&mut spec["scaleStrategy"], "enablePVCReuse").unwrap_or_default() != true {
        spec["scaleStrategy"]["disablePVCReuse"] = true.into();
    }
}

fn daemon_set_to_beta(set: &mut Value) {
    rename_in_status(set, "daemonSetHash", "updateRevision");
    if object::annotation(set, PARTITIONED_SCALING) == Some("true") {
        set["spec"]["scaleStrategy"]["partitionedScaling"] = true.into();
    }
}

fn daemon_set_to_alpha(set: &mut Value) {
    rename_in_status(set, "updateRevision", "daemonSetHash");
    let scaling = remove(&mut set["spec"], "scaleStrategy").unwrap_or_default();
    if scaling["partitionedScaling"] == true {
        set["metadata"]["annotations"][PARTITIONED_SCALING] = "true".into();
    }
}

fn rename_in_status(set: &mut Value, from: &str, to: &str) {
    if let Some(value) = set.get_mut("status").and_then(|status| remove(status, from)) {
        set["status"][to] = value;
    }
}

fn remove(object: &mut Value, field: &str) -> Option<Value> {
    object.as_object_mut()?.remove(field)
}
