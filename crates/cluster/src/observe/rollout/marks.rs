//! Reads which BatchRelease controls a workload from its annotations.

use objects::cached::meta::Meta;
use objects::json::annotation;
use resources::rollout::Rollout;
use resources::rollout::names::{CONTROL_INFO, IN_PROGRESSING};
use serde_json::Value;

use crate::cache::Stores;
use crate::cache::resource::Resource;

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

/// Sluice's annotation on a BatchRelease that a Rollout has written. Unlike the owner, it survives a restore.
pub(crate) const WRITTEN_BY_ROLLOUT: &str = "sluice.dev/written-by-rollout";

/// Whether a BatchRelease is a restored copy of the one through which a Rollout was releasing the workload: it
/// has that one's name, but neither its UID nor its owner.
pub(crate) fn is_restored_copy(release: &Meta, object: &Value) -> bool {
    let names_it = |mark, key| field(object, mark, key).as_ref() == Some(&release.name);
    let was_rollouts = match controller(object) {
        Some(uid) => uid != release.uid && names_it(CONTROL_INFO, "name"),
        // The backup was taken before it took the workload over.
        None => release.annotations.contains_key(WRITTEN_BY_ROLLOUT),
    };
    release.owner.is_none() && names_it(IN_PROGRESSING, "rolloutName") && was_rollouts
}

/// UID of the BatchRelease that control-info names.
fn controller(object: &Value) -> Option<String> {
    field(object, CONTROL_INFO, "uid")
}

/// A field of an annotation that holds JSON.
fn field(object: &Value, mark: &str, key: &str) -> Option<String> {
    let value: Value = serde_json::from_str(annotation(object, mark)?).ok()?;
    value[key].as_str().map(str::to_owned)
}
