//! Whether a Rollout's workload can follow the annotations for pace and order.

use serde_json::Value;

use crate::finding::Finding;
use crate::rollout::WorkloadRef;
use crate::update_rules::validate::{check, ordered_ready};

/// Without its `workload`, only the kind is judged.
pub(super) fn findings(
    rollout: &Value,
    reference: Option<&WorkloadRef>,
    workload: Option<&Value>,
) -> Vec<Finding> {
    let Some(reference) = reference else { return check(rollout, None, None) };
    let WorkloadRef { kind, name, .. } = reference;
    let no_choice = match (reference.group(), kind.as_str()) {
        ("apps", "Deployment") => Some(
            "a Deployment's ReplicaSets do that; use a StatefulSet with the update strategy OnDelete"
                .to_owned(),
        ),
        // A release switches it to OnDelete.
        ("apps", "DaemonSet") => None,
        _ => workload.filter(|it| it["spec"]["updateStrategy"]["type"] != "OnDelete").map(|_| {
            format!(
                "{kind} {name} is updated by a partition; first set its spec.updateStrategy to \
                 `{{type: OnDelete}}` while no release runs"
            )
        }),
    };
    let no_effect = match (reference.group(), kind.as_str()) {
        ("apps", "StatefulSet") => workload.and_then(ordered_ready),
        _ => Some(format!(
            "it is for a StatefulSet of apps/v1; set maxUnavailable in the strategy of {kind} {name}"
        )),
    };
    check(rollout, no_choice, no_effect)
}
