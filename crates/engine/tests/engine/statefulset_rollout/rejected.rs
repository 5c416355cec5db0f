//! A rejected template that comes back. Here v1 is rejected, and the rollback goes to v2.

use engine::front::statefulset_rollout::notice::notices_between;
use engine::front::statefulset_rollout::repeat::{Annotation, Memory, Rejected, Repeat, Synced};
use engine::front::statefulset_rollout::{ConditionKind, World};
use engine::history::ReleaseHistory;
use engine::quantity::Percent;
use engine::reason::Reason;
use engine::rejection::Rejection;

use super::fixture::{Fixture, ago, check, names, world};

const HELD: &str = "Failed RevisionRejected: -";

fn annotation(held: bool) -> Annotation {
    let rejection = Rejection { held, ..Rejection::new("v1", "it crashed", ago(60)) };
    Annotation::Record(Rejected { rejection, template: "bad".into(), restored: "good".into() })
}

/// The sync has come before the rollback has replaced its Pod.
fn synced() -> Fixture {
    world().percent(0).updated(0).updated(1).updated(2).with(|world| {
        world.status.history =
            ReleaseHistory { finished: vec!["v2".into()], attempted: "v1".into() };
        world.repeat = Repeat {
            annotation: Some(annotation(false)),
            template: "bad".into(),
            synced: Synced::ALL,
            ..Repeat::default()
        };
    })
}

fn held() -> Fixture {
    synced().updated(3).again().with(|world| world.repeat.annotation = Some(annotation(true)))
}

#[test]
fn the_rollback_goes_on_and_reads_as_failed_at_once() {
    let status = check(&synced(), "InProgress Evicting: evict 3").status;
    let stalled = status.condition(ConditionKind::Stalled).unwrap();
    assert_eq!(stalled.reason, Reason::RevisionRejected);
    names(&stalled.message, &["v1", "it crashed", "sluice retry"]);
    let decision = check(&held(), HELD);
    assert!(!decision.store_rejection && !decision.status.says_more_than(&held().world.status));
}

#[test]
fn a_syncers_identity_and_percent_start_nothing() {
    let fixture = held().with(|world| {
        world.rollout.generation += 1;
        world.rollout.identity = "second".into();
        world.rollout.percent = Percent::ALL;
    });
    let status = check(&fixture, HELD).status;
    assert_eq!((&*status.identity, status.observed_generation), ("second", 3));
    assert_eq!(notices_between(&fixture.world.status, &status), []);
}

#[test]
fn other_fields_apply_whoever_writes_them() {
    let scaled = held().with(|world| {
        world.rollout.desired_hash = "scaled".into();
        world.repeat.synced = Synced::default();
    });
    assert!(check(&scaled, "InProgress Applying: apply OnDelete").status.rejected.held().is_some());
}

#[test]
fn status_and_annotation_restore_each_other() {
    assert!(check(&held().with(|world| world.repeat.annotation = None), HELD).store_rejection);
    let restored = held().with(|world| {
        world.status.rejected = Memory::default();
        world.status.identity.clear();
        world.repeat.synced = Synced::default();
    });
    check(&restored, HELD);
}

#[test]
fn a_person_ends_it_and_a_stale_annotation_does_not_bring_it_back() {
    let retry = held().with(|world| world.repeat.annotation = Some(Annotation::Retry));
    let repeat = synced().with(|world| world.repeat.synced = Synced::default());
    let identity = held().with(|world| {
        world.rollout.identity = "second".into();
        world.repeat.synced.identity = false;
    });
    for fixture in [retry, repeat, identity] {
        let next = fixture.again().with(|world| world.repeat.synced = Synced::ALL);
        assert!(next.decide().store_rejection && next.decide().status.rejected.record.is_none());
        let removed = next.with(|world| world.repeat.annotation = None).decide();
        assert_eq!(removed.status.rejected, Memory::default());
    }
}

#[test]
fn a_revert_is_healthy_and_only_a_new_revision_is_the_end() {
    for spelling in ["good", "another"] {
        let reverted = held().with(|world| world.repeat.template = spelling.into());
        check(&reverted, "Done Completed: -");
        check(&reverted.again().with(|world| world.repeat.template = "bad".into()), HELD);
    }
    let fixed = held().with(|world| world.repeat.template = "fixed".into());
    let fixed = fixed.with_set(|set| set.update_revision = "v3".into());
    assert_eq!(fixed.decide().status.rejected.record, None);
}

#[test]
fn an_abort_overrides_the_pause_that_it_found_and_no_later_one() {
    let pause = |world: &mut World| {
        (world.rollout.pause_requested, world.repeat.paused) = (true, true);
        world.repeat.despite_pause = Some(true);
    };
    check(&synced().with(pause), "InProgress Evicting: evict 3");
    let later = synced().with(|world| world.status.rejected = held().world.status.rejected);
    check(&later.with(pause), "Paused PauseRequested: -");
}

#[test]
fn nothing_is_created_from_the_rejected_template() {
    let gone = held().with(|world| {
        (world.workload, world.repeat.lacks_stable) = (None, true);
        world.rollout.desired_hash = "bad".into();
    });
    names(&check(&gone, HELD).status.reason, &["stable template is gone"]);
}
