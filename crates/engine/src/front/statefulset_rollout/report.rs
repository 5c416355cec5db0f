//! Fills in the Pods and conditions of the status.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::cause::PhaseCause;
use super::{Condition, ConditionKind, Phase, Status, World, ungated};
use crate::account::{Account, Slot};
use crate::explain::{Details, Explain, Explanation, StatusDetails, StrandedPods, pods};
use crate::reason::Reason;
use crate::world::{PodRow, PodState, Uid};

/// The rows of `status.Pods`, from the account and what the rows said before.
///
/// `current` says whether the account refers to the desired template. If not, no Pod runs that template.
pub(super) fn rows(
    account: &Account<'_>,
    old: &[PodRow],
    current: bool,
    now: Timestamp,
) -> Vec<PodRow> {
    let old: BTreeMap<&str, &PodRow> = old.iter().map(|row| (row.name.as_str(), row)).collect();
    let row = |slot: &Slot<'_>| {
        let before = old.get(slot.name.as_str());
        let announced = slot.announced && slot.movable();
        let state = match slot.state {
            _ if announced => PodState::Evicting,
            PodState::Updated if !current => PodState::Old,
            PodState::Starting | PodState::Broken if !current => PodState::OldUnready,
            state => state,
        };
        let brief = matches!(state, PodState::Old | PodState::Updated);
        let since = before
            .filter(|row| row.state == state)
            .map_or(Some(now), |row| row.since)
            .filter(|_| !brief);
        match slot.pod {
            Some(pod) => PodRow {
                name: slot.name.clone(),
                uid: pod.uid.clone(),
                node: pod.node.clone().filter(|_| !brief).unwrap_or_default(),
                revision: pod.revision.clone(),
                version: pod.version.clone(),
                ready: slot.ready(),
                discovery_ready: slot.discovered,
                state,
                since,
                leaked: slot.leaked,
            },
            None => PodRow {
                name: slot.name.clone(),
                uid: before.map_or_else(|| Uid(String::new()), |row| row.uid.clone()),
                node: String::new(),
                revision: before.map(|row| row.revision.clone()).unwrap_or_default(),
                version: String::new(),
                ready: false,
                discovery_ready: None,
                state,
                since,
                leaked: false,
            },
        }
    };
    account.slots.iter().map(row).collect()
}

/// The conditions that follow from where the rollout stands.
pub(super) fn conditions(
    world: &World,
    status: &Status,
    reason: Reason,
    now: Timestamp,
) -> Vec<Condition> {
    let mut conditions = Vec::new();
    let mut push = |kind: ConditionKind, holds: bool, reason: Reason, message: String| {
        let before = world.status.conditions.iter().find(|condition| condition.kind == kind);
        let since = before.filter(|c| c.holds == holds).map_or(now, |c| c.since);
        let observed_generation = world.rollout.generation;
        conditions.push(Condition { kind, holds, reason, message, since, observed_generation });
    };
    let phase = status.phase.unwrap_or(Phase::Pending);
    let goes_on = !reason.blocks() && !matches!(phase, Phase::Failed | Phase::Paused);
    push(ConditionKind::Progressing, goes_on, reason, status.reason.clone());
    let (available, replicas) = (status.available_replicas, status.replicas);
    let all = available == replicas && !status.workload_name.is_empty();
    let word = if all { Reason::AllPodsAvailable } else { Reason::PodsNotAvailable };
    push(
        ConditionKind::Available,
        all,
        word,
        format!("{available} of {replicas} Pods are available"),
    );
    let blocked = reason.blocks();
    let (word, message) =
        if blocked { (reason, status.reason.clone()) } else { (Reason::NotBlocked, String::new()) };
    push(ConditionKind::Blocked, blocked, word, message);
    let leaked = status.leaked_replicas;
    let word = if leaked > 0 { Reason::PodsLeaked } else { Reason::NoLeak };
    let message = match leaked {
        0 => String::new(),
        n => {
            format!("{} came back at revision {} outside any step", pods(n), status.update_revision)
        }
    };
    push(ConditionKind::Leaked, leaked > 0, word, message);
    if let Some(stranded) = StrandedPods::lasting(&world.pods, now) {
        push(ConditionKind::PodsStranded, true, Reason::NodeUnavailable, stranded.to_string());
    }
    if let Some((reason, message)) = ungated::why(world, status) {
        push(ConditionKind::NotGated, true, reason, message);
    }
    conditions
}

/// How a finished rollout compares with its target.
pub(super) fn completed(
    account: &Account<'_>,
    percent: crate::quantity::Percent,
) -> Explanation<PhaseCause> {
    let (updated, target, replicas) = (account.moved(), account.target, account.replicas());
    let cause = if replicas == 0 {
        PhaseCause::Empty
    } else if let Some(stranded) = account.stranded_pods() {
        let updated = account.count(|slot| slot.moved() && !slot.stranded);
        PhaseCause::ReachedWithout { updated, replicas, percent, stranded }
    } else if updated > target {
        PhaseCause::Exceeded { updated, replicas, target, percent }
    } else {
        PhaseCause::Reached { updated, replicas, percent }
    };
    cause.about(account.workload.clone())
}

/// What the reason and the conditions say, as data.
pub(super) fn details(
    world: &World,
    why: &Explanation<PhaseCause>,
    now: Timestamp,
) -> StatusDetails {
    let details = match &why.cause {
        PhaseCause::Stored { .. } => {
            let Some(stored) = world.status.details.0.clone() else { return StatusDetails(None) };
            Details { stranded: None, ..*stored }
        }
        PhaseCause::Held { cause } => Details::of(cause, why.remedy),
        PhaseCause::NoProgress { pod, annotation, .. } => Details {
            annotations: Vec::from_iter(annotation.map(str::to_owned)),
            ..Details::default().with_pod(pod.as_deref())
        },
        _ => Details::default(),
    };
    let lasting = StrandedPods::lasting(&world.pods, now).map(|it| it.details());
    StatusDetails(Some(Details { stranded: lasting.or(details.stranded), ..details }.into()))
}
