//! Routing: the order of its changes, and what each of them waits for.

use engine::front::Style;
use engine::front::rollout::{
    Action, ConditionKind, Reason, ReleasePhase, Status, StepState, World, decide,
};
use engine::quantity::IntOrPercent::Int;
use engine::traffic::{
    CanaryPods, Network, Routing, Split, Targets, TrafficProblem, TrafficSpec, TrafficStatus,
};
use jiff::SignedDuration;

use super::fixture::*;

fn targets() -> Targets {
    Targets { service: "web".to_owned(), http_route: Some("web".to_owned()), ..Targets::default() }
}

/// The steps of 20 % and 60 % get 5 % and 50 % of the requests. All Pods are ready.
pub(crate) fn routed(mut world: World) -> World {
    let steps = vec![Some(Split::share(5)), Some(Split::share(50)), None];
    let grace = SignedDuration::from_secs(3);
    world.rollout.traffic = Some(TrafficSpec { entries: vec![targets()], grace, steps });
    world.network = Some(Network { in_sync: true, ..Network::default() });
    let workload = world.workload.clone().expect("a workload");
    let new = if workload.marked { workload.updated } else { 0 };
    ready(&mut world, workload.replicas - new, new);
    world
}

/// At the end of a step, with its share in effect.
pub(crate) fn shared(step: u32, weight: u8) -> World {
    let mut world = routed(waiting(step));
    let routing = Routing {
        pin: Some("v1".to_owned()),
        canary: Some(CanaryPods::Revision("hash-v2".to_owned())),
        split: Some(Split::share(weight)),
    };
    network(&mut world).found = routing.clone();
    world.status.traffic = Some(TrafficStatus {
        entries: vec![targets()],
        routing,
        applied: Some(ago(60)),
        ..Default::default()
    });
    world
}

pub(crate) fn network(world: &mut World) -> &mut Network {
    world.network.as_mut().expect("it is routed")
}

pub(crate) fn ready(world: &mut World, old: u32, new: u32) {
    let network = network(world);
    network.stable_pods = [("v1".to_owned(), old), ("hash-v2".to_owned(), new)].into();
    network.canary_pods = network.stable_pods.clone();
}

pub(crate) fn roll_back(world: &mut World) {
    set(world, |it| (it.update_revision, it.in_rollback) = ("v1".to_owned(), true));
}

fn say_routing(Routing { pin, canary, split }: &Routing) -> String {
    let canary = canary.as_ref().map_or("-", |it| match it {
        CanaryPods::Revision(label) => label,
        CanaryPods::All => "all",
    });
    let weight = split.and_then(|it| it.weight).map_or("-".to_owned(), |it| format!("{it}%"));
    format!("{} {canary} {weight}", pin.as_deref().unwrap_or("-"))
}

/// Reconciles once a second until another action comes, or for a minute. Each write is `second: pin canary share`.
pub(crate) fn writes(world: &mut World) -> Vec<String> {
    // The clock starts over, long after whatever was applied before.
    if let Some(applied) = world.status.traffic.as_mut().and_then(|it| it.applied.as_mut()) {
        *applied = ago(60);
    }
    let mut writes = Vec::new();
    for second in 0..60 {
        let decision = decide(world, now() + SignedDuration::from_secs(second));
        world.status = decision.status;
        match &decision.action {
            Some(Action::Route(_, routing)) => {
                network(world).found = routing.clone();
                writes.push(format!("{second}: {}", say_routing(routing)));
            }
            Some(other) => return [writes, vec![format!("{second}: {}", other.name())]].concat(),
            None => {}
        }
    }
    writes
}

pub(crate) fn message(status: &Status, kind: ConditionKind) -> &str {
    status.condition(kind).map_or("", |it| &it.message)
}

#[test]
fn the_service_is_pinned_a_grace_period_before_the_first_new_pod() {
    let mut world = routed(rolling(1, StepState::BeforeStepUpgrade));
    world.release = None;
    ready(&mut world, 5, 0);
    assert_eq!(writes(&mut world), ["0: v1 - -", "4: create-release"]);
}

