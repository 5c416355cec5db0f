//! The health gate. In all these cases the BatchRelease still says that its batch is ready.

use engine::front::rollout::{
    ConditionKind, Decision, Pause, Reason, StepState, World, decide, probation,
};
use engine::world::{Pod, PodFields, PodPhase, Restart};

use super::fixture::{ago, canary, check, condition, now, rolling, set, waiting};

/// Adds an updated Pod that has restarted this often and has been ready for this many seconds.
pub(crate) fn with_pod(mut world: World, restarts: u32, ready_for: Option<i64>) -> World {
    let pod = Pod::from(PodFields {
        name: "web-4".into(),
        uid: "pod-4".into(),
        resource_version: "1".into(),
        ordinal: 4,
        node: None,
        ip: None,
        revision: "v2".into(),
        version: "v2".into(),
        phase: PodPhase::Running,
        ready_since: ready_for.map(ago),
        created: ago(3600),
        deletion: None,
        finalizers: Vec::new(),
        trouble: None,
        warning: None,
        unready_since: None,
        restart: (restarts > 0).then(|| Restart {
            at: ago(ready_for.unwrap_or(0) + 10),
            count: restarts,
            ..Restart::default()
        }),
        init_container: None,
        readiness_gate: None,
        node_state: Default::default(),
        was_ready: false,
    });
    set(&mut world, |it| it.updated_pods.pods.push(pod));
    world
}

fn blocked(decision: &Decision) -> Option<Reason> {
    decision.status.condition(ConditionKind::Blocked).map(|it| it.reason)
}

fn step(world: &World) -> u32 {
    decide(world, now()).status.canary.expect("a release").current_step
}

fn after_pause(seconds: u32) -> World {
    let mut world = waiting(1);
    world.rollout.steps.as_mut().expect("steps")[0].pause = Pause::Seconds(seconds);
    canary(&mut world, |it| it.last_update = Some(ago(1000)));
    world
}

#[test]
fn a_pause_ends_when_a_restarted_pod_has_been_ready_for_all_of_it() {
    for pause in [30, 600] {
        let early = with_pod(after_pause(pause), 3, Some(i64::from(pause) - 1));
        let decision = check(&early, "Progressing InRolling 1>2 StepPaused: -");
        assert!(decision.wake.is_some_and(|at| at > now()));
        assert_eq!(step(&with_pod(after_pause(pause), 3, Some(pause.into()))), 2);
    }
    assert_eq!(step(&with_pod(after_pause(0), 3, Some(59))), 1);
}

#[test]
fn the_next_step_does_not_repeat_a_probation() {
    let world = with_pod(after_pause(30), 3, Some(30));
    let next = probation(&world.rollout, &decide(&world, now()).status.canary.unwrap());
    assert_eq!((next.period.as_secs(), next.cleared), (60, Some(ago(30))));
}

#[test]
fn an_approval_is_kept_until_a_restarted_pod_has_been_ready_for_a_minute() {
    let approved = |seconds| with_pod(rolling(1, StepState::StepReady), 3, Some(seconds));
    check(&approved(59), "Progressing InRolling 1>2 StepReady: -");
    assert_eq!(step(&approved(60)), 2);
}

#[test]
fn a_waiting_step_with_dead_pods_is_blocked() {
    for (restarts, ready_for, reason) in [
        (1, None, Some(Reason::PodsRestarting)),
        (2, Some(3), Some(Reason::PodsRestarting)),
        (0, None, Some(Reason::PodsNotReady)),
        (1, Some(3), None),
        (2, Some(60), None),
    ] {
        let mut world = with_pod(waiting(1), restarts, ready_for);
        let decision = check(&world, "Progressing InRolling 1>2 StepPaused: -");
        assert_eq!(blocked(&decision), reason);
        assert_eq!(decision.status.message.contains("Pod web-4"), reason.is_some());
        world.rollout.paused = true;
        assert_eq!(blocked(&decide(&world, now())), reason);
    }
}

#[test]
fn a_pod_that_is_added_during_a_pause_may_take_time_to_start() {
    let mut world = with_pod(waiting(1), 0, None);
    set(&mut world, |it| it.updated_pods.pods[0].created = ago(5));
    assert_eq!(blocked(&decide(&world, now())), None);
}

#[test]
fn a_release_does_not_succeed_over_crashing_pods_but_a_rollback_ends() {
    check(&with_pod(waiting(3), 3, Some(3)), "Progressing InRolling 3>-1 StepReady: -");
    let succeeded = |reason, seconds| {
        let mut world = with_pod(rolling(3, StepState::Completed), 3, Some(seconds));
        (world.release, world.status.conditions) = (None, vec![condition(reason, "")]);
        set(&mut world, |it| it.marked = false);
        decide(&world, now()).status.condition(ConditionKind::Succeeded).map(|it| it.holds)
    };
    assert_eq!(succeeded(Reason::Finalising, 3), None);
    assert_eq!(succeeded(Reason::Finalising, 60), Some(true));
    assert_eq!(succeeded(Reason::Cancelling, 3), Some(false));
}
