//! Reads and writes the record of a rejected revision.

use api::rejection::{ANNOTATION, Record};
use engine::rejection::Rejection;
use serde_json::Value;

use crate::workload::{annotation, template_fingerprint};

/// The record on a workload or StatefulsetRollout.
pub fn read(object: &Value) -> Option<Record> {
    Record::parse(annotation(object, ANNOTATION)?)
}

/// The annotation for a rollback from the template `rejected` to `restored`. `None` if they are the same: the
/// stable template must never be held.
pub(crate) fn entry(
    rejection: Option<&Rejection>,
    rejected: &Value,
    restored: &Value,
) -> Option<(String, Value)> {
    let [template, restored] = [rejected, restored].map(template_fingerprint);
    let record = Record { rejected: rejection?.into(), template, restored };
    (record.template != record.restored).then(|| (ANNOTATION.to_owned(), record.text().into()))
}