#[test]
fn subsets_exist_a_grace_period_before_and_after_a_pin_names_them() {
    let entries = vec![Targets { canary: engine::traffic::CanaryService::Disabled, ..targets() }];
    let mut world = routed(rolling(1, StepState::BeforeStepUpgrade));
    world.rollout.traffic.as_mut().unwrap().entries.clone_from(&entries);
    world.release = None;
    ready(&mut world, 5, 0);
    let mut without_new_pods = world.clone();
    assert_eq!(writes(&mut world), ["0: - all -", "4: v1 all -", "8: create-release"]);
    without_new_pods.rollout.steps.as_mut().unwrap()[0].replicas = Int(0);
    assert_eq!(writes(&mut without_new_pods), ["0: create-release"]);

    let mut world = shared(2, 50);
    let record = world.status.traffic.as_mut().unwrap();
    (record.entries, record.routing.canary, record.routing.split) = (entries, None, None);
    world.rollout.disabled = true;
    assert_eq!(writes(&mut world)[..2], ["0: - all -", "4: - - -"]);
}

#[test]
fn the_canary_service_exists_a_grace_period_before_a_route_names_it() {
    let mut world = routed(rolling(1, StepState::StepUpgrade));
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -", "4: v1 hash-v2 5%"]);
    assert_eq!(world.status.canary.map(|it| it.state), Some(StepState::StepPaused));
}

#[test]
fn a_step_without_routing_unpins_before_it_restores_the_routes() {
    let mut world = shared(2, 50);
    canary(&mut world, |it| it.state = StepState::StepReady);
    assert_eq!(
        writes(&mut world),
        ["0: - hash-v2 50%", "4: - hash-v2 -", "8: - - -", "12: update-release"]
    );
    assert_eq!(world.status.traffic, None);
}

#[test]
fn a_jump_back_lowers_the_share_before_it_waits_for_pods() {
    let mut world = shared(2, 50);
    canary(&mut world, |it| it.next_step = 1);
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 5%", "1: update-release"]);
}

#[test]
fn a_scale_down_that_leaves_no_old_pod_unpins_at_once() {
    let mut world = shared(1, 5);
    set(&mut world, |it| (it.replicas, it.generation) = (1, 3));
    assert_eq!(writes(&mut world), ["0: - hash-v2 5%"]);
}

#[test]
fn a_scale_down_that_leaves_no_new_pod_takes_the_share_away_and_keeps_the_pin() {
    let mut world = shared(1, 5);
    world.status.inherited_replicas = Some(5);
    set(&mut world, |it| it.replicas = 1);
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -", "4: v1 - -"]);
}

#[test]
fn a_canary_without_ready_pods_gets_nothing_until_one_is_back() {
    let mut world = shared(1, 5);
    ready(&mut world, 4, 0);
    assert_eq!(notice_reasons(&decide(&world, now())), ["CanaryDown"]);
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 0%"]);
    ready(&mut world, 4, 1);
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 5%"]);
}

#[test]
fn a_stable_service_without_ready_pods_is_unpinned_even_in_a_pause() {
    let mut world = shared(1, 5);
    world.rollout.paused = true;
    ready(&mut world, 0, 1);
    assert_eq!(writes(&mut world), ["0: - hash-v2 5%", "1: update-release"]);
}

#[test]
fn what_somebody_has_undone_is_written_again() {
    let mut world = shared(1, 5);
    network(&mut world).in_sync = false;
    let decision = decide(&world, now());
    let traffic = decision.status.traffic.expect("it stays");
    assert_eq!(traffic.applied, None);
    assert_eq!(decision.action, Some(Action::Route(vec![targets()], traffic.routing)));
}

#[test]
fn a_rollback_takes_the_traffic_back_first_and_unpins_last() {
    let mut world = shared(1, 5);
    roll_back(&mut world);
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -", "4: promote-release"]);
    world.release = None;
    set(&mut world, |it| (it.marked, it.updated, it.old) = (false, 5, 0));
    assert_eq!(writes(&mut world), [""; 0], "an abandoned Pod is still ready");
    ready(&mut world, 5, 0);
    assert_eq!(writes(&mut world), ["0: - hash-v2 -", "4: - - -"]);
    assert_eq!(world.status.traffic, None);
}

