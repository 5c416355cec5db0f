//! `sluice.dev/update-by`: one domain at a time. Pods 0, 3 and 6 are in zone a, 1, 4 and 7 in b, the rest in c.

use engine::front::statefulset_rollout::Rollback;
use engine::front::statefulset_rollout::plan::plan;
use engine::history::ReleaseHistory;
use engine::inputs::{DomainRecord, NodeAccess};
use engine::world::{Pod, PodManagement};

use super::fixture::{Fixture, ago, check, moved, names, noon, ready_pod, uid, world};

fn zoned() -> Fixture {
    world().replicas(9).budget(4).zones()
}

/// Zone a is done, and the status has announced the eviction of Pod 7 in b.
fn in_b() -> Fixture {
    let fixture = zoned().updated(0).updated(3).updated(6).budget(1);
    check(&fixture, "InProgress Evicting: evict 7");
    fixture.again().budget(4).with(|world| world.status.evicting.clear())
}

fn moves_to(node: u32) -> impl FnOnce(&mut Pod) {
    move |pod| pod.node = Some(format!("n{node}"))
}

fn rolling_back(fixture: Fixture) -> Fixture {
    let history = ReleaseHistory { finished: vec!["v2".into()], attempted: "v1".into() };
    fixture.with(|world| world.status.history = history)
}

fn domain(fixture: &Fixture) -> Option<String> {
    fixture.decide().status.domains.current
}

#[test]
fn domains_go_by_name_and_a_group_ends_with_its_domain() {
    let first = check(&zoned(), "InProgress Evicting: evict 6 3 0");
    assert_eq!(first.status.domains.current.as_deref(), Some("a"));
    check(&zoned().budget(2), "InProgress Evicting: evict 6 3");
    check(&zoned().updated(0).updated(3).updated(6), "InProgress Evicting: evict 7 4 1");
    let ordered = zoned().with_set(|set| set.management = PodManagement::OrderedReady);
    check(&ordered, "InProgress Evicting: evict 6");
}

#[test]
fn the_next_domain_waits_for_the_last_replacement_without_being_blocked() {
    let ending = zoned().again().updated(0).updated(3).starting(6);
    let decision = check(&ending, "InProgress WaitingForPods: -");
    names(&decision.status.reason, &["zone=b waits for a Pod of a", "web-6", "update-by"]);
    assert_eq!(domain(&ending).as_deref(), Some("a"));
}

#[test]
fn a_pod_that_is_down_in_the_same_domain_holds_nothing() {
    check(&in_b().gone(7), "InProgress Evicting: evict 4 1");
    check(&in_b().terminating(4).starting(7), "InProgress Evicting: evict 1");
}

#[test]
fn a_pod_that_is_down_in_another_domain_holds_the_ready_ones_and_is_named() {
    let fixture = in_b().updated(7);
    for (down, pod, zone) in [
        (fixture.clone().gone(2), "web-2", "of c"),
        (fixture.clone().terminating(3), "web-3", "of a"),
        (fixture.clone().unready(3), "web-3", "of a"),
        (fixture.gone(2).budget(1), "web-2", "of c"),
    ] {
        let decision = check(&down, "InProgress OtherDomainDown: -");
        names(&decision.status.reason, &["zone=b", pod, zone, "remove", "sluice.dev/update-by"]);
    }
}

#[test]
fn a_replacement_counts_for_the_domain_where_its_predecessor_ran_until_it_is_ready() {
    // From b into the finished a.
    check(&in_b().starting(7).pod(7, moves_to(0)), "InProgress Evicting: evict 4 1");
    // From c into b.
    let lost = in_b().updated(7).starting(2).pod(2, moves_to(1));
    names(&check(&lost, "InProgress OtherDomainDown: -").status.reason, &["of c"]);
    // Once ready, it belongs where it is.
    let settled = in_b().updated(7).pod(7, moves_to(0)).budget(0).again().budget(4);
    check(&settled.gone(7), "InProgress OtherDomainDown: -");
}

