//! Keeps an upgrade of the operator from moving the Pods or requests of a Rollout that an earlier version refused.

use super::change;
use crate::front::rollout::cause::Obstacle;
use crate::front::rollout::{ConditionKind, Phase, Reconcile};
use crate::reason::Reason;
use crate::traffic::Routing;

/// Whether the Rollout was refused, and is served now although nobody has edited it or rolled it back.
fn is_newly_served(cx: &Reconcile<'_>) -> bool {
    let (rollout, stored) = (&cx.world.rollout, &cx.world.status);
    let Some(blocked) = stored.condition(ConditionKind::Blocked) else { return false };
    let stands = match blocked.reason {
        Reason::NotServed | Reason::InvalidPlan => true,
        // A rollback from before the upgrade never gets this reason.
        Reason::HeldAfterUpgrade => !is_rolled_back(cx),
        _ => false,
    };
    stands
        && rollout.not_served.is_none()
        && rollout.steps.is_ok()
        && stored.observed_generation == rollout.generation
        && !rollout.deleted
}

fn is_rolled_back(cx: &Reconcile<'_>) -> bool {
    cx.workload().is_some_and(|it| it.in_rollback || it.aborted)
}

/// Whether such a Rollout has an unfinished release, or routing that one has left. Both stay as they are.
pub(super) fn applies(cx: &Reconcile<'_>) -> bool {
    let unfinished = cx.world.status.phase == Some(Phase::Progressing)
        || cx.workload().is_some_and(|it| it.marked)
        || cx.world.network.as_ref().is_some_and(|it| it.found != Routing::default());
    is_newly_served(cx) && unfinished
}

/// Whether the Rollout stays blocked. One at rest takes the template as it is, since no change was managed while
/// it was refused.
pub(super) fn holds(cx: &mut Reconcile<'_>) -> bool {
    if !is_newly_served(cx) {
        return false;
    }
    let seen = cx.seen_workload();
    // The stored block stands until there is enough to judge by.
    if cx.routes.is_unread() || (cx.workload().is_some() && seen.is_none()) {
        return true;
    }
    if applies(cx) {
        let cause =
            if is_rolled_back(cx) { Obstacle::WithheldRollback } else { Obstacle::Withheld };
        let why = cx.explain(cause);
        cx.declare(ConditionKind::Blocked, true, &why);
        return true;
    }
    if let Some(workload) = seen {
        change::adopt_template(cx, workload);
    }
    false
}
