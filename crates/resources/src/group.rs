//! `status.group`, which StatefulsetRollout and Rollout share.

use engine::group;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Whose turn it is among the rollouts with the same annotation sluice.dev/group.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct GroupStatus {
    /// The group.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,

    /// The rollout whose turn it is. Absent while no member has a release.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub turn: Option<String>,

    /// Of a StatefulsetRollout: the last revision for which it disrupted a Pod.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub started_revision: Option<String>,
}

impl From<&group::GroupStatus> for GroupStatus {
    fn from(status: &group::GroupStatus) -> Self {
        let group::GroupStatus { name, turn, started_revision } = status.clone();
        Self { name, turn, started_revision }
    }
}

impl From<&GroupStatus> for group::GroupStatus {
    fn from(status: &GroupStatus) -> Self {
        let GroupStatus { name, turn, started_revision } = status.clone();
        Self { name, turn, started_revision }
    }
}
