//! Groups, and Nodes that are lost.

use std::time::Duration;

use engine::quantity::IntOrPercent;
use rehearsal::report::{EventKind, Outcome};
use rehearsal::{IncidentKind, Options};
use serde_json::{Value, json};

use crate::fixtures::*;

/// The last member comes first. Each has a zone of its own.
fn per_zone(objects: &[Value]) -> Vec<Value> {
    let mut all = ["c", "a", "b"].map(|name| member(objects, name)).concat();
    for object in &mut all {
        let selector = json!({"zone": object["metadata"]["name"]});
        for path in ["/spec/template/spec", "/spec/statefulset/spec/template/spec"] {
            if let Some(spec) = object.pointer_mut(path) {
                spec["nodeSelector"] = selector.clone();
            }
        }
    }
    all
}

#[test]
fn a_members_time_includes_the_turns_and_approvals_before_it() {
    for objects in [with_rollout("StatefulSet"), with_statefulset_rollout()] {
        let report = play(
            &per_zone(&objects),
            Options { approve_after: Duration::from_secs(1800), ..exact() },
        );
        assert_eq!(
            (report.outcome, report.end.new_ready),
            (Outcome::Finishes, 8),
            "{:?}",
            report.cause
        );
        assert!(
            (report.seconds.seconds() / 3.0 - (1800.0 + 4.0 * 21.0)).abs() < 8.0,
            "{}",
            report.seconds
        );
        let waits = events(&report, EventKind::Wait);
        assert!(waits[0].contains("turn of a") && waits[1].contains("turn of b"), "{waits:?}");
        assert!(report.ignored.is_empty(), "{:?}", report.ignored);
        assert_eq!(report.group.unwrap().members, ["a", "b", "c"]);
    }
}

#[test]
fn a_bad_version_never_gets_past_the_first_member() {
    for mut objects in [with_rollout("StatefulSet"), with_statefulset_rollout()] {
        objects[0]["spec"]["onFailure"] = "RollBack".into();
        let report = play(
            &per_zone(&objects),
            Options { fail: Some(IntOrPercent::Percent(100)), ..exact() },
        );
        assert_eq!((report.outcome, report.fewest_ready.pods), (Outcome::NeverFinishes, 8));
        assert!(
            report.cause.as_ref().unwrap().contains("turn of a, which has failed"),
            "{:?}",
            report.cause
        );
        assert_eq!(report.next[0].command, "sluice get a -n default");
    }
}

#[test]
fn a_lost_node_is_tolerated_or_blocks_and_never_rolls_back() {
    let mut on_delete = with_rollout("StatefulSet");
    on_delete[1]["spec"]["updateStrategy"] = json!({"type": "OnDelete"});
    for mut objects in [on_delete, with_statefulset_rollout()] {
        objects[0]["spec"]["onFailure"] = "RollBack".into();
        let lost = || with_incident(1, IncidentKind::LoseNode(Some("node-0".to_owned())));
        let blocked = play(&objects, lost());
        assert_eq!(blocked.outcome, Outcome::NeverFinishes);
        let cause = blocked.cause.unwrap();
        assert!(cause.starts_with("NodeUnavailable") && cause.contains("Node node-0"), "{cause}");
        assert_eq!(blocked.next[0].command, "kubectl get nodes");

        *objects.last_mut().unwrap() = budget("web", 7);
        let ended = play(&objects, lost());
        assert_eq!(ended.outcome, Outcome::Finishes, "{:?}", ended.cause);
        assert!(ended.stranded.unwrap().contains("Node node-0 is unreachable"));
    }
}
