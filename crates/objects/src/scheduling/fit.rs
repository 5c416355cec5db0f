//! Whether a DaemonSet's controller gives a Node a Pod: by name, selector, required affinity and taints.

use serde_json::{Map, Value};

use super::items;
use crate::node::{CachedNode, Taint};

/// The fields of a Pod's spec that decide it; `None` if it has none.
pub(super) fn selection(spec: &Value) -> Option<Value> {
    let required =
        &spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
    let fields = [
        ("name", &spec["nodeName"]),
        ("labels", &spec["nodeSelector"]),
        ("terms", &required["nodeSelectorTerms"]),
        ("tolerations", &spec["tolerations"]),
    ];
    let set = fields.into_iter().filter(|(_, value)| match value {
        Value::Array(list) => !list.is_empty(),
        Value::Object(map) => !map.is_empty(),
        other => !text(other).is_empty(),
    });
    let set: Map<_, _> = set.map(|(name, value)| (name.to_owned(), value.clone())).collect();
    (!set.is_empty()).then(|| set.into())
}

pub(super) fn fits(selection: &Value, node: &CachedNode) -> bool {
    let mut labels = selection["labels"].as_object().into_iter().flatten();
    let (terms, tolerations) = (items(&selection["terms"]), items(&selection["tolerations"]));
    selection["name"].as_str().is_none_or(|name| name == node.name)
        && labels.all(|(key, value)| node.labels.get(key) == value.as_str())
        && (terms.is_empty() || terms.iter().any(|term| matches(term, node)))
        && node.taints.iter().all(|taint| tolerations.iter().any(|it| tolerates(it, taint)))
}

/// An empty term matches no Node. The only field that a term can name is the Node's name.
fn matches(term: &Value, node: &CachedNode) -> bool {
    let (labels, fields) = (items(&term["matchExpressions"]), items(&term["matchFields"]));
    labels.len() + fields.len() > 0
        && labels.iter().all(|it| holds(it, node.labels.get(text(&it["key"]))))
        && fields.iter().all(|it| holds(it, Some(&node.name)))
}

fn holds(requirement: &Value, found: Option<&str>) -> bool {
    let values = &requirement["values"];
    let among = found.is_some_and(|found| items(values).iter().any(|it| it == found));
    let order = || Some(found?.parse::<i64>().ok()?.cmp(&text(&values[0]).parse().ok()?));
    match text(&requirement["operator"]) {
        "In" => among,
        "NotIn" => !among,
        "Exists" => found.is_some(),
        "DoesNotExist" => found.is_none(),
        "Gt" => order().is_some_and(|it| it.is_gt()),
        "Lt" => order().is_some_and(|it| it.is_lt()),
        _ => false,
    }
}

pub(super) fn tolerates(toleration: &Value, taint: &Taint) -> bool {
    ["", &taint.effect].contains(&text(&toleration["effect"]))
        && ["", &taint.key].contains(&text(&toleration["key"]))
        && (toleration["operator"] == "Exists" || text(&toleration["value"]) == taint.value)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
