//! The annotation that holds the [`Checkpoint`] of a StatefulsetRollout or Rollout.

use engine::analysis::Reason;
use engine::checkpoint::{Checkpoint, UnfinishedRelease};
use engine::checks::{CheckedStep, Past};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::history::HistoryStatus;
use crate::step_check::{Baseline, RejectedTime, Run};

/// The name of the annotation.
pub const ANNOTATION: &str = "sluice.dev/checkpoint";

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StoredCheckpoint {
    history: HistoryStatus,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    release: Option<StoredRelease>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    check: Option<StoredCheck>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    last_checked: Option<StoredPast>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    follows_rejection: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StoredPast {
    pod_revision: String,
    stable_revision: String,
    started_at: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    ended_at: Option<Timestamp>,
    duration_seconds: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    baseline: Option<Baseline>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    rejected: Vec<RejectedTime>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StoredCheck {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    name: String,
    revision: String,
    step: u32,
    started_at: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    failure: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    retried_at: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    runs: Vec<Run>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StoredRelease {
    revision: String,
    stable_revision: String,
    step: u32,
    initial_replicas: u32,
}

/// Between [`Past`] and [`StoredPast`], in either direction.
macro_rules! convert_past {
    ($from:ident, $to:ident) => {
        $to {
            pod_revision: $from.pod_revision,
            stable_revision: $from.stable_revision,
            started_at: $from.started_at,
            ended_at: $from.ended_at,
            duration_seconds: $from.duration_seconds,
            baseline: $from.baseline.as_ref().map(Into::into),
            rejected: $from.rejected.iter().map(Into::into).collect(),
        }
    };
}

/// The checkpoint of a rollout. A damaged one counts as none, and the operator writes it again.
pub fn read(metadata: &ObjectMeta) -> Option<Checkpoint> {
    let text = metadata.annotations.as_ref()?.get(ANNOTATION)?;
    let StoredCheckpoint { history, release, check, last_checked, follows_rejection } =
        serde_json::from_str(text).ok()?;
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
        name: it.name,
        revision: it.revision,
        step: it.step,
        started_at: it.started_at,
        retried_at: it.retried_at,
        failure: it.failure.as_deref().and_then(Reason::of),
        runs: it.runs.iter().map(Into::into).collect(),
    });
    let last_checked = last_checked.map(|it| convert_past!(it, Past));
    Some(Checkpoint { history: (&history).into(), release, check, last_checked, follows_rejection })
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
        name: it.name,
        revision: it.revision,
        step: it.step,
        started_at: it.started_at,
        retried_at: it.retried_at,
        failure: it.failure.map(|reason| reason.name().to_owned()),
        runs: it.runs.iter().map(Into::into).collect(),
    });
    let last_checked = checkpoint.last_checked.clone().map(|it| convert_past!(it, StoredPast));
    let (history, follows_rejection) = ((&checkpoint.history).into(), checkpoint.follows_rejection);
    json!(StoredCheckpoint { history, release, check, last_checked, follows_rejection }).to_string()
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
            "followsRejection": true,
            "lastChecked": {
                "podRevision": "v2", "stableRevision": "v1", "startedAt": "2026-01-01T10:00:00Z",
                "durationSeconds": 600, "baseline": {"pods": ["web-0"], "compared": []},
                "rejected": [{"until": "2026-01-01T09:00:00Z"}],
            },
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
