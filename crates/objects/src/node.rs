//! Cached Nodes: their labels, taints and health.

use engine::world::NodeState;
use jiff::Timestamp;
use serde::Deserialize;

use crate::json::null_is_empty;
use crate::labels::Labels;
use crate::source::{Source, Watched};

/// Autoscalers mark a Node that they drain with these instead of cordoning it.
const DRAIN_TAINTS: [&str; 2] = ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted"];

/// A Node.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Raw")]
pub struct CachedNode {
    pub name: String,
    pub labels: Labels,
    /// Those that keep Pods off it, except the ones that come and go with its state.
    pub(crate) taints: Vec<Taint>,
    pub state: NodeState,
    /// Since when it is Ready.
    pub ready_since: Option<Timestamp>,
    /// Whether it is only remembered for its last Pods.
    pub deleted: bool,
    resource_version: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Taint {
    pub key: String,
    pub value: String,
    pub(crate) effect: String,
}

impl CachedNode {
    /// The API endpoint to list and watch.
    pub const SOURCE: Source = Source::of("nodes", &["/api/v1"]);
}

impl Watched for CachedNode {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Raw {
    metadata: RawMeta,
    spec: RawSpec,
    status: RawStatus,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawMeta {
    name: String,
    labels: Labels,
    resource_version: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RawSpec {
    unschedulable: bool,
    #[serde(deserialize_with = "null_is_empty")]
    taints: Vec<Taint>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RawStatus {
    #[serde(deserialize_with = "null_is_empty")]
    conditions: Vec<RawCondition>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawCondition {
    #[serde(rename = "type")]
    kind: String,
    status: String,
    last_transition_time: Option<Timestamp>,
}

impl From<Raw> for CachedNode {
    fn from(Raw { metadata, mut spec, status }: Raw) -> Self {
        let drains = |taint: &Taint| DRAIN_TAINTS.contains(&taint.key.as_str());
        let ready = status.conditions.iter().find(|it| it.kind == "Ready");
        let state = match ready.map(|it| it.status.as_str()) {
            Some("Unknown") => NodeState::Unreachable,
            Some("False") => NodeState::NotReady,
            _ if spec.unschedulable || spec.taints.iter().any(drains) => NodeState::Cordoned,
            _ => NodeState::Healthy,
        };
        spec.taints.retain(|it| {
            it.effect != "PreferNoSchedule"
                && !it.key.starts_with("node.kubernetes.io/")
                && !drains(it)
        });
        Self {
            name: metadata.name,
            labels: metadata.labels,
            taints: spec.taints,
            state,
            ready_since: ready.filter(|_| !state.is_down()).and_then(|it| it.last_transition_time),
            deleted: false,
            resource_version: metadata.resource_version,
        }
    }
}
