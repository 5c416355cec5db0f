//! Compares the StatefulSet with the desired spec and builds the write that applies it.

use jiff::Timestamp;

use super::cause::PhaseCause;
use super::{Assessment, Phase, VersionLeak, World};
use crate::action::PodAction;
use crate::explain::Explanation;
use crate::mover::{self, MoveContext, partition};
use crate::world::{Applied, ApplyRefused, Claim, Strategy};

/// The most recent record of an apply to this StatefulSet.
pub(super) fn applied(world: &World) -> Option<&Applied> {
    let words = [&world.outcome.applied, &world.status.applied];
    let this = |applied: &&Applied| world.workload.as_ref().is_none_or(|w| w.uid == applied.uid);
    words.into_iter().flatten().find(this)
}

/// Whether the caches must have seen our last write by now. If they are still older, the cluster was restored
/// to an earlier state.
pub(super) fn caught_up(world: &World, now: Timestamp) -> bool {
    world.outcome.acted_at.is_none_or(|at| now.duration_since(at) >= world.settings.slow)
}

pub(super) fn apply_refused(world: &World) -> Option<&ApplyRefused> {
    world.outcome.apply_refused.as_ref().filter(|r| r.hash == world.rollout.desired_hash)
}

/// Reports that a write to the StatefulSet is being retried. Retries are cheap and may help; `too_early`
/// paces them.
pub(super) fn tried_again(
    world: &World,
    assessment: &Assessment,
) -> Option<Explanation<PhaseCause>> {
    let refused = apply_refused(world).filter(|_| !assessment.phase.is_final())?;
    let writes = match assessment.action.as_ref()? {
        PodAction::Apply { .. }
        | PodAction::SetStrategy { .. }
        | PodAction::Open { .. }
        | PodAction::RestoreRevision { .. } => true,
        PodAction::Evict { .. } | PodAction::Delete { .. } => false,
    };
    writes.then(|| world.explain(PhaseCause::WriteRefused { error: refused.message.clone() }))
}

/// No StatefulSet: it is created, unless somebody deleted it.
pub(super) fn absent(world: &World, now: Timestamp) -> Assessment {
    let rollout = &world.rollout;

    let was_there =
        !world.status.workload_name.is_empty() && world.status.phase != Some(Phase::Pending);
    let made = world.outcome.applied.as_ref().is_some_and(|a| a.hash == rollout.desired_hash);
    // If the StatefulSet has been observed since, it is not pending: someone deleted it.
    let seen = world.status.workload_name == rollout.workload_name;
    if made && !seen && !caught_up(world, now) {
        return Assessment::new(Phase::InProgress, world.explain(PhaseCause::Created));
    }
    if was_there {
        let why = world.explain(PhaseCause::Deleted).with_remedy();
        return Assessment::new(Phase::Failed, why);
    }
    let strategy = match rollout.version_leak {
        // Closed from the start: the new set may adopt Pods of another revision.
        VersionLeak::Prevent => {
            Strategy::RollingUpdate { partition: rollout.replicas.unwrap_or(1) }
        }
        _ => Strategy::OnDelete,
    };
    let why = world.explain(PhaseCause::Creating);
    Assessment::act(why, PodAction::Apply { strategy })
}

/// The apply that is due, if one is.
pub(super) fn apply(world: &World, context: &MoveContext<'_>) -> Option<Assessment> {
    let rollout = &world.rollout;
    let (workload, account) = (context.inputs.facts.workload, context.account);
    let prevent = rollout.version_leak == VersionLeak::Prevent;
    let known = applied(world);
    let asked = known.is_none_or(|a| a.hash != rollout.desired_hash);
    let drifted = !workload.matches && known.is_none_or(|a| a.generation < workload.generation);
    let unclaimed = workload.claim == Claim::Free;
    let strategy_drifted = !prevent && workload.strategy != Strategy::OnDelete;
    if !(asked || drifted || unclaimed || strategy_drifted) {
        return None;
    }

    let why = world.explain(PhaseCause::Applying);
    if strategy_drifted {
        return Some(Assessment::act(why, partition::LET_GO));
    }
    if !prevent {
        return Some(Assessment::act(why, PodAction::Apply { strategy: Strategy::OnDelete }));
    }
    if workload.matches {
        // Nothing of it changes.
        return Some(Assessment::act(why, PodAction::Apply { strategy: workload.strategy }));
    }
    let grows = rollout.replicas.is_some_and(|replicas| replicas > workload.replicas);
    if workload.template_matches && !grows {
        // Nothing more needs holding. With the partition raised above moved Pods, a lost one would be
        // recreated at the old revision.
        let strategy = mover::frozen_strategy(context.inputs, account);
        return Some(Assessment::act(why, PodAction::Apply { strategy }));
    }
    Some(match partition::hold(context.inputs, rollout.replicas, account) {
        partition::TemplateApply::Apply(strategy) => {
            Assessment::act(why, PodAction::Apply { strategy })
        }
        partition::TemplateApply::First(action) => {
            let cause = if action == partition::LET_GO {
                PhaseCause::RemovingPartition
            } else {
                PhaseCause::Settling { revision: workload.update_revision.clone() }
            };
            Assessment::act(world.explain(cause), action)
        }
        partition::TemplateApply::Wait(why) => Assessment::new(Phase::InProgress, why.into()),
    })
}
