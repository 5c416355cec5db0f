//! What real containers do: late crashes, probes that kill, init containers and slow shutdowns.

use std::time::Duration;

use serde_json::{Value, json};

use crate::env::{Env, Failure, Outcome, PODS, SETS, ensure, same, says};
use crate::kinds;
use crate::kit::{DONE, FAILED, Steps, Workload, condition, held, phase, reason, rollout, steps};

const CRASH_AFTER: &str = "simcluster.sluice.dev/crash-after";
const LIVENESS_FAILS_AFTER: &str = "simcluster.sluice.dev/liveness-fails-after";
const STARTUP: &str = "simcluster.sluice.dev/startup";
const TERMINATE_AFTER: &str = "simcluster.sluice.dev/terminate-after";
const PROBE: &str = "Liveness probe failed: HTTP probe failed with statuscode: 404";
const GRACE: &str = "spec/statefulset/spec/template/spec/terminationGracePeriodSeconds";

fn message<'a>(object: &'a Value, kind: &str) -> &'a str {
    condition(object, kind).and_then(|it| it["message"].as_str()).unwrap_or_default()
}

fn is_restarting(rollout: &Value) -> bool {
    condition(rollout, "Blocked").is_some_and(|it| it["reason"] == "PodsRestarting")
}

/// Releases `app:v2` with an annotation for the kubelet, and with more fields in its Pod spec.
async fn release(web: &Steps, annotation: &str, span: &str, mut spec: Value) -> Outcome {
    spec["containers"] = json!([{"name": "main", "image": "app:v2"}]);
    let mut patch = held(web.web.kind);
    patch["spec"]["template"] =
        json!({"metadata": {"annotations": {annotation: span}}, "spec": spec});
    web.web.change(&patch).await
}

/// The first Pod of `app:v2`, once its kubelet has accepted it.
async fn canary(env: &Env) -> Result<String, Failure> {
    let mut patience = env.patience(env.limit(60));
    loop {
        let pods = env.list(PODS, "app=web").await?;
        let canary = pods.iter().find(|pod| {
            pod["spec"]["containers"][0]["image"] == "app:v2"
                && pod["status"]["startTime"].is_string()
        });
        if let Some(name) = canary.and_then(|pod| pod["metadata"]["name"].as_str()) {
            return Ok(name.to_owned());
        }
        patience.rest(|| "a Pod of app:v2 is starting".to_owned()).await?;
    }
}

/// Reports the init container `setup`, which the simulated kubelets do not run. It has crashed `restarts` times.
async fn report_init(env: &Env, pod: &str, state: &Value, restarts: u32) -> Outcome {
    let mut status = json!({
        "name": "setup", "image": "setup:v1", "imageID": "", "ready": false,
        "restartCount": restarts, "state": state,
    });
    if restarts > 0 {
        status["lastState"] = crashed();
    }
    let patch = json!({"status": {"initContainerStatuses": [status]}});
    env.patch_sub(PODS, pod, "status", "application/merge-patch+json", &patch).await?;
    Ok(())
}

fn crashed() -> Value {
    json!({"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": "2026-01-01T00:00:00Z"}})
}

pub(crate) async fn a_canary_that_crashes_after_its_percentage_is_reached_blocks(
    env: Env,
) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(4)).await?;
    web.change(|r| r.image("app:v2").percent(25).pods_take("crash-after", "10s")).await?;
    web.phase(DONE, 60).await?;
    let between_crashes = |it: &Value| is_restarting(it) && reason(it).contains("ready again");
    let seen = web.until(120, "blocked while the Pod is ready", between_crashes).await?;
    says("the reason", reason(&seen), &["kubectl logs --previous web-3 -c main"])?;
    env.stays(Duration::from_secs(15), "done and blocked", || async {
        let rollout = web.stored().await?;
        let stalled = condition(&rollout, "Stalled").is_some();
        Ok(phase(&rollout) == DONE && is_restarting(&rollout) && stalled)
    })
    .await?;

    env.patch(PODS, "web-3", &json!({"metadata": {"annotations": {CRASH_AFTER: null}}})).await?;
    let completed =
        |it: &Value| condition(it, "Progressing").is_some_and(|it| it["reason"] == "Completed");
    web.until(240, "completed once the Pod has stayed ready", completed).await.map(drop)
}

pub(crate) async fn a_pod_that_has_stopped_is_not_taken_for_a_lost_node(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2).pods_take("terminate-after", "3s")).await?;
    env.hold("web-1").await?;
    web.change(|r| r.image("app:v2")).await?;
    // The finalizer keeps the Pod as the kubelet's last delete leaves it.
    let deleted = |pod: &Value| pod["metadata"]["deletionGracePeriodSeconds"] == 0;
    env.until(PODS, "web-1", env.limit(60), "the last delete", deleted).await?;
    web.until(20, "the finalizer", |it| reason(it).contains("finalizers (scenario.test/hold)"))
        .await?;
    env.stays(Duration::from_secs(35), "no grace period has run out", || async {
        Ok(!reason(&web.stored().await?).contains("grace period"))
    })
    .await?;
    env.release("web-1").await?;
    web.done().await.map(drop)
}

pub(crate) async fn a_statefulset_rollout_names_the_liveness_probe_that_kills(env: Env) -> Outcome {
    let mut web = env
        .deploy(rollout("web").replicas(2).min_ready(6).with("spec/onFailure", "RollBack"))
        .await?;
    web.change(|r| r.image("app:v2").deadline(30).pods_take("liveness-fails-after", "3s")).await?;
    let in_back_off =
        |it: &Value| reason(it).contains("CrashLoopBackOff") && reason(it).contains(PROBE);
    let seen = web.until(60, "the probe, during the back-off", in_back_off).await?;
    says("the reason", reason(&seen), &["exit code 0", "kubectl describe pod web-1"])?;
    let back = web.until(120, "rolling back", |it| condition(it, "RolledBack").is_some()).await?;
    says("the condition", message(&back, "RolledBack"), &[PROBE])
}

