//! Pod templates: where they are, their hashes, and whether an update changes one.
//!
//! The API server stores the template of a custom resource as it was sent, but Kruise decodes it into Go types
//! before it hashes it. So two spellings can be one revision, and applying a manifest again must not start a
//! release. Only what Go certainly ignores is ignored here: `securityContext: {}` is a pointer and does make a
//! new revision, and a change that is missed goes to all Pods.

use resources::rollout::names::POD_TEMPLATE_HASH;
use serde_json::{Value, json};

/// Maps and embedded structs, for which `{}` is the same as nothing.
const MAPS: [&str; 8] = [
    "annotations",
    "labels",
    "limits",
    "matchLabels",
    "metadata",
    "nodeSelector",
    "overhead",
    "requests",
];

/// Whether the template differs in anything but spelling and the label `pod-template-hash`.
pub fn template_differs(old: &Value, new: &Value) -> bool {
    normalised(&old["spec"]["template"]) != normalised(&new["spec"]["template"])
}

/// A hash that all spellings of a Pod template share.
pub fn template_fingerprint(template: &Value) -> String {
    resources::canonical::fingerprint(&normalised(template))
}

fn normalised(template: &Value) -> Value {
    let mut template = template.clone();
    if let Some(Value::Object(labels)) = template.pointer_mut("/metadata/labels") {
        labels.remove(POD_TEMPLATE_HASH);
    }
    normalise("template", &mut template);
    template
}

/// Normalises the value of the field `name`.
fn normalise(name: &str, value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| normalise(name, item)),
        Value::Object(fields) => fields.retain(|field, value| {
            match (name, field.as_str()) {
                ("limits" | "requests" | "overhead", _) | ("emptyDir", "sizeLimit") => {
                    normalise_quantity(value);
                }
                _ => normalise(field, value),
            }
            !is_zero(name, field, value)
        }),
        _ => {}
    }
}

/// Go rewrites `0.5` as `500m`, but keeps the notation: `1Ki`, `1024` and `1024e0` are three revisions.
fn normalise_quantity(quantity: &mut Value) {
    if let Some(amount) = resources::statefulset_rollout::amount(quantity) {
        let text = quantity.as_str().unwrap_or_default();
        *quantity = json!([amount, text.ends_with('i'), text.contains(['e', 'E'])]);
    }
}

/// Whether a field of `parent` decodes to the same as leaving it out.
fn is_zero(parent: &str, field: &str, value: &Value) -> bool {
    let container = matches!(parent, "containers" | "initContainers");
    match value {
        // In a map of strings, null is an entry with an empty value.
        Value::Null => !MAPS.contains(&parent) || parent == "metadata",
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => {
            fields.is_empty() && (MAPS.contains(&field) || (container && field == "resources"))
        }
        Value::Bool(false) => matches!(
            (parent, field),
            ("spec", "hostNetwork" | "hostPID" | "hostIPC")
                | ("containers" | "initContainers", "stdin" | "stdinOnce" | "tty")
                | ("volumeMounts", "readOnly")
        ),
        Value::String(text) => matches!(
            (parent, field, text.as_str()),
            ("spec", "priorityClassName" | "serviceAccountName", "")
                | ("env", "value", "")
                | ("tolerations", "key" | "value" | "effect", "")
                | ("volumeMounts", "subPath", "")
                | ("resourceFieldRef", "divisor", "0")
        ),
        _ => false,
    }
}

/// The same of a StatefulsetRollout.
pub const ROLLOUT_TEMPLATE: &str = "/spec/statefulset/spec/template";

/// The JSON pointer to the Pod template of a workload.
pub const WORKLOAD_TEMPLATE: &str = "/spec/template";

/// Hashes a Pod template, ignoring the `pod-template-hash` label.
///
/// Like Kubernetes, it compares semantically: quantities by amount, and an empty list as absent.
pub fn fingerprint(template: &Value) -> String {
    let mut template = template.clone();
    if let Some(labels) = template.pointer_mut("/metadata/labels").and_then(Value::as_object_mut) {
        labels.remove(POD_TEMPLATE_HASH);
    }
    mean(&mut template, false);
    resources::canonical::fingerprint(&template)
}

/// Normalises a value. `amount` says that it is a quantity or a map of quantities.
fn mean(value: &mut Value, amount: bool) {
    match value {
        Value::Object(map) => {
            let empty = |value: &Value| {
                value.is_null() || value.as_array().is_some_and(|items| items.is_empty())
            };
            map.retain(|_, value| !empty(value));
            for (key, value) in map {
                let key = key.as_str();
                let amounts = ["limits", "requests", "overhead", "sizeLimit", "divisor"];
                mean(value, amount || amounts.contains(&key));
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| mean(item, false)),
        scalar if amount => {
            if let Some(amount) = resources::statefulset_rollout::amount(scalar) {
                *scalar = amount.into();
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_makes_a_new_revision_is_a_change() {
        let memory = |amount: Value| json!({"resources": {"limits": {"memory": amount}}});
        let workload = |it: &Value| json!({"spec": {"template": {"spec": {"containers": [it]}}}});
        for (old, new, differs) in [
            (json!({"resources": {}}), json!({}), false),
            (json!({"resources": {}}), json!({"resources": {"limits": {}}, "args": []}), false),
            (json!({"env": [{"name": "A"}]}), json!({"env": [{"name": "A", "value": ""}]}), false),
            (json!({}), json!({"tty": false, "command": null}), false),
            (memory(json!("500m")), memory(json!(0.5)), false),
            (memory(json!("1Gi")), memory(json!("1024Mi")), false),
            (memory(json!("1Ki")), memory(json!(1024)), true),
            (memory(json!("1Gi")), memory(json!("2Gi")), true),
            (json!({}), json!({"securityContext": {}}), true),
            (
                json!({"securityContext": {}}),
                json!({"securityContext": {"privileged": false}}),
                true,
            ),
        ] {
            assert_eq!(template_differs(&workload(&old), &workload(&new)), differs, "{old} {new}");
        }
    }
}
