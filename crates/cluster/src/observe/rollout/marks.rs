//! Reads which BatchRelease controls a workload from its annotations.

use api::batches::Rollout;
use api::batches::names::CONTROL_INFO;
use serde_json::Value;

use crate::cached::Resource;
use crate::caches::Stores;
use crate::workload::annotation;

/// Whether the workload is controlled by an existing BatchRelease that this Rollout does not own.
/// That release will hand it back.
pub(super) fn of_another(stores: &Stores, rollout: &Resource<Rollout>, object: &Value) -> bool {
    let Some(uid) = controller(object) else { return false };
    let mut living = stores.releases.in_namespace(&rollout.meta.namespace);
    living.any(|release| {
        let ours = release.meta.owner.as_ref().is_some_and(|owner| owner.uid == rollout.meta.uid);
        release.meta.uid == uid && !ours
    })
}

/// Whether the workload names a controlling BatchRelease.
pub(crate) fn controlled(object: &Value) -> bool {
    controller(object).is_some()
}

/// UID of the BatchRelease that control-info names.
fn controller(object: &Value) -> Option<String> {
    let info: Value = serde_json::from_str(annotation(object, CONTROL_INFO)?).ok()?;
    info["uid"].as_str().map(str::to_owned)
}
