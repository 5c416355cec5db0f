//! `approve`: approves the waiting step, or jumps to another one.

use engine::front::Style;
use engine::front::rollout::{Phase, StepState};
use engine::reason::Reason;
use objects::Front;
use resources::progress::{BatchReleaseProgress, Reported, RolloutProgress, Share};
use resources::rollout::{BatchRelease, Rollout};
use serde_json::json;
use view::check::CheckView;
use view::plan::plan;
use view::state::{RolloutState, held};
use view::wait::{Goal, WaitState};

use super::{Edit, checks};
use crate::find::FoundRollout;
use crate::observe::Observation;
use crate::read::decoded;
use crate::{RefusalReason, Session, VerbError, patch};

/// `check` is that of the current step, unless it is being waived.
pub(super) fn decide(
    found: &FoundRollout,
    step: Option<i64>,
    check: Option<&CheckView>,
) -> Result<Edit, VerbError> {
    let forward = check.filter(|it| step.is_none_or(|to| to > i64::from(it.status.watch.step)));
    checks::refuse_failed(found, forward)?;
    if let Some(edit) = checks::approve(found, check).filter(|_| step.is_none()) {
        return Ok(edit);
    }
    match found.front {
        Front::Rollout => steps(found, step, forward.is_some_and(CheckView::holds_step)),
        Front::BatchRelease | Front::TrafficRouting => batches(found, step),
        Front::StatefulsetRollout
            if let Some(run) = check.and_then(|it| it.status.awaited_run()) =>
        {
            let message = format!(
                "waits for its check {}, not for an approval. For the ways out:\n  {}",
                run.name(),
                found.command("get")
            );
            found.refuse(RefusalReason::WrongState, &message)
        }
        Front::StatefulsetRollout => found.refuse(
            RefusalReason::Unsupported,
            &format!(
                "has no steps to approve: raise spec.percent with\n  {} --percent NUMBER",
                found.command("approve")
            ),
        ),
    }
}

/// Whether this is a Rollout whose step takes an approval now.
pub(super) fn is_awaited(found: &FoundRollout) -> bool {
    found.front == Front::Rollout && RolloutProgress::read(&found.raw).is_ok_and(|it| waits(&it))
}

fn waits(status: &RolloutProgress) -> bool {
    status.step_state() == Some(StepState::StepPaused)
        && status.known_phase() == Some(Phase::Progressing)
}

fn steps(found: &FoundRollout, step: Option<i64>, is_checking: bool) -> Result<Edit, VerbError> {
    let rollout: Rollout = decoded(&found.raw, "rollout")?;
    let state = RolloutState::of(&rollout, None);

    let count = plan(&rollout).map_or(0, |plan| plan.steps.len());
    let status = RolloutProgress::of(&rollout);
    let waits = waits(&status);
    let current = status.step().unwrap_or(0);
    let next = status.canary.as_ref().and_then(|it| it.next_step);
    let later = match state {
        RolloutState::Paused(_) => {
            format!("; it is paused, and continues after:\n  {}", found.command("resume"))
        }
        _ => String::new(),
    };
    let when = if is_checking { " once the checks have passed" } else { "" };
    if let Some(step) = step.filter(|step| !(waits && Some(*step) == next)) {
        let known = usize::try_from(step).is_ok_and(|step| step <= count);
        if !known {
            return found.refuse(
                RefusalReason::NoSuchStep,
                &format!("has {count} steps, and {step} is not one of them; use 1 to {count}"),
            );
        }
        let runs = state.is_in_progress() && status.canary.is_some();
        if !runs {
            return found.refuse(
                RefusalReason::WrongState,
                &format!(
                    "has no release in progress, so there is no step to go to: it waits for {}",
                    state.waits_for()
                ),
            );
        }
        let dead_end = match held(&status).and_then(|it| it.known_reason()) {
            Some(Reason::TooFewReplicas) => Some("has no Pods to try"),
            Some(Reason::TooFewStablePods | Reason::StableDown) if !is_checking => {
                Some("cannot have its share of the requests")
            }
            _ => None,
        };
        if let Some(why) = dead_end.filter(|_| Some(step) == next) {
            let message = format!("skips step {current} of {count}, which {why}{later}");
            let last = usize::try_from(step).is_ok_and(|step| step == count);
            return Ok(Edit::by(patch::enter(found, step, last), message));
        }
        if Some(step) == next {
            return found.refuse(RefusalReason::WrongState, &format!(
                "continues to step {step} by itself after step {current}, which has not finished: it waits for \
                 {}",
                state.waits_for()
            ));
        }
        let back = if step <= current { "; Pods that were approved stay updated" } else { "" };
        return Ok(Edit::by(
            patch::jump(found, step),
            format!("goes from step {current} of {count} to step {step}{when}{back}{later}"),
        ));
    }
    if !waits {
        let remedy = match state {
            RolloutState::Paused(_) => format!(". To continue:\n  {}", found.command("resume")),
            _ => format!(". For details:\n  {}", found.command("get")),
        };
        return found.refuse(
            RefusalReason::WrongState,
            &format!(
                "has no step that waits for an approval: it waits for {}{remedy}",
                state.waits_for()
            ),
        );
    }
    let then = if usize::try_from(current).is_ok_and(|current| current >= count) {
        let rest = match rollout.spec.style() {
            Style::Partition => "the remaining Pods are updated",
            Style::Canary => "the Deployment itself is updated",
            Style::BlueGreen => "the old Pods are removed",
        };
        format!("{rest} and the release ends")
    } else {
        let size = plan(&rollout).ok().and_then(|plan| {
            let index = usize::try_from(current).ok()?;
            let share = Share::of_steps(&rollout).into_iter().nth(index).flatten();
            let share = share.map(|share| format!("; traffic: {share}")).unwrap_or_default();
            plan.steps.get(index).map(|step| format!("{}{share}", step.replicas))
        });
        let size = size.map(|size| format!(" ({size})")).unwrap_or_default();
        format!("step {}{size} comes next", current + 1)
    };
    let message = format!("step {current} of {count} is approved: {then}{when}{later}");
    Ok(Edit::by(patch::approve(found), message))
}

