//! The canary style: a second Deployment runs the new Pods, and the user's own stays as it is until the end.

use serde_json::{Value, json};

use crate::applier::{self, apply, borrowers};
use crate::backup::Backup;
use crate::env::{
    DEPLOYMENTS, Env, Failure, Outcome, PODS, RELEASED, RELEASES, REPLICASETS, ensure, same, says,
};
use crate::kit::{Steps, Workload, condition};

const LABEL: &str = "rollouts.kruise.io/canary-deployment";

/// Steps of 1 Pod and 50%.
fn rollout(patch: &Value) -> Value {
    let mut rollout = applier::rollout(DEPLOYMENTS, &json!([1, "50%"]));
    let canary = &mut rollout["spec"]["strategy"]["canary"];
    canary["enableExtraWorkloadForCanary"] = json!(true);
    canary["patchPodTemplateMetadata"] = patch.clone();
    rollout
}

/// Three Pods under that Rollout, applied server-side; and the Deployment as it is then.
async fn install(env: &Env, patch: &Value) -> Result<(Steps, Value), Failure> {
    apply(env, DEPLOYMENTS, &applier::workload(DEPLOYMENTS, "app:v1")).await?;
    let web = Steps { env: env.clone(), web: Workload::found(env, DEPLOYMENTS, "web").await? };
    apply(env, RELEASED, &rollout(patch)).await?;
    web.until("healthy", |it| it["status"]["phase"] == "Healthy").await?;
    let before = web.web.read().await?;
    Ok((web, before))
}

fn track() -> Value {
    json!({"labels": {"track": "canary"}})
}

async fn upgrade(web: &mut Steps, image: &str) -> Outcome {
    web.web.watch().await?;
    apply(&web.env, DEPLOYMENTS, &applier::workload(DEPLOYMENTS, image)).await.map(drop)
}

async fn the_canary(env: &Env) -> Result<Value, Failure> {
    let mut all = env.list(DEPLOYMENTS, &format!("{LABEL}=web")).await?;
    same("canary Deployments", all.len(), 1)?;
    Ok(all.remove(0))
}

async fn no_canary(env: &Env) -> Outcome {
    let mut patience = env.patience(env.limit(60));
    while !env.list(DEPLOYMENTS, LABEL).await?.is_empty() {
        patience.rest(|| "the canary Deployment is gone".to_owned()).await?;
    }
    Ok(())
}

pub(crate) async fn a_canary_deployment_runs_the_steps_and_goes_at_the_end(env: Env) -> Outcome {
    let (mut web, before) = install(&env, &track()).await?;
    let old = web.web.uids().await?;
    upgrade(&mut web, "app:v2").await?;
    let status = web.stands(1, "app:v2", 1).await?["status"]["canaryStatus"].take();
    let canary = the_canary(&env).await?;
    let metadata = &canary["metadata"];
    same("labels", &metadata["labels"], &json!({LABEL: "web"}))?;
    same(
        "finalizers",
        &metadata["finalizers"],
        &json!(["finalizer.rollouts.kruise.io/batch-release"]),
    )?;
    let release = env.get(RELEASES, "web").await?;
    same("owner", &metadata["ownerReferences"][0]["uid"], &release["metadata"]["uid"])?;
    let not_stable = json!({"key": "pod-template-hash", "operator": "NotIn", "values": [status["stableRevision"]]});
    let selector = json!({"matchLabels": {LABEL: "web"}, "matchExpressions": [not_stable]});
    same("selector", &canary["spec"]["selector"], &selector)?;
    let hash = status["podTemplateHash"].as_str().unwrap_or_default();
    let patched = env.list(PODS, &format!("track=canary,pod-template-hash={hash}")).await?;
    same("patched Pods with the hash of the status", patched.len(), 1)?;

    let recreate = json!({"type": "Recreate", "rollingUpdate": null});
    web.web.change(&json!({"spec": {"paused": false, "strategy": recreate}})).await?;
    let held = web.web.read().await?;
    same("paused", &held["spec"]["paused"], &json!(true))?;
    same("strategy", &held["spec"]["strategy"], &before["spec"]["strategy"])?;
    same("who borrows", borrowers(&held), Vec::<&str>::new())?;

    web.approve().await?;
    web.stands(2, "app:v2", 2).await?;
    web.batch_has(2, 1).await?;
    ensure(web.web.uids().await?.is_superset(&old), || "an old Pod was replaced".to_owned())?;
    web.approve().await?;
    let history = web.ends(true).await?["status"]["history"]["finished"].take();
    no_canary(&env).await?;
    web.web.settles_at(&[("app:v2", 3)]).await?;
    web.given_back(&before).await?;
    let own = env.list(PODS, "app=web,!track").await?;
    let own = own.iter().find(|pod| pod["metadata"]["deletionTimestamp"].is_null());
    let own = own.map(|pod| pod["metadata"]["labels"]["pod-template-hash"].clone());
    same("the finished revisions", history, json!([own, status["stableRevision"]]))
}

