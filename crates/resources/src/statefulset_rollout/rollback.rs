//! The annotation that takes one rollback to all Pods, so that `percent` and the pause stay as the user set
//! them.

use kube::ResourceExt;
use serde::{Deserialize, Serialize};

use super::spec::StatefulsetRollout;
use crate::canonical::fingerprint;

/// Annotation of a StatefulsetRollout: a [`RollbackMark`] as JSON. The operator removes it once another
/// revision has replaced the one that it names.
pub const ROLLBACK_ANNOTATION: &str = "sluice.dev/rollback";

/// What `abort`, `undo` and `onFailure` write together with the template.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RollbackMark {
    /// The name of the restored ControllerRevision.
    pub revision: String,
    /// The [`fingerprint`] of the restored template.
    pub template: String,
    /// The generation of the rollout after that write.
    pub generation: i64,
    /// Whether it goes on although `pauseRequested` is true. Any later change of the spec ends that, so a new
    /// pause is never ignored.
    pub despite_pause: bool,
}

impl RollbackMark {
    /// Whether the spec of `rollout` is still as the rollback wrote it. The generation alone cannot tell, because
    /// it starts over after a restore from a backup.
    pub fn is_current(&self, rollout: &StatefulsetRollout) -> bool {
        Some(self.generation) == rollout.metadata.generation
            && rollout
                .spec
                .statefulset
                .template()
                .is_some_and(|it| fingerprint(it) == self.template)
    }

    /// The value of the annotation.
    pub fn text(&self) -> String {
        serde_json::json!(self).to_string()
    }
}

impl StatefulsetRollout {
    /// The mark of the last rollback, if it can be read.
    pub fn rollback(&self) -> Option<RollbackMark> {
        serde_json::from_str(self.annotations().get(ROLLBACK_ANNOTATION)?).ok()
    }

    /// Whether a pause is requested, and no abort overrides it.
    pub fn is_paused(&self) -> bool {
        // The sync of a rejected template changes the spec, but brings no new pause.
        let outlasts_sync = self.status.as_ref().is_some_and(|status| {
            let memory = super::rejected::memory(status);
            Some(status.observed_generation) == self.metadata.generation
                && memory.held().is_some()
                && memory.despite_pause
        });
        let overrides =
            |mark: RollbackMark| mark.despite_pause && (mark.is_current(self) || outlasts_sync);
        self.spec.pause_requested() && !self.rollback().is_some_and(overrides)
    }
}
