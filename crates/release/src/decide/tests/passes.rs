//! What is no pass, although its step may end.

use bedrock::OnFailure;
use serde_json::json;

use super::checks::with_policy;
use super::fixtures::launched;
use crate::decide::checks::why_manual;
use crate::model::CheckVerdict::{Passed, Skipped};
use crate::model::ReleaseState::{Done, Paused, Running, Waiting};
use crate::model::ReleaseVerb::{Cancel, Promote, Resume};
use crate::model::{CheckRow, Moment};
use crate::record::ReleaseRecord;

/// A skipped comparison, or a skipped `limit`.
fn skipped(reason: &str, limit: Option<f64>) -> Vec<CheckRow> {
    let row = json!({"name": "errors", "verdict": "Skipped", "reason": reason, "limit": limit,
        "message": "errors is skipped.", "looks": []});
    vec![serde_json::from_value(row).unwrap()]
}

fn staggered() -> ReleaseRecord {
    with_policy(launched(&["a", "b"], "a"), OnFailure::Hold)
}

fn why(release: &ReleaseRecord) -> String {
    why_manual(release, Moment::default()).unwrap_or_default()
}

#[test]
fn a_skipped_comparison_promotes_nothing_even_if_the_step_has_passed() {
    for (reason, limit, promotes_first, promotes_after_a_pass) in [
        ("NoStablePods", None, false, true),
        ("NoData", None, false, false),
        ("NoTraffic", None, false, false),
        ("OtherStep", None, true, true),
        ("NoData", Some(5.0), true, true),
    ] {
        let mut first = with_policy(launched(&["a"], ""), OnFailure::Hold);
        let mut later = first.clone();
        later.judged(0, Passed);
        for (release, promotes) in
            [(&mut first, promotes_first), (&mut later, promotes_after_a_pass)]
        {
            let phase = release.phase();
            release.judged_by(0, Passed, skipped(reason, limit));
            assert_eq!(release.phase() > phase, promotes, "{reason} at {phase}%");
            assert_eq!(why(release).ends_with("in a: errors is skipped."), !promotes);
        }
    }
}

#[test]
fn a_persons_promotion_is_no_comparison_for_a_phase_with_the_same_pods() {
    let mut release = with_policy(launched(&["a"], ""), OnFailure::Hold);
    release.judged_by(0, Passed, skipped("NoStablePods", None));
    release.press(Promote, None).unwrap();
    release.judged_by(0, Passed, skipped("NoStablePods", None));
    assert_eq!(release.states(), [(Waiting, 50)]);
}

#[test]
fn only_a_person_lets_clusters_follow_one_without_a_pass() {
    for (verb, cluster, follower) in [
        (Resume, None, (Running, 1)),
        (Promote, None, (Running, 1)),
        (Cancel, Some("a"), (Paused, 0)),
    ] {
        let mut release = staggered();
        release.judged_by(0, Passed, skipped("NoStablePods", None));
        assert_eq!(release.states(), [(Waiting, 1), (Paused, 0)]);
        release.press(verb, cluster).unwrap();
        assert_eq!(release.states()[1], follower, "{verb}");
    }
    let mut manual = staggered();
    manual.details.policy = None;
    manual.judged(0, Skipped);
    assert_eq!(manual.states(), [(Waiting, 1), (Running, 1)]);
}

#[test]
fn the_last_phase_needs_a_pass_or_a_waiver_only_if_it_is_the_first() {
    for (reason, follower) in [("NoStablePods", (Paused, 0)), ("Overridden", (Running, 100))] {
        let mut release = staggered();
        (release.phases, release.asked[0].phase) = (vec![100], 100);
        release.targets[0].attempts[0].percent = 100;
        release.judged_by(0, Skipped, skipped(reason, None));
        assert_eq!(release.states(), [(Done, 100), follower]);
        assert_eq!(why(&release).contains("without a pass in a"), follower.0 == Paused);
    }
    let mut release = staggered();
    [0, 1, 0, 1].into_iter().for_each(|it| release.judged(it, Passed));
    release.judged_by(0, Skipped, skipped("NoStablePods", None));
    assert_eq!(release.states(), [(Done, 100), (Running, 100)]);
}
