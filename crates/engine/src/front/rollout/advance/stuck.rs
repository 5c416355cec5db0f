//! The condition `Stuck`, which stores the running deadline. A rollback takes its cause from the message.

use jiff::SignedDuration;

use super::traffic;
use crate::deadline::Deadline;
use crate::event::EventReason;
use crate::explain::PodProblem;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{ConditionKind, Reconcile};
use crate::reason::Reason;

pub(super) fn store(cx: &mut Reconcile<'_>, deadline: Deadline, awaited: Awaited) {
    let (kind, now, awaited) = (ConditionKind::Stuck, cx.now, cx.explain(awaited));
    if deadline.has_passed(now) {
        let text = format!("no progress for {}: {awaited}{}", words(deadline.limit), cause(cx));
        if !cx.is_stuck() {
            cx.notify(EventReason::Stuck, true, text.clone());
        }
        return cx.status.set_condition(kind, true, Reason::ProgressDeadlineExceeded, text, now);
    }
    cx.status.set_condition(kind, false, awaited.reason(), awaited.to_string(), now);
    if let Some(condition) = cx.status.conditions.iter_mut().find(|it| it.kind == kind) {
        condition.updated = deadline.running_since.unwrap_or(now);
    }
    cx.wake_at(deadline.due_at());
}

/// What the Pods or the BatchRelease say about the wait.
fn cause(cx: &Reconcile<'_>) -> String {
    if let Some(hold) = &cx.unhealthy {
        return format!("; {hold}");
    }
    let problem = traffic::problem(cx).or_else(|| traffic::shared::problem(cx));
    if let Some((_, why)) = problem.or_else(|| traffic::block(cx)) {
        return format!("; {why}");
    }
    let names_cause = |it: &Awaited| {
        matches!(
            it,
            Awaited::Share
                | Awaited::Routes { .. }
                | Awaited::Gateway { .. }
                | Awaited::Shared { .. }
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
