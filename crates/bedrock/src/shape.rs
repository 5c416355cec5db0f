//! Checks a file against its JSON Schema, so that editors and the server agree.

use serde_json::{Map, Value};

use super::mistakes::Mistakes;
use super::schema::{resolved, strings};
use super::suggest::{names, nearest, suggest};
use super::{limits, misplaced};

/// Reports where `value` departs from `schema`.
pub(crate) fn check(value: &Value, schema: &Value, path: &str, out: &mut Mistakes) {
    if out.is_full() {
        return;
    }
    let schema = resolved(schema);
    let key = path.rsplit('.').next().unwrap_or_default();
    let (mut types, choices) = (strings(&schema["type"]), strings(&schema["enum"]));
    let found = type_of(value);
    types.retain(|it| *it != "null" || value.is_null());
    let fits = |wanted: &&str| *wanted == found || (*wanted, found) == ("number", "integer");
    if !types.is_empty() && !types.iter().any(fits) {
        let wanted = types.iter().map(|name| noun(name)).collect::<Vec<_>>().join(" or ");
        let remedy = match (types[0], value) {
            _ if !choices.is_empty() => suggest("", &choices),
            ("string", Value::Null) => {
                "Give it a value. Put quotes around one that starts with # or !.".to_owned()
            }
            ("string", Value::Number(_) | Value::Bool(_)) => "Put quotes around it.".to_owned(),
            ("integer", Value::String(_)) => "Write digits only, without quotes or a unit.".into(),
            ("array", _) => "Put each entry on a line of its own, after a dash.".to_owned(),
            ("object", _) => "Write \"key: value\" lines below it.".to_owned(),
            _ => format!("Write {wanted}."),
        };
        let remedy = misplaced::value(key, value).unwrap_or(remedy);
        return out.add(path, format!("{key} must be {wanted}, but is {}", noun(found)), remedy);
    }
    match value {
        Value::Object(map) => check_map(map, schema, path, out),
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                check(item, &schema["items"], &format!("{path}[{index}]"), out);
            }
        }
        Value::String(text) if !choices.is_empty() && !choices.contains(&text.as_str()) => {
            let remedy = misplaced::value(key, value).unwrap_or_else(|| suggest(text, &choices));
            out.add(path, format!("unknown {key} {text:?}"), remedy);
        }
        Value::Number(number) => {
            let (least, most) = (&schema["minimum"], &schema["maximum"]);
            if least.is_number() && number.as_f64() < least.as_f64() {
                out.add(path, format!("{key} is {number}"), format!("Write at least {least}."));
            } else if most.is_number() && number.as_f64() > most.as_f64() {
                out.add(path, format!("{key} is {number}"), format!("Write at most {most}."));
            }
        }
        _ => {}
    }
}

fn check_map(map: &Map<String, Value>, schema: &Value, path: &str, out: &mut Mistakes) {
    let mut known = names(schema["properties"].as_object().into_iter().flat_map(Map::keys));
    known.retain(|key| !key.starts_with('$'));
    let mut missing = strings(&schema["required"]);
    if schema["if"]["const"].as_object() != Some(map) {
        missing.extend(strings(&schema["else"]["required"]));
    }
    missing.retain(|key| !map.contains_key(*key));
    for (key, value) in map {
        if out.is_full() {
            return;
        }
        if key.len() > limits::KEY_BYTES {
            let remedy = format!("Shorten it to {}.", limits::KEY_BYTES);
            return out.add(path, format!("a key has {} bytes", key.len()), remedy);
        }
        let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
        let field = schema["properties"].get(key).unwrap_or(&schema["additionalProperties"]);
        if field == false {
            // A misspelt key is one mistake, not two.
            missing.retain(|missing| Some(*missing) != nearest(key, &known));
            let remedy = misplaced::key(key, schema).unwrap_or_else(|| suggest(key, &known));
            out.add(path, format!("unknown key {key:?}"), remedy);
        } else {
            check(value, field, &path, out);
        }
    }
    for key in missing {
        let remedy = match strings(&schema["properties"][key]["enum"]).as_slice() {
            [] => format!("Add {key:?} here."),
            choices => format!("Add {key:?} with one of: {}.", choices.join(", ")),
        };
        out.add(path, format!("missing key {key:?}"), remedy);
    }
}

fn type_of(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(number) if number.is_f64() => "number",
        Value::Number(_) => "integer",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

fn noun(type_name: &str) -> &'static str {
    match type_name {
        "boolean" => "true or false",
        "number" => "a number",
        "integer" => "a whole number",
        "string" => "a string",
        "array" => "a list",
        "object" => "a map",
        _ => "empty",
    }
}
