//! How Istio joins a delegate's rules with the rule that delegates to it.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::condition::Condition::{self, Regex};
use super::{HTTP, namespace};
use crate::traffic::{items, text};

/// What a delegating rule hands down. The delegate's own `rewrite` and `headers` replace these.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(in crate::traffic) struct Parent {
    pub(super) matches: Vec<Value>,
    pub(super) rewrite: Value,
    pub(super) headers: Value,
}

/// The rules of `root` that delegate to the VirtualService of this name in its namespace.
pub(in crate::traffic) fn parents(root: &Value, name: &str) -> Vec<Parent> {
    let delegates = |rule: &&Value| {
        let (there, here) = (text(&rule["delegate"]["namespace"]), namespace(root));
        rule["delegate"]["name"] == name && (there.is_empty() || here.is_empty() || there == here)
    };
    let parent = |rule: &Value| Parent {
        matches: items(&rule["match"]).to_vec(),
        rewrite: rule["rewrite"].clone(),
        headers: rule["headers"].clone(),
    };
    items(&root["spec"][HTTP]).iter().filter(delegates).map(parent).collect()
}

impl Parent {
    /// Each of the rule's matches with each of the parent's that it narrows, in Istio's order. `Null` stands for
    /// none. Istio silently drops a rule with a match that narrows none.
    pub(super) fn pairs<'a>(&'a self, rule: &'a Value) -> Vec<(&'a Value, &'a Value)> {
        static NONE: [Value; 1] = [Value::Null];
        let or_none = |all: &'a [Value]| if all.is_empty() { &NONE[..] } else { all };
        let mut pairs = Vec::new();
        for own in or_none(items(&rule["match"])) {
            let before = pairs.len();
            let outer = or_none(&self.matches).iter().filter(|outer| narrows(own, outer));
            pairs.extend(outer.map(|outer| (own, outer)));
            if pairs.len() == before {
                return Vec::new();
            }
        }
        pairs
    }
}

/// Whether Istio accepts a delegate's match under one of its parent's.
pub(super) fn narrows(own: &Value, outer: &Value) -> bool {
    let is_within =
        |own: &Value, outer: &Value| match (Condition::read(own), Condition::read(outer)) {
            (None, _) | (_, None) => true,
            (Some(Regex(_)), _) | (_, Some(Regex(_))) => false,
            (Some(own), Some(outer)) => !outer.value().is_empty() && own.implies(outer, false),
        };
    let entries = |map: &'static str| {
        let all = own[map].as_object().into_iter().flatten();
        all.map(move |(name, own)| (own, &outer[map][name]))
    };
    let agrees = |own: &Value, outer: &Value| outer.is_null() || own == outer;
    let texts = ["uri", "scheme", "method", "authority"].map(|it| (&own[it], &outer[it]));
    let maps = ["headers", "withoutHeaders", "queryParams"].into_iter().flat_map(entries);
    let gateways = items(&outer["gateways"]);
    own.is_null()
        || outer.is_null()
        || (maps.chain(texts).all(|(own, outer)| is_within(own, outer))
            && (own["ignoreUriCase"] == true) == (outer["ignoreUriCase"] == true)
            && (own["port"].is_null() || agrees(&own["port"], &outer["port"]))
            && agrees(&own["sourceNamespace"], &outer["sourceNamespace"])
            && entries("sourceLabels").all(|(own, outer)| agrees(own, outer))
            && items(&own["gateways"])
                .iter()
                .all(|it| gateways.is_empty() || gateways.contains(it)))
}
