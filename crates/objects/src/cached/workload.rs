//! Cached workloads of every kind: metadata, the spec as text, and the status counts.

use serde::Deserialize;
use serde_json::{Value, json};

use super::meta::Meta;
use super::spec::Spec;
use crate::source::Watched;

/// A workload.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct CachedWorkload {
    /// The version that the spec is in. Lists of built-in kinds leave it out.
    #[serde(rename = "apiVersion")]
    pub api_version: String,
    /// Metadata.
    #[serde(rename = "metadata")]
    pub meta: Meta,
    /// `spec`.
    pub spec: Spec,
    /// The fields of `status` that we rely on.
    pub status: WorkloadStatus,
}

/// The status fields that we use. Those that a kind lacks are zero or empty.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct WorkloadStatus {
    /// The generation that the status describes.
    pub observed_generation: i64,
    /// Pods, of all revisions.
    pub replicas: u32,
    /// Pods of the current template.
    pub updated_replicas: u32,
    /// Ready Pods, of all revisions.
    pub ready_replicas: u32,
    /// Ready Pods of a DaemonSet.
    pub number_ready: u32,
    /// The revision of the template.
    pub update_revision: String,
    /// The previous revision, until all Pods are updated.
    pub current_revision: String,
    /// What `v1alpha1` of an Advanced DaemonSet calls `updateRevision`.
    pub daemon_set_hash: String,
    /// Nodes that ought to have a Pod.
    pub desired_number_scheduled: u32,
    /// Nodes that have one.
    pub current_number_scheduled: u32,
    /// Nodes that have one and ought not to.
    pub number_misscheduled: u32,
    /// Nodes whose Pod is of the template.
    pub updated_number_scheduled: u32,
}

impl Watched for CachedWorkload {
    fn resource_version(&self) -> &str {
        &self.meta.resource_version
    }
}

impl CachedWorkload {
    /// The cached fields as a JSON object, for comparison with the desired state.
    pub fn live(&self) -> Value {
        let mut live = self.spec.live(&self.meta);
        live["apiVersion"] = json!(self.api_version);
        // DaemonSets have no replica count in their spec.
        let scheduled = self.status.desired_number_scheduled;
        live["status"] = json!({"desiredNumberScheduled": scheduled});
        live
    }
}
