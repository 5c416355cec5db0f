//! What the status of a rollout means for a release.

use engine::front::rollout;
use view::state::RolloutState;

use super::reasons::ReasonScope;
use super::{checks, pods};
use crate::live::{
    AnyRollout, LiveCondition, LiveRollout, LiveStatefulsetRollout, LiveWorkload, WorkloadObjects,
};
use crate::model::{Moment, ReasonCode, StateReason};
use crate::record::ClusterReport;

/// How far a rollout is with its release's phase.
struct PhaseProgress<'a> {
    /// The condition that holds it up, besides `Blocked`.
    problem: Option<&'a LiveCondition>,
    /// The operator has stopped for good.
    failed: bool,
    /// It is past its deadline.
    overdue: bool,
    reached: bool,
}

impl<'a> PhaseProgress<'a> {
    fn of_statefulset_rollout(rollout: &'a LiveStatefulsetRollout) -> Self {
        Self {
            problem: rollout.stopped.as_ref(),
            failed: rollout.common.state.has_failed(),
            overdue: false,
            reached: matches!(
                rollout.common.state,
                RolloutState::Healthy | RolloutState::Approval(_)
            ),
        }
    }

    fn of_rollout(
        rollout: &'a LiveRollout,
        deployment: Option<&'a LiveWorkload>,
        wanted: Option<u8>,
    ) -> Self {
        // A Deployment that is new or rolling back is moved by its own controller.
        let unheld = deployment.filter(|it| it.metadata.is_current && !it.is_held);
        let stranded = rollout.common.stranded.as_ref().map_or(0, |it| it.count);
        let rolled_out = unheld.is_some_and(|it| it.is_rolled_out(stranded));
        // The Deployment's own deadline also runs for Pods that lack a Node.
        let excused =
            stranded > 0 && (rolled_out || rollout.phase == Some(rollout::Phase::Progressing));
        let stalled = unheld.and_then(|it| it.stalled.as_ref()).filter(|_| !excused);
        let problem = rollout.stuck.as_ref().or(stalled);
        let far_enough =
            |wanted| rollout.common.percent.is_some_and(|it| (wanted..100).contains(&it));
        let reached = match rollout.common.state {
            RolloutState::Healthy => rolled_out,
            RolloutState::Approval(_) => wanted.is_none_or(far_enough),
            _ => false,
        };
        Self { problem, failed: false, overdue: problem.is_some(), reached }
    }
}

/// Reads the status of a workload that should get to `percent`, or else to the end of its step.
pub(super) fn report(
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    percent: Option<u8>,
    now: Moment,
) -> ClusterReport {
    let Some(rollout) = live.rollout else { return ClusterReport::Reached };
    let PhaseProgress { problem, failed, overdue, reached } = match rollout {
        AnyRollout::StatefulsetRollout(rollout) => PhaseProgress::of_statefulset_rollout(rollout),
        AnyRollout::Rollout(rollout) => PhaseProgress::of_rollout(rollout, live.workload, percent),
    };
    // `Blocked` goes first: a Rollout that is blocked for long is also `Stuck`.
    let condition = rollout.common().blocked.as_ref().or(problem);
    let pod_trouble = pods::trouble(scope, live, condition.map(|it| &*it.message), now);
    if let Some(condition) = condition {
        let reason = checks::worded(explain(scope, live, condition, pod_trouble, now), live);
        return match reason.code {
            ReasonCode::Paused => ClusterReport::Paused,
            ReasonCode::InvalidManifest | ReasonCode::WorkloadDeleted | ReasonCode::NoProgress => {
                ClusterReport::Failed(reason)
            }
            ReasonCode::CheckFailed => ClusterReport::Failed(reason),
            code if failed || (overdue && code.is_pod_trouble()) => ClusterReport::Failed(reason),
            _ => ClusterReport::Blocked(reason),
        };
    }
    // One slow Pod doesn't take a phase back, but a version that can't run does.
    let fatal =
        |it: &StateReason| matches!(it.code, ReasonCode::PodsCrash | ReasonCode::ImageUnavailable);
    match pod_trouble {
        _ if rollout.common().paused => ClusterReport::Paused,
        _ if let Some(reason) = checks::awaited_approval(rollout) => ClusterReport::Blocked(reason),
        Some(trouble) if !reached || fatal(&trouble) => ClusterReport::PodsInTrouble(trouble),
        _ if reached => ClusterReport::Reached,
        _ => ClusterReport::Moving,
    }
}

fn explain(
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    condition: &LiveCondition,
    pod_trouble: Option<StateReason>,
    now: Moment,
) -> StateReason {
    let code = condition.code;
    pod_trouble.filter(|_| code == ReasonCode::NoProgress || code.is_pod_trouble()).unwrap_or_else(
        || {
            let mut unready: Vec<_> = live.pods().filter(|pod| pod.ready_since.is_none()).collect();
            unready.sort_by_key(|pod| pod.ordinal);
            let names: Vec<_> = unready.iter().map(|pod| pod.name.as_str()).collect();
            scope.trouble(code, condition.since.unwrap_or(now), &condition.message, &names)
        },
    )
}
