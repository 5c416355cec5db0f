//! The canary Deployment: a copy of the user's, with the names that OpenKruise Rollouts gives it.

use engine::mover::canary::CanaryDeployment;
use resources::rollout::names::{
    CANARY_DEPLOYMENT, CANARY_FINALIZER, CANARY_TEMPLATE, CONTROL_INFO, POD_TEMPLATE_HASH,
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::hide;
use crate::cached::budget::Selector;
use crate::cached::meta::Meta;
use crate::cached::{CachedReplicaSet, CachedWorkload};
use crate::json::annotation;
use crate::key::Key;
use crate::template::fingerprint;
use crate::workload::{number, replica_sets};

/// What the API server keeps of a `generateName`, less its hyphen, and how many letters it adds.
const PREFIX: usize = 57;
const SUFFIX: usize = 5;

/// A canary Deployment with its ReplicaSets.
#[derive(Clone)]
pub struct Canary<'a> {
    pub seen: &'a CachedWorkload,
    pub sets: Vec<&'a CachedReplicaSet>,
}

impl<'a> Canary<'a> {
    /// The ReplicaSet of its template.
    pub fn set(&self) -> Option<&'a CachedReplicaSet> {
        replica_sets::sort(&self.sets, &fingerprint(&self.seen.spec.tree()["template"])).0
    }

    /// `live` is the Deployment that it copies.
    pub fn facts(&self, live: Option<&Value>) -> CanaryDeployment {
        let exposed =
            self.sets.iter().find(|set| live.and_then(|it| hide::patch(it, &set.meta)).is_some());
        let CachedWorkload { meta, spec, status, .. } = self.seen;
        let empty = |set: &&CachedReplicaSet| set.size == 0 && set.pods == 0 && set.is_observed();
        CanaryDeployment {
            name: meta.name.clone(),
            size: number(&spec.tree()["replicas"], 1),
            empty: status.observed_generation >= meta.generation && self.sets.iter().all(empty),
            available: self.sets.iter().map(|set| set.available).sum(),
            terminating: meta.deletion_timestamp.is_some(),
            exposed: exposed.map(|set| set.meta.name.clone()),
        }
    }
}

/// The label of a Deployment that a BatchRelease has made as a canary, or of its ReplicaSet.
pub fn copied(meta: &Meta) -> Option<&str> {
    let label = meta.labels.get(CANARY_DEPLOYMENT);
    label.filter(|_| meta.annotations.contains_key(CONTROL_INFO)).map(String::as_str)
}

/// Whether a canary Deployment still has to be deleted, or to lose our finalizer.
pub fn is_left(meta: &Meta) -> bool {
    meta.deletion_timestamp.is_none() || meta.finalizers.iter().any(|it| it == CANARY_FINALIZER)
}

/// Whether it is the canary that the BatchRelease in control of `live` has made for its present template.
pub fn is_current(canary: &Meta, live: &Value) -> bool {
    let control = annotation(live, CONTROL_INFO).and_then(|it| serde_json::from_str(it).ok());
    let control: Value = control.unwrap_or_default();
    canary.deletion_timestamp.is_none()
        && canary.owner.as_ref().is_some_and(|owner| control["uid"] == owner.uid.as_str())
        && canary.annotations.get(CANARY_TEMPLATE) == Some(&fingerprint(&live["spec"]["template"]))
}

/// The API path that lists the canary `deployments` of a Deployment, or their `replicasets`.
pub fn list_path(deployment: &Key, plural: &str) -> String {
    let (namespace, label) = (&deployment.namespace, engine::label::value(&deployment.name));
    format!(
        "/apis/apps/v1/namespaces/{namespace}/{plural}?labelSelector={CANARY_DEPLOYMENT}%3D{label}"
    )
}

/// The API path of the Deployments of a namespace.
pub fn collection(namespace: &str) -> String {
    format!("/apis/apps/v1/namespaces/{namespace}/deployments")
}

/// The API path of a canary Deployment.
pub fn path(canary: &Meta) -> String {
    format!("{}/{}", collection(&canary.namespace), canary.name)
}

/// The merge patch that removes our finalizer. It replaces the whole list, so it needs a resourceVersion.
pub fn without_finalizer(canary: &Meta) -> Value {
    let others: Vec<_> = canary.finalizers.iter().filter(|it| *it != CANARY_FINALIZER).collect();
    json!({"metadata": {"resourceVersion": canary.resource_version, "finalizers": others}})
}

