//! Keeps the [`ReleaseHistory`](crate::history::ReleaseHistory) of a StatefulsetRollout.

use super::{Phase, Status, World, restore, rollback};
use crate::account::Account;

/// Records the update revision. It has finished when the rollout is done at 100 percent. Leaks may put all Pods
/// on it sooner, which approves nothing.
pub(super) fn record(status: &mut Status, world: &World, account: Option<&Account<'_>>) {
    let mostly_ready = |revision: &str| {
        let pods = || {
            world.pods.iter().filter(|pod| pod.revision == revision && !pod.node_state.is_down())
        };
        2 * pods().filter(|pod| pod.ready_since.is_some()).count() > pods().count()
    };
    let (before, update) = (&status.stable_revision, &status.update_revision);
    // An adopted StatefulSet has no record, so its running Pods are the only evidence.
    // One that has lost its status cannot tell a release from a rollback, unless all Pods agree.
    let agree = world.pods.iter().all(|pod| pod.revision == *before);
    let credible = agree || world.workload.as_ref().is_some_and(|it| !restore::has_forgotten(it));
    if status.history.is_empty() && credible && mostly_ready(before) {
        status.history.record(before, true);
    }
    // A set's first revision replaces none.
    let first = status.history.stable().is_none() && before == update;
    let stranded =
        account.map_or(0, |it| it.count(|slot| slot.stranded && slot.updated().is_none()));
    let finished = status.phase == Some(Phase::Done)
        && (first || rollback::percent(world).is_all())
        && status.updated_replicas + stranded >= status.replicas
        && mostly_ready(update);
    status.history.record(update, finished);
    if finished && status.history.attempted != *update {
        // After a rollback, the revision that the Pods ran before is the rejected one.
        status.stable_revision.clone_from(update);
    }
}
