//! Timing: the rollout's deadline, the interval between actions and the next reconcile.

use jiff::{SignedDuration, Timestamp};

use super::cause::PhaseCause;
use super::spec::apply_refused;
use super::{Assessment, Phase, Status, World};
use crate::account::{Account, Slot};
use crate::action::PodAction;
use crate::deadline::Deadline;
use crate::health::Probation;
use crate::mover::{self, MoveContext};
use crate::reason::Reason;
use crate::remedy::Remedy;
use crate::world::{PodState, Settings};

/// The least time before a write that moves no Pod, should the StatefulSet keep asking for one.
const WRITE_PAUSE: SignedDuration = SignedDuration::from_millis(250);

/// The deadline's clock runs only while the rollout waits for Pods that it moved itself, and not while those
/// shut down within their grace period.
pub(super) fn run_clock(
    world: &World,
    status: &mut Status,
    context: Option<&MoveContext<'_>>,
    assessment: &Assessment,
    now: Timestamp,
) {
    let Some(MoveContext { inputs, account, .. }) = context else { return };
    let unblocked = status.reason_code == Some(Reason::NodeUnavailable) && account.awaited() > 0;
    let goes_on =
        (unblocked || status.phase.is_some_and(Phase::is_final)) && !assessment.phase.is_final();
    if goes_on || status.last_progress.is_none() {
        // As when a scaled set is to move more Pods: its clock starts here.
        restart(status, 0, now);
    }
    // A Pod that has lost its Node must not hide the progress of the next.
    let progress = account.moved() + account.good() + account.count(|it| it.stranded && it.moved());
    if progress > status.progressed {
        restart(status, progress, now);
    }
    // A fault of service discovery holds a rollout, and must not fail it.
    let held = matches!(
        assessment.why.reason(),
        Reason::DiscoveryUnreachable | Reason::WaitingForDiscovery | Reason::ServiceUnmatched
    );
    // Nor must an outage elsewhere end a rollback, which would leave the bad Pods running.
    let outage = inputs.recorded.rolling_back && assessment.why.reason() == Reason::OtherDomainDown;
    // A slow refusal makes its Pod look evicted.
    let refused = assessment.why.reason() == Reason::EvictionRefused;
    let waits = account.count(|slot| slot.awaited() && !(refused && slot.ready())) > 0
        && account.grace_ends(now).is_none()
        && assessment.phase == Phase::InProgress
        && !(held || outage);
    let deadline = stored(world, status);
    store(status, if waits { deadline.resumed(now) } else { deadline.stopped(now) });
    if assessment.phase.is_final() {
        status.stopped_since = None;
    }
}

/// Sets the clock back to zero, at this count of progress.
pub(super) fn restart(status: &mut Status, progressed: u32, now: Timestamp) {
    status.last_progress = Some(now);
    status.progressed = progressed;
    status.paused_seconds = 0;
    status.stopped_since = None;
}

/// When a clock that shows the same time would have started, had it never stood still.
fn started_at(status: &Status) -> Option<Timestamp> {
    status.last_progress?.checked_add(SignedDuration::from_secs(status.paused_seconds)).ok()
}

fn stored(world: &World, status: &Status) -> Deadline {
    let running = Deadline::new(world.rollout.progress_deadline, started_at(status));
    status.stopped_since.map_or(running, |at| running.stopped(at))
}

fn store(status: &mut Status, deadline: Deadline) {
    let stopped = started_at(status).and_then(|at| at.checked_add(deadline.counted).ok());
    status.stopped_since = stopped.filter(|_| deadline.running_since.is_none());
    if let Some((resumed, stopped)) = deadline.running_since.zip(stopped) {
        status.paused_seconds += resumed.duration_since(stopped).as_secs().max(0);
    }
}

