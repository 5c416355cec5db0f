//! The JSON Schema of `bedrock.yaml`.

use std::sync::LazyLock;

use k8s_openapi::api::core::v1::PodSpec;
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema};
use serde_json::{Value, json};

use super::merge::{DIRECTIVE, MergePlace, RETAIN_KEYS};
use super::spec::Bedrock;
use super::spec::patch::POD_SPEC_PATCH;

/// The published example.
pub const SAMPLE: &str = include_str!("../../../examples/bedrock.yaml");

/// The JSON Schema for editors, with the published example.
pub fn schema() -> &'static Value {
    static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
        let mut schema = strict_schema::<Bedrock>();
        let mut patch = pod_schema().clone();
        loosen(&mut patch, MergePlace::Pod);
        schema["definitions"] = json!({POD_SPEC_PATCH: patch});
        schema["examples"] = json!(resources::parse(SAMPLE).expect("the sample is YAML"));
        schema
    });
    &SCHEMA
}

/// The schema of a whole `PodSpec`.
pub(crate) fn pod_schema() -> &'static Value {
    static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
        let mut schema = strict_schema::<PodSpec>();
        if let Some(keywords) = schema.as_object_mut() {
            keywords.retain(|keyword, _| keyword != "$schema" && keyword != "title");
        }
        schema
    });
    &SCHEMA
}

/// The definition that `part` refers to, or else itself.
pub(crate) fn resolved(part: &Value) -> &Value {
    let reference = part["allOf"][0]["$ref"].as_str().and_then(|it| it.strip_prefix('#'));
    reference.and_then(|it| schema().pointer(it)).unwrap_or(part)
}

fn strict_schema<T: JsonSchema>() -> Value {
    SchemaSettings::draft07()
        .with(|settings| settings.inline_subschemas = true)
        .with_transform(RecursiveTransform(tighten))
        .into_generator()
        .into_root_schema_for::<T>()
        .to_value()
}

/// Turns the schema of a map into that of its patch: any field may be absent, or null to delete it.
fn loosen(schema: &mut Value, place: MergePlace) {
    let Some(keywords) = schema.as_object_mut() else { return };
    keywords.remove("required");
    if let Some(values) = keywords.get_mut("additionalProperties").filter(|it| it.is_object()) {
        allow_null(values);
    }
    let fields = keywords.entry("properties").or_insert_with(|| json!({}));
    for (name, field) in fields.as_object_mut().into_iter().flatten() {
        if let Some(list) = place.list(name) {
            let entry = &mut field["items"];
            let key = entry["properties"][list.key].clone();
            loosen(entry, list.entries);
            entry["properties"][list.key] = key;
            entry["properties"][DIRECTIVE] = json!({
                "description": "delete removes this entry. replace, as an entry of its own, drops all earlier ones.",
                "enum": ["delete", "replace"],
                "type": "string",
            });
            entry["if"] = json!({"const": {DIRECTIVE: "replace"}});
            entry["else"] = json!({"required": [list.key]});
        } else if field["type"] == "object" {
            loosen(field, MergePlace::Other);
        } else if field["items"]["type"] == "object" {
            loosen(&mut field["items"], MergePlace::Other);
            // A list without a key is replaced anyway.
            if let Some(fields) = field["items"]["properties"].as_object_mut() {
                fields.remove(DIRECTIVE);
            }
        }
        allow_null(field);
    }
    fields[DIRECTIVE] = json!({
        "description": "Drops the earlier fields of this map.",
        "enum": ["replace"],
        "type": "string",
    });
    if place == MergePlace::OneSource {
        fields[RETAIN_KEYS] = json!({"type": "array", "items": {"type": "string"}});
    }
}

fn allow_null(schema: &mut Value) {
    let types = strings(&schema["type"]);
    if !types.is_empty() {
        schema["type"] = types.into_iter().chain(["null"]).collect();
    }
}

/// Forbids unknown keys and nulls, and puts Kubernetes's extensions in standard terms.
fn tighten(schema: &mut Schema) {
    let Some(schema) = schema.as_object_mut() else { return };
    schema.retain(|_, value| !value.is_null());
    if schema.contains_key("properties") {
        schema.insert("additionalProperties".into(), false.into());
    }
    if schema.remove("x-kubernetes-int-or-string").is_some() {
        schema.insert("type".into(), json!(["number", "string"]));
    }
    if schema.get("format").is_some_and(|format| format == "uint32" || format == "int32") {
        schema.insert("maximum".into(), i32::MAX.into());
    }
    for keyword in ["type", "enum"] {
        if let Some(Value::Array(choices)) = schema.get_mut(keyword) {
            choices.retain(|choice| !choice.is_null() && choice != "null");
        }
    }
}

/// A keyword that holds one string or a list of them.
pub(crate) fn strings(value: &Value) -> Vec<&str> {
    let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    values.iter().filter_map(Value::as_str).collect()
}
