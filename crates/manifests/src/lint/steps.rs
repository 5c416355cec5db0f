//! Checks a Rollout's steps against the replicas of its workload.

use engine::explain::pods;
use engine::front::Style;
use engine::quantity::IntOrPercent;
use objects::Kind;
use resources::Finding;
use resources::progress::Share;
use resources::rollout::{Rollout, StepPause, StepPlan, settings_of};
use serde::Deserialize;
use serde_json::Value;
use view::kind;
use view::plan::{plan, targets};
use view::workload::replicas;

use crate::fields;

/// Everything there is to say of a Rollout, in either version, by the workload that is in the files.
pub(super) fn check(rollout: &Value, stored: &Value, workload: &Value) -> Vec<Finding> {
    let Ok(seen) = Rollout::deserialize(stored) else { return Vec::new() };
    let (Some(kind), Ok(plan)) = (kind::of(&seen.spec.workload_ref), plan(&seen)) else {
        return Vec::new();
    };
    if kind.is_on_nodes()
        || resources::statefulset_rollout::denies(&fields::workload(kind, workload))
    {
        // The number of Pods is unknown.
        return Vec::new();
    }
    let mut findings = at_size(&seen, &plan, kind.into(), replicas(kind, workload));
    // A v1alpha1 step may say its size as a weight.
    for finding in &mut findings {
        let path = finding.path.trim_end_matches(".replicas");
        let index =
            path.rsplit_once('[').and_then(|(_, rest)| rest.strip_suffix(']')?.parse().ok());
        let step = index.map(|index: usize| &settings_of(rollout)["steps"][index]);
        if step.is_some_and(|step| step["replicas"].is_null() && !step["weight"].is_null()) {
            finding.path = format!("{path}.weight");
        }
    }
    findings
}

/// Warns of steps that make no sense for this number of replicas.
pub fn at_size(
    rollout: &Rollout,
    plan: &StepPlan,
    kind: Option<Kind>,
    replicas: u32,
) -> Vec<Finding> {
    let strategy = rollout.spec.strategy.path();
    if replicas == 0 {
        let message = "its workload has 0 replicas: a change is not released in steps then";
        return vec![Finding::warning(format!("{strategy}.steps"), message)];
    }
    let targets = targets(plan, kind, replicas);
    let shares = Share::of_steps(rollout);
    let mut findings = Vec::new();
    for (index, step) in plan.steps.iter().enumerate() {
        let path = format!("{strategy}.steps[{index}].replicas");
        let before = index.checked_sub(1).map(|before| targets[before]);
        let reroutes = index > 0 && shares.get(index) != shares.get(index - 1);
        let is_routed = shares.get(index).is_some_and(Option::is_some);
        if is_routed && plan.style == Style::Partition && step.replicas.of(replicas) >= replicas {
            findings.push(Finding::warning(
                path.as_str(),
                format!(
                    "leaves no old Pod of {replicas}, so the traffic of step {} is not split",
                    index + 1
                ),
            ));
        }
        if before == Some(targets[index]) && !reroutes {
            findings.push(Finding::warning(
                path.as_str(),
                format!(
                    "is {} of {replicas}, as many as at step {index}: step {} updates none",
                    pods(targets[index]),
                    index + 1
                ),
            ));
        } else if let IntOrPercent::Int(asked) = step.replicas
            && asked > replicas
        {
            findings.push(Finding::warning(
                path.as_str(),
                format!("asks for {asked} Pods, and there are {replicas}"),
            ));
        }
        if let Some(threshold) = plan.failure_threshold
            // One ready Pod at least is always asked for.
            && targets[index] > 1
            && threshold.of(targets[index]) >= targets[index]
        {
            findings.push(Finding::warning(
                format!("{strategy}.failureThreshold"),
                format!(
                    "tolerates all {} of step {}: one ready Pod is enough there",
                    pods(targets[index]),
                    index + 1
                ),
            ));
        }
        if plan.is_end(index) && matches!(step.pause, StepPause::Seconds(seconds) if seconds > 0) {
            findings.push(Finding::warning(
                format!("{strategy}.steps[{index}].pause"),
                "has no effect: a last step of \"100%\" is passed without a pause",
            ));
        }
    }
    findings
}
