//! What ought to come by itself and does not is said after a while.

use engine::front::rollout::{
    Action, BatchState, Change, ConditionKind, Decision, Reason, ReleasePhase, StepState, World,
    decide,
};
use engine::rollback::OnFailure;
use jiff::SignedDuration;

use super::fixture::{ago, notice_reasons, now, on_release, upgrading, waiting};

/// Looks at it this many seconds from now.
fn after(world: &mut World, seconds: i64) -> Decision {
    let decision = decide(world, now() + SignedDuration::from_secs(seconds));
    world.status = decision.status.clone();
    decision
}

#[test]
fn a_step_without_progress_is_stuck_after_the_deadline_and_told_once() {
    let mut world = upgrading(1);
    on_release(&mut world, |release| release.message = "Pod web-1 is not ready".to_owned());
    let decision = after(&mut world, 0);
    assert_eq!(decision.wake, Some(now() + SignedDuration::from_secs(600)));
    let said = decision.status.condition(ConditionKind::Stuck).unwrap();
    assert_eq!((said.holds, said.reason), (false, Reason::Waiting));
    assert_eq!(said.message, "step 1/3: 1 Pod updated, 0 of them ready");
    assert_eq!(notice_reasons(&after(&mut world, 599)), Vec::<&str>::new());
    let waits = world.status.clone();
    let decision = after(&mut world, 600);
    let said = decision.status.condition(ConditionKind::Stuck).unwrap();
    assert_eq!((said.holds, said.reason), (true, Reason::ProgressDeadlineExceeded));
    assert_eq!(notice_reasons(&decision), ["Stuck"]);
    assert_eq!(decision.status.change(&waits), Change::State);
    assert!(decision.notices[0].warning);
    let text = "no progress for 10 minutes: step 1/3: 1 Pod updated, 0 of them ready; \
                BatchRelease shop/web says: Pod web-1 is not ready";
    assert_eq!(decision.notices[0].text, text);
    assert!(world.status.message.ends_with(text));
    // The condition follows the cause, without another Event.
    on_release(&mut world, |release| release.message = "other words".to_owned());

    assert_eq!(notice_reasons(&after(&mut world, 900)), Vec::<&str>::new());
    let stuck = world.status.condition(ConditionKind::Stuck).unwrap();
    assert!(stuck.holds && stuck.since == ago(-600) && stuck.message.ends_with("other words"));
}

#[test]
fn progress_begins_the_time_again() {
    let mut world = upgrading(2);
    after(&mut world, 0);
    on_release(&mut world, |release| release.last_progress = Some(ago(-500)));
    after(&mut world, 500);
    on_release(&mut world, |release| release.batch_state = Some(BatchState::Upgrading));
    assert_eq!(notice_reasons(&after(&mut world, 1099)), Vec::<&str>::new());
    assert_eq!(notice_reasons(&after(&mut world, 1100)), ["Stuck"]);
    on_release(&mut world, |release| release.last_progress = Some(ago(-1200)));
    after(&mut world, 1200);
    assert!(!world.status.condition(ConditionKind::Stuck).unwrap().holds);
}

#[test]
fn a_step_that_waits_for_a_user_is_not_stuck() {
    let mut world = upgrading(1);
    after(&mut world, 0);
    after(&mut world, 700);
    on_release(&mut world, |release| {
        (release.batch_state, release.updated_ready) = (Some(BatchState::Ready), 1);
    });
    after(&mut world, 800);
    assert_eq!(world.status.condition(ConditionKind::Stuck), None);
    let mut world = waiting(1);
    assert_eq!(after(&mut world, 5000).status.condition(ConditionKind::Stuck), None);
    let mut world = upgrading(1);
    world.rollout.paused = true;
    on_release(&mut world, |release| release.plan.paused = true);
    assert_eq!(after(&mut world, 5000).status.condition(ConditionKind::Stuck), None);
}

#[test]
fn the_end_of_a_release_can_be_stuck_too() {
    let mut world = waiting(3);
    super::fixture::canary(&mut world, |it| it.state = StepState::Completed);
    world.status.conditions = vec![super::fixture::condition(Reason::Finalising, "")];
    on_release(&mut world, |release| {
        (release.plan.partition, release.phase) = (None, Some(ReleasePhase::Finalizing));
    });
    after(&mut world, 0);
    assert_eq!(notice_reasons(&after(&mut world, 600)), ["Stuck"]);
    on_release(&mut world, |release| release.deleting = true);
    after(&mut world, 700);
    assert_eq!(notice_reasons(&after(&mut world, 1300)), ["Stuck"]);
}

