//! Makes the progress deadline stand still while the checks hold a step's Pods.
//!
//! A hold pauses the BatchRelease, whose clock then starts afresh, and that of [`stuck`](super::stuck) with it.
//! So `status.check.stall` keeps the time that was counted before, until the Pods make progress. Otherwise a
//! Prometheus that comes and goes would put the deadline off for ever.

use jiff::{SignedDuration, Timestamp};

use super::check;
use crate::checks::Stall;
use crate::front::rollout::{Condition, Reconcile, UpdatedPods, WorkloadSummary};
use crate::health::Probation;

/// The time that the deadline had counted before its clock last started.
pub(super) fn counted(cx: &Reconcile<'_>) -> SignedDuration {
    let stall = check::open(cx).and_then(|check| check.stall);
    SignedDuration::from_secs(stall.map_or(0, |it| it.seconds.into()))
}

/// Whether the Pods have made progress since the last reconcile of a stall. A paused BatchRelease does not say.
pub(super) fn has_ended(cx: &Reconcile<'_>) -> bool {
    let stall = check::open(cx).and_then(|check| check.stall);
    stall.zip(cx.workload()).is_some_and(|(stall, it)| progress(it, cx.now) > stall.progress)
}

/// Keeps the stall. The clock of the condition `before` stops now, or runs from `since` on. `goes_on` is false
/// if the release has come to another position.
pub(super) fn note(
    cx: &mut Reconcile<'_>,
    goes_on: bool,
    before: Option<&Condition>,
    since: Option<Timestamp>,
) {
    let stall = next(cx, before, since).filter(|_| goes_on);
    if let Some(check) = &mut cx.status.check {
        check.stall = stall;
    }
}

fn next(cx: &Reconcile<'_>, before: Option<&Condition>, since: Option<Timestamp>) -> Option<Stall> {
    let check = check::open(cx).filter(|_| cx.checking && !cx.world.rollout.paused)?;
    // The write that resumes the BatchRelease comes between the hold and the wait.
    let lasts = check.stall.is_some() && (since.is_some() || cx.action.is_some());
    let holds = check.holds_pods() && (check.stall.is_some() || before.is_some());
    // The clock is ahead while an old Pod shuts down, which is progress too.
    if !(holds || lasts) || has_ended(cx) || since > Some(cx.now) {
        return None;
    }
    let limit = cx.world.rollout.progress_deadline;
    // Until the first hold, the BatchRelease's time is that of real progress, and not of a resume.
    let progressed = cx.release().and_then(|it| it.last_progress).filter(|_| check.stall.is_none());
    // Missed looks have held the Pods since the verdict expired, even if nobody was there to say so.
    let stop = since.unwrap_or(check.stale_at().map_or(cx.now, |at| at.min(cx.now)));
    let ran = match before {
        Some(before) if progressed > Some(before.updated) => {
            stop.duration_since(progressed.unwrap_or(stop))
        }
        Some(before) if before.holds && since.is_none_or(|at| at > before.updated) => limit,
        Some(before) => stop.duration_since(before.updated),
        None => SignedDuration::ZERO,
    };
    let ran = ran.max(SignedDuration::ZERO);
    let seconds = counted(cx).saturating_add(ran).min(limit).as_secs();
    let progress = progress(cx.workload()?, cx.now);
    Some(Stall { seconds: u32::try_from(seconds).unwrap_or(u32::MAX), progress })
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
