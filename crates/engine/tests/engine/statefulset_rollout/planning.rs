//! What `plan` promises is what decisions then do.

use engine::front::statefulset_rollout::plan::{plan, return_to};
use engine::history::ReleaseHistory;
use engine::reason::Reason;
use engine::world::PodManagement;

use super::fixture::{Fixture, moved, names, noon, world};

fn order(fixture: &Fixture, fresh: bool) -> Vec<String> {
    let plan = plan(&fixture.build(), fresh, noon()).expect("a plan");
    plan.order.into_iter().map(|pod| pod.name).collect()
}

#[test]
fn a_plan_names_the_pods_in_the_order_in_which_they_go() {
    let fixture = world().percent(75).budget(1).pending(0);
    assert_eq!(order(&fixture, false), ["web-0", "web-3", "web-2"]);
    assert_eq!(moved(&fixture.decide())[0], 0);
}

#[test]
fn a_template_that_is_not_applied_yet_moves_every_pod() {
    let fixture = world().budget(1).updated(3);
    assert_eq!(order(&fixture, true).len(), 4);
    assert_eq!(order(&fixture, false), ["web-2", "web-1", "web-0"]);
}

#[test]
fn a_plan_says_what_paces_and_what_guards_it() {
    let plan_of = |fixture: &Fixture| plan(&fixture.build(), false, noon()).expect("a plan");
    let free = plan_of(&world().budget(2));
    assert_eq!((free.at_once, free.now), (2, 2));
    names(&free.pace, &["web-pdb", "2 at a time"]);
    names(&free.guard, &["OnDelete", "leaked"]);
    let ordered =
        plan_of(&world().budget(2).with_set(|set| set.management = PodManagement::OrderedReady));
    assert_eq!(ordered.at_once, 1);
    let blocked = plan_of(&world().budget(0));
    assert_eq!(blocked.now, 0);
    assert!(blocked.hold.is_some());
    names(&plan_of(&world().held(4)).guard, &["partition"]);
}

/// v1 is stable, and v2 has broken the three Pods of zone b.
fn stuck() -> Fixture {
    let history = ReleaseHistory { finished: vec!["v1".into()], attempted: "v2".into() };
    let fixture = world().replicas(9).percent(75).budget(3).zones();
    let fixture = [1, 4, 7].into_iter().fold(fixture, |it, pod| it.broken(pod, "CrashLoopBackOff"));
    fixture.with(|world| world.status.history = history)
}

#[test]
fn pods_that_a_fix_replaces_first_do_not_hold_it() {
    let fix = plan(&stuck().build(), true, noon()).expect("a plan");
    assert_eq!((fix.now, fix.hold, fix.percent.get()), (3, None, 75));
    let unlabelled = plan(&stuck().budget(4).unlabelled(0).build(), true, noon()).expect("a plan");
    assert_eq!(unlabelled.hold.map(|it| it.reason()), Some(Reason::DomainLabelMissing));
}

#[test]
fn a_return_to_the_stable_revision_moves_only_the_pods_that_left_it() {
    let mut world = stuck().with(|world| world.rollout.desired_hash = "hash-v1".into()).build();
    return_to(&mut world, "v1");
    let back = plan(&world, false, noon()).expect("a plan");
    let names: Vec<&str> = back.order.iter().map(|pod| pod.name.as_str()).collect();
    assert_eq!(names, ["web-7", "web-4", "web-1"]);
    assert_eq!((back.now, back.hold, back.target, back.percent.get()), (3, None, 9, 100));
}
