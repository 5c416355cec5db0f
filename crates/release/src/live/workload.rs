//! Kubernetes' own kinds: StatefulSets, Deployments and budgets.

use bedrock::VERSION_LABEL;
use engine::reason::Reason;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::{Selector, SelectorExt};
use resources::canonical::fingerprint;
use resources::rollout::names::IN_PROGRESSING;
use resources::version::pod_version;
use serde::Deserialize;
use serde_json::Value;

use super::metadata::time;
use super::{
    LiveCondition, LiveMetadata, LiveObject, Readiness, items, number, template_hash, text,
};
use crate::model::{Moment, ReasonCode};

/// The Pods that a workload or a StatefulsetRollout asks for, and how far they are.
#[derive(Clone, Debug)]
pub struct PodSet {
    pub version: Option<Box<str>>,
    /// The hash of the Pod spec.
    pub pod_spec: Box<str>,
    /// The [`template_hash`].
    pub template: Box<str>,
    /// The image of the first container.
    pub image: Box<str>,
    pub first_ordinal: u32,
    /// The desired number. A StatefulsetRollout may leave it to an autoscaler.
    pub replicas: Option<u32>,
    pub update_revision: Option<Box<str>>,
    pub updated: u32,
    pub ready: u32,
}

impl PodSet {
    /// Whether so many Pods are more than the quarter that a rolling update takes by default.
    pub(crate) fn is_many(&self, pods: u32) -> bool {
        self.replicas.is_some_and(|all| pods > all / 4)
    }

    /// Whether many Pods are not ready.
    pub(crate) fn is_short(&self) -> bool {
        self.is_many(self.replicas.unwrap_or(0).saturating_sub(self.ready))
    }

    /// What `spec`, a workload's spec somewhere in `object`, asks for. No Pod is counted yet.
    pub(super) fn asked_by(object: &Value, spec: &Value) -> Self {
        let template = &spec["template"];
        let label = [template, object]
            .into_iter()
            .find_map(|it| text(&it["metadata"]["labels"][VERSION_LABEL]));
        let pod = pod_version(template);
        Self {
            version: label.or_else(|| Some(pod.version).filter(|it| !it.is_empty()).map(Box::from)),
            pod_spec: fingerprint(&template["spec"]).into(),
            template: template_hash(template).into(),
            image: pod.image.into(),
            first_ordinal: number(&spec["ordinals"]["start"]).unwrap_or(0),
            replicas: number(&spec["replicas"]),
            update_revision: None,
            updated: 0,
            ready: 0,
        }
    }
}

/// A StatefulSet or Deployment.
#[derive(Clone, Debug)]
pub struct LiveWorkload {
    pub metadata: LiveMetadata,
    pub set: PodSet,
    /// The Pods that exist, including a surge.
    pub total: u32,
    /// A Rollout is releasing it.
    pub is_held: bool,
    /// Its own controller has given up.
    pub stalled: Option<LiveCondition>,
    /// Its Pods can't be created.
    pub replica_failure: Option<LiveCondition>,
    pub readiness: Readiness,
}

impl LiveWorkload {
    /// Whether it has exactly the desired Pods, all updated and ready, but for `stranded` of them.
    pub(crate) fn is_rolled_out(&self, stranded: u32) -> bool {
        let counts = [self.total, self.set.updated, self.set.ready];
        self.set.replicas.is_some_and(|all| counts.iter().all(|it| it.abs_diff(all) <= stranded))
    }
}

impl LiveObject for LiveWorkload {
    fn read(object: &Value) -> Self {
        let status = &object["status"];
        // Kubernetes leaves out a count of 0.
        let count = |field| number(&status[field]).unwrap_or(0);
        let condition = |kind: &str, value: &str| {
            let found = items(&status["conditions"])
                .find(|it| it["type"] == kind && it["status"] == value)?;
            // Sluice has taken `ProgressDeadlineExceeded` from Deployments.
            let reason = found["reason"].as_str().and_then(Reason::of);
            Some(LiveCondition {
                code: reason.map_or(ReasonCode::Other, ReasonCode::from),
                message: text(&found["message"]).unwrap_or_default(),
                since: time(&found["lastTransitionTime"]),
            })
        };
        Self {
            metadata: LiveMetadata::read(object),
            set: PodSet {
                update_revision: text(&status["updateRevision"]),
                updated: count("updatedReplicas"),
                ready: count("readyReplicas"),
                ..PodSet::asked_by(object, &object["spec"])
            },
            total: count("replicas"),
            is_held: object["metadata"]["annotations"][IN_PROGRESSING].is_string(),
            stalled: condition("Progressing", "False"),
            replica_failure: condition("ReplicaFailure", "True"),
            readiness: Readiness::default(),
        }
    }

    fn follow(&mut self, earlier: Option<&Self>, now: Moment) {
        self.readiness = earlier.map(|it| it.readiness).unwrap_or_default().next(&self.set, now);
    }

    fn metadata(&self) -> &LiveMetadata {
        &self.metadata
    }
}

/// A PodDisruptionBudget.
#[derive(Clone, Debug)]
pub struct LiveBudget {
    pub metadata: LiveMetadata,
}

impl LiveBudget {
    /// Whether it selects Pods with these labels. Without a selector it selects none.
    pub(crate) fn selects(&self, labels: &Value) -> bool {
        let selector = LabelSelector::deserialize(&self.metadata.manifest()["spec"]["selector"]);
        let selector = selector.ok().and_then(|it| Selector::try_from(it).ok());
        selector.is_some_and(|it| it.matches(&Deserialize::deserialize(labels).unwrap_or_default()))
    }
}

impl LiveObject for LiveBudget {
    fn read(object: &Value) -> Self {
        Self { metadata: LiveMetadata::read(object) }
    }

    fn metadata(&self) -> &LiveMetadata {
        &self.metadata
    }
}
