//! An old Pod that turns unready may recover, so it is not free to take.

use engine::quantity::IntOrPercent;
use engine::world::PodManagement;

use super::fixture::{Fixture, ago, ahead, check, names, trouble, world};

impl Fixture {
    /// `sluice.dev/max-unavailable`.
    pub(crate) fn at_most(self, pods: u32) -> Self {
        self.with(|world| world.rules.max_unavailable = Some(IntOrPercent::Int(pods)))
    }

    /// The template v2 is the stable one, and the Pods at v1 go back to it.
    pub(crate) fn going_back(self) -> Self {
        self.with(|world| {
            world.status.history.finished = vec!["v2".into()];
            world.status.history.attempted = "v1".into();
        })
    }

    fn failing_probes(self, ordinals: impl IntoIterator<Item = u32>, seconds: i64) -> Self {
        ordinals.into_iter().fold(self, |fixture, ordinal| {
            fixture.unready(ordinal).known(ordinal, |pod| {
                (pod.unready_since, pod.was_ready) = (Some(ago(seconds)), true);
            })
        })
    }
}

fn six() -> Fixture {
    world().replicas(6)
}

#[test]
fn three_seconds_of_failed_probes_cost_no_pod() {
    for fixture in [six(), six().at_most(1).zones().leaders(&[0]), six().held(6)] {
        let decision = check(&fixture.failing_probes(0..6, 3), "InProgress WaitingForPods: -");
        names(&decision.status.reason, &["may recover", "30 s"]);
        assert_eq!(decision.wake, Some(ahead(27)));
    }
}

#[test]
fn no_ready_pod_goes_in_the_place_of_one_that_may_recover() {
    check(&six().failing_probes([1], 3), "InProgress WaitingForPods: -");
    check(&six().at_most(2).failing_probes([1], 3), "InProgress Evicting: evict 5");
}

#[test]
fn the_fix_of_an_outage_starts_with_one_pod_and_then_keeps_the_pace() {
    let down = six().at_most(2).failing_probes(0..6, 30);
    check(&down, "InProgress Evicting: evict 5");
    check(&down.clone().starting(5), "InProgress WaitingForPods: -");
    check(&down.clone().updated(5), "InProgress Evicting: evict 4 3");
    check(&down.updated(5).starting(4), "InProgress Evicting: evict 3");
}

#[test]
fn unready_pods_go_zone_by_zone_and_the_leader_last() {
    let down = six().at_most(6).zones().failing_probes(0..6, 30);
    check(&down, "InProgress Evicting: evict 3 0");
    check(&down.clone().leaders(&[0]), "InProgress Evicting: evict 3");
    check(&down.again().starting(3).updated(0), "InProgress WaitingForPods: -");
    let leader = six().leaders(&[0]).failing_probes([0], 30);
    let decision = check(&leader, "InProgress MaxUnavailableReached: -");
    names(&decision.status.reason, &["web-0", "sluice.dev/update-last"]);
}

#[test]
fn a_rollback_takes_crashing_pods_at_once_and_flapping_ones_at_its_pace() {
    let flapping = six().going_back().failing_probes(3..6, 3);
    check(&flapping, "InProgress Evicting: evict 5");
    let crashing = (3..6).fold(flapping, |it, ordinal| {
        it.known(ordinal, |pod| pod.trouble = Some(trouble("CrashLoopBackOff")))
    });
    check(&crashing, "InProgress Evicting: evict 5 4 3");
}

#[test]
fn under_ordered_ready_the_fix_starts_with_the_lowest_pod() {
    let ordered = world().with_set(|set| set.management = PodManagement::OrderedReady);
    let down = ordered.failing_probes(0..4, 30);
    check(&down.clone().failing_probes([0], 28), "InProgress WaitingForPods: -");
    check(&down, "InProgress Evicting: evict 0");
    check(&down.gone(1).gone(2).gone(3), "InProgress Evicting: evict 0");
}
