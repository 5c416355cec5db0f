use fakeapi::web::{deployment, deployment_done, healthy, rollout_at};
use resources::rollout::Rollout;
use serde_json::{Value, json};
use view::state::RolloutState;

fn check(rollout: &Value, workload: &Value, expect: &RolloutState) {
    let rollout: Rollout = serde_json::from_value(rollout.clone()).expect("the fixture works");
    let found = RolloutState::of(&rollout, Some(workload));
    assert_eq!(&found, expect, "{:?}", rollout.status);
}

#[test]
fn a_release_stands_where_its_step_and_its_conditions_say() {
    let at = |canary: Value| rollout_at(&json!({}), &canary);
    let because = |reason: &str| {
        let progressing = json!({"type": "Progressing", "status": "True", "reason": reason,
            "message": ""});
        rollout_at(&json!({"conditions": [progressing]}), &json!({}))
    };
    let held = deployment("v2");
    check(&at(json!({})), &held, &RolloutState::Approval(2));
    check(&at(json!({"currentStepState": "StepUpgrade"})), &held, &RolloutState::Updating(2));
    check(&at(json!({"currentStepState": "StepReady"})), &held, &RolloutState::Approved(2));
    check(&at(json!({"currentStepState": "Completed"})), &held, &RolloutState::Ending);
    check(&because("Initializing"), &held, &RolloutState::Beginning);
    check(&because("Finalising"), &held, &RolloutState::Ending);
    check(&because("Cancelling"), &held, &RolloutState::RollingBack);
    let mut clock = at(json!({}));
    clock["spec"]["strategy"]["canary"]["steps"][1]["pause"] = json!({"duration": 30});
    let until = "2026-11-29T11:58:30Z".parse().ok();
    check(&clock, &held, &RolloutState::TimedPause(2, until));
    clock["spec"]["strategy"]["paused"] = json!(true);
    check(&clock, &held, &RolloutState::Paused(2));
}

#[test]
fn outside_of_a_release_the_phase_says_it_and_the_mark_of_the_workload() {
    let at = |phase: &str| rollout_at(&json!({"phase": phase}), &json!({}));
    let (held, free) = (deployment("v2"), deployment_done());
    check(&healthy("True"), &free, &RolloutState::Healthy);
    check(&healthy("True"), &held, &RolloutState::Held);
    check(&at(""), &free, &RolloutState::Unseen);
    check(&at("Initial"), &free, &RolloutState::Unseen);
    check(&at("Disabling"), &held, &RolloutState::Leaving);
    check(&at("Terminating"), &held, &RolloutState::Leaving);
    check(&at("Disabled"), &free, &RolloutState::Disabled);
    // In mid-release it keeps its step, and an approval would lead to nothing.
    let missing = json!({"type": "WorkloadFound", "status": "False"});
    let gone = rollout_at(&json!({"conditions": [missing]}), &json!({}));
    check(&gone, &Value::Null, &RolloutState::NoWorkload);
    let never = rollout_at(&json!({"phase": "Initial", "conditions": [missing]}), &json!({}));
    check(&never, &Value::Null, &RolloutState::NoWorkload);
}
