//! Service discovery: what it has to see before a Pod counts.

use engine::front::statefulset_rollout::ConditionKind;
use engine::history::ReleaseHistory;
use engine::reason::Reason;
use engine::world::{Discovery, Listing};

use super::fixture::{ago, check, names, world};

#[test]
fn a_pod_counts_only_when_every_existing_service_lists_it() {
    let fixture = world().percent(25).budget(1).updated(3).passing(&[0, 1, 2]);
    let decision = check(&fixture, "InProgress WaitingForPods: -");
    names(&decision.status.reason, &["web-3", "not registered in service web"]);
    check(&world().percent(25).budget(1).updated(3).passing(&[0, 1, 2, 3]), "Done Completed: -");
}

#[test]
fn a_pod_that_discovery_does_not_see_uses_up_the_budget() {
    let fixture = world().budget(2).updated(3).passing(&[0, 1, 2]);
    check(&fixture, "InProgress Evicting: evict 2");
    check(&world().budget(1).updated(3).passing(&[0, 1, 2]), "InProgress WaitingForPods: -");
}

#[test]
fn a_service_that_does_not_exist_gates_nothing_and_that_is_said_until_the_spec_changes() {
    let missing = Listing::Missing { similar: vec!["web-shop".into()] };
    let fixture = world().percent(25).budget(1).updated(3).listed(missing);
    let status = check(&fixture, "Done Completed: -").status;
    assert_eq!(status.discovery_ready, None);
    let said = status.condition(ConditionKind::NotGated).unwrap();
    assert_eq!(said.reason, Reason::ServiceNotFound);
    names(&said.message, &["service web ", "web-shop"]);

    let idle = fixture.again().with(|world| world.discovery = Discovery::Unread);
    assert_eq!(idle.decide().status.condition(ConditionKind::NotGated), Some(said));
    let edited = idle.with(|world| world.rollout.generation += 1);
    assert_eq!(edited.decide().status.condition(ConditionKind::NotGated), None);
}

fn unmatched() -> Listing {
    Listing::Unmatched { example: "\"web\" at 203.0.113.9".into() }
}

#[test]
fn a_service_that_lists_no_pod_stops_even_the_eviction_of_an_unready_pod() {
    let fixture = world().listed(unmatched()).with(|world| world.pods[0].ready_since = None);
    let decision = check(&fixture, "InProgress ServiceUnmatched: -");
    names(&decision.status.reason, &["service web", "203.0.113.9", "pod-uid"]);
}

#[test]
fn new_pods_alone_do_not_prove_that_a_service_cannot_list_them() {
    let fixture = world().updated(0).updated(1).updated(2).updated(3).listed(unmatched());
    check(&fixture, "InProgress WaitingForPods: -");
}

#[test]
fn a_rollback_does_not_wait_for_a_service_that_lists_no_pod() {
    let fixture = world().budget(1).updated(3).listed(unmatched()).with(|world| {
        let stable = world.workload.as_ref().unwrap().update_revision.clone();
        world.status.history = ReleaseHistory { finished: vec![stable], attempted: "bad".into() };
    });
    let status = check(&fixture, "InProgress Evicting: evict 2").status;
    assert_eq!(status.condition(ConditionKind::NotGated).unwrap().reason, Reason::ServiceUnmatched);
}

#[test]
fn a_service_that_was_seen_in_this_rollout_and_vanishes_holds_it() {
    let seen = world().percent(50).budget(1).updated(3).passing(&[0, 1, 2, 3]).again();
    let fixture = seen.listed(Listing::Missing { similar: Vec::new() });
    let decision = fixture.decide();
    assert_eq!(decision.action, None, "{}", decision.status.reason);
    names(&decision.status.reason, &["web", "service"]);
}

#[test]
fn discovery_that_cannot_be_reached_moves_no_further_pod_and_says_so() {
    let fixture = world().budget(2).with(|world| {
        world.rollout.services = vec!["web".into()];
        world.discovery =
            Discovery::Unreachable { since: ago(20), message: "connection refused".into() };
    });
    let decision = check(&fixture, "InProgress DiscoveryUnreachable: -");
    names(&decision.status.reason, &["service discovery", "connection refused"]);
}

#[test]
fn done_is_not_said_while_discovery_cannot_be_reached() {
    let fixture = world().percent(25).budget(2).updated(3).with(|world| {
        world.rollout.services = vec!["web".into()];
        world.discovery =
            Discovery::Unreachable { since: ago(20), message: "connection refused".into() };
    });
    check(&fixture, "InProgress DiscoveryUnreachable: -");
}

#[test]
fn discovery_that_is_not_configured_gates_nothing_and_a_condition_says_so() {
    let fixture = world().percent(25).budget(1).updated(3).with(|world| {
        world.rollout.services = vec!["web".into()];
        world.rollout.channel = Some("#releases".into());
        world.discovery = Discovery::NotConfigured;
    });
    let decision = check(&fixture, "Done Completed: -");
    let conditions = &decision.status.conditions;
    let condition = conditions.iter().find(|c| c.kind == ConditionKind::NotGated).unwrap();
    names(&condition.message, &["services web", "#releases"]);
}

#[test]
fn the_wait_for_the_first_reading_blocks_nothing_and_keeps_the_recorded_health() {
    let read = world().budget(1).updated(3).passing(&[0, 1, 2]);
    let before = read.decide().status;
    let restarted = read.again().with(|world| world.discovery = Discovery::Unread);
    let after = check(&restarted, "InProgress WaitingForDiscovery: -").status;
    assert!(after.conditions.iter().any(|it| it.kind == ConditionKind::Blocked && !it.holds));
    assert_eq!((after.pods, after.discovery_ready), (before.pods, Some(3)));
}

#[test]
fn a_reading_that_is_too_old_stops_even_the_eviction_of_an_unready_pod() {
    for (max_age, expect) in
        [(1, "InProgress Evicting: evict 0"), (0, "InProgress DiscoveryUnreachable: -")]
    {
        let fixture = world().percent(25).passing(&[1, 2, 3]).with(|world| {
            world.pods[0].ready_since = None;
            world.settings.discovery_max_age = Some(jiff::SignedDuration::from_secs(max_age));
        });
        check(&fixture, expect);
    }
}
