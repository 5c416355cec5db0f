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
pub(crate) fn of(rollout: &Value) -> Option<Rejection> {
    RejectedStatus::deserialize(&rollout["status"]["rejected"]).ok().as_ref().map(Into::into)
}

/// The same, if it has been applied again and is held.
pub(crate) fn held(rollout: &Value) -> Option<Rejection> {
    of(rollout).filter(|it| it.held)
}

/// The rejected one among a workload's revisions. A status does not call a Deployment's by its ReplicaSet's hash.
pub(crate) fn revision<'a>(
    rejection: &Rejection,
    workload: &'a WorkloadFacts,
) -> Option<&'a Revision> {
    workload.revision(&rejection.revision).or_else(|| {
        let record = rejected::read(&workload.raw)?;
        workload.revisions.iter().find(|it| template_fingerprint(&it.template) == record.template)
    })
}

/// Whether a workload has the template that was rejected. The webhook may have kept the stable one.
pub(crate) fn has_template(workload: &Value) -> bool {
    rejected::read(workload)
        .is_some_and(|it| it.template == template_fingerprint(&workload["spec"]["template"]))
}

/// Whether a workload is past the hold that its Rollout's status may still show: by a retry or another template.
pub(crate) fn has_ended(workload: &Value) -> bool {
    !rejected::read(workload).is_some_and(|it| it.rejected.held) && !has_template(workload)
}

/// What `get` notes about a rejection that holds nothing yet.
pub(crate) fn note(rollout: &Value) -> Option<String> {
    let revision = of(rollout).filter(|it| !it.held)?.title();
    Some(format!("{revision} was rejected, and is held back if Argo CD or Flux applies it again"))
}
