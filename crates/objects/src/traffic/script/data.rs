//! The part of an object that a script sees: `{spec, labels, annotations}`.

use serde_json::{Map, Value, json};

use super::Output;
use crate::json::LAST_APPLIED;
use crate::traffic::{original, remove};

pub(super) const MAPS: [&str; 2] = ["labels", "annotations"];

/// A script neither sees nor changes what the tools keep for themselves.
fn is_hidden(key: &str) -> bool {
    key.starts_with("sluice.dev/") || [LAST_APPLIED, original::ANNOTATION].contains(&key)
}

fn entries(map: &Value, hidden: bool) -> Map<String, Value> {
    let all = map.as_object().into_iter().flatten().filter(|it| is_hidden(it.0) == hidden);
    all.map(|(key, value)| (key.clone(), value.clone())).collect()
}

/// Both maps are always there.
pub(super) fn of(spec: &Value, metadata: &Value) -> Value {
    let [labels, annotations] = MAPS.map(|field| entries(&metadata[field], false));
    json!({"spec": spec, "labels": labels, "annotations": annotations})
}

/// Writes `data` into an object.
pub(super) fn put(object: &mut Value, data: &Value) {
    match &data["spec"] {
        spec if *spec == object["spec"] => {}
        Value::Null => remove(object, "spec"),
        spec => object["spec"] = spec.clone(),
    }
    for field in MAPS {
        let mut all = entries(&object["metadata"][field], true);
        all.extend(entries(&data[field], false));
        put_map(&mut object["metadata"], field, all);
    }
}

/// Sets or removes an annotation.
pub(super) fn annotate(object: &mut Value, key: &str, value: Option<String>) {
    let mut all = object["metadata"]["annotations"].as_object().cloned().unwrap_or_default();
    all.remove(key);
    all.extend(value.map(|it| (key.to_owned(), it.into())));
    put_map(&mut object["metadata"], "annotations", all);
}

/// An empty map and a missing one are the same, and need no write.
fn put_map(metadata: &mut Value, field: &str, all: Map<String, Value>) {
    if !all.is_empty() {
        metadata[field] = all.into();
    } else if metadata[field] != json!({}) {
        remove(metadata, field);
    }
}

/// The labels or annotations that a script has returned.
pub(super) fn strings(map: &Value, field: &str) -> Output {
    if !(map.is_object() || map.is_null()) {
        return Err(format!(
            "returns {field} that are no table of names and values; correct the script"
        ));
    }
    let all = entries(map, false);
    match all.iter().find(|(_, value)| !value.is_string()) {
        Some((key, _)) => {
            Err(format!("returns {field} whose {key:.100} is no string; use tostring"))
        }
        None => Ok(all.into()),
    }
}

/// An empty table that a script has made is null. It is what the input has in its place, or else left out, as in
/// OpenKruise Rollouts.
pub(super) fn settled(result: &Value, input: &Value) -> Value {
    match (result, input) {
        (Value::Null, Value::Array(_)) => json!([]),
        (Value::Null, Value::Object(_)) => json!({}),
        // Lua has only doubles, which round a number such as the largest int64.
        (Value::Number(new), Value::Number(old)) if new.as_f64() == old.as_f64() => input.clone(),
        (Value::Array(all), _) => {
            all.iter().enumerate().map(|(at, it)| settled(it, &input[at])).collect()
        }
        (Value::Object(all), _) => {
            let fields = all.iter().map(|(key, it)| (key.clone(), settled(it, &input[key])));
            fields.filter(|(_, it)| !it.is_null()).collect()
        }
        _ => result.clone(),
    }
}
