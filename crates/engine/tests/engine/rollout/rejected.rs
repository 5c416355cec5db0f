//! A rejected revision that has been applied again.

use engine::admit::ending::rollout_deleted;
use engine::front::rollout::{
    Action, ConditionKind, Decision, Phase, Reason, Rejected, Status, World, decide,
};
use engine::rejection::Rejection;

use super::fixture::{ago, changed, check, healthy, notice_reasons, now, set, waiting};

fn held(mut world: World, stored: bool) -> World {
    world.rejected = Some(Rejected {
        rejection: Rejection { held: true, ..Rejection::new("v2", "too many errors", ago(60)) },
        stored,
        exposed: false,
        can_restore: true,
        change_id: Some("1".to_owned()),
        change_id_synced: true,
    });
    world
}

fn rejected(world: &mut World) -> &mut Rejected {
    world.rejected.as_mut().expect("a rejection")
}

fn reconcile(world: &mut World) -> Decision {
    let decision = decide(world, now());
    world.status = decision.status.clone();
    decision
}

fn reasons(status: &Status) -> [Option<Reason>; 2] {
    [ConditionKind::Blocked, ConditionKind::Stalled]
        .map(|kind| status.condition(kind).map(|it| it.reason))
}

#[test]
fn it_starts_no_release_and_is_reported_once_whatever_a_syncer_edits() {
    for mut world in [held(changed(), true), held(healthy(), false)] {
        for (generation, events) in [(2, vec!["RevisionRejected"]), (3, vec![])] {
            world.rollout.generation = generation;
            rejected(&mut world).change_id = Some(generation.to_string());
            let decision = check(&world, "Healthy 3>-1 Completed: -");
            assert_eq!(notice_reasons(&decision), events);
            world.status = decision.status;
            assert_eq!(reasons(&world.status), [Some(Reason::RevisionRejected); 2]);
            assert_eq!(world.status.observed_generation, generation);
            for word in ["v2", "too many errors", "sluice retry"] {
                assert!(world.status.message.contains(word), "{}", world.status.message);
            }
        }
    }
}

#[test]
fn a_rollback_goes_on_and_is_not_blocked() {
    let mut world = held(waiting(1), false);
    set(&mut world, |it| (it.update_revision, it.in_rollback) = ("v1".to_owned(), true));
    assert!(matches!(reconcile(&mut world).action, Some(Action::Promote(_))));
    assert_eq!(reasons(&world.status), [None, Some(Reason::RevisionRejected)]);
}

#[test]
fn a_revert_makes_the_rollout_healthy() {
    let mut world = held(healthy(), false);
    world.status = reconcile(&mut held(changed(), true)).status;
    rejected(&mut world).rejection.held = false;
    let status = reconcile(&mut world).status;
    assert_eq!((reasons(&status), status.message.as_str()), ([None; 2], "rollout is healthy"));
    assert!(status.rejected.is_some());
}

#[test]
fn a_persons_change_id_is_a_retry_until_that_is_written() {
    let mut world = held(changed(), true);
    rejected(&mut world).change_id_synced = false;
    assert_eq!(reconcile(&mut world).action, None, "it was there before");
    world.rollout.generation = 3;
    rejected(&mut world).change_id = Some("2".to_owned());
    for _ in 0..2 {
        assert_eq!(reconcile(&mut world).action, Some(Action::Retry));
        assert_eq!(world.status.observed_generation, 2);
    }
    world.rejected = None;
    let status = check(&world, "Progressing Initializing 1>2 BeforeStepUpgrade: -").status;
    assert_eq!((reasons(&status), status.rejected), ([None; 2], None));
}

#[test]
fn the_stable_template_returns_before_the_hold_fails_or_ends() {
    let changes: [fn(&mut World); 6] = [
        |world| world.rollout.deleted = true,
        |world| world.rollout.disabled = true,
        |world| rejected(world).exposed = true,
        |world| set(world, |it| it.marked = false),
        |world| set(world, |it| it.updated = 1),
        |world| world.status.phase = Some(Phase::Progressing),
    ];
    for change in changes {
        let mut world = held(changed(), true);
        change(&mut world);
        assert_eq!(reconcile(&mut world).action, Some(Action::RollBack(None)), "{world:#?}");
    }
    assert!(rollout_deleted(&held(changed(), true))[0].contains("rejected revision v2"));
}

#[test]
fn it_stays_held_without_a_status() {
    let mut world = World { status: Status::default(), ..held(changed(), true) };
    rejected(&mut world).change_id_synced = false;
    for _ in 0..3 {
        assert_eq!(reconcile(&mut world).action, None);
        assert_eq!(reasons(&world.status), [Some(Reason::RevisionRejected); 2]);
    }
}
