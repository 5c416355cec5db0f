//! Schemas of times and of statuses, which the resources share.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value};

/// RFC 3339, as `metav1.Time`.
pub(crate) fn date_time(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "format": "date-time", "nullable": true })
}

/// Like [`date_time`], but never null.
pub(crate) fn known_time(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "format": "date-time" })
}

/// Makes optional fields non-nullable, so that the API server drops nulls, and removes the defaults
/// that only serde needs.
pub(crate) fn plain(schema: &mut Schema) {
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

/// Like [`plain`], but without defaults, and without what only adds to a CRD's size: the formats that numbers have
/// anyway, and a list's second description.
pub(crate) fn status(schema: &mut Schema) {
    plain(schema);
    let properties = schema.get_mut("properties").and_then(Value::as_object_mut);
    for property in properties.into_iter().flat_map(|all| all.values_mut()) {
        if let Some(property) = property.as_object_mut() {
            property.remove("default");
            if property.get("format").is_some_and(|it| it == "int64" || it == "double") {
                property.remove("format");
            }
            if let Some(Value::Object(items)) = property.get_mut("items") {
                items.remove("description");
            }
        }
    }
}
