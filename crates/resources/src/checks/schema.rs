//! Field schemas with the limits that the API server enforces. They have no defaults, because some
//! fields exclude others.

use schemars::{Schema, SchemaGenerator, json_schema};

pub(super) const MOST_CHECKS: usize = 10;
pub(super) const LONGEST_TEXT: usize = 8192;
pub(super) const METHODS: [&str; 5] = ["GET", "POST", "PUT", "PATCH", "DELETE"];

pub(super) fn duration(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "integer", "format": "int32", "minimum": 10, "multipleOf": 10 })
}

pub(super) fn warm_up(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "integer", "format": "int32", "minimum": 0 })
}

pub(super) fn text(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "maxLength": LONGEST_TEXT })
}

pub(super) fn number(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "number" })
}

pub(super) fn tolerance(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "number", "minimum": 0 })
}

pub(super) fn worse(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "enum": ["Higher", "Lower"] })
}

pub(super) fn on_no_data(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "enum": ["Hold", "Skip"] })
}

pub(super) fn range(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "integer", "format": "int32", "minimum": 1 })
}

pub(super) fn preset(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "enum": super::preset_names() })
}

pub(super) fn steps(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "array", "items": { "type": "integer", "format": "int32", "minimum": 1 } })
}

pub(super) fn flag(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "boolean" })
}

pub(super) fn when(_: &mut SchemaGenerator) -> Schema {
    let names = Vec::from_iter(engine::analysis::When::ALL.iter().map(|it| it.name()));
    json_schema!({ "type": "string", "enum": names })
}

pub(super) fn on_breach(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "enum": ["Fail", "Hold"] })
}

pub(super) fn method(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "enum": METHODS })
}

pub(super) fn json(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "x-kubernetes-preserve-unknown-fields": true })
}
