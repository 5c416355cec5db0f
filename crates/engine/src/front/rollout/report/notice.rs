//! Derives Events from status changes.

use super::Report;
use crate::checks;
use crate::event::EventReason;
use crate::front::rollout::{Canary, ConditionKind, Phase, Stage, Status, StepState};
use crate::reason::Reason;

/// Adds the Events for the status change.
pub(super) fn report(cx: &mut Report<'_>) {
    let (old, new) = (&cx.world.status, cx.status.clone());
    let (was, is) = (cx.stored_stage, cx.stage());
    let began = |stage| is == stage && was != stage;
    if began(Stage::Paused) {
        cx.notify(EventReason::Paused, false, new.message.clone());
    }
    if was == Stage::Paused && is == Stage::Rolling {
        cx.notify(EventReason::Resumed, false, "Rollout resumed");
    }
    if began(Stage::Completed) {
        let done = new.condition(ConditionKind::Succeeded).is_some_and(|it| it.holds);
        let event = if done { EventReason::Completed } else { EventReason::Canceled };
        cx.notify(event, false, new.message.clone());
    }
    if let (Some(before), Some(after)) = (&old.canary, &new.canary)
        && approved(before, after, cx.cut_short)
    {
        cx.notify(
            EventReason::Approved,
            false,
            format!("step {} is approved", before.current_step),
        );
    }
    for (phase, event) in
        [(Phase::Disabled, EventReason::Disabled), (Phase::Disabling, EventReason::Disabling)]
    {
        if new.phase == Some(phase) && old.phase != Some(phase) {
            cx.notify(event, false, new.message.clone());
        }
    }
    for notice in checks::notices(old.check.as_ref(), new.check.as_ref()) {
        cx.send(notice);
    }
    let blocked = |status: &Status| status.condition(ConditionKind::Blocked).cloned();
    if let Some(now) = blocked(&new).filter(|now| !now.reason.is_transient())
        && !checks::has_own_notice(now.reason)
        && now.reason != Reason::RevisionRejected
        && blocked(old).is_none_or(|before| before.reason != now.reason)
    {
        cx.warn_once(now.reason, now.message);
    }
    let gone = |status: &Status| status.condition(ConditionKind::WorkloadFound).is_some();
    if gone(&new) && !gone(old) {
        let name = &cx.world.rollout.workload;
        let text = format!("{name} does not exist; the release keeps its status and step");
        cx.notify(Reason::WorkloadNotFound, true, text);
    }
}

/// Somebody wrote `StepReady`, and the step is left now.
fn approved(before: &Canary, after: &Canary, cut_short: Option<StepState>) -> bool {
    before.state == StepState::StepReady
        && before.canary_revision == after.canary_revision
        && (cut_short.unwrap_or(after.state) != StepState::StepReady
            || after.current_step != before.current_step)
}
