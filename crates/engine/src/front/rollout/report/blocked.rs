//! Shows on the Rollout why its BatchRelease is holding a step's Pods.

use super::{Report, rejection};
use crate::analysis::Verdict;
use crate::front::rollout::advance::{blue_green, check, lost_nodes, restore, traffic};
use crate::front::rollout::{ConditionKind, Reconcile, Status};
use crate::reason::Reason;

/// Maintains the Blocked condition and the message, for causes from the BatchRelease and the checks.
pub(super) fn report(cx: &mut Report<'_>) {
    let of_release = |status: &Status| {
        status.condition(ConditionKind::Blocked).is_some_and(|it| it.reason.blocks())
    };
    let was = of_release(&cx.world.status);
    let held = rejection::block(cx).or_else(|| why(cx)).or_else(|| traffic::block(cx));
    if held.is_none() && of_release(&cx.status) {
        cx.remove_condition(ConditionKind::Blocked);
    }
    let stands = cx.progress_message().map(str::to_owned);
    let stuck = |status: &Status| {
        status.condition(ConditionKind::Stuck).filter(|it| it.holds).map(|it| it.message.clone())
    };
    let cause = held.as_ref().map(|(_, why)| why.clone()).or_else(|| stuck(&cx.status));
    let had_cause = was || stuck(&cx.world.status).is_some();
    // An obstacle or a missing workload has put its own message there.
    let obstacle = cx.status.obstacle().is_some() || cx.workload().is_none();
    if let Some(stands) = stands.filter(|_| (had_cause || cause.is_some()) && !obstacle) {
        let beside = cause.iter().map(|why| format!("; {why}"));
        cx.set_message(stands + &beside.collect::<String>());
    }
    if let Some((reason, why)) = held.filter(|_| !obstacle) {
        cx.set_condition(ConditionKind::Blocked, true, reason, why);
    }
}

/// The BatchRelease's hold, but only while the Rollout waits for it and it reflects the current plan.
fn why(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    if let Some(cause) = restore::unknown(cx)
        .or_else(|| lost_nodes::block(cx))
        .or_else(|| traffic::problem(cx))
        .or_else(|| traffic::shared::problem(cx))
    {
        return Some(cause);
    }
    if let Some(third) = blue_green::block(cx) {
        return Some(third);
    }
    // A degraded release needs a repair even while its step is paused.
    let held = cx.release().and_then(|release| release.held.as_ref());
    if let Some(degraded) = held.filter(|(reason, _)| reason.is_min_ready_degraded()) {
        return Some(degraded.clone());
    }
    let unhealthy = cx.unhealthy.as_ref().filter(|hold| hold.reason().blocks());
    // Pods that are down have no data, and say more than the check does.
    let block = check::block(cx, Verdict::Failed)
        .or_else(|| unhealthy.map(|hold| (hold.reason(), hold.to_string())))
        .or_else(|| check::block(cx, Verdict::Inconclusive));
    if block.is_some() || cx.unhealthy.is_some() {
        return block;
    }
    cx.waits.as_ref()?;
    let release = cx.release()?;
    let seen = release.plan_seen && release.observed_generation >= release.generation;
    release.held.clone().filter(|(reason, _)| seen && reason.blocks())
}
