//! `sluice.dev/max-unavailable`: how many Pods may be down.

use engine::front::statefulset_rollout::plan::plan;
use engine::history::ReleaseHistory;
use engine::quantity::IntOrPercent::{self, Int, Percent};
use engine::world::PodManagement;

use super::fixture::{Fixture, check, names, noon, world};

fn limit(most: IntOrPercent) -> Fixture {
    world().replicas(10).with(|world| world.rules.max_unavailable = Some(most))
}

#[test]
fn it_sets_the_pace_without_a_budget() {
    check(&limit(Int(3)), "InProgress Evicting: evict 9 8 7");
    check(&limit(Percent(25)), "InProgress Evicting: evict 9 8");
    check(&limit(Percent(1)), "InProgress Evicting: evict 9");
    check(&limit(Int(3)).held(10), "InProgress Evicting: open 7");
}

#[test]
fn beside_a_budget_the_smaller_counts() {
    check(&limit(Int(3)).budget(2), "InProgress Evicting: evict 9 8");
    check(&limit(Int(2)).budget(5), "InProgress Evicting: evict 9 8");
    let plan = plan(&limit(Int(2)).budget(5).build(), false, noon()).expect("a plan");
    assert_eq!((plan.at_once, plan.now), (2, 2));
    names(&plan.pace, &["web-pdb", "sluice.dev/max-unavailable (2)", "2 at a time"]);
}

#[test]
fn every_pod_that_is_down_counts() {
    check(&limit(Int(3)).starting(9).gone(0), "InProgress Evicting: evict 8");
    check(&limit(Int(3)).accepted(9).terminating(1).gone(0), "InProgress WaitingForPods: -");
    check(&limit(Int(3)).unready(0).unready(1), "InProgress Evicting: evict 1 0 9");
    check(&limit(Int(3)).held(10).unready(0), "InProgress Evicting: open 8");
}

#[test]
fn old_pods_that_use_it_up_are_named_with_the_way_out() {
    let decision = check(&limit(Int(1)).held(10).unready(0), "InProgress MaxUnavailableReached: -");
    names(&decision.status.reason, &["web-0", "raise", "sluice.dev/max-unavailable"]);
}

#[test]
fn a_rollback_drops_the_partition_to_reach_the_pod_that_uses_it_up() {
    let history = ReleaseHistory { finished: vec!["v2".into()], attempted: "v1".into() };
    let back = limit(Int(1))
        .held(10)
        .pending(8)
        .with_set(|set| set.current_revision = "v2".into())
        .with(|world| world.status.history = history);
    assert_eq!(super::fixture::deed(&back.decide()), "strategy OnDelete");
}

#[test]
fn ordered_ready_stays_one_at_a_time() {
    let ordered = limit(Int(3)).with_set(|set| set.management = PodManagement::OrderedReady);
    names(&check(&ordered, "InProgress Evicting: evict 9").status.reason, &["OrderedReady"]);
}

#[test]
fn only_a_rollout_without_any_limit_is_told_how_to_go_faster() {
    let advice =
        "to go faster, create one or give the rollout the annotation sluice.dev/max-unavailable";
    names(&world().starting(3).decide().status.reason, &[advice]);
    names(&plan(&world().build(), false, noon()).expect("a plan").pace, &[advice]);
    assert!(!limit(Int(1)).starting(9).decide().status.reason.contains("faster"));
}
