//! The rollouts `web` and `tester` while their step is checked.

use serde_json::{Value, json};

/// When the checks of the step began.
pub const SINCE: &str = "2026-11-29T11:54:00Z";

/// The Rollout, whose step 2 has this verdict: `Watching`, `Passed`, `Inconclusive` or `Failed`.
pub fn by_steps(verdict: &str) -> Value {
    checked(crate::web::rollout(), 2, verdict)
}

/// The StatefulsetRollout, whose 50% have this verdict.
pub fn by_percent(verdict: &str) -> Value {
    let mut rollout = checked(crate::rollout(), 50, verdict);
    let status = &mut rollout["status"];
    if verdict == "Failed" {
        status["phase"] = json!("RolloutFailed");
        status["conditions"][0]["status"] = json!("False");
        status["conditions"][0]["reason"] = json!("CheckFailed");
    }
    rollout
}

fn checked(mut rollout: Value, step: u32, verdict: &str) -> Value {
    let (reason, updated, message) = match verdict {
        "Failed" => ("WorseThanStable", Some(0.899_225), "cpu is 0.90; the limit is 0.86."),
        "Inconclusive" => ("BadQuery", None, "Prometheus says: parse error"),
        "Passed" => ("WithinLimit", Some(0.53), "cpu is 0.53; the limit is 0.86."),
        _ => ("Collecting", Some(0.61), "cpu is being watched."),
    };
    let (stable, limit) = (updated.and(Some(0.526_645)), updated.and(Some(0.856_709)));
    let at = "2026-11-29T11:59:00Z";
    let look =
        json!({"at": at, "verdict": verdict, "updated": updated, "stable": stable, "limit": limit});
    rollout["metadata"]["annotations"] = json!({"sluice.dev/check": "web"});
    rollout["status"]["check"] = json!({
        "name": "web", "step": step, "revision": "bbb", "verdict": verdict,
        "state": if matches!(verdict, "Failed" | "Passed") { "Decided" } else { "Looking" },
        "since": SINCE, "startedAt": SINCE, "reachedAt": "2026-11-29T11:55:00Z",
        "at": at, "takenAt": "2026-11-29T11:59:30Z",
        "durationSeconds": 600, "earliestPassAt": "2026-11-29T12:07:00Z",
        "checks": [
            {"name": "cpu", "verdict": verdict, "reason": reason, "message": message,
             "updated": updated, "stable": stable, "limit": limit, "looks": [look]},
            {"name": "backlog", "verdict": "Passed", "reason": "WithinLimit",
             "message": "backlog is 120.", "updated": 120, "stable": null, "limit": 10000, "looks": []},
        ],
    });
    if matches!(verdict, "Failed" | "Inconclusive") {
        let blocked = json!({"type": "Blocked", "status": "True", "reason": format!("Check{verdict}"),
            "message": message, "lastTransitionTime": "2026-11-29T11:59:30Z"});
        rollout["status"]["conditions"].as_array_mut().expect("the fixture works").push(blocked);
    }
    rollout
}
