//! The patches that restore an earlier revision. `sluice abort`, `sluice undo` and `onFailure: RollBack` all
//! send these.
//!
//! They change the template and no setting. What applies to the one rollback is said in annotations.

pub mod defaults;
mod last_applied;
pub mod leftovers;
mod parts;
pub mod rejected;

use engine::rejection::Rejection;
use resources::rollout::names::{POD_TEMPLATE_HASH, RESTORED_FIELDS, SKIP_STEPS};
use resources::statefulset_rollout::{ROLLBACK_ANNOTATION, RollbackMark};
use serde_json::{Map, Value, json};

use crate::json::LAST_APPLIED;
use crate::json::annotation;
use crate::template::ROLLOUT_TEMPLATE;
use crate::template::WORKLOAD_TEMPLATE;

/// Where a StatefulsetRollout goes back to.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    /// The name of the ControllerRevision.
    pub revision: &'a str,
    /// Its template.
    pub template: &'a Value,
    /// Whether to go back although the rollout is paused.
    pub despite_pause: bool,
    /// Why the current template is rejected, if it is.
    pub rejection: Option<&'a Rejection>,
}

/// The JSON patch of the StatefulsetRollout `live`, whose StatefulSet is `set`. Both are whole objects.
pub fn statefulset_rollout(live: &Value, set: &Value, to: Target<'_>) -> Value {
    // Unlike the rollout's own template, the set's has the same defaults as a revision's.
    let mut annotations = records(live, ROLLOUT_TEMPLATE, &set["spec"]["template"], to.template);
    let changes_spec = live.pointer(ROLLOUT_TEMPLATE) != Some(to.template);
    let mark = RollbackMark {
        revision: to.revision.to_owned(),
        template: resources::canonical::fingerprint(to.template),
        generation: live["metadata"]["generation"].as_i64().unwrap_or(0) + i64::from(changes_spec),
        despite_pause: to.despite_pause,
    };
    annotations.insert(ROLLBACK_ANNOTATION.to_owned(), json!(mark.text()));
    let current = live.pointer(ROLLOUT_TEMPLATE).unwrap_or(&Value::Null);
    let [current, restored] = [current, to.template].map(defaults::without_defaults);
    annotations.extend(rejected::entry(to.rejection, &current, &restored));
    restoring(live, ROLLOUT_TEMPLATE, to.template, annotations)
}

/// The merge patch that removes from a StatefulsetRollout what [`statefulset_rollout`] has noted.
pub fn clear() -> Value {
    json!({"metadata": {"annotations": {ROLLBACK_ANNOTATION: null, RESTORED_FIELDS: null}}})
}

/// The JSON patch of a Rollout's workload `live`, which is the whole object. `skip_steps` overrides the
/// Rollout's `rollback-in-batch`.
pub fn workload(
    live: &Value,
    template: &Value,
    skip_steps: bool,
    rejection: Option<&Rejection>,
) -> Value {
    let mut annotations = records(live, WORKLOAD_TEMPLATE, &live["spec"]["template"], template);
    annotations.extend(rejected::entry(rejection, &live["spec"]["template"], template));
    if skip_steps {
        annotations.insert(SKIP_STEPS.to_owned(), json!("true"));
    }
    restoring(live, WORKLOAD_TEMPLATE, template, annotations)
}

/// The annotations with which the next apply gives its manifest's template, or else a warning. Null removes
/// one. A server-side apply needs neither: see [`crate::ownership`].
pub(crate) fn records(
    live: &Value,
    pointer: &str,
    rejected: &Value,
    restored: &Value,
) -> Map<String, Value> {
    let mut annotations = Map::new();
    if let Some(record) = last_applied::after(live, pointer, restored) {
        annotations.insert(LAST_APPLIED.to_owned(), json!(record));
    }
    let note = leftovers::note(live, rejected, restored);
    if note.as_deref() != annotation(live, RESTORED_FIELDS) {
        annotations.insert(RESTORED_FIELDS.to_owned(), json!(note));
    }
    annotations
}

fn restoring(live: &Value, pointer: &str, template: &Value, changes: Map<String, Value>) -> Value {
    let metadata = &live["metadata"];
    let mut fields = vec![(pointer, template.clone())];
    if !changes.is_empty() {
        let mut annotations = metadata["annotations"].as_object().cloned().unwrap_or_default();
        annotations.extend(changes);
        annotations.retain(|_, value| !value.is_null());
        fields.push(("/metadata/annotations", Value::Object(annotations)));
    }
    guarded(metadata["resourceVersion"].as_str().unwrap_or_default(), &fields)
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
