//! Keeps an upgrade of the operator from starting a release that an earlier version did not serve.

use super::change;
use crate::front::rollout::{ConditionKind, Phase, Reconcile};
use crate::reason::Reason;

/// Whether the Rollout was refused as `NotServed`, and is served now although nobody has edited it.
fn is_newly_served(cx: &Reconcile<'_>) -> bool {
    let (rollout, stored) = (&cx.world.rollout, &cx.world.status);
    let blocked = stored.condition(ConditionKind::Blocked);
    blocked.is_some_and(|it| it.reason == Reason::NotServed)
        && rollout.not_served.is_none()
        && stored.observed_generation == rollout.generation
}

/// Whether such a Rollout has an unfinished release, which stays where it is until a user edits the Rollout.
pub(super) fn applies(cx: &Reconcile<'_>) -> bool {
    let unfinished = cx.world.status.phase == Some(Phase::Progressing)
        || cx.workload().is_some_and(|it| it.marked);
    is_newly_served(cx) && unfinished
}

/// Takes the template as it is, since no change was managed while the Rollout was refused. False while the
/// workload's revision is not known yet.
pub(super) fn catch_up(cx: &mut Reconcile<'_>) -> bool {
    if !is_newly_served(cx) || cx.workload().is_none() {
        return true;
    }
    cx.seen_workload().map(|workload| change::adopt_template(cx, workload)).is_some()
}
