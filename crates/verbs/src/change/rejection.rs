//! What the verbs do about a rejected revision: record it, or refuse to pass over its hold.

use engine::history::ReleaseHistory;
use engine::rejection::{ABORTED, Rejection};
use objects::Front;
use objects::cached::event::one_line;
use objects::ownership::last_syncer;
use objects::template::{ROLLOUT_TEMPLATE, WORKLOAD_TEMPLATE};
use serde_json::Value;
use view::state::RolloutState;

use crate::facts::StatefulsetRolloutFacts;
use crate::facts::revision::Revision;
use crate::facts::rollout::RolloutFacts;
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;
use crate::{RefusalReason, VerbError};

/// What the abort of a StatefulsetRollout rejects.
pub(super) fn of_statefulset_rollout(facts: &StatefulsetRolloutFacts) -> Option<Rejection> {
    let (set, current) = (facts.workload.as_ref()?, facts.current());
    let template = facts.rollout.spec.statefulset.template()?;
    let name = current.map(|it| it.name.as_str());
    is_new(&facts.history(), current).then(|| aborted(set, name, template))
}

/// What the abort of a Rollout rejects.
pub(super) fn of_rollout(facts: &RolloutFacts) -> Option<Rejection> {
    let workload = facts.workload.as_ref()?;
    let current = workload.revision_of(workload.template());
    // Until the operator sees a change, the status names the revision before it.
    let is_seen = RolloutState::of(&facts.rollout, Some(&workload.raw)) != RolloutState::Held;
    let release = facts.rollout.status.as_ref().and_then(|it| it.release()).filter(|_| is_seen);
    let name = release.map(|it| it.canary_revision.as_str());
    let name = name.or(current.map(|it| it.short_hash(workload.kind)));
    is_new(&facts.history(), current).then(|| aborted(workload, name, workload.template()))
}

/// Cancelling the way back to a revision that finished says nothing against that revision.
fn is_new(history: &ReleaseHistory, current: Option<&Revision>) -> bool {
    !current.is_some_and(|it| history.finished.iter().any(|name| it.is_called(name)))
}

/// A template that has no revision yet goes by its version.
fn aborted(workload: &WorkloadFacts, revision: Option<&str>, template: &Value) -> Rejection {
    let version = resources::version::pod_version(template).version;
    Rejection::new(revision.unwrap_or(&version), ABORTED, workload.read_at)
}

/// What the next sync does with a rollback, if Argo CD or Flux applies the template.
pub(super) fn sync_advice(
    found: &FoundRollout,
    workload: &WorkloadFacts,
    rejects: bool,
) -> Option<String> {
    let syncer = match found.front {
        Front::StatefulsetRollout => last_syncer(&found.raw, ROLLOUT_TEMPLATE),
        Front::Rollout | Front::BatchRelease | Front::TrafficRouting => {
            last_syncer(&workload.raw, WORKLOAD_TEMPLATE)
        }
    }?;
    let then = match rejects {
        true => "it is held back and the rollout reads as failed",
        false => "it is released again",
    };
    Some(format!("when {syncer} applies this version again, {then}, so revert or fix it in Git"))
}

/// Refuses a verb that has no meaning, or would release the revision, while it is `held`.
pub(super) fn refuse(found: &FoundRollout, held: Option<Rejection>) -> Result<(), VerbError> {
    held.map_or(Ok(()), |it| found.refuse(RefusalReason::WrongState, &holding(found, &it)))
}

/// The same for a restart, which would make a new revision of the rejected version.
pub(super) fn refuse_restart(
    found: &FoundRollout,
    held: Option<Rejection>,
) -> Result<(), VerbError> {
    let Some(held) = held else { return Ok(()) };
    let message = format!(
        "cannot restart its Pods, because that would release a rejected version. It {}\nRestart after \
         that. A Pod that you delete meanwhile comes back at the stable revision.",
        holding(found, &held)
    );
    found.refuse(RefusalReason::WrongState, &message)
}

/// What a rollback that rejects the template adds to its result.
pub(super) const REJECTS: &str =
    "If Argo CD or Flux then applies the undone version, it is held back until `sluice retry`";

/// The hold with its cause and the ways on, as a sentence without its subject.
pub(super) fn holding(found: &FoundRollout, held: &Rejection) -> String {
    format!(
        "keeps the stable revision and holds back {}, which was rejected: {}\nRevert or fix it in \
         Git, and sync. To go on with what Git has now, even if that is this revision:\n  {}",
        held.title(),
        one_line(&held.cause),
        found.command("retry")
    )
}
