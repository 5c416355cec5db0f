//! The annotation that holds the [`Checkpoint`] of a StatefulsetRollout or Rollout.

use engine::analysis::Reason;
use engine::checkpoint::{CheckedStep, Checkpoint, UnfinishedRelease};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::history::HistoryStatus;

/// The name of the annotation.
pub const ANNOTATION: &str = "sluice.dev/checkpoint";

#[derive(Serialize, Deserialize)]
struct StoredCheckpoint {
    history: HistoryStatus,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    release: Option<StoredRelease>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    check: Option<StoredCheck>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StoredCheck {
    revision: String,
    step: u32,
    started_at: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    failure: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StoredRelease {
    revision: String,
    stable_revision: String,
    step: u32,
    initial_replicas: u32,
}

/// The checkpoint of a rollout. A damaged one counts as none, and the operator writes it again.
pub fn read(metadata: &ObjectMeta) -> Option<Checkpoint> {
    let text = metadata.annotations.as_ref()?.get(ANNOTATION)?;
    let StoredCheckpoint { history, release, check } = serde_json::from_str(text).ok()?;
    // The status that it becomes has 32-bit integers, and would be refused for good.
    if release.as_ref().is_some_and(|it| i32::try_from(it.step.max(it.initial_replicas)).is_err()) {
        return None;
    }
    let release = release.map(|it| UnfinishedRelease {
        revision: it.revision,
        stable: it.stable_revision,
        step: it.step,
        initial_replicas: it.initial_replicas,
    });
    let check = check.map(|it| CheckedStep {
        revision: it.revision,
        step: it.step,
        started_at: it.started_at,
        failure: it.failure.as_deref().and_then(Reason::of),
    });
    Some(Checkpoint { history: (&history).into(), release, check })
}

/// The value of the annotation.
pub fn text(checkpoint: &Checkpoint) -> String {
    let release = checkpoint.release.clone().map(|it| StoredRelease {
        revision: it.revision,
        stable_revision: it.stable,
        step: it.step,
        initial_replicas: it.initial_replicas,
    });
    let check = checkpoint.check.clone().map(|it| StoredCheck {
        revision: it.revision,
        step: it.step,
        started_at: it.started_at,
        failure: it.failure.map(|reason| reason.name().to_owned()),
    });
    json!(StoredCheckpoint { history: (&checkpoint.history).into(), release, check }).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn annotated(text: &str) -> ObjectMeta {
        let annotations = Some([(ANNOTATION.to_owned(), text.to_owned())].into());
        ObjectMeta { annotations, ..ObjectMeta::default() }
    }

    #[test]
    fn the_stored_form_is_read_and_written_alike() {
        let stored = json!({
            "history": {"finished": ["v1"], "attempted": "v2"},
            "release": {"revision": "v2", "stableRevision": "v1", "step": 2, "initialReplicas": 6},
            "check": {"revision": "v2", "step": 2, "startedAt": "2026-01-01T10:00:00Z", "failure": "BeyondLimit"},
        });
        let checkpoint = read(&annotated(&stored.to_string())).unwrap();
        assert_eq!(checkpoint.history.stable(), Some("v1"));
        assert_eq!(
            checkpoint.release.as_ref().map(|it| (it.step, it.initial_replicas)),
            Some((2, 6))
        );
        assert_eq!(serde_json::from_str::<serde_json::Value>(&text(&checkpoint)).unwrap(), stored);
    }

    #[test]
    fn a_number_that_no_status_can_hold_is_damage() {
        let release = json!({"revision": "v2", "stableRevision": "v1", "step": 1, "initialReplicas": u32::MAX});
        assert_eq!(read(&annotated(&json!({"history": {}, "release": release}).to_string())), None);
    }

    #[test]
    fn a_damaged_checkpoint_is_none() {
        for text in
            ["", "v1", "{}", r#"{"history": 1}"#, r#"{"history": {}, "release": {"step": -1}}"#]
        {
            assert_eq!(read(&annotated(text)), None, "{text}");
        }
    }
}
