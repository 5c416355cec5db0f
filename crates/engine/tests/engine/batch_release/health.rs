//! Restarted Pods count only once they have stayed ready.

use engine::front::batch_release::ConditionKind;
use engine::world::{Pod, Restart};
use jiff::SignedDuration;

use super::deployment::grown;
use super::fixture::{
    Fixture, advanced_daemons, advanced_set, ago, ahead, clones, daemons, on_delete, partition,
    pods, set, sized,
};
use super::said::{check, names};

fn ready_for(seconds: i64) -> impl FnOnce(&mut Pod) {
    move |pod| {
        pod.restart = Some(Restart { at: ago(seconds + 10), count: 3, ..Restart::default() });
        pod.ready_since = Some(ago(seconds));
    }
}

/// Every kind at its first batch, with one canary that is back from a restart.
fn canaries(seconds: i64) -> Vec<Fixture> {
    let partitioned = [set(5), clones(5), advanced_set(5), advanced_daemons(5)]
        .map(|it| it.strategy(partition(4)));
    let by_pod = partitioned.into_iter().chain([on_delete(5), daemons(5)]);
    let by_pod = by_pod.map(|it| it.updated(&[4]).change(4, ready_for(seconds)));
    by_pod.chain([grown(5, 1, 4).change(0, ready_for(seconds))]).collect()
}

#[test]
fn a_batch_is_ready_when_its_restarted_pod_has_stayed_ready() {
    for canary in canaries(59) {
        let decision = check(&canary, "1 Verifying: -");
        assert_eq!(decision.wake, Some(ahead(1)));
        assert!(!decision.status.condition(ConditionKind::Progressing).unwrap().holds);
        names(&decision.status.message, &["Pod web-", "60 s", "roll back"]);
    }
    for canary in canaries(60) {
        check(&canary, "1 Ready: -");
        check(
            &canary.workload(|it| it.min_ready = SignedDuration::from_secs(61)),
            "1 Verifying: -",
        );
    }
}

#[test]
fn a_raised_partition_takes_effect_after_the_probation() {
    for canary in canaries(3) {
        check(&canary.at(1), "2 Upgrading: -");
    }
    for canary in canaries(60) {
        assert!(canary.at(1).decide().action.is_some());
    }
}

#[test]
fn a_removed_partition_waits_too_but_a_deletion_does_not() {
    for canary in canaries(3) {
        let ending =
            canary.release(|it| it.batch_partition = None).body(|it| it.in_progressing = false);
        check(&ending, "Finalizing: -");
        assert_eq!(
            ending.release(|it| it.deleted = true).decide().action.unwrap().name(),
            "release"
        );
    }
}

#[test]
fn an_open_partition_is_closed_when_pods_begin_to_crash() {
    let open = set(5).at(2).strategy(partition(0)).updated(&[4]);
    check(&open.change(4, ready_for(3)), "3 Upgrading: strategy partition 4");
}

#[test]
fn restarted_and_unready_pods_share_the_failure_threshold() {
    let batch = set(5).at(1).strategy(partition(2)).updated(&[4, 3, 2]);
    let one = batch.release(|it| it.failure_threshold = Some(pods(1))).change(4, ready_for(3));
    check(&one, "2 Ready: -");
    check(&one.clone().change(3, ready_for(3)), "2 Verifying: -");
    check(&one.unready(3), "2 Verifying: -");
}

#[test]
fn a_restart_counts_even_if_the_ready_condition_missed_it_but_not_on_an_old_pod() {
    let batch = set(5).strategy(partition(4)).updated(&[4]);
    let restart =
        |pod: &mut Pod| pod.restart = Some(Restart { at: ago(1), count: 1, ..Restart::default() });
    check(&batch.clone().change(4, restart), "1 Verifying: -");
    check(&batch.change(0, restart), "1 Ready: -");
}

#[test]
fn a_deployment_with_a_crashing_canary_loses_superseded_pods_but_no_healthy_ones() {
    let crashing = |new, old| grown(5, new, old).at(2).change(0, ready_for(3));
    let superseded = crashing(1, 3).mechanism(|it| {
        it.old.push(sized("web-between", 2, 1, 5));
        it.old[1].available = 0;
    });
    check(&superseded, "3 Upgrading: size web-between 0");
    check(&crashing(2, 4), "3 Upgrading: -");
}
