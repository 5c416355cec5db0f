//! Takes in what has happened since the last reconcile. Nothing is proposed here, and no release moves.

use jiff::Timestamp;

use super::advance::{change, check, traffic};
use super::{Reconcile, Stage, World};
use crate::group::Group;
use crate::traffic::{GatewayPatience, ROLLBACK_PATIENCE};

pub(super) fn read(world: &World, now: Timestamp) -> Reconcile<'_> {
    let mut cx = Reconcile::new(world, now);
    cx.status.observed_generation = world.rollout.generation;
    checks(&mut cx);
    routes(&mut cx);
    group_and_domain(&mut cx);
    cx
}

/// Takes in the latest look. It comes first, because a failure must also stop a workload that is too busy to be
/// observed.
fn checks(cx: &mut Reconcile<'_>) {
    let (checks, now) = (&cx.world.checks, cx.now);
    if cx.status.check.is_none() {
        cx.status.check = check::recall(cx);
    }
    let over = cx.seen_workload().filter(|it| change::changed(cx, it) || check::goes_back(cx, it));
    let returning = over.map(|workload| check::is_returning(cx, workload));
    let Some(check) = &mut cx.status.check else { return };
    check.follow(checks, now);
    if let Some(returning) = returning {
        check.close(returning, now);
    }
}

/// Takes in whether the Services and routes follow the record.
fn routes(cx: &mut Reconcile<'_>) {
    if !traffic::is_ours(cx) {
        return;
    }
    let rollout = &cx.world.rollout;
    let patience = match cx.stage() {
        // Deleting or disabling the Rollout is the way out when a Gateway no longer answers.
        _ if rollout.deleted || rollout.disabled => GatewayPatience::None,
        Stage::Cancelling => {
            GatewayPatience::Limited(ROLLBACK_PATIENCE.min(rollout.progress_deadline))
        }
        _ => GatewayPatience::Unlimited,
    };
    let gives_up_at = cx.routes.observe(patience);
    cx.wake_at(gives_up_at);
}

fn group_and_domain(cx: &mut Reconcile<'_>) {
    cx.status.group = cx.world.group.as_ref().map(Group::status);
    cx.status.domain = cx.release().and_then(|release| release.domain.clone());
    if let Some(last) = cx.release().and_then(|release| release.last_domain.clone()) {
        cx.status.last_domain = Some(last);
    }
}
