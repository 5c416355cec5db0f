//! Field schemas with the limits, defaults and rules that the API server enforces.
//!
//! Rule messages match those of OpenKruise Rollouts where it has one.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value, json};

/// A count or a percentage, validated by the webhook. A CEL rule would need a type check and a
/// regular expression, which exceeds the API server's cost limit.
pub(super) fn count(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "x-kubernetes-int-or-string": true })
}

pub(super) fn disabled(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "boolean", "default": false })
}

/// A non-negative number of seconds.
pub(super) fn seconds(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "integer", "format": "int32", "minimum": 0 })
}

pub(super) fn deadline(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "integer", "format": "int32", "minimum": 1 })
}

pub(super) fn small_integer(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "integer", "format": "int32" })
}

/// RFC 3339, as `metav1.Time`.
pub(crate) fn date_time(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "format": "date-time", "nullable": true })
}

/// Like [`date_time`], but never null.
pub(crate) fn known_time(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "format": "date-time" })
}

/// An object that is stored unchanged. [`super::traffic`] reads and checks it.
pub(super) fn carried(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true })
}

pub(super) fn matches(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array", "maxItems": 16,
        "items": { "type": "object", "x-kubernetes-preserve-unknown-fields": true },
    })
}

pub(super) fn traffic_routings(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "items": {
            "type": "object",
            "required": ["service"],
            "properties": {
                "service": { "type": "string", "description": "Service of the stable Pods." },
                "gracePeriodSeconds": {
                    "type": "integer", "format": "int32", "default": 3,
                    "description": "Seconds that a change of routes may take.",
                },
            },
            "x-kubernetes-preserve-unknown-fields": true,
        },
    })
}

pub(super) fn pod_template_metadata(_: &mut SchemaGenerator) -> Schema {
    let map = json!({ "type": "object", "additionalProperties": { "type": "string" } });
    let (mut annotations, mut labels) = (map.clone(), map);
    annotations["description"] = json!("Annotations for the Pods of a canary Deployment.");
    labels["description"] = json!("Labels for the Pods of a canary Deployment.");
    json_schema!({
        "type": "object",
        "properties": { "annotations": annotations, "labels": labels },
    })
}

/// The spec of an object of any kind.
pub(super) fn any_spec(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true })
}

/// Makes optional fields non-nullable, so that the API server drops nulls, and removes the defaults
/// that only serde needs.
pub(super) fn plain(schema: &mut Schema) {
    let properties = schema.get_mut("properties").and_then(Value::as_object_mut);
    for property in properties.into_iter().flat_map(|all| all.values_mut()) {
        let Some(property) = property.as_object_mut() else { continue };
        // Our intended defaults are `false`; serde's are empty objects.
        if property.get("default").is_some_and(Value::is_object) {
            property.remove("default");
        }
        if let Some(Value::Array(types)) = property.get_mut("type") {
            types.retain(|one| one != "null");
            if let [one] = &types[..] {
                let one = one.clone();
                property.insert("type".into(), one);
            }
        }
        only_choice(property);
    }
}

/// `anyOf: [x, null]` is x.
fn only_choice(property: &mut Map<String, Value>) {
    let Some(Value::Array(mut choices)) = property.remove("anyOf") else { return };
    choices.retain(|choice| choice["type"] != "null");
    if choices.len() != 1 {
        property.insert("anyOf".into(), Value::Array(choices));
        return;
    }
    let own = property.get("description").cloned();
    for choice in choices {
        let Value::Object(choice) = choice else { continue };
        property.extend(choice);
    }
    if let Some(own) = own {
        property.insert("description".into(), own);
    }
}

/// Like [`plain`], but removes all defaults.
pub(crate) fn status(schema: &mut Schema) {
    plain(schema);
    let properties = schema.get_mut("properties").and_then(Value::as_object_mut);
    for property in properties.into_iter().flat_map(|all| all.values_mut()) {
        if let Some(property) = property.as_object_mut() {
            property.remove("default");
        }
    }
}
