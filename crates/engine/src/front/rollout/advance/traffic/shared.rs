//! A release's part in a [TrafficRouting](crate::front::traffic_routing). A rule returns `None` if the release may
//! go on.

use super::{guard, plan};
use crate::front::rollout::advance::{change, check, health, release};
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{
    Flow, Membership, Reconcile, Shared, SharedState, Stage, StepState, WorkloadSummary,
};
use crate::front::traffic_routing::Status;
use crate::reason::Reason;

/// Brings `status.sharedRouting` up to date, also while the release is paused.
pub(crate) fn follow(cx: &mut Reconcile<'_>) {
    let Some(shared) = &cx.world.shared else { return };
    let rollout = &cx.world.rollout;
    if !(shared.is_named && cx.is_in_steps()) || rollout.deleted || rollout.disabled {
        ask_to_leave(cx, shared);
    } else if matches!(shared.state, SharedState::Missing(_)) {
        cx.status.shared = None;
    } else if let Some(membership) = wanted(cx, shared) {
        cx.status.shared = Some(membership);
    }
    if let Some((status, membership)) = found(shared).zip(cx.status.shared.as_mut()) {
        membership.routed = status.routes_to(&rollout.name);
        membership.notes.clone_from(&status.notes);
    }
}

/// `None` leaves the membership as it is.
fn wanted(cx: &Reconcile<'_>, shared: &Shared) -> Option<Membership> {
    found(shared)
        .filter(|_| cx.status.obstacle().is_none() && !cx.world.evidence.copied_release)?;
    let workload = cx.seen_workload().filter(|it| !change::changed(cx, it))?;
    let canary = cx.status.canary.as_ref()?;
    let has_pods = (canary.current_step > 1 || canary.state > StepState::StepUpgrade)
        && plan::new_pods(cx, workload, canary.current_step) > 0;
    let named = cx.status.shared.as_ref().and_then(|it| it.revision.as_ref());
    let is_allowed = !check::holds_traffic(cx) || named == Some(&workload.pod_template_hash);
    let revision = Some(workload.pod_template_hash.clone())
        .filter(|it| has_pods && is_allowed && !it.is_empty() && is_admitted(cx, shared));
    Some(Membership { name: shared.name.clone(), revision, ..Membership::default() })
}

/// Starts no Pod of a step until the TrafficRouting works, and knows of the release.
pub(crate) fn prepare(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    let shared = cx.world.shared.as_ref()?;
    let is_ready = shared.is_named && is_admitted(cx, shared) && obstacle(shared).is_none();
    let goes_on = is_ready || release::allows(cx, index) || is_waived(cx, workload, shared);
    (!goes_on).then(|| wait(cx, shared, "admit the release"))
}

/// Holds the step until its Pods get their requests.
pub(crate) fn reach(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    let shared = cx.world.shared.as_ref().filter(|_| !is_in_effect(cx, workload, index))?;
    Some(if health::holds(cx, workload) { Flow::Rest } else { wait(cx, shared, "open its routes") })
}

/// Whether the routes are open for the step's Pods.
pub(crate) fn is_in_effect(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> bool {
    let Some(shared) = &cx.world.shared else { return true };
    let served = found(shared).and_then(|it| it.rollouts.get(&cx.world.rollout.name)?.as_ref());
    served == Some(&workload.pod_template_hash)
        || plan::new_pods(cx, workload, index) == 0
        || is_waived(cx, workload, shared)
}

/// Keeps the new Pods until no route leads to them.
pub(super) fn leave(cx: &mut Reconcile<'_>) -> Option<Flow> {
    let shared = cx.world.shared.as_ref()?;
    ask_to_leave(cx, shared).then(|| wait(cx, shared, "take the requests off the new Pods"))
}

/// Returns whether the TrafficRouting still holds the release.
fn ask_to_leave(cx: &mut Reconcile<'_>, shared: &Shared) -> bool {
    let is_held = match &shared.state {
        SharedState::Loading => true,
        SharedState::Unreadable(_) => cx.status.shared.is_some(),
        SharedState::Missing(_) => false,
        SharedState::Found { status, finalizer } => {
            *finalizer || status.rollouts.contains_key(&cx.world.rollout.name)
        }
    };
    let membership = cx.status.shared.take().filter(|_| is_held);
    cx.status.shared = membership.map(|it| Membership { leaving: true, revision: None, ..it });
    is_held
}

/// What a user must fix about the TrafficRouting. After the steps, only while it holds the release.
pub(crate) fn problem(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let (shared, rollout) = (cx.world.shared.as_ref()?, &cx.world.rollout);
    if shared.state == SharedState::Loading {
        return guard::last_problem(cx);
    }
    let has_ended = rollout.disabled
        || rollout.deleted
        || matches!(cx.stage(), Stage::Cancelling | Stage::Finalising)
        || guard::is_rolled_back(cx);
    let is_waived = cx.is_in_steps() && cx.workload().is_some_and(|it| is_waived(cx, it, shared));
    obstacle(shared).filter(|_| !is_waived && (!has_ended || cx.status.shared.is_some()))
}

/// A release that returns to a finished revision is a rollback, which a broken TrafficRouting must not block.
fn is_waived(cx: &Reconcile<'_>, workload: &WorkloadSummary, shared: &Shared) -> bool {
    obstacle(shared).is_some() && check::goes_back(cx, workload)
}

fn obstacle(shared: &Shared) -> Option<(Reason, String)> {
    match &shared.state {
        SharedState::Loading => None,
        SharedState::Unreadable(it) | SharedState::Missing(it) => {
            Some((it.reason, it.message.clone()))
        }
        SharedState::Found { status, .. } => {
            let problem = status.problem.as_ref()?;
            Some((problem.reason, format!("TrafficRouting {}: {}", shared.name, problem.message)))
        }
    }
}

fn is_admitted(cx: &Reconcile<'_>, shared: &Shared) -> bool {
    let SharedState::Found { status, finalizer } = &shared.state else { return false };
    *finalizer && status.rollouts.contains_key(&cx.world.rollout.name)
}

fn found(shared: &Shared) -> Option<&Status> {
    let SharedState::Found { status, .. } = &shared.state else { return None };
    Some(status)
}

fn wait(cx: &mut Reconcile<'_>, shared: &Shared, what: &'static str) -> Flow {
    cx.wait(Awaited::Shared { name: shared.name.clone(), what })
}
