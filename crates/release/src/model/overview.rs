//! What runs where.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Moment, ReleaseState, ReleaseView, StateReason};

/// Every service in every stage, those in trouble first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Overview {
    /// The 20 most urgent; `counts` has the total.
    pub needs_you: Vec<ReleaseView>,
    /// The same for services that need a person outside any unfinished release.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub troubled: Vec<TroubledService>,
    pub counts: OverviewCounts,
    pub stages: Vec<StageView>,
    pub services: Vec<OverviewRow>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_page_token: Option<String>,
}

/// A service that is down in a stage, is stuck there, or was left with two versions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TroubledService {
    pub service: String,
    pub stage: String,
    pub production: bool,
    /// The release that last wrote it, which has its Pods and the way back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    /// The worst first. `state` and `reason` are about that one.
    pub clusters: Vec<String>,
    pub state: ReleaseState,
    pub reason: StateReason,
}

/// How many releases and services need a person, and how many services each other filter shows.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OverviewCounts {
    pub all: u32,
    pub needs_you: u32,
    /// How many more need a person, outside `q`, `service`, `stage` and `cluster`.
    #[serde(default)]
    pub hidden: u32,
    #[serde(default)]
    pub failing: u32,
    pub moving: u32,
    pub held: u32,
    pub silent: u32,
    pub behind: u32,
}

/// A stage and its clusters.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StageView {
    pub name: String,
    pub production: bool,
    pub clusters: Vec<String>,
}

/// A service in the overview.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OverviewRow {
    pub name: String,
    /// One for each of the overview's `stages`; `{}` where the service doesn't run.
    pub cells: Vec<OverviewCell>,
}

/// A service in a stage.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OverviewCell {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The version that a cancellation has left running beside `version`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub beside: Option<String>,
    /// The Pods in the clusters that the filter names, if it names any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<ReleaseState>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The worst cluster whose state differs from the cell's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub also: Option<OtherCluster>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Moment>,
    /// The stage before has a newer version.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub behind: bool,
    /// A letter for each cluster of the stage: `.` as it should be, `-` not there, otherwise the
    /// first letter of its state. New Pods that don't come up count as blocked.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub clusters: String,
}

impl OverviewCell {
    /// Whether it has failed or is blocked in some cluster.
    pub fn is_failing(&self) -> bool {
        self.clusters.contains(['f', 'b'])
    }
}

/// A cluster that stands out in a cell.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OtherCluster {
    pub cluster: String,
    pub state: ReleaseState,
    pub label: String,
}

/// A service in one cluster of a stage, whoever created it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkloadView {
    pub service: String,
    pub stage: String,
    pub cluster: String,
    pub kind: String,
    pub namespace: String,
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    pub replicas: u32,
    pub ready: u32,
    pub state: ReleaseState,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<StateReason>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_seen: Option<Moment>,
}

/// A service, with the stages and clusters that its newest version names or where it still runs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ServiceView {
    pub name: String,
    pub stages: Vec<StageView>,
}

/// A cluster that the server knows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterView {
    pub name: String,
    pub namespace: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dc: Option<String>,
    /// Other names for the same API server and namespace.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub aliases: Vec<String>,
    pub answers: bool,
    /// Whether Sluice's resources are installed, none has been left without a status, and the
    /// operator's Lease is not known to have lapsed.
    pub has_operator: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_seen: Option<Moment>,
    /// Why it doesn't answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}
