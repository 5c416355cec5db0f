//! The parts of a Pod template that tools merge one by one.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

/// The merge keys of the lists in a Pod template. Ports and mounts have a name too, so that comes last.
const MERGE_KEYS: [&str; 6] =
    ["containerPort", "mountPath", "devicePath", "topologyKey", "ip", "name"];

/// The field that tells these items apart, if there is one.
pub(super) fn merge_key(items: &[Value]) -> Option<&'static str> {
    let key = MERGE_KEYS.into_iter().find(|key| items.iter().all(|item| !item[*key].is_null()))?;
    let distinct: BTreeSet<String> = items.iter().map(|item| item[key].to_string()).collect();
    (!items.is_empty() && distinct.len() == items.len()).then_some(key)
}

/// The parts of a value by their step in a path: `.image`, `[main]`. `None` if it is only replaced whole.
pub(super) fn parts(value: &Value) -> Option<BTreeMap<String, &Value>> {
    if let Some(fields) = value.as_object() {
        return Some(fields.iter().map(|(name, field)| (format!(".{name}"), field)).collect());
    }
    let items = value.as_array()?;
    let key = merge_key(items)?;
    let step = |item: &Value| format!("[{}]", item[key].to_string().trim_matches('"'));
    Some(items.iter().map(|item| (step(item), item)).collect())
}

/// Whether a value says nothing.
pub(super) fn is_blank(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
        other => other.is_null(),
    }
}
