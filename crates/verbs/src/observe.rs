//! One poll of a rollout, for callers that wait.

use api::batches::{BatchRelease, Rollout};
use cluster::Front;
use engine::health;

use crate::facts::decoded;
use crate::facts::steps::StepsFacts;
use crate::find::{FoundRollout, workload};
use crate::state::RolloutState;
use crate::view::RolloutSummary;
use crate::view::batch::BatchSummary;
use crate::view::percent::PercentSummary;
use crate::view::steps::StepsSummary;
use crate::wait::{Goal, WaitState};
use crate::{Session, VerbError, wait, warning};

/// A rollout's summary, and whether it has reached a goal.
pub struct Observation {
    pub uid: Option<String>,
    pub summary: RolloutSummary,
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
        let warnings = warning::operator_silence(session, &found.namespace).await;
        match found.front {
            Front::StatefulsetRollout => {
                let rollout = decoded(&found.raw, "statefulsetrollout")?;
                let summary =
                    RolloutSummary::Percent(PercentSummary::of(&rollout)).with_warnings(warnings);
                let verdict = wait::check_goals(&rollout, goals);
                Ok(Self { uid, summary, verdict, direction: Direction::Neither })
            }
            Front::Rollout => {
                let rollout: Rollout = decoded(&found.raw, "rollout")?;
                let reference = &rollout.spec.workload_ref;
                let workload = workload(session, &found.namespace, reference).await?;
                let release = crate::facts::steps::release(session, &rollout).await;
                let summary = StepsSummary::of(&rollout, workload.as_ref(), release.as_ref());
                let mut verdict =
                    wait::steps::check_goals(&rollout, workload.as_ref(), &summary, goals);
                if summary.state == RolloutState::Healthy
                    && matches!(verdict, WaitState::Reached(_))
                {
                    verdict = crash_loop(session, found).await?.unwrap_or(verdict);
                }
                Ok(Self {
                    uid,
                    direction: direction(&rollout, &summary),
                    verdict,
                    summary: RolloutSummary::Steps(summary).with_warnings(warnings),
                })
            }
            Front::BatchRelease => {
                let seen: BatchRelease = decoded(&found.raw, "batchrelease")?;
                let reference = seen.spec.workload_ref.clone().unwrap_or_default();
                let workload = workload(session, &found.namespace, &reference).await?;
                let summary = BatchSummary::of(&seen, workload.as_ref());
                Ok(Self {
                    uid,
                    verdict: wait::steps::check_release_goals(&summary, goals),
                    summary: RolloutSummary::Batch(summary).with_warnings(warnings),
                    direction: Direction::Neither,
                })
            }
        }
    }
}

/// The operator stops checking Pods when a release ends, and the workload counts a crashing Pod as ready after
/// each restart. So read the Pods before calling it done.
async fn crash_loop(
    session: &Session,
    found: &FoundRollout,
) -> Result<Option<WaitState>, VerbError> {
    let workload = match StepsFacts::fetch(session, found.raw.clone()).await {
        // A pipeline's account may be allowed to read the Rollout and its workload only.
        Err(VerbError::Forbidden(_)) => None,
        facts => facts?.workload,
    };
    let hold = workload.and_then(|it| health::crash_loop(&it.namespace, &it.pods, session.now()));
    Ok(hold.map(|hold| WaitState::Blocked {
        message: format!("{}: {hold}", hold.reason().name()),
        lasting: false,
    }))
}

fn direction(rollout: &Rollout, summary: &StepsSummary) -> Direction {
    let ended_back = crate::facts::steps::condition(rollout, "Succeeded")
        .is_some_and(|condition| condition.status == "False");
    match summary.state {
        _ if summary.aborted => Direction::Back,
        RolloutState::Healthy if ended_back => Direction::Back,
        // A template that nobody has seen yet may be a roll back.
        _ if summary.current && summary.state.is_in_progress() => Direction::Forward,
        _ => Direction::Neither,
    }
}
