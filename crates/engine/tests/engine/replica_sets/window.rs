//! Single looks at a Deployment under the MinReadySeconds strategy.

use engine::mover::replica_sets::{Bounds, DeploymentSizes, ReplicaSet, ReplicaSetWrite};
use engine::mover::window::{Window, WindowWrite, with_surge};
use engine::quantity::IntOrPercent::{Int, Percent};

use super::fixture::{Described, set};

/// A batch of half the Pods, with `available` new ones, after the Deployment controller has used `open`.
fn half(replicas: u32, (surge, unavailable): (u32, u32), open: u32, available: u32) -> Window {
    let set = |name: &str, size, available| ReplicaSet {
        name: name.to_owned(),
        size,
        available,
        sized_for: replicas,
        ..ReplicaSet::default()
    };
    let sizes = DeploymentSizes {
        replicas,
        target: replicas / 2,
        approved: Some(replicas / 2),
        bounds: Bounds { surge, unavailable },
        paused: false,
        held_back: false,
        new: Some(set("new", open + surge, available)),
        old: vec![set("stable", replicas - open, replicas - open)],
        stable: Some("stable".to_owned()),
    };
    Window { open, stopped: false, sizes }
}

#[test]
fn the_window_stays_the_users_max_unavailable_ahead_of_the_available_pods() {
    for (window, expect) in [
        (half(20, (5, 2), 0, 0), Some(Percent(10))),
        (half(20, (5, 2), 2, 0), None),
        (half(20, (5, 2), 2, 3), Some(Percent(25))),
        (half(20, (5, 2), 9, 14), Some(Percent(50))),
        (half(20, (5, 2), 9, 1), None),
        (half(20, (5, 0), 0, 0), None),
        (half(20, (0, 1), 1, 0), None),
        (half(20, (0, 1), 15, 15), Some(Percent(50))),
        (half(1000, (0, 7), 1, 0), Some(Int(7))),
    ] {
        assert_eq!(window.next(), expect.map(WindowWrite::MaxUnavailable), "{window:?}");
    }
}

#[test]
fn a_pause_narrows_the_window_to_the_pods_that_have_moved() {
    let mut window = Window { open: 8, ..half(20, (5, 2), 3, 8) };
    window.sizes.paused = true;
    assert_eq!(window.next(), Some(WindowWrite::MaxUnavailable(Percent(15))));
}

#[test]
fn stable_pods_are_added_before_surplus_ones_are_removed() {
    let mut window = Window { open: 10, ..half(20, (1, 2), 16, 17) };
    assert_eq!(window.next(), Some(scale("stable", 7)));
    window.sizes.old[0].size = 7;
    assert_eq!(window.next(), Some(scale("new", 14)));
    window.sizes.new.as_mut().unwrap().size = 14;
    assert_eq!(window.next(), None, "the added Pods are not available yet");
}

fn scale(name: &str, size: u32) -> WindowWrite {
    WindowWrite::Scale(ReplicaSetWrite::Size { name: name.to_owned(), size })
}

#[test]
fn superseded_pods_go_before_the_window_widens_over_stable_ones() {
    let mut window = half(10, (3, 0), 0, 3);
    window.sizes.old = vec![ReplicaSet { name: "stable".to_owned(), ..set(1, 2) }, set(2, 8)];
    assert_eq!(window.next(), Some(scale("v2", 5)));
    window.sizes.old[1] = set(2, 8).available(7);
    assert_eq!(window.next(), Some(scale("v2", 7)), "the unavailable one first");
    window.sizes.old[1] = set(2, 5);
    assert_eq!(window.next(), Some(WindowWrite::MaxUnavailable(Percent(30))));
    // The Deployment controller takes broken stable Pods first, which is right.
    window.sizes.old[1] = set(2, 8);
    window.sizes.old[0].available = 0;
    assert_eq!(window.next(), Some(scale("v2", 7)));
}

#[test]
fn without_a_surge_a_pause_keeps_the_only_pod_stable() {
    let mut window = half(1, (0, 1), 1, 0);
    assert_eq!(with_surge(0, window.sizes.bounds, 1), 0);
    assert_eq!(window.next(), Some(WindowWrite::Pause(true)));
    window.stopped = true;
    let mark = ReplicaSetWrite::Unsaturate { name: "new".to_owned() };
    assert_eq!(window.next(), Some(WindowWrite::Scale(mark)));
    window.sizes.new.as_mut().unwrap().sized_for = 2;
    assert_eq!(window.next(), Some(scale("stable", 1)));
    (window.sizes.new, window.sizes.old[0].size) = (None, 1);
    assert_eq!(window.next(), None);
    (window.sizes.target, window.sizes.approved) = (1, Some(1));
    assert_eq!(window.next(), Some(WindowWrite::Pause(false)));
}

#[test]
fn a_paused_deployment_is_resumed_only_within_its_window_and_outside_a_pause() {
    let mut window = Window { open: 15, stopped: true, ..half(20, (5, 2), 0, 0) };
    assert_eq!(window.next(), Some(WindowWrite::MaxUnavailable(Percent(10))));
    window.open = 0;
    assert_eq!(window.next(), Some(WindowWrite::Pause(false)));
    window.sizes.paused = true;
    assert_eq!(window.next(), None);
}
