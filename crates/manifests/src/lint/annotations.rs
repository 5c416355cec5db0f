//! Warns of what the annotations for order and groups cannot do. The webhook admits these without a word.

use objects::Kind;
use resources::Finding;
use resources::update_rules::GROUP;
use serde_json::Value;
use view::leaks::{LEAKS, leaking_rule};

use crate::object::workload_kind;

/// Checks a valid StatefulsetRollout, or a valid Rollout as it is stored.
pub(super) fn check(rollout: &Value) -> Vec<Finding> {
    let warning = |name, message| Finding::warning(format!("metadata.annotations.{name}"), message);
    let mut findings = Vec::from_iter(leaking_rule(rollout).map(|it| warning(it, LEAKS)));
    if rollout["metadata"]["annotations"][GROUP].is_string()
        && workload_kind(&rollout["spec"]["workloadRef"]) == Some(Kind::Deployment)
    {
        let message = "a Deployment's rollback does not wait for its group: its own controller \
                       replaces the Pods, even while another member has one down";
        findings.push(warning(GROUP, message));
    }
    findings
}
