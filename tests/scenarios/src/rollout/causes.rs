//! Causes that only Events or the workload's controller know, and `onFailure: RollBack`.

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Kind, Outcome, PODS, SETS, same, says};
use crate::kinds;
use crate::kit::{FAILED, Steps, Workload, condition, held, phase, reason, rollout, steps};

const LIMIT_RANGES: Kind = Kind("/api/v1", "limitranges");
const CORE_EVENTS: Kind = Kind("/api/v1", "events");
const TOO_BIG: &str = "maximum memory usage per Container is 256Mi";

fn message<'a>(object: &'a Value, kind: &str) -> &'a str {
    condition(object, kind).and_then(|it| it["message"].as_str()).unwrap_or_default()
}

/// Limits the namespace, and returns containers that exceed the limit.
async fn oversized(env: &Env) -> Result<Value, crate::env::Refused> {
    let limits = json!([{"type": "Container", "max": {"memory": "256Mi"}}]);
    env.create(LIMIT_RANGES, &json!({"metadata": {"name": "small"}, "spec": {"limits": limits}}))
        .await?;
    Ok(json!([{"name": "main", "image": "app:v2", "resources": {"limits": {"memory": "1Gi"}}}]))
}

pub(crate) async fn a_stuck_rollout_says_why_pods_cannot_be_created(env: Env) -> Outcome {
    let containers = oversized(&env).await?;
    for kind in kinds::all() {
        let web = steps(&env, kind, &json!([1, "100%"])).await?;
        let mut change = held(kind);
        change["spec"]["template"]["spec"]["containers"] = containers.clone();
        if kind == DEPLOYMENTS {
            change["spec"]["progressDeadlineSeconds"] = json!(3);
        } else {
            web.set(&json!({"progressDeadlineSeconds": 3})).await?;
        }
        web.web.change(&change).await?;
        let stuck =
            web.until("stuck, with the cause", |it| message(it, "Stuck").contains(TOO_BIG)).await?;
        says(
            "the message",
            &stuck["status"]["message"].to_string(),
            &["3 seconds", TOO_BIG, ", since 2"],
        )?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn a_statefulset_rollout_says_why_pods_cannot_be_created(env: Env) -> Outcome {
    let containers = oversized(&env).await?;
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    web.change(|r| r.with("spec/statefulset/spec/template/spec/containers", containers)).await?;
    web.until(60, "the cause", |it| reason(it).contains(TOO_BIG)).await?;
    web.change(|r| r.deadline(1)).await?;
    says("the reason", reason(&web.failed().await?), &[TOO_BIG])
}

pub(crate) async fn a_failing_probe_is_quoted(env: Env) -> Outcome {
    let web =
        env.begin(rollout("web").replicas(2).ordered().pods_take("ready-after", "1h")).await?;
    let pod = env
        .until(PODS, "web-0", env.limit(60), "running", |it| it["status"]["phase"] == "Running")
        .await?;
    // The simulated kubelets run no probes.
    let probe = "Readiness probe failed: HTTP probe failed with statuscode: 503";
    let object = json!({"kind": "Pod", "namespace": env.namespace, "name": "web-0", "uid": pod["metadata"]["uid"]});
    let event = json!({
        "metadata": {"name": "probe"}, "involvedObject": object,
        "type": "Warning", "reason": "Unhealthy", "message": probe,
    });
    env.create(CORE_EVENTS, &event).await?;
    web.until(20, "the probe's output", |it| reason(it).contains(probe)).await.map(drop)
}

pub(crate) async fn a_stuck_release_rolls_back_by_itself(env: Env) -> Outcome {
    for kind in kinds::all() {
        let mut web = Steps::of(
            Workload::deploy(&env, kind, "web", kind.sized(2)).await?,
            &json!([1, "100%"]),
        )
        .await?;
        let before = web.web.read().await?;
        if kind == SETS {
            web.back_in_batches().await?;
        }
        web.set(&json!({"progressDeadlineSeconds": 2})).await?;
        web.change("app:broken").await?;
        web.until("stuck", |it| message(it, "Stuck").contains("ImagePull")).await?;
        web.set(&json!({"onFailure": "RollBack"})).await?;
        web.is_back(&before).await?;
        says(
            "the condition",
            message(&web.read().await?, "RolledBack"),
            &["no progress", "ImagePull"],
        )?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn a_failed_rollout_rolls_back_by_itself_and_stays_failed(env: Env) -> Outcome {
    for (name, leak) in [("report", "Report"), ("prevent", "Prevent")] {
        let mut web = env
            .deploy(rollout(name).replicas(2).leak(leak).with("spec/onFailure", "RollBack"))
            .await?;
        let before = web.pods().await?;
        web.change(|r| r.image("app:crash").percent(50).deadline(20)).await?;
        let back = web
            .until(120, "rolled back", |it| it["status"]["conditions"][0]["reason"] == "RolledBack")
            .await?;
        same("phase", phase(&back), FAILED)?;
        says("the reason", reason(&back), &["automatic rollback", "no progress for 20 s"])?;
        web.until_running("app:v1", 2).await?;
        web.only_moved(&before, &[&format!("{name}-1")]).await?;

        web.change(|r| r.image("app:v3").deadline(600)).await?;
        same(
            "the condition after the next rollout",
            message(&web.done().await?, "RolledBack"),
            "",
        )?;
    }
    Ok(())
}
