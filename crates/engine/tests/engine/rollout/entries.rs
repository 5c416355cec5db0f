//! Several entries of `trafficRoutings`: the worst one counts.

use engine::front::rollout::ConditionKind::TrafficDiverged;
use engine::front::rollout::{Action, Reason, World, decide};
use engine::traffic::{Network, Routing, Split, Targets, TrafficProblem};

use super::fixture::*;
use super::traffic::{message, network, roll_back, shared};

/// At 5%, with a second Service that is like the first but for `change`.
pub(super) fn with_second(change: impl FnOnce(&mut Network)) -> World {
    let mut world = shared(1, 5);
    let (first, mut second) = (network(&mut world).clone(), network(&mut world).clone());
    change(&mut second);
    world.network = Some(Network::of_entries(vec![first, second]));
    let entries = &mut world.rollout.traffic.as_mut().expect("a routed spec").entries;
    entries.push(Targets { service: "admin".to_owned(), ..entries[0].clone() });
    world.status.traffic.as_mut().expect("a routed status").entries.clone_from(entries);
    world
}

fn next_routing(world: &World) -> Routing {
    decide(world, now()).status.traffic.expect("a routed status").routing
}

#[test]
fn the_largest_share_is_shown_and_the_entry_that_is_off_is_named() {
    for (split, updated, least) in [(None, 5, 0), (Some(Split::share(40)), 40, 5)] {
        let world = with_second(|it| (it.found.split, it.in_sync) = (split, false));
        let decision = decide(&world, now());
        assert_eq!(decision.status.share.unwrap().updated, updated);
        let said = message(&decision.status, TrafficDiverged);
        let both = format!("get {updated}% of the requests by one entry and {least}% by another");
        assert!(said.contains(&both) && said.contains("admin"), "{said}");
        assert!(matches!(decision.action, Some(Action::Route(entries, _)) if entries.len() == 2));
    }
}

#[test]
fn an_entry_that_fails_hides_no_share() {
    let world = with_second(|it| (it.stable_pods, it.found) = Default::default());
    let share = decide(&world, now()).status.share.unwrap();
    assert_eq!((share.updated, share.stable, share.failing), (5, 0, 100));
}

#[test]
fn no_service_is_left_without_pods() {
    assert_eq!(next_routing(&with_second(|it| it.canary_pods.clear())).split, Some(Split::CLOSED));
    let only_new_pods = with_second(|it| it.stable_pods.retain(|label, _| label != "v1"));
    assert_eq!(next_routing(&only_new_pods).pin, None);
}

#[test]
fn a_deleted_workload_loses_its_pin_with_its_last_pod() {
    let mut world = shared(1, 5);
    world.workload = None;
    assert_eq!(next_routing(&world).pin.as_deref(), Some("v1"));
    let seen = network(&mut world);
    (seen.stable_pods, seen.canary_pods) = Default::default();
    for second in 0..30 {
        world.status = decide(&world, now() + jiff::SignedDuration::from_secs(second)).status;
        network(&mut world).found = world.status.traffic.clone().unwrap_or_default().routing;
    }
    assert_eq!(network(&mut world).found, Routing::default());
}

#[test]
fn a_deleted_service_does_not_unpin_the_others() {
    let world = with_second(|it| (it.stable_pods, it.found.pin) = Default::default());
    assert_eq!(next_routing(&world).pin.as_deref(), Some("v1"));
}

#[test]
fn without_a_status_the_routing_is_found_in_any_entry() {
    let mut world = with_second(|_| {});
    let recorded = world.status.traffic.take().unwrap().routing;
    let mut entries = network(&mut world).entries.clone();
    entries[0].found = Routing::default();
    world.network = Some(Network::of_entries(entries));
    assert_eq!(next_routing(&world), recorded);
}

#[test]
fn a_refused_canary_service_does_not_remove_one_that_gets_requests() {
    let mut world = with_second(|it| {
        (it.found.canary, it.in_sync) = (None, false);
        it.problem = Some(TrafficProblem { reason: Reason::CannotRoute, message: "quota".into() });
    });
    roll_back(&mut world);
    world.status = decide(&world, now()).status;
    let routing = next_routing(&world);
    assert!(routing.split.is_none() && routing.canary.is_some(), "{routing:?}");
    network(&mut world).entries[0].found.split = None;
    assert_eq!(next_routing(&world).canary, None);
}
