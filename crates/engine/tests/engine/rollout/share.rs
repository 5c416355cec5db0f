//! The effective share: what is reported, what waits for it, and the leaks that must stay closed.

use engine::front::Style;
use engine::front::rollout::ConditionKind::{self, Blocked, TrafficDiverged};
use engine::front::rollout::{Action, Finalising, Pause, Reason, StepState, World, decide};
use engine::quantity::IntOrPercent::Int;
use engine::traffic::{CanaryPods, EffectiveShare, Routing, Split, TrafficProblem};
use engine::world::PodFields;
use jiff::SignedDuration;

use super::fixture::*;
use super::health::with_pod;
use super::traffic::{message, network, ready, roll_back, routed, shared, writes};

fn share(world: &World) -> EffectiveShare {
    decide(world, now()).status.share.expect("it is reported")
}

fn reason(world: &World, kind: ConditionKind) -> Option<Reason> {
    world.status.condition(kind).map(|it| it.reason)
}

fn position(world: &World) -> (u32, StepState) {
    world.status.canary.as_ref().map(|it| (it.current_step, it.state)).expect("a release")
}

/// Reconciles once, and returns the reasons of the Events.
fn reconcile(world: &mut World, second: i64) -> Vec<String> {
    let decision = decide(world, now() + SignedDuration::from_secs(second));
    world.status = decision.status.clone();
    notice_reasons(&decision)
}

fn refuse(world: &mut World) {
    let message = "a policy names only Service web".to_owned();
    network(world).refusal = Some(TrafficProblem { reason: Reason::CannotRoute, message });
}

#[test]
fn the_share_follows_the_objects_and_not_the_record() {
    let mut world = shared(1, 5);
    let none = EffectiveShare::default();
    ready(&mut world, 4, 6);
    assert_eq!(share(&world), EffectiveShare { updated: 5, stable: 95, ..none });
    network(&mut world).found.pin = None;
    assert_eq!(share(&world), EffectiveShare { updated: 62, stable: 38, ..none });
    (network(&mut world).found.canary, network(&mut world).other_pods) = (None, 9);
    assert_eq!(
        share(&world),
        EffectiveShare { updated: 30, stable: 20, other_workloads: 45, failing: 5, ..none }
    );
}

#[test]
fn one_pod_in_a_thousand_is_not_rounded_away() {
    let mut world = routed(upgrading(3));
    ready(&mut world, 999, 1);
    assert_eq!((share(&world).updated, share(&world).stable), (1, 99));
}

#[test]
fn a_rollback_reports_what_the_abandoned_revision_still_gets() {
    let mut world = shared(2, 50);
    roll_back(&mut world);
    writes(&mut world);
    assert_eq!((share(&world).updated, share(&world).abandoned), (0, 30));
}

#[test]
fn a_jump_back_from_an_unrouted_step_pins_again() {
    let mut world = routed(rolling(1, StepState::BeforeStepUpgrade));
    ready(&mut world, 2, 3);
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -", "4: v1 hash-v2 5%"]);
    assert_eq!((share(&world).updated, position(&world).1), (5, StepState::StepPaused));
}

#[test]
fn with_too_few_old_pods_for_the_pin_the_step_does_not_pause() {
    let mut world = routed(rolling(1, StepState::BeforeStepUpgrade));
    ready(&mut world, 1, 4);
    assert_eq!(writes(&mut world), ["0: - hash-v2 -"]);
    assert_eq!(position(&world).1, StepState::StepTrafficRouting);
    assert_eq!(reason(&world, Blocked), Some(Reason::TooFewStablePods));
    let says = message(&world.status, TrafficDiverged);
    assert!(
        says.starts_with("the new Pods get 80% of the requests, and step 1 asks for 5%: 1 of 5"),
        "{says}"
    );
}

