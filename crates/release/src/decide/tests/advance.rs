//! Who starts next, and the events that say so.

use super::fixtures::launched;
use crate::decide::advance::advance;
use crate::model::Moment;
use crate::model::ReasonCode::{NotSeenYet, PhaseReached, StoppedByFailure, WaitsForClusters};
use crate::model::ReleaseVerb::Promote;

#[test]
fn other_clusters_wait_for_the_first_one() {
    for (first, report, other_cluster, events) in [
        ("a", None, WaitsForClusters, &[][..]),
        ("a", Some(("a", "success")), NotSeenYet, &["target.started", "target.phaseReached"]),
        ("a", Some(("a", "failure")), StoppedByFailure, &["target.started", "target.failed"]),
        ("", None, NotSeenYet, &[]),
        ("", Some(("b", "success")), PhaseReached, &["target.started", "target.phaseReached"]),
        // It has started already, and goes on to the end of the phase.
        ("", Some(("a", "failure")), NotSeenYet, &["target.started", "target.failed"]),
    ] {
        let mut release = launched(&["a", "b"], first);
        release.new_events.clear();
        if let Some((cluster, result)) = report {
            release.report(cluster, result);
        }
        assert_eq!(
            release.targets[1].known_reason().unwrap().code,
            other_cluster,
            "{first} {report:?}"
        );
        assert_eq!(
            Vec::from_iter(release.new_events.iter().map(|it| &it.kind)),
            events,
            "{first} {report:?}"
        );
    }
}

#[test]
fn a_silent_cluster_starts_when_it_is_seen_to() {
    let mut release = launched(&["a", "b"], "");
    let set_silent = |release: &mut crate::record::ReleaseRecord, since| {
        let before = release.clone();
        release.targets[1].observed.silent_since = since;
        advance(&before, release, Moment::default());
    };
    release.report("a", "success");
    release.report("b", "success");
    release.new_events.clear();
    set_silent(&mut release, Some(Moment::default()));
    release.press(Promote, None).unwrap();
    set_silent(&mut release, None);
    release.report("b", "success");
    let of_b = release.new_events.iter().filter(|it| it.cluster.as_deref() == Some("b"));
    assert_eq!(
        Vec::from_iter(of_b.map(|it| &it.message)),
        [
            "stopped answering",
            "has not started moving to 50%: it does not answer",
            "answers again",
            "started moving to 50%",
            "50% reached"
        ]
    );
}

#[test]
fn a_release_finishes_once_and_only_with_its_last_cluster() {
    let mut release = launched(&["a", "b"], "");
    for _ in 0..2 {
        release.report("a", "success");
        release.report("b", "success");
        release.press(Promote, None).unwrap();
    }
    for (cluster, finished) in [("a", 0), ("a", 0), ("b", 1), ("b", 1)] {
        release.report(cluster, "success");
        let events = release.new_events.iter().filter(|it| it.kind == "release.finished");
        assert_eq!((events.count(), release.outcome().iter().count()), (finished, finished));
    }
}

#[test]
fn a_plan_outlasts_progress_but_no_verb() {
    let planned_on = [launched(&["a", "b"], "")];
    let mut latest = planned_on.clone();
    latest[0].report("a", "success");
    latest[0].new_events.clone_from(&planned_on[0].new_events);
    assert!(latest != planned_on && crate::decide::launch::same_course(&planned_on, &latest));
    latest[0].press(crate::model::ReleaseVerb::Rollback, Some("a")).unwrap();
    latest[0].new_events.clone_from(&planned_on[0].new_events);
    assert!(!crate::decide::launch::same_course(&planned_on, &latest));
    assert!(!crate::decide::launch::same_course(&[], &planned_on));
}
