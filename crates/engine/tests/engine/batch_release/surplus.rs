//! Pods that no batch asked for go back to the stable revision.

use engine::front::batch_release::{ConditionKind, Decision, ExtraStatus};
use engine::world::PodManagement;

use super::fixture::{
    Fixture, advanced_daemons, clones, daemons, deployment, noon, on_delete, partition, percent,
    set, sized, unordered,
};
use super::said::{check, names};

fn began_with(fixture: Fixture, replicas: u32) -> Fixture {
    fixture.status(|it| it.baseline.as_mut().expect("a baseline").replicas = replicas)
}

fn running(fixture: Fixture, revision: &str, ordinals: &[u32]) -> Fixture {
    ordinals.iter().fold(fixture, |it, n| it.change(*n, |pod| pod.revision = revision.into()))
}

#[track_caller]
fn reports(decision: &Decision, words: &[&str]) {
    names(&decision.status.condition(ConditionKind::Surplus).expect("a surplus").message, words);
}

/// Ten Pods at a batch of two, six of them updated, the partition already raised.
fn grown() -> Fixture {
    set(10).strategy(partition(8)).updated(&[4, 5, 6, 7, 8, 9])
}

#[test]
fn the_last_pod_stays_stable_until_the_batch_of_all_pods() {
    let published =
        deployment(1).mechanism(|it| it.extra_status = Some(ExtraStatus { ready: 0, expected: 0 }));
    for one in [set(1), on_delete(1), clones(1), published] {
        check(&began_with(one.clone(), 10), "1 Verifying: -");
        let verified = began_with(one.clone(), 10).status(|it| it.verified_batch = Some(0));
        check(&verified, "1 Ready: -");
        check(&verified.at(1), "2 Ready: -");
        assert!(began_with(one.clone(), 10).at(2).decide().action.is_some());
        assert!(one.decide().action.is_some(), "a single Pod from the start is updated at once");
    }
}

#[test]
fn ready_pods_go_back_within_the_budget() {
    check(&grown().strategy(partition(4)), "1 Ready: strategy partition 8");
    check(&grown(), "1 Ready: evict 7");
    check(&grown().budget(3), "1 Ready: evict 7 6 5");
    let blocked = check(&grown().budget(0), "1 Ready: -");
    reports(&blocked, &["4 Pods more", "cannot revert yet", "PodDisruptionBudget"]);
    assert!(blocked.wake.is_some());
}

#[test]
fn the_next_pod_waits_for_the_one_that_went_back() {
    check(&running(grown(), "v1", &[7]).unready(7), "1 Ready: -");
}

#[test]
fn pods_that_are_not_ready_go_back_at_once() {
    check(&grown().starting(5).broken(6), "1 Ready: evict 6 5");
}

#[test]
fn a_pause_reverts_nothing() {
    let decision = grown().release(|it| it.paused = true).decide();
    assert_eq!(decision.action, None);
    reports(&decision, &["resumed"]);
}

#[test]
fn a_jump_back_keeps_the_pods_that_were_approved() {
    let second = grown().strategy(partition(4)).at(1).again();
    assert_eq!(second.world.status.baseline.map(|it| it.approved), Some(percent(60)));
    reports(&check(&second.at(0), "1 Ready: -"), &["approved earlier"]);
}

#[test]
fn a_release_that_another_operator_began_keeps_its_pods() {
    check(&grown().status(|it| it.baseline = None), "1 Ready: -");
}

#[test]
fn a_stable_revision_that_the_workload_forgot_is_restored_before_any_eviction() {
    let all = set(3).strategy(partition(2)).updated(&[0, 1, 2]);
    let all = all.workload(|it| it.current_revision = "v2".into());
    check(&all, "1 Ready: label 1=surplus");
    let labelled = running(all.clone(), "surplus", &[1]);
    reports(&check(&labelled, "1 Ready: restore web-v1"), &["2 Pods more"]);
    check(&labelled.clone().with(|it| it.outcome.acted_at = Some(noon())), "1 Ready: -");
    check(&labelled.workload(|it| it.current_revision = "v1".into()), "1 Ready: evict 1");
    let pruned = all.with(|it| it.revisions.retain(|name| name != "web-v1"));
    reports(&check(&pruned, "1 Ready: -"), &["revision history"]);
}

#[test]
fn a_deployment_gets_a_stable_pod_before_its_new_replica_set_shrinks() {
    let sizes = |new, sized_for, stable| {
        deployment(5).updated(&[0, 1, 2, 3, 4]).mechanism(|it| {
            it.new = Some(sized("web-v2", 2, new, sized_for));
            it.old = vec![sized("web-v1", 1, stable, 5)];
        })
    };
    check(&sizes(5, 5, 0), "1 Upgrading: unsaturate web-v2");
    check(&sizes(5, 6, 0), "1 Upgrading: size web-v1 1");
    check(&sizes(5, 6, 1), "1 Upgrading: size web-v2 3");
}

#[test]
fn superseded_pods_go_back() {
    for fixture in [set(5), clones(5)] {
        let fixture = running(fixture.strategy(partition(4)).updated(&[4]), "bad", &[2, 3]);
        reports(&check(&fixture, "1 Ready: evict 3"), &["2 Pods on a superseded revision"]);
        check(&fixture.unready(2).unready(3), "1 Ready: evict 3 2");
    }
}

#[test]
fn superseded_pods_that_cannot_go_back_are_updated_first() {
    for fixture in [on_delete(5), daemons(5), advanced_daemons(5)] {
        let decision = check(&running(fixture, "bad", &[1, 2]), "1 Upgrading: evict 2");
        reports(&decision, &["not reverted"]);
    }
}

#[test]
fn no_pod_goes_back_to_a_revision_that_may_not_be_the_stable_one() {
    let first = set(5).strategy(partition(4)).updated(&[4]).status(|it| it.baseline = None);
    check(&running(first.clone(), "v1.5", &[0, 1, 2, 3]), "1 Ready: -");
    let mixed = running(first, "v1.5", &[2, 3]);
    check(&mixed, "1 Ready: evict 3");
    check(&mixed.saved(Some(partition(2))), "1 Ready: -");
}

#[test]
fn a_canary_that_blocks_an_ordered_set_is_evicted_only_if_it_comes_back_old() {
    let blocked = |fixture: Fixture| {
        fixture.workload(|it| it.management = PodManagement::OrderedReady).starting(1).gone(2)
    };
    check(&blocked(set(3)), "1 Verifying: evict 1");
    assert_eq!(blocked(unordered(3)).at(2).strategy(partition(0)).decide().action, None);
}
