//! The metadata of the canary Service and the canary Ingress.

use api::batches::Rollout;
use kube::{Resource, ResourceExt};
use serde_json::{Map, Value, json};

use super::{canary_name, items, text};

/// Annotation with the name of the Rollout that has created the object. Unlike an owner, it survives a restore.
const CREATED_FOR: &str = "sluice.dev/canary-of";

/// Prefixes of the labels and annotations that are not copied. With them a GitOps tool would prune the copy,
/// and other controllers would take it for the original.
const NOT_COPIED: [&str; 24] = [
    "app.kubernetes.io/instance",
    "app.kubernetes.io/managed-by",
    "applyset.kubernetes.io/",
    "argocd.argoproj.io/",
    "config.k8s.io/owning-inventory",
    "configmanagement.gke.io/",
    "configsync.gke.io/",
    "helm.sh/",
    "helm.toolkit.fluxcd.io/",
    "kapp.k14s.io/",
    "kubectl.kubernetes.io/",
    "kustomize.toolkit.fluxcd.io/",
    "meta.helm.sh/",
    "objectset.rio.cattle.io/",
    "sluice.dev/",
    "acme.cert-manager.io/",
    "cert-manager.io/",
    "cloud.google.com/neg",
    "external-dns.alpha.kubernetes.io/",
    "field.cattle.io/",
    "kubernetes.io/tls-acme",
    "service.alpha.openshift.io/serving-cert",
    "service.beta.openshift.io/serving-cert",
    "service.kubernetes.io/headless",
];

/// Whether the object was created for a Rollout of this name, by Sluice or by OpenKruise Rollouts.
pub(super) fn is_ours(object: &Value, rollout: &Rollout) -> bool {
    let (metadata, name) = (&object["metadata"], rollout.name_any());
    let is_rollout = |owner: &Value| {
        owner["controller"] == true
            && owner["kind"] == "Rollout"
            && text(&owner["apiVersion"]).starts_with("rollouts.kruise.io/")
            && owner["name"] == name
    };
    metadata["annotations"][CREATED_FOR] == name
        || items(&metadata["ownerReferences"]).iter().any(is_rollout)
}

/// An object without spec, to stand beside `original`.
pub(super) fn beside(original: &Value, api_version: &str, kind: &str) -> Value {
    let metadata = &original["metadata"];
    let copied = |all: &Value| -> Map<String, Value> {
        let all = all.as_object().into_iter().flatten();
        let kept = all.filter(|(key, _)| !NOT_COPIED.iter().any(|it| key.starts_with(it)));
        kept.map(|(key, value)| (key.clone(), value.clone())).collect()
    };
    json!({
        "apiVersion": api_version,
        "kind": kind,
        "metadata": {
            "name": canary_name(text(&metadata["name"])),
            "namespace": metadata["namespace"],
            "labels": copied(&metadata["labels"]),
            "annotations": copied(&metadata["annotations"]),
        },
    })
}

/// Marks `object` as the Rollout's.
///
/// `original` is its second owner, so that it outlasts a foreground deletion of the Rollout until the routes
/// have left it. A finalizer would keep the Service, but the garbage collector would remove its endpoints.
pub(super) fn own(
    object: &mut Value,
    rollout: &Rollout,
    original: &Value,
    api_version: &str,
    kind: &str,
) {
    let metadata = &mut object["metadata"];
    metadata["annotations"][CREATED_FOR] = json!(rollout.name_any());
    let beside = json!({
        "apiVersion": api_version,
        "kind": kind,
        "name": original["metadata"]["name"],
        "uid": original["metadata"]["uid"],
    });
    // The garbage collector removes a reference to an owner that is being deleted.
    let controller = rollout.metadata.deletion_timestamp.is_none().then(|| {
        json!({
            "apiVersion": Rollout::api_version(&()),
            "kind": "Rollout",
            "name": rollout.name_any(),
            "uid": rollout.uid(),
            "controller": true,
            "blockOwnerDeletion": true,
        })
    });
    let beside = original["metadata"]["deletionTimestamp"].is_null().then_some(beside);
    let owners: Vec<Value> = controller.into_iter().chain(beside).collect();
    let present = items(&metadata["ownerReferences"]);
    if !owners.iter().all(|owner| present.iter().any(|it| it["uid"] == owner["uid"])) {
        metadata["ownerReferences"] = owners.into();
    }
}
