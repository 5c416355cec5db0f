//! What a launch has to do with earlier launches of its version.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::Moment;

named_enum! {
    /// Why a launch makes no release.
    Repeat {
        AlreadyRuns = "alreadyRuns",
        UnderWay = "underWay",
    }
}

/// A launch that would change nothing, and answer with an earlier release.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PlannedRepeat {
    pub kind: Repeat,
    /// The id of the release that brought the version, or is bringing it.
    pub release: String,
    pub message: String,
}

/// What speaks against a version. It stops no launch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PlanWarning {
    pub code: WarningCode,
    /// The stage that it is about.
    pub stage: String,
    /// The id of the version's last release there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    pub message: String,
}

/// The kind of a warning. Clients show the message of one that they don't know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum WarningCode {
    RolledBack,
    SkippedStage,
    #[serde(other)]
    Other,
}

/// Who rolled a version back, and why.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PastRollback {
    pub by: String,
    pub at: Moment,
    /// What was wrong with the release at that moment, in a few words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trouble: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

impl PastRollback {
    /// The trouble and the note after a colon, or nothing.
    pub fn cause(&self) -> String {
        match (&self.trouble, &self.note) {
            (Some(trouble), Some(note)) => format!(": {trouble}, \"{note}\""),
            (Some(trouble), None) => format!(": {trouble}"),
            (None, Some(note)) => format!(": \"{note}\""),
            (None, None) => String::new(),
        }
    }
}