pub(crate) async fn a_rollout_names_the_liveness_probe_that_kills(env: Env) -> Outcome {
    for kind in kinds::all() {
        let web = steps(&env, kind, &json!([1, "100%"])).await?;
        let before = web.web.read().await?;
        release(&web, LIVENESS_FAILS_AFTER, "2s", json!({})).await?;
        let in_back_off = |it: &Value| {
            let message = message(it, "Blocked");
            message.contains("CrashLoopBackOff") && message.contains(PROBE)
        };
        web.until("the probe, during the back-off", in_back_off).await?;
        web.set(&json!({"progressDeadlineSeconds": 2, "onFailure": "RollBack"})).await?;
        web.is_back(&before).await?;
        says("the condition", message(&web.read().await?, "RolledBack"), &[PROBE])?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn a_statefulset_rollout_waits_out_the_grace_period_of_old_pods(
    env: Env,
) -> Outcome {
    let slow = rollout("web").replicas(2).pods_take("terminate-after", "1h").with(GRACE, 20);
    let mut web = env.deploy(slow.with("spec/onFailure", "RollBack")).await?;
    web.change(|r| r.image("app:v2").deadline(12)).await?;
    let ended = |it: &Value| [DONE, FAILED].contains(&phase(it)) || reason(it).contains("lost");
    let ended = web.until(180, "an end", ended).await?;
    ensure(phase(&ended) == DONE, || format!("not done: {}", reason(&ended)))?;
    same("Pods at the new version", web.running("app:v2").await?.len(), 2)
}

pub(crate) async fn a_rollout_waits_out_the_grace_period_of_old_pods(env: Env) -> Outcome {
    for kind in kinds::all() {
        let mut spec = kind.sized(2);
        spec["template"] = kind.manifest("web", 2)["spec"]["template"].take();
        spec["template"]["metadata"]["annotations"] = json!({TERMINATE_AFTER: "1h"});
        spec["template"]["spec"]["terminationGracePeriodSeconds"] = json!(16);
        let web = Workload::deploy(&env, kind, "web", spec).await?;
        // After the hand-back, the StatefulSet's own controller replaces the second Pod.
        let plan = if kind == SETS { json!([[1, 0]]) } else { json!([1, "100%"]) };
        let web = Steps::of(web, &plan).await?;
        web.set(&json!({"progressDeadlineSeconds": 10, "onFailure": "RollBack"})).await?;
        release(&web, TERMINATE_AFTER, "100ms", json!({})).await?;
        let failed = |it: &Value| condition(it, "Stuck").or(condition(it, "RolledBack")).is_some();
        let passed = |it: &Value| match kind {
            SETS => condition(it, "Succeeded").is_some(),
            _ => it["status"]["currentStepState"] == "StepPaused",
        };
        let seen = web.until("past the old Pod", |it| passed(it) || failed(it)).await?;
        ensure(!failed(&seen), || format!("{kind:?}: {}", seen["status"]))?;
        for pod in web.web.pods().await? {
            let quick = json!({"metadata": {"annotations": {TERMINATE_AFTER: null}}});
            env.patch(PODS, &pod.name, &quick).await?;
        }
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn a_statefulset_rollout_follows_an_init_container(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    let init = json!([{"name": "setup", "image": "setup:v1"}]);
    web.change(|r| {
        let r = r.with("spec/statefulset/spec/template/spec/initContainers", init);
        r.image("app:v2").pods_take("startup", "1h")
    })
    .await?;
    let pod = canary(&env).await?;
    let running = json!({"running": {}});
    report_init(&env, &pod, &running, 0).await?;
    web.until(20, "the init container", |it| reason(it).contains("waits for init container setup"))
        .await?;

    report_init(&env, &pod, &crashed(), 0).await?;
    let first = web.until(20, "the first crash", is_restarting).await?;
    ensure(!reason(&first).contains("0 times"), || reason(&first).to_owned())?;
    let back_off = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    for (restarts, state) in (2..).zip([back_off, running, crashed()]) {
        report_init(&env, &pod, &state, restarts).await?;
        let times = format!("{restarts} times");
        let seen = web.until(20, &times, |it| reason(it).contains(&times)).await?;
        ensure(is_restarting(&seen), || format!("not blocked in {state}: {}", seen["status"]))?;
    }
    Ok(())
}

pub(crate) async fn a_rollout_names_a_sidecar_that_does_not_start(env: Env) -> Outcome {
    for kind in kinds::all() {
        let web = steps(&env, kind, &json!([1, "100%"])).await?;
        let sidecar = json!({"name": "setup", "image": "setup:v1", "restartPolicy": "Always"});
        release(&web, STARTUP, "1h", json!({"initContainers": [sidecar]})).await?;
        let pod = canary(&env).await?;
        report_init(&env, &pod, &json!({"running": {}}), 0).await?;
        let named =
            |it: &Value| it["status"].to_string().contains("waits for init container setup");
        web.until("the init container", named).await?;
        report_init(&env, &pod, &json!({"waiting": {"reason": "CrashLoopBackOff"}}), 2).await?;
        let seen = web.until("blocked", is_restarting).await?;
        says("the message", message(&seen, "Blocked"), &[&format!("--previous {pod} -c setup")])?;
        web.away().await?;
    }
    Ok(())
}
