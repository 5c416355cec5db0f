//! Shared by `undo` and `abort`: refusals, and how a revision is described.

use engine::front::rollout::Phase;
use resources::progress::RolloutProgress;
use resources::rollout::names::ROLLBACK_IN_BATCH;

use crate::facts::revision::{Revision, describe};
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;
use crate::{RefusalReason, VerbError};

pub(super) fn no_workload<T>(found: &FoundRollout) -> Result<T, VerbError> {
    found.refuse(
        RefusalReason::NoWorkload,
        "cannot roll back: its workload does not exist, or is of an unsupported kind",
    )
}

pub(super) fn no_stable<T>(found: &FoundRollout, workload: &WorkloadFacts) -> Result<T, VerbError> {
    let message = format!("has no stable revision to go back to. {}", choices(found, workload));
    found.refuse(RefusalReason::NoStableRevision, &message)
}

/// The workload's revisions, and the command that goes to one of them.
pub(super) fn choices(found: &FoundRollout, workload: &WorkloadFacts) -> String {
    let revisions: Vec<String> = workload.revisions.iter().map(describe).collect();
    if let [only] = revisions.as_slice() {
        return format!("The cluster keeps only {only}. To go back, apply an earlier manifest");
    }
    format!(
        "Its revisions:\n  {}\nTo go to one of them:\n  {} --to-revision NUMBER",
        revisions.join("\n  "),
        found.command("undo")
    )
}

/// Whether a rollback of this Rollout goes through its steps.
pub(super) fn in_batches(found: &FoundRollout, workload: &WorkloadFacts) -> bool {
    found.raw["metadata"]["annotations"][ROLLBACK_IN_BATCH] == "true"
        && workload.kind.facts().rolls_back_in_batches
        && found.raw["status"]["sharedRouting"].is_null()
}

/// Pods that run another revision, and all of them; those that are going already are left out.
pub(super) fn moves(workload: &WorkloadFacts, to: &Revision) -> (usize, usize) {
    let staying = workload.pods.iter().filter(|pod| pod.deletion.is_none());
    staying
        .fold((0, 0), |(moving, all), pod| (moving + usize::from(pod.revision != to.hash), all + 1))
}

/// Adds the way out to a write that failed because the webhook is down during a release.
pub(super) fn suggest_abort(found: &FoundRollout, mut error: VerbError) -> VerbError {
    if let VerbError::WebhookDown { abortable, .. } = &mut error
        && RolloutProgress::read(&found.raw)
            .is_ok_and(|it| it.known_phase() == Some(Phase::Progressing))
    {
        *abortable = Some(found.command("abort"));
    }
    error
}
