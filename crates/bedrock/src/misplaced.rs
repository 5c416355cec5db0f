//! Remedies for what the format can express, but in another place than it was written.

use serde_json::Value;

use super::merge::DIRECTIVE;
use super::schema::pod_schema;
use super::suggest::fold;

/// The remedy for an unknown key of the map that `schema` describes.
pub(crate) fn key(key: &str, schema: &Value) -> Option<String> {
    if key == DIRECTIVE {
        return Some(
            "Remove it. This list is replaced as a whole, by the entries written here.".into(),
        );
    }
    if key.starts_with('$') {
        return Some(
            "Remove it. A pod_spec takes null, \"$patch: delete\" and \"$patch: replace\".".into(),
        );
    }
    let has = |key: &str| schema["properties"].get(key).is_some();
    let (is_container, is_pod) = (has("readiness_probe"), has("initContainers"));
    if !(is_container || is_pod || has("pod_spec")) || field(key, schema).is_some() {
        return None;
    }
    let pod = pod_schema();
    let of_container =
        field(key, &pod["properties"]["containers"]["items"]).filter(|it| *it != "name");
    // A Pod has resources too, but people mean those of a container.
    let of_pod = field(key, pod).filter(|it| !is_container && *it != "resources");
    let place = if is_pod { "in a container" } else { "under \"pod_spec\"" };
    match (of_pod, of_container) {
        (Some(field), _) => Some(format!("Write it {place}, as {field:?}.")),
        (None, Some(field)) => {
            Some(format!("Write it {place}, as \"containers: [{{name: NAME, {field}: …}}]\"."))
        }
        (None, None) => None,
    }
}

/// The remedy for a value that `key` does not take.
pub(crate) fn value(key: &str, value: &Value) -> Option<String> {
    let remedy = match key {
        "replicas" if value.is_object() => {
            "Write one number, and the others as \"cluster_overrides: {CLUSTER: {replicas: N}}\"."
        }
        DIRECTIVE if value == "delete" => "To delete a map, write null in its place.",
        _ => return crate::check::percentage_remedy(key, value),
    };
    Some(remedy.to_owned())
}

/// The field that `key` spells in any style.
fn field<'a>(key: &str, schema: &'a Value) -> Option<&'a str> {
    let key = fold(key);
    schema["properties"].as_object()?.keys().map(String::as_str).find(|it| fold(it) == key)
}