/// A standalone BatchRelease is approved by raising its `batchPartition`.
fn batches(found: &FoundRollout, step: Option<i64>) -> Result<Edit, VerbError> {
    let release: BatchRelease = decoded(&found.raw, "batchrelease")?;
    let plan = &release.spec.release_plan;
    let count = plan.batches.as_ref().map_or(0, Vec::len);
    let count = i64::try_from(count).unwrap_or(i64::MAX);
    let Some(partition) = plan.batch_partition else {
        return found
            .refuse(RefusalReason::WrongState, "has no batchPartition, so it needs no approval");
    };
    let status = BatchReleaseProgress::of(&release);
    let ready = status.is_batch_ready() && status.batch > partition;
    if step.is_none() && !ready {
        return found.refuse(
            RefusalReason::WrongState,
            &format!(
                "has no batch that waits: batch {} of {count} is {}",
                status.batch,
                status.batch_state.as_ref().map_or("not begun", Reported::name)
            ),
        );
    }
    // Batches are counted from 0 in the partition, and from 1 here.
    let to = step.map_or(partition + 1, |step| step - 1);
    let (partition, words) = match to {
        to if to < count => (json!(to), format!("may continue to batch {} of {count}", to + 1)),
        _ if step.is_some() => {
            return found.refuse(
                RefusalReason::NoSuchStep,
                &format!("has {count} batches; give 1 to {count}"),
            );
        }
        _ => {
            (json!(null), "is finishing: the workload's own controller updates the rest".to_owned())
        }
    };
    let body = json!({
        "metadata": {"resourceVersion": found.version()},
        "spec": {"releasePlan": {"batchPartition": partition}},
    });
    Ok(Edit::by(patch::merge(found, body), words))
}

pub(super) async fn unless_idle(
    session: &Session,
    found: &FoundRollout,
) -> Result<Edit, VerbError> {
    let Observation { verdict, summary, .. } =
        Observation::at(session, found, &[Goal::Done]).await?;
    if summary.front == Front::Rollout
        && summary.current
        && summary.state == RolloutState::Healthy
        && let Some(blocked) = summary.blocked
    {
        return Ok(Edit::none(format!("has nothing to approve, but is blocked: {blocked}")));
    }
    // A StatefulsetRollout is also done at a partial percentage.
    if found.front != Front::StatefulsetRollout && matches!(verdict, WaitState::Reached(_)) {
        return Ok(Edit::none("has nothing to approve: every Pod is up to date"));
    }
    decide(found, None, checks::current(found)?.as_ref())
}
