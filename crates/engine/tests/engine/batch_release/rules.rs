//! The Rollout's annotations: a limit, one zone at a time, leaders last. Pod 0 is in zone a, 1 in b, 2 in c, and
//! so on.

use engine::front::batch_release::{Change, ConditionKind};
use engine::history::ReleaseHistory;
use engine::reason::Reason;
use engine::world::Strategy;

use super::fixture::{
    Fixture, advanced_set, ahead, clones, daemons, deployment, on_delete, partition, pods, set,
    trouble,
};
use super::said::{check, names};

fn limit(fixture: Fixture, most: u32) -> Fixture {
    fixture.with(|world| world.rules.max_unavailable = Some(pods(most)))
}

/// At the last batch, with room for four.
fn zoned(fixture: Fixture) -> Fixture {
    fixture.at(2).max_unavailable(pods(4)).with(|world| world.rules.update_by = Some("zone".into()))
}

/// The Rollout ends the release; `immediate` if it is being deleted.
fn ending(fixture: Fixture, immediate: bool) -> Fixture {
    fixture.release(|it| (it.batch_partition, it.immediate) = (None, immediate))
}

fn aborted(fixture: Fixture) -> Fixture {
    ending(fixture, false).workload(|it| it.update_revision = "v1".into())
}

#[track_caller]
fn held(fixture: &Fixture, expect: &str, reason: Reason, words: &[&str]) {
    let status = check(fixture, expect).status;
    let condition = status.condition(ConditionKind::Progressing).expect("the condition");
    assert_eq!(
        (condition.reason, condition.holds),
        (reason, !reason.blocks()),
        "{}",
        status.message
    );
    names(&status.message, words);
}

#[test]
fn with_a_limit_sluice_sets_the_pace_under_a_partition() {
    check(&set(10).at(2), "3 Upgrading: open 0");
    let limited = limit(set(10).at(2), 3);
    check(&limited, "3 Upgrading: open 7");
    check(&limited.clone().strategy(partition(7)), "3 Upgrading: evict 9 8 7");
    check(&limited.clone().unready(0), "3 Upgrading: open 8");
    check(&limited.budget(2), "3 Upgrading: open 8");
    check(&limit(on_delete(10).at(2), 3).starting(9), "3 Upgrading: evict 8 7");
}

#[test]
fn other_kinds_keep_their_own_limit() {
    check(&limit(daemons(10).at(2), 3), "3 Upgrading: evict 9");
    check(&limit(advanced_set(10).at(2), 3), "3 Upgrading: open 0");
}

#[test]
fn a_step_may_end_within_a_domain() {
    let first = zoned(on_delete(9)).at(0);
    let status = check(&first, "1 Upgrading: evict 6 3").status;
    assert_eq!(status.domains.current.as_deref(), Some("a"));
    let ready = first.again().updated(&[6, 3]);
    assert_eq!(check(&ready, "1 Ready: -").status.domains.current.as_deref(), Some("a"));
    check(&ready.at(1), "2 Upgrading: evict 0");
}

#[test]
fn where_a_pod_ran_is_written_at_once_and_only_when_it_changes() {
    let strict = zoned(on_delete(9)).at(0).release(|it| it.failure_threshold = Some(pods(0)));
    let begun = strict.again().starting(6).starting(3).again();
    let change = |fixture: &Fixture| fixture.decide().status.change(&begun.world.status);
    let back = begun.clone().updated(&[6]);
    assert_eq!(change(&back), Change::Numbers);
    assert_eq!(change(&back.change(6, |pod| pod.node = Some("n1".into()))), Change::State);
}

#[test]
fn a_daemon_sets_new_pod_counts_for_its_node() {
    let fixture = zoned(daemons(9));
    check(&fixture, "3 Upgrading: evict 6 3 0");
    check(&fixture.clone().starting(6), "3 Upgrading: evict 3 0");
    let lost = fixture.clone().starting(4);
    held(&lost, "3 Upgrading: -", Reason::OtherDomainDown, &["web-4", "of b", "update-by"]);
    held(&fixture.clone().gone(6), "3 Upgrading: -", Reason::WaitingForPods, &["not known"]);
    // One of these two has lost its Node, and the other is missed.
    let going = |pod: &mut engine::world::Pod| pod.deletion = Some(ahead(30));
    let shrunk = fixture.change(0, going).change(1, going).workload(|it| it.replicas = 8);
    check(&shrunk, "3 Upgrading: -");
}

#[test]
fn a_replacement_with_a_generated_name_may_come_from_any_domain() {
    let fixture = zoned(clones(9)).strategy(Strategy::OnDelete).starting(6);
    held(&fixture, "3 Upgrading: -", Reason::WaitingForPods, &["web-6", "not known"]);
    // A probe that fails is part of most starts.
    let probed = fixture.clone().change(6, |pod| pod.warning = Some(Box::new(trouble())));
    held(&probed, "3 Upgrading: -", Reason::WaitingForPods, &["web-6"]);
    held(&fixture.broken(6), "3 Upgrading: -", Reason::OtherDomainDown, &["web-6"]);
}

#[test]
fn an_abort_starts_with_the_last_domain_and_with_what_is_down() {
    for fixture in [zoned(on_delete(9)), zoned(daemons(9))] {
        let half = fixture.updated(&[0, 3, 6]).again().updated(&[7, 4, 2]);
        check(&aborted(half.clone()), "Finalizing: evict 7 4");
        check(&aborted(half.broken(0)), "Finalizing: evict 0");
    }
}

#[test]
fn an_undo_of_a_finished_release_goes_through_the_names_backwards() {
    let history =
        ReleaseHistory { finished: vec!["v1".into(), "v2".into()], attempted: "v1".into() };
    check(&zoned(on_delete(9)).with(|it| it.history = history), "3 Upgrading: evict 8 5 2");
}

#[test]
fn a_daemon_set_is_finished_in_order_unless_its_rollout_is_deleted() {
    check(&ending(zoned(daemons(9)), false), "Finalizing: evict 6 3 0");
    check(&ending(zoned(daemons(9)), true), "Finalizing: release to partition 0");
}

#[test]
fn where_sluice_cannot_choose_a_release_blocks_but_can_end() {
    let reason = Reason::CannotChoosePods;
    held(&zoned(set(9)), "3 Upgrading: -", reason, &["shop/web", "update-by", "OnDelete"]);
    held(&zoned(deployment(9)), "3 Upgrading: -", reason, &["shop/web", "update-by", "remove"]);
    check(&zoned(set(9)).strategy(partition(0)), "3 Upgrading: strategy partition 9");
    check(&aborted(zoned(set(9)).updated(&[8])), "Finalizing: release to partition 0");
    check(&ending(zoned(set(9)), true), "Finalizing: release to partition 0");
    let history = ReleaseHistory { finished: vec!["v2".into()], attempted: "v1".into() };
    check(&zoned(set(9)).with(|it| it.history = history), "3 Upgrading: open 0");
}

#[test]
fn an_invalid_annotation_blocks_all_but_a_rollback_and_a_deletion() {
    let invalid = on_delete(4).budget(3).with(|it| it.rules.invalid = Some("it is empty".into()));
    held(&invalid, "1 Upgrading: -", Reason::InvalidAnnotation, &["it is empty"]);
    held(&ending(invalid.clone(), false), "Finalizing: -", Reason::InvalidAnnotation, &[]);
    check(&ending(invalid.clone(), true), "Finalizing: evict 3");
    check(&aborted(invalid.updated(&[2, 3])), "Finalizing: evict 3");
}
