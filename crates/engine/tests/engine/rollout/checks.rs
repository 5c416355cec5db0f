//! Steps with checks: every way forward waits for the verdict, and no way back does.

use engine::analysis::{self, Verdict};
use engine::checks::CheckStatus;
use engine::front::rollout::{
    ConditionKind, Pause, Phase, Reason, Status, Step, StepState, decide,
};
use engine::quantity::IntOrPercent::Percent;
use engine::rollback::OnFailure;
use jiff::SignedDuration;

use super::model::Cluster;
use super::stories::{released, stands};
use super::walk::{Event, apply, begin};
use crate::looks::{Looks, Metrics};

pub(crate) const MANUAL: [(u32, Pause); 3] =
    [(20, Pause::Approval), (60, Pause::Approval), (100, Pause::Approval)];

pub(crate) fn plan(cluster: &mut Cluster, steps: &[(u32, Pause)]) {
    let rollout = cluster.rollout.as_mut().expect("there");
    let step = |&(percent, pause): &(u32, Pause)| Step { replicas: Percent(percent), pause };
    (rollout.steps, rollout.hash) = (Ok(steps.iter().map(step).collect()), format!("{steps:?}"));
    rollout.generation += 1;
}

/// Five Pods, and a change that nobody has looked at.
pub(crate) fn changed(steps: &[(u32, Pause)], metrics: Metrics) -> Cluster {
    let mut cluster = begin(5, 0, false);
    plan(&mut cluster, steps);
    cluster.task = Looks { metrics, ..Looks::asked() };
    cluster.run(2);
    assert_eq!((&cluster.status.check, cluster.task.taken), (&None, 0), "nothing is released");
    cluster.change(2);
    cluster
}

#[track_caller]
pub(crate) fn until(cluster: &mut Cluster, is: impl Fn(&CheckStatus) -> bool) {
    for _ in 0..100 {
        cluster.run(1);
        if cluster.status.check.as_ref().is_some_and(&is) {
            return;
        }
    }
    panic!("it never gets there: {:#?}", cluster.status);
}

/// The first step's Pod is ready, and watched.
pub(crate) fn reached(steps: &[(u32, Pause)]) -> Cluster {
    let mut cluster = changed(steps, Metrics::Good);
    until(&mut cluster, |check| check.watch.reached_at.is_some());
    cluster
}

pub(crate) fn failed() -> Cluster {
    let mut cluster = reached(&MANUAL);
    with(&mut cluster, Metrics::Bad, 5);
    assert_eq!(said(&cluster, ConditionKind::Blocked), Some(Reason::CheckFailed));
    cluster
}

pub(crate) fn with(cluster: &mut Cluster, metrics: Metrics, seconds: u32) {
    cluster.task.metrics = metrics;
    cluster.run(seconds);
}

pub(crate) fn check(cluster: &Cluster) -> CheckStatus {
    cluster.status.check.clone().expect("it has checks")
}

fn said(cluster: &Cluster, kind: ConditionKind) -> Option<Reason> {
    cluster.status.condition(kind).filter(|it| it.holds).map(|it| it.reason)
}

pub(crate) fn events(cluster: &Cluster) -> Vec<&str> {
    let reasons = cluster.notices.iter().map(|notice| notice.reason.as_str());
    reasons.filter_map(|reason| reason.strip_prefix("Check")).collect()
}

fn roll_back_on_failure(cluster: &mut Cluster) {
    cluster.rollout.as_mut().expect("there").on_failure = OnFailure::RollBack;
}

