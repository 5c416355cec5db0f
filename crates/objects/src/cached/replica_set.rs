//! Cached ReplicaSets of Deployments, with a fingerprint in place of the template.

use engine::world::CreateFailure;
use resources::rollout::names::POD_TEMPLATE_HASH;
use serde::Deserialize;
use serde_json::Value;

use super::event::{FAILED_CREATE, one_line};
use super::meta::Meta;
use crate::scheduling::Scheduling;
use crate::source::{Source, Watched};
use crate::template::fingerprint;

/// A ReplicaSet.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(from = "Raw")]
pub struct CachedReplicaSet {
    /// Metadata.
    pub meta: Meta,
    /// `spec.replicas`.
    pub size: u32,
    /// `spec.minReadySeconds`.
    pub min_ready: u32,
    /// The [`fingerprint`] of its Pod template.
    pub template: String,
    /// What that template asks of the scheduler.
    pub scheduling: Scheduling,
    /// `status.observedGeneration`.
    pub observed_generation: i64,
    /// `status.replicas`.
    pub pods: u32,
    /// `status.readyReplicas`.
    pub ready: u32,
    /// `status.availableReplicas`.
    pub available: u32,
    /// Why it cannot create Pods.
    pub create_failure: Option<CreateFailure>,
}

/// Reads the condition `ReplicaFailure` of a ReplicaSet or Deployment.
pub fn replica_failure(conditions: &Value) -> Option<CreateFailure> {
    let failure = conditions.as_array()?.iter().find(|it| {
        it["type"] == "ReplicaFailure" && it["status"] == "True" && it["reason"] == FAILED_CREATE
    })?;
    Some(CreateFailure {
        message: one_line(failure["message"].as_str()?),
        since: failure["lastTransitionTime"].as_str().and_then(|at| at.parse().ok()),
    })
}

impl CachedReplicaSet {
    /// The API endpoint to list and watch.
    pub const SOURCE: Source = Source::of("replicasets", &["/apis/apps/v1"]);
}

impl Watched for CachedReplicaSet {
    fn resource_version(&self) -> &str {
        &self.meta.resource_version
    }
}

impl From<Raw> for CachedReplicaSet {
    fn from(raw: Raw) -> Self {
        let Raw { metadata, spec, status } = raw;
        Self {
            meta: metadata,
            size: spec.replicas.unwrap_or(1),
            min_ready: spec.min_ready_seconds,
            template: fingerprint(&spec.template),
            scheduling: Scheduling::of(&spec.template),
            observed_generation: status.observed_generation,
            pods: status.replicas,
            ready: status.ready_replicas,
            available: status.available_replicas,
            create_failure: replica_failure(&status.conditions),
        }
    }
}

impl CachedReplicaSet {
    /// Its API path.
    pub fn path(&self) -> String {
        format!("/apis/apps/v1/namespaces/{}/replicasets/{}", self.meta.namespace, self.meta.name)
    }

    /// Whether its status describes its spec.
    pub fn is_observed(&self) -> bool {
        self.observed_generation >= self.meta.generation
    }

    /// The label `pod-template-hash`; empty where it has none.
    pub fn hash(&self) -> &str {
        self.meta.labels.get(POD_TEMPLATE_HASH).map_or("", String::as_str)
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
    min_ready_seconds: u32,
    replicas: Option<u32>,
    template: Value,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawStatus {
    observed_generation: i64,
    replicas: u32,
    ready_replicas: u32,
    available_replicas: u32,
    conditions: Value,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn equivalent_templates_have_the_same_fingerprint() {
        #[expect(clippy::needless_pass_by_value, reason = "its callers read better")]
        fn check(one: Value, other: Value, same: bool) {
            assert_eq!(fingerprint(&one) == fingerprint(&other), same, "{one} {other}");
        }
        let with = |resources: Value| json!({"spec": {"containers": [{"resources": resources}]}});
        check(
            with(json!({"limits": {"cpu": "1", "memory": "1Gi"}})),
            with(json!({"limits": {"cpu": "1000m", "memory": "1073741824"}})),
            true,
        );
        check(
            with(json!({"limits": {"memory": "1Gi"}})),
            with(json!({"limits": {"memory": "1G"}})),
            false,
        );
        let size = |size: &str| json!({"spec": {"volumes": [{"emptyDir": {"sizeLimit": size}}]}});
        check(size("1024Mi"), size("1Gi"), true);
        check(json!({"spec": {"args": [], "x": null}}), json!({"spec": {}}), true);
        check(json!({"spec": {"emptyDir": {}}}), json!({"spec": {}}), false);
        check(json!({"spec": {"port": "80"}}), json!({"spec": {"port": 80}}), false);
        check(json!({"spec": {"args": ["1"]}}), json!({"spec": {"args": ["1000m"]}}), false);
        let hash = |hash: &str| json!({"metadata": {"labels": {"pod-template-hash": hash}}});
        check(hash("a"), hash("b"), true);
    }
}
