//! What the checks remember: failures, the stable Pods, and when rejected versions ran.

use engine::front::statefulset_rollout::notice::notices_between;
use engine::front::statefulset_rollout::{Phase, Status, VersionLeak};
use engine::reason::Reason;

use super::checks::{changed, check, failed, reached, stands, with};
use super::fixture::seconds;
use super::model::Cluster;
use crate::looks::{Metrics, is_history};

fn release(cluster: &mut Cluster, template: &str, named: bool, metrics: Metrics, seconds: u32) {
    cluster.task.annotate(named);
    cluster.template(template);
    with(cluster, metrics, seconds);
}

fn restore(cluster: &mut Cluster) {
    cluster.status = Status::default();
    cluster.change(|it| it.progress_deadline += seconds(1));
    with(cluster, Metrics::Good, 3);
}

#[test]
fn no_history_shows_a_version_that_was_rolled_back() {
    for (named, restored, rests) in
        [(false, false, 20), (true, true, 20), (true, false, 90), (false, true, 90)]
    {
        let mut cluster = failed();
        let (first, mut bad) = (check(&cluster), Vec::new());
        for _ in 0..4 {
            bad.push(cluster.kubernetes.now);
            release(&mut cluster, "a", named, Metrics::Bad, rests);
            if restored {
                restore(&mut cluster);
            }
            let calm = cluster.kubernetes.now - seconds(5);
            release(&mut cluster, "b", true, Metrics::Bad, 20);
            let check = check(&cluster);
            assert!(bad.iter().all(|at| !is_history(&check, *at)), "{check:#?}");
            let is_kept = (check.watch.started_at, &check.baseline)
                == (first.watch.started_at, &first.baseline);
            assert_eq!(
                (is_kept, is_history(&check, calm)),
                (rests == 20, rests == 90),
                "{check:#?}"
            );
        }
    }
}

#[test]
fn a_superseded_version_is_left_out_until_its_last_pod_is_gone() {
    let mut cluster = failed();
    cluster.percent(100);
    release(&mut cluster, "c", true, Metrics::Unreachable, 100);
    assert_eq!(check(&cluster).baseline.map(|it| it.pods.len()), Some(4));
    let bad = cluster.kubernetes.now;
    with(&mut cluster, Metrics::Good, 80);
    let good = cluster.kubernetes.now - seconds(5);
    release(&mut cluster, "d", true, Metrics::Good, 10);
    assert_eq!([bad, good].map(|at| is_history(&check(&cluster), at)), [false, true]);
}

#[test]
fn no_history_shows_a_version_that_was_undone_with_or_without_checks() {
    for (named, percent, back) in
        [(true, 100, "a"), (true, 100, "like-a"), (false, 100, "a"), (false, 25, "a")]
    {
        let mut cluster = changed(VersionLeak::Report, percent);
        release(&mut cluster, "b", named, Metrics::Good, 100);
        let bad = cluster.kubernetes.now;
        release(&mut cluster, back, false, Metrics::Good, 100);
        let good = cluster.kubernetes.now - seconds(5);
        release(&mut cluster, "c", true, Metrics::Good, 10);
        let check = check(&cluster);
        assert_eq!([bad, good].map(|at| is_history(&check, at)), [false, true], "{check:#?}");
    }
}

#[test]
fn a_failure_outlasts_the_loss_of_both_annotation_and_status() {
    let mut cluster = failed();
    cluster.task.annotate(false);
    cluster.percent(100);
    restore(&mut cluster);
    with(&mut cluster, Metrics::Good, 30);
    stands(&cluster, Phase::Failed, Reason::CheckFailed, 1);
}

#[test]
fn removing_the_annotation_frees_an_undecided_step_with_a_warning() {
    let mut cluster = reached(VersionLeak::Report, 25);
    let before = cluster.status.clone();
    cluster.task.annotate(false);
    with(&mut cluster, Metrics::Silent, 2);
    stands(&cluster, Phase::Done, Reason::Completed, 1);
    let notices = notices_between(&before, &cluster.status);
    assert!(notices.iter().any(|it| it.warning && it.text.contains("was removed")));
}

#[test]
fn a_done_step_is_looked_at_again_when_its_checks_are_edited() {
    let mut cluster = reached(VersionLeak::Report, 25);
    with(&mut cluster, Metrics::Good, 100);
    cluster.task.edit_spec();
    with(&mut cluster, Metrics::Bad, 5);
    stands(&cluster, Phase::Failed, Reason::CheckFailed, 1);
}

#[test]
fn only_the_requested_percent_below_100_awaits_a_person() {
    for (step, requested, awaits) in [(25, 25, true), (25, 50, false), (100, 100, false)] {
        let mut cluster = reached(VersionLeak::Report, step);
        cluster.percent(requested);
        with(&mut cluster, Metrics::Good, 2);
        assert_eq!(check(&cluster).step([]).awaits_approval, awaits);
    }
}

#[test]
fn the_message_says_when_scaling_keeps_replacing_the_canary() {
    let mut cluster = reached(VersionLeak::Report, 25);
    for replicas in [3, 2] {
        cluster.scale(replicas);
        with(&mut cluster, Metrics::Empty, 30);
    }
    assert!(cluster.status.reason.contains("replaced 2 times"), "{}", cluster.status.reason);
}
