//! Every verb in every state.

use bedrock::ServiceKind;

use super::fixtures::launched;
use crate::ErrorCode::*;
use crate::model::ReleaseState::{Done, Failed, Paused, Running, Waiting};
use crate::model::ReleaseVerb::{self, Cancel, Pause, Rollback};
use crate::record::ReleaseRecord;

fn reported(result: &str) -> ReleaseRecord {
    let mut release = launched(&["a"], "");
    release.report("a", result);
    release
}

fn after(verb: ReleaseVerb) -> ReleaseRecord {
    let mut release = launched(&["a"], "");
    release.press(verb, None).unwrap();
    release
}

#[test]
fn each_verb_leads_to_a_state_or_is_refused() {
    let mut deployment = reported("failure");
    deployment.details.kind = ServiceKind::Deployment;
    let mut first_version = launched(&["a"], "");
    first_version.targets[0].earlier_objects = None;
    #[rustfmt::skip]
    let table = [
        // The columns are promote, pause, resume, rollback, retry and cancel.
        ("running", launched(&["a"], ""),
            [Err(NothingReached), Ok(Paused), Err(NotPaused), Ok(Running), Err(NotFailed), Ok(Done)]),
        ("waiting", reported("success"),
            [Ok(Running), Ok(Paused), Err(NotPaused), Ok(Running), Err(NotFailed), Ok(Done)]),
        ("failed", reported("failure"),
            [Err(ClusterFailed), Ok(Failed), Err(NotPaused), Ok(Running), Ok(Running), Ok(Done)]),
        ("failed Deployment", deployment,
            [Err(ClusterFailed), Ok(Failed), Err(NotPaused), Ok(Running), Err(NotFailed), Ok(Done)]),
        ("paused", after(Pause),
            [Err(NothingReached), Err(AlreadyPaused), Ok(Running), Ok(Running), Err(NotFailed), Ok(Done)]),
        ("rolling back", after(Rollback),
            [Err(RollingBack), Ok(Paused), Err(NotPaused), Err(RollingBack), Err(NotFailed), Ok(Done)]),
        ("cancelled", after(Cancel),
            [Err(Finished), Err(Finished), Err(Finished), Ok(Running), Err(Finished), Err(Finished)]),
        ("first version", first_version,
            [Err(NothingReached), Ok(Paused), Err(NotPaused), Err(NoEarlierVersion), Err(NotFailed), Ok(Done)]),
    ];
    for (case, before, row) in table {
        for (verb, expected) in ReleaseVerb::ALL.iter().zip(row) {
            let mut release = before.clone();
            assert_eq!(
                release.press(*verb, None).map(|_| release.state()),
                expected,
                "{verb} when {case}"
            );
            // Whatever is accepted has to reach the cluster.
            assert_eq!(
                release.targets[0].wanted > before.targets[0].wanted,
                expected.is_ok(),
                "{verb} when {case}"
            );
        }
    }
}

#[test]
fn resume_returns_to_the_reached_phase() {
    let mut release = reported("success");
    for (verb, expected) in [(Pause, Paused), (ReleaseVerb::Resume, Waiting)] {
        release.press(verb, None).unwrap();
        assert_eq!(release.state(), expected);
    }
}

#[test]
fn a_cluster_that_ran_the_version_before_is_only_rolled_back_by_name() {
    use crate::model::TakesEffect::{Never, Now};
    let mut release = launched(&["a", "b"], "");
    release.targets[0].setup.already_runs = true;
    assert_eq!(release.press(Rollback, None), Ok(vec![Never, Now]));
    assert_eq!(release.press(Rollback, None), Err(RollingBack));
    release.report("b", "success");
    assert_eq!(release.press(Rollback, None), Err(RanBefore));
    assert_eq!(release.press(Rollback, Some("a")), Ok(vec![Now]));

    // This launch was for no other cluster.
    let mut release = launched(&["a"], "");
    release.targets[0].setup.already_runs = true;
    assert_eq!(release.press(Rollback, None), Ok(vec![Now]));
}
