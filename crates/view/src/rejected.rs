//! The revision that `onFailure` or an abort took back, as a rollout's status shows it.

use cluster::rollback::rejected;
use cluster::workload::template_fingerprint;
use engine::rejection::Rejection;
use resources::rejection::RejectedStatus;
use serde::Deserialize;
use serde_json::Value;

use crate::facts::revision::Revision;
use crate::facts::workload::WorkloadFacts;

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

/// What `get` notes about a rejection that holds nothing yet.
pub fn note(rollout: &Value) -> Option<String> {
    let revision = of(rollout).filter(|it| !it.held)?.title();
    Some(format!("{revision} was rejected, and is held back if Argo CD or Flux applies it again"))
}
