//! One poll of a rollout, for callers that wait.

use cluster::observe::batch_release::progress_deadline;
use engine::front::rollout::ConditionKind;
use engine::front::statefulset_rollout::Phase;
use engine::health_check;
use engine::world::Pod;
use objects::{Front, Kind};
use resources::progress::RolloutProgress;
use resources::rollout::{BatchRelease, Rollout, WorkloadRef};
use view::state::RolloutState;
use view::wait::rollout::Unready;
use view::wait::{self, Goal, WaitState};
use view::{Summary, kind};

use crate::facts::workload::WorkloadFacts;
use crate::find::{FoundRollout, workload};
use crate::read::decoded;
use crate::{Session, VerbError, operator};

/// A rollout's summary, and whether it has reached a goal.
pub struct Observation {
    pub uid: Option<String>,
    pub summary: Summary,
    pub verdict: WaitState,
    /// Which way a release by steps goes or went.
    pub direction: Direction,
}

/// The direction of a release, by which a waiting caller notices a rollback.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// Through its steps.
    Forward,
    /// The last release ended at the stable revision.
    Back,
    /// Idle or unknown.
    Neither,
}

impl Observation {
    /// Reads the rollout's workload and checks the goals.
    pub async fn at(
        session: &Session,
        found: &FoundRollout,
        goals: &[Goal],
    ) -> Result<Self, VerbError> {
        let uid = found.raw["metadata"]["uid"].as_str().map(str::to_owned);
        let warnings = operator::operator_silence(session, &found.namespace).await;
        let (mut summary, verdict, direction) = match found.front {
            Front::StatefulsetRollout => {
                let rollout = decoded(&found.raw, "statefulsetrollout")?;
                let all = Summary::of_statefulset_rollout(&rollout);
                let mut verdict = wait::check_goals(&rollout, goals);
                if all.phase == Phase::Done && all.has_broken_pods && verdict.is_reached() {
                    let kind = Some(Kind::StatefulSet);
                    let set = read_pods(session, found, kind, all.workload_name()).await?;
                    verdict = set.as_ref().and_then(crash_loop).unwrap_or(verdict);
                }
                (all, verdict, Direction::Neither)
            }
            Front::Rollout => {
                let rollout: Rollout = decoded(&found.raw, "rollout")?;
                let reference = &rollout.spec.workload_ref;
                let workload = workload(session, &found.namespace, reference).await?;
                let release = crate::facts::rollout::release(session, &rollout).await;
                let summary = Summary::of_rollout(&rollout, workload.as_ref(), release.as_ref());
                let check = |unready| {
                    wait::rollout::check_goals(
                        &rollout,
                        workload.as_ref(),
                        &summary,
                        goals,
                        unready,
                    )
                };
                let mut verdict =
                    check_steps(session, found, reference, Some(&rollout), check).await?;
                if summary.state == RolloutState::Healthy && verdict.is_reached() {
                    let pods =
                        read_pods(session, found, kind::of(reference), &reference.name).await?;
                    verdict = pods.as_ref().and_then(crash_loop).unwrap_or(verdict);
                }
                let direction = direction(&rollout, &summary);
                (summary, verdict, direction)
            }
            Front::BatchRelease | Front::TrafficRouting => {
                let seen: BatchRelease = decoded(&found.raw, "batchrelease")?;
                let reference = seen.spec.workload_ref.clone().unwrap_or_default();
                let workload = workload(session, &found.namespace, &reference).await?;
                let summary = Summary::of_batch_release(&seen, workload.as_ref());
                let check = |unready| wait::rollout::check_release_goals(&summary, goals, unready);
                let verdict = check_steps(session, found, &reference, None, check).await?;
                (summary, verdict, Direction::Neither)
            }
        };
        summary.warnings.extend(warnings);
        Ok(Self { uid, summary, verdict, direction })
    }
}

/// The workload with its Pods; `None` also if they may not be read. A pipeline's account may be allowed to
/// read the rollout and its workload only.
async fn read_pods(
    session: &Session,
    found: &FoundRollout,
    kind: Option<Kind>,
    name: &str,
) -> Result<Option<WorkloadFacts>, VerbError> {
    let Some(kind) = kind else { return Ok(None) };
    match WorkloadFacts::read(session, kind, &found.namespace, name).await {
        Err(VerbError::Forbidden(_)) => Ok(None),
        facts => facts,
    }
}

/// A step tolerates some unready Pods. The wait does too, but not those that are only starting.
async fn check_steps(
    session: &Session,
    found: &FoundRollout,
    reference: &WorkloadRef,
    rollout: Option<&Rollout>,
    check: impl Fn(Unready) -> WaitState,
) -> Result<WaitState, VerbError> {
    let (strict, tolerant) = (check(Unready::Awaited), check(Unready::Tolerated));
    if strict.is_reached() || !tolerant.is_reached() {
        return Ok(strict);
    }
    let workload = read_pods(session, found, kind::of(reference), &reference.name).await?;
    let Some(workload) = workload else { return Ok(tolerant) };
    let deadline = progress_deadline(rollout, Some(&workload.raw));
    let is_starting = |pod: &Pod| {
        pod.revision == workload.update
            && pod.deletion.is_none()
            && pod.ready_since.is_none()
            && pod.trouble.is_none()
            && pod.restart.is_none()
            && !pod.node_state.is_down()
            && workload.read_at.duration_since(pod.unready_since.unwrap_or(pod.created)) < deadline
    };
    Ok(if workload.pods.iter().any(is_starting) { strict } else { tolerant })
}

/// The operator reports no crashes once a release has reached all Pods, and the workload counts a crashing Pod
/// as ready after each restart. So read the Pods before calling it done.
fn crash_loop(workload: &WorkloadFacts) -> Option<WaitState> {
    let hold = health_check::crash_loop(&workload.namespace, &workload.pods, workload.read_at)?;
    let message = format!("{}: {hold}", hold.reason().name());
    Some(WaitState::Blocked { message, lasting: false })
}

fn direction(rollout: &Rollout, summary: &Summary) -> Direction {
    let ended_back =
        RolloutProgress::of(rollout).conditions.if_false(ConditionKind::Succeeded).is_some();
    match summary.state {
        _ if summary.aborted => Direction::Back,
        RolloutState::Healthy if ended_back => Direction::Back,
        // A template that nobody has seen yet may be a roll back.
        _ if summary.current && summary.state.is_in_progress() => Direction::Forward,
        _ => Direction::Neither,
    }
}
