//! The user's strategy and pause are those of now, not those that an earlier release has saved or set.
//!
//! [`min_ready_floor`](super::min_ready_floor) plays the scenarios of a Deployment under its other strategy.

use std::time::Duration;

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Outcome, REPLICASETS, ensure, same, says};
use crate::kinds;
use crate::kit::min_ready::{deploy, spec};
use crate::kit::{PodHistory, Steps, condition, steps};

/// As `kubectl rollout undo` does it: the template and all annotations of an old ReplicaSet.
async fn undo_to(env: &Env, image: &str) -> Outcome {
    let sets = env.list(REPLICASETS, "app=web").await?;
    let runs = |set: &Value| set["spec"]["template"]["spec"]["containers"][0]["image"] == image;
    let mut set = sets.into_iter().find(runs).unwrap_or_default();
    let annotations = set["metadata"]["annotations"].take();
    ensure(annotations.to_string().contains("in-progressing"), || format!("{annotations}"))?;
    let patch = json!([
        {"op": "replace", "path": "/spec/template/spec", "value": set["spec"]["template"]["spec"]},
        {"op": "replace", "path": "/metadata/annotations", "value": annotations},
    ]);
    env.send("PATCH", &env.path(DEPLOYMENTS, "web"), "application/json-patch+json", &patch).await?;
    Ok(())
}

pub(crate) async fn kubectl_undo_brings_no_old_strategy_back(env: Env) -> Outcome {
    let (mut web, _) = deploy(&env, spec(4, 1, 1), &json!([1, "100%"])).await?;
    for image in ["app:v2", "app:v3"] {
        web.slip(image).await?;
        web.waits(1).await?;
        web.finishes(image).await?;
    }
    let before = env.patch(DEPLOYMENTS, "web", &json!({"spec": spec(4, 1, 0)})).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    undo_to(&env, "app:v2").await?;
    web.waits(1).await?;
    web.finishes("app:v2").await?;
    web.given_back(&before).await?;

    // Nor where no Rollout holds the change.
    web.set(&json!({"disabled": true})).await?;
    web.until("disabled", |it| it["status"]["phase"] == "Disabled").await?;
    let before = env.patch(DEPLOYMENTS, "web", &json!({"spec": spec(4, 2, 0)})).await?;
    undo_to(&env, "app:v3").await?;
    web.all_run("app:v3").await?;
    web.given_back(&before).await?;
    history.kept_ready(4).await
}

pub(crate) async fn a_file_saved_in_mid_release_brings_no_old_strategy_back(env: Env) -> Outcome {
    for kind in kinds::all() {
        saved_file(steps(&env, kind, &json!([1, "100%"])).await?).await?;
    }
    Ok(())
}

pub(super) async fn saved_file(mut web: Steps) -> Outcome {
    let (env, kind) = (web.env.clone(), web.web.kind);
    web.slip("app:v2").await?;
    web.waits(1).await?;
    let mut file = web.web.read().await?;
    web.slip("app:v1").await?;
    web.ends(false).await?;

    let facts = kind.facts();
    let mut own = facts.unavailable.map_or_else(|| json!({}), |unavailable| unavailable(2));
    if facts.unavailable.is_none() {
        own["updateStrategy"] = json!({"type": "OnDelete", "rollingUpdate": null});
    }
    let before = env.patch(kind, "web", &json!({"spec": own})).await?;
    // The workload's controller may write its status in between.
    let mut patience = env.patience(env.limit(30));
    loop {
        file["metadata"]["resourceVersion"] =
            web.web.read().await?["metadata"]["resourceVersion"].take();
        match env.send("PUT", &env.path(kind, "web"), "application/json", &file).await {
            Err(refused) if refused.code == 409 => patience.rest(|| refused.message).await?,
            stored => break stored.map(drop)?,
        }
    }
    // At first the status still shows the step of the release before.
    web.until("released", |it| {
        condition(it, "Progressing").is_some_and(|it| it["reason"] == "InRolling")
    })
    .await?;
    web.waits(1).await?;
    web.finishes("app:v2").await?;
    web.given_back(&before).await?;
    web.away().await
}

pub(crate) async fn a_paused_deployment_is_released_only_once_it_is_resumed(env: Env) -> Outcome {
    let (mut web, before) = deploy(&env, spec(3, 1, 1), &json!([[1, 1], "100%"])).await?;
    let paused = |paused: Value| json!({"spec": {"paused": paused}});
    web.web.change(&paused(json!(true))).await?;
    let waits = async |web: &Steps, image: &str| {
        let template = json!({"spec": {"containers": [{"name": "main", "image": image}]}});
        let change = json!({"spec": {"template": template}});
        let warning = env.patch_warnings(DEPLOYMENTS, "web", &change).await?;
        says("the warning", &warning, &["is paused", "kubectl rollout resume deployment/web"])?;
        web.is_blocked("WorkloadPaused").await?;
        let still = async || Ok(web.web.pods().await?.iter().all(|pod| pod.image == "app:v1"));
        env.stays(Duration::from_secs(8), "no Pod moves", still).await
    };
    waits(&web, "app:v2").await?;
    web.slip("app:v1").await?;
    web.ends(false).await?;
    same("paused after the rollback", &web.web.read().await?["spec"]["paused"], &json!(true))?;

    waits(&web, "app:v3").await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    web.web.change(&paused(Value::Null)).await?;
    web.ends(true).await?;
    web.all_run("app:v3").await?;
    history.kept_ready(2).await?;
    web.given_back(&before).await
}

pub(crate) async fn a_pause_that_does_not_stop_the_release_gets_a_warning(env: Env) -> Outcome {
    for kind in kinds::all() {
        let Some(pause) = kind.facts().pause else { continue };
        let web = steps(&env, kind, &json!([1, "100%"])).await?;
        let before = env.patch(kind, "web", &pause(&json!(true))).await?;
        let template = json!({"spec": {"containers": [{"name": "main", "image": "app:v2"}]}});
        let warning =
            env.patch_warnings(kind, "web", &json!({"spec": {"template": template}})).await?;
        says("the warning", &warning, &["released anyway", "sluice pause rollout/web"])?;
        web.waits(1).await?;
        web.finishes("app:v2").await?;
        web.given_back(&before).await?;
        web.away().await?;
    }
    Ok(())
}