#[test]
fn each_step_passes_once_and_the_last_waits_in_metrics_analysis() {
    let mut cluster = reached(&[(20, Pause::Seconds(0)), (100, Pause::Approval)]);
    let started_at = check(&cluster).watch.started_at;
    cluster.run(8);
    stands(&cluster, 1, StepState::StepPaused, 1);
    until(&mut cluster, |check| check.watch.step == 2 && check.watch.reached_at.is_some());
    cluster.run(8);
    stands(&cluster, 2, StepState::StepMetricsAnalysis, 5);
    assert_eq!(cluster.status.history.stable(), Some("r1"));
    assert_eq!(said(&cluster, ConditionKind::Reconciling), None, "as with a timer");
    cluster.run(20);
    released(&cluster, 2, true);
    assert_eq!(events(&cluster), ["Watching", "Passed", "Watching", "Passed"]);
    let end = check(&cluster);
    assert_eq!((end.is_open(), end.watch.started_at), (false, started_at));
    assert_eq!(end.checks[0].looks.len(), 10);
}

#[test]
fn no_pod_moves_before_a_look_that_allows_it() {
    for metrics in [Metrics::Silent, Metrics::Unreachable] {
        let mut cluster = changed(&MANUAL, metrics);
        roll_back_on_failure(&mut cluster);
        cluster.run(700);
        stands(&cluster, 1, StepState::BeforeStepUpgrade, 0);
        assert_eq!(said(&cluster, ConditionKind::Blocked), Some(Reason::CheckInconclusive));
        assert_eq!(said(&cluster, ConditionKind::Stalled), None, "the deadline stands still");
        assert_eq!(events(&cluster), ["Watching", "Inconclusive"]);
        with(&mut cluster, Metrics::Good, 10);
        stands(&cluster, 1, StepState::StepPaused, 1);
        assert_eq!(said(&cluster, ConditionKind::Blocked), None);
    }
}

#[test]
fn a_later_step_needs_a_look_of_its_own() {
    let mut cluster = reached(&MANUAL);
    cluster.run(15);
    cluster.approve();
    with(&mut cluster, Metrics::Silent, 20);
    stands(&cluster, 2, StepState::BeforeStepUpgrade, 1);
}

#[test]
fn a_manual_step_needs_its_approval_too_and_is_not_looked_at_after_the_pass() {
    let mut cluster = reached(&MANUAL);
    cluster.run(15);
    let taken = cluster.task.taken;
    with(&mut cluster, Metrics::Bad, 50);
    stands(&cluster, 1, StepState::StepPaused, 1);
    assert_eq!((check(&cluster).verdict, cluster.task.taken), (Verdict::Passed, taken));
}

#[test]
fn a_timed_step_is_watched_to_its_end_and_an_old_pass_does_not_end_it() {
    for (metrics, reason) in [
        (Metrics::Bad, analysis::Reason::WorseThanStable),
        (Metrics::Silent, analysis::Reason::Unreachable),
    ] {
        let mut cluster = reached(&[(20, Pause::Seconds(30)), (100, Pause::Approval)]);
        cluster.run(15);
        assert_eq!(check(&cluster).verdict, Verdict::Passed);
        with(&mut cluster, metrics, 60);
        stands(&cluster, 1, StepState::StepPaused, 1);
        assert_eq!(check(&cluster).worst().map(|it| it.reason), Some(reason));
    }
}

#[test]
fn every_way_forward_waits_for_the_pass_and_is_then_taken() {
    type Way = fn(&mut Cluster);
    let ways: [(Way, u32, usize); 5] = [
        (|it| apply(it, Event::Approve), 2, 3),
        (|it| it.jump(3), 3, 5),
        (|it| apply(it, Event::Leap(3)), 3, 5),
        (|it| it.status.canary.as_mut().unwrap().state = StepState::Completed, 2, 3),
        (|it| plan(it, &[(80, Pause::Approval), MANUAL[2], MANUAL[2]]), 1, 4),
    ];
    for (way, step, pods) in ways {
        let mut cluster = reached(&MANUAL);
        cluster.leapt = true;
        way(&mut cluster);
        for metrics in [Metrics::Good, Metrics::Unreachable] {
            with(&mut cluster, metrics, 8);
            assert_eq!((check(&cluster).watch.step, cluster.updated()), (1, 1));
        }
        with(&mut cluster, Metrics::Good, 12);
        let check = check(&cluster);
        assert_eq!((check.watch.step, cluster.updated()), (step, pods));
        assert!(check.holds_step(), "the new step has not passed");
    }
}