#[test]
fn the_loss_of_the_stable_side_is_told_once_and_the_pin_returns_with_it() {
    let mut world = shared(1, 5);
    ready(&mut world, 0, 1);
    assert_eq!(reconcile(&mut world, 0), ["StableDown"]);
    network(&mut world).found.pin = None;
    assert_eq!(reconcile(&mut world, 1), [""; 0]);
    assert_eq!(
        (share(&world).updated, reason(&world, TrafficDiverged)),
        (100, Some(Reason::StableDown))
    );

    world.rollout.paused = true;
    ready(&mut world, 2, 1);
    assert_eq!(writes(&mut world)[0], "0: v1 hash-v2 5%");
    assert_eq!((reason(&world, TrafficDiverged), reason(&world, Blocked)), (None, None));
}

#[test]
fn a_timed_pause_counts_only_the_time_with_its_share() {
    let mut world = shared(1, 5);
    world.rollout.steps.as_mut().expect("valid")[0].pause = Pause::Seconds(30);
    canary(&mut world, |it| it.last_update = Some(ago(10)));
    let intact = world.network.clone();
    (network(&mut world).found.split, network(&mut world).in_sync) = (None, false);
    assert_eq!(reconcile(&mut world, 0), ["RoutingUndone"]);
    assert_eq!(reconcile(&mut world, 99), [""; 0]);
    world.network = intact;
    for (second, step) in [(100, 1), (119, 1), (120, 2)] {
        reconcile(&mut world, second);
        assert_eq!(position(&world).0, step, "at {second} s");
    }
}

#[test]
fn a_share_that_the_objects_do_not_take_starts_no_pause() {
    let mut world = shared(1, 5);
    canary(&mut world, |it| it.state = StepState::StepTrafficRouting);
    network(&mut world).found.split = None;
    writes(&mut world);
    assert_eq!(position(&world).1, StepState::StepTrafficRouting);
    assert!(reason(&world, TrafficDiverged).is_some());

    (network(&mut world).found.split, network(&mut world).unverified) =
        (Some(Split::share(5)), true);
    writes(&mut world);
    assert_eq!((position(&world).1, share(&world).unverified), (StepState::StepPaused, true));
}

/// At step 1 of a third version, which came at the step of 50 %.
fn third_version(reverts: bool) -> (World, Vec<String>) {
    let mut world = shared(2, 50);
    set(&mut world, |it| {
        (it.update_revision, it.pod_template_hash) = ("v3".to_owned(), String::new());
        (it.updated, it.old, it.reverts) = (0, 5, reverts);
    });
    let withdrawn = writes(&mut world);
    world.release = None;
    writes(&mut world);
    (world, withdrawn)
}

#[test]
fn a_third_version_gets_no_pod_until_the_share_of_the_second_has_returned() {
    let (mut world, withdrawn) = third_version(true);
    assert_eq!(withdrawn, ["0: v1 all 50%", "4: delete-release"]);
    let Some(Action::Create(plan)) = decide(&world, now()).action else { panic!("no plan") };
    assert_eq!(plan.batches, [Int(0); 3]);
    world.release = Some(release(1, 0));
    on_release(&mut world, |it| it.plan = plan);
    assert_eq!(writes(&mut world), [""; 0]);
    assert_eq!(reason(&world, TrafficDiverged), Some(Reason::AbandonedPodsServe));

    let mut late = world.clone();
    late.rollout.progress_deadline = SignedDuration::from_secs(20);
    assert!(
        writes(&mut late)[0].ends_with("v1 all -"),
        "stable Pods that never come hold up no fix"
    );

    ready(&mut world, 4, 1);
    assert_eq!(writes(&mut world), ["0: v1 all -", "4: update-release"]);
}

#[test]
fn where_no_pod_can_go_back_a_third_version_takes_the_share_away_at_once() {
    assert_eq!(third_version(false).1, ["0: v1 hash-v2 -", "4: delete-release"]);
}

#[test]
fn a_refusal_takes_the_share_back_and_blocks_only_routed_steps() {
    let mut world = shared(1, 5);
    refuse(&mut world);
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -"]);
    assert_eq!(reason(&world, Blocked), Some(Reason::CannotRoute));

    let (mut back, mut last) = (world.clone(), world.clone());
    roll_back(&mut back);
    assert_eq!(
        (writes(&mut back), reason(&back, Blocked)),
        (vec!["0: promote-release".to_owned()], None)
    );
    canary(&mut last, |it| it.next_step = 3);
    assert_eq!(writes(&mut last), ["0: - hash-v2 -", "4: - - -", "8: update-release"]);

    network(&mut world).refusal = None;
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 5%"]);
}

