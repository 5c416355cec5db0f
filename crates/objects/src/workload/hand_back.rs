//! The one merge patch that hands a workload back: the user's own strategy restored, all marks removed.

use engine::front::batch_release::{Control, Original, is_held, original};
use engine::rejection::Rejection;
use resources::rollout::names::{ABORTED, CONTROL_INFO, IN_PROGRESSING, SKIP_STEPS};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{ExtraMetadata, Ownership, Snapshot, annotated, difference, label, marked};
use crate::cached::CachedWorkload;
use crate::json::annotation;
use crate::kind::Kind;
use crate::rollback::{records, rejected};
use crate::template::WORKLOAD_TEMPLATE;

/// The operator's patch. `freeze` removes only the marks, so the Pods stay held.
pub fn patch(kind: Kind, object: &Value, restore: Option<Original>, freeze: bool) -> Value {
    let patcher = kind.adapter(object).patcher;
    let mut patch = json!({});
    if let Some(restore) = restore.filter(|_| !freeze) {
        patch = patcher.hand_back(object, Some(restore));
    }
    let extra = match freeze {
        true => ExtraMetadata { annotations: &[], labels: &[] },
        false => patcher.extra_metadata(),
    };
    let marks = [IN_PROGRESSING, CONTROL_INFO, ABORTED, SKIP_STEPS].iter().chain(extra.annotations);
    for name in marks.filter(|name| annotation(object, name).is_some()) {
        patch["metadata"]["annotations"][*name] = Value::Null;
    }
    for name in extra.labels.iter().filter(|name| label(object, name).is_some()) {
        patch["metadata"]["labels"][*name] = Value::Null;
    }
    patch
}

/// The patch that aborts a release without the operator. It restores `template` in the same update that ends
/// the hold: in any other order the workload's controller would roll out the aborted version.
///
/// # Errors
/// `object` cannot be read as a workload.
pub fn abort(
    kind: Kind,
    object: &Value,
    template: &Value,
    rejection: Option<&Rejection>,
) -> Result<Value, serde_json::Error> {
    let mut patch = patch_from_workload(kind, object)?;
    let version = object["metadata"]["resourceVersion"].clone();
    patch["metadata"]["annotations"][ABORTED] = version.clone();
    patch["metadata"]["resourceVersion"] = version;
    let rejected = &object["spec"]["template"];
    patch["spec"]["template"] = difference(rejected, template);
    let mut annotations = records(object, WORKLOAD_TEMPLATE, rejected, template);
    annotations.extend(rejected::entry(rejection, rejected, template));
    for (name, value) in annotations {
        patch["metadata"]["annotations"][name] = value;
    }
    Ok(patch)
}

/// `object` as it would be once it is handed back.
pub fn lifted(kind: Kind, object: &Value) -> Value {
    let mut lifted = object.clone();
    if let Ok(patch) = patch_from_workload(kind, object) {
        json_patch::merge(&mut lifted, &patch);
    }
    lifted
}

/// The patch of a hand-back, from the workload alone.
fn patch_from_workload(kind: Kind, object: &Value) -> Result<Value, serde_json::Error> {
    let seen = CachedWorkload::deserialize(object)?;
    // The strategy is saved on the workload itself, so nothing that it owns is needed.
    let (pods, sets, revisions) = Default::default();
    let snapshot = Snapshot {
        kind,
        seen: &seen,
        object: object.clone(),
        pods,
        sets,
        revisions,
        canary: None,
        create_failure: None,
    };
    let ownership = Ownership { control: Control::Free, in_progressing: marked(object) };
    let body = kind.adapter(object).reader.body(&snapshot, ownership);
    Ok(patch(kind, object, is_held(&body).then(|| original(&body)), false))
}

/// Whether [`abort`] has handed the workload back, and nothing has held it since.
pub fn is_aborted(object: &Value) -> bool {
    annotated(object, &[ABORTED]) && !annotated(object, &[IN_PROGRESSING, CONTROL_INFO])
}

/// Ownership does not affect how a workload is handed back.
pub fn unclaimed(object: &Value) -> Ownership {
    Ownership { control: Control::Free, in_progressing: marked(object) }
}
