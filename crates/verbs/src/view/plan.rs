//! The steps of a release: their sizes in Pods, their pauses and their state.

use api::batches::{Plan, StepPause};
use cluster::Kind;
use engine::front::rollout::StepState;
use serde::Serialize;

use super::age::span;
use crate::state::RolloutState;

/// One step.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StepView {
    /// From 1.
    pub step: u32,
    /// As it was asked for: a number or a percentage.
    pub replicas: String,
    /// Updated Pods at its end, of the replicas of now; `None` where these are not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<u32>,
    /// How many of them it adds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub adds: Option<u32>,
    /// `approval`, `30s`, or `none`.
    pub pause: String,
    /// Where it stands, in words; empty where nothing is released.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub state: String,
}

/// Updated Pods at the end of each step; never fewer than at the step before.
pub fn targets(plan: &Plan, kind: Option<Kind>, replicas: u32) -> Vec<u32> {
    let mut most = 0;
    let sizes = plan.steps.iter().map(|step| match kind {
        Some(Kind::Deployment) => step.replicas.of_deployment(replicas),
        _ => step.replicas.of(replicas),
    });
    sizes
        .map(|size| {
            most = most.max(size);
            most
        })
        .collect()
}

/// What is waited for at the end of step `index`, from 0.
pub fn pause(plan: &Plan, index: usize) -> String {
    match plan.steps.get(index).map(|step| step.pause) {
        _ if plan.is_end(index) => "none".to_owned(),
        None | Some(StepPause::Seconds(0)) => "none".to_owned(),
        Some(StepPause::Approval) => "approval".to_owned(),
        Some(StepPause::Seconds(seconds)) => span(i64::from(seconds)),
    }
}

/// All of a plan.
pub fn steps(
    plan: &Plan,
    kind: Option<Kind>,
    replicas: Option<u32>,
    state: Option<&RolloutState>,
) -> Vec<StepView> {
    let targets = replicas.map(|replicas| targets(plan, kind, replicas));
    let mut before = 0;
    let view = |(index, asked): (usize, &api::batches::PlanStep)| {
        let pods = targets.as_ref().and_then(|targets| targets.get(index).copied());
        let adds = pods.map(|pods| pods - before);
        before = pods.unwrap_or(before);
        StepView {
            step: u32::try_from(index + 1).unwrap_or(u32::MAX),
            replicas: asked.replicas.to_string(),
            pods,
            adds,
            pause: pause(plan, index),
            state: state.map_or(String::new(), |state| step_state(state, index)),
        }
    };
    plan.steps.iter().enumerate().map(view).collect()
}

/// Where step `index`, from 0, stands.
fn step_state(state: &RolloutState, index: usize) -> String {
    let own = i64::try_from(index + 1).unwrap_or(i64::MAX);
    let (current, word) = match state {
        RolloutState::Updating(step) => (*step, "updating"),
        RolloutState::Approval(step) => (*step, "waits for approval"),
        RolloutState::Clock(step, _) => (*step, "pauses"),
        RolloutState::Approved(step) => (*step, "approved"),
        RolloutState::Paused(step) => (*step, "paused"),
        RolloutState::Held | RolloutState::Beginning => return String::new(),
        RolloutState::Ending => return "done".to_owned(),
        _ => return String::new(),
    };
    match own.cmp(&current) {
        std::cmp::Ordering::Less => "done".to_owned(),
        std::cmp::Ordering::Equal => word.to_owned(),
        std::cmp::Ordering::Greater => String::new(),
    }
}

/// The state of a step as the status has it, or the empty word.
pub fn known(state: &str) -> &'static str {
    StepState::of(state).map_or("", StepState::name)
}
