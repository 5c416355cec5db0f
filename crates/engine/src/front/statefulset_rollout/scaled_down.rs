//! No Pods is not "all Pods good": a scale-down to one Pod or none does not finish a rollout whose Pods have not
//! come up, and does not give it the last Pod.

use super::{Assessment, Phase, Status, World};
use crate::account::Account;
use crate::explain::Cause;
use crate::mover::{MoveContext, Mover};

/// Records the size of the set while the target's Pods are awaited.
pub(super) fn record(status: &mut Status, account: &Account<'_>) {
    if account.target > 0 && !is_too_small(status, account) {
        let awaited = account.good() < account.target;
        status.awaited_at_replicas = if awaited { account.replicas() } else { 0 };
    }
}

/// Holds the rollout until the set grows again. A revision that once finished has nothing to prove.
pub(super) fn hold(
    world: &World,
    status: &Status,
    context: &MoveContext<'_>,
) -> Option<Assessment> {
    let finished = status.history.finished.contains(&status.update_revision);
    (is_too_small(status, context.account) && !finished).then(|| {
        let cause = Cause::TooFewReplicas { replicas: context.account.replicas() };
        Assessment {
            phase: Phase::InProgress,
            why: world.explain(cause).with_remedy().into(),
            action: Mover::of(context.inputs).freeze(context),
        }
    })
}

fn is_too_small(status: &Status, account: &Account<'_>) -> bool {
    let only_old = account.old() == account.replicas();
    account.replicas() < status.awaited_at_replicas.min(2) && only_old
}
