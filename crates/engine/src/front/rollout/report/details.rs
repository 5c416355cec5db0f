//! `status.details`: what the finished status says in its messages, as data.

use crate::explain::{Details, PodProblem, StrandedPods};
use crate::front::rollout::{ConditionKind, Reconcile, Status, batch_message};

/// `None` if a message is copied from a status that has no details.
pub(super) fn of(cx: &Reconcile<'_>) -> Option<Box<Details>> {
    let said = release_message(&cx.status);
    let batch = match cx.release() {
        Some(release) if batch_message::text(release) == said => {
            Some(batch_message::details(release))
        }
        _ if said.is_empty() || said != release_message(&cx.world.status) => None,
        _ => cx.world.status.details.0.as_ref()?.batch.clone(),
    };
    let lasting = StrandedPods::lasting(cx.world.pods(), cx.now).map(|it| it.details());
    let cause = cause(cx)?;
    Some(Details { batch, stranded: lasting.or(cause.stranded), ..cause }.into())
}

fn release_message(status: &Status) -> &str {
    status.canary.as_ref().map_or("", |it| &it.message)
}

/// Those of the condition `Blocked`, or else of `Stuck`, or else of the BatchRelease.
fn cause(cx: &Reconcile<'_>) -> Option<Details> {
    let reason = |kind| cx.status.condition(kind).filter(|it| it.holds).map(|it| it.reason);
    let blocked = reason(ConditionKind::Blocked);
    let is_stuck = blocked.is_none() && reason(ConditionKind::Stuck).is_some();
    match (&cx.unhealthy, cx.release(), cx.workload()) {
        (Some(hold), ..) if is_stuck || blocked == Some(hold.reason()) => {
            Some(Details::of(&hold.cause, hold.remedy))
        }
        (_, Some(release), _)
            if blocked.is_none() || blocked == release.held.as_ref().map(|it| it.0) =>
        {
            release.details.0.as_deref().cloned()
        }
        (.., Some(workload)) if is_stuck => Some(
            Details::default().with_pod(PodProblem::worst(&workload.updated_pods.pods).as_deref()),
        ),
        _ => Some(Details::default()),
    }
}
