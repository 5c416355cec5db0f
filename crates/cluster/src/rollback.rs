//! The patches that restore the stable revision. `sluice abort` and `onFailure: RollBack` both send these.

use api::batches::names::{POD_TEMPLATE_HASH, ROLLBACK_IN_BATCH};
use engine::history::ReleaseHistory;
use engine::rollback::OnFailure;
use serde_json::{Value, json};

use crate::caches::Stores;
use crate::subject::WorkloadKey;

/// The JSON patch of a StatefulsetRollout at this resourceVersion.
pub fn statefulset_rollout(version: &str, template: &Value) -> Value {
    let fields = [
        ("/spec/statefulset/spec/template", template.clone()),
        ("/spec/percent", json!(100)),
        ("/spec/pauseRequested", json!(false)),
    ];
    guarded(version, &fields)
}

/// The JSON patch of a Rollout's workload at this resourceVersion.
pub fn workload(version: &str, template: &Value) -> Value {
    guarded(version, &[("/spec/template", template.clone())])
}

/// The merge patch of a Rollout that would roll back through its steps. Send it before [`workload`].
pub fn skip_steps() -> Value {
    json!({"metadata": {"annotations": {ROLLBACK_IN_BATCH: null}}})
}

/// A JSON patch that sets `fields`, and conflicts unless the object is still at this resourceVersion.
pub fn guarded(version: &str, fields: &[(&str, Value)]) -> Value {
    let guard = json!({"op": "replace", "path": "/metadata/resourceVersion", "value": version});
    let fields =
        fields.iter().map(|(path, value)| json!({"op": "add", "path": path, "value": value}));
    Value::Array(std::iter::once(guard).chain(fields).collect())
}

/// The Pod template of a ReplicaSet or ControllerRevision, ready to be written into its workload.
pub fn template(revision: &Value) -> Value {
    let mut template = revision.get("data").unwrap_or(revision)["spec"]["template"].clone();
    clean(&mut template);
    template
}

/// Removes the fields that controllers add to a revision's template.
pub fn clean(template: &mut Value) {
    if let Some(map) = template.as_object_mut() {
        map.remove("$patch");
    }
    if let Some(metadata) = template["metadata"].as_object_mut() {
        metadata.retain(|key, value| key != "creationTimestamp" || !value.is_null());
        if let Some(labels) = metadata.get_mut("labels").and_then(Value::as_object_mut) {
            labels.remove(POD_TEMPLATE_HASH);
        }
    }
}

/// Whether a status means this revision by `word`: its name, its hash, or the suffix of its name.
pub fn is_called(name: &str, hash: &str, word: &str) -> bool {
    !word.is_empty()
        && (hash == word
            || name == word
            || name.strip_suffix(word).is_some_and(|rest| rest.ends_with('-')))
}

/// The API path of the revision that `policy` would restore, if the cluster still has it.
pub(crate) fn source(
    stores: &Stores,
    workload: Option<&WorkloadKey>,
    policy: OnFailure,
    history: &ReleaseHistory,
) -> Option<String> {
    let stable = history.stable().filter(|_| policy == OnFailure::RollBack)?;
    let uid = &stores.workload(workload?)?.meta.uid;
    let sets = stores.replica_sets.owned_by(uid).map(|it| ("replicasets", &it.meta, it.hash()));
    let revisions =
        stores.revisions.owned_by(uid).map(|it| ("controllerrevisions", &it.meta, it.hash()));
    let (plural, meta, _) =
        sets.chain(revisions).find(|(_, meta, hash)| is_called(&meta.name, hash, stable))?;
    Some(format!("/apis/apps/v1/namespaces/{}/{plural}/{}", meta.namespace, meta.name))
}
