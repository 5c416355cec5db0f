//! Cached PodDisruptionBudgets: their selectors and allowed disruptions.

use std::collections::{BTreeMap, BTreeSet};

use engine::world::{Budget, BudgetLimit};
use resources::replicas::IntOrString;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::meta::Meta;
use crate::json::null_is_empty;
use crate::source::{Source, Watched};

/// A PodDisruptionBudget.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(from = "Raw")]
pub struct CachedBudget {
    /// Metadata.
    pub meta: Meta,
    /// `spec.selector`; absent selects nothing, an empty one everything in the namespace.
    pub selector: Option<Selector>,
    /// The budget as the engine sees it.
    pub budget: Budget,
    /// `status.disruptedPods`: the evicted Pods that its controller has not seen terminating yet.
    pub disrupted: BTreeSet<String>,
}

impl CachedBudget {
    /// The API endpoint to list and watch.
    pub const SOURCE: Source = Source::of("poddisruptionbudgets", &["/apis/policy/v1"]);
}

impl Watched for CachedBudget {
    fn resource_version(&self) -> &str {
        &self.meta.resource_version
    }
}

/// A label selector.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Selector {
    #[serde(deserialize_with = "null_is_empty")]
    match_labels: BTreeMap<String, String>,
    #[serde(deserialize_with = "null_is_empty")]
    match_expressions: Vec<Expression>,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
struct Expression {
    key: String,
    operator: String,
    #[serde(deserialize_with = "null_is_empty")]
    values: Vec<String>,
}

impl Selector {
    /// Whether it selects Pods with these labels (a JSON object, or null for none).
    pub fn matches(&self, labels: &Value) -> bool {
        let value = |key: &str| labels.get(key).and_then(Value::as_str);
        self.match_labels.iter().all(|(key, wanted)| value(key) == Some(wanted))
            && self.match_expressions.iter().all(|expression| {
                let found = value(&expression.key);
                let among =
                    || found.is_some_and(|found| expression.values.iter().any(|one| one == found));
                match expression.operator.as_str() {
                    "In" => among(),
                    // As in Kubernetes, a label that is not there is not among any values.
                    "NotIn" => !among(),
                    "Exists" => found.is_some(),
                    "DoesNotExist" => found.is_none(),
                    _ => false,
                }
            })
    }
}

impl CachedBudget {
    /// Whether it selects Pods with these labels.
    pub fn selects(&self, labels: &Value) -> bool {
        self.selector.as_ref().is_some_and(|selector| selector.matches(labels))
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Raw {
    metadata: Meta,
    spec: RawSpec,
    status: RawStatus,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawSpec {
    selector: Option<Selector>,
    min_available: Option<Value>,
    max_unavailable: Option<Value>,
    unhealthy_pod_eviction_policy: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawStatus {
    observed_generation: i64,
    disruptions_allowed: i64,
    current_healthy: i64,
    desired_healthy: i64,
    expected_pods: i64,
    #[serde(deserialize_with = "null_is_empty")]
    disrupted_pods: BTreeMap<String, IgnoredAny>,
    #[serde(deserialize_with = "null_is_empty")]
    conditions: Vec<RawCondition>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RawCondition {
    #[serde(rename = "type")]
    kind: String,
    status: String,
    reason: String,
    message: String,
}

impl From<Raw> for CachedBudget {
    fn from(raw: Raw) -> Self {
        let Raw { metadata, spec, status } = raw;
        let count = |number: i64| u32::try_from(number.max(0)).unwrap_or(u32::MAX);
        let sync_failed = status.conditions.iter().find(|condition| {
            condition.kind == "DisruptionAllowed"
                && condition.status == "False"
                && condition.reason == "SyncFailed"
        });
        let read = |limit: Option<Value>| IntOrString(limit?).read().ok();
        let limit = match (read(spec.max_unavailable), read(spec.min_available)) {
            (Some(limit), _) => BudgetLimit::MaxUnavailable(limit),
            (None, Some(limit)) => BudgetLimit::MinAvailable(limit),
            (None, None) => BudgetLimit::Unset,
        };
        let budget = Budget {
            name: metadata.name.clone(),
            limit,
            observed: status.observed_generation >= metadata.generation
                && status.observed_generation > 0,
            allowed: count(status.disruptions_allowed),
            current_healthy: count(status.current_healthy),
            desired_healthy: count(status.desired_healthy),
            expected: count(status.expected_pods),
            always_allow_unhealthy: spec.unhealthy_pod_eviction_policy == "AlwaysAllow",
            sync_failed: sync_failed.map(|condition| condition.message.clone()),
        };
        let disrupted = status.disrupted_pods.into_keys().collect();
        Self { meta: metadata, selector: spec.selector, budget, disrupted }
    }
}
