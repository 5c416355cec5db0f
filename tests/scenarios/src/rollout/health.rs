//! A new version that is ready for a few seconds and then crashes, again and again.

use std::time::Duration;

use serde_json::{Value, json};

use crate::env::{
    ADVANCED_DAEMONSETS, ADVANCED_SETS, CLONESETS, DAEMONSETS, DEPLOYMENTS, Env, Kind, Outcome,
    SETS, same, says,
};
use crate::kit::{Steps, Workload, condition, held, steps};

/// Adds the crashing version to a patch.
fn crashing(mut patch: Value) -> Value {
    patch["spec"]["template"] = json!({
        "metadata": {"annotations": {"simcluster.sluice.dev/crash-after": "4s"}},
        "spec": {"containers": [{"name": "main", "image": "app:v2"}]},
    });
    patch
}

async fn crash(web: &mut Steps) -> Outcome {
    web.web.watch().await?;
    web.web.change(&crashing(held(web.web.kind))).await?;
    let blocked =
        |it: &Value| condition(it, "Blocked").is_some_and(|it| it["reason"] == "PodsRestarting");
    let rollout = web.until("blocked by the crashing Pod", blocked).await?;
    let message = rollout["status"]["message"].as_str().unwrap_or_default();
    says("the message", message, &["Pod web-", "roll back"])
}

/// The canary stays alone through its back-off of 10 s and the seconds in which it is ready again.
async fn stays_alone(web: &Workload) -> Outcome {
    let alone = || async { Ok(web.running("app:v2").await?.1 == 1) };
    web.env.stays(Duration::from_secs(20), "only the canary is updated", alone).await
}

async fn fails_its_pause(env: &Env, kind: Kind, spec: Value) -> Outcome {
    let web = Workload::deploy(env, kind, "web", spec).await?;
    let mut web = Steps::of(web, &json!([[1, 12], "100%"])).await?;
    crash(&mut web).await?;
    stays_alone(&web.web).await?;
    same("step", &web.read().await?["status"]["currentStepIndex"], &json!(1))
}

pub(crate) async fn a_crashing_canary_stops_a_deployment(env: Env) -> Outcome {
    fails_its_pause(&env, DEPLOYMENTS, DEPLOYMENTS.sized(4)).await
}

pub(crate) async fn a_crashing_canary_stops_a_statefulset(env: Env) -> Outcome {
    fails_its_pause(&env, SETS, SETS.sized(4)).await
}

pub(crate) async fn a_crashing_canary_stops_a_daemonset(env: Env) -> Outcome {
    fails_its_pause(&env, DAEMONSETS, DAEMONSETS.sized(4)).await
}

pub(crate) async fn a_crashing_canary_stops_a_cloneset(env: Env) -> Outcome {
    fails_its_pause(&env, CLONESETS, CLONESETS.sized(4)).await
}

pub(crate) async fn a_crashing_canary_stops_an_advanced_statefulset(env: Env) -> Outcome {
    fails_its_pause(&env, ADVANCED_SETS, ADVANCED_SETS.sized(4)).await
}

pub(crate) async fn a_crashing_canary_stops_an_advanced_daemonset(env: Env) -> Outcome {
    fails_its_pause(&env, ADVANCED_DAEMONSETS, ADVANCED_DAEMONSETS.sized(4)).await
}

pub(crate) async fn a_crash_after_an_in_place_update_stops_the_release(env: Env) -> Outcome {
    let spec = json!({"replicas": 4, "updateStrategy": {"type": "InPlaceIfPossible"}});
    fails_its_pause(&env, CLONESETS, spec).await
}

pub(crate) async fn an_approval_does_not_pass_a_crashing_canary(env: Env) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([1, "100%"])).await?;
    crash(&mut web).await?;
    web.approve().await?;
    stays_alone(&web.web).await?;
    same("state", &web.read().await?["status"]["currentStepState"], &json!("StepReady"))
}

pub(crate) async fn a_crashing_canary_stops_a_batch_release_without_a_rollout(env: Env) -> Outcome {
    let mut web = Workload::deploy(&env, DEPLOYMENTS, "web", DEPLOYMENTS.sized(4)).await?;
    web.watch().await?;
    web.change(&crashing((DEPLOYMENTS.facts().hold)())).await?;
    let release = web.release(&json!([1, "100%"])).await?;
    release
        .until("the canary crashed", |it| {
            it["status"]["conditions"][0]["reason"] == "PodsRestarting"
        })
        .await?;
    release.go_to(1).await?;
    stays_alone(&web).await
}