#[test]
fn a_warning_is_sent_once_and_holds_nothing() {
    let mut world = shared(1, 5);
    let message = "it also selects Deployment api".to_owned();
    network(&mut world).warnings = vec![TrafficProblem { reason: Reason::SharedService, message }];
    assert_eq!(reconcile(&mut world, 0), ["SharedService"]);
    // As an older CRD does.
    world.status.traffic_warnings.clear();
    assert_eq!(reconcile(&mut world, 1), [""; 0]);
    assert_eq!((world.status.traffic_warnings.len(), reason(&world, Blocked)), (1, None));
}

#[test]
fn a_pod_that_waits_for_a_readiness_gate_is_put_behind_a_route_without_requests() {
    let mut world = with_pod(routed(upgrading(1)), 0, None);
    ready(&mut world, 5, 0);
    assert_eq!(writes(&mut world), ["0: v1 - -", "4: v1 hash-v2 -"]);
    set(&mut world, |it| {
        let (pod, readiness_gate) =
            (&mut it.updated_pods.pods[0], Some("example.com/lb".to_owned()));
        *pod = PodFields { readiness_gate, ..(**pod).clone() }.into();
    });
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 0%"]);
}

#[test]
fn a_rollback_waits_a_minute_for_a_silent_gateway() {
    let mut world = shared(1, 5);
    roll_back(&mut world);
    network(&mut world).unconfirmed = Some("Gateway edge is behind".to_owned());
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -"]);
    let route = engine::traffic::GatewayRoute::Http("web".to_owned());
    network(&mut world).route_generations = [(route.clone(), 9)].into();
    reconcile(&mut world, 61);
    assert_eq!(world.status.traffic.as_ref().map(|it| it.route_generations[&route]), Some(9));
    assert_eq!(writes(&mut world), ["0: promote-release"]);
}

#[test]
fn a_canary_with_all_requests_keeps_them_until_the_old_pods_are_gone() {
    let mut world = shared(3, 100);
    world.rollout.style = Style::Canary;
    world.rollout.traffic.as_mut().expect("routed").steps[2] = Some(Split::share(100));
    ready(&mut world, 5, 5);
    assert_eq!(writes(&mut world), ["0: - hash-v2 100%", "4: promote-release"]);
    on_release(&mut world, |it| it.plan.partition = None);
    assert_eq!(writes(&mut world), [""; 0]);
    assert_eq!(network(&mut world).found.canary, Some(CanaryPods::Revision("hash-v2".to_owned())));
    ready(&mut world, 0, 10);
    writes(&mut world);
    assert_eq!(network(&mut world).found, Routing::default());
}

#[test]
fn a_block_outlasts_a_restart() {
    let mut world = shared(1, 5);
    refuse(&mut world);
    writes(&mut world);
    let mut read = world.network.take().expect("it is routed");
    reconcile(&mut world, 60);
    assert_eq!(reason(&world, Blocked), Some(Reason::CannotRoute));
    (read.refusal, read.looking_up) = (None, true);
    world.network = Some(read);
    reconcile(&mut world, 61);
    assert_eq!(reason(&world, Blocked), Some(Reason::CannotRoute));
    network(&mut world).looking_up = false;
    reconcile(&mut world, 62);
    assert_eq!(reason(&world, Blocked), None);
}

#[test]
fn on_the_way_to_an_unrouted_step_the_new_pods_get_no_more_than_its_part() {
    let mut world = shared(2, 50);
    world.rollout.traffic.as_mut().expect("routed").steps[1] = None;
    assert_eq!(writes(&mut world), ["0: v1 all 50%", "4: - all 50%", "8: - all -", "12: - - -"]);
}

