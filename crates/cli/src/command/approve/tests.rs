mod checks;

use fakeapi::FakeApi;
use fakeapi::web::{deployment, healthy, rollout_at, standalone_release};
use serde_json::{Value, json};

use super::*;
use crate::testing::{OutputBuffer, flags};

async fn approved(api: &FakeApi, arguments: &[&str]) -> Result<String, String> {
    let buffer = OutputBuffer::default();
    let out = &mut Out::to(buffer.clone());
    let outcome = approve(&api.session(), &flags(arguments), out).await;
    outcome.map(|_| buffer.text()).map_err(|failure| format!("{:?}: {failure}", failure.exit()))
}

/// What is said of a Rollout like this, and the one write, if there is one.
async fn check(rollout: &Value, arguments: &[&str], says: &str, write: Option<Value>) {
    let api = FakeApi::in_steps_with(rollout, &deployment("v2"));
    let said = approved(&api, arguments).await;
    let (Ok(text) | Err(text)) = &said;
    assert!(text.contains(says), "{arguments:?}: {text}");
    assert_eq!(said.is_ok(), write.is_some(), "{text}");
    let written = write.map(
        |canary| json!({"metadata": {"resourceVersion": "88"}, "status": {"canaryStatus": canary}}),
    );
    assert_eq!(api.patches(), Vec::from_iter(written), "{text}");
}

