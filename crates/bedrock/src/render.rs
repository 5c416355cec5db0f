//! Builds the objects that a launch writes to one cluster.

use std::collections::BTreeMap;

use resources::checks::{self, CHECK_ANNOTATION};
use resources::slack;
use resources::statefulset_rollout::{GIT_BRANCH, GIT_COMMIT, GIT_ORIGIN, VersionLeakPolicy};
use resources::update_rules::{UPDATE_BY, UPDATE_LAST};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::merge::CONTAINER_LISTS;
use super::spec::StageStrategy;
use super::suggest::{names, suggest};
use super::{Bedrock, ServiceKind, ServiceSpec, StageSpec, clean_origins};

pub const VERSION_LABEL: &str = "app.kubernetes.io/version";
/// Names the service that launched an object. Its name doesn't say where the stage begins.
pub const SERVICE_LABEL: &str = "sluice.dev/service";
/// Names the attempt on a Rollout, which has no `bapi.stageId`.
pub const ATTEMPT_ANNOTATION: &str = "sluice.dev/attempt";
/// The identity of the attempt that wrote the object's spec.
pub const IDENTITY_ANNOTATION: &str = "sluice.dev/release-identity";

/// Says that a Deployment's `maxSurge` is from `bedrock.yaml`, and so goes when the file drops it.
pub const SURGE_ANNOTATION: &str = "sluice.dev/release-max-surge";

/// Annotations that describe one version. One that the next version lacks has to be removed.
pub const VERSION_ANNOTATIONS: [&str; 9] = [
    GIT_BRANCH,
    GIT_COMMIT,
    GIT_ORIGIN,
    slack::CHANNEL,
    slack::LEVEL,
    UPDATE_BY,
    UPDATE_LAST,
    SURGE_ANNOTATION,
    CHECK_ANNOTATION,
];
/// Those of them that change how Pods are updated. A launch treats them as part of the spec.
pub const ORDER_ANNOTATIONS: [&str; 2] = [UPDATE_BY, UPDATE_LAST];

/// What a launch and a cluster add to the file.
#[derive(Debug, Clone)]
pub struct RenderInput<'a> {
    pub service: &'a str,
    pub stage: &'a str,
    pub cluster: &'a str,
    pub version: &'a str,
    /// References, by the names under `images`.
    pub images: &'a BTreeMap<String, String>,
    pub branch: Option<&'a str>,
    pub commit: Option<&'a str>,
    pub origin: Option<&'a str>,
    pub phases: &'a [u8],
    /// The service's own, or else the cluster's.
    pub namespace: &'a str,
    /// The cluster's Consul datacenter. Without one, only a stage that names services has service discovery.
    pub dc: Option<&'a str>,
    /// The policy of the StatefulSet that exists already, where it is immutable.
    pub live_pod_management_policy: Option<&'a str>,
}

/// A launch does not fit its file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct RenderError {
    /// The field of the launch request.
    pub pointer: &'static str,
    pub message: String,
    pub remedy: String,
}

/// The objects of a service in one cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Objects {
    pub budget: Value,
    /// A StatefulsetRollout, or the Deployment's Rollout.
    pub rollout: Value,
    pub deployment: Option<Value>,
    /// The RolloutCheck, if the stage has a `check`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<Value>,
}

/// What changes from one attempt to the next, and so stays out of a plan's hash.
#[derive(Debug, Clone)]
pub struct Stamp<'a> {
    pub attempt: &'a str,
    pub identity: &'a str,
    pub percent: u8,
    pub paused: bool,
    pub bapi_url: Option<&'a str>,
    pub release_url: &'a str,
    pub launched_by: &'a str,
}

impl Objects {
    /// In the order in which a launch changes a running service.
    pub fn all(&self) -> impl Iterator<Item = &Value> {
        self.check.iter().chain([&self.budget, &self.rollout]).chain(&self.deployment)
    }

