//! A launch of a revision that the operator has rejected, and that a GitOps tool has applied since.

use resources::rejection::{ANNOTATION, HOLD_REJECTED, RETRY, Record};
use serde_json::Value;

use crate::record::TargetRecord;

/// Makes the write of a template end the hold of a rejected revision. The `live` object may have that
/// template already, and then nothing else would tell a launch from an edit of its annotations.
pub fn lift(desired: &mut Value, target: &TargetRecord, live: &Value, rollout: &Value) {
    let record = live["metadata"]["annotations"][ANNOTATION].as_str().and_then(Record::parse);
    let needs_retry = rollout["metadata"]["annotations"][HOLD_REJECTED] == "true";
    // Only a retry or a rollback writes the template in a later attempt.
    let is_asked = !target.rolling_back && (!needs_retry || target.attempts.len() > 1);
    if is_asked && record.is_some_and(|it| it.rejected.held) {
        desired["metadata"]["annotations"][ANNOTATION] = RETRY.into();
    }
}