#[test]
fn a_jump_back_to_a_larger_step_waits_for_the_pass() {
    // The sizes that mixed counts and percentages can give.
    let mut cluster = reached(&[MANUAL[0], (80, Pause::Approval), MANUAL[1], MANUAL[2]]);
    cluster.leapt = true;
    cluster.jump(3);
    until(&mut cluster, |check| check.watch.step == 3 && check.watch.reached_at.is_some());
    cluster.jump(2);
    with(&mut cluster, Metrics::Unreachable, 20);
    assert_eq!((check(&cluster).watch.step, cluster.updated()), (3, 3));
    with(&mut cluster, Metrics::Good, 30);
    assert_eq!((check(&cluster).watch.step, cluster.updated()), (2, 4));
}

const FROM_NOTHING: [(u32, Pause); 3] = [(0, Pause::Approval), MANUAL[0], MANUAL[2]];

/// At the step of 0%, with the Pod of the next one, which has not passed.
fn jumped_back() -> Cluster {
    let mut cluster = reached(&FROM_NOTHING);
    assert_eq!(check(&cluster).verdict, Verdict::Skipped);
    cluster.approve();
    until(&mut cluster, |check| check.watch.step == 2 && check.watch.reached_at.is_some());
    cluster.jump(1);
    with(&mut cluster, Metrics::Empty, 5);
    cluster
}

#[test]
fn a_detour_over_a_step_of_0_percent_does_not_spare_the_updated_pods_their_pass() {
    let mut cluster = jumped_back();
    cluster.jump(3);
    cluster.run(30);
    assert_eq!((check(&cluster).watch.step, cluster.updated()), (1, 1));
    with(&mut cluster, Metrics::Good, 40);
    released(&cluster, 2, true);
}

#[test]
fn a_step_of_0_percent_is_checked_just_while_it_has_updated_pods() {
    let mut cluster = jumped_back();
    for (pod, verdict) in [(1, Verdict::Skipped), (2, Verdict::Inconclusive)] {
        cluster.write(|work| work.pods = vec![pod, 1, 1, 1, 1]);
        cluster.run(20);
        assert_eq!(check(&cluster).verdict, verdict);
    }
}

#[test]
fn no_data_is_skipped_only_after_a_whole_window_of_answers() {
    type Break = fn(&mut Cluster);
    let breaks: [(Break, bool); 4] = [
        (|it| with(it, Metrics::Empty, 20), false),
        (|it| with(it, Metrics::Unreachable, 20), true),
        (|it| with(it, Metrics::Silent, 20), true),
        (
            |it| {
                apply(it, Event::Pause(true));
                it.run(20);
                apply(it, Event::Pause(false));
            },
            true,
        ),
    ];
    for (index, (interrupt, waits)) in breaks.into_iter().enumerate() {
        let mut cluster = reached(&MANUAL);
        interrupt(&mut cluster);
        with(&mut cluster, Metrics::Idle, if waits { 9 } else { 1 });
        assert_eq!(check(&cluster).holds_step(), waits, "{index}");
        cluster.run(2);
        assert_eq!(check(&cluster).verdict, Verdict::Skipped, "{index}");
    }
}

#[test]
fn an_edit_of_later_steps_keeps_the_verdict() {
    let mut cluster = reached(&MANUAL);
    cluster.run(15);
    let before = check(&cluster);
    plan(&mut cluster, &[MANUAL[0], (80, Pause::Approval), MANUAL[2]]);
    cluster.run(5);
    assert_eq!(check(&cluster), before);
}