#[test]
fn a_pod_whose_domain_was_never_recorded_counts_for_another() {
    for unknown in [zoned().gone(3), zoned().starting(3)] {
        let decision = check(&unknown, "InProgress WaitingForPods: -");
        names(&decision.status.reason, &["web-3", "not known"]);
    }
    let relabelled = in_b().gone(7).with(|world| world.rules.update_by = Some("rack".into()));
    check(&relabelled, "InProgress WaitingForPods: -");
}

#[test]
fn old_pods_that_are_down_go_first_in_any_domain() {
    check(&in_b().updated(7).pending(2).pending(4), "InProgress Evicting: evict 4 2");
    check(&in_b().updated(7).pending(4), "InProgress Evicting: evict 4 1");
    let unlabelled = zoned().pending(2).pod(0, |pod| pod.node = None);
    check(&unlabelled, "InProgress Evicting: evict 2");
}

#[test]
fn a_percentage_may_end_within_a_domain() {
    check(&in_b().updated(7).percent(50), "InProgress Evicting: evict 4");
    let reached = in_b().updated(7).updated(4).percent(50);
    check(&reached, "Done Completed: -");
    assert_eq!(domain(&reached).as_deref(), Some("b"));
    check(&reached.again().percent(100), "InProgress Evicting: evict 1");
}

#[test]
fn a_begun_domain_is_finished_first_but_a_new_revision_starts_again() {
    let left_behind = in_b().updated(7).known(0, |pod| *pod = ready_pod(0, "v1"));
    check(&left_behind, "InProgress Evicting: evict 4 1");
    let newer = in_b().updated(7).with_set(|set| set.update_revision = "v3".into());
    assert_eq!(moved(&newer.decide()), [6, 3, 0]);
}

#[test]
fn a_rollback_starts_with_the_domain_that_was_updated_last() {
    check(&rolling_back(zoned()), "InProgress Evicting: evict 8 5 2");
    let record = DomainRecord {
        label: "zone".into(),
        last: Some("b".into()),
        revision: "v1".into(),
        ..DomainRecord::default()
    };
    let back = rolling_back(zoned()).with(|world| world.status.domains = record);
    check(&back, "InProgress Evicting: evict 7 4 1");
    check(&back.pending(0).pending(8), "InProgress Evicting: evict 8 0");
}

#[test]
fn an_outage_in_another_domain_fails_a_rollout_at_the_deadline_but_not_a_rollback() {
    let late = in_b().updated(7).gone(2).again().with(|world| {
        (world.status.last_progress, world.status.stopped_since) = (Some(ago(601)), None);
    });
    let failed = check(&late, "Failed ProgressDeadlineExceeded: -");
    names(&failed.status.reason, &["web-2", "sluice.dev/update-by"]);
    let back = rolling_back(late);
    check(&back, "InProgress OtherDomainDown: -");
    check(
        &back.again().with(|world| world.rules.update_by = None),
        "InProgress Evicting: evict 8 5 4",
    );
}

#[test]
fn an_announced_pod_of_another_domain_may_be_gone_already() {
    let doubt = |ago_seconds| {
        zoned().with(|world| {
            world.status.evicting = vec![uid(2, "v1")];
            world.status.last_eviction = Some(ago(ago_seconds));
        })
    };
    names(&check(&doubt(5), "InProgress WaitingForPods: -").status.reason, &["web-2"]);
    check(&doubt(31), "InProgress Evicting: evict 6 3 0");
}

#[test]
fn a_pod_without_the_label_blocks_and_the_deadline_stands_still() {
    let unlabelled = |nodes| zoned().with(|world| world.placement.nodes = nodes).unlabelled(5);
    let missing = unlabelled(NodeAccess::Known);
    let decision = check(&missing, "InProgress DomainLabelMissing: -");
    names(&decision.status.reason, &["shop/web-5", "Node n5", "zone", "add the label", "remove"]);
    let late = missing.with(|world| world.status.last_progress = Some(ago(6000)));
    check(&late, "InProgress DomainLabelMissing: -");
    check(&unlabelled(NodeAccess::Loading), "InProgress WaitingForNodes: -");
    let decision = check(&unlabelled(NodeAccess::Forbidden), "InProgress NodesForbidden: -");
    names(&decision.status.reason, &["list and watch nodes", "sluice.dev/update-by"]);
    // The Pods' own labels need no Node.
    let labelled = zoned().with(|world| world.placement.nodes = NodeAccess::Forbidden);
    check(&labelled, "InProgress Evicting: evict 6 3 0");
}

