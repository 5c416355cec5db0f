//! A Node's trouble is not the version's, and a drain gets its turn.

use engine::front::statefulset_rollout::{ConditionKind, Phase};
use engine::world::{NodeState, Refusal};

use super::fixture::{Fixture, ago, ahead, check, names, uid, world};

impl Fixture {
    fn dead_node(self, ordinal: u32) -> Self {
        self.unready(ordinal).known(ordinal, |pod| pod.node_state = NodeState::Unreachable)
    }

    fn without_node(self, ordinal: u32) -> Self {
        self.broken(ordinal, "Unschedulable")
            .known(ordinal, |pod| (pod.node, pod.node_state) = (None, NodeState::NoneFits))
    }

    fn cordoned(self, ordinal: u32) -> Self {
        self.known(ordinal, |pod| pod.node_state = NodeState::Cordoned)
            .with(|world| world.placement.draining = Some(format!("n{ordinal}")))
    }

    fn past_deadline(self) -> Self {
        self.again().with(|world| world.status.last_progress = Some(ago(9000)))
    }
}

#[test]
fn a_step_is_filled_from_pods_that_can_come_back() {
    let dead = world().percent(25).budget(2).dead_node(3);
    check(&dead, "InProgress Evicting: evict 2");
    check(&dead.clone().terminating(3), "InProgress Evicting: evict 2");
    check(&dead.clone().held(4), "InProgress Evicting: open 2");
    check(&dead.updated(2), "Done Completed: -");
}

#[test]
fn a_stranded_canary_gets_a_stand_in_only_if_the_step_has_no_other_pod() {
    let canary = world().percent(25).budget(2).without_node(3);
    check(&canary, "InProgress Evicting: evict 2");
    check(&canary.clone().pod(3, |pod| pod.created = ago(5)), "InProgress NodeUnavailable: -");
    check(&canary.clone().phase(Phase::Done), "Done Completed: -");
    check(&canary.clone().budget(4).without_node(2), "InProgress NodeUnavailable: -");
    check(&canary.percent(50).updated(2), "Done Completed: -");
}

#[test]
fn stranded_pods_that_use_up_the_pace_block_without_a_deadline() {
    for (fixture, way_out) in [
        (world(), "sluice.dev/max-unavailable"),
        (world().budget(1), "PodDisruptionBudget"),
        (world().at_most(3).zones(), "sluice.dev/update-by"),
    ] {
        let fixture = fixture.updated(3).dead_node(2).terminating(2).past_deadline();
        let status = check(&fixture, "InProgress NodeUnavailable: -").status;
        names(&status.reason, &["web-2", "Node n2 is unreachable", way_out]);
    }
}

#[test]
fn a_dead_node_does_not_excuse_a_broken_version() {
    let fixture = world().budget(3).dead_node(0).broken(3, "ImagePullBackOff").past_deadline();
    check(&fixture, "Failed ProgressDeadlineExceeded: -");
}

#[test]
fn a_release_ends_without_a_tolerated_pod_and_updates_it_when_it_is_back() {
    let rest = world().updated(3).updated(2).updated(1);
    let status = check(&rest.clone().budget(2).dead_node(0), "Done Completed: -").status;
    names(&status.reason, &["3 of 4", "web-0"]);
    assert!(status.condition(ConditionKind::PodsStranded).is_some());
    assert_eq!(status.history.stable(), Some("v2"));
    check(&rest.clone().budget(1).dead_node(0), "InProgress NodeUnavailable: -");
    check(&rest.with(|world| world.status = status), "InProgress Evicting: evict 0");
}

#[test]
fn a_rollback_uses_the_room_beside_a_stranded_pod() {
    let back = world().going_back();
    check(&back.clone().budget(3).without_node(3), "InProgress Evicting: evict 2 1");
    check(&back.clone().budget(2).dead_node(0), "InProgress Evicting: evict 0 3");
    check(&back.without_node(3).past_deadline(), "InProgress NodeUnavailable: -");
}

#[test]
fn leaks_make_no_revision_stable() {
    let leaked = (0..4).fold(world().percent(25).again(), Fixture::leaked);
    let history = |fixture: &Fixture| check(fixture, "Done Completed: -").status.history.finished;
    assert_eq!(history(&leaked), ["v1"]);
    assert_eq!(history(&leaked.again().percent(100)), ["v2", "v1"]);
}

#[test]
fn a_cordoned_nodes_pod_goes_first_or_else_its_drain_gets_a_head_start() {
    let just_ready = world().updated(3).known(3, |pod| pod.ready_since = Some(ago(1))).cordoned(0);
    check(&just_ready.clone().budget(1), "InProgress Evicting: evict 0");
    let by_ordinal = just_ready.held(3).budget(1);
    assert_eq!(check(&by_ordinal, "InProgress WaitingForPods: -").wake, Some(ahead(7)));
    check(&by_ordinal.clone().budget(2), "InProgress Evicting: open 2");
    check(
        &by_ordinal.known(3, |pod| pod.ready_since = Some(ago(8))),
        "InProgress Evicting: open 2",
    );
}

#[test]
fn a_refusal_stays_in_the_status_while_the_eviction_is_tried_again() {
    let refused = |refusal: Refusal, times| {
        world().with(|world| {
            for nth in (1..=times).rev() {
                world.outcome.note_refusal(&uid(3, "v1"), &refusal, ago(10 * nth));
            }
        })
    };
    let denied = refused(Refusal::Policy("zone-b is down".into()), 9);
    let status = check(&denied, "InProgress EvictionRefused: evict 3").status;
    names(&status.reason, &["zone-b is down", "since 2026-03-01T11:58:30Z"]);
    let restarted = world().with(|world| world.status = status);
    check(&restarted, "InProgress EvictionRefused: evict 3");
    check(&refused(Refusal::Failed("etcd".into()), 4), "InProgress Evicting: evict 3");
    check(&refused(Refusal::Failed("etcd".into()), 5), "InProgress EvictionRefused: evict 3");
}

#[test]
fn cordoned_nodes_come_last_once_a_pod_has_found_no_other() {
    check(&world().budget(2).without_node(3).cordoned(2), "InProgress Evicting: evict 1");
}

#[test]
fn a_dead_node_under_another_workload_of_the_budget_is_named() {
    let other = world().replicas(8).budget(1).dead_node(7).build();
    let shared = world().with(|world| {
        world.budgets = other.budgets;
        world.placement.lost_under_budget = vec![other.pods[7].clone()];
    });
    names(&check(&shared, "InProgress NodeUnavailable: -").status.reason, &["Node n7"]);
}
