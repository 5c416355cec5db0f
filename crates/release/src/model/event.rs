//! What happened, and who asked for it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::{Moment, RolloutKey, StateReason, Through};

/// Something that happened to a version, release, target, cluster or freeze.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReleaseEvent {
    /// Counts from 1 without gaps.
    pub number: i64,
    /// Such as `release.promoted` or `target.blocked`. More types may be added.
    #[serde(rename = "type")]
    pub kind: String,
    pub time: Moment,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    /// The id of the freeze that was created or lifted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub freeze: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub through: Option<Through>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<StateReason>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// What happened, to be shown after `cluster` or `by`.
    pub message: String,
}

impl ReleaseEvent {
    /// The type of the event with which a release ends.
    pub const RELEASE_FINISHED: &str = "release.finished";
    /// The type of the event with which a target fails.
    pub const TARGET_FAILED: &str = "target.failed";
    /// The type of the event with which a request passes freezes.
    pub const FREEZE_PASSED: &str = "release.passedFreeze";
    /// The type of the event with which a promotion waives checks.
    pub const CHECKS_SKIPPED: &str = "release.skippedChecks";
    /// The type of the event with which a release goes to a later phase.
    pub const PROMOTED: &str = "release.promoted";
    /// The type of the event with which a rollback begins.
    pub const ROLLING_BACK: &str = "release.rollingBack";
}

named_enum! {
    /// What came of a request.
    AuditOutcome {
        Done = "done",
        Refused = "refused",
        Failed = "failed",
    }
}

/// Who asked for what, and what came of it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditEntry {
    pub number: i64,
    pub time: Moment,
    pub by: String,
    pub through: Through,
    pub verb: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    /// Of a rollout that was changed without a release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// That rollout, as in `rollout/web`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollout: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    pub outcome: AuditOutcome,
    pub request_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

impl AuditEntry {
    /// The same entry about a rollout.
    #[must_use]
    pub fn about(self, key: &RolloutKey) -> Self {
        let RolloutKey { cluster, namespace, kind, name } = key.clone();
        let rollout = Some(format!("{kind}/{name}"));
        Self { cluster: Some(cluster), namespace: Some(namespace), rollout, ..self }
    }
}
