//! The metadata of the canary Service and the canary Ingress.

mod keys;

use resources::canonical::fingerprint;
use serde_json::{Value, json};

use super::{Owner, Part, canary_name, items, text};
use crate::cached::network::CREATED_FOR;

/// Annotation with the keys that [`copy_metadata`] has written, and a hash of their values.
const COPIED: &str = "sluice.dev/copied";

/// Whether the object was created for an owner of this kind and name, by Sluice or by OpenKruise Rollouts.
pub(super) fn is_ours(object: &Value, owner: Owner<'_>) -> bool {
    let metadata = &object["metadata"];
    let is_owner = |reference: &Value| {
        reference["controller"] == true
            && reference["kind"] == owner.kind()
            && text(&reference["apiVersion"]).starts_with("rollouts.kruise.io/")
            && reference["name"] == owner.name()
    };
    metadata["annotations"][CREATED_FOR] == owner.id()
        || items(&metadata["ownerReferences"]).iter().any(is_owner)
}

/// For whom Sluice has created the object.
pub(super) fn owner_id(object: &Value) -> Option<&str> {
    object["metadata"]["annotations"][CREATED_FOR].as_str()
}

/// An object without spec, to stand beside `original`.
pub(super) fn beside(original: &Value, api_version: &str, kind: &str) -> Value {
    let metadata = &original["metadata"];
    let name = canary_name(text(&metadata["name"]));
    json!({
        "apiVersion": api_version,
        "kind": kind,
        "metadata": {"name": name, "namespace": metadata["namespace"]},
    })
}

/// Gives `object` the labels and annotations that follow from `original`, whose role is `part`.
///
/// It does so once for each change of the original. Insisting would fight every controller and admission policy
/// that has its own value for a key.
pub(super) fn copy_metadata(object: &mut Value, original: &Value, part: Part) {
    let wanted =
        [("labels", keys::labels(original)), ("annotations", keys::annotations(original, part))];
    let metadata = &mut object["metadata"];
    let last: Value =
        serde_json::from_str(text(&metadata["annotations"][COPIED])).unwrap_or_default();
    let mut record = json!({"hash": fingerprint(&json!(wanted))});
    if last["hash"] == record["hash"] {
        return;
    }
    for (field, wanted) in wanted {
        let mut all = metadata[field].as_object().cloned().unwrap_or_default();
        all.retain(|key, value| match last[field].as_array() {
            Some(copied) => copied.iter().all(|it| text(it) != key),
            None => !keys::looks_copied(key, value, &original["metadata"][field]),
        });
        record[field] = wanted.keys().cloned().collect();
        all.extend(wanted);
        metadata[field] = all.into();
    }
    metadata["annotations"][COPIED] = json!(record.to_string());
}

/// Marks `object` as the Rollout's.
///
/// `original` is its second owner, so that it outlasts a foreground deletion of the Rollout until the routes
/// have left it. A finalizer would keep the Service, but the garbage collector would remove its endpoints.
pub(super) fn own(
    object: &mut Value,
    owner: Owner<'_>,
    original: &Value,
    api_version: &str,
    kind: &str,
) {
    let metadata = &mut object["metadata"];
    metadata["annotations"][CREATED_FOR] = json!(owner.id());
    let beside = json!({
        "apiVersion": api_version,
        "kind": kind,
        "name": original["metadata"]["name"],
        "uid": original["metadata"]["uid"],
    });
    // The garbage collector removes a reference to an owner that is being deleted.
    let controller = owner.metadata().deletion_timestamp.is_none().then(|| {
        json!({
            "apiVersion": owner.api_version(),
            "kind": owner.kind(),
            "name": owner.name(),
            "uid": owner.metadata().uid,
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
