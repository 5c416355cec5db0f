//! Blue-green releases without routing.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};

use crate::applier;
use crate::backup::Backup;
use crate::env::{
    AUTOSCALERS, CLONESETS, DEPLOYMENTS, Env, Failure, Kind, Outcome, PODS, RELEASED, RELEASES,
    ensure, same, says,
};
use crate::kit::{PodHistory, Release, Steps, Workload};

const KINDS: [Kind; 2] = [DEPLOYMENTS, CLONESETS];
const SAVED: &str = "rollouts.kruise.io/original-deployment-strategy";
const DISABLED: &str = "web-DisableByRollout";

/// Four Pods, with a value of the user's own in each field that the release overrides.
fn manifest(kind: Kind, image: &str) -> Value {
    let mut manifest = kind.manifest("web", 4);
    let (spec, bounds) = (&mut manifest["spec"], json!({"maxSurge": 2, "maxUnavailable": 1}));
    spec["template"]["spec"]["containers"][0]["image"] = json!(image);
    spec["minReadySeconds"] = json!(1);
    if kind == DEPLOYMENTS {
        spec["progressDeadlineSeconds"] = json!(300);
        spec["strategy"] = json!({"type": "RollingUpdate", "rollingUpdate": bounds});
    } else {
        spec["updateStrategy"] = bounds;
    }
    manifest
}

/// It never scales, because there are no metrics.
fn autoscaler(kind: Kind) -> Value {
    json!({
        "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "web"},
        "spec": {"scaleTargetRef": kind.named("web"), "minReplicas": 1, "maxReplicas": 20},
    })
}

/// The new Pods of the first of two steps. The second has four.
fn first_step(kind: Kind) -> usize {
    if kind == DEPLOYMENTS { 2 } else { 4 }
}

/// A workload with an autoscaler and an idle Rollout, and the workload as it is stored then.
async fn deploy(env: &Env, kind: Kind) -> Result<(Steps, Value), Failure> {
    applier::apply(env, kind, &manifest(kind, "app:v1")).await?;
    applier::apply(env, AUTOSCALERS, &autoscaler(kind)).await?;
    let web = Steps { web: Workload::found(env, kind, "web").await?, env: env.clone() };
    let steps = json!([{"replicas": format!("{}%", 25 * first_step(kind))}, {"replicas": "100%"}]);
    let rollout = json!({
        "apiVersion": RELEASED.api_version(), "kind": "Rollout", "metadata": {"name": "web"},
        "spec": {"workloadRef": kind.named("web"), "strategy": {"blueGreen": {"steps": steps}}},
    });
    env.create(RELEASED, &rollout).await?;
    web.until("healthy", |it| it["status"]["blueGreenStatus"].is_object()).await?;
    let before = web.web.read().await?;
    Ok((web, before))
}

async fn at_first_step(env: &Env, kind: Kind) -> Result<(Steps, Value), Failure> {
    let (mut web, before) = deploy(env, kind).await?;
    web.slip("app:v2").await?;
    stands(&web, 1, first_step(kind)).await?;
    Ok((web, before))
}

/// The step waits with this many new Pods beside four old ones.
async fn stands(web: &Steps, step: u32, pods: usize) -> Outcome {
    web.waits(step).await?;
    web.web.settles_at(&[("app:v1", 4), ("app:v2", pods)]).await
}

async fn say(web: &Steps, status: Value) -> Outcome {
    let patch = json!({"status": {"blueGreenStatus": status}});
    web.env.patch_sub(RELEASED, "web", "status", "application/merge-patch+json", &patch).await?;
    Ok(())
}

async fn approve(web: &Steps) -> Outcome {
    say(web, json!({"currentStepState": "StepReady"})).await
}

async fn autoscales(env: &Env, target: &str) -> Outcome {
    let autoscaler = env.get(AUTOSCALERS, "web").await?;
    same("the autoscaler's target", &autoscaler["spec"]["scaleTargetRef"]["name"], target)
}

/// No Pod comes or goes for a while.
async fn keeps(web: &Steps, pods: &BTreeSet<String>) -> Outcome {
    let unchanged = async || Ok(web.web.uids().await? == *pods);
    web.env.stays(Duration::from_secs(4), "the Pods are the same", unchanged).await
}

/// The workload and its autoscaler are the user's again.
async fn is_restored(web: &Steps, before: &Value) -> Outcome {
    web.is_restored(before).await?;
    autoscales(&web.env, "web").await
}

