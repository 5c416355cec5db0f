//! Percentages with checks: `RolloutDone` and a raised percent wait for the verdict, and no way back does.

use engine::analysis::Verdict;
use engine::checks::CheckStatus;
use engine::front::statefulset_rollout::{ConditionKind, Phase, Status, VersionLeak};
use engine::quantity::Percent;
use engine::reason::Reason;
use engine::rollback::OnFailure;
use proptest::prelude::*;

use super::fixture::seconds;
use super::model::{Cluster, Make};
use super::walk::{Event, apply};
use crate::looks::{Looks, Metrics};

const LEAKS: [VersionLeak; 2] = [VersionLeak::Report, VersionLeak::Prevent];

/// Runs, and holds each decision against the passes that were really given.
pub(crate) fn with(cluster: &mut Cluster, metrics: Metrics, seconds: u32) {
    cluster.task.metrics = metrics;
    for _ in 0..seconds {
        let (before, mut decided) = (cluster.status.clone(), None);
        cluster.tick(&mut |_, decision, _| decided = Some(decision.status.clone()));
        let Some(status) = decided else { continue };
        let judged = |it: &&CheckStatus| it.waiver.is_none() && it.watch.step > 0;
        let old = before.check.as_ref().filter(|it| it.is_open()).filter(judged);
        let Some((old, new)) = old.zip(status.check.as_ref().filter(judged)) else { continue };
        let revision = &old.watch.revision;
        let goes_on = status.phase == Some(Phase::Done) || new.watch.step > old.watch.step;
        if goes_on && status.update_revision == *revision && before.update_revision == *revision {
            let share = Percent::new(old.watch.step.min(new.watch.step).into()).expect("a percent");
            let pods = share.of(Make::default().replicas);
            assert!(cluster.task.has_passed(revision, pods), "{pods} Pods: {status:#?}");
        }
    }
}

/// Four Pods at `a`, whose first deployment nobody looked at, and the template `b` for this share of them.
pub(crate) fn changed(leak: VersionLeak, percent: i64) -> Cluster {
    let mut cluster = Cluster::new(Make::default(), |it| {
        (it.version_leak, it.progress_deadline) = (leak, seconds(40));
    });
    cluster.task = Looks::asked();
    cluster.percent(100);
    with(&mut cluster, Metrics::Silent, 30);
    assert_eq!((cluster.status.phase, &cluster.status.check), (Some(Phase::Done), &None));
    cluster.percent(percent);
    cluster.template("b");
    cluster
}

pub(crate) fn reached(leak: VersionLeak, percent: i64) -> Cluster {
    let mut cluster = changed(leak, percent);
    for _ in 0..60 {
        with(&mut cluster, Metrics::Good, 1);
        if cluster.status.check.as_ref().is_some_and(|it| it.watch.reached_at.is_some()) {
            return cluster;
        }
    }
    panic!("it never gets there: {:#?}", cluster.status);
}

pub(crate) fn failed() -> Cluster {
    let mut cluster = reached(VersionLeak::Report, 25);
    with(&mut cluster, Metrics::Bad, 3);
    stands(&cluster, Phase::Failed, Reason::CheckFailed, 1);
    cluster
}

pub(crate) fn check(cluster: &Cluster) -> CheckStatus {
    cluster.status.check.clone().expect("it has checks")
}

#[track_caller]
pub(crate) fn stands(cluster: &Cluster, phase: Phase, reason: Reason, updated: usize) {
    let pods = cluster.revisions().iter().filter(|(_, revision)| revision == "b").count();
    let Status { phase: is, reason_code, reason: why, .. } = &cluster.status;
    assert_eq!((*is, *reason_code, pods), (Some(phase), Some(reason), updated), "{why}");
}

#[test]
fn done_waits_for_the_pass_and_then_nothing_is_looked_at() {
    for leak in LEAKS {
        let mut cluster = reached(leak, 25);
        with(&mut cluster, Metrics::Good, 8);
        stands(&cluster, Phase::InProgress, Reason::WaitingForChecks, 1);
        with(&mut cluster, Metrics::Good, 4);
        stands(&cluster, Phase::Done, Reason::Completed, 1);
        let taken = cluster.task.taken;
        cluster.scale(8);
        with(&mut cluster, Metrics::Bad, 40);
        assert_eq!((cluster.status.phase, cluster.task.taken), (Some(Phase::Done), taken));
    }
}

#[test]
fn no_pod_moves_without_a_look_and_neither_deadline_nor_helm_gives_up() {
    for (leak, metrics) in LEAKS.into_iter().zip([Metrics::Silent, Metrics::Unreachable]) {
        let mut cluster = changed(leak, 50);
        with(&mut cluster, metrics, 300);
        stands(&cluster, Phase::InProgress, Reason::CheckInconclusive, 0);
        assert!(cluster.status.condition(ConditionKind::Reconciling).is_some());
        with(&mut cluster, Metrics::Good, 40);
        stands(&cluster, Phase::Done, Reason::Completed, 2);
    }
}

