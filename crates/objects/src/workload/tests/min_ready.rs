use super::*;

fn idle(deadline: i32) -> Value {
    let bounds = json!({"maxSurge": 0, "maxUnavailable": "30%"});
    object(json!({
        "minReadySeconds": 5, "progressDeadlineSeconds": deadline,
        "strategy": {"type": "RollingUpdate", "rollingUpdate": bounds},
    }))
}

fn hold(object: &Value, min_ready_gate: bool) -> Value {
    let by = HoldRequest {
        choice: HoldChoice { min_ready_gate, ..HoldChoice::default() },
        ..HoldRequest::before("web")
    };
    with(object, Kind::Deployment.hold(object, &by))
}

fn restored(object: &Value) -> Value {
    with(&object["spec"], Kind::Deployment.unheld_spec(object))
}

#[test]
fn holding_twice_keeps_the_users_values_even_without_a_deadline() {
    for own in [idle(60), idle(i32::MAX)] {
        let held = hold(&own, true);
        assert_ne!(held["spec"], own["spec"]);
        assert_eq!(hold(&held, false), held);
        assert_eq!(restored(&held), own["spec"]);
    }
}

#[test]
fn the_operators_window_passes_the_webhook_and_survives_a_replace() {
    let held = hold(&idle(60), true);
    let open = with(&held, window_patch(&held, IntOrPercent::Int(4)));
    assert_eq!(Kind::Deployment.keep_held(&held, &open, KeepHeld::default()), json!({}));
    assert_eq!(with(&idle(60), Kind::Deployment.keep_held(&open, &idle(60), ALL)), open);
}

#[test]
fn a_template_right_after_the_hand_back_is_held_by_the_gates_strategy() {
    let marked = annotated(&idle(60), &[(IN_PROGRESSING, "m")]);
    let keep = KeepHeld {
        restart: true,
        choice: HoldChoice { min_ready_gate: true, ..HoldChoice::default() },
        ..KeepHeld::default()
    };
    let held = with(&marked, Kind::Deployment.keep_held(&marked, &marked, keep));
    assert_eq!(held["spec"], hold(&idle(60), true)["spec"]);
}

#[test]
fn stale_annotations_do_not_select_the_strategy() {
    let held = hold(&annotated(&idle(60), &[(ORIGINAL_MIN_READY, "9")]), false);
    assert_eq!(held, hold(&idle(60), false));
}

#[test]
fn any_annotations_restore_a_valid_spec() {
    let held = annotated(&hold(&idle(60), true), &[(INITIAL_AVAILABILITY, "[")]);
    let texts = ["", "0", "0%", "-1", "7", "700", "101%", "2147483646", "4294967295", "é%"];
    for (a, b) in texts.into_iter().flat_map(|a| texts.map(|b| (a, b))) {
        let saved = [
            (ORIGINAL_MIN_READY, a),
            (ORIGINAL_PROGRESS_DEADLINE, b),
            (ORIGINAL_MAX_UNAVAILABLE, a),
        ];
        let spec = restored(&annotated(&held, &saved));
        let min_ready = number(&spec["minReadySeconds"], 0);
        assert!(
            min_ready <= 700 && min_ready < number(&spec["progressDeadlineSeconds"], 0),
            "{spec}"
        );
        let window = count(&spec["strategy"]["rollingUpdate"]["maxUnavailable"]).unwrap();
        assert!(
            matches!(window, IntOrPercent::Int(1..=0x7fff_ffff) | IntOrPercent::Percent(25)),
            "{spec}"
        );
    }
}