#[test]
fn a_held_step_that_loses_its_updated_pods_gets_new_ones_and_watches_them_in_full() {
    let mut cluster = reached(&MANUAL);
    with(&mut cluster, Metrics::Empty, 15);
    assert_eq!(said(&cluster, ConditionKind::Blocked), Some(Reason::CheckInconclusive));
    cluster.write(|work| work.pods = vec![1; 4]);
    cluster.run(8);
    assert_eq!((cluster.updated(), check(&cluster).verdict), (1, Verdict::Watching));
    with(&mut cluster, Metrics::Good, 15);
    assert_eq!(check(&cluster).verdict, Verdict::Passed);
}

#[test]
fn nobody_looks_while_another_manager_drives_the_rollout() {
    let cluster = reached(&MANUAL);
    let mut world = cluster.observe().expect("there");
    world.other_manager = Some("kruise".into());
    let check = decide(&world, cluster.now).status.check.expect("it is kept");
    assert_eq!((check.wanted(), check.holds_step()), (None, true));
}

#[test]
fn a_failure_stops_a_batch_under_way() {
    let mut cluster = changed(&[(100, Pause::Approval)], Metrics::Bad);
    cluster.run(60);
    assert_eq!((check(&cluster).verdict, cluster.updated()), (Verdict::Failed, 1));
}

#[test]
fn a_failure_outlasts_recovery_approvals_jumps_and_pauses() {
    let mut cluster = failed();
    let taken = cluster.task.taken;
    for event in [Event::Approve, Event::Jump(1), Event::Pause(true), Event::Pause(false)] {
        apply(&mut cluster, event);
        with(&mut cluster, Metrics::Good, 20);
    }
    assert_eq!((cluster.updated(), cluster.task.taken), (1, taken));
    assert_eq!(said(&cluster, ConditionKind::Stalled), Some(Reason::CheckFailed));
    assert!(cluster.status.message.contains("cpu is WorseThanStable; roll back with"));
    assert_eq!(events(&cluster), ["Watching", "Failed"]);
}

#[test]
fn a_failure_rolls_back_at_once_even_in_the_last_step() {
    let mut cluster = reached(&[(100, Pause::Approval)]);
    roll_back_on_failure(&mut cluster);
    with(&mut cluster, Metrics::Bad, 1);
    assert_eq!(cluster.work.as_ref().map(|work| work.template), Some(1));
    let taken = cluster.task.taken;
    cluster.run(30);
    released(&cluster, 1, false);
    let why = &cluster.status.condition(ConditionKind::RolledBack).expect("said").message;
    assert!(why.ends_with("RolloutCheck slo failed: cpu is WorseThanStable"), "{why}");
    assert_eq!(said(&cluster, ConditionKind::Blocked), None);
    assert_eq!((check(&cluster).verdict, cluster.task.taken), (Verdict::Failed, taken));
}

#[test]
fn no_way_back_is_checked() {
    for in_batches in [false, true] {
        let mut cluster = failed();
        cluster.back_in_batches = true;
        apply(&mut cluster, Event::RollbackInBatch(in_batches));
        cluster.change(1);
        for _ in 0..4 {
            with(&mut cluster, Metrics::Silent, 15);
            cluster.approve();
        }
        released(&cluster, 1, in_batches);
    }
    let mut undone = reached(&[(100, Pause::Approval)]);
    undone.run(30);
    released(&undone, 2, true);
    undone.change(1);
    with(&mut undone, Metrics::Silent, 30);
    released(&undone, 1, true);
}

#[test]
fn a_retry_watches_a_fresh_duration_and_clears_only_its_own_failure() {
    let mut cluster = failed();
    let before = check(&cluster);
    cluster.task.retry(&before);
    with(&mut cluster, Metrics::Good, 9);
    let after = check(&cluster);
    assert_eq!(
        (after.verdict, after.watch.started_at),
        (Verdict::Watching, before.watch.started_at)
    );
    let usable = |revision| after.watch.pod("web", revision, Some(before.watch.since));
    assert_eq!(usable("r2").and_then(|pod| pod.ready_since), after.watch.retried_at);
    assert_eq!(usable("r1").and_then(|pod| pod.ready_since), Some(before.watch.since));
    assert_eq!(usable("r7"), None);
    with(&mut cluster, Metrics::Bad, 20);
    assert_eq!(events(&cluster), ["Watching", "Failed", "Retried", "Failed"]);
}

