//! Says that a [rejected revision](crate::rejection) is held.

use super::Report;
use crate::front::rollout::advance::phase;
use crate::front::rollout::{ConditionKind, Phase, Reconcile};
use crate::reason::Reason;
use crate::rejection::Rejection;

pub(super) fn report(cx: &mut Report<'_>) {
    let reason = Reason::RevisionRejected;
    let says = |kind| cx.world.status.condition(kind).is_some_and(|it| it.reason == reason);
    let (was_blocked, was_told) = (says(ConditionKind::Blocked), says(ConditionKind::Stalled));
    if cx.status.obstacle().is_some() {
        // An obstacle has put its own message there.
        return;
    }
    let held = message(cx);
    if let Some(text) = held.as_ref().filter(|_| !was_told) {
        cx.warn_once(reason, text);
    }
    if cx.status.phase == Some(Phase::Healthy) && (held.is_some() || was_blocked) {
        cx.set_message(held.unwrap_or_else(|| phase::HEALTHY.to_owned()));
    }
}

/// What to say while the revision is held.
pub(super) fn message(cx: &Reconcile<'_>) -> Option<String> {
    let active = matches!(cx.status.phase, Some(Phase::Healthy | Phase::Progressing));
    cx.status.rejected.as_ref().filter(|it| it.held && active).map(Rejection::message)
}

/// The condition `Blocked`. A rollback that is under way is not blocked.
pub(super) fn block(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let text = message(cx).filter(|_| cx.status.phase == Some(Phase::Healthy))?;
    Some((Reason::RevisionRejected, text))
}
