//! What the analysis is told of a step: its routing, its Pods' restarts, and what has been compared.

use engine::analysis::{
    self, Check, CheckResult, CheckSource, Look, Query, Reason, Routing, Spec, Step, Verdict,
};
use engine::checks::{CheckStatus, Reading, Watch};
use engine::front::rollout::{Action, StepState, World, decide};
use engine::traffic::Split;
use engine::world::{Pod, Restart};

use super::entries::with_second;
use super::fixture::{ago, canary, now, set, waiting};
use super::health::with_pod;
use super::traffic::{network, shared};
use crate::looks::Looks;

/// With one updated Pod, which is ready.
fn checked(world: World) -> World {
    let mut world = with_pod(world, 0, Some(5));
    world.checks = Looks::asked().checks;
    on_pod(&mut world, |pod| pod.revision = "hash-v2".into());
    world
}

fn on_pod(world: &mut World, change: impl Fn(&mut Pod)) {
    set(world, |it| change(&mut it.updated_pods.pods[0]));
}

fn check(world: &World) -> &CheckStatus {
    world.status.check.as_ref().expect("it has checks")
}

/// The step after a reconcile at this second.
fn step(world: &mut World, second: i64) -> Step {
    world.status = decide(world, ago(-second)).status;
    let pods = world.workload.iter().flat_map(|it| &it.updated_pods.pods);
    check(world).step(pods.map(|pod| (pod, pod.ready_since)))
}

fn look(results: &[(&str, Verdict, Reason)]) -> Look {
    let checks =
        results.iter().map(|it| CheckResult::without_numbers(it.0, it.1, it.2, "so.".into()));
    Look { at: now(), checks: checks.collect(), ..Look::default() }
}

fn report(world: &mut World, look: Look) {
    world.checks.reading =
        Some(Reading::new(check(world).watch.clone(), &Spec::default(), look, now()));
}

const PASSED: (&str, Verdict, Reason) = ("cpu", Verdict::Passed, Reason::WithinLimit);
const SKIPPED: (&str, Verdict, Reason) = ("errors", Verdict::Skipped, Reason::NoStablePods);
const ELSEWHERE: (&str, Verdict, Reason) = ("smoke", Verdict::Skipped, Reason::OtherStep);

#[test]
fn a_routing_that_diverges_passes_nothing_and_starts_over_unless_it_is_soon_back() {
    for (back, since) in [(60, 0), (300, 300)] {
        let mut world = checked(shared(1, 5));
        let traffic =
            |world: &mut World, at| step(world, at).traffic.map(|it| (it.routing, it.since));
        assert_eq!(traffic(&mut world, 0), Some((Routing::Weighted(5), Some(now()))));
        report(&mut world, look(&[PASSED]));
        network(&mut world).found.split = Some(Split::CLOSED);
        assert_eq!(traffic(&mut world, 10), Some((Routing::Weighted(5), None)));
        assert!(check(&world).holds_step());
        network(&mut world).found.split = Some(Split::share(5));
        assert_eq!(traffic(&mut world, back), Some((Routing::Weighted(5), Some(ago(-since)))));
    }
}

#[test]
fn a_side_that_gets_requests_by_any_entry_is_not_idle() {
    for (split, percent) in [(None, 5), (Some(Split::share(100)), 99)] {
        let mut world = checked(with_second(|it| it.found.split = split));
        let traffic = step(&mut world, 0).traffic.unwrap();
        assert_eq!((traffic.routing, traffic.since), (Routing::Weighted(percent), None));
    }
}

#[test]
fn a_failed_version_is_not_completed_by_creating_its_workload_again() {
    let mut world = checked(waiting(1));
    step(&mut world, 0);
    report(&mut world, look(&[("cpu", Verdict::Failed, Reason::BeyondLimit)]));
    world.evidence.stable_is_gone = true;
    set(&mut world, |it| (it.marked, it.old, it.updated) = (false, 0, it.replicas));
    assert_eq!(decide(&world, now()).action, Some(Action::Hold));
}

