//! A Deployment that is scaled in the middle of a batch.

use engine::mover::replica_sets::{Bounds, DeploymentSizes, Next, ReplicaSetWrite, next};
use engine::quantity::IntOrPercent::{self, Int, Percent};
use proptest::prelude::*;

use super::fixture::{Described, check, deployment, set};

/// Carries out write after write at once, each Pod available at once, until nothing is left to do.
fn settle(deployment: &mut DeploymentSizes) -> Vec<(String, u32)> {
    for _ in 0..100 {
        let Next::Write(write) = next(deployment) else { break };
        let replicas = deployment.replicas;
        let (name, size) = match write {
            ReplicaSetWrite::Unsaturate { .. } => panic!("nothing is reverted here"),
            ReplicaSetWrite::Create { size } => {
                deployment.new = Some(set(9, 0));
                ("v9".to_owned(), size)
            }
            ReplicaSetWrite::Size { name, size } => (name, size),
        };
        let mut sets = deployment.new.iter_mut().chain(&mut deployment.old);
        let set = sets.find(|set| set.name == name).expect("a known one");
        (set.size, set.available, set.sized_for) = (size, size, replicas);
    }
    assert_eq!(next(deployment), Next::Rest);
    let sets = deployment.new.iter().chain(&deployment.old);
    sets.map(|set| (set.name.clone(), set.size)).collect()
}

/// A batch at rest, then scaled: new and old Pods in the end.
#[track_caller]
fn scaled(step: IntOrPercent, from: u32, to: u32, expect: (u32, u32)) {
    let moved = step.of_deployment(from);
    let mut deployment = deployment();
    deployment.replicas = to;
    deployment.target = step.of_deployment(to);
    deployment.new = (moved > 0).then(|| set(9, moved).sized_for(from));
    deployment.old = vec![set(1, from - moved).sized_for(from)];
    let sizes = settle(&mut deployment);
    let of = |name: &str| sizes.iter().find(|(n, _)| n == name).map_or(0, |(_, size)| *size);
    assert_eq!((of("v9"), of("v1")), expect, "{step} from {from} to {to}");
}

#[test]
fn a_batch_keeps_its_share_when_scaled() {
    scaled(Percent(50), 10, 20, (10, 10));
    scaled(Percent(50), 10, 5, (3, 2));
    scaled(Percent(20), 5, 10, (2, 8));
    scaled(Percent(99), 10, 3, (2, 1));
    scaled(Percent(100), 10, 3, (3, 0));
    scaled(Int(5), 10, 20, (5, 15));
    scaled(Int(5), 10, 4, (4, 0));
    scaled(Percent(50), 10, 0, (0, 0));
    scaled(Percent(50), 0, 10, (5, 5));
}

#[test]
fn one_percent_of_five_is_one_percent_of_twenty_eight() {
    // openkruise/rollouts issue 321: five new Pods came up.
    scaled(Percent(1), 5, 28, (1, 27));
    scaled(Percent(1), 28, 5, (1, 4));
}

#[test]
fn what_moved_beyond_the_batch_keeps_its_share_too() {
    let mut deployment = deployment();
    (deployment.replicas, deployment.target) = (5, 1);
    (deployment.new, deployment.old) = (Some(set(9, 8)), vec![set(1, 2)]);
    assert_eq!(settle(&mut deployment), [("v9".to_owned(), 4), ("v1".to_owned(), 1)]);
}

#[test]
fn scaling_in_takes_no_available_pod_that_is_needed() {
    // None of the new ones is ready: they go, the old ones stay.
    check(
        |d| {
            (d.replicas, d.target) = (5, 3);
            (d.new, d.old) = (Some(set(2, 5).available(0)), vec![set(1, 5)]);
        },
        "v2 3",
    );
    check(
        |d| {
            (d.replicas, d.target) = (5, 3);
            d.new = Some(set(2, 3).available(0).sized_for(5));
            d.old = vec![set(1, 5)];
        },
        "v1 3",
    );
}

#[test]
fn a_paused_one_follows_a_scaling_and_nothing_else() {
    let paused = |d: &mut DeploymentSizes, replicas: u32| (d.paused, d.replicas) = (true, replicas);
    let half = |d: &mut DeploymentSizes| (d.new, d.old) = (Some(set(2, 2)), vec![set(1, 8)]);
    check(|d| (paused(d, 20), half(d)).1, "v1 18");
    check(|d| (paused(d, 8), half(d)).1, "v1 6");
    // No new one yet: a change that came on top of an unfinished release is held.
    check(|d| (paused(d, 12), d.old = vec![set(1, 8), set(2, 2)]).1, "v1 10");
}

#[test]
fn what_a_set_was_sized_for_is_kept_current() {
    // Two of ten are two of nine as well, yet the set has to say so.
    check(
        |d| {
            (d.replicas, d.target) = (9, 2);
            (d.new, d.old) = (Some(set(2, 2)), vec![set(1, 7).sized_for(9)]);
        },
        "v2 2",
    );
    check(
        |d| {
            (d.replicas, d.target) = (9, 2);
            d.new = Some(set(2, 2).sized_for(9));
            d.old = vec![set(1, 7).sized_for(9)];
        },
        "rest",
    );
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// From any sizes, with new Pods that never come up.
    #[test]
    fn stable_pods_stand_in_for_a_revision_that_is_held_back(
        (from, to) in (1..30u32, 2..30u32),
        (new, old) in (1..30u32, 0..30u32),
        (surge, unavailable) in (0..5u32, 0..5u32),
    ) {
        let bounds = Bounds::of(Int(surge), Int(unavailable), to);
        let mut deployment = DeploymentSizes {
            replicas: to,
            target: 1,
            approved: Some(1),
            bounds,
            paused: false,
            held_back: true,
            new: Some(set(2, new).available(0).sized_for(from)),
            old: vec![set(1, old).sized_for(from)],
            stable: Some("v1".to_owned()),
        };
        let least = to - bounds.unavailable;
        for _ in 0..100 {
            let (name, size, sized_for) = match next(&deployment) {
                Next::Write(ReplicaSetWrite::Size { name, size }) => (name, size, to),
                Next::Write(ReplicaSetWrite::Unsaturate { name }) => (name, to, to + 1),
                _ => break,
            };
            if name == "v1" {
                prop_assert!(size >= least.min(deployment.old[0].size), "{deployment:#?}");
                deployment.old[0] = set(1, size).sized_for(sized_for);
            } else {
                deployment.new = Some(set(2, size).available(0).sized_for(sized_for));
            }
        }
        prop_assert_eq!(next(&deployment), Next::Rest, "{:#?}", deployment);
        let sizes = (deployment.new.map_or(0, |set| set.size), deployment.old[0].size);
        prop_assert_eq!(sizes, (1, least.max(to - 1)));
    }
}
