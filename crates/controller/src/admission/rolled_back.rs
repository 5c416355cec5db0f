//! What the next template does with the annotations that a rollback has left on a workload.

use objects::WorkloadKey;
use objects::json::annotation;
use objects::rollback::leftovers;
use objects::template::{WORKLOAD_TEMPLATE, template_differs};
use resources::rollout::names::{RESTORED_FIELDS, SKIP_STEPS};
use serde_json::Value;

use super::answer::ReviewResult;

/// Warns of fields that are left over, and removes the annotations, which applied to that rollback alone.
pub(super) fn review(result: &mut ReviewResult, workload: &WorkloadKey, old: &Value, new: &Value) {
    let left =
        |name: &&str| annotation(old, name).is_some_and(|it| annotation(new, name) == Some(it));
    let left: Vec<&str> = [RESTORED_FIELDS, SKIP_STEPS].into_iter().filter(left).collect();
    if left.is_empty() || !template_differs(old, new) {
        return;
    }
    result.warnings.extend(leftovers::warning(&workload.to_string(), WORKLOAD_TEMPLATE, old, new));
    for name in left {
        result.change.get_or_insert_default()["metadata"]["annotations"][name] = Value::Null;
    }
}
