//! The rule that Istio makes of a delegate's rule and the rule that delegates.

use serde_json::Value;

use super::{fields, items, text, without};

const STRINGS: [&str; 4] = ["uri", "scheme", "method", "authority"];
const STRING_MAPS: [&str; 3] = ["headers", "withoutHeaders", "queryParams"];

/// A field of the delegate replaces the root's whole. `None` if Istio drops the rule, which it does silently when
/// one of its matches lies within none of the root's.
pub(super) fn merged(root: &Value, rule: &Value) -> Option<Value> {
    let mut merged = overlaid(&without(root, &["delegate"]), rule);
    let matches = match (items(&root["match"]), items(&rule["match"])) {
        (only, []) | ([], only) => only.to_vec(),
        (outer, inner) => {
            let mut all = Vec::new();
            for inner in inner {
                let mut around = outer.iter().filter(|it| lies_within(inner, it)).peekable();
                around.peek()?;
                all.extend(around.map(|outer| joined(outer, inner)));
            }
            all
        }
    };
    merged["match"] = matches.into();
    Some(merged)
}

fn joined(outer: &Value, inner: &Value) -> Value {
    let mut both = overlaid(outer, inner);
    for map in STRING_MAPS.into_iter().chain(["sourceLabels"]) {
        both[map] = overlaid(&outer[map], &inner[map]);
    }
    both
}

pub(super) fn overlaid(below: &Value, above: &Value) -> Value {
    fields(below).chain(fields(above)).map(|(key, it)| (key.clone(), it.clone())).collect()
}

fn lies_within(inner: &Value, outer: &Value) -> bool {
    let keeps = |inner: &Value, outer: &Value| outer.is_null() || inner == outer;
    let gateways = items(&outer["gateways"]);
    STRINGS.iter().all(|it| narrows(&inner[it], &outer[it]))
        && STRING_MAPS
            .iter()
            .all(|map| fields(&inner[map]).all(|(name, it)| narrows(it, &outer[map][name])))
        && (inner["ignoreUriCase"] == true) == (outer["ignoreUriCase"] == true)
        && (inner["port"].is_null() || keeps(&inner["port"], &outer["port"]))
        && keeps(&inner["sourceNamespace"], &outer["sourceNamespace"])
        && fields(&inner["sourceLabels"]).all(|(key, it)| keeps(it, &outer["sourceLabels"][key]))
        && (gateways.is_empty() || items(&inner["gateways"]).iter().all(|it| gateways.contains(it)))
}

/// A pattern on either side never does, not even an equal one.
fn narrows(inner: &Value, outer: &Value) -> bool {
    if inner.is_null() || outer.is_null() {
        return true;
    }
    match outer["prefix"].as_str() {
        Some(prefix) => ["exact", "prefix"].iter().any(|it| text(&inner[it]).starts_with(prefix)),
        None => outer["exact"].is_string() && inner == outer,
    }
}
