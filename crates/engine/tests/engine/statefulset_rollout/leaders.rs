//! `sluice.dev/update-last`: leaders go last, one at a time, when all others are ready.

use super::fixture::{Fixture, ago, check, names, seconds, uid, world};

fn led() -> Fixture {
    world().budget(4).leaders(&[3])
}

#[test]
fn the_leader_goes_last_and_alone() {
    check(&led(), "InProgress Evicting: evict 2 1 0");
    check(&led().updated(0).updated(1).updated(2), "InProgress Evicting: evict 3");
}

#[test]
fn the_leader_waits_for_all_others_and_says_how_to_lift_that() {
    let decision = check(&led().updated(0).updated(1).starting(2), "InProgress WaitingForPods: -");
    names(&decision.status.reason, &["web-3", "role=primary", "web-2", "sluice.dev/update-last"]);
}

#[test]
fn where_all_pods_lead_they_go_one_at_a_time() {
    let all = led().leaders(&[0, 1, 2, 3]);
    check(&all, "InProgress Evicting: evict 3");
    check(&all.clone().accepted(3), "InProgress WaitingForPods: -");
    check(&all.updated(3), "InProgress Evicting: evict 2");
}

#[test]
fn a_leader_waits_for_another_that_is_not_available_yet() {
    let two = led().leaders(&[2, 3]).updated(0).updated(1);
    let two = two.with_set(|set| set.min_ready = seconds(30));
    let fresh = two.known(2, |pod| pod.ready_since = Some(ago(5)));
    let decision = check(&fresh, "InProgress WaitingForPods: -");
    names(&decision.status.reason, &["Pod web-3 matches", "Pod web-2 is ready, but"]);
}

#[test]
fn a_percentage_takes_a_leader_only_when_no_other_pod_is_left() {
    check(&led().percent(25), "InProgress Evicting: evict 2");
    let two = led().leaders(&[2, 3]).percent(75);
    check(&two, "InProgress Evicting: evict 1 0");
    check(&two.updated(0).updated(1), "InProgress Evicting: evict 3");
}

#[test]
fn a_pod_that_lost_the_lead_to_an_updated_one_is_like_any_other() {
    check(&world().budget(4).updated(0).leaders(&[0]), "InProgress Evicting: evict 3 2 1");
}

#[test]
fn an_announced_pod_that_took_the_lead_is_not_evicted_again() {
    let announced = |seconds| {
        led().with(|world| {
            world.status.evicting = vec![uid(3, "v1")];
            world.status.last_eviction = Some(ago(seconds));
        })
    };
    check(&announced(5), "InProgress WaitingForPods: -");
    check(&announced(31), "InProgress Evicting: evict 2 1 0");
}

#[test]
fn a_leader_that_is_down_goes_first() {
    check(&led().pending(3).budget(1), "InProgress Evicting: evict 3");
}

#[test]
fn leaders_go_after_all_domains() {
    let fixture = world().budget(4).zones().leaders(&[0]);
    check(&fixture, "InProgress Evicting: evict 3");
    check(&fixture.clone().updated(3), "InProgress Evicting: evict 1");
    let last = check(&fixture.updated(3).updated(1).updated(2), "InProgress Evicting: evict 0");
    assert_eq!(last.status.domains.current, None);
}
