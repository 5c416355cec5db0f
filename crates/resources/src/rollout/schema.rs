//! Field schemas with the limits, defaults and rules that the API server enforces.
//!
//! Rule messages match those of OpenKruise Rollouts where it has one.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::json;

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

pub(crate) fn small_integer(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "integer", "format": "int32" })
}

/// An object that is stored unchanged. [`super::traffic`] reads and checks it.
pub(crate) fn carried(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true })
}

pub(crate) fn matches(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array", "maxItems": 16,
        "items": { "type": "object", "x-kubernetes-preserve-unknown-fields": true },
    })
}

pub(crate) fn traffic_routings(_: &mut SchemaGenerator) -> Schema {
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