#[test]
fn readiness_that_comes_and_goes_is_no_progress() {
    let mut world = upgrading(2);
    for (second, ready) in [(0, 1), (200, 0), (400, 1), (599, 0)] {
        on_release(&mut world, |release| release.updated_ready = ready);
        assert_eq!(after(&mut world, second).wake, Some(ago(-600)));
    }
    assert_eq!(notice_reasons(&after(&mut world, 600)), ["Stuck"]);
}

#[test]
fn after_the_hand_back_each_new_pod_is_progress() {
    let mut world = super::fixture::rolling(2, StepState::Completed);
    world.status.conditions = vec![super::fixture::condition(Reason::Finalising, "")];
    world.release = None;
    super::fixture::set(&mut world, |it| it.marked = false);
    after(&mut world, 0);
    let mut world = super::health::with_pod(world, 0, Some(-500));
    assert_eq!(after(&mut world, 600).wake, Some(ago(-1100)));
}

#[test]
fn the_grace_period_of_old_pods_does_not_count_and_is_not_credited_if_they_go_early() {
    let mut in_step = upgrading(1);
    on_release(&mut in_step, |release| release.last_progress = Some(ago(-900)));
    let mut handed_back = super::fixture::rolling(2, StepState::Completed);
    handed_back.status.conditions = vec![super::fixture::condition(Reason::Finalising, "")];
    handed_back.release = None;
    super::fixture::set(&mut handed_back, |it| {
        (it.marked, it.updated_pods.old_pods_stop_by) = (false, Some(ago(-900)));
    });
    for world in [&mut in_step, &mut handed_back] {
        after(world, 0);
        assert_eq!(after(world, 700).wake, Some(ago(-1500)));
    }
    on_release(&mut in_step, |release| release.last_progress = Some(ago(-800)));
    super::fixture::set(&mut handed_back, |it| it.updated_pods.old_pods_stop_by = None);
    for world in [&mut in_step, &mut handed_back] {
        assert_eq!(after(world, 800).wake, Some(ago(-1400)));
    }
}

#[test]
fn the_deadline_is_the_users_and_can_be_raised_after_it_has_passed() {
    let mut world = upgrading(1);
    world.rollout.progress_deadline = SignedDuration::from_secs(15);
    on_release(&mut world, |release| release.last_progress = Some(now()));
    after(&mut world, 0);
    assert_eq!(notice_reasons(&after(&mut world, 15)), ["Stuck"]);
    world.rollout.progress_deadline = SignedDuration::from_secs(3600);
    assert_eq!(after(&mut world, 700).wake, Some(ago(-3600)));
    assert!(!world.status.condition(ConditionKind::Stuck).unwrap().holds);
}

#[test]
fn scaling_does_not_restart_the_clock() {
    let mut world = upgrading(1);
    after(&mut world, 0);
    super::fixture::set(&mut world, |it| it.generation += 1);
    after(&mut world, 300);
    super::fixture::set(&mut world, |it| it.observed_generation += 1);
    assert_eq!(notice_reasons(&after(&mut world, 600)), ["Stuck"]);
}

#[test]
fn a_rollback_waits_for_confirmation_and_is_repeated_but_reported_once() {
    let mut world = upgrading(1);
    world.rollout.on_failure = OnFailure::RollBack;
    after(&mut world, 0);
    assert_eq!(after(&mut world, 600).action, None, "the BatchRelease's status may be stale");
    on_release(&mut world, |release| release.stuck = true);
    let mut recovering = super::health::with_pod(world.clone(), 1, Some(-590));
    assert_eq!(after(&mut recovering, 601).action, None);
    for events in [vec!["RolledBack"], vec![]] {
        let decision = after(&mut world, 601);
        assert_eq!(notice_reasons(&decision), events);
        assert!(matches!(decision.action, Some(Action::RollBack(Some(it))) if it.revision == "v2"));
    }
}
