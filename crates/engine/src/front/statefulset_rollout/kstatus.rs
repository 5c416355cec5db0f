//! The conditions `Reconciling` and `Stalled`, by which Helm, Flux and other users of kstatus wait.
//!
//! At most one is present. With neither, the rollout reads as current: it has reached its percent, or a user
//! has paused it.

use jiff::Timestamp;

use super::{Condition, ConditionKind, Phase, Status, World};
use crate::group::Group;
use crate::reason::Reason;

/// The one that applies to a status whose other conditions are set.
pub(super) fn condition(world: &World, status: &Status, now: Timestamp) -> Option<Condition> {
    let (reason, message) = match status.rejected.held() {
        Some(rejection) => (Reason::RevisionRejected, rejection.message()),
        None => (status.reason_code?, status.reason.clone()),
    };
    // These tools may roll back on `Stalled`, so a block that can clear by itself gets until the deadline.
    let overdue = status.condition(ConditionKind::Blocked).is_some_and(|blocked| {
        // Missing data never rolls back, and neither does the trouble of Nodes or of other rollouts.
        let counts = blocked.holds
            && !matches!(
                blocked.reason,
                Reason::CheckInconclusive | Reason::NodeUnavailable | Reason::GroupMemberDown
            );
        counts && now.duration_since(blocked.since) >= world.rollout.progress_deadline
    });
    let group_waits = world.placement.group.as_ref().is_some_and(Group::is_waiting);
    let kind = match status.phase? {
        _ if reason == Reason::WaitingForTurn && group_waits => return None,
        Phase::Failed => ConditionKind::Stalled,
        // Its updated Pods crash, and no deadline runs any more.
        Phase::Done if reason.blocks() => ConditionKind::Stalled,
        _ if reason.needs_person() || overdue => ConditionKind::Stalled,
        Phase::Pending | Phase::InProgress => ConditionKind::Reconciling,
        Phase::Paused | Phase::Done => return None,
    };
    Some(Condition {
        kind,
        holds: true,
        reason,
        message,
        since: world.status.condition(kind).map_or(now, |before| before.since),
        observed_generation: world.rollout.generation,
    })
}
