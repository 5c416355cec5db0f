//! No Pods is not "all Pods good": scaling to one Pod or none passes no step whose Pods never came up.

use std::time::Duration;

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Outcome, same};
use crate::kinds;
use crate::kit::{condition, steps};

fn has_updated(pods: u32) -> impl Fn(&Value) -> bool {
    move |it| it["status"]["canaryStatus"]["canaryReplicas"] == pods
}

/// The failing step neither asks for an approval nor gives the broken version the last Pod.
pub(crate) async fn a_failing_step_waits_for_pods_at_one_and_at_zero(env: Env) -> Outcome {
    for kind in kinds::scaled() {
        let mut web = steps(&env, kind, &json!([1, "100%"])).await?;
        web.change("app:broken").await?;
        web.until("a canary", has_updated(1)).await?;
        for replicas in [1, 0] {
            web.web.scale(replicas).await?;
            web.web.settles_at(&[("app:v1", replicas)]).await?;
            let status = web.is_blocked("TooFewReplicas").await?["status"].take();
            same("the step", &status["currentStepState"], &json!("StepUpgrade"))?;
        }
        web.away().await?;
    }
    Ok(())
}

/// Steps without a pause would run to the end. The deadline waits for Pods too, and then rolls back.
pub(crate) async fn a_failing_release_is_rolled_back_once_it_has_pods_again(env: Env) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([[1, 0], "100%"])).await?;
    let before = web.web.read().await?;
    web.change("app:broken").await?;
    web.until("a canary", has_updated(1)).await?;
    web.web.scale(0).await?;
    web.is_blocked("TooFewReplicas").await?;
    web.set(&json!({"onFailure": "RollBack", "progressDeadlineSeconds": 10})).await?;
    env.stays(Duration::from_secs(15), "at step 1, without a deadline", || async {
        let rollout = web.read().await?;
        Ok(rollout["status"]["currentStepIndex"] == 1 && condition(&rollout, "Stuck").is_none())
    })
    .await?;
    web.web.scale(5).await?;
    web.is_back(&before).await
}

/// A good first step is no excuse for a later one.
pub(crate) async fn a_later_step_that_fails_is_not_passed_either(env: Env) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([1, 3, "100%"])).await?;
    web.change("app:v2").await?;
    web.waits(1).await?;
    let pods = web.web.pods().await?;
    let canary = pods.iter().find(|pod| pod.image == "app:v2").expect("the step waits");
    web.set(&json!({"strategy": {"canary": {"failureThreshold": 0}}})).await?;
    env.make_ready(&canary.name, false).await?;
    web.say(&json!({"nextStepIndex": 3})).await?;
    web.until("the last step", |it| it["status"]["currentStepIndex"] == 3).await?;
    web.web.scale(0).await?;
    let rollout = web.is_blocked("TooFewReplicas").await?;
    let finished = rollout["status"]["history"]["finished"].as_array();
    same("stable revisions", finished.map(Vec::len), Some(1))
}
