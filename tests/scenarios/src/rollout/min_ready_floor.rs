//! The MinReadySeconds strategy keeps `replicas - maxUnavailable` Pods ready, however many versions are around.

use std::time::Duration;

use serde_json::{Value, json};

use super::{failing, own_settings};
use crate::env::{DEPLOYMENTS, Env, Failure, Outcome, REPLICASETS, same};
use crate::kit::min_ready::{deploy, is_raised, spec};
use crate::kit::{PodHistory, Steps, condition};

/// Ten ready Pods, most of them of a superseded version, beside three broken ones.
async fn three_versions(env: &Env) -> Result<(Steps, Value, PodHistory), Failure> {
    let (mut web, before) = deploy(env, spec(10, 3, 0), &json!(["80%", "100%"])).await?;
    let history = PodHistory::begin(env, "app=web").await?;
    web.slip("app:v2").await?;
    web.stands(1, "app:v2", 10).await?;
    web.slip("app:broken").await?;
    web.web.rests_at(10, 3).await?;
    Ok((web, before, history))
}

pub(crate) async fn a_rollback_removes_broken_pods_before_superseded_ones(env: Env) -> Outcome {
    let (mut web, before, history) = three_versions(&env).await?;
    web.slip("app:v1").await?;
    web.is_back(&before).await?;
    history.kept_ready(10).await
}

pub(crate) async fn an_automatic_rollback_keeps_the_floor(env: Env) -> Outcome {
    let (web, before, history) = three_versions(&env).await?;
    web.set(&json!({"onFailure": "RollBack", "progressDeadlineSeconds": 10})).await?;
    web.is_back(&before).await?;
    history.kept_ready(10).await
}

pub(crate) async fn a_fix_replaces_broken_and_superseded_pods_and_no_stable_one(
    env: Env,
) -> Outcome {
    let (mut web, _, history) = three_versions(&env).await?;
    let stable = PodHistory::begin(&env, "app=web").await?;
    web.slip("app:v4").await?;
    web.web.settles_at(&[("app:v1", 2), ("app:v4", 10)]).await?;
    same("stable Pods that there ever were", stable.read().await?.ever_of("app:v1"), 2)?;
    history.kept_ready(10).await
}

pub(crate) async fn a_fix_keeps_the_only_pod_ready(env: Env) -> Outcome {
    let (mut web, _) = deploy(&env, spec(1, 1, 0), &json!(["80%", "100%"])).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    web.slip("app:v2").await?;
    web.web.settles_at(&[("app:v2", 1)]).await?;
    web.slip("app:broken").await?;
    web.web.rests_at(1, 1).await?;
    web.slip("app:v4").await?;
    web.web.settles_at(&[("app:v4", 1)]).await?;
    history.kept_ready(1).await
}

pub(crate) async fn a_deleted_rollout_leaves_no_raised_replica_set_with_pods(env: Env) -> Outcome {
    let (mut web, _, history) = three_versions(&env).await?;
    web.delete().await?;
    web.slip("app:v4").await?;
    web.all_run("app:v4").await?;
    history.kept_ready(10).await
}

/// The ReplicaSet of v2 is raised again, and older than the broken one. No BatchRelease runs in the pause.
/// A real Deployment controller may remove the broken Pods early, while it still counts those of v2 as available.
pub(crate) async fn a_version_that_returned_in_a_pause_keeps_its_pods_until_broken_ones_are_gone(
    env: Env,
) -> Outcome {
    let (mut web, before, history) = three_versions(&env).await?;
    web.pause().await?;
    web.slip("app:v2").await?;
    web.until("restarted", |it| it["status"]["currentStepState"] == "BeforeStepUpgrade").await?;
    web.web.until("v2 is raised", 60, |it| it["status"]["availableReplicas"] == 2).await?;
    web.slip("app:v1").await?;
    web.is_back(&before).await?;
    history.kept_ready(10).await
}

/// Each change comes as soon as the Deployment controller has acted on the one before.
pub(crate) async fn changes_in_quick_succession_keep_the_floor(env: Env) -> Outcome {
    let (mut web, _) = deploy(&env, spec(10, 2, 1), &json!(["50%", "100%"])).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    web.slip("app:v2").await?;
    web.stands(1, "app:v2", 7).await?;
    for (image, millis) in
        [("app:broken", 20), ("app:v2", 200), ("app:broken-too", 50), ("app:v1", 10), ("app:v4", 0)]
    {
        web.slip(image).await?;
        tokio::time::sleep(Duration::from_millis(millis)).await;
    }
    web.web.settles_at(&[("app:v1", 5), ("app:v4", 7)]).await?;
    history.kept_ready(9).await
}

pub(crate) async fn a_new_rollout_id_alone_leaves_all_pods_available(env: Env) -> Outcome {
    let (mut web, before) = deploy(&env, spec(4, 1, 1), &json!([1, "100%"])).await?;
    let id =
        |id: Value| json!({"metadata": {"annotations": {"rollouts.kruise.io/rollout-id": id}}});
    let sets = async || env.list(REPLICASETS, "app=web").await;
    let generation = sets().await?[0]["metadata"]["generation"].take();
    web.web.change(&id(json!("r2"))).await?;
    web.waits(1).await?;
    let live = web.web.read().await?;
    same("the spec", &live["spec"], &before["spec"])?;
    same("Available", condition(&live, "Available").map(|it| &it["status"]), Some(&json!("True")))?;
    web.finishes("app:v1").await?;
    same("the ReplicaSet's generation", &sets().await?[0]["metadata"]["generation"], &generation)?;

    // A template on top of such a release is held like any other.
    web.web.change(&id(json!("r3"))).await?;
    web.waits(1).await?;
    web.slip("app:v2").await?;
    same("raised", is_raised(&web.web.read().await?), true)?;
    web.web.settles_at(&[("app:v1", 3), ("app:v2", 2)]).await?;
    web.waits(1).await?;
    web.finishes("app:v2").await?;
    web.web.change(&id(Value::Null)).await?;
    web.is_restored(&before).await
}

pub(crate) async fn growing_beside_a_broken_surge_keeps_the_floor(env: Env) -> Outcome {
    failing::a_deployment_that_grows_keeps_its_floor_beside_a_broken_version(env).await
}

pub(crate) async fn a_pause_keeps_the_last_pod_stable_where_no_window_can(env: Env) -> Outcome {
    failing::the_last_pod_of_a_deployment_without_a_surge_is_stable(env).await
}

pub(crate) async fn no_surge_starts_at_a_version_that_was_withdrawn_at_zero(env: Env) -> Outcome {
    failing::withdrawn_at_zero(&env, DEPLOYMENTS, 1).await
}

pub(crate) async fn kubectl_undo_brings_no_old_window_back(env: Env) -> Outcome {
    own_settings::kubectl_undo_brings_no_old_strategy_back(env).await
}

pub(crate) async fn a_saved_file_brings_no_old_window_back(env: Env) -> Outcome {
    own_settings::saved_file(deploy(&env, spec(4, 1, 1), &json!([1, "100%"])).await?.0).await
}

pub(crate) async fn the_users_own_pause_holds_even_the_surge(env: Env) -> Outcome {
    own_settings::a_paused_deployment_is_released_only_once_it_is_resumed(env).await
}
