//! Versions, launches and their plans.

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::{
    ClusterObject, FreezeView, Moment, PastRollback, PlanWarning, PlannedRepeat, ReleaseView,
    StateReason,
};

/// The commit that a version was built from.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GitSource {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The output of `git rev-list --count HEAD`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit_count: Option<u32>,
    /// The remote's URL. Credentials in it are dropped.
    #[serde(default, deserialize_with = "origin", skip_serializing_if = "Option::is_none")]
    pub origin: Option<String>,
}

/// Drops credentials on reading, because earlier versions of Sluice stored some.
pub(super) fn origin<'a, D: Deserializer<'a>>(from: D) -> Result<Option<String>, D::Error> {
    Ok(Option::<String>::deserialize(from)?.map(|it| bedrock::without_credentials(it.trim())))
}

/// A build, as CI reports it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct VersionRequest {
    pub service: String,
    /// A valid label value; by default `custom-` and a hash of the content.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The text of `bedrock.yaml`.
    pub bedrock: String,
    /// An image reference for each name under `images` that the service uses.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub images: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub git: Option<GitSource>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
}

/// One build of a service. It never changes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VersionView {
    pub service: String,
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    pub images: BTreeMap<String, String>,
    pub git: GitSource,
    pub created: Moment,
    pub created_by: String,
    /// Where it runs or ran.
    pub stages: Vec<VersionStage>,
    /// Left out of lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bedrock: Option<String>,
}

/// The last launch of a version in a stage.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VersionStage {
    pub stage: String,
    pub release: String,
    pub since: Moment,
    /// Whether a cluster of the stage has it now.
    pub runs: bool,
    /// Whether it has succeeded there, and was not rolled back since.
    #[serde(default)]
    pub succeeded: bool,
    /// Its last rollback there, unless it has succeeded since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rolled_back: Option<PastRollback>,
}

/// A launch, or with `validateOnly` a request for its plan.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LaunchRequest {
    pub service: String,
    pub stage: String,
    /// A known version, or the name for the one in `bedrock`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The text of `bedrock.yaml`, for a new version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bedrock: Option<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub images: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub git: Option<GitSource>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Only these clusters of the stage.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clusters: Vec<String>,
    /// Replaces the phases of `bedrock.yaml`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub phases: Vec<u8>,
    /// Ends unfinished releases that are in the way.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub supersede: bool,
    /// Starts the first phase in spite of the freezes in the plan. It needs a note.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pass_freeze: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub validate_only: bool,
    /// The hash of the plan. Required unless `validateOnly` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plan: Option<String>,
}

/// What a launch would do.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LaunchPlan {
    pub hash: String,
    pub as_of: Moment,
    pub service: String,
    pub stage: String,
    pub production: bool,
    /// The service's namespace, if it names one. Otherwise it runs in each cluster's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    pub version: String,
    pub phases: Vec<u8>,
    /// The estimated duration, without the time spent waiting for people.
    pub seconds: u32,
    /// Left out if it has no checks and does nothing by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy: Option<super::ReleasePolicy>,
    /// The checks that cannot run as usual, in a sentence for each phase and cause.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub check_notes: Vec<String>,
    pub in_the_way: Vec<ReleaseView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollback: Option<PlannedRollback>,
    pub targets: Vec<PlannedTarget>,
    pub changes: Vec<PlannedChange>,
    /// What goes on running in clusters that this version no longer names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept: Vec<KeptWorkload>,
    /// The freezes in force. They hold the launch, unless it has `passFreeze`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub freezes: Vec<FreezeView>,
    /// Present if the launch would make no release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repeat: Option<PlannedRepeat>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<PlanWarning>,
}

/// A workload that is left as it is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KeptWorkload {
    pub cluster: String,
    pub name: String,
    /// Unknown until the cluster has answered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

impl fmt::Display for KeptWorkload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} keeps {}", self.cluster, self.version.as_deref().unwrap_or("what it runs"))
    }
}

/// What it would take to roll back once every Pod has moved.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PlannedRollback {
    pub to_version: String,
    pub pods: u32,
    pub seconds: u32,
}

/// A launch in one cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PlannedTarget {
    pub cluster: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    pub replicas: u32,
    /// How many Pods can move together.
    pub at_once: u32,
    pub seconds: u32,
    pub goes_first: bool,
    /// Its Pods have the version already, so none moves.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already_runs: bool,
    /// What would stand in the way.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<StateReason>,
}

/// A field that a launch changes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PlannedChange {
    pub clusters: Vec<String>,
    pub object: ClusterObject,
    /// A JSON pointer. It is empty, and there are no values, if the object is created.
    pub path: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<Value>,
}
