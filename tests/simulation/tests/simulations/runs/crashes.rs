//! The operator dies before and after each status write, each write to a Job and each call of a hook.

use serde_json::json;
use simulation::in_virtual_time;

use super::stage::{KINDS, Kind, Stage, hook, job};

/// A release with a Job and a hook at each place. Returns how many points it had.
async fn release(kind: Kind, death: Option<u32>) -> u32 {
    let checks = json!([
        job("last", "AfterRelease"),
        hook("announce", "BeforeRelease"),
        job("migrate", "BeforeRelease"),
        job("smoke", "BeforeTraffic"),
        hook("accept", "BeforeTraffic"),
        job("load", "DuringStep"),
        hook("confirm", "AfterRelease"),
    ]);
    let mut stage = Stage::new(kind, checks, "RollBack", false).await;
    let before = stage.outside.state().points;
    stage.outside.state().points_left = death;
    stage.release("app:v2").await;
    stage.until_over(2).await;
    stage.wait(30).await;

    let mut log = stage.log();
    // A call whose answer was lost is repeated. A Job is not.
    log.dedup_by(|a, b| a == b && a.starts_with("call"));
    // Without a route, Pods get requests when they are ready.
    let early = if kind == Kind::BlueGreen { "2 new, 0 live" } else { "2 new, 2 live" };
    let expect = [
        "call announce: 0 new, 0 live",
        "job migrate: 0 new, 0 live",
        &format!("job smoke: {early}"),
        &format!("call accept: {early}"),
        "job load: 2 new, 2 live",
        "job last: 2 new, 2 live",
        "call confirm: 2 new, 2 live",
    ];
    assert_eq!(log, expect, "{kind:?}, dying at {death:?}");
    assert_eq!(stage.check().await.runs, [], "{kind:?}, dying at {death:?}");
    let state = stage.outside.state();
    assert_eq!((state.created, state.jobs.len()), (4, 0), "{kind:?}, dying at {death:?}");
    assert!(
        state.keys.values().all(|keys| keys.iter().all(|it| *it == keys[0])),
        "{:?}",
        state.keys
    );
    state.points - before
}

fn die_at_every(stride: usize) {
    for kind in KINDS {
        let points = in_virtual_time(release(kind, None));
        assert!(points > 60, "{points}");
        for point in (0..points).step_by(stride) {
            in_virtual_time(release(kind, Some(point)));
        }
    }
}

#[test]
fn none_is_skipped_and_no_job_runs_twice() {
    die_at_every(37);
}

#[test]
#[ignore = "slow"]
fn none_is_skipped_and_no_job_runs_twice_wherever_the_operator_dies() {
    die_at_every(1);
}
