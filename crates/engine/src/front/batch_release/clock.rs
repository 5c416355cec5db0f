//! Timing: delays before actions, stuck detection and the next reconcile.

use jiff::{SignedDuration, Timestamp};

use super::cause::ReleaseCause;
use super::count::updated;
use super::decision::Action;
use super::limits::tolerated;
use super::progress::{Progress, ProgressState};
use super::status::{BatchState, Phase, Status};
use super::world::{Target, World};
use crate::action::PodAction;
use crate::deadline::Deadline;
use crate::health::old_pods_stop_by;
use crate::health_check::is_unproven;
use crate::reason::Reason;
use crate::stranded::is_stranded;
use crate::world::Settings;
use crate::{budget, mover};

/// Holds an action back that comes too early, and says until when.
pub(super) fn postpone(
    world: &World,
    progress: &mut Progress,
    now: Timestamp,
) -> Option<Timestamp> {
    let action = progress.action.as_ref()?;
    let until = if let Some((until, cause)) = budget::busy(&world.outcome, now) {
        progress.remark = world.explain(ReleaseCause::Held { cause });
        Some(until)
    } else if let Some((at, error)) = refusal(world, action) {
        progress.remark = world.explain(ReleaseCause::WriteRefused { error: error.to_owned() });
        after(at, world.settings.slow, now)
    } else {
        unseen(world, now)
    };
    if until.is_some() {
        progress.action = None;
    }
    until
}

/// When and why a write like this one was last refused. Evictions are refused per Pod instead.
fn refusal<'a>(world: &'a World, action: &Action) -> Option<(Option<Timestamp>, &'a str)> {
    let outcome = &world.outcome;
    match action {
        Action::Move(PodAction::Evict { .. } | PodAction::Delete { .. }) => None,
        _ if action.labels_batch() => {
            outcome.labelling.refused.as_ref().map(|(at, message)| (Some(*at), message.as_str()))
        }
        _ => Some((outcome.acted_at, &outcome.apply_refused.as_ref()?.message)),
    }
}

/// The end of a delay after `at`, if it is in the future.
fn after(at: Option<Timestamp>, pause: SignedDuration, now: Timestamp) -> Option<Timestamp> {
    at?.checked_add(pause).ok().filter(|at| *at > now)
}

/// While the caches lack our last write, a decision would use stale data. The wait is bounded, because the
/// cluster may have been restored to an earlier state.
fn unseen(world: &World, now: Timestamp) -> Option<Timestamp> {
    after(world.outcome.acted_at.filter(|_| world.unseen), world.settings.slow, now)
}

/// Whether the current wait is subject to the progress deadline.
fn awaits(status: &Status, progress: &Progress) -> bool {
    let goes_on = matches!(status.phase, Some(Phase::Progressing | Phase::Finalizing));
    let ready = status.batch_state == Some(BatchState::Ready);
    let paused = progress.remark.is_paused()
        || progress.remark.reason().stops_deadline()
        || matches!(progress.remark.reason(), Reason::TemplateChanged | Reason::TooFewReplicas);
    goes_on && !paused && !(ready && status.phase == Some(Phase::Progressing))
}

/// The clock runs while a batch is not ready, and restarts whenever a Pod makes progress. While the batch
/// waits for old Pods to shut down, `last_progress` is the end of their grace period.
pub(super) fn run_clock(status: &mut Status, world: &World, progress: &Progress, now: Timestamp) {
    if !awaits(status, progress) {
        status.last_progress = None;
        status.progressed = 0;
        return;
    }
    // A Pod that has lost its Node must not hide the progress of the next.
    let stranded = world.pods.iter().filter(|pod| is_stranded(pod, now));
    let hidden = stranded.filter(|pod| pod.revision == status.update_revision);
    let hidden: u32 = hidden.map(|pod| 1 + u32::from(pod.deletion.is_some())).sum();
    let progress = status.updated.saturating_add(status.updated_ready).saturating_add(hidden);
    let first = status.last_progress.is_none() || world.status.phase != status.phase;
    if first || progress > status.progressed {
        status.progressed = progress;
        status.last_progress = Some(now);
    }
    status.last_progress = match grace_ends(world, status, now) {
        Some(end) if !deadline(world, status).has_passed(now) => Some(end),
        _ => status.last_progress.min(Some(now)),
    };
}

/// When the grace period of the old Pods ends, unless the batch also waits for new ones.
fn grace_ends(world: &World, status: &Status, now: Timestamp) -> Option<Timestamp> {
    let Target::Found(body) = &world.target else { return None };
    let end =
        old_pods_stop_by(&world.pods, &body.workload.update_revision).filter(|end| *end > now)?;
    let unproven = updated(world, body).into_iter().filter(|pod| is_unproven(pod, now)).count();
    let tolerated = tolerated(&world.release, body, status.updated);
    u32::try_from(unproven).is_ok_and(|pods| pods <= tolerated).then_some(end)
}

/// When it has passed, the batch counts as stuck.
pub(super) fn deadline(world: &World, status: &Status) -> Deadline {
    Deadline::new(world.release.progress_deadline, status.last_progress)
}

pub(super) fn wake(
    world: &World,
    status: &Status,
    progress: &Progress,
    early: Option<Timestamp>,
    now: Timestamp,
) -> Option<Timestamp> {
    let soon = now.checked_add(Settings::RECHECK).ok();
    let slow = now.checked_add(world.settings.slow).ok();
    if progress.action.is_some() || progress.again {
        return soon;
    }
    if early.is_some() {
        return early.min(slow);
    }
    match progress.remark.progress_state() {
        ProgressState::Rest if progress.surplus.as_ref().is_some_and(|it| it.is_pending()) => {}
        ProgressState::Rest => return None,
        ProgressState::Degraded => return slow,
        ProgressState::On | ProgressState::Held => {}
    }
    if progress.remark.is_paused() || progress.remark.reason() == Reason::TooFewReplicas {
        return None;
    }
    let update = match &world.target {
        Target::Found(body) => &body.workload.update_revision,
        Target::Missing | Target::Unsupported => "",
    };
    let ripe = world.pods.iter().filter_map(|pod| {
        let Target::Found(body) = &world.target else { return None };
        let min_ready = body.workload.min_ready;
        let recovered = world.release.probation.ends(pod, min_ready);
        recovered.or(pod.ready_since?.checked_add(min_ready).ok())
    });
    ripe.chain(deadline(world, status).due_at())
        .chain(progress.labels_due)
        .chain(world.outcome.hold_until)
        .chain(mover::timers(
            &world.pods,
            update,
            &world.placement,
            &world.outcome,
            &world.settings,
        ))
        .chain(slow)
        .filter(|at| *at > now)
        .min()
}
