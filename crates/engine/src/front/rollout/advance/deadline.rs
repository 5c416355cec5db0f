//! Runs the [`Deadline`] while the release waits for something other than a user.
//!
//! The condition `Stuck` exists while the clock runs. Until it turns true, its `lastUpdateTime` says since when.
//!
//! When checks hold the Pods, `status.check.stall` keeps what the clock has counted, until the Pods make
//! progress. Otherwise a Prometheus that comes and goes would put the deadline off for ever.

use jiff::{SignedDuration, Timestamp};

use super::{check, release, stuck};
use crate::checks::Stall;
use crate::deadline::Deadline;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{
    ConditionKind, Phase, Reconcile, Status, UpdatedPods, WorkloadSummary,
};
use crate::health::Probation;
use crate::health_check::is_unproven;
use crate::reason::Reason;

pub(super) fn run(cx: &mut Reconcile<'_>) {
    let awaited = cx.waits.clone().filter(|_| !is_excused(cx));
    if awaited.is_none() && is_briefly_unobserved(cx) {
        return;
    }
    let running_since = awaited.is_some().then(|| running_since(cx));
    let stall = stall(cx, running_since);
    if let Some(check) = &mut cx.status.check {
        check.stall = stall;
    }
    match awaited {
        Some(awaited) => stuck::store(cx, clock(cx, running_since), awaited),
        None => cx.status.remove_condition(ConditionKind::Stuck),
    }
}

fn clock(cx: &Reconcile<'_>, running_since: Option<Timestamp>) -> Deadline {
    Deadline { limit: cx.world.rollout.progress_deadline, counted: counted(cx), running_since }
}

/// The time that the deadline had counted before its clock last started.
pub(super) fn counted(cx: &Reconcile<'_>) -> SignedDuration {
    let stall = check::open(cx).and_then(|check| check.stall);
    SignedDuration::from_secs(stall.map_or(0, |it| it.seconds.into()))
}

/// Whether the wait says nothing against the revision.
fn is_excused(cx: &Reconcile<'_>) -> bool {
    release::lacks_replicas(cx)
        || (cx.unhealthy.is_none() && release::held_by(cx).is_some_and(Reason::stops_deadline))
}

/// Every scaling leaves the workload unobserved for a moment, which must not restart the clock.
fn is_briefly_unobserved(cx: &Reconcile<'_>) -> bool {
    let running = cx.status.phase == Some(Phase::Progressing) && !cx.world.rollout.paused;
    running && cx.workload().is_some_and(|workload| !workload.is_observed())
}

/// Whether the release has come to another step or state, which has a deadline of its own.
fn has_moved_on(cx: &Reconcile<'_>) -> bool {
    let position = |status: &Status| {
        status.canary.as_ref().map(|it| (it.current_step, it.state, it.finalising))
    };
    position(&cx.status) != position(&cx.world.status)
}

/// When the clock last started. While old Pods shut down, that is the end of their grace period.
fn running_since(cx: &Reconcile<'_>) -> Timestamp {
    let progress = last_progress(cx).max(has_stall_ended(cx).then_some(cx.now));
    let latest = progress.map_or(cx.now, |at| at.max(cx.now));
    let stored = cx.status.condition(ConditionKind::Stuck).filter(|_| !has_moved_on(cx));
    match (stored, progress) {
        (None, _) => latest,
        (Some(stored), Some(at)) if at > stored.updated => at,
        // It stays stuck unless the deadline was raised.
        (Some(stored), _) if stored.holds => progress.unwrap_or(Timestamp::UNIX_EPOCH),
        (Some(stored), _) => stored.updated.min(latest),
    }
}

/// What stays on the clock when it stops now, or runs from `since` on. Only a hold by the checks leaves anything.
fn stall(cx: &Reconcile<'_>, since: Option<Timestamp>) -> Option<Stall> {
    let check = check::open(cx).filter(|_| cx.checking && !cx.world.rollout.paused)?;
    let stored = cx.status.condition(ConditionKind::Stuck);
    // The write that resumes the BatchRelease comes between the hold and the wait.
    let lasts = check.stall.is_some() && (since.is_some() || cx.proposals.transition().is_some());
    let holds = check.holds_pods() && (check.stall.is_some() || stored.is_some());
    // The clock is ahead while an old Pod shuts down, which is progress too.
    if !(holds || lasts) || has_moved_on(cx) || has_stall_ended(cx) || since > Some(cx.now) {
        return None;
    }
    // Until the first hold, the BatchRelease's time is that of real progress, and not of a resume.
    let progressed = cx.release().and_then(|it| it.last_progress).filter(|_| check.stall.is_none());
    let started = stored.and_then(|it| progressed.max(Some(it.updated)));
    // Missed looks have held the Pods since the verdict expired, even if nobody was there to say so.
    let stop = since.unwrap_or(check.stale_at().map_or(cx.now, |at| at.min(cx.now)));
    let Deadline { limit, counted, .. } = clock(cx, started).stopped(stop);
    let had_passed = stored.is_some_and(|it| {
        it.holds && progressed <= Some(it.updated) && since.is_none_or(|at| at > it.updated)
    });
    let counted = if had_passed { limit } else { counted.min(limit) };
    let seconds = u32::try_from(counted.as_secs()).unwrap_or(u32::MAX);
    Some(Stall { seconds, progress: progress(cx.workload()?, cx.now) })
}

/// Whether the Pods have made progress since the last reconcile of a stall. A paused BatchRelease does not say.
fn has_stall_ended(cx: &Reconcile<'_>) -> bool {
    let stall = check::open(cx).and_then(|check| check.stall);
    stall.zip(cx.workload()).is_some_and(|(stall, it)| progress(it, cx.now) > stall.progress)
}

/// Rises when a Pod is updated, becomes ready or becomes available. A Pod that has crashed counts only after
/// its probation.
fn progress(workload: &WorkloadSummary, now: Timestamp) -> u32 {
    let UpdatedPods { pods, min_ready, .. } = &workload.updated_pods;
    let proven = pods.iter().filter(|pod| !Probation::DEFAULT.covers(pod, *min_ready, now));
    let ready = proven.filter_map(|pod| pod.ready_since);
    let points = ready.map(|since| 1 + u32::from(now.duration_since(since) >= *min_ready));
    points.fold(workload.updated, u32::saturating_add)
}

/// When the last Pod was updated or became ready. A Pod that comes back from a crash is no progress.
fn last_progress(cx: &Reconcile<'_>) -> Option<Timestamp> {
    if let Some(Awaited::StablePods { .. }) = cx.waits {
        let others = cx.workload()?.updated_pods.others.iter();
        return others.map(|pod| pod.created).max().filter(|at| *at <= cx.now);
    }
    if let Some(release) = cx.release() {
        return release.last_progress;
    }
    let updated = &cx.workload()?.updated_pods;
    let pods = updated.pods.iter();
    let grace_ends = updated
        .old_pods_stop_by
        .filter(|end| *end > cx.now && !pods.clone().any(|pod| is_unproven(pod, cx.now)));
    let times =
        pods.map(|pod| pod.ready_since.filter(|_| pod.restart.is_none()).unwrap_or(pod.created));
    // A Node's clock may be ahead.
    grace_ends.or(times.max().filter(|at| *at <= cx.now))
}
