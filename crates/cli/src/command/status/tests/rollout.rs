//! Waits for a Rollout.

use fakeapi::web::{deployment, deployment_done, healthy, rollout_at};

use super::*;

const PATH: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts/web";
const WORKLOAD: &str = "/apis/apps/v1/namespaces/default/deployments/web";

/// Rollout and Deployment at each look; answers with code and output.
async fn waited(arguments: &[&str], looks: &[(Value, Value)]) -> (u8, String) {
    let (rollouts, deployments): (Vec<Value>, Vec<Value>) = looks.iter().cloned().unzip();
    // It is found first, and that look counts.
    let api = FakeApi::in_steps().with_each(PATH, &rollouts).with_each(WORKLOAD, &deployments);
    let buffer = OutputBuffer::default();
    let out = &mut Out::to(buffer.clone());
    let arguments = [&["rollout/web"], arguments].concat();
    let outcome = wait(&api.session(), &flags(&arguments), out).await;
    let exit = outcome.unwrap_or_else(|failure| failure.exit());
    (exit.code(), buffer.text())
}

fn at(state: &str) -> (Value, Value) {
    (rollout_at(&json!({}), &json!({"currentStepState": state})), deployment("v2"))
}

fn done(succeeded: &str) -> (Value, Value) {
    (healthy(succeeded), deployment_done())
}

#[tokio::test(start_paused = true)]
async fn each_end_has_its_code() {
    async fn check(arguments: &[&str], look: (Value, Value), code: u8) {
        let (found, text) = waited(arguments, std::slice::from_ref(&look)).await;
        assert_eq!(found, code, "{arguments:?} {}: {text}", look.0["status"]);
    }
    check(&[], done("True"), 0).await;
    check(&["--timeout=3s"], at("StepUpgrade"), 4).await;
    check(&["--timeout=3s"], at("StepPaused"), 4).await;
    check(&["--for=paused"], at("StepPaused"), 0).await;
    check(&["--for=paused"], done("True"), 0).await;
    check(&["--for=step=2"], at("StepPaused"), 0).await;
    check(&["--for=step=2", "--timeout=3s"], at("StepUpgrade"), 4).await;
    check(&["--for=step=1"], at("StepUpgrade"), 0).await;
    check(&["--for=percent=60"], at("StepPaused"), 0).await;
    check(&["--for=percent=61", "--timeout=3s"], at("StepPaused"), 4).await;
    let disabled = rollout_at(&json!({"phase": "Disabled"}), &json!({}));
    check(&[], (disabled, deployment_done()), 3).await;
    let blocked = rollout_at(
        &json!({"conditions": [{"type": "Blocked", "status": "True",
            "reason": "NotServed", "message": "traffic routing is not supported"}]}),
        &json!({}),
    );
    check(&[], (blocked, deployment("v2")), 3).await;
    // What holds the Pods of its step: at once where only a person can lift it.
    let held = |reason: &str| {
        let blocked = json!({"type": "Blocked", "status": "True", "reason": reason,
            "message": "PodDisruptionBudget default/web"});
        let rollout = rollout_at(
            &json!({"conditions": [blocked]}),
            &json!({"currentStepState": "StepUpgrade"}),
        );
        (rollout, deployment("v2"))
    };
    check(&["--timeout=20s"], held("BudgetNeverAllows"), 3).await;
    check(&["--keep-waiting", "--timeout=20s"], held("BudgetExhausted"), 3).await;
    check(&["--for=step=1"], held("BudgetExhausted"), 3).await;
    check(&[], (Value::Null, Value::Null), 5).await;
}