    /// Leaves out the RolloutCheck and the annotation that names it.
    pub fn drop_check(&mut self) {
        self.check = None;
        let annotations = self.rollout.pointer_mut("/metadata/annotations");
        annotations.and_then(Value::as_object_mut).map(|it| it.remove(CHECK_ANNOTATION));
    }

    /// Writes an attempt into the objects. The Pod template stays as it is, so no Pod restarts.
    pub fn stamp(&mut self, stamp: &Stamp<'_>) {
        for object in std::iter::once(&mut self.rollout).chain(&mut self.deployment) {
            let annotations = &mut object["metadata"]["annotations"];
            // Objects that an earlier version of Sluice stored may have credentials here.
            clean_origins(annotations);
            annotations[IDENTITY_ANNOTATION] = stamp.identity.into();
            annotations[slack::RELEASE_URL] = stamp.release_url.into();
        }
        let annotations = &mut self.rollout["metadata"]["annotations"];
        annotations[slack::LAUNCHED_BY] = stamp.launched_by.into();
        annotations[ATTEMPT_ANNOTATION] = stamp.attempt.into();
        let spec = &mut self.rollout["spec"];
        if self.deployment.is_some() {
            spec["strategy"]["paused"] = stamp.paused.into();
            return;
        }
        spec["percent"] = stamp.percent.into();
        spec["pauseRequested"] = stamp.paused.into();
        spec["rolloutIdentity"] = stamp.identity.into();
        if let Some(url) = stamp.bapi_url {
            spec["bapi"] = json!({"bapiUrl": url, "stageId": stamp.attempt});
        }
    }
}

impl Bedrock {
    pub fn service(&self, name: &str) -> Result<&ServiceSpec, RenderError> {
        self.services.get(name).ok_or_else(|| RenderError {
            pointer: "/service",
            message: format!("bedrock.yaml has no service {name:?}."),
            remedy: suggest(name, &names(self.services.keys())),
        })
    }

    pub fn stage(
        &self,
        service: &str,
        name: &str,
    ) -> Result<(&ServiceSpec, &StageSpec), RenderError> {
        let spec = self.service(service)?;
        let stage = spec.stages.get(name).ok_or_else(|| RenderError {
            pointer: "/stage",
            message: format!("bedrock.yaml has no stage {name:?} for {service}."),
            remedy: suggest(name, &names(spec.stages.keys())),
        })?;
        Ok((spec, stage))
    }

    /// Checks that `images` has a reference for each image that the service builds.
    pub fn check_images(
        &self,
        service: &str,
        images: &BTreeMap<String, String>,
    ) -> Result<(), RenderError> {
        let refuse = |message, remedy| Err(RenderError { pointer: "/images", message, remedy });
        let built = self.built_images(self.service(service)?);
        if let Some(name) = images.keys().find(|name| !self.images.contains_key(*name)) {
            let remedy = suggest(name, &names(self.images.keys()));
            return refuse(format!("bedrock.yaml has no image {name:?}."), remedy);
        }
        for name in built {
            let message = match images.get(name).filter(|image| !image.is_empty()) {
                None => format!("{service} needs a reference for the image {name:?}."),
                Some(image) if image.contains("://") => {
                    format!("The reference for the image {name:?} is a URL; drop its scheme.")
                }
                Some(image) if !image.bytes().all(|byte| byte.is_ascii_graphic()) => {
                    format!("The reference for the image {name:?} has a blank or is not ASCII.")
                }
                Some(_) => continue,
            };
            return refuse(
                message,
                format!("Give one such as registry.example.com/{name}@sha256:DIGEST."),
            );
        }
        Ok(())
    }
}

/// The name of every object of a service in a stage.
pub fn workload_name(service: &str, stage: &str) -> String {
    format!("{service}-{stage}")
}