pub(crate) async fn a_third_version_and_a_rollback_only_replace_the_canary(env: Env) -> Outcome {
    let (mut web, before) = install(&env, &json!({})).await?;
    let old = web.web.uids().await?;
    upgrade(&mut web, "app:v2").await?;
    web.waits(1).await?;
    web.approve().await?;
    web.stands(2, "app:v2", 2).await?;
    upgrade(&mut web, "app:v3").await?;
    web.web.settles_at(&[("app:v1", 3), ("app:v3", 1)]).await?;
    web.stands(1, "app:v3", 1).await?;
    the_canary(&env).await?;
    upgrade(&mut web, "app:v1").await?;
    web.is_back(&before).await?;

    web.set(&json!({"onFailure": "RollBack", "progressDeadlineSeconds": 2})).await?;
    upgrade(&mut web, "app:broken").await?;
    web.until("rolled back", |it| condition(it, "RolledBack").is_some()).await?;
    web.is_back(&before).await?;
    no_canary(&env).await?;
    same("Pods", web.web.uids().await?, old)
}

pub(crate) async fn a_canary_follows_scaling_and_comes_back_when_deleted(env: Env) -> Outcome {
    let (mut web, _) = install(&env, &track()).await?;
    upgrade(&mut web, "app:v2").await?;
    web.waits(1).await?;
    web.say(&json!({"nextStepIndex": 2, "currentStepState": "StepReady"})).await?;
    web.waits(2).await?;
    for (replicas, canaries) in [(6, 3), (1, 1)] {
        web.web.scale(replicas).await?;
        web.web.settles_at(&[("app:v1", replicas), ("app:v2", canaries)]).await?;
    }
    let first = the_canary(&env).await?["metadata"].take();
    env.delete(DEPLOYMENTS, first["name"].as_str().unwrap_or_default()).await?;
    let mut patience = env.patience(env.limit(60));
    while !the_canary(&env).await.is_ok_and(|it| it["metadata"]["uid"] != first["uid"]) {
        patience.rest(|| "there is another canary".to_owned()).await?;
    }
    web.web.settles_at(&[("app:v1", 1), ("app:v2", 1)]).await?;
    env.delete(DEPLOYMENTS, "web").await?;
    no_canary(&env).await?;
    web.delete().await
}

pub(crate) async fn disabling_and_deleting_a_rollout_leave_no_canary(env: Env) -> Outcome {
    let (mut web, before) = install(&env, &track()).await?;
    upgrade(&mut web, "app:v2").await?;
    web.waits(1).await?;
    web.set(&json!({"disabled": true})).await?;
    web.until("disabled", |it| it["status"]["phase"] == "Disabled").await?;
    no_canary(&env).await?;
    web.web.settles_at(&[("app:v2", 3)]).await?;
    web.given_back(&before).await?;

    web.set(&json!({"disabled": false})).await?;
    web.until("healthy", |it| it["status"]["phase"] == "Healthy").await?;
    upgrade(&mut web, "app:v3").await?;
    web.stands(1, "app:v3", 1).await?;
    let foreground = json!({"propagationPolicy": "Foreground"});
    env.send("DELETE", &env.path(RELEASED, "web"), "application/json", &foreground).await?;
    web.gone().await?;
    no_canary(&env).await?;
    web.web.settles_at(&[("app:v3", 3)]).await?;
    web.given_back(&before).await
}

pub(crate) async fn a_patch_that_leaves_the_selector_blocks_until_it_is_fixed(env: Env) -> Outcome {
    // The webhook refuses such a patch, but not before the Deployment exists.
    apply(&env, RELEASED, &rollout(&json!({"labels": {"app": "canary"}}))).await?;
    apply(&env, DEPLOYMENTS, &applier::workload(DEPLOYMENTS, "app:v1")).await?;
    let mut web = Steps { env: env.clone(), web: Workload::found(&env, DEPLOYMENTS, "web").await? };
    web.until("healthy", |it| it["status"]["phase"] == "Healthy").await?;
    upgrade(&mut web, "app:v2").await?;
    let blocked = web.is_blocked("CannotWriteWorkload").await?;
    let message = condition(&blocked, "Blocked").and_then(|it| it["message"].as_str());
    says("the block", message.unwrap_or_default(), &["label app", "remove that label"])?;
    let patch = json!({"labels": {"app": null, "track": "canary"}});
    web.set(&json!({"strategy": {"canary": {"patchPodTemplateMetadata": patch}}})).await?;
    web.stands(1, "app:v2", 1).await.map(drop)
}

