//! The keys of `bedrock.yaml`. Doc comments here become the descriptions in the JSON Schema.
//!
//! Values that Kubernetes defines are checked against its schemas, and passed on as written.

pub(crate) mod check;
pub(crate) mod patch;

use std::collections::{BTreeMap, BTreeSet};

use engine::quantity::IntOrPercent;
use k8s_openapi::api::core::v1 as core;
use resources::replicas::IntOrString;
use resources::slack::NotifyLevel;
use resources::statefulset_rollout::VersionLeakPolicy;
use resources::update_rules::{UPDATE_BY, UPDATE_LAST};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::check::{OnFailure, Promotion, StageCheck};
use self::patch::PodSpecPatch;

/// The images and services of one repository.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[schemars(title = "bedrock.yaml")]
pub struct Bedrock {
    /// The images that CI builds. A launch gives the reference of each.
    #[serde(default)]
    pub images: BTreeMap<String, ImageSpec>,
    /// The services, by name.
    pub services: BTreeMap<String, ServiceSpec>,
}

#[derive(Debug, Clone, Deserialize, JsonSchema)]
pub struct ImageSpec {
    /// The file that CI builds the image from. Sluice builds nothing.
    pub dockerfile: Option<String>,
}

#[derive(Debug, Clone, Deserialize, JsonSchema)]
pub struct ServiceSpec {
    /// The kind of workload.
    pub kind: ServiceKind,
    /// One that the server's settings allow for the stage. The default is each cluster's own. It cannot
    /// change after the first launch.
    pub namespace: Option<String>,
    /// The headless Service that gives a StatefulSet's Pods their DNS names. Sluice does not write it. It
    /// cannot change after the first launch.
    pub service_name: Option<String>,
    /// How long a new Pod must be ready before it counts as available.
    pub(crate) min_ready_seconds: Option<u32>,
    /// The number or percentage of Pods that a Deployment may add during a release. The default is 25%.
    pub(crate) max_surge: Option<IntOrString>,
    /// The Consul services of every stage that names none of its own.
    pub(crate) consul_services: Option<BTreeSet<String>>,
    /// Where releases are announced.
    #[serde(default)]
    pub(crate) notify_settings: NotifySettings,
    /// How many Pods may be down at once. The default is one.
    pub(crate) disruption_policy: Option<DisruptionPolicy>,
    /// The containers of each Pod.
    pub(crate) containers: Vec<ContainerSpec>,
    /// The ServiceAccount of the Pods.
    pub(crate) service_account: Option<String>,
    /// Annotations of the Pods.
    #[serde(default)]
    pub(crate) pod_annotations: BTreeMap<String, String>,
    /// Labels of the Pods.
    #[serde(default)]
    pub(crate) pod_labels: BTreeMap<String, String>,
    /// Any fields of a PodSpec, as Kubernetes spells them. They merge as a strategic merge patch does.
    #[serde(default)]
    #[schemars(with = "PodSpecPatch")]
    pub(crate) pod_spec: Option<Value>,
    /// The volumes of each Pod, as in Kubernetes.
    #[schemars(with = "Option<Vec<core::Volume>>")]
    pub(crate) volumes: Option<Value>,
    /// A StatefulSet's claims, as in Kubernetes. They cannot change after the first launch.
    #[schemars(with = "Option<Vec<core::PersistentVolumeClaimTemplate>>")]
    pub(crate) volume_claim_templates: Option<Value>,
    /// The stages, by name.
    pub stages: BTreeMap<String, StageSpec>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ServiceKind {
    #[default]
    StatefulSet,
    Deployment,
}

#[derive(Debug, Clone, Default, Deserialize, JsonSchema)]
pub(crate) struct NotifySettings {
    /// The Slack messages about a launch.
    #[serde(default)]
    pub(crate) launch: LaunchNotifications,
}

#[derive(Debug, Clone, Default, Deserialize, JsonSchema)]
pub(crate) struct LaunchNotifications {
    /// How much is posted. The default is info.
    pub(crate) level: Option<NotifyLevel>,
    /// The Slack channel, in quotes: "#releases".
    pub(crate) channel: Option<String>,
}

#[derive(Debug, Clone, Deserialize, JsonSchema)]
pub(crate) struct DisruptionPolicy {
    /// The number or percentage of Pods that may be down.
    pub(crate) max_unavailable: Option<IntOrString>,
    /// The number or percentage of Pods that must stay up.
    pub(crate) min_available: Option<IntOrString>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
pub(crate) struct ContainerSpec {
    /// A name under images, or a reference with a tag or digest.
    pub(crate) image: String,
    /// The default is the name of the image, with dashes for underscores and dots.
    pub(crate) name: Option<String>,
    /// Replaces the image's entrypoint.
    command: Option<Vec<String>>,
    /// The arguments of the entrypoint.
    args: Option<Vec<String>>,
    #[schemars(with = "Option<Vec<core::ContainerPort>>")]
    ports: Option<Value>,
    #[schemars(with = "Option<Vec<core::EnvVar>>")]
    env: Option<Value>,
    #[schemars(with = "Option<Vec<core::EnvFromSource>>")]
    env_from: Option<Value>,
    #[schemars(with = "Option<core::ResourceRequirements>")]
    resources: Option<Value>,
    #[schemars(with = "Option<core::Probe>")]
    readiness_probe: Option<Value>,
    #[schemars(with = "Option<core::Probe>")]
    liveness_probe: Option<Value>,
    #[schemars(with = "Option<core::Probe>")]
    startup_probe: Option<Value>,
    #[schemars(with = "Option<Vec<core::VolumeMount>>")]
    volume_mounts: Option<Value>,
    #[schemars(with = "Option<core::SecurityContext>")]
    security_context: Option<Value>,
}

#[derive(Debug, Clone, Deserialize, JsonSchema)]
pub struct StageSpec {
    /// The default is OnDelete for a StatefulSet, and RollingUpdate for a Deployment. With
    /// RollingUpdate, a StatefulSet's lost Pods come back on the version that they had.
    pub(crate) strategy: Option<StageStrategy>,
    /// How a release goes through this stage.
    #[serde(default)]
    pub orchestration: Orchestration,
    /// The clusters, by their names in the server's settings.
    pub clusters: Vec<String>,
    /// Pods in each cluster. Leave it out if an autoscaler sets it.
    pub(crate) replicas: Option<u32>,
    /// Fields of a PodSpec for this stage, merged after the service's.
    #[serde(default)]
    #[schemars(with = "PodSpecPatch")]
    pub(crate) pod_spec: Option<Value>,
    /// What differs in single clusters, by their names.
    #[serde(default)]
    pub(crate) cluster_overrides: BTreeMap<String, ClusterOverride>,
    /// The Consul services in which a StatefulSet's updated Pods must pass; empty for none. The default is
    /// the service's list, or else its own name in clusters that have a datacenter.
    pub(crate) consul_services: Option<BTreeSet<String>>,
}

#[derive(Debug, Clone, Deserialize, JsonSchema)]
pub(crate) struct ClusterOverride {
    /// Pods in this cluster.
    pub(crate) replicas: Option<u32>,
    /// Fields of a PodSpec for this cluster, merged after the stage's.
    #[serde(default)]
    #[schemars(with = "PodSpecPatch")]
    pub(crate) pod_spec: Option<Value>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) enum StageStrategy {
    OnDelete,
    RollingUpdate,
}

#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Orchestration {
    /// The percentages at which a release waits to be promoted. They rise, and end with 100.
    #[schemars(inner(range(min = 1, max = 100)))]
    pub phases: Vec<u8>,
    /// In each phase, the other clusters wait until these have reached it.
    pub first_clusters: Vec<String>,
    /// The least time between two evictions of a StatefulSet's Pods.
    pub min_pod_eviction_interval_seconds: Option<u32>,
    /// A release fails after this long without progress. The default is 600.
    #[schemars(range(min = 1))]
    pub(crate) progress_deadline_seconds: Option<u32>,
    /// What to do about a StatefulSet's Pods that come back on the new version too early.
    pub(crate) version_leak: Option<VersionLeakPolicy>,
    /// A label of a StatefulSet's Pods or their Nodes, such as topology.kubernetes.io/zone. Its values are
    /// updated one after another.
    pub(crate) update_by: Option<String>,
    /// A label selector, such as role=primary. A StatefulSet's matching Pods go last, one at a time.
    pub(crate) update_last: Option<String>,
    /// The metrics, Jobs, hooks and approvals that a release must pass. Each cluster judges its own Pods.
    pub check: Option<StageCheck>,
    /// With RollBack, a failure in one cluster takes all of them back to the earlier version.
    pub on_failure: OnFailure,
    /// With Automatic, a release goes to its next phase once every cluster has passed its checks.
    pub promote: Promotion,
}

impl Default for Orchestration {
    fn default() -> Self {
        Self {
            phases: vec![100],
            first_clusters: Vec::new(),
            min_pod_eviction_interval_seconds: None,
            progress_deadline_seconds: None,
            version_leak: None,
            update_by: None,
            update_last: None,
            check: None,
            on_failure: OnFailure::default(),
            promote: Promotion::default(),
        }
    }
}

impl Orchestration {
    /// The keys that order the Pods and are set: each with the annotation that it becomes, and its value.
    pub(crate) fn order(&self) -> impl Iterator<Item = (&'static str, &'static str, &str)> {
        [("update_by", UPDATE_BY, &self.update_by), ("update_last", UPDATE_LAST, &self.update_last)]
            .into_iter()
            .filter_map(|(key, annotation, value)| Some((key, annotation, value.as_deref()?)))
    }
}

impl StageSpec {
    /// The Pods in a cluster, unless an autoscaler decides.
    pub fn replicas_in(&self, cluster: &str) -> Option<u32> {
        self.cluster_overrides.get(cluster).and_then(|it| it.replicas).or(self.replicas)
    }