/// Builds the objects for one cluster. [`Objects::stamp`] completes them before each write.
pub fn render(bedrock: &Bedrock, input: &RenderInput<'_>) -> Result<Objects, RenderError> {
    let (service, stage) = bedrock.stage(input.service, input.stage)?;
    bedrock.check_images(input.service, input.images)?;
    let name = workload_name(input.service, input.stage);
    let renderer = Renderer { service, stage, input, name };
    let (mut rollout, deployment) = match service.kind {
        ServiceKind::StatefulSet => (renderer.statefulset_rollout(), None),
        ServiceKind::Deployment => (renderer.rollout(), Some(renderer.deployment())),
    };
    let check = renderer.check();
    annotate(&mut rollout["metadata"], CHECK_ANNOTATION, check.as_ref().map(|_| &*renderer.name));
    Ok(Objects {
        check,
        budget: without_nulls(renderer.budget()),
        rollout: without_nulls(rollout),
        deployment: deployment.map(without_nulls),
    })
}

struct Renderer<'a> {
    service: &'a ServiceSpec,
    stage: &'a StageSpec,
    input: &'a RenderInput<'a>,
    name: String,
}

impl Renderer<'_> {
    fn metadata(&self) -> Value {
        json!({"name": self.name, "namespace": self.input.namespace, "labels": {"app": self.name}})
    }

    fn owned_metadata(&self) -> Value {
        let mut metadata = self.metadata();
        metadata["labels"][SERVICE_LABEL] = self.input.service.into();
        metadata
    }

    fn versioned_metadata(&self) -> Value {
        let mut metadata = self.owned_metadata();
        metadata["labels"][VERSION_LABEL] = self.input.version.into();
        annotate(&mut metadata, GIT_BRANCH, self.input.branch);
        annotate(&mut metadata, GIT_COMMIT, self.input.commit);
        annotate(&mut metadata, GIT_ORIGIN, self.input.origin);
        metadata
    }

    fn selector(&self) -> Value {
        json!({"matchLabels": {"app": self.name}})
    }

    fn budget(&self) -> Value {
        let mut spec = match &self.service.disruption_policy {
            Some(policy) => {
                json!({"maxUnavailable": policy.max_unavailable, "minAvailable": policy.min_available})
            }
            None => json!({"maxUnavailable": 1}),
        };
        spec["selector"] = self.selector();
        // Otherwise the Pods of a broken version could use up the budget and block their rollback.
        spec["unhealthyPodEvictionPolicy"] = "AlwaysAllow".into();
        json!({
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": self.owned_metadata(),
            "spec": spec,
        })
    }

    fn check(&self) -> Option<Value> {
        let check = self.stage.orchestration.check.as_ref()?;
        let spec = check.in_phases(self.service.kind, self.input.phases).manifest();
        let (version, metadata) = (checks::API_VERSION, self.owned_metadata());
        Some(
            json!({"apiVersion": version, "kind": checks::KIND, "metadata": metadata, "spec": spec}),
        )
    }

    fn template(&self) -> Value {
        let mut spec = self.service.pod_specs(self.stage, self.input.cluster).merged;
        for list in CONTAINER_LISTS {
            for container in spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten()
            {
                let built = container["image"].as_str().and_then(|it| self.input.images.get(it));
                if let Some(reference) = built {
                    container["image"] = reference.as_str().into();
                }
            }
        }
        let mut metadata = json!({"labels": self.service.pod_labels});
        metadata["labels"]["app"] = self.name.as_str().into();
        for (key, value) in &self.service.pod_annotations {
            annotate(&mut metadata, key, Some(value));
        }
        annotate(&mut metadata, GIT_ORIGIN, self.input.origin);
        json!({"metadata": metadata, "spec": spec})
    }

    fn statefulset_rollout(&self) -> Value {
        let orchestration = &self.stage.orchestration;
        // The operator uses RollingUpdate exactly when it prevents leaks.
        let (strategy, leak) = if self.stage.prevents_leaks() {
            (StageStrategy::RollingUpdate, Some(VersionLeakPolicy::Prevent))
        } else {
            (StageStrategy::OnDelete, orchestration.version_leak)
        };
        // Under the default, OrderedReady, Pods move one at a time whatever the budget allows.
        let policy = self.input.live_pod_management_policy.unwrap_or("Parallel");
        let mut metadata = self.metadata();
        annotate(&mut metadata, GIT_ORIGIN, self.input.origin);
        let mut own_metadata = self.versioned_metadata();
        for (_, annotation, value) in orchestration.order() {
            annotate(&mut own_metadata, annotation, Some(value));
        }
        json!({
            "apiVersion": "bedrock.operator.slack.com/v1",
            "kind": "StatefulsetRollout",
            "metadata": own_metadata,
            "spec": {
                "channel": self.service.channel(),
                "notifyLevel": self.service.notify_settings.launch.level,
                "minPodEvictionIntervalSeconds": orchestration.min_pod_eviction_interval_seconds,
                "progressDeadlineSeconds": orchestration.progress_deadline_seconds,
                "serviceDiscovery": self.service_discovery(),
                "versionLeak": leak,
                "statefulset": {
                    "apiVersion": "apps/v1",
                    "kind": "StatefulSet",
                    "metadata": metadata,
                    "spec": {
                        "replicas": self.stage.replicas_in(self.input.cluster),
                        "serviceName": self.service.service_name,
                        "minReadySeconds": self.service.min_ready_seconds,
                        "podManagementPolicy": policy,
                        "selector": self.selector(),
                        "template": self.template(),
                        "updateStrategy": {"type": strategy},
                        "volumeClaimTemplates": self.service.volume_claim_templates,
                    },
                },
            },
        })
    }

    /// Services that the file names are written even without a datacenter, so that they are never dropped
    /// in silence: the operator asks its own agent, or reports that it has none.
    fn service_discovery(&self) -> Option<Value> {
        let dc = self.input.dc;
        match self.stage.consul_services.as_ref().or(self.service.consul_services.as_ref()) {
            Some(names) => (!names.is_empty()).then(|| json!({"dc": dc, "serviceNames": names})),
            None => dc.map(|dc| json!({"dc": dc, "serviceNames": [self.input.service]})),
        }
    }

    /// Leaves `paused` out, and `strategy` unless the file sets it: the operator holds the Deployment with
    /// them.
    fn deployment(&self) -> Value {
        let surge = self.service.max_surge.as_ref();
        let strategy =
            surge.map(|it| json!({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": it}}));
        // A Rollout only takes its steps when the template changes.
        let mut template = self.template();
        template["metadata"]["labels"][VERSION_LABEL] = self.input.version.into();
        let mut metadata = self.versioned_metadata();
        annotate(&mut metadata, SURGE_ANNOTATION, surge.map(|_| "true"));
        json!({
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": metadata,
            "spec": {
                "replicas": self.stage.replicas_in(self.input.cluster),
                "minReadySeconds": self.service.min_ready_seconds,
                "strategy": strategy,
                "progressDeadlineSeconds": self.stage.orchestration.progress_deadline_seconds,
                "selector": self.selector(),
                "template": template,
            },
        })
    }

    fn rollout(&self) -> Value {
        let steps = self.input.phases.iter().map(|phase| json!({"replicas": format!("{phase}%")}));
        let mut metadata = self.versioned_metadata();
        annotate(&mut metadata, slack::CHANNEL, self.service.channel());
        if let Some(level) = self.service.notify_settings.launch.level {
            metadata["annotations"][slack::LEVEL] = json!(level);
        }
        json!({
            "apiVersion": "rollouts.kruise.io/v1beta1",
            "kind": "Rollout",
            "metadata": metadata,
            "spec": {
                "workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": self.name},
                "strategy": {"canary": {
                    "enableExtraWorkloadForCanary": false,
                    "steps": steps.collect::<Value>(),
                }},
            },
        })
    }
}

fn annotate(metadata: &mut Value, key: &str, value: Option<&str>) {
    if let Some(value) = value {
        metadata["annotations"][key] = value.into();
    }
}

pub(crate) fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(map) => map
            .into_iter()
            .filter(|(_, value)| !value.is_null())
            .map(|(key, value)| (key, without_nulls(value)))
            .collect(),
        Value::Array(items) => items.into_iter().map(without_nulls).collect(),
        other => other,
    }
}
