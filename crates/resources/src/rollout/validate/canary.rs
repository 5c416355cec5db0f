//! Validates `patchPodTemplateMetadata`, for the canary style.

use serde_json::Value;

use super::view::View;
use crate::finding::Finding;
use crate::label;

pub(super) const PATCH: &str = "spec.strategy.canary.patchPodTemplateMetadata";

pub(super) fn check(view: &View<'_>, workload: Option<&Value>, out: &mut Vec<Finding>) {
    let entries = |key: &str| view.at(&format!("{PATCH}.{key}")).and_then(Value::as_object);
    for key in entries("annotations").into_iter().flat_map(|all| all.keys()) {
        if let Err(why) = label::key(&key.to_ascii_lowercase()) {
            out.push(Finding::error(format!("{PATCH}.annotations.{key}"), why));
        }
    }
    let selector = workload.map_or(&Value::Null, |workload| &workload["spec"]["selector"]);
    for (key, value) in entries("labels").into_iter().flatten() {
        // The schema check reports other types.
        let Some(value) = value.as_str() else { continue };
        let words = match label::key(key).and(label::value(value)) {
            Err(why) => why,
            Ok(_) if key == "pod-template-hash" => "is set by Kubernetes; use another label".into(),
            Ok(_) if !keeps_selecting(selector, key, value) => {
                "is used by the workload's selector, which the canary Deployment shares; use \
                 another label"
                    .to_owned()
            }
            Ok(_) => continue,
        };
        out.push(Finding::error(format!("{PATCH}.labels.{key}"), words));
    }
}

/// Whether a selector still selects its Pods once they have this label.
fn keeps_selecting(selector: &Value, key: &str, value: &str) -> bool {
    let expressions = selector["matchExpressions"].as_array().into_iter().flatten();
    let holds = |expression: &Value| {
        let listed = expression["values"].as_array().is_some_and(|all| all.contains(&value.into()));
        match expression["operator"].as_str() {
            Some("In") => listed,
            Some("NotIn") => !listed,
            operator => operator == Some("Exists"),
        }
    };
    selector["matchLabels"].get(key).is_none_or(|selected| selected == value)
        && expressions.filter(|expression| expression["key"] == key).all(holds)
}
