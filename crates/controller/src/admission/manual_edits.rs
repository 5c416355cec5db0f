//! Warns a user who edits or scales a StatefulSet that a `StatefulsetRollout` manages. Never denies.

use cluster::observe::statefulset_rollout::manager;
use engine::front::statefulset_rollout::{VersionLeak, manual_edit};
use objects::Key;
use resources::statefulset_rollout::drift;
use serde_json::Value;

use super::Webhook;

/// The warning for an update of a StatefulSet or its scale, if the operator is going to revert it.
pub(super) fn warning(admission: &Webhook, request: &Value) -> Option<String> {
    let key = Key::new(request["namespace"].as_str()?, request["name"].as_str()?);
    let (rollout, desired) = manager(&admission.triggers.caches, key)?;
    let (old, new) = (&request["oldObject"], &request["object"]);
    // A Scale has `spec.replicas` in the same place. It lacks the other fields both before and after.
    let before = drift(old, desired.document());
    let mut fields = drift(new, desired.document());
    fields.retain(|field| !before.contains(field));
    let on_delete = |set: &Value| set["spec"]["updateStrategy"]["type"] == "OnDelete";
    if rollout.version_leak != VersionLeak::Prevent && on_delete(old) && !on_delete(new) {
        fields.push(manual_edit::STRATEGY.to_owned());
    }
    manual_edit::warning(&rollout, &fields)
}
