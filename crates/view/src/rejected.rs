//! The revision that `onFailure` or an abort took back, as a rollout's status shows it.

use engine::rejection::Rejection;
use objects::rollback::rejected;
use objects::template::template_fingerprint;
use resources::rejection::RejectedStatus;
use serde::Deserialize;
use serde_json::Value;

/// The rejection of a Rollout or StatefulsetRollout.
pub fn of(rollout: &Value) -> Option<Rejection> {
    RejectedStatus::deserialize(&rollout["status"]["rejected"]).ok().as_ref().map(Into::into)
}

/// The same, if it has been applied again and is held.
pub fn held(rollout: &Value) -> Option<Rejection> {
    of(rollout).filter(|it| it.held)
}

/// Whether a workload has the template that was rejected. The webhook may have kept the stable one.
pub fn has_template(workload: &Value) -> bool {
    rejected::read(workload)
        .is_some_and(|it| it.template == template_fingerprint(&workload["spec"]["template"]))
}

/// Whether a workload is past the hold that its Rollout's status may still show: by a retry or another template.
pub fn has_ended(workload: &Value) -> bool {
    !rejected::read(workload).is_some_and(|it| it.rejected.held) && !has_template(workload)
}

/// The version that the Pods run, if the workload has the rejected template. Empty if it is not on record.
pub(crate) fn running_version(workload: &Value) -> Option<String> {
    rejected::read(workload).filter(|_| has_template(workload)).map(|it| it.restored_version)
}

/// The workload's record, as it has to be for a copy whose template is cut down to `template`.
pub(crate) fn record_beside(workload: &Value, template: &Value) -> Option<String> {
    let mut record = rejected::read(workload)?;
    if has_template(workload) {
        record.template = template_fingerprint(template);
    }
    Some(record.text())
}
