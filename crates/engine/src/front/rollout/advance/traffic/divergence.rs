//! Why requests do not flow as the step says.

use super::{plan, problem, share, stable_pods, superseded};
use crate::front::rollout::cause::Divergence;
use crate::front::rollout::{ConditionKind, Reconcile, StepState, WorkloadSummary};
use crate::reason::Reason;
use crate::traffic::{EffectiveShare, Split};

/// The condition `Blocked`, where the step waits for a share that the stable Pods cannot carry.
pub(crate) fn block(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let (workload, index) = plan::current(cx)?;
    plan::wanted(cx, workload, index)?;
    let waits = cx.status.canary.as_ref()?.state >= StepState::StepTrafficRouting
        || superseded::holds_pods(cx, workload, index);
    divergence(cx).filter(|(reason, _)| waits && reason.blocks())
}

/// The reason and message of the condition `TrafficDiverged`.
pub(crate) fn divergence(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let (workload, index) = plan::current(cx)?;
    let (split, each) = (plan::planned(cx, index)?, share::comparable(cx, workload));
    if !each.iter().any(|it| it.exceeds(split) || (is_due(cx, split) && it.falls_short(split))) {
        return None;
    }
    let (share, least) = (share::effective(cx)?, each.iter().map(|it| it.updated).min()?);
    let (reason, why) = problem(cx).unwrap_or_else(|| {
        let why = cx.explain(cause(cx, workload, index, share));
        (why.reason(), why.to_string())
    });
    Some((reason, format!("{}: {why}", numbers(share, least, split, index))))
}

/// Whether the step should have its share by now. Until then, less is no divergence.
fn is_due(cx: &Reconcile<'_>, split: Split) -> bool {
    let now = cx.routes.routing();
    match cx.status.canary.as_ref().map(|it| it.state) {
        Some(StepState::StepMetricsAnalysis | StepState::StepPaused) => true,
        Some(StepState::StepTrafficRouting | StepState::StepReady) => {
            (now.split == Some(split) && cx.routes.is_settled())
                || now.pin.is_none()
                || problem(cx).is_some()
        }
        _ => false,
    }
}

fn cause(
    cx: &Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
    share: EffectiveShare,
) -> Divergence {
    let (service, now, ready) = (cx.routes.service(), cx.routes.routing(), stable_pods(cx).stable);
    let canary_is_down = match &now.canary {
        Some(pods) => now.split.is_some() && cx.routes.canary_pods(pods) == 0,
        None => plan::new_pods(cx, workload, index) == 0,
    };
    if plan::kept_pods(cx, workload, index) == 0 {
        Divergence::NoOldPodLeft
    } else if superseded::awaits_stable_pods(cx, workload, index) {
        Divergence::AbandonedPods
    } else if ready == 0 {
        Divergence::StableDown { service }
    } else if now.pin.is_none() && !cx.routes.awaits_subsets() {
        Divergence::TooFewStablePods { service, ready, replicas: workload.replicas }
    } else if canary_is_down && share.abandoned == 0 {
        Divergence::CanaryDown
    } else if is_undone(cx) {
        Divergence::Undone { service }
    } else {
        Divergence::Pending { service }
    }
}

/// Whether the objects have said what is recorded, and no longer do.
fn is_undone(cx: &Reconcile<'_>) -> bool {
    let before = &cx.world.status;
    let was_applied = before.traffic.as_ref().is_some_and(|it| it.applied.is_some())
        || before
            .condition(ConditionKind::TrafficDiverged)
            .is_some_and(|it| it.reason == Reason::RoutingUndone);
    was_applied && cx.routes.has_drifted()
}

/// `the new Pods get 62% of the requests, and step 1 asks for 5%`. `least` is what they get by the entry
/// that sends the fewest.
fn numbers(share: EffectiveShare, least: u8, split: Split, index: u32) -> String {
    let others =
        [(share.abandoned, "reach an abandoned revision"), (share.failing, "reach no Pod")];
    let others =
        others.iter().filter(|it| it.0 > 0).map(|(part, what)| format!(", {part}% {what}"));
    let asked = split.weight.map_or("only those that match".to_owned(), |it| format!("{it}%"));
    let (updated, others) = (share.updated, others.collect::<Vec<_>>().concat());
    let got = match least < updated {
        true => format!("{updated}% of the requests by one entry and {least}% by another"),
        false => format!("{updated}% of the requests"),
    };
    format!("the new Pods get {got}{others}, and step {index} asks for {asked}")
}