#[tokio::test(start_paused = true)]
async fn an_old_end_is_waited_out_whether_the_change_is_held_or_not_seen() {
    let held = (healthy("True"), deployment("v2"));
    let mut unseen = done("True");
    unseen.1["metadata"]["generation"] = json!(3);
    let mut slipped = done("True");
    slipped.1["status"]["updatedReplicas"] = json!(1);
    let mut unready = done("True");
    unready.1["status"]["readyReplicas"] = json!(4);
    for first in [held, unseen, slipped, unready] {
        let (code, text) = waited(&["--timeout=3s"], &[first.clone(), first.clone()]).await;
        assert_eq!(code, 4, "{text}");
        let looks = [first.clone(), first, at("StepUpgrade"), done("True")];
        assert_eq!(waited(&[], &looks).await.0, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_release_that_is_rolled_back_meanwhile_has_failed() {
    let looks = [at("StepUpgrade"), at("StepUpgrade"), done("False")];
    assert_eq!(waited(&[], &looks).await.0, 1);
    // Who rolls back and waits then waits for just that, though the first status is of before it.
    let mut told = at("StepPaused");
    told.1["metadata"]["generation"] = json!(3);
    told.1["status"]["observedGeneration"] = json!(3);
    assert_eq!(waited(&[], &[told.clone(), told, done("False")]).await.0, 0);
    assert_eq!(waited(&[], &[done("False")]).await.0, 0);
}

#[tokio::test(start_paused = true)]
async fn a_rollout_by_percent_has_no_steps_to_wait_for() {
    let buffer = OutputBuffer::default();
    let session = FakeApi::rolling_out().session();
    let out = &mut Out::to(buffer.clone());
    let failure = wait(&session, &flags(&["tester", "--for=step=1"]), out).await.unwrap_err();
    assert_eq!(failure.exit().code(), 2, "{failure}");
}

#[tokio::test(start_paused = true)]
async fn a_write_of_the_operator_s_own_is_no_word_worth() {
    let mut moment = at("StepUpgrade");
    moment.1["metadata"]["generation"] = json!(3);
    let looks = |times: usize| {
        let mut looks = vec![at("StepUpgrade"); 2];
        looks.extend(vec![moment.clone(); times]);
        looks.push(done("True"));
        looks
    };
    let (_, text) = waited(&[], &looks(2)).await;
    assert!(!text.contains("waiting for the operator"), "{text}");
    let (_, text) = waited(&[], &looks(12)).await;
    let says = "waiting for the operator to see the last change of deployment/web";
    assert_eq!(text.matches(says).count(), 1, "{text}");
}

#[tokio::test(start_paused = true)]
async fn the_end_is_one_json_document_and_no_field_is_in_it_twice() {
    let (_, text) = waited(&["-o", "json"], &[done("True")]).await;
    let value: Value = serde_json::from_str(&text).unwrap();
    assert_eq!((&value["result"], &value["kind"]), (&json!("reached"), &json!("Rollout")));
    let fields = value.as_object().unwrap().len();
    let lines = text.lines().filter(|line| line.starts_with("  \"")).count();
    assert_eq!(lines, fields, "{text}");
}

#[tokio::test(start_paused = true)]
async fn a_step_with_crashing_pods_is_not_reached() {
    let (mut rollout, deployment) = at("StepPaused");
    let blocked = json!({"type": "Blocked", "status": "True", "reason": "PodsRestarting"});
    rollout["status"]["conditions"].as_array_mut().unwrap().push(blocked);
    for goal in ["--for=paused", "--for=step=2", "--for=percent=60"] {
        assert_eq!(waited(&[goal], &[(rollout.clone(), deployment.clone())]).await.0, 3, "{goal}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_finished_release_is_not_done_between_two_crashes() {
    for (crashed, code) in [("2026-11-29T11:59:58Z", 3), ("2026-11-29T11:58:00Z", 0)] {
        let owner = json!({"kind": "ReplicaSet", "uid": "u-bbb", "controller": true});
        let container =
            json!({"restartCount": 4, "lastState": {"terminated": {"finishedAt": crashed}}});
        let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": crashed});
        let pod = json!({
            "metadata": {"name": "web-bbb-x", "ownerReferences": [owner]},
            "status": {"phase": "Running", "conditions": [ready], "containerStatuses": [container]},
        });
        let api = FakeApi::in_steps()
            .with(PATH, &healthy("True"))
            .with(WORKLOAD, &deployment_done())
            .with("/api/v1/namespaces/default/pods", &json!({"items": [pod]}));
        let out = &mut Out::to(OutputBuffer::default());
        let exit = wait(&api.session(), &flags(&["rollout/web"]), out).await.unwrap();
        assert_eq!(exit.code(), code, "{crashed}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_step_is_reached_with_its_share_of_the_scaled_workload() {
    // Step 2 is 50%, and the Deployment grew from 5 to 20.
    for (updated, ready, batch, code) in
        [(3, 3, "Ready", 4), (10, 4, "Verifying", 4), (10, 9, "Ready", 0), (10, 10, "Verifying", 0)]
    {
        let canary = json!({"canaryReplicas": updated, "canaryReadyReplicas": ready,
            "message": format!("BatchRelease is at state {batch}, rollout-id web-v2, step 2")});
        let mut polls = [(rollout_at(&json!({}), &canary), deployment("v2"))];
        polls[0].1["spec"]["replicas"] = json!(20);
        for goal in ["--for=step=2", "--for=paused"] {
            assert_eq!(waited(&[goal, "--timeout=1s"], &polls).await.0, code, "{goal} {canary}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_pod_that_the_step_tolerates_is_waited_for_while_it_starts() {
    let canary = json!({"canaryReplicas": 10, "canaryReadyReplicas": 9,
        "message": "BatchRelease is at state Ready, rollout-id web-v2, step 2"});
    let mut scaled = deployment("v2");
    scaled["spec"]["replicas"] = json!(20);
    let mut release = fakeapi::web::standalone_release();
    release["status"]["canaryStatus"]["updatedReadyReplicas"] = json!(0);
    for (created, waiting, exit) in [
        ("2026-11-29T11:59:58Z", "ContainerCreating", Exit::TimedOut),
        ("2026-11-29T11:59:58Z", "ImagePullBackOff", Exit::Done),
        ("2026-11-29T11:49:00Z", "ContainerCreating", Exit::Done),
    ] {
        let owner = json!({"kind": "ReplicaSet", "uid": "u-bbb", "controller": true});
        let pod = json!({
            "metadata": {"name": "web-bbb-x", "ownerReferences": [owner],
                "labels": {"pod-template-hash": "bbb"}, "creationTimestamp": created},
            "status": {"containerStatuses": [{"state": {"waiting": {"reason": waiting}}}]},
        });
        for [name, goal] in [
            ["rollout/web", "--for=step=2"],
            ["rollout/web", "--for=paused"],
            ["br/own", "--for=step=1"],
        ] {
            let session = FakeApi::in_steps_with(&rollout_at(&json!({}), &canary), &scaled)
                .with(&PATH.replace("rollouts/web", "batchreleases/own"), &release)
                .with("/api/v1/namespaces/default/pods", &json!({"items": [pod]}))
                .session();
            let flags = flags(&[name, goal, "--timeout=1s"]);
            let found = wait(&session, &flags, &mut Out::nowhere()).await.unwrap();
            assert_eq!(found, exit, "{name} {goal} {created} {waiting}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_standalone_batch_is_reached_with_its_share() {
    for (size, exit) in [("20%", Exit::Done), ("60%", Exit::TimedOut)] {
        let mut release = fakeapi::web::standalone_release();
        release["spec"]["releasePlan"]["batches"][0]["canaryReplicas"] = json!(size);
        let path = PATH.replace("rollouts/web", "batchreleases/own");
        let session = FakeApi::in_steps().with(&path, &release).session();
        let flags = flags(&["br/own", "--for=step=1", "--timeout=1s"]);
        assert_eq!(wait(&session, &flags, &mut Out::nowhere()).await.unwrap(), exit);
    }
}

#[tokio::test(start_paused = true)]
async fn checks_end_a_wait_when_they_fail_or_stay_inconclusive() {
    use fakeapi::checks::{SINCE, by_percent, by_steps};
    let asked = |mut rollout: Value, name: &str, value: &str| {
        rollout["metadata"]["annotations"][name] = json!(value);
        rollout
    };
    for (arguments, verdict, code) in [
        (&[][..], "Failed", 1),
        (&["--for=percent=25"], "Failed", 1),
        (&["--keep-waiting"], "Failed", 1),
        (&["--for=paused", "--timeout=3s"], "Watching", 4),
        (&["--blocked-after=20s"], "Inconclusive", 3),
    ] {
        assert_eq!(waited(arguments, &[(by_steps(verdict), deployment("v2"))]).await.0, code);
        assert_eq!(super::waited(arguments, &[by_percent(verdict)]).await.0, code, "{arguments:?}");
    }
    let retried = asked(by_steps("Failed"), "sluice.dev/retry-check", SINCE);
    let waived = |step| asked(by_steps("Failed"), "sluice.dev/skip-check", step);
    for (rollout, code) in [(retried, 4), (waived("bbb/2"), 4), (waived("bbb/1"), 1)] {
        assert_eq!(waited(&["--timeout=3s"], &[(rollout, deployment("v2"))]).await.0, code);
    }
    // Ten seconds of a silent Prometheus end no wait.
    let mut looks = vec![(by_steps("Inconclusive"), deployment("v2")); 20];
    looks.push((by_steps("Passed"), deployment("v2")));
    assert_eq!(waited(&["--for=paused"], &looks).await.0, 0);
}

fn with(mut look: (Value, Value), condition: &str, reason: &str) -> (Value, Value) {
    let condition = json!({"type": condition, "status": "True", "reason": reason});
    look.0["status"]["conditions"].as_array_mut().unwrap().push(condition);
    look
}

#[tokio::test(start_paused = true)]
async fn a_blocked_rollout_reaches_no_goal() {
    let mut paused = at("StepUpgrade");
    paused.0["spec"]["strategy"]["paused"] = json!(true);
    for look in [
        at("StepPaused"),
        at("StepTrafficRouting"),
        at("Completed"),
        paused,
        done("True"),
        done("False"),
    ] {
        for reason in ["CannotRoute", "StableDown", "PodsNotReady", "ThirdVersionHeld"] {
            for goal in ["done", "paused", "step=1", "step=2", "percent=20"] {
                let looks = [with(look.clone(), "Blocked", reason)];
                let (code, text) = waited(&["--for", goal, "--timeout=1s"], &looks).await;
                assert_eq!(code, 3, "{reason} {goal}: {text}");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_pause_is_not_reached_without_its_share_or_before_a_jump_back() {
    let diverged = |reason| with(at("StepPaused"), "TrafficDiverged", reason);
    let jumps = (rollout_at(&json!({}), &json!({"nextStepIndex": 1})), deployment("v2"));
    // A step that updates every Pod never has its share, and is not blocked.
    for (look, code) in
        [(diverged("RoutingUndone"), 4), (jumps, 4), (diverged("TooFewStablePods"), 0)]
    {
        assert_eq!(waited(&["--for=paused", "--timeout=1s"], &[look]).await.0, code);
    }
}
