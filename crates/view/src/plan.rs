//! The steps of a release: their sizes in Pods, their pauses and their state.

use engine::front::Style;
use engine::quantity::step_size;
use objects::Kind;
use resources::progress::{BatchReleaseProgress, Share};
use resources::rollout::{PlanError, Rollout, StepPause, StepPlan};
use serde::Serialize;

use crate::age::span;
use crate::named_enum;
use crate::state::RolloutState;

/// One step.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StepView {
    /// From 1.
    pub step: u32,
    /// The size in the spec: a number or a percentage.
    pub replicas: String,
    /// Updated Pods at its end, of the replicas of now; `None` where these are not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<u32>,
    /// How many of them it adds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub adds: Option<u32>,
    /// The requests for its Pods; `None` if it is not routed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<Share>,
    /// `approval`, `30s`, or `none`.
    pub pause: String,
    #[serde(skip_serializing_if = "StepProgress::is_ahead")]
    pub state: StepProgress,
}

named_enum! {
    /// How far a step has come. The last three are a BatchRelease's.
    StepProgress {
        /// It is still to come, or there is no release.
        Ahead = "",
        Updating = "updating",
        Checking = "waits for checks",
        CheckFailed = "failed its checks",
        Approval = "waits for approval",
        TimedPause = "pauses",
        Approved = "approved",
        Paused = "paused",
        Done = "done",
        Upgrading = "upgrading",
        Verifying = "verifying",
        Ready = "ready",
    }
}

impl StepProgress {
    pub fn is_ahead(&self) -> bool {
        *self == Self::Ahead
    }

    /// That of `step`, if this is the progress of the step `current`.
    pub(crate) fn of_step(self, step: i64, current: i64) -> Self {
        match step.cmp(&current) {
            std::cmp::Ordering::Less => Self::Done,
            std::cmp::Ordering::Equal => self,
            std::cmp::Ordering::Greater => Self::Ahead,
        }
    }
}

/// The size of a workload.
#[derive(Clone, Copy, Debug)]
pub struct WorkloadSize {
    /// Its replicas.
    pub replicas: u32,
    /// Its replicas when the release began: the BatchRelease's `initialReplicas`.
    pub initial: Option<u32>,
}

impl WorkloadSize {
    /// The size during the release of this BatchRelease.
    pub fn during(replicas: u32, release: Option<&serde_json::Value>) -> Self {
        let status = release.and_then(|it| BatchReleaseProgress::read(it).ok());
        Self { replicas, initial: status.and_then(|it| it.initial_replicas) }
    }
}

impl From<u32> for WorkloadSize {
    fn from(replicas: u32) -> Self {
        Self { replicas, initial: None }
    }
}

/// The Pods that each step asks for.
pub(crate) fn sizes(
    plan: &StepPlan,
    kind: Option<Kind>,
    size: WorkloadSize,
) -> impl Iterator<Item = u32> {
    let initial = size.initial;
    plan.steps.iter().map(move |step| {
        let share = |pods| match (kind, plan.style) {
            (Some(Kind::Deployment), Style::Partition) => step.replicas.of_deployment(pods),
            _ => step.replicas.of(pods),
        };
        step_size(share, size.replicas, initial)
    })
}

/// Updated Pods at the end of each step; never fewer than at the step before.
pub fn targets(plan: &StepPlan, kind: Option<Kind>, size: impl Into<WorkloadSize>) -> Vec<u32> {
    let mut most = 0;
    sizes(plan, kind, size.into())
        .map(|size| {
            most = most.max(size);
            most
        })
        .collect()
}

/// Describes the pause after step `index`, from 0.
pub fn pause(plan: &StepPlan, index: usize) -> String {
    match plan.steps.get(index).map(|step| step.pause) {
        _ if plan.is_end(index) => "none".to_owned(),
        None | Some(StepPause::Seconds(0)) => "none".to_owned(),
        Some(StepPause::Approval) => "approval".to_owned(),
        Some(StepPause::Seconds(seconds)) => span(i64::from(seconds)),
    }
}

/// All of a plan.
pub fn steps(
    plan: &StepPlan,
    kind: Option<Kind>,
    size: Option<WorkloadSize>,
    state: Option<&RolloutState>,
) -> Vec<StepView> {
    let targets = size.map(|size| targets(plan, kind, size));
    let mut before = 0;
    let view = |(index, asked): (usize, &resources::rollout::PlanStep)| {
        let pods = targets.as_ref().and_then(|targets| targets.get(index).copied());
        let adds = pods.map(|pods| pods - before);
        before = pods.unwrap_or(before);
        StepView {
            step: u32::try_from(index + 1).unwrap_or(u32::MAX),
            replicas: asked.replicas.to_string(),
            pods,
            adds,
            traffic: None,
            pause: pause(plan, index),
            state: state.map_or(StepProgress::Ahead, |state| step_state(state, index)),
        }
    };
    plan.steps.iter().enumerate().map(view).collect()
}

/// The steps of this Rollout, each with its traffic.
pub fn with_traffic(mut steps: Vec<StepView>, rollout: &Rollout) -> Vec<StepView> {
    for (step, share) in steps.iter_mut().zip(Share::of_steps(rollout)) {
        step.traffic = share;
    }
    steps
}

/// How far step `index`, from 0, has come.
fn step_state(state: &RolloutState, index: usize) -> StepProgress {
    let (current, progress) = match *state {
        RolloutState::Updating(step) => (step, StepProgress::Updating),
        RolloutState::Checking(step, _) | RolloutState::CheckApproval(step, _) => {
            (step, StepProgress::Checking)
        }
        RolloutState::CheckFailed(step) => (step, StepProgress::CheckFailed),
        RolloutState::Approval(step) => (step, StepProgress::Approval),
        RolloutState::TimedPause(step, _) => (step, StepProgress::TimedPause),
        RolloutState::Approved(step) => (step, StepProgress::Approved),
        RolloutState::Paused(step) => (step, StepProgress::Paused),
        RolloutState::Ending => return StepProgress::Done,
        _ => return StepProgress::Ahead,
    };
    progress.of_step(i64::try_from(index + 1).unwrap_or(i64::MAX), current)
}

/// The steps, or why they cannot be followed.
pub fn plan(rollout: &Rollout) -> Result<StepPlan, PlanError> {
    StepPlan::of_rollout(&rollout.spec)
}
