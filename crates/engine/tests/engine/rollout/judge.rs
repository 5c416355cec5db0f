//! The promises, on each decision.

use engine::front::rollout::{
    Action, BatchState, ConditionKind, Decision, Pause, Phase, Reason, ReleasePlan, World,
};

use super::model::Cluster;

/// Holds a decision against what was seen and what is.
pub(crate) fn judge(cluster: &Cluster, world: &World, decision: &Decision) {
    let release = world.release.as_ref();
    match &decision.action {
        Some(Action::Create(plan)) => allowed(cluster, world, plan, 0),
        Some(Action::Update(plan)) => {
            let before = release.and_then(|it| it.plan.partition).unwrap_or(0);
            allowed(cluster, world, plan, before);
        }
        Some(Action::Promote(_) | Action::HandBack { .. }) => {
            assert!(ends(decision), "let go in mid-release: {decision:#?}");
        }
        Some(Action::RemoveFinalizer) => {
            let free = |it: &super::model::Work| {
                !it.marked && (cluster.settings.freeze_on_deletion || !it.held)
            };
            if cluster.lag == 0 {
                assert!(cluster.work.as_ref().is_none_or(free), "gone, and something is held");
                assert!(cluster.batches.is_none(), "gone, and its BatchRelease is not");
            }
        }
        _ => {}
    }
    passed(cluster, world, decision);
    let cycles = decision.notices.iter().any(|notice| notice.reason == "TooManyTransitions");
    assert!(!cycles, "the states form a cycle: {decision:#?}");
    let said = |kind| decision.status.condition(kind);
    let done =
        said(ConditionKind::Succeeded).is_some_and(|it| it.holds && it.updated == cluster.now);
    if done {
        let workload = world.workload.as_ref().expect("there");
        let canary = decision.status.canary.as_ref().expect("there");
        let next = workload.marked || canary.canary_revision != workload.update_revision;
        assert!(workload.old == 0 || next, "completed, and {} Pods are old", workload.old);
    }
    let stalled = said(ConditionKind::Stalled).is_some();
    assert!(!stalled || said(ConditionKind::Reconciling).is_none(), "reconciling and stalled");
    for kind in ConditionKind::ALL {
        let of_kind = decision.status.conditions.iter().filter(|it| it.kind == *kind);
        assert!(of_kind.count() < 2, "{} twice", kind.name());
    }
}

/// With checks, a release grows or succeeds only after the Pods that it has allowed so far have passed.
fn passed(cluster: &Cluster, world: &World, decision: &Decision) {
    let (Some(workload), Some(release)) = (&world.workload, &world.release) else { return };
    let size =
        |plan: &ReleasePlan| Some(plan.batches[plan.partition? as usize].of(workload.replicas));
    let stage = decision.status.condition(ConditionKind::Progressing).map(|it| it.reason);
    let goes_on = match &decision.action {
        Some(Action::Update(plan)) => size(plan) > size(&release.plan),
        Some(Action::Promote(_)) => stage == Some(Reason::Finalising),
        _ => false,
    };
    let revision = &workload.update_revision;
    let back = workload.in_rollback || world.status.history.finished.contains(revision);
    let exempt = |it: &engine::checks::Request| back || it.name.is_none() || it.note.is_some();
    // A step of 0% may have Pods from before a jump back.
    let pods = size(&release.plan).map(|pods| pods.max(workload.updated.min(1)));
    if let Some(pods) = pods.filter(|pods| goes_on && *pods > 0)
        && !exempt(&world.checks.request)
    {
        let pods = pods.min(workload.replicas - 1);
        assert!(cluster.task.has_passed(revision, pods), "{pods} Pods did not pass: {decision:#?}");
    }
}

fn ends(decision: &Decision) -> bool {
    let reason = decision.status.condition(ConditionKind::Progressing).map(|it| it.reason);
    matches!(decision.status.phase, Some(Phase::Terminating | Phase::Disabling))
        || matches!(reason, Some(Reason::Finalising | Reason::Cancelling))
}

/// No step begins that nobody let begin, none while paused, and none before the one before it is ready.
fn allowed(cluster: &Cluster, world: &World, plan: &ReleasePlan, before: u32) {
    if plan.paused {
        return;
    }
    assert!(!world.rollout.paused, "moves while paused: {plan:?}");
    let steps = world.rollout.steps.as_ref().expect("followed");
    let to = plan.partition.expect("a batch");
    let Some(release) = &world.release else { return };
    for step in before + 1..=to {
        let index = usize::try_from(step - 1).expect("few");
        let by_itself = steps.get(index).is_some_and(|it| matches!(it.pause, Pause::Seconds(_)));
        assert!(
            by_itself || cluster.leapt || cluster.approved.contains(&step),
            "nobody approved step {step}: {plan:?}"
        );
    }
    if to > before && !cluster.leapt {
        assert_eq!(release.batch_state, Some(BatchState::Ready), "step {before} was not ready");
    }
}
