//! `spec.onFailure`, which a StatefulsetRollout and a Rollout share.

use engine::rollback::OnFailure;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

/// What happens when a rollout misses its progress deadline.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, JsonSchema)]
pub enum FailurePolicy {
    /// Leave the Pods as they are.
    #[default]
    Hold,
    /// Go back to the stable revision.
    RollBack,
}

impl From<FailurePolicy> for OnFailure {
    fn from(policy: FailurePolicy) -> Self {
        match policy {
            FailurePolicy::Hold => Self::Hold,
            FailurePolicy::RollBack => Self::RollBack,
        }
    }
}

/// Has no default, so that stored objects do not gain a field that other operators do not know.
pub(crate) fn schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "enum": ["Hold", "RollBack"] })
}
