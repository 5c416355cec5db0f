//! The annotation that says what Sluice has changed in an HTTPRoute or GRPCRoute.
//!
//! It has an entry for each stable Service, because the Rollouts of several may share a route.

use std::collections::BTreeMap;

use resources::rollout::traffic::{HeaderChanges, RequestMatch};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::traffic::{remove, text};

const ANNOTATION: &str = "sluice.dev/canary-routes";

/// The changes for one Service.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Record {
    /// The Service of the new Pods, unless it is `SERVICE-canary`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) preview: Option<String>,
    /// The step whose matches apply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) step: Option<u32>,
    /// That step's rules, with which another Service's Rollout can make these changes again.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) matches: Vec<RequestMatch>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) header_changes: Option<HeaderChanges>,
    /// The identities of the added rules that lead to the canary Service.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) added: Vec<String>,
    /// Those of the other added rules.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) shields: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) weights: Vec<Weights>,
}

/// The weights of the user's backends in one rule.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Weights {
    /// The rule's identity.
    pub(super) rule: String,
    /// As the user had them.
    pub(super) own: Vec<Option<u64>>,
    /// As Sluice wrote them, with each canary backend counted for its stable one.
    pub(super) scaled: Vec<u64>,
    /// As Sluice wrote them, without the canary backends. Left out for a single backend.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) kept: Vec<u64>,
}

/// The records by stable Service. An unreadable annotation has none.
pub(super) fn all(route: &Value) -> BTreeMap<String, Record> {
    serde_json::from_str(text(&route["metadata"]["annotations"][ANNOTATION])).unwrap_or_default()
}

/// Replaces or removes one Service's record.
pub(super) fn store(route: &mut Value, service: &str, record: Option<Record>) {
    let mut all = all(route);
    all.remove(service);
    all.extend(record.map(|record| (service.to_owned(), record)));
    let metadata = &mut route["metadata"];
    if !all.is_empty() {
        metadata["annotations"][ANNOTATION] = json!(json!(all).to_string());
    } else if metadata["annotations"][ANNOTATION].is_string() {
        remove(&mut metadata["annotations"], ANNOTATION);
        if metadata["annotations"] == json!({}) {
            remove(metadata, "annotations");
        }
    }
}