#[tokio::test(start_paused = true)]
async fn a_step_that_waits_is_approved_in_the_status_under_the_version_that_was_read() {
    let ready = Some(json!({"currentStepState": "StepReady"}));
    let waits = rollout_at(&json!({}), &json!({}));
    let says = "rollout default/web step 2 of 3 is approved: step 3 (100%) comes next";
    for name in ["web", "rollout/web", "deployment/web", "batchrelease/web"] {
        check(&waits, &[name], says, ready.clone()).await;
    }
    check(&waits, &["web", "--step=3"], says, ready.clone()).await;
    let api = FakeApi::in_steps();
    approved(&api, &["web"]).await.unwrap();
    let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts/web/status";
    assert_eq!(api.patched(), [path]);
    let mut paused = waits;
    paused["spec"]["strategy"]["paused"] = json!(true);
    check(
        &paused,
        &["web"],
        "it is paused, and continues after:\n  sluice resume rollout/web -n default",
        ready,
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn where_nothing_waits_it_says_what_does_and_the_remedy() {
    async fn refused(rollout: Value, says: &[&str]) {
        for says in says {
            check(&rollout, &["web"], says, None).await;
        }
    }
    let at = |state: &str| rollout_at(&json!({}), &json!({"currentStepState": state}));
    let updating = "has no step that waits for an approval: it waits for the Pods of step 2";
    refused(
        at("StepUpgrade"),
        &["Failed: rollout default/web", updating, "\n  sluice get rollout/web -n default"],
    )
    .await;
    refused(at("StepReady"), &["step 2 is approved"]).await;
    refused(at("Completed"), &["the workload to be handed back"]).await;
    refused(healthy("True"), &["it waits for the next change of its workload"]).await;
    refused(rollout_at(&json!({"phase": "Disabled"}), &json!({})), &["spec.disabled to be unset"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn a_jump_names_another_step_than_the_next() {
    let at = |state: &str| rollout_at(&json!({}), &json!({"currentStepState": state}));
    let jump = |step: i64| Some(json!({"nextStepIndex": step}));
    check(
        &at("StepPaused"),
        &["web", "--step=1"],
        "from step 2 of 3 to step 1; Pods that",
        jump(1),
    )
    .await;
    let first = rollout_at(&json!({}), &json!({"currentStepIndex": 1, "nextStepIndex": 2}));
    check(&first, &["web", "--step=3"], "goes from step 1 of 3 to step 3", jump(3)).await;
    check(&at("StepUpgrade"), &["web", "--step=2"], "from step 2 of 3 to step 2", jump(2)).await;
    check(
        &at("StepUpgrade"),
        &["web", "--step=3"],
        "continues to step 3 by itself after step 2",
        None,
    )
    .await;
    check(&at("StepPaused"), &["web", "--step=9"], "has 3 steps, and 9 is not one of them", None)
        .await;
    check(&healthy("True"), &["web", "--step=2"], "no release in progress", None).await;
}

#[tokio::test(start_paused = true)]
async fn a_conflict_is_looked_at_again_and_refused_where_nothing_waits_any_more() {
    let conflict = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure",
        "code": 409, "reason": "Conflict", "message": "modified", "details": {"name": "web"}});
    let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts/web";
    let waits = rollout_at(&json!({}), &json!({}));
    let mut later = waits.clone();
    later["metadata"]["resourceVersion"] = json!("89");
    let api = FakeApi::in_steps()
        .with_each(path, &[waits.clone(), later])
        .with_each(&format!("{path}/status"), &[conflict.clone(), waits.clone()]);
    approved(&api, &["rollout/web"]).await.unwrap();
    let versions: Vec<Value> =
        api.patches().iter().map(|body| body["metadata"]["resourceVersion"].clone()).collect();
    assert_eq!(versions, ["88", "89"]);
    let gone_on = rollout_at(&json!({}), &json!({"currentStepState": "StepUpgrade"}));
    let api = FakeApi::in_steps()
        .with_each(path, &[waits, gone_on])
        .with_each(&format!("{path}/status"), &[conflict]);
    let words = approved(&api, &["rollout/web"]).await.unwrap_err();
    assert!(words.contains("has no step that waits"), "{words}");
}

#[tokio::test(start_paused = true)]
async fn a_rollout_by_percent_has_nothing_to_approve() {
    let words = approved(&FakeApi::rolling_out(), &["tester"]).await.unwrap_err();
    assert!(words.contains("statefulsetrollout default/tester has no steps"), "{words}");
    assert!(words.contains("raise spec.percent"), "{words}");
}

#[tokio::test(start_paused = true)]
async fn a_batch_release_of_ones_own_goes_on_by_its_partition() {
    async fn check(release: Value, arguments: &[&str], expect: Result<Value, &str>) {
        let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/batchreleases/own";
        let api = FakeApi::default().with(path, &release);
        let said = approved(&api, &[&["batchrelease/own"], arguments].concat()).await;
        match expect {
            Ok(partition) => {
                said.unwrap();
                let written = &api.patches()[0]["spec"]["releasePlan"];
                assert_eq!(written, &json!({"batchPartition": partition}));
            }
            Err(says) => assert!(said.as_ref().is_err_and(|it| it.contains(says)), "{said:?}"),
        }
    }
    let with = |path: &str, value: Value| {
        let mut release = standalone_release();
        *release.pointer_mut(path).unwrap() = value;
        release
    };
    check(standalone_release(), &[], Ok(json!(1))).await;
    check(
        with("/status/canaryStatus/batchState", json!("Upgrading")),
        &[],
        Err("1 of 2 is Upgrading"),
    )
    .await;
    let mut last = with("/spec/releasePlan/batchPartition", json!(1));
    last["status"]["canaryStatus"]["currentBatch"] = json!(1);
    check(last, &[], Ok(json!(null))).await;
    check(standalone_release(), &["--step=3"], Err("has 2 batches; give 1 to 2")).await;
}

#[tokio::test(start_paused = true)]
async fn a_percentage_is_written_unless_it_would_spread_a_failure() {
    for (phase, percent, says, written) in [
        ("RolloutDone", "75", "goes from 50% to 75%", Some(75)),
        ("RolloutDone", "50", "is at 50% already", None),
        ("RolloutDone", "25", "not reverted", Some(25)),
        ("RolloutFailed", "75", "has failed at 50%", None),
    ] {
        let mut rollout = fakeapi::rollout();
        rollout["status"]["phase"] = json!(phase);
        let path =
            "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts/tester";
        let api = FakeApi::default().with(path, &rollout);
        let (Ok(text) | Err(text)) = approved(&api, &["tester", "--percent", percent]).await;
        assert!(text.contains(says), "{text}");
        assert_eq!(api.patches().first().and_then(|it| it[1]["value"].as_i64()), written);
    }
    check(&fakeapi::web::rollout(), &["web", "--percent=50"], "is released in steps", None).await;
}

#[tokio::test(start_paused = true)]
async fn allow_idle_passes_only_if_nothing_is_being_released() {
    let arguments = ["web", "--allow-idle"];
    let idle = FakeApi::in_steps_with(&healthy("True"), &fakeapi::web::deployment_done());
    assert!(approved(&idle, &arguments).await.unwrap().contains("nothing to approve"));
    // The webhook holds a change that the operator has not seen yet.
    check(&healthy("True"), &arguments, "has no step that waits", None).await;
    let ready = Some(json!({"currentStepState": "StepReady"}));
    check(&fakeapi::web::rollout(), &arguments, "is approved", ready).await;
}

#[tokio::test(start_paused = true)]
async fn a_blue_green_step_is_approved_and_left_in_its_own_status() {
    for (arguments, says, write) in [
        (
            &["web"][..],
            "step 3 (100%; traffic: 100%) comes next",
            json!({"currentStepState": "StepReady"}),
        ),
        (&["web", "--step=1"], "to step 1", json!({"nextStepIndex": 1})),
    ] {
        let api = FakeApi::in_steps_with(&fakeapi::web::blue_green(), &deployment("v2"));
        let text = approved(&api, arguments).await.unwrap();
        assert!(text.contains(says), "{text}");
        assert_eq!(api.patches()[0]["status"], json!({"blueGreenStatus": write}));
    }
}

#[tokio::test(start_paused = true)]
async fn a_jump_back_warns_if_too_few_old_pods_are_left_for_its_share() {
    for (updated, warns) in [(3, false), (4, true), (5, true)] {
        let mut rollout = rollout_at(&json!({}), &json!({"canaryReadyReplicas": updated}));
        let canary = &mut rollout["spec"]["strategy"]["canary"];
        canary["trafficRoutings"] = json!([{"service": "web", "ingress": {"name": "shop"}}]);
        canary["steps"][0] = json!({"replicas": 1, "traffic": "5%"});
        let api = FakeApi::in_steps_with(&rollout, &deployment("v2"));
        let text = approved(&api, &["web", "--step=1", "-o", "json"]).await.unwrap();
        assert_eq!(text.contains("TooFewStablePods"), warns, "{text}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_step_that_cannot_have_its_share_can_be_left_for_the_next() {
    let blocked = json!({"type": "Blocked", "status": "True", "reason": "TooFewStablePods"});
    let routing = json!({"currentStepState": "StepTrafficRouting"});
    let rollout = rollout_at(&json!({"conditions": [blocked]}), &routing);
    let api = FakeApi::in_steps_with(&rollout, &deployment("v2"));
    assert!(approved(&api, &["web", "--step=3"]).await.unwrap().contains("skips step 2"));
    assert_eq!(api.patches()[0]["status"]["canaryStatus"]["currentStepIndex"], 3);
}

#[tokio::test(start_paused = true)]
async fn refused_routing_leaves_an_idle_rollout_idle() {
    let mut rollout = healthy("True");
    let blocked = json!({"type": "Blocked", "status": "True", "reason": "CannotRoute"});
    rollout["status"]["conditions"].as_array_mut().unwrap().push(blocked);
    let api = FakeApi::in_steps_with(&rollout, &fakeapi::web::deployment_done());
    assert!(approved(&api, &["web", "--allow-idle"]).await.unwrap().contains("nothing to approve"));
}
