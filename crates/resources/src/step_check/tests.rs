use engine::analysis::Verdict;
use serde_json::{Value, json};

use super::*;
use crate::checks::CHECK_ANNOTATION;

fn stored() -> Value {
    json!({
        "verdict": "Failed", "at": "2026-01-01T10:10:00Z",
        "checks": [{
            "name": "cpu", "verdict": "Failed", "reason": "WorseThanStable",
            "updated": 0.9, "stable": null, "limit": 0.85, "message": "cpu is 0.90.",
            "looks": [{"at": "2026-01-01T10:10:00Z", "verdict": "Failed", "updated": 0.9, "limit": 0.85}],
        }],
        "name": "web", "step": 2, "revision": "v2", "podRevision": "6d4", "stableRevision": "5c9",
        "state": "Decided", "since": "2026-01-01T10:01:00Z", "startedAt": "2026-01-01T10:00:00Z",
        "reachedAt": null, "retriedAt": "2026-01-01T10:01:00Z", "takenAt": "2026-01-01T10:10:30.25Z",
        "durationSeconds": 600, "earliestPassAt": "2026-01-01T10:14:00Z", "inconclusiveLooks": 1,
        "answeredSince": "2026-01-01T10:02:00Z", "stall": {"seconds": 90, "progress": 3},
        "waiver": {"note": "known"}, "endedAt": "2026-01-01T10:20:00Z", "inheritedSkip": "v2/1",
        "traffic": {"routing": "Weighted", "percent": 5, "since": "2026-01-01T10:02:00Z"},
        "awaitsApproval": true, "baseline": {"pods": ["web-0"], "compared": ["errors"]},
        "rejected": [{"until": "2026-01-01T09:00:00Z"}, {"from": "2026-01-01T09:50:00Z"}],
        "readyPods": [{"name": "web-1", "at": "2026-01-01T10:02:00Z"}], "replacements": 2, "specHash": "7f",
    })
}

fn read(stored: Value) -> checks::CheckStatus {
    serde_json::from_value::<CheckStatus>(stored).unwrap().to_engine()
}

#[test]
fn a_status_is_written_as_it_was_read() {
    assert_eq!(json!(CheckStatus::from(&read(stored()))), stored());
}

#[test]
fn a_verdict_of_a_newer_version_holds_the_step_until_the_next_look() {
    let mut stored = stored();
    stored["verdict"] = json!("Splendid");
    stored["checks"][0]["verdict"] = json!("Splendid");
    let check = read(stored);
    assert!(check.holds_step() && check.wanted().is_some());
    assert_eq!(check.worst().map(|it| it.verdict), Some(Verdict::Inconclusive));
}

#[test]
fn the_annotations_name_one_step_and_one_attempt() {
    let check = read(stored());
    let mut annotations = skip(&check, "known");
    annotations.extend(retry(&check));
    let mut metadata = ObjectMeta { annotations: Some(annotations), ..ObjectMeta::default() };
    let unnamed = request(&metadata);
    metadata.annotations.get_or_insert_default().insert(CHECK_ANNOTATION.into(), "web".into());
    let asked = Request {
        name: Some("web".into()),
        skip: Some("v2/2".into()),
        note: Some("known".into()),
        retry: Some(check.watch.since),
    };
    assert_eq!(request(&metadata), asked);
    assert_eq!(unnamed, Request { name: None, ..asked });
}