#[test]
fn a_large_share_returns_no_faster_than_the_stable_pods() {
    let mut world = shared(2, 50);
    roll_back(&mut world);
    assert_eq!(writes(&mut world), ["0: v1 all 50%", "4: promote-release"]);
    ready(&mut world, 4, 1);
    assert_eq!(writes(&mut world)[0], "0: v1 all -");
}

#[test]
fn a_third_version_keeps_the_pin_and_takes_the_share_away_before_the_pods() {
    let mut world = shared(1, 5);
    set(&mut world, |it| {
        (it.update_revision, it.pod_template_hash) = ("v3".to_owned(), String::new());
    });
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -", "4: delete-release"]);
}

#[test]
fn a_few_stable_pods_are_not_pinned_late() {
    let mut world = routed(rolling(1, StepState::BeforeStepUpgrade));
    world.release = None;
    ready(&mut world, 1, 4);
    assert_eq!(writes(&mut world), ["0: create-release"]);
}

#[test]
fn blue_green_sends_everything_to_the_new_pods_before_the_old_ones_go() {
    let mut world = shared(3, 50);
    world.rollout.style = Style::BlueGreen;
    world.rollout.traffic.as_mut().expect("routed").steps[2] = Some(Split::share(50));
    ready(&mut world, 5, 5);
    assert_eq!(writes(&mut world), [""; 0], "its last step pauses");
    canary(&mut world, |it| it.state = StepState::StepReady);
    assert_eq!(
        writes(&mut world),
        ["0: v1 hash-v2 100%", "4: - hash-v2 100%", "8: promote-release"]
    );
    on_release(&mut world, |it| {
        (it.plan.partition, it.phase) = (None, Some(ReleasePhase::Completed));
    });
    assert_eq!(writes(&mut world), ["0: - hash-v2 -", "4: - - -", "8: delete-release"]);
}

#[test]
fn a_deletion_restores_what_is_recorded_even_without_the_spec_and_the_workload() {
    let mut world = shared(1, 5);
    (world.rollout.deleted, world.rollout.traffic, world.workload) = (true, None, None);
    assert_eq!(
        writes(&mut world),
        ["0: - hash-v2 5%", "4: - hash-v2 -", "8: - - -", "12: delete-release"]
    );
}

#[test]
fn a_gateway_that_does_not_confirm_holds_the_pods_unless_the_rollout_is_disabled() {
    let mut world = shared(1, 5);
    roll_back(&mut world);
    network(&mut world).unconfirmed = Some("Gateway edge is behind".to_owned());
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -"]);
    assert!(message(&world.status, ConditionKind::Stuck).starts_with("Gateway edge is behind"));
    world.rollout.disabled = true;
    assert_eq!(writes(&mut world).last().map(String::as_str), Some("8: promote-release"));
}

#[test]
fn a_canary_service_that_is_refused_does_not_keep_the_pin_in_place() {
    let mut world = shared(1, 5);
    world.rollout.disabled = true;
    let refused = TrafficProblem { reason: Reason::CannotRoute, message: "quota".to_owned() };
    (network(&mut world).problem, network(&mut world).in_sync) = (Some(refused), false);
    network(&mut world).found.canary = None;
    assert_eq!(writes(&mut world)[0], "0: - - -");
}

#[test]
fn a_missing_stable_service_does_not_take_the_share_from_the_canary() {
    let mut world = shared(1, 5);
    let missing =
        TrafficProblem { reason: Reason::TrafficTargetNotFound, message: "gone".to_owned() };
    (network(&mut world).problem, network(&mut world).stable_pods) = (Some(missing), [].into());
    assert_eq!(writes(&mut world), [""; 0]);
}

#[test]
fn a_step_that_is_edited_to_cover_all_pods_waits_for_the_unpin() {
    let mut world = shared(1, 5);
    (world.rollout.steps, world.rollout.hash) =
        (Ok(steps(&[Int(5), Int(5), Int(5)])), "new".to_owned());
    world.rollout.marked_hash = Some("new".to_owned());
    assert_eq!(writes(&mut world), ["0: - hash-v2 5%", "4: update-release"]);
}