/// A release that waits at its second step, with that in its checkpoint.
async fn half_way(env: &Env, patch: &Value) -> Result<(Steps, Value), Failure> {
    let (mut web, before) = install(env, patch).await?;
    upgrade(&mut web, "app:v2").await?;
    web.waits(1).await?;
    web.approve().await?;
    web.stands(2, "app:v2", 2).await?;
    let is_stored = |it: &Value| {
        let checkpoint = it["metadata"]["annotations"]["sluice.dev/checkpoint"].as_str();
        checkpoint.is_some_and(|text| text.contains(r#""step":2"#))
    };
    web.until("the checkpoint has the step", is_stored).await?;
    Ok((web, before))
}

/// Waits until the only canary is not `former`, and has the only ReplicaSet with new Pods.
async fn canary_adopts(env: &Env, former: &Value) -> Outcome {
    let mut patience = env.patience(env.limit(60));
    loop {
        let uid = the_canary(env).await.unwrap_or_default()["metadata"]["uid"].take();
        let mut sets = env.list(REPLICASETS, "").await?;
        sets.retain(|it| it["spec"]["template"]["spec"]["containers"][0]["image"] == "app:v2");
        let owners =
            Vec::from_iter(sets.iter().map(|it| &it["metadata"]["ownerReferences"][0]["uid"]));
        if uid.is_string() && uid != *former && owners == [&uid] {
            return Ok(());
        }
        patience.rest(|| format!("canary {uid} is the only owner of {sets:?}")).await?;
    }
}

/// Deletes the canary with `--cascade=orphan`, and returns its UID.
async fn orphan(env: &Env) -> Result<Value, Failure> {
    let mut canary = the_canary(env).await?["metadata"].take();
    let path = env.path(DEPLOYMENTS, canary["name"].as_str().unwrap_or_default());
    env.send("DELETE", &path, "application/json", &json!({"propagationPolicy": "Orphan"})).await?;
    Ok(canary["uid"].take())
}

/// If the user's Deployment adopted the canary's ReplicaSet, it would scale that up and the stable one down.
pub(crate) async fn a_canary_that_loses_its_owners_replaces_no_old_pod(env: Env) -> Outcome {
    let both = [("app:v1", 3), ("app:v2", 2)];
    let (original, before) = half_way(&env, &json!({})).await?;
    let pods = original.web.uids().await?;
    canary_adopts(&env, &orphan(&env).await?).await?;
    original.web.settles_at(&both).await?;
    same("Pods", original.web.uids().await?, pods)?;

    let mut backup = Backup::take(&env, DEPLOYMENTS).await?;
    let rollouts = backup.take_rollouts();
    let env = backup.restore(&env, "d").await?;
    original.away().await?;
    let mut web = Steps { web: Workload::at(&env, DEPLOYMENTS, "web"), env: env.clone() };
    canary_adopts(&env, &Value::Null).await?;
    web.web.settles_at(&both).await?;
    let restored = web.web.uids().await?;
    for (kind, object) in &rollouts {
        env.create(*kind, object).await?;
    }
    web.waits(2).await?;
    web.web.settles_at(&both).await?;

    // A paused release creates no canary, so the rollback finds the orphan.
    web.set(&json!({"strategy": {"paused": true}})).await?;
    let is_paused =
        |it: &Value| condition(it, "Progressing").is_some_and(|it| it["reason"] == "Paused");
    web.until("paused", is_paused).await?;
    orphan(&env).await?;
    let mut patience = env.patience(env.limit(60));
    let is_owned = |it: &Value| it["metadata"]["ownerReferences"][0].is_object();
    while env.list(REPLICASETS, LABEL).await?.iter().any(is_owned) {
        patience.rest(|| "the canary's ReplicaSet has no owner".to_owned()).await?;
    }
    web.web.watch().await?;
    web.web.change(&json!({"spec": {"template": before["spec"]["template"]}})).await?;
    web.is_back(&before).await?;
    web.web.settles_at(&[("app:v1", 3)]).await?;
    ensure(web.web.uids().await?.is_subset(&restored), || "an old Pod was replaced".to_owned())
}

pub(crate) async fn a_restored_canary_release_continues_with_one_canary(env: Env) -> Outcome {
    let (original, before) = half_way(&env, &track()).await?;
    let env = Backup::take(&env, DEPLOYMENTS).await?.restore(&env, "d").await?;
    original.away().await?;
    let web = Workload::at(&env, DEPLOYMENTS, "web");
    let mut web = Steps { web, env: env.clone() };
    web.waits(2).await?;
    web.web.settles_at(&[("app:v1", 3), ("app:v2", 2)]).await?;
    same("its size", &the_canary(&env).await?["spec"]["replicas"], &json!(2))?;
    web.web.watch().await?;
    web.web.change(&json!({"spec": {"template": before["spec"]["template"]}})).await?;
    web.is_back(&before).await?;
    no_canary(&env).await
}