#[test]
fn a_restart_that_has_not_read_the_nodes_yet_forgets_no_pod_that_is_down() {
    let loading = (0..9).fold(in_b().gone(7), Fixture::unlabelled);
    let record =
        loading.with(|it| it.placement.nodes = NodeAccess::Loading).decide().status.domains;
    assert_eq!(record.current.as_deref(), Some("b"));
    assert_eq!(record.ordinals, [("b".into(), [7].into())].into());
}

#[test]
fn a_partition_blocks_the_annotation_but_not_a_rollback() {
    let held = zoned().held(9);
    let decision = check(&held, "InProgress CannotChoosePods: -");
    names(&decision.status.reason, &["shop/web", "sluice.dev/update-by", "versionLeak"]);
    check(&zoned().held(7), "InProgress CannotChoosePods: strategy partition 9");
    assert!(plan(&held.build(), false, noon()).is_some_and(|it| it.now == 0 && it.hold.is_some()));
    check(&rolling_back(held.clone()), "InProgress Evicting: open 5");
    let undo = Rollback { revision: "v2".into(), generation: 2, is_current: true };
    check(&held.with(|world| world.rollout.rollback = Some(undo)), "InProgress Evicting: open 5");
}

#[test]
fn a_rollback_without_the_label_goes_one_pod_at_a_time() {
    let back = rolling_back(zoned().unlabelled(5));
    assert_eq!(moved(&back.decide()).len(), 1);
    let decision = check(&back.starting(8), "InProgress WaitingForPods: -");
    names(&decision.status.reason, &["web-8", "sluice.dev/update-by"]);
}

#[test]
fn an_invalid_annotation_blocks_and_a_rollback_goes_one_at_a_time() {
    let invalid = world().budget(3).with(|world| world.rules.invalid = Some("it is empty".into()));
    let decision = check(&invalid, "InProgress InvalidAnnotation: -");
    names(&decision.status.reason, &["shop/web", "it is empty", "remove"]);
    check(&rolling_back(invalid), "InProgress Evicting: evict 3");
}

#[test]
fn a_large_set_records_one_domain_and_the_pods_that_are_down() {
    let large = world().replicas(3000).budget(10).zones().again().terminating(1);
    let ordinals = large.decide().status.domains.ordinals;
    let sizes: Vec<_> = ordinals.iter().map(|(zone, pods)| (zone.as_str(), pods.len())).collect();
    assert_eq!(sizes, [("a", 1000), ("b", 1)]);
}

#[test]
fn a_finished_rollout_keeps_only_the_last_domain() {
    let done = (0..9).fold(in_b(), Fixture::updated).again();
    for fixture in [done.clone(), done.terminating(1)] {
        let record = fixture.decide().status.domains;
        assert_eq!((record.current, record.last), (None, Some("b".into())));
        assert!(record.ordinals.is_empty());
    }
}

#[test]
fn a_plan_has_the_domain_of_each_pod_and_the_leader_last() {
    let plan = plan(&zoned().leaders(&[3]).build(), true, noon()).expect("a plan");
    let order = plan.order.iter().map(|pod| {
        let leader = if pod.leader { "*" } else { "" };
        format!("{}{}{leader}", pod.domain.as_deref().unwrap_or("?"), &pod.name[4..])
    });
    assert_eq!(order.collect::<Vec<_>>().join(" "), "a6 a0 b7 b4 b1 c8 c5 c2 a3*");
    assert_eq!(plan.now, 2);
}
