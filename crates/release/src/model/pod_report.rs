//! Why a Pod is in trouble: its Events and the end of its log.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Link, Moment};

/// Which log to read.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct PodQuery {
    /// By default the one in trouble.
    pub container: Option<String>,
}

/// What a cluster said about a Pod when it was asked. All texts are the workload's own.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodReport {
    pub cluster: String,
    pub namespace: String,
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    pub read_at: Moment,
    /// Init containers first.
    pub containers: Vec<ContainerSummary>,
    /// The container that `logs` are from.
    pub container: String,
    /// Its present run, and then the one before if it was restarted.
    pub logs: Vec<ContainerLog>,
    /// The latest, newest first.
    pub events: Vec<PodEvent>,
    /// The command that shows the whole log.
    pub command: String,
    pub links: Vec<Link>,
    /// What could not be read, and why, in whole sentences.
    pub lacks: Vec<String>,
}

/// A container of a Pod.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ContainerSummary {
    pub name: String,
    pub image: String,
    /// `Ready`, `Running`, `Waiting`, or the kubelet's reason, such as `CrashLoopBackOff`.
    pub state: String,
    pub restarts: u32,
}

/// The last lines of one run of a container.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ContainerLog {
    /// Whether it is the run before the last restart.
    pub previous: bool,
    /// Without colours and control characters.
    pub text: String,
    /// Whether there may be more than this.
    pub truncated: bool,
}

/// A Kubernetes Event about a Pod.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PodEvent {
    pub warning: bool,
    pub reason: String,
    pub message: String,
    pub count: u32,
    /// When it last occurred.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last: Option<Moment>,
}
