//! A missing label, a missing webhook, and a release that a user ends early.

use engine::admit::ending;
use engine::front::rollout::{ConditionKind, Reason, Status, World};

use super::fixture::{changed, check, healthy, notice_reasons, set, waiting};

fn unprotected(status: &Status) -> Option<Reason> {
    status.condition(ConditionKind::ChangesHeld).filter(|it| !it.holds).map(|it| it.reason)
}

#[test]
fn a_hold_does_not_wait_for_the_label() {
    let mut world = changed();
    set(&mut world, |it| (it.marked, it.labelled) = (false, false));
    assert_eq!(notice_reasons(&check(&world, "Healthy 3>-1 Completed: hold")), ["ChangeNotHeld"]);
    set(&mut world, |it| it.recreates = true);
    check(&world, "Healthy 3>-1 Completed: label");
}

#[test]
fn a_pause_does_not_wait_for_the_label() {
    let mut world = waiting(1);
    set(&mut world, |it| it.labelled = false);
    check(&world, "Progressing InRolling 1>2 StepPaused: label");
    world.rollout.paused = true;
    check(&world, "Progressing Paused 1>2 StepPaused: update 20% 60% 100% to 0 of v2 paused");
}

#[test]
fn an_unheld_change_during_a_release_is_held_before_the_batch_release_is_replaced() {
    let mut world = waiting(1);
    set(&mut world, |it| (it.marked, it.update_revision) = (false, "v3".to_owned()));
    check(&world, "Progressing InRolling 1>2 StepPaused: hold");
    set(&mut world, |it| it.marked = true);
    check(&world, "Progressing InRolling 1>2 StepPaused: delete-release");
}

#[test]
fn a_change_that_skipped_all_steps_is_reported_unless_there_were_no_pods() {
    for (replicas, expect) in [(5, vec!["ChangeNotHeld"]), (0, vec![])] {
        let mut world = changed();
        set(&mut world, |it| {
            (it.marked, it.replicas, it.updated, it.old) = (false, replicas, replicas, 0);
        });
        assert_eq!(notice_reasons(&check(&world, "Healthy 3>-1 Completed: -")), expect);
    }
}

#[test]
fn a_rollout_whose_label_never_stays_still_records_the_revision() {
    let mut world = World { status: Status::default(), label_contested: true, ..healthy() };
    set(&mut world, |it| it.labelled = false);
    let decision = check(&world, "Healthy 3>-1 Completed: label");
    assert_eq!(unprotected(&decision.status), Some(Reason::LabelRemoved));
}

#[test]
fn a_missing_webhook_is_reported_once_and_blocks_nothing() {
    let mut world = healthy();
    world.settings.webhook = false;
    for expect in [vec!["NoWebhook"], vec![]] {
        let decision = check(&world, "Healthy 3>-1 Completed: -");
        assert_eq!(notice_reasons(&decision), expect);
        assert_eq!(unprotected(&decision.status), Some(Reason::NoWebhook));
        assert_eq!(decision.status.condition(ConditionKind::Blocked), None);
        world.status = decision.status;
    }
    world.settings.webhook = true;
    assert_eq!(unprotected(&check(&world, "Healthy 3>-1 Completed: -").status), None);
}

#[test]
fn ending_a_release_early_warns_only_while_unapproved_pods_are_left() {
    let mut world = waiting(1);
    assert!(ending::rollout_deleted(&world)[0].contains("4 of 5 Pods of Deployment shop/web will"));
    world.settings.freeze_on_deletion = true;
    assert!(ending::rollout_deleted(&world)[0].contains("stays held"));
    assert!(ending::rollout_disabled(&world)[0].contains("will now be updated"));
    set(&mut world, |it| it.in_rollback = true);
    for harmless in [world, healthy(), waiting(3)] {
        assert!(ending::rollout_deleted(&harmless).is_empty());
    }
}