#[test]
fn an_outage_is_not_taken_for_an_idle_service() {
    let mut cluster = reached(VersionLeak::Report, 25);
    with(&mut cluster, Metrics::Unreachable, 20);
    with(&mut cluster, Metrics::Idle, 8);
    stands(&cluster, Phase::InProgress, Reason::WaitingForChecks, 1);
    // `with` would ask for a pass.
    cluster.run(4, &mut |_, _, _| {});
    stands(&cluster, Phase::Done, Reason::Completed, 1);
    assert_eq!(check(&cluster).verdict, Verdict::Skipped);
}

#[test]
fn pods_that_do_not_come_up_miss_the_deadline_without_prometheus_too() {
    let mut cluster = changed(VersionLeak::Report, 50);
    cluster.template("bad");
    with(&mut cluster, Metrics::Good, 8);
    with(&mut cluster, Metrics::Unreachable, 60);
    assert_eq!(cluster.status.reason_code, Some(Reason::ProgressDeadlineExceeded));
    assert_eq!(check(&cluster).wanted(), None);
}

#[test]
fn a_raised_percent_waits_for_the_pass_and_needs_its_own() {
    for leak in LEAKS {
        let mut cluster = reached(leak, 25);
        let started_at = check(&cluster).watch.started_at;
        cluster.percent(75);
        with(&mut cluster, Metrics::Good, 8);
        stands(&cluster, Phase::InProgress, Reason::WaitingForChecks, 1);
        assert!(cluster.status.reason.ends_with("75% follows the pass"));
        with(&mut cluster, Metrics::Good, 20);
        stands(&cluster, Phase::InProgress, Reason::WaitingForChecks, 3);
        with(&mut cluster, Metrics::Good, 20);
        stands(&cluster, Phase::Done, Reason::Completed, 3);
        assert_eq!(
            (check(&cluster).watch.step, check(&cluster).watch.started_at),
            (75, started_at)
        );
    }
}

#[test]
fn a_detour_over_0_percent_does_not_spare_the_updated_pods_their_pass() {
    let mut cluster = reached(VersionLeak::Report, 25);
    for percent in [0, 100] {
        cluster.percent(percent);
        with(&mut cluster, Metrics::Empty, 20);
        stands(&cluster, Phase::InProgress, Reason::CheckInconclusive, 1);
    }
    with(&mut cluster, Metrics::Good, 60);
    stands(&cluster, Phase::Done, Reason::Completed, 4);
}

#[test]
fn a_held_step_that_loses_its_updated_pods_gets_new_ones() {
    for leak in LEAKS {
        let mut cluster = reached(leak, 25);
        with(&mut cluster, Metrics::Empty, 15);
        stands(&cluster, Phase::InProgress, Reason::CheckInconclusive, 1);
        let before = check(&cluster).watch.reached_at;
        cluster.scale(3);
        with(&mut cluster, Metrics::Empty, 60);
        stands(&cluster, Phase::InProgress, Reason::CheckInconclusive, 1);
        assert!(check(&cluster).watch.reached_at > before);
        with(&mut cluster, Metrics::Good, 5);
        stands(&cluster, Phase::Done, Reason::Completed, 1);
    }
}

#[test]
fn a_failure_outlasts_recovery_other_percentages_and_scaling() {
    let mut cluster = failed();
    for event in [Event::Percent(100), Event::Percent(0), Event::Percent(50), Event::Scale(3)] {
        apply(&mut cluster, event);
        with(&mut cluster, Metrics::Good, 30);
        assert_eq!(cluster.status.reason_code, Some(Reason::CheckFailed), "{event:?}");
        assert!(cluster.status.updated_replicas <= 1);
    }
    assert!(cluster.status.condition(ConditionKind::Stalled).is_some());
}

#[test]
fn only_a_retry_or_an_override_ends_a_failure_with_or_without_the_annotation() {
    type Way = fn(&mut Cluster);
    let ways: [(Way, Reason); 3] = [
        (|it| apply(it, Event::Identity), Reason::WaitingForChecks),
        (|it| it.task.retry(it.status.check.as_ref().unwrap()), Reason::WaitingForChecks),
        (|it| it.task.skip(it.status.check.as_ref().unwrap()), Reason::Completed),
    ];
    for ((way, reason), named) in ways.into_iter().flat_map(|it| [(it, true), (it, false)]) {
        let mut cluster = failed();
        cluster.task.annotate(named);
        with(&mut cluster, Metrics::Good, 60);
        stands(&cluster, Phase::Failed, Reason::CheckFailed, 1);
        way(&mut cluster);
        with(&mut cluster, Metrics::Good, 8);
        assert_eq!(cluster.status.reason_code, Some(reason));
        with(&mut cluster, Metrics::Good, 8);
        stands(&cluster, Phase::Done, Reason::Completed, 1);
    }
}

