use engine::front::batch_release::ConditionKind;
use engine::reason::Reason;

use super::fixture::{Fixture, ago, daemons, deployment, partition, pod, set, sized};
use super::said::{check, names};

fn scaled(fixture: Fixture, replicas: u32) -> Fixture {
    fixture.workload(|workload| workload.replicas = replicas)
}

#[test]
fn a_scaling_keeps_the_share_of_the_batch() {
    let first = set(5).strategy(partition(4)).updated(&[4]);
    // Nothing has been made of the new ordinals yet: the partition goes up before.
    check(&scaled(first.clone(), 10), "1 Upgrading: strategy partition 9");
    let mut made = scaled(first, 10).strategy(partition(9));
    made.world.pods.extend((5..9).map(|number| pod(number, "v1")));
    made.world.pods.push(pod(9, "v2"));
    check(&made, "1 Ready: -");
}

#[test]
fn pods_that_the_controller_created_first_are_counted_and_put_below_the_partition() {
    let mut made = scaled(set(5).strategy(partition(4)).updated(&[4]), 10);
    made.world.pods.extend((5..8).map(|number| pod(number, "v2")));
    let decision = check(&made, "1 Upgrading: strategy partition 10");
    let surplus = decision.status.condition(ConditionKind::Surplus).expect("surplus");
    names(&surplus.message, &["2 Pods more than the 2 of batch 1"]);
    let mut all = scaled(set(5).strategy(partition(4)).updated(&[4]), 10);
    all.world.pods.extend((5..10).map(|number| pod(number, "v2")));
    let decision = check(&all, "1 Ready: strategy partition 8");
    assert!(decision.status.condition(ConditionKind::Surplus).is_some());
}

#[test]
fn scaled_in_the_share_is_kept_too() {
    let second = set(10).at(1).strategy(partition(4)).updated(&[9, 8, 7, 6, 5, 4]);
    let mut fewer = scaled(second, 5);
    fewer.world.pods.retain(|pod| pod.ordinal < 5);
    check(&fewer, "2 Upgrading: open 2");
}

#[test]
fn more_nodes_are_more_of_each_batch() {
    check(&daemons(5).updated(&[0]), "1 Ready: -");
    let mut more = scaled(daemons(5).updated(&[0]), 10);
    more.world.pods.extend((5..10).map(|number| pod(number, "v2")));
    let decision = check(&more, "1 Ready: -");
    assert!(decision.status.condition(ConditionKind::Surplus).is_some());
}

/// Five Pods at the batch of 60%, scaled to ten. The controller has created the new ones updated.
fn doubled() -> Fixture {
    let mut made = scaled(set(5).at(1).updated(&[4]), 10).strategy(partition(9));
    made.world.pods.extend((5..10).map(|number| pod(number, "v2")));
    made
}

#[test]
fn a_failing_revision_keeps_one_of_the_pods_that_scaling_gave_it() {
    let failing = (4..10).fold(doubled(), Fixture::broken);
    let decision = check(&failing, "2 Verifying: evict 8 7 6 5 4");
    let surplus = decision.status.condition(ConditionKind::Surplus).expect("surplus");
    names(&surplus.message, &["5 Pods more than the 1", "do not come up", "reverting"]);
    let unscaled = failing.status(|it| it.observed_replicas = Some(10));
    check(&unscaled, "2 Verifying: -");
}

#[test]
fn pods_that_are_only_starting_stay_until_the_deadline() {
    let since = |seconds| {
        (4..10).fold(doubled(), |it, number| {
            it.starting(number).change(number, |pod| pod.unready_since = Some(ago(seconds)))
        })
    };
    check(&since(599), "2 Verifying: -");
    check(&since(600), "2 Verifying: evict 8 7 6 5 4");
}

#[test]
fn a_ready_batch_forgets_the_scaling() {
    assert!(doubled().broken(9).again().world.status.scaled);
    assert!(!doubled().again().world.status.scaled);
}

#[test]
fn the_last_pod_is_not_given_to_a_revision_whose_failing_pods_were_scaled_away() {
    let failing = set(3).at(2).strategy(partition(0)).broken(2).again();
    let one = scaled(failing, 1).gone(1).gone(2);
    check(&one, "3 Upgrading: strategy partition 1");
    let held = check(&one.strategy(partition(1)), "3 Upgrading: -");
    let reason = held.status.condition(ConditionKind::Progressing).map(|it| it.reason);
    assert_eq!(reason, Some(Reason::TooFewReplicas));
}

#[test]
fn a_deployment_without_pods_gets_the_replica_set_of_its_template() {
    let empty = deployment(0).with(|it| it.status.update_revision = "v1.5".into());
    check(&empty, "1 Upgrading: -");
    check(&empty.mechanism(|it| it.old.push(sized("web-v1.5", 2, 0, 0))), "1 Upgrading: create 0");
}
