//! Reads and writes the record of a rejected revision.

use engine::rejection::Rejection;
use resources::rejection::{ANNOTATION, Record, RejectedStatus};
use resources::version::pod_version;
use serde_json::Value;

use super::last_applied;
use crate::json::LAST_APPLIED;
use crate::json::annotation;
use crate::ownership;
use crate::template::template_fingerprint;

/// The record on a workload or StatefulsetRollout.
pub fn read(object: &Value) -> Option<Record> {
    Record::parse(annotation(object, ANNOTATION)?)
}

/// The annotation for a rollback from the template `rejected` to `restored`. `None` if they are the same: the
/// stable template must never be held.
pub fn entry(
    rejection: Option<&Rejection>,
    rejected: &Value,
    restored: &Value,
) -> Option<(String, Value)> {
    let status =
        RejectedStatus { image: distinguishing_image(rejected, restored), ..rejection?.into() };
    let restored_version = pod_version(restored).version;
    let [template, restored] = [rejected, restored].map(template_fingerprint);
    let record = Record { rejected: status, template, restored, restored_version };
    (record.template != record.restored).then(|| (ANNOTATION.to_owned(), record.text().into()))
}

/// The first image that only the rejected template has, or else its first.
fn distinguishing_image(rejected: &Value, restored: &Value) -> String {
    let [rejected, restored] = [rejected, restored].map(|template| {
        let lists = ["containers", "initContainers"].map(|it| template["spec"][it].as_array());
        Vec::from_iter(lists.into_iter().flatten().flatten().filter_map(|it| it["image"].as_str()))
    });
    let image = rejected.iter().find(|it| !restored.contains(it)).or(rejected.first());
    image.copied().unwrap_or_default().to_owned()
}

/// The record on a workload, unless a change that no webhook saw has made it void.
pub fn in_force(workload: &Value) -> Option<Record> {
    read(workload).filter(|record| {
        (record.rejected.held && is_stored(record, workload))
            || record.restored == template_fingerprint(&workload["spec"]["template"])
    })
}

/// Whether a workload has the rejected template.
pub fn is_stored(record: &Record, workload: &Value) -> bool {
    record.template == template_fingerprint(&workload["spec"]["template"])
}

/// `new` with the template at `pointer` as in `old`. The tool's records of what it has applied go back too, or its
/// next apply would leave the fields that only the stable template has.
pub fn with_stable_template(old: &Value, new: &Value, pointer: &str) -> Value {
    let mut kept = new.clone();
    let Some((stable, template)) = old.pointer(pointer).zip(kept.pointer_mut(pointer)) else {
        return kept;
    };
    template.clone_from(stable);
    if let Some(applied) = last_applied::unchanged(old, new, pointer) {
        kept["metadata"]["annotations"][LAST_APPLIED] = applied.into();
    }
    if let Some(owners) = ownership::with_template_of(old, new) {
        kept["metadata"]["managedFields"] = owners;
    }
    kept
}
