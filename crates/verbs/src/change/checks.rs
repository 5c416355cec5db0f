//! What the verbs do about a step's checks: waive them, retry them, or refuse to pass over their failure.

use engine::checks::JobState;
use engine::quantity::Percent;
use objects::Front;
use objects::cached::event::one_line;
use resources::progress::{RolloutProgress, StatefulsetRolloutProgress};
use resources::rollout::Rollout;
use resources::statefulset_rollout::StatefulsetRollout;
use view::check::CheckView;

use super::{Edit, approve, percent};
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{RefusalReason, VerbError, patch};

/// The checks of the step in progress, if it has any.
pub(super) fn current(found: &FoundRollout) -> Result<Option<CheckView>, VerbError> {
    let (status, meta) = match found.front {
        Front::Rollout => {
            let rollout: Rollout = decoded(&found.raw, "rollout")?;
            (RolloutProgress::of(&rollout).check, rollout.metadata)
        }
        Front::StatefulsetRollout => {
            let rollout: StatefulsetRollout = decoded(&found.raw, "statefulsetrollout")?;
            (StatefulsetRolloutProgress::of(&rollout).check, rollout.metadata)
        }
        Front::BatchRelease | Front::TrafficRouting => return Ok(None),
    };
    Ok(status.filter(|it| it.is_open()).map(|it| CheckView::of(it, &meta)))
}

/// Refuses to go forward from a step whose checks have failed.
pub(super) fn refuse_failed(
    found: &FoundRollout,
    check: Option<&CheckView>,
) -> Result<(), VerbError> {
    let Some(check) = check.filter(|it| it.has_failed()) else { return Ok(()) };
    let again = check
        .failed_run()
        .map_or("watch the step again".to_owned(), |it| format!("run {it} again"));
    let message = format!(
        "has failed its checks at {}: {}\nTo roll it back:\n  {}\nTo {again}:\n  {}\nTo go \
         on although they failed:\n  {}",
        check.step(found.front),
        one_line(&check.status.summary()),
        found.command("abort"),
        found.command("retry"),
        found.skip_command(),
    );
    found.refuse(RefusalReason::WrongState, &message)
}

/// Waives the checks of the current step, and approves what `approve` would without them.
pub(super) fn skip(
    found: &FoundRollout,
    note: &str,
    to_step: Option<i64>,
    to_percent: Option<Percent>,
) -> Result<Edit, VerbError> {
    let Some(check) = current(found)? else {
        let message = format!(
            "has no checks to skip: no step of a release is being checked. For details:\n  {}",
            found.command("get")
        );
        return found.refuse(RefusalReason::WrongState, &message);
    };
    let approval = match to_percent {
        Some(to) => Some(percent::decide(found, to, None)?),
        None if to_step.is_some() || approve::is_awaited(found) => {
            Some(approve::decide(found, to_step, None)?)
        }
        None => None,
    };
    let (status, step) = (&check.status, check.step(found.front));
    let mut edit = if status.holds_step() || status.wanted().is_some() {
        // It names its step, so it waives no later one and needs no resourceVersion. With one it would
        // conflict with the approval, and the next attempt could find the next step.
        let waiver = patch::annotate(found, &resources::step_check::skip(status, note));
        let what = status
            .waivable_run()
            .map_or(format!("the checks of {step}"), |it| it.name().to_owned());
        Edit::by(waiver, format!("goes on without {what}"))
    } else {
        Edit::none(format!(
            "has nothing to waive: the checks of {step} are {}",
            status.verdict.name()
        ))
    };
    if let Some(approval) = approval {
        // The approval goes first: it is guarded, and the checks hold it until they are waived.
        edit.writes.splice(..0, approval.writes);
        let subject = if to_step.is_some() || to_percent.is_some() { "it " } else { "" };
        edit.message = format!("{}; {subject}{}", edit.message, approval.message);
    }
    edit.message += &running_job(found, &check);
    Ok(edit)
}

/// What to add to a message if a Job runs that the release will no longer wait for.
pub(super) fn running_job(found: &FoundRollout, check: &CheckView) -> String {
    let job = check.status.awaited_run().and_then(|run| run.job.as_ref());
    let name = job.filter(|it| it.state == JobState::Started).map(|it| &it.name);
    let words = |name| {
        format!(
            "\nJob {name} goes on running. To stop it:\n  kubectl delete job {name} -n {}",
            found.namespace
        )
    };
    name.map(words).unwrap_or_default()
}

/// Approves the check that waits for a person, if one does.
pub(super) fn approve(found: &FoundRollout, check: Option<&CheckView>) -> Option<Edit> {
    let status = &check?.status;
    let approval = status.awaited_approval()?;
    let message =
        format!("is approved {}, as its check {} asks", approval.when.words(), approval.name());
    // It names its run, so it approves no later one.
    Some(Edit::by(patch::annotate(found, &resources::step_check::skip(status, "")), message))
}

/// Clears a failure that waits for a person, or runs a Job again.
pub(super) fn retry(found: &FoundRollout, check: &CheckView) -> Edit {
    let message = match check.failed_run() {
        Some(name) => format!("runs {name} again"),
        None => format!("watches {} again, for a whole duration", check.step(found.front)),
    };
    Edit::by(patch::annotate(found, &resources::step_check::retry(&check.status)), message)
}