#[test]
fn a_deployments_own_pods_of_the_canarys_template_count_as_updated() {
    let mut world = routed(upgrading(3));
    world.rollout.style = Style::Canary;
    set(&mut world, |it| it.own_hash = Some("own-v2".to_owned()));
    ready(&mut world, 3, 1);
    network(&mut world).stable_pods.insert("own-v2".to_owned(), 1);
    assert_eq!((share(&world).updated, share(&world).abandoned), (40, 0));
}

#[test]
fn a_leftover_pod_stays_abandoned_while_a_deployment_takes_over() {
    let mut world = with_pod(routed(upgrading(3)), 0, None);
    world.rollout.style = Style::Canary;
    canary(&mut world, |it| it.finalising = Some(Finalising::ResumeWorkload));
    set(&mut world, |it| {
        let pod = (*it.updated_pods.pods[0]).clone();
        it.updated_pods.others = vec![PodFields { revision: "left".to_owned(), ..pod }.into()];
    });
    ready(&mut world, 2, 1);
    network(&mut world).stable_pods.extend([("left".to_owned(), 1), ("canary".to_owned(), 1)]);
    assert_eq!((share(&world).updated, share(&world).abandoned), (40, 20));
}

#[test]
fn the_return_to_a_finished_revision_goes_on_where_it_cannot_be_routed() {
    let mut refused = routed(rolling(1, StepState::StepUpgrade));
    refused.status.history.finished = vec!["v1".to_owned(), "v2".to_owned()];
    let mut down = refused.clone();
    refuse(&mut refused);
    ready(&mut down, 0, 1);
    for (mut world, warning) in [(refused, Reason::CannotRoute), (down, Reason::TooFewStablePods)] {
        assert_eq!(writes(&mut world), [""; 0]);
        assert_eq!((position(&world).1, reason(&world, Blocked)), (StepState::StepPaused, None));
        assert_eq!(reason(&world, ConditionKind::TrafficAtRisk), Some(warning));
    }
}

#[test]
fn a_service_that_is_turned_to_another_workload_is_not_left_empty() {
    let mut world = shared(1, 5);
    let network = network(&mut world);
    let message = "it selects no Pod".to_owned();
    network.problem = Some(TrafficProblem { reason: Reason::CannotRoute, message });
    (network.stable_pods, network.canary_pods, network.other_pods) = ([].into(), [].into(), 2);
    assert_eq!(writes(&mut world), ["0: - hash-v2 0%"]);
    assert_eq!(share(&world).other_workloads, 100);
}

#[test]
fn a_service_without_pods_is_reported_as_failing_and_stops_the_timer() {
    let mut world = shared(2, 50);
    world.rollout.steps.as_mut().expect("valid")[1].pause = Pause::Seconds(15);
    let message = "it selects no Pod".to_owned();
    network(&mut world).problem = Some(TrafficProblem { reason: Reason::CannotRoute, message });
    (network(&mut world).stable_pods, network(&mut world).canary_pods) = Default::default();
    assert_eq!(share(&world).failing, 100);
    for blind in [false, true] {
        network(&mut world).blind = blind;
        writes(&mut world);
        assert_eq!(position(&world), (2, StepState::StepPaused));
    }
}

#[test]
fn a_jump_back_lowers_the_share_of_a_paused_release() {
    let mut world = shared(2, 50);
    world.rollout.paused = true;
    canary(&mut world, |it| it.next_step = 1);
    assert_eq!(writes(&mut world)[0], "0: v1 hash-v2 5%");
}

#[test]
fn after_a_rollback_a_refusal_is_a_warning() {
    let mut world = routed(healthy());
    refuse(&mut world);
    reconcile(&mut world, 0);
    assert_eq!(reason(&world, Blocked), Some(Reason::CannotRoute));
    let mut result = condition(Reason::None, "");
    (result.kind, result.holds) = (ConditionKind::Succeeded, false);
    world.status.conditions.push(result);
    reconcile(&mut world, 1);
    assert_eq!(reason(&world, Blocked), None);
    assert_eq!(reason(&world, ConditionKind::TrafficAtRisk), Some(Reason::CannotRoute));
}
