//! `status.history`, which StatefulsetRollout and Rollout share.

use engine::history::ReleaseHistory;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The revisions that finished rolling out; `sluice undo` chooses among them.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(default)]
pub struct HistoryStatus {
    /// Revisions that reached all Pods and were not rolled back, newest first. The first is the stable one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub finished: Vec<String>,

    /// The last new revision that was released, whether it finished or not.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub attempted: String,
}

impl HistoryStatus {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl From<&ReleaseHistory> for HistoryStatus {
    fn from(history: &ReleaseHistory) -> Self {
        Self { finished: history.finished.clone(), attempted: history.attempted.clone() }
    }
}

impl From<&HistoryStatus> for ReleaseHistory {
    fn from(status: &HistoryStatus) -> Self {
        Self { finished: status.finished.clone(), attempted: status.attempted.clone() }
    }
}