#[test]
fn an_override_is_inherited_by_no_later_step_or_release() {
    let mut cluster = failed();
    cluster.task.skip(&check(&cluster));
    cluster.percent(50);
    with(&mut cluster, Metrics::Bad, 20);
    assert_eq!((check(&cluster).watch.step, check(&cluster).verdict), (50, Verdict::Failed));
    cluster.percent(25);
    with(&mut cluster, Metrics::Bad, 5);
    assert!(check(&cluster).has_failed(), "going back to the waived step clears nothing");
    cluster.task.skip(&check(&cluster));
    for template in ["a", "b"] {
        cluster.template(template);
        with(&mut cluster, Metrics::Bad, 30);
    }
    assert!(check(&cluster).has_failed());
}

#[test]
fn a_failure_at_100_percent_still_rolls_back_and_its_verdict_stays() {
    for leak in LEAKS {
        let mut cluster = reached(leak, 100);
        cluster.change(|it| it.on_failure = OnFailure::RollBack);
        with(&mut cluster, Metrics::Bad, 80);
        stands(&cluster, Phase::Failed, Reason::RolledBack, 0);
        assert!(cluster.status.reason.ends_with("slo failed: cpu is WorseThanStable"));
        assert_eq!((check(&cluster).verdict, check(&cluster).is_open()), (Verdict::Failed, false));
    }
}

#[test]
fn an_undo_is_not_checked() {
    let mut cluster = reached(VersionLeak::Report, 100);
    with(&mut cluster, Metrics::Good, 15);
    assert_eq!(cluster.status.history.stable(), Some("b"));
    cluster.template("a");
    with(&mut cluster, Metrics::Silent, 60);
    stands(&cluster, Phase::Done, Reason::Completed, 0);
}

#[test]
fn a_pause_stops_the_looks() {
    let mut cluster = reached(VersionLeak::Report, 25);
    apply(&mut cluster, Event::Pause(true));
    with(&mut cluster, Metrics::Good, 1);
    let taken = cluster.task.taken;
    with(&mut cluster, Metrics::Good, 60);
    stands(&cluster, Phase::Paused, Reason::PauseRequested, 1);
    assert_eq!(cluster.task.taken, taken);
    apply(&mut cluster, Event::Pause(false));
    with(&mut cluster, Metrics::Good, 3);
    stands(&cluster, Phase::Done, Reason::Completed, 1);
}

#[test]
fn a_lost_status_lets_no_step_pass_unchecked() {
    let mut raised = reached(VersionLeak::Report, 25);
    raised.percent(100);
    for (mut cluster, phase, reason, pods) in [
        (raised, Phase::InProgress, Reason::CheckInconclusive, 1),
        (reached(VersionLeak::Report, 100), Phase::InProgress, Reason::CheckInconclusive, 4),
        (failed(), Phase::Failed, Reason::CheckFailed, 1),
    ] {
        let before = check(&cluster).watch;
        cluster.status = Status::default();
        cluster.change(|it| it.progress_deadline = seconds(41));
        with(&mut cluster, Metrics::Unreachable, 60);
        stands(&cluster, phase, reason, pods);
        let after = check(&cluster).watch;
        assert_eq!((after.step, after.started_at), (before.step, before.started_at));
    }
}

fn events() -> impl Strategy<Value = Event> {
    use crate::kubernetes::Crash;
    prop_oneof![
        4 => prop::sample::select(vec![0, 25, 50, 100]).prop_map(Event::Percent),
        2 => prop::sample::select(vec!["a", "b", "c"]).prop_map(Event::Template),
        2 => any::<bool>().prop_map(Event::Pause),
        1 => Just(Event::Identity),
        1 => (0..4u32).prop_map(Event::Lag),
        2 => prop::sample::select(vec![Crash::BeforeStatus, Crash::BeforeAction]).prop_map(Event::Crash),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_step_of_a_walk_ends_without_its_pass(
        leak in prop::sample::select(LEAKS.to_vec()),
        steps in prop::collection::vec((events(), Metrics::any(), 0..25u32), 1..10),
    ) {
        let mut cluster = changed(leak, 25);
        for (event, metrics, seconds) in steps {
            apply(&mut cluster, event);
            with(&mut cluster, metrics, seconds);
        }
        with(&mut cluster, Metrics::Good, 10);
        for event in [Event::Pause(false), Event::Percent(100), Event::Identity] {
            apply(&mut cluster, event);
        }
        with(&mut cluster, Metrics::Good, 120);
        prop_assert_eq!(cluster.status.phase, Some(Phase::Done), "{}", cluster.status.reason);
    }
}