#[test]
fn a_canary_that_is_down_keeps_its_routing_and_its_samples() {
    let mut world = checked(shared(1, 5));
    let before = step(&mut world, 0);
    on_pod(&mut world, |pod| pod.ready_since = None);
    network(&mut world).found.split = Some(Split::CLOSED);
    let after = step(&mut world, 100);
    assert_eq!((after.traffic, after.pods[0].first_ready), (before.traffic, Some(now())));
}

#[test]
fn only_a_pod_that_has_been_ready_counts_as_restarted() {
    for (was_ready, is_successor, counts) in
        [(true, false, true), (false, false, false), (true, true, false)]
    {
        let mut world = checked(waiting(1));
        on_pod(&mut world, |pod| pod.ready_since = was_ready.then(now));
        assert_eq!(step(&mut world, 0).pods[0].first_ready, None);
        on_pod(&mut world, |pod| {
            pod.restart = Some(Restart { at: ago(-50), count: 1, ..Restart::default() });
            pod.ready_since = Some(ago(-60));
            if is_successor {
                pod.created = ago(-40);
            }
        });
        assert_eq!(step(&mut world, 60).pods[0].first_ready, counts.then(now));

        report(&mut world, look(&[("cpu", Verdict::Failed, Reason::WorseThanStable)]));
        step(&mut world, 61);
        world.checks.request.retry = Some(check(&world).watch.since);
        assert_eq!(step(&mut world, 70).pods[0].first_ready, None, "a retry forgets it");
    }
}

#[test]
fn a_step_that_is_left_answers_its_comparisons_but_not_by_a_pass_under_weights() {
    for (world, compared) in
        [(waiting(1), &["cpu", "errors", "latency"][..]), (shared(1, 5), &["errors", "latency"])]
    {
        let mut world = checked(world);
        assert!(step(&mut world, 0).awaits_approval);
        let look = look(&[ELSEWHERE, PASSED, SKIPPED]);
        report(
            &mut world,
            Look { lacks_comparison: true, compared: vec!["latency".into()], ..look },
        );
        assert_eq!(step(&mut world, 1).baseline.unwrap().compared, ["latency"]);
        assert_eq!(check(&world).worst().map(|it| it.reason), Some(Reason::NoStablePods));
        canary(&mut world, |it| it.state = StepState::StepReady);
        assert_eq!(step(&mut world, 2).baseline.unwrap().compared, compared);
    }
}

#[test]
fn a_skip_that_counted_on_a_person_does_not_end_a_step_that_was_approved_meanwhile() {
    let mut world = checked(waiting(1));
    step(&mut world, 0);
    report(&mut world, look(&[SKIPPED]));
    canary(&mut world, |it| it.state = StepState::StepReady);
    assert!(!step(&mut world, 1).awaits_approval && check(&world).holds_step());
}

#[test]
fn while_the_last_stable_pod_may_come_back_the_history_can_only_fail_a_comparison() {
    let source = CheckSource::Query(Query::default());
    let check = Check::new("cpu", source);
    let spec = Spec { checks: vec![check], ..Spec::default() };
    for (result, updated, verdict) in [
        (PASSED, false, Verdict::Passed),
        (PASSED, true, Verdict::Watching),
        (SKIPPED, true, Verdict::Watching),
        (ELSEWHERE, true, Verdict::Skipped),
        (("cpu", Verdict::Failed, Reason::WorseThanStable), true, Verdict::Failed),
    ] {
        let pods = vec![analysis::Pod { updated, ..Default::default() }];
        let mut reading = Reading::new(Watch::default(), &spec, look(&[result]), now());
        reading.hold_for_missing_pods(&spec, &Step { pods, ..Step::default() });
        assert_eq!(reading.look.verdict(), verdict, "{result:?}");
    }
}