#[test]
fn a_problem_is_shown_at_rest_and_holds_the_first_step() {
    let problem =
        TrafficProblem { reason: Reason::TrafficForbidden, message: "may not".to_owned() };
    let mut first = rolling(1, StepState::BeforeStepUpgrade);
    first.release = None;
    for mut world in [routed(healthy()), routed(first)] {
        network(&mut world).problem = Some(problem.clone());
        assert_eq!(writes(&mut world), [""; 0]);
        assert_eq!(message(&world.status, ConditionKind::Blocked), "may not");
    }
}

#[test]
fn marks_without_a_record_are_taken_up_and_restored_in_order() {
    let mut world = routed(healthy());
    network(&mut world).found = shared(1, 5).status.traffic.expect("routed").routing;
    ready(&mut world, 4, 1);
    let first = decide(&world, now());
    (world.status, network(&mut world).found) = (first.status, Routing::default());
    assert_eq!(writes(&mut world), ["3: - hash-v2 -", "7: - - -"]);
}

#[test]
fn an_upgrade_starts_no_release_of_a_rollout_that_was_not_served() {
    let mut unheld = changed();
    set(&mut unheld, |it| it.marked = false);
    for (mut world, after_edit) in
        [(changed(), vec!["3: v1 - -", "7: create-release"]), (unheld, vec![])]
    {
        world.rollout.not_served = Some("traffic routing is not supported".to_owned());
        assert_eq!(writes(&mut world), [""; 0]);
        world.rollout.not_served = None;
        let mut world = routed(world);
        assert_eq!(writes(&mut world), [""; 0]);
        world.rollout.generation += 1;
        assert_eq!(writes(&mut world), after_edit);
    }
}

/// As an operator leaves it that finds a mistake in its routing.
fn refused_before(mut world: World) -> World {
    let mut before = world.clone();
    before.rollout.steps = Err("TrafficRoutings are not set".to_owned());
    (before.rollout.traffic, before.network, before.status.traffic) = (None, None, None);
    world.status = decide(&before, now()).status;
    world
}

#[test]
fn an_upgrade_moves_nothing_of_a_rollout_that_was_invalid_until_an_edit() {
    let mut left_over = routed(healthy());
    network(&mut left_over).found = shared(1, 5).status.traffic.expect("routed").routing;
    let mut rolled_back = shared(1, 5);
    roll_back(&mut rolled_back);
    let in_step = routed(rolling(1, StepState::StepUpgrade));
    for world in [routed(changed()), in_step, left_over, rolled_back] {
        let mut world = refused_before(world);
        // The routes are listed after the Rollout.
        world.status = decide(&World { network: None, ..world.clone() }, now()).status;
        for _ in 0..3 {
            let decision = decide(&world, now());
            assert_eq!(decision.action, None);
            world.status = decision.status;
        }
        assert!(world.status.message.contains("edit the Rollout"), "{}", world.status.message);
        world.rollout.generation += 1;
        assert_ne!(writes(&mut world), [""; 0]);
    }
}

#[test]
fn after_an_upgrade_a_rollback_or_a_rollout_at_rest_needs_no_edit() {
    let mut world = refused_before(shared(1, 5));
    world.status = decide(&world, now()).status;
    roll_back(&mut world);
    assert_ne!(writes(&mut world), [""; 0]);
    let at_rest = decide(&refused_before(routed(healthy())), now());
    assert_eq!((at_rest.action, at_rest.status.message.as_str()), (None, "rollout is healthy"));
}

#[test]
fn a_look_up_holds_the_first_weight_but_no_rollback() {
    let mut world = routed(rolling(1, StepState::StepUpgrade));
    network(&mut world).looking_up = true;
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 -"]);
    network(&mut world).looking_up = false;
    assert_eq!(writes(&mut world), ["0: v1 hash-v2 5%"]);
    let [usual, meanwhile] = [false, true].map(|looking_up| {
        let mut world = shared(1, 5);
        network(&mut world).looking_up = looking_up;
        roll_back(&mut world);
        writes(&mut world)
    });
    assert_eq!(meanwhile, usual);
}