pub(crate) async fn all_old_pods_stay_until_the_last_step_is_approved(env: Env) -> Outcome {
    for kind in KINDS {
        let (mut web, before) = deploy(&env, kind).await?;
        let history = PodHistory::begin(&env, "app=web").await?;
        web.slip("app:v2").await?;
        stands(&web, 1, first_step(kind)).await?;
        autoscales(&env, DISABLED).await?;
        let saved = web.web.read().await?["metadata"]["annotations"][SAVED].to_string();
        says("the saved values", &saved, &[r#"maxSurge\":2"#, r#"minReadySeconds\":1"#])?;
        approve(&web).await?;
        stands(&web, 2, 4).await?;
        let labelled = "app=web,rollouts.kruise.io/rollout-batch-id=1";
        let labelled = env.list(PODS, labelled).await?.len();
        same("Pods of the first batch", labelled, first_step(kind))?;
        for step in [1, 2] {
            say(&web, json!({"nextStepIndex": step, "currentStepState": "StepReady"})).await?;
            stands(&web, step, 4).await?;
        }
        same("Pods that went", history.read().await?.went().len(), 0)?;
        approve(&web).await?;
        web.ends(true).await?;
        web.web.runs("app:v2", 4).await?;
        web.all_run("app:v2").await?;
        history.kept_ready(4).await?;
        is_restored(&web, &before).await?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn a_third_version_is_held_and_a_rollback_replaces_no_old_pod(
    env: Env,
) -> Outcome {
    for kind in KINDS {
        let (mut web, before) = deploy(&env, kind).await?;
        let old = web.web.uids().await?;
        web.slip("app:v2").await?;
        stands(&web, 1, first_step(kind)).await?;
        let (both, stood) = (web.web.uids().await?, web.read().await?);
        let is_held = |it: &Value| it["status"]["message"].to_string().contains("rollback first");
        web.slip("app:v3").await?;
        let held = web.is_blocked("ThirdVersionHeld").await?;
        for field in ["updatedRevision", "stableRevision", "podTemplateHash"] {
            let of = |it: &Value| it["status"]["blueGreenStatus"][field].clone();
            same(field, of(&held), of(&stood))?;
        }
        approve(&web).await?;
        keeps(&web, &both).await?;
        web.slip("app:v2").await?;
        stands(&web, 2, 4).await?;
        web.slip("app:v3").await?;
        web.until("held again", is_held).await?;
        web.slip("app:v1").await?;
        web.is_back(&before).await?;
        same("the Pods", web.web.uids().await?, old)?;
        is_restored(&web, &before).await?;
        web.away().await?;
    }
    Ok(())
}

/// Traffic has to leave the new Pods first. A BatchRelease of one's own shows that, because nobody ends it.
pub(crate) async fn a_rolled_back_template_removes_no_pod_before_the_release_ends(
    env: Env,
) -> Outcome {
    for kind in KINDS {
        let mut web = Workload::deploy(&env, kind, "web", kind.sized(3)).await?;
        let old = web.uids().await?;
        web.change_image("app:v2").await?;
        let plan = json!({
            "batches": [{"canaryReplicas": "100%"}], "batchPartition": 0, "rollingStyle": "BlueGreen",
        });
        let release = json!({
            "apiVersion": RELEASED.api_version(), "kind": "BatchRelease", "metadata": {"name": "web"},
            "spec": {"workloadRef": kind.named("web"), "releasePlan": plan},
        });
        env.create(RELEASES, &release).await?;
        let release = Release { env: env.clone(), name: "web".to_owned() };
        release.ready(0).await?;
        let mut web = Steps { web, env: env.clone() };
        let both = web.web.uids().await?;
        same("old and new Pods", both.len(), 6)?;
        web.slip("app:v1").await?;
        keeps(&web, &both).await?;
        release.delete().await?;
        web.all_run("app:v1").await?;
        same("the Pods", web.web.uids().await?, old)?;
        web.web.is_clean().await?;
        env.delete(kind, "web").await?;
        web.no_pods().await?;
    }
    Ok(())
}

pub(crate) async fn an_apply_in_mid_release_succeeds_and_lets_no_old_pod_go(env: Env) -> Outcome {
    for kind in KINDS {
        let (web, mut wanted) = deploy(&env, kind).await?;
        let mut manifest = manifest(kind, "app:v2");
        applier::apply(&env, kind, &manifest).await?;
        stands(&web, 1, first_step(kind)).await?;
        let pods = web.web.uids().await?;
        applier::apply(&env, kind, &manifest).await?;
        applier::apply(&env, AUTOSCALERS, &autoscaler(kind)).await?;
        for object in [&mut manifest, &mut wanted] {
            object["spec"]["minReadySeconds"] = json!(2);
        }
        applier::apply(&env, kind, &manifest).await?;
        keeps(&web, &pods).await?;
        let (field, strategy) = match kind {
            DEPLOYMENTS => ("strategy", json!({"type": "Recreate", "rollingUpdate": null})),
            _ => ("updateStrategy", json!({"type": "InPlaceOnly"})),
        };
        let refused = env.patch(kind, "web", &json!({"spec": {field: strategy}})).await.err();
        says("the refusal", &format!("{refused:?}"), &["/web", "beside the old ones"])?;
        web.set(&json!({"disabled": true})).await?;
        web.until("disabled", |it| it["status"]["phase"] == "Disabled").await?;
        web.all_run("app:v2").await?;
        is_restored(&web, &wanted).await?;
        let stored = applier::apply(&env, kind, &manifest).await?;
        ensure(applier::borrowers(&stored).is_empty(), || format!("still borrowed: {stored}"))?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn scaling_keeps_a_full_set_of_old_pods(env: Env) -> Outcome {
    let (web, _) = at_first_step(&env, DEPLOYMENTS).await?;
    for (replicas, new) in [(7, 4), (1, 1), (0, 0), (5, 3)] {
        web.web.scale(replicas).await?;
        web.web.settles_at(&[("app:v1", replicas), ("app:v2", new)]).await?;
    }
    Ok(())
}

pub(crate) async fn a_broken_version_costs_no_old_pod_and_is_rolled_back(env: Env) -> Outcome {
    for kind in KINDS {
        let (mut web, before) = deploy(&env, kind).await?;
        let old = web.web.uids().await?;
        web.set(&json!({"onFailure": "RollBack", "progressDeadlineSeconds": 8})).await?;
        web.slip("app:broken").await?;
        web.is_back(&before).await?;
        same("the Pods", web.web.uids().await?, old)?;
        autoscales(&env, "web").await?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn the_autoscaler_comes_back_when_the_workload_is_gone(env: Env) -> Outcome {
    let (web, _) = at_first_step(&env, DEPLOYMENTS).await?;
    env.delete(DEPLOYMENTS, "web").await?;
    autoscales(&env, DISABLED).await?;
    web.delete().await?;
    autoscales(&env, "web").await
}

pub(crate) async fn a_restored_blue_green_release_continues_at_its_step(env: Env) -> Outcome {
    let (original, before) = at_first_step(&env, DEPLOYMENTS).await?;
    approve(&original).await?;
    stands(&original, 2, 4).await?;
    let checkpoint = |it: &Value| it["metadata"]["annotations"].to_string().contains(r#"step\":2"#);
    original.until("the checkpoint has the step", checkpoint).await?;
    let env = Backup::take(&env, DEPLOYMENTS).await?.restore(&env, "d").await?;
    original.away().await?;
    env.until(RELEASED, "web", env.limit(60), "restored", |it| it["status"].is_object()).await?;
    let mut web = Steps { web: Workload::at(&env, DEPLOYMENTS, "web"), env };
    stands(&web, 2, 4).await?;
    web.slip("app:v1").await?;
    web.is_back(&before).await
}

pub(crate) async fn no_new_pod_starts_while_the_deployment_or_the_rollout_is_paused(
    env: Env,
) -> Outcome {
    let (mut web, _) = deploy(&env, DEPLOYMENTS).await?;
    let old = web.web.uids().await?;
    web.web.change(&json!({"spec": {"paused": true}})).await?;
    web.slip("app:v2").await?;
    web.is_blocked("WorkloadPaused").await?;
    web.pause().await?;
    web.web.change(&json!({"spec": {"paused": false}})).await?;
    keeps(&web, &old).await?;
    web.set(&json!({"strategy": {"paused": false}})).await?;
    stands(&web, 1, 2).await
}

pub(crate) async fn new_pods_that_a_cloneset_loses_count_against_the_threshold(
    env: Env,
) -> Outcome {
    let (web, _) = at_first_step(&env, CLONESETS).await?;
    for pod in web.web.pods().await?.iter().filter(|pod| pod.image == "app:v2").take(2) {
        env.delete(PODS, &pod.name).await?;
    }
    let is_short = |it: &Value| it["status"].to_string().contains("starts no more");
    web.until("the lost Pods are reported", is_short).await?;
    approve(&web).await?;
    keeps(&web, &web.web.uids().await?).await?;
    same("the step", &web.read().await?["status"]["currentStepIndex"], &json!(1))?;
    web.set(&json!({"strategy": {"blueGreen": {"failureThreshold": 2}}})).await?;
    stands(&web, 2, 2).await
}