    /// Whether a StatefulSet of this stage is held by a partition.
    pub(crate) fn prevents_leaks(&self) -> bool {
        self.strategy == Some(StageStrategy::RollingUpdate)
            || self.orchestration.version_leak == Some(VersionLeakPolicy::Prevent)
    }
}

impl Bedrock {
    /// The images that a version of this service has to supply.
    pub fn built_images<'a>(&self, service: &'a ServiceSpec) -> BTreeSet<&'a str> {
        service.images().filter(|image| self.images.contains_key(*image)).collect()
    }
}

impl ServiceSpec {
    pub fn channel(&self) -> Option<&str> {
        self.notify_settings.launch.channel.as_deref()
    }

    /// How many Pods a Deployment replaces at a time: its surge, and the quarter that may be unavailable.
    pub fn replaced_at_once(&self, replicas: u32) -> u32 {
        let surge = pods(self.max_surge.as_ref(), replicas).unwrap_or(replicas.div_ceil(4));
        surge.saturating_add(replicas / 4).max(1).min(replicas)
    }

    /// How many Pods the budget lets go while all are healthy.
    pub fn allowed_disruptions(&self, replicas: u32) -> u32 {
        let pods = |value: &Option<IntOrString>| pods(value.as_ref(), replicas);
        let allowed = self.disruption_policy.as_ref().and_then(|policy| {
            let spare = pods(&policy.min_available).map(|least| replicas.saturating_sub(least));
            pods(&policy.max_unavailable).or(spare)
        });
        allowed.unwrap_or(1).min(replicas)
    }
}

/// Kubernetes rounds a percentage up, in a surge and in both limits of a budget.
fn pods(value: Option<&IntOrString>, replicas: u32) -> Option<u32> {
    match value?.read().ok()? {
        IntOrPercent::Int(count) => Some(count),
        IntOrPercent::Percent(percent) => Some(replicas.saturating_mul(percent).div_ceil(100)),
    }
}

impl ContainerSpec {
    pub(crate) fn name(&self) -> String {
        self.name.clone().unwrap_or_else(|| {
            let last = self.image.rsplit('/').next().unwrap_or_default();
            let name = last.split([':', '@']).next().unwrap_or_default();
            name.to_ascii_lowercase().replace(['_', '.'], "-")
        })
    }
}
