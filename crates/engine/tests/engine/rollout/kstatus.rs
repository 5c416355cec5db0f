//! `Reconciling` and `Stalled` in the moments that a scenario cannot hold still.

use engine::front::rollout::{ConditionKind, Phase, Reason, World, decide};
use jiff::SignedDuration;

use super::fixture::{now, on_release, upgrading, waiting};

/// Reconciles this many seconds from now, and returns the condition with its reason.
fn after(world: &mut World, seconds: i64) -> String {
    world.status = decide(world, now() + SignedDuration::from_secs(seconds)).status;
    let kinds = [ConditionKind::Reconciling, ConditionKind::Stalled];
    let present = kinds.into_iter().filter_map(|kind| world.status.condition(kind));
    present.map(|it| format!("{} {}", it.kind.name(), it.reason.name())).collect()
}

/// A write to the workload that its controller has not seen.
fn write(world: &mut World) {
    world.workload.as_mut().expect("a workload").generation += 1;
}

#[test]
fn a_held_change_is_reconciling_before_its_release_begins() {
    let mut world = waiting(1);
    (world.release, world.status.phase) = (None, Some(Phase::Healthy));
    write(&mut world);
    assert_eq!(after(&mut world, 0), "Reconciling Initializing");
}

#[test]
fn a_new_template_ends_the_wait_for_an_approval() {
    let mut world = waiting(1);
    assert_eq!(after(&mut world, 0), "");
    let workload = world.workload.as_mut().unwrap();
    (workload.update_revision, workload.pod_template_hash) = ("v3".into(), "hash-v3".into());
    assert_eq!(after(&mut world, 1), "Reconciling InRolling");
}

#[test]
fn scaling_keeps_the_verdict_but_a_new_generation_does_not_inherit_it() {
    let (mut paused, mut stuck) = (waiting(1), upgrading(1));
    assert_eq!(after(&mut stuck, 0), "Reconciling InRolling");
    for (world, verdict) in [(&mut paused, ""), (&mut stuck, "Stalled ProgressDeadlineExceeded")] {
        assert_eq!(after(world, 600), verdict);
        write(world);
        assert_eq!(after(world, 601), verdict);
        world.rollout.generation += 1;
        for seconds in [602, 603] {
            assert_eq!(after(world, seconds), "Reconciling Initializing");
        }
    }
}

#[test]
fn only_a_block_that_needs_a_person_stalls_before_the_deadline() {
    for (reason, verdict) in [
        (Reason::BudgetExhausted, "Reconciling InRolling"),
        (Reason::BudgetNeverAllows, "Stalled BudgetNeverAllows"),
        (Reason::WorkloadPaused, ""),
    ] {
        let mut world = upgrading(1);
        on_release(&mut world, |release| release.held = Some((reason, "because".to_owned())));
        assert_eq!(after(&mut world, 0), verdict);
    }
}

#[test]
fn a_missing_workload_stalls_at_the_deadline() {
    let mut world = World { workload: None, ..waiting(1) };
    assert_eq!(decide(&world, now()).wake, Some(now() + SignedDuration::from_secs(600)));
    assert_eq!(after(&mut world, 0), "Reconciling WorkloadNotFound");
    assert_eq!(after(&mut world, 600), "Stalled WorkloadNotFound");
}

#[test]
fn another_manager_inherits_no_verdict() {
    let mut world = upgrading(1);
    assert_eq!(after(&mut world, 0), "Reconciling InRolling");
    world.other_manager = Some("kruise".to_owned());
    assert_eq!(after(&mut world, 1), "");
}
