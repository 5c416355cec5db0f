//! Detects a release that makes no progress.
//!
//! The condition `Stuck` exists while the release waits for something other than a user. Until it turns true,
//! its `lastUpdateTime` is the time of the last progress, so nothing else has to be stored. While old Pods
//! shut down, that time is the end of their grace period. After a hold by checks, [`stall`] has the time before.

use jiff::{SignedDuration, Timestamp};

use super::{release, stall, traffic};
use crate::explain::PodProblem;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{ConditionKind, Phase, Reconcile, Status};
use crate::health_check::is_unproven;
use crate::reason::Reason;

/// Keeps the condition.
pub(crate) fn note(cx: &mut Reconcile<'_>) {
    let (kind, now) = (ConditionKind::Stuck, cx.now);
    let position = |status: &Status| {
        status.canary.as_ref().map(|it| (it.current_step, it.state, it.finalising))
    };
    let goes_on = position(&cx.status) == position(&cx.world.status);
    let before = cx.status.condition(kind).filter(|_| goes_on).cloned();
    let excused =
        cx.unhealthy.is_none() && release::held_by(cx).is_some_and(Reason::stops_deadline);
    let Some(waits) = cx.waits.clone().filter(|_| !excused && !release::lacks_replicas(cx)) else {
        // Every scaling leaves the workload unobserved for a moment, which must not restart the clock.
        let unobserved = cx.workload().is_some_and(|workload| !workload.is_observed());
        let running = cx.status.phase == Some(Phase::Progressing) && !cx.world.rollout.paused;
        if !(unobserved && running) {
            stall::note(cx, goes_on, before.as_ref(), None);
            cx.status.remove_condition(kind);
        }
        return;
    };
    let limit = cx.world.rollout.progress_deadline;
    let progress = last_progress(cx).max(stall::has_ended(cx).then_some(now));
    let latest = progress.map_or(now, |at| at.max(now));
    let since = match &before {
        None => latest,
        Some(before) => match progress.filter(|at| *at > before.updated) {
            Some(at) => at,
            // It stays stuck unless the deadline was raised.
            None if before.holds => progress.unwrap_or(Timestamp::UNIX_EPOCH),
            None => before.updated.min(latest),
        },
    };
    stall::note(cx, goes_on, before.as_ref(), Some(since));
    let left = limit - stall::counted(cx);
    let waits = cx.explain(waits);
    if now.duration_since(since) >= left {
        let text = format!("no progress for {}: {waits}{}", words(limit), cause(cx));
        cx.status.set_condition(kind, true, Reason::ProgressDeadlineExceeded, text.clone(), now);
        if cx.world.status.condition(kind).is_none_or(|before| !before.holds) {
            cx.notify("Stuck", true, text);
        }
        return;
    }
    cx.status.set_condition(kind, false, waits.reason(), waits.to_string(), now);
    if let Some(condition) = cx.status.conditions.iter_mut().find(|it| it.kind == kind) {
        condition.updated = since;
    }
    cx.wake_at(since.checked_add(left).ok());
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

/// What the Pods or the BatchRelease say about the wait.
fn cause(cx: &Reconcile<'_>) -> String {
    if let Some(hold) = &cx.unhealthy {
        return format!("; {hold}");
    }
    if let Some((_, why)) = traffic::problem(cx).or_else(|| traffic::block(cx)) {
        return format!("; {why}");
    }
    let names_cause = |it: &Awaited| {
        matches!(
            it,
            Awaited::Share
                | Awaited::Routes { .. }
                | Awaited::Gateway { .. }
                | Awaited::AbandonedPods { .. }
        )
    };
    if cx.waits.as_ref().is_some_and(names_cause) {
        return String::new();
    }
    let rollout = &cx.world.rollout;
    let (namespace, name) = (&rollout.namespace, &rollout.name);
    match cx.release() {
        Some(release) if !release.message.is_empty() => {
            format!("; BatchRelease {namespace}/{name} says: {}", release.message)
        }
        Some(_) => format!("; see BatchRelease {namespace}/{name}"),
        None => {
            let problem = cx.workload().map(|it| &it.updated_pods).and_then(|updated| {
                PodProblem::worst(&updated.pods)
                    .or_else(|| updated.create_failure.as_ref().map(PodProblem::not_created))
            });
            problem.map_or_else(|| format!("; see {}", rollout.workload), |it| format!("; {it}"))
        }
    }
}

fn words(time: SignedDuration) -> String {
    match time.as_secs() {
        seconds if seconds > 60 && seconds % 60 == 0 => format!("{} minutes", seconds / 60),
        seconds => format!("{seconds} seconds"),
    }
}