#[test]
fn an_override_is_recorded_and_no_later_step_or_release_inherits_it() {
    let mut cluster = failed();
    cluster.task.skip(&check(&cluster));
    cluster.run(2);
    assert_eq!(check(&cluster).verdict, Verdict::Skipped);
    assert!(cluster.notices.last().is_some_and(|it| it.text.ends_with("with the note: known")));
    cluster.approve();
    cluster.run(10);
    assert_eq!((check(&cluster).watch.step, check(&cluster).verdict), (2, Verdict::Failed));

    for template in [1, 2] {
        cluster.change(template);
        cluster.run(30);
    }
    assert_eq!(
        (check(&cluster).watch.id(), check(&cluster).verdict),
        ("r2/1".into(), Verdict::Failed)
    );
    cluster.task.skip(&check(&cluster));
    cluster.run(2);
    assert_eq!(check(&cluster).verdict, Verdict::Skipped, "it can be asked for again");
}

#[test]
fn a_pause_stops_the_looks_and_no_pass_from_before_it_counts() {
    let mut cluster = reached(&[(20, Pause::Seconds(30)), (100, Pause::Approval)]);
    cluster.run(15);
    apply(&mut cluster, Event::Pause(true));
    cluster.run(1);
    let taken = cluster.task.taken;
    cluster.run(60);
    assert_eq!((cluster.task.taken, said(&cluster, ConditionKind::Blocked)), (taken, None));
    apply(&mut cluster, Event::Pause(false));
    with(&mut cluster, Metrics::Bad, 10);
    stands(&cluster, 1, StepState::StepPaused, 1);
    assert!(check(&cluster).has_failed());
}

#[test]
fn the_start_is_kept_while_the_history_would_show_another_version() {
    // The looks' duration is 10 s.
    for (rests, kept) in [(None, true), (Some(15), true), (Some(60), false)] {
        let mut cluster = failed();
        let started_at = check(&cluster).watch.started_at;
        if let Some(seconds) = rests {
            cluster.change(1);
            cluster.run(seconds);
            released(&cluster, 1, false);
        }
        cluster.change(3);
        until(&mut cluster, |check| check.watch.revision == "r3");
        assert_eq!(check(&cluster).watch.started_at == started_at, kept, "{rests:?}");
    }
    let mut cluster = reached(&[(100, Pause::Approval)]);
    let started_at = check(&cluster).watch.started_at;
    cluster.run(18);
    released(&cluster, 2, true);
    cluster.change(3);
    until(&mut cluster, |check| check.watch.revision == "r3");
    assert!(check(&cluster).watch.started_at > started_at + SignedDuration::from_secs(18));
}

#[test]
fn a_lost_status_loses_a_pass_but_neither_a_failure_nor_the_start() {
    type Loss = fn(&mut Status);
    let losses: [Loss; 2] = [|it| *it = Status::default(), |it| it.check = None];
    for lose in losses {
        let mut passed = reached(&MANUAL);
        passed.run(15);
        for (mut cluster, verdict) in [(passed, Verdict::Inconclusive), (failed(), Verdict::Failed)]
        {
            let started_at = check(&cluster).watch.started_at;
            lose(&mut cluster.status);
            with(&mut cluster, Metrics::Unreachable, 5);
            cluster.approve();
            cluster.run(30);
            let check = check(&cluster);
            assert_eq!((check.verdict, check.watch.started_at), (verdict, started_at));
            assert_eq!((cluster.status.phase, cluster.updated()), (Some(Phase::Progressing), 1));
        }
    }
}
