//! The [checks](crate::checks) of a StatefulsetRollout, whose steps are its percentages.
//!
//! A raised percent waits because the rest of the decision does not see it: [`prepare`] hands on a world whose
//! percent is that of the step being checked.

use jiff::Timestamp;

use super::advance::{is_reached, opened};
use super::cause::PhaseCause;
use super::limits::inputs;
use super::spec::applied;
use super::{Assessment, Phase, Status, World, restore, rollback};
use crate::account::Account;
use crate::analysis::{Verdict, When};
use crate::checks::{CheckStatus, Release, Request};
use crate::explain::Explanation;
use crate::mover::{MoveContext, Mover};
use crate::quantity::Percent;
use crate::world::Workload;

/// The checks of the revision that the StatefulSet has.
pub(super) fn open(world: &World) -> Option<&CheckStatus> {
    let revision = &world.workload.as_ref()?.update_revision;
    world.status.check.as_ref().filter(|it| it.is_open() && it.watch.revision == *revision)
}

/// The world with its checks up to date; `None` if it has none. `stored` is the status as it was read.
pub(super) fn prepare(world: &World, stored: &Status, now: Timestamp) -> Option<World> {
    let request = &world.checks.request;
    let recalls = world.checkpoint.as_ref().is_some_and(|it| it.check.is_some());
    if request.name.is_none() && stored.check.is_none() && !recalls {
        return None;
    }
    let mut next = world.clone();
    if let Some(check) = &mut next.status.check {
        // With another template, the new identity belongs to a rollback or to the next release.
        let same_template = stored.desired_hash == world.rollout.desired_hash
            || world.workload.as_ref().is_some_and(|set| set.template_matches);
        // A new identity also comes with each phase of a launch, which must not run a Job again.
        if stored.identity != world.rollout.identity && same_template && check.has_failed() {
            check.retry(now);
        }
        check.follow(&world.checks, now);
    }
    let workload = current(world);
    if let Some(workload) = workload {
        next.status.check = at_step(&next, workload, request, stored, now);
    }
    let step = open(&next).and_then(|check| Percent::new(check.watch.step.into()).ok());
    if let Some(step) = step.filter(|step| step.get() < world.rollout.percent.get()) {
        next.rollout.percent = step;
    }
    let awaited = open(&next).is_some_and(|check| {
        check.watch.reached_at.is_none() || !has_pods(world, &check.watch.revision)
    });
    let reached = workload.filter(|_| awaited).map(|workload| {
        let inputs = inputs(&next, workload);
        is_reached(&Account::new(&inputs, now))
    });
    if let Some(check) = &mut next.status.check {
        match reached {
            Some(true) => check.reach(now),
            Some(false) => check.lose_pods(now),
            None => {}
        }
        check.follow(&world.checks, now);
        if workload.is_some() {
            if is_last(check) && check.is_cleared_in(stored.check.as_ref()) {
                check.begin_last_checks(&world.checks, now);
            }
            check.schedule(&world.checks, check.watch.reached_at.is_some(), now);
        }
        check.settle();
    }
    Some(next)
}

fn is_last(check: &CheckStatus) -> bool {
    check.watch.step == u32::from(Percent::ALL.get())
}

/// Whether something follows the step's pass: a raised percent, or the checks after the last step.
fn has_sequel(world: &World, status: &Status, check: &CheckStatus) -> bool {
    is_behind(status, check) || (is_last(check) && check.awaits_last_checks(&world.checks))
}

fn has_pods(world: &World, revision: &str) -> bool {
    world.pods.iter().any(|pod| pod.revision == revision)
}

/// The StatefulSet, if its update revision is that of the rollout's template. Somebody's edit of it, which is
/// about to be reverted, must not replace a verdict.
fn current(world: &World) -> Option<&Workload> {
    let (set, applied) = (world.workload.as_ref()?, applied(world)?);
    let ours = applied.hash == world.rollout.desired_hash
        && (set.template_matches || applied.generation == set.generation);
    (ours && set.observed_generation >= set.generation).then_some(set)
}

