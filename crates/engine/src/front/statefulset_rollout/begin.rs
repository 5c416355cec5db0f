//! Detects a new rollout. Only a change of percent, StatefulSet or identity starts one.

use jiff::Timestamp;

use super::{ConditionKind, Phase, World};
use crate::checks::CheckStatus;
use crate::reason::Reason;

/// A change of percent, StatefulSet or identity starts a new rollout, which resets the clocks and retries
/// after a failure. `None` if none starts.
pub(super) fn begin(world: &World, now: Timestamp) -> Option<World> {
    let (rollout, status) = (&world.rollout, &world.status);
    let template = status.desired_hash != rollout.desired_hash;
    let identity = status.identity != rollout.identity;
    let percent = status.percent_requested != Some(rollout.percent.get());
    let recreate = status.deleted && status.observed_generation != rollout.generation;
    let first = status.phase.is_none();
    let foreign = world.workload.as_ref().is_some_and(|workload| {
        workload.observed_generation >= workload.generation
            && !status.update_revision.is_empty()
            && workload.update_revision != status.update_revision
    });
    if !(first || template || identity || percent || recreate || foreign) {
        return None;
    }
    let mut renewed = world.clone();
    let asked = first || template || identity || percent || recreate;
    if asked {
        // Retry a previously rejected apply.
        renewed.outcome.apply_refused = None;
    }
    let status = &mut renewed.status;
    if identity || (asked && status.reason_code == Some(Reason::RolledBack)) {
        status.conditions.retain(|it| it.kind != ConditionKind::RolledBack);
    }
    if asked || status.phase.is_some_and(|phase| phase == Phase::Done) {
        status.phase = Some(Phase::Pending);
        status.reason_code = None;
    }
    // A revision is not stable before it has passed its checks and finished, even if all Pods run it.
    let unproven = status.check.as_ref().is_some_and(CheckStatus::holds_step)
        || status.history.stable().is_some_and(|it| it != status.update_revision);
    if asked && !unproven && one_revision(world, &status.update_revision) {
        status.stable_revision.clone_from(&status.update_revision);
    }
    if asked && world.workload.is_none() && !status.workload_name.is_empty() {
        // Forget the old StatefulSet and its last apply, so that it is created rather than reported missing.
        status.workload_name.clear();
        renewed.outcome.applied = None;
    }
    if identity {
        status.awaited_at_replicas = 0;
        for row in &mut status.pods {
            row.leaked = false;
        }
    }
    status.deleted = false;
    // While a revision is partly rolled out, a new percent, size or identity must not hide a vanished service.
    if foreign || world.pods.iter().all(|pod| pod.revision == status.update_revision) {
        status.consul_services.clear();
    }
    status.desired_hash.clone_from(&rollout.desired_hash);
    status.identity.clone_from(&rollout.identity);
    status.percent_requested = Some(rollout.percent.get());
    super::clock::restart(status, 0, now);
    Some(renewed)
}

/// Whether all Pods run this revision: what came before it is no longer stable.
fn one_revision(world: &World, revision: &str) -> bool {
    !world.pods.is_empty() && world.pods.iter().all(|pod| pod.revision == revision)
}
