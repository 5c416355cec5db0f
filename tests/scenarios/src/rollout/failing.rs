//! Scaling gives no further Pods to a version that is failing or withdrawn.
//!
//! [`min_ready_floor`](super::min_ready_floor) plays the scenarios of a Deployment under its other strategy.

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Kind, Outcome, REPLICASETS, same};
use crate::kinds;
use crate::kit::min_ready::{deploy, spec};
use crate::kit::{SizeHistory, Steps, Workload};

/// The same as a release that begins at ten Pods.
pub(crate) async fn a_deployment_that_grows_keeps_its_floor_beside_a_broken_version(
    env: Env,
) -> Outcome {
    let (mut web, _) = deploy(&env, spec(2, 1, 0), &json!(["50%", "100%"])).await?;
    web.slip("app:broken").await?;
    web.is_failing().await?;
    web.web.scale(10).await?;
    web.web.rests_at(10, 1).await?;
    web.slip("app:v2").await?;
    web.waits(1).await?;
    web.finishes("app:v2").await
}

pub(crate) async fn the_last_pod_of_a_deployment_without_a_surge_is_stable(env: Env) -> Outcome {
    let (mut web, before) = deploy(&env, spec(4, 0, 1), &json!([1, "100%"])).await?;
    web.slip("app:broken").await?;
    web.is_failing().await?;
    for (replicas, ready, broken) in [(1, 1, 0), (4, 3, 1), (0, 0, 0), (1, 1, 0)] {
        web.web.scale(replicas).await?;
        if replicas == 1 {
            is_paused_with_one_stable_pod(&web.web).await?;
        }
        web.web.rests_at(ready, broken).await?;
    }
    web.slip("app:v1").await?;
    web.ends(false).await?;
    web.has_strategy_of(&before).await?;
    web.web.rests_at(1, 0).await
}

/// Waits for the pause and the final ReplicaSet sizes. Counting Pods is not enough: under MinReadySeconds,
/// Kubernetes scales down to one stable Pod, and may replace it before Sluice has paused the Deployment.
async fn is_paused_with_one_stable_pod(web: &Workload) -> Outcome {
    let seen = |it: &Value| it["status"]["observedGeneration"] == it["metadata"]["generation"];
    web.until("it is paused", 60, |it| it["spec"]["paused"] == true && seen(it)).await?;
    let sized = |set: &Value| {
        let stable = set["spec"]["template"]["spec"]["containers"][0]["image"] == "app:v1";
        seen(set) && set["spec"]["replicas"] == u32::from(stable)
    };
    let mut patience = web.env.patience(web.env.limit(60));
    while !web.env.list(REPLICASETS, "app=web").await?.iter().all(sized) {
        patience.rest(|| "only the stable ReplicaSet has a Pod".to_owned()).await?;
    }
    Ok(())
}

/// Even in the step of all Pods, and even where the workload's controller is first.
pub(crate) async fn a_broken_version_keeps_one_pod_and_never_the_last(env: Env) -> Outcome {
    for kind in kinds::scaled() {
        let own = if kind == DEPLOYMENTS { spec(3, 0, 1) } else { kind.sized(3) };
        let web = Workload::deploy(&env, kind, "web", own).await?;
        let mut web = Steps::of(web, &json!(["100%"])).await?;
        web.slip("app:broken").await?;
        web.is_failing().await?;
        for (replicas, ready, broken) in [(6, 5, 1), (1, 1, 0), (0, 0, 0), (4, 3, 1)] {
            web.web.scale(replicas).await?;
            web.web.rests_at(ready, broken).await?;
        }
        web.slip("app:v2").await?;
        web.ends(true).await?;
        web.all_run("app:v2").await?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn no_pod_starts_at_a_version_that_was_withdrawn_at_zero(env: Env) -> Outcome {
    for kind in kinds::scaled() {
        withdrawn_at_zero(&env, kind, 0).await?;
    }
    Ok(())
}

/// `surge` is how many new Pods the strategy keeps beside the step's one.
pub(super) async fn withdrawn_at_zero(env: &Env, kind: Kind, surge: usize) -> Outcome {
    let own = if kind == DEPLOYMENTS { spec(4, 1, 1) } else { kind.sized(4) };
    let web = Workload::deploy(env, kind, "web", own).await?;
    let mut web = Steps::of(web, &json!([1, "100%"])).await?;
    web.slip("app:v2").await?;
    let revision = |it: &Value| it["status"]["canaryStatus"]["canaryRevision"].clone();
    let withdrawn = revision(&web.waits(1).await?);
    web.web.scale(0).await?;
    web.no_pods().await?;
    web.slip("app:v3").await?;
    web.until("the fix is released", |it| !revision(it).is_null() && revision(it) != withdrawn)
        .await?;
    web.web.scale(6).await?;
    web.web.settles_at(&[("app:v1", 5), ("app:v3", 1 + surge)]).await?;
    web.web.runs("app:v2", 0).await?;
    web.away().await
}

/// The documented exception: the Deployment controller would fill a lone ReplicaSet up again.
pub(crate) async fn without_a_surge_only_the_first_new_pod_comes_early(env: Env) -> Outcome {
    let (mut web, _) = deploy(&env, spec(4, 0, 2), &json!([1, "100%"])).await?;
    let first = SizeHistory::begin(&env, "app=web").await?;
    web.slip("app:v2").await?;
    web.stands(1, "app:v2", 1).await?;
    web.web.all_ready(4).await?;
    same("the most Pods requested in the first step", first.most_requested().await?, 5)?;
    let rest = SizeHistory::begin(&env, "app=web").await?;
    web.finishes("app:v2").await?;
    same("the most Pods requested after it", rest.most_requested().await?, 4)
}