/// The checks of the step that the rollout is at.
fn at_step(
    world: &World,
    workload: &Workload,
    request: &Request,
    stored: &Status,
    now: Timestamp,
) -> Option<CheckStatus> {
    let mut status = world.status.clone();
    restore::recall(&mut status, world, now);
    let (revision, percent) = (&workload.update_revision, world.rollout.percent);
    let step = u32::from(percent.get());
    let has_old = world.pods.iter().any(|pod| pod.revision != *revision);
    let goes_back = status.history.finished.contains(revision)
        || rollback::marked(world).is_some_and(|it| it.revision == *revision);
    let mut previous = status.check.take();
    let going_on =
        previous.take_if(|it| it.is_open() && it.watch.revision == *revision && !goes_back);
    // A percent that is lowered to 0 leaves its Pods, and they have not passed.
    let moved = going_on.is_some() && has_pods(world, revision);
    let mut check = match going_on {
        Some(mut check) => {
            if request.name.is_none() {
                check.withdraw(stored.check.as_ref(), now);
            }
            if !check.is_open() {
                return Some(check);
            }
            let goes_on = step > check.watch.step && check.is_cleared_in(stored.check.as_ref());
            if goes_on || (step < check.watch.step && check.watch.when == When::AfterRelease) {
                check.enter(step, request, now);
            } else if step < check.watch.step && check.holds_step() {
                check.renumber(step, request);
            }
            check
        }
        None => {
            if let Some(previous) = &mut previous {
                previous.close(goes_back && has_old, now);
            }
            // A first deployment replaces nothing.
            let replaces = has_old
                || (![revision.as_str(), ""].contains(&stored.update_revision.as_str())
                    && status.history.stable().is_some()
                    && workload.replicas > 0);
            if goes_back || !replaces {
                return previous;
            }
            if request.name.is_none() {
                return previous.filter(|it| !it.is_left_over(it.watch.revision == *revision));
            }
            let release = release(world, &status, revision);
            let mut check = CheckStatus::begin(previous.as_ref(), request, &release, step, now);
            if status.phase == Some(Phase::Done) {
                check.excuse("the step was done before the rollout named a RolloutCheck.");
            }
            check
        }
    };
    if check.watch.step == 0 && !moved {
        check.excuse("the step has no Pods.");
    }
    check.see_pods(&release(world, &status, revision), now);
    check.set_awaits_approval(check.watch.step == step && !percent.is_all());
    Some(check)
}

pub(super) fn release<'a>(world: &'a World, status: &'a Status, revision: &'a str) -> Release<'a> {
    let history = &status.history;
    // The history has yet to record this release, unless that began before its checks.
    let is_new = history.attempted != revision || status.update_revision != revision;
    Release {
        revision,
        pod_revision: revision,
        stable_revision: history.stable().unwrap_or(&status.stable_revision),
        pods: world.pods.iter().collect(),
        follows_rejection: is_new && history.stable().is_some_and(|it| it != history.attempted),
        stored: world.checkpoint.as_ref().and_then(|it| it.last_checked.as_ref()),
    }
}

/// Whether what follows the step only waits for its pass to be stored.
pub(super) fn is_next_step_due(world: &World, status: &Status, stored: &Status) -> bool {
    status.check.as_ref().is_some_and(|check| {
        let passed = check.is_open() && !check.holds_step();
        passed && has_sequel(world, status, check) && !check.is_cleared_in(stored.check.as_ref())
    })
}

/// Whether the rollout may not be done yet: its step has not passed, or is not the one that is asked for.
pub(super) fn holds_step(world: &World) -> bool {
    open(world).is_some_and(|check| check.holds_step() || has_sequel(world, &world.status, check))
}

fn is_behind(status: &Status, check: &CheckStatus) -> bool {
    status.percent_requested.is_some_and(|percent| check.watch.step < u32::from(percent))
}

/// The end of a rollout whose check has failed.
pub(super) fn failed(world: &World, context: &MoveContext<'_>) -> Option<Assessment> {
    let check = open(world).filter(|check| check.has_failed())?;
    let why = explain(world, check);
    let why = if rollback::target(world).is_some() { why } else { why.with_remedy() };
    Some(Assessment { phase: Phase::Failed, why, action: super::given_up(world, Some(context)) })
}

/// The wait of a step that is reached, or whose remaining Pods may not move.
pub(super) fn hold(world: &World, context: &MoveContext<'_>) -> Option<Assessment> {
    let (check, account) = (open(world)?, context.account);
    // With no Pod left to move, what keeps the moved ones down is the better explanation.
    let only_awaits = account.left() == 0 && !opened(account);
    let holds = is_reached(account) || (check.holds_pods() && !only_awaits);
    holds.then(|| Assessment {
        phase: Phase::InProgress,
        why: explain(world, check).with_remedy(),
        action: Mover::of(context.inputs).freeze(context).filter(|_| !only_awaits),
    })
}

fn explain(world: &World, check: &CheckStatus) -> Explanation<PhaseCause> {
    let waiting = world.status.percent_requested.filter(|_| is_behind(&world.status, check));
    let waiting = waiting.filter(|_| check.verdict != Verdict::Failed);
    world.explain(PhaseCause::Check { cause: check.cause(), step: check.watch.step, waiting })
}

/// Stops the looks while the rollout stands still for another reason, and closes them when its revision has
/// finished. Returns when they need the next reconcile.
pub(super) fn note(status: &mut Status, world: &World, now: Timestamp) -> Option<Timestamp> {
    let mut check = status.check.take()?;
    let finished = status.history.finished.contains(&check.watch.revision);
    if check.is_open() && (finished || world.workload.is_none()) {
        check.close(false, now);
    }
    if check.holds_step() && check.watch.revision == status.update_revision {
        // Without a history, the stable revision is only known once the Pods have been described.
        let stable = status.history.stable().unwrap_or(&status.stable_revision);
        stable.clone_into(&mut check.watch.stable_revision);
    }
    check.set_paused(status.phase != Some(Phase::InProgress), now);
    let wake = check.stale_at().filter(|at| *at > now);
    status.check = Some(check);
    wake
}
