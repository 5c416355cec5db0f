//! Single looks at a blue-green Deployment.

use engine::mover::replica_sets::ReplicaSetWrite;
use engine::mover::surge::{Opening, Surge, SurgeWrite};
use engine::quantity::IntOrPercent::{self, Int, Percent};

use super::fixture::{Described, set};

/// Ten old Pods, and the five new ones of a step of 50 %.
fn half() -> Surge {
    Surge {
        replicas: 10,
        target: Some(5),
        step: Percent(50),
        approved: 5,
        opening: Opening { max_surge: Percent(50), open: true },
        new: Some(set(9, 5)),
        old: vec![set(1, 10)],
        stable: Some("v1".to_owned()),
        unraised: Vec::new(),
    }
}

fn closed(surge: &mut Surge) {
    (surge.opening, surge.new) = (Opening { max_surge: Int(1), open: false }, None);
}

fn at(surge: &mut Surge, step: IntOrPercent) {
    let pods = step.of(surge.replicas);
    (surge.step, surge.target, surge.approved) = (step, Some(pods), surge.approved.max(pods));
}

fn say(write: Option<SurgeWrite>) -> String {
    match write {
        Some(SurgeWrite::Open(Opening { max_surge, open: true })) => format!("open {max_surge}"),
        Some(SurgeWrite::Open(Opening { max_surge, .. })) => format!("close {max_surge}"),
        Some(SurgeWrite::Raise(name)) => format!("raise {name}"),
        Some(SurgeWrite::Scale(ReplicaSetWrite::Size { name, size })) => format!("{name} {size}"),
        Some(other) => format!("{other:?}"),
        None => "rest".to_owned(),
    }
}

/// The next write, and that of a paused release.
#[track_caller]
fn check(changes: &[fn(&mut Surge)], next: &str, frozen: &str) {
    let mut surge = half();
    changes.iter().for_each(|change| change(&mut surge));
    assert_eq!([say(surge.next()), say(surge.freeze())], [next, frozen], "{surge:#?}");
}

#[test]
fn the_first_new_pod_waits_until_the_stable_set_counts_by_the_raised_value() {
    check(&[closed, |it| it.unraised = vec!["v1".to_owned()]], "raise v1", "rest");
    check(&[closed, |it| it.old = vec![set(1, 10).unseen()]], "rest", "rest");
    check(&[closed], "open 50%", "rest");
    check(&[closed, |it| at(it, Int(0))], "rest", "rest");
}

#[test]
fn the_surge_grows_with_the_steps_and_a_jump_back_keeps_its_pods() {
    check(&[], "rest", "rest");
    check(&[|it| at(it, Percent(100))], "open 100%", "rest");
    check(&[|it| at(it, Int(7))], "open 7", "rest");
    check(&[|it| at(it, Int(1))], "rest", "rest");
    check(&[|it| at(it, Int(1)), |it| it.opening.open = false], "open 50%", "rest");
    check(&[|it| (it.step, it.target, it.approved) = (Int(2), Some(2), 2)], "open 2", "rest");
}

#[test]
fn another_template_closes_the_deployment_and_keeps_the_surge() {
    check(&[|it| it.target = None], "close 50%", "close 50%");
    check(&[|it| (it.target, it.opening.open) = (None, false)], "rest", "rest");
}

#[test]
fn after_a_scaling_old_pods_come_before_surplus_new_ones_go() {
    let surplus = |it: &mut Surge| it.new = Some(set(9, 8));
    check(&[surplus, |it| it.old = vec![set(1, 7)]], "v1 10", "v1 10");
    check(&[surplus, |it| it.old = vec![set(1, 10).available(2)]], "rest", "rest");
    check(&[surplus, |it| it.old = vec![set(1, 10).available(3)]], "v9 7", "v9 7");
    check(&[surplus], "v9 5", "v9 5");
    check(&[surplus, |it| it.stable = None], "rest", "rest");
}

#[test]
fn superseded_pods_go_first_unless_the_stable_ones_are_too_few() {
    check(&[closed, |it| it.old.push(set(2, 5))], "v2 0", "rest");
    check(&[closed, |it| it.old = vec![set(1, 6), set(2, 4)]], "open 50%", "rest");
}
