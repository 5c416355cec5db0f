//! The labels and annotations that a release writes for other tools.

use serde_json::{Value, json};

use crate::env::{
    ADVANCED_SETS, DEPLOYMENTS, Env, Kind, Outcome, PODS, RELEASED, RELEASES, SETS, same,
};
use crate::kit::{Steps, Workload, steps};

const ROLLOUT_ID: &str = "rollouts.kruise.io/rollout-id";
const FREE_TEXT: &str = "release 2026/12 (hotfix)";

async fn rolls_back_with_a_long_name(env: &Env, kind: Kind) -> Outcome {
    let name = "payments-api-eu-west-production-primary-abcdef";
    let web = Workload::deploy(env, kind, name, kind.sized(3)).await?;
    let mut web = Steps::of(web, &json!([1, "100%"])).await?;
    web.back_in_batches().await?;
    web.change("app:v2").await?;
    web.waits(1).await?;
    web.change_again("app:v1").await?;
    let id = |it: &Value| {
        it["status"]["canaryStatus"]["observedRolloutID"].as_str().unwrap_or_default().to_owned()
    };
    web.until("the rollback begins", |it| id(it).starts_with("rollback-")).await?;
    web.all_run("app:v1").await?;
    let selector = format!("{ROLLOUT_ID}={}", id(&web.waits(1).await?));
    same("Pods with the id", env.list(PODS, &selector).await?.len(), 1)
}

pub(crate) async fn a_statefulset_with_a_long_name_rolls_back_in_batches(env: Env) -> Outcome {
    rolls_back_with_a_long_name(&env, SETS).await
}

pub(crate) async fn an_advanced_statefulset_with_a_long_name_rolls_back_in_batches(
    env: Env,
) -> Outcome {
    rolls_back_with_a_long_name(&env, ADVANCED_SETS).await
}

pub(crate) async fn the_rollout_id_annotation_may_be_any_text(env: Env) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([1, "100%"])).await?;
    let mut patch = crate::kit::held(DEPLOYMENTS);
    patch["metadata"]["annotations"][ROLLOUT_ID] = json!(FREE_TEXT);
    patch["spec"]["template"] =
        json!({"spec": {"containers": [{"name": "main", "image": "app:v2"}]}});
    web.web.watch().await?;
    web.web.change(&patch).await?;
    web.stands(1, "app:v2", 1).await?;
    web.batch_has(1, 1).await
}

pub(crate) async fn the_id_of_a_batch_release_may_be_any_text(env: Env) -> Outcome {
    let mut web = Workload::deploy(&env, DEPLOYMENTS, "web", DEPLOYMENTS.sized(3)).await?;
    web.change_image("app:v2").await?;
    let release = web.release(&json!([1, "100%"])).await?;
    env.patch(RELEASES, "web", &json!({"spec": {"releasePlan": {"rolloutID": FREE_TEXT}}})).await?;
    release.ready(0).await?;
    let selector = format!("{ROLLOUT_ID}=release-2026-12-hotfix-7a930ffdb7000a83");
    same("Pods with the id", env.list(PODS, &selector).await?.len(), 1)
}

pub(crate) async fn a_deployment_shows_the_counts_of_each_ready_step(env: Env) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([1, 3, "100%"])).await?;
    let before = web.web.read().await?;
    web.change("app:v2").await?;
    for (step, pods) in [(1, 1), (2, 3)] {
        web.waits(step).await?;
        let annotations = &web.web.read().await?["metadata"]["annotations"];
        let text = annotations["rollouts.kruise.io/deployment-extra-status"].as_str();
        let counts: Value = serde_json::from_str(text.unwrap_or_default()).unwrap_or_default();
        same(
            "counts",
            counts,
            json!({"updatedReadyReplicas": pods, "expectedUpdatedReplicas": pods}),
        )?;
        web.approve().await?;
    }
    web.ends(true).await?;
    web.given_back(&before).await
}

/// As `kubectl get -o yaml` saved it under an older OpenKruise Rollouts, whose status had fewer fields.
pub(crate) async fn a_resource_saved_with_part_of_its_status_is_accepted(env: Env) -> Outcome {
    let canary = json!({"enableExtraWorkloadForCanary": false, "steps": [{"replicas": 1}]});
    let plan = json!({"enableExtraWorkloadForCanary": false, "batches": [{"canaryReplicas": 1}]});
    for (resource, kind, name, mut spec) in [
        (RELEASED, "Rollout", "web", json!({"strategy": {"canary": canary}})),
        (RELEASES, "BatchRelease", "api", json!({"releasePlan": plan})),
    ] {
        spec["workloadRef"] = DEPLOYMENTS.named(name);
        let saved = json!({
            "apiVersion": "rollouts.kruise.io/v1beta1", "kind": kind, "metadata": {"name": name},
            "spec": spec, "status": {"phase": "Progressing", "canaryStatus": {}},
        });
        let status = env.create(resource, &saved).await?["status"].take();
        same("the saved status", [&status["phase"], &status["canaryStatus"]], [&Value::Null; 2])?;
    }
    Ok(())
}
