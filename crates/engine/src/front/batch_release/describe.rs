//! Fills in the pending evictions and conditions of the status.

use std::collections::BTreeSet;

use jiff::Timestamp;

use super::cause::ReleaseCause;
use super::clock::deadline;
use super::decision::Action;
use super::min_ready::batch_size;
use super::progress::{Progress, ProgressState, Remark};
use super::status::{Condition, ConditionKind, Phase, Status};
use super::take::original;
use super::world::{Control, Target, World};
use crate::account::may_take_effect;
use crate::action::{PodAction, Victim};
use crate::mover::refusal;
use crate::reason::Reason;
use crate::world::{Pod, Uid};

/// Records the UIDs about to be evicted, along with earlier ones whose deletion has not been observed.
pub(super) fn announce(
    status: &mut Status,
    world: &World,
    action: Option<&Action>,
    now: Timestamp,
) {
    let Target::Found(body) = &world.target else {
        status.evicting.clear();
        return;
    };
    let outcome = &world.outcome;
    let doubt = may_take_effect(status.last_eviction, outcome, &world.settings, now);
    let announced: BTreeSet<&Uid> =
        status.evicting.iter().filter(|uid| !outcome.refused.contains_key(*uid)).collect();
    let going = |pod: &&Pod| {
        let may_go =
            pod.deletion.is_some() || (doubt && pod.revision != body.workload.update_revision);
        outcome.accepted.contains(&pod.uid) || (may_go && announced.contains(&pod.uid))
    };
    let victims = victims(action);
    let evicting: BTreeSet<Uid> = world
        .pods
        .iter()
        .filter(going)
        .map(|pod| &pod.uid)
        .chain(victims.iter().map(|victim| &victim.uid))
        .cloned()
        .collect();
    status.evicting = evicting.into_iter().collect();
    if !victims.is_empty() {
        status.last_eviction = Some(now);
    }
}

pub(super) fn victims(action: Option<&Action>) -> &[Victim] {
    match action {
        Some(Action::Move(action)) => PodAction::victims(action),
        _ => &[],
    }
}

/// Keeps reporting the refusal of an eviction that is being tried again.
pub(super) fn keep_refusal(world: &World, progress: &mut Progress) {
    let evicts = !victims(progress.action.as_ref()).is_empty();
    if !matches!(progress.remark.reason(), Reason::Moving | Reason::WaitingForPods) {
        return;
    }
    let stored = world.status.condition(ConditionKind::Progressing).map(|it| it.reason);
    if evicts && world.outcome.acted_at.is_none() && stored == Some(Reason::EvictionRefused) {
        let message = world.status.message.clone();
        progress.remark = world.explain(ReleaseCause::RefusedBeforeRestart { message });
    } else if let Some(hold) =
        refusal::retried(&world.outcome, &world.release.namespace, &world.pods, evicts)
    {
        progress.remark = hold.into();
    }
}

/// Reports that the user's strategy cannot be restored, with the fallback and the remedy.
fn lost(world: &World) -> Option<Remark> {
    let Target::Found(body) = &world.target else { return None };
    let annotation = body.corrupt_annotation.as_ref().filter(|_| body.control == Control::Ours)?;
    let cause =
        ReleaseCause::StrategyLost { annotation: annotation.clone(), fallback: original(body) };
    Some(world.explain(cause).with_remedy())
}

/// The conditions that follow from where the release stands.
pub(super) fn conditions(
    world: &World,
    status: &Status,
    progress: &Progress,
    now: Timestamp,
) -> Vec<Condition> {
    let remark = &progress.remark;
    let mut conditions = Vec::new();
    let mut push = |kind, holds: bool, reason: Reason, message: &str| {
        let before = world.status.condition(kind);
        let same = before.filter(|before| {
            before.holds == holds && before.reason == reason && before.message == message
        });
        if let Some(same) = same {
            conditions.push(same.clone());
            return;
        }
        let since =
            before.filter(|before| before.holds == holds).map_or(now, |before| before.since);
        let message = message.to_owned();
        conditions.push(Condition { kind, holds, reason, message, since, updated: now });
    };
    let over = status.phase == Some(Phase::Completed);
    let goes_on =
        matches!(remark.progress_state(), ProgressState::On | ProgressState::Rest) && !over;
    push(ConditionKind::Progressing, goes_on, remark.reason(), &status.message);
    let stuck = deadline(world, status).has_passed(now);
    if stuck {
        let message = format!(
            "no progress for {} s: {}",
            world.release.progress_deadline.as_secs(),
            status.message
        );
        push(ConditionKind::Stuck, true, Reason::ProgressDeadlineExceeded, &message);
    }
    if remark.progress_state() == ProgressState::Degraded {
        push(ConditionKind::Degraded, true, remark.reason(), &status.message);
    }
    if let Some(lost) = lost(world).filter(|_| !over) {
        push(ConditionKind::StrategyLost, true, lost.reason(), &lost.to_string());
    }
    if let Some(size) = batch_size(world, status) {
        push(ConditionKind::StrategyBatching, true, size.reason(), &size.to_string());
    }
    if let Some(surplus) = &progress.surplus {
        push(ConditionKind::Surplus, true, surplus.reason(), &surplus.to_string());
    }
    conditions
}