/// The canary for the template of `live`. `owner` is the reference to its BatchRelease, and `patch` that one's
/// `patchPodTemplateMetadata`.
///
/// The name looks generated, but follows from the owner and the template. So a second try, after a lost answer
/// or from a stale cache, is refused as a duplicate.
pub fn build<'a>(
    live: &Value,
    own_sets: impl Iterator<Item = &'a CachedReplicaSet>,
    owner: &Value,
    patch: &Value,
    size: u32,
) -> Value {
    let name = live["metadata"]["name"].as_str().unwrap_or_default();
    let template = fingerprint(&live["spec"]["template"]);
    let suffix = replica_sets::hash(&format!("{} {template}", owner["uid"]), 0);
    // Names are ASCII.
    let prefix = name[..name.len().min(PREFIX)].trim_end_matches('.');
    let mut spec = live["spec"].clone();
    spec["replicas"] = json!(size);
    spec["paused"] = json!(false);
    for map in ["annotations", "labels"].into_iter().filter(|map| patch[map].is_object()) {
        json_patch::merge(&mut spec["template"]["metadata"][map], &patch[map]);
    }
    // With a selector of its own, it keeps a ReplicaSet that is hidden from the user's.
    let label = engine::label::value(name);
    spec["template"]["metadata"]["labels"][CANARY_DEPLOYMENT] = json!(label);
    spec["selector"] = json!({"matchLabels": {CANARY_DEPLOYMENT: label}});
    exclude(&mut spec, own_sets);
    json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {
            "name": format!("{prefix}-{}", &suffix[..SUFFIX]),
            "namespace": live["metadata"]["namespace"],
            "labels": {CANARY_DEPLOYMENT: label},
            "annotations": {CONTROL_INFO: owner.to_string(), CANARY_TEMPLATE: template},
            "finalizers": [CANARY_FINALIZER],
            "ownerReferences": [owner],
        },
        "spec": spec,
    })
}

/// Keeps the user's ReplicaSets out of the canary's selector, even if their template was copied from a canary. It
/// would adopt the stable one after a restore, and remove all its Pods.
fn exclude<'a>(spec: &mut Value, own_sets: impl Iterator<Item = &'a CachedReplicaSet>) {
    // One of the same template has the hash that the canary's is going to get.
    let template = fingerprint(&spec["template"]);
    let others = own_sets.filter(|set| set.template != template).map(CachedReplicaSet::hash);
    let hashes: Vec<&str> = others.filter(|hash| !hash.is_empty()).collect();
    if hashes.is_empty() {
        return;
    }
    spec["selector"]["matchExpressions"] =
        json!([{"key": POD_TEMPLATE_HASH, "operator": "NotIn", "values": hashes}]);
}

/// The first label of `patch` with which the Pods would not match the selector of `live`, or of their
/// ReplicaSet.
pub fn unselected_by(live: &Value, patch: &Value) -> Option<String> {
    let labels = patch["labels"].as_object()?;
    let selector = Selector::deserialize(&live["spec"]["selector"]).ok()?;
    let unselects = |(key, value): &(&String, &Value)| {
        let mut patched = live["spec"]["template"]["metadata"]["labels"].clone();
        patched[key.as_str()] = (*value).clone();
        *key == POD_TEMPLATE_HASH || !selector.matches(&patched)
    };
    labels.iter().find(unselects).map(|(key, _)| key.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn live(name: &str, image: &str) -> Value {
        json!({
            "metadata": {"namespace": "shop", "name": name, "labels": {"team": "a"}},
            "spec": {
                "paused": true, "replicas": 5,
                "selector": {"matchLabels": {"app": "web"}, "matchExpressions": [
                    {"key": "track", "operator": "NotIn", "values": ["test"]},
                ]},
                "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"image": image}},
            },
        })
    }

    #[test]
    fn the_name_follows_from_the_release_and_the_template() {
        let name = |name: &str, uid: &str, image: &str, size| {
            let canary = build(
                &live(name, image),
                std::iter::empty(),
                &json!({"uid": uid}),
                &Value::Null,
                size,
            );
            canary["metadata"]["name"].as_str().unwrap().to_owned()
        };
        assert_eq!(name("web", "a", "v2", 1), name("web", "a", "v2", 3));
        assert_ne!(name("web", "a", "v2", 1), name("web", "b", "v2", 1));
        assert_ne!(name("web", "a", "v2", 1), name("web", "a", "v3", 1));
        assert_eq!(name(&"w".repeat(200), "a", "v2", 1).len(), 63);
    }

    #[test]
    fn a_patch_is_merged_unless_it_leaves_the_selector() {
        let live = live("web", "v2");
        let patch = json!({"labels": {"track": "canary"}, "annotations": {"note": "x"}});
        assert_eq!(
            build(&live, std::iter::empty(), &json!({}), &patch, 1)["spec"]["template"]["metadata"],
            json!({"labels": {"app": "web", "track": "canary", CANARY_DEPLOYMENT: "web"}, "annotations": {"note": "x"}})
        );
        for (labels, expect) in [
            (json!({"track": "canary", "app": "web"}), None),
            (json!({"app": "canary"}), Some("app")),
            (json!({"track": "test"}), Some("track")),
            (json!({"pod-template-hash": "x"}), Some("pod-template-hash")),
        ] {
            assert_eq!(unselected_by(&live, &json!({"labels": labels})).as_deref(), expect);
        }
    }
}
