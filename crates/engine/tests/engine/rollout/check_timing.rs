//! The clocks of a step with checks: when it is reached, and when it misses its deadline.

use engine::front::rollout::{Action, ConditionKind, World, decide};
use engine::rollback::OnFailure;
use engine::world::{Pod, Trouble};
use jiff::SignedDuration;

use super::fixture::{ago, now, on_release, set, upgrading, waiting};
use super::health::with_pod;
use crate::looks::{Looks, Metrics};

/// The second of the automatic rollback. Prometheus is away for 100 seconds of every 300, and the BatchRelease's
/// clock starts afresh after each pause.
fn rolled_back_at(world: &mut World, change: impl Fn(&mut World, i64)) -> Option<i64> {
    world.rollout.on_failure = OnFailure::RollBack;
    let mut task = Looks::asked();
    (0..2000).find(|second| {
        let now = ago(-second);
        task.metrics = if second % 300 < 200 { Metrics::Good } else { Metrics::Unreachable };
        task.tick(world.status.check.as_ref(), |_| 1, now);
        world.checks = task.checks.clone();
        change(world, *second);
        let decision = decide(world, now);
        world.status = decision.status;
        let stuck = world.status.condition(ConditionKind::Stuck).is_some_and(|it| it.holds);
        assert_eq!(stuck, matches!(decision.action, Some(Action::RollBack(_))), "{second}");
        on_release(world, |release| {
            if let Some(Action::Update(plan)) = decision.action {
                release.plan = plan;
            }
            release.last_progress =
                (!release.plan.paused).then(|| release.last_progress.unwrap_or(now));
        });
        stuck
    })
}

#[track_caller]
fn is_about(second: Option<i64>, expected: i64) {
    // Each hold takes a reconcile to begin and one to end.
    assert!(second.is_some_and(|it| (expected..expected + 10).contains(&it)), "{second:?}");
}

#[test]
fn the_deadline_stands_still_during_a_hold_and_then_goes_on() {
    let mut world = upgrading(1);
    world.rollout.progress_deadline = SignedDuration::from_secs(500);
    is_about(rolled_back_at(&mut world, |_, _| {}), 700);
}

#[test]
fn the_deadline_can_be_raised_after_a_hold_and_after_it_has_passed() {
    let mut world = upgrading(1);
    world.rollout.progress_deadline = SignedDuration::from_secs(500);
    let second = rolled_back_at(&mut world, |_, _| {}).expect("it is stuck");
    world.rollout.progress_deadline = SignedDuration::from_secs(600);
    let status = decide(&world, ago(-second - 1)).status;
    assert_eq!(status.condition(ConditionKind::Stuck).map(|it| it.holds), Some(false));
}

#[test]
fn a_pod_that_is_down_misses_the_deadline_whether_or_not_it_is_held() {
    is_about(rolled_back_at(&mut with_pod(upgrading(1), 0, None), |_, _| {}), 600);
}

#[test]
fn progress_or_a_users_pause_during_a_hold_begins_the_time_again() {
    type Change = fn(&mut World, i64);
    let changes: [Change; 2] = [
        |world, second| set(world, |it| it.updated = if second < 250 { 2 } else { 3 }),
        |world, second| world.rollout.paused = second == 250,
    ];
    for change in changes {
        let mut world = upgrading(2);
        world.rollout.progress_deadline = SignedDuration::from_secs(500);
        is_about(rolled_back_at(&mut world, change), 1000);
    }
}

#[test]
fn a_step_is_reached_without_the_pods_that_fail_but_not_without_those_that_start() {
    type State = fn(&mut Pod);
    let trouble = |pod: &mut Pod| {
        pod.trouble = Some(Trouble { reason: "Unschedulable".into(), message: String::new() });
    };
    let states: [(State, bool); 5] = [
        (|_| {}, false),
        (|pod| (pod.created, pod.unready_since) = (ago(3600), Some(ago(5))), false),
        (|pod| pod.ready_since = Some(now()), true),
        (|pod| pod.created = ago(600), true),
        (trouble, true),
    ];
    for (index, (state, reached)) in states.into_iter().enumerate() {
        let mut world = with_pod(with_pod(waiting(2), 0, None), 0, Some(5));
        world.checks = Looks::asked().checks;
        set(&mut world, |it| {
            it.updated_pods.pods[0].created = ago(5);
            state(&mut it.updated_pods.pods[0]);
        });
        let check = decide(&world, now()).status.check.expect("it has checks");
        assert_eq!(check.watch.reached_at.is_some(), reached, "{index}");
    }
}