pub(super) fn deadline(
    world: &World,
    status: &Status,
    context: Option<&MoveContext<'_>>,
    assessment: &Assessment,
    now: Timestamp,
) -> Option<Assessment> {
    let account = context?.account;
    // A Pod that recovered may finish its probation. If it crashes again, the deadline applies.
    let recovering = |slot: &Slot<'_>| slot.state == PodState::Broken && slot.ready();
    if account.slots.iter().filter(|slot| slot.awaited()).all(recovering) {
        return None;
    }
    if assessment.phase != Phase::InProgress || assessment.action.is_some() {
        return None;
    }
    if !stored(world, status).has_passed(now) {
        return None;
    }
    let pod = account.problem();
    let since = pod.as_ref().and_then(|pod| pod.since());
    let cause = PhaseCause::NoProgress {
        seconds: world.rollout.progress_deadline.as_secs(),
        awaited: account.awaited(),
        replicas: account.replicas(),
        pod,
        annotation: assessment.why.remedy.and_then(Remedy::lifts),
    };
    let why = world
        .explain(cause)
        .since(since)
        .remedy(super::rollback::target(world).is_none().then_some(Remedy::RollBackOrRetry));
    let action = super::given_up(world, context);
    Some(Assessment { phase: Phase::Failed, why, action })
}

/// The next action comes no earlier than one interval after the last; a change of the rollout at once.
pub(super) fn too_early(world: &World, action: &PodAction, now: Timestamp) -> Option<Timestamp> {
    if world.rollout.generation != world.status.observed_generation {
        return None;
    }
    let applied = world.outcome.applied.as_ref();
    let pause = match action {
        _ if apply_refused(world).is_some() => world.settings.slow,
        // Another client may keep reverting it.
        PodAction::Apply { .. }
            if applied.is_some_and(|it| it.hash == world.rollout.desired_hash) =>
        {
            world.settings.interval.max(Settings::RECHECK)
        }
        PodAction::Apply { .. }
        | PodAction::SetStrategy { .. }
        | PodAction::RestoreRevision { .. } => world.settings.interval.max(WRITE_PAUSE),
        PodAction::Open { .. } | PodAction::Evict { .. } | PodAction::Delete { .. } => {
            world.settings.interval
        }
    };
    let next = world.outcome.acted_at?.checked_add(pause).ok()?;
    (next > now).then_some(next)
}

pub(super) fn wake(
    world: &World,
    status: &Status,
    account: Option<&Account<'_>>,
    assessment: &Assessment,
    early: Option<Timestamp>,
    now: Timestamp,
) -> Option<Timestamp> {
    if assessment.action.is_some() {
        return now.checked_add(world.settings.interval.max(Settings::RECHECK)).ok();
    }
    if early.is_some() {
        return early;
    }
    let slow = now.checked_add(world.settings.slow).ok();
    let recovered = account.into_iter().flat_map(|account| &account.slots).filter_map(|slot| {
        Probation::DEFAULT.ends(slot.updated()?, world.workload.as_ref()?.min_ready)
    });
    let recovered = recovered.filter(|at| *at > now).min();
    if assessment.phase.is_final() && assessment.why.reason() != Reason::OwnedByAnother {
        let stranded = world.pods.iter().filter_map(crate::stranded::lasting_at);
        return stranded.filter(|at| *at > now).chain(recovered).min();
    }
    let idle = account.is_none_or(|account| account.awaited() == 0);
    if assessment.phase == Phase::Paused && idle {
        return None;
    }
    let ripe = account.into_iter().flat_map(|account| &account.slots).filter_map(|slot| {
        let workload = world.workload.as_ref()?;
        let since = slot.pod?.ready_since.filter(|_| !slot.available)?;
        since.checked_add(workload.min_ready).ok()
    });
    let next_pod = status.last_eviction.and_then(|at| {
        let interval = world.rollout.min_eviction_interval;
        (interval > SignedDuration::ZERO).then(|| at.checked_add(interval).ok())?
    });
    ripe.chain(next_pod)
        .chain(recovered)
        .chain(account.and_then(|account| account.grace_ends(now)))
        .chain(stored(world, status).due_at())
        .chain(world.outcome.hold_until)
        .chain(mover::timers(
            &world.pods,
            &status.update_revision,
            &world.placement,
            &world.outcome,
            &world.settings,
        ))
        .chain(super::turn::gathered_at(world, status))
        .chain(slow)
        .filter(|at| *at > now)
        .min()
}
