//! Whether a rollout gives up leak prevention for an order of its own.

use engine::quantity::IntOrPercent;
use resources::rollout::Rollout;
use resources::update_rules::{UPDATE_BY, UPDATE_LAST, UpdateRules};
use serde::Deserialize;
use serde_json::Value;

use crate::kind;
use crate::plan::plan;

/// Follows the name of the annotation that [`leaking_rule`] returns.
pub const LEAKS: &str = "excludes leak prevention: during a release, a Pod that is drained or lost \
                         returns at the new revision, whatever has been approved";

/// The annotation that needs `OnDelete`, if this stored rollout has anything to lose by a leak.
pub fn leaking_rule(rollout: &Value) -> Option<&'static str> {
    let rules = UpdateRules::read(rollout).ok()?;
    let rule = rules.update_by.and(Some(UPDATE_BY)).or(rules.update_last.and(Some(UPDATE_LAST)))?;
    if rollout["spec"]["workloadRef"].is_null() {
        // With Prevent, the annotation is refused.
        let policy = rollout["spec"]["versionLeak"].as_str();
        return (!matches!(policy, Some("Ignore" | "Prevent"))).then_some(rule);
    }
    let rollout = Rollout::deserialize(rollout).ok()?;
    let is_stepwise =
        plan(&rollout).ok()?.steps.iter().any(|it| it.replicas != IntOrPercent::Percent(100));
    (is_stepwise && !kind::of(&rollout.spec.workload_ref)?.is_on_nodes()).then_some(rule)
}
