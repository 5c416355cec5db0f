//! What Helm, Flux and other users of kstatus read from a Rollout and a StatefulsetRollout.

use serde_json::{Value, json};

use crate::env::{BUDGETS, DEPLOYMENTS, Env, Failure, Outcome, ROLLOUTS, same, says};
use crate::kinds;
use crate::kit::{
    DONE, FAILED, PAUSED, Steps, Web, Workload, budget, condition, phase, rollout, steps,
};

/// The rules of kstatus for a kind that it does not know.
fn reading(object: &Value) -> &'static str {
    let observed = object["status"]["observedGeneration"].as_i64();
    if observed.is_some_and(|it| object["metadata"]["generation"] != it)
        || condition(object, "Reconciling").is_some()
    {
        "InProgress"
    } else if condition(object, "Stalled").is_some() {
        "Failed"
    } else {
        "Current"
    }
}

fn stalled(object: &Value) -> String {
    condition(object, "Stalled").map(Value::to_string).unwrap_or_default()
}

/// Waits as those tools do: the first reading other than `InProgress` is the result.
async fn ends(web: &Steps, wanted: &str) -> Result<Value, Failure> {
    let rollout = web.until("a result", |it| reading(it) != "InProgress").await?;
    same(&format!("the reading of {}", rollout["status"]), reading(&rollout), wanted)?;
    Ok(rollout)
}

/// Changes the workload and then the Rollout, in Helm's order.
async fn upgrade(
    web: &mut Steps,
    image: &str,
    deadline: u32,
    wanted: &str,
) -> Result<Value, Failure> {
    match phase(&web.read().await?) {
        "Healthy" => web.change(image).await?,
        _ => web.change_again(image).await?,
    }
    web.set(&json!({"changeID": image, "progressDeadlineSeconds": deadline})).await?;
    ends(web, wanted).await
}

pub(crate) async fn a_rollout_is_current_only_where_it_waits_for_a_user(env: Env) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([1, [2, 3600], "100%"])).await?;
    ends(&web, "Current").await?;
    for image in ["app:v2", "app:v3"] {
        let waiting = upgrade(&mut web, image, 600, "Current").await?;
        same("the step", &waiting["status"]["currentStepState"], "StepPaused")?;
        same("its Pods", web.web.running(image).await?, (1, 1))?;
    }
    web.approve().await?;
    web.waits(2).await?;
    ends(&web, "Current").await?;

    web.change_again("app:broken").await?;
    web.until("Pods move", |it| reading(it) == "InProgress").await?;
    web.set(&json!({"strategy": {"paused": true}})).await?;
    ends(&web, "Current").await?;

    web.set(&json!({"strategy": {"paused": false}})).await?;
    web.change_again("app:v4").await?;
    web.waits(1).await?;
    web.set(&json!({"disabled": true})).await?;
    let disabled = ends(&web, "Current").await?;
    same("the phase", phase(&disabled), "Disabled")?;
    same("the step", &disabled["status"]["currentStepState"], "Completed")
}

pub(crate) async fn a_broken_release_stalls_and_its_revert_leaves_no_stale_step(
    env: Env,
) -> Outcome {
    for kind in kinds::all() {
        let web = Workload::deploy(&env, kind, "web", kind.sized(2)).await?;
        let mut web = Steps::of(web, &json!([1, "100%"])).await?;
        let failed = upgrade(&mut web, "app:broken", 2, "Failed").await?;
        says("Stalled", &stalled(&failed), &["ProgressDeadlineExceeded"])?;
        let back = upgrade(&mut web, "app:v1", 600, "Current").await?;
        same("the phase", phase(&back), "Healthy")?;
        let step = &back["status"]["canaryStatus"];
        same("the step", &step["currentStepState"], "Completed")?;
        same("its message", &step["message"], &Value::Null)?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn an_automatic_rollback_stays_stalled_until_the_rollout_is_edited(
    env: Env,
) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([1, "100%"])).await?;
    web.set(&json!({"onFailure": "RollBack"})).await?;
    upgrade(&mut web, "app:broken", 2, "Failed").await?;
    says("Stalled", &stalled(&web.ends(false).await?), &["RolledBack"])?;
    web.set(&json!({"changeID": "app:v1"})).await?;
    ends(&web, "Current").await.map(drop)
}

async fn ends_in(web: &Web, wanted: (&str, &str)) -> Result<Value, Failure> {
    let over = |it: &Value| reading(it) != "InProgress";
    let rollout = web.env.until(ROLLOUTS, &web.name, web.env.limit(180), "a result", over).await?;
    same(&format!("{}", rollout["status"]), (reading(&rollout), phase(&rollout)), wanted)?;
    Ok(rollout)
}

pub(crate) async fn a_statefulset_rollout_is_current_at_its_percent_and_stalled_when_failed(
    env: Env,
) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    ends_in(&web, ("Current", DONE)).await?;
    web.change(|r| r.image("app:v2").percent(50)).await?;
    ends_in(&web, ("Current", DONE)).await?;
    web.change(|r| r.percent(100).paused(true)).await?;
    ends_in(&web, ("Current", PAUSED)).await?;
    web.change(|r| r.image("app:broken").paused(false).deadline(5)).await?;
    let failed = ends_in(&web, ("Failed", FAILED)).await?;
    says("Stalled", &stalled(&failed), &["ProgressDeadlineExceeded"])?;
    web.change(|r| r.image("app:v3").deadline(600)).await?;
    ends_in(&web, ("Current", DONE)).await.map(drop)
}

pub(crate) async fn a_block_stalls_at_once_only_if_it_needs_a_person(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(1)).await?;
    let other = rollout("other").replicas(1).image("app:broken");
    env.begin(other.label("team", "shop")).await?;
    web.change(|r| r.label("team", "shop")).await?;
    web.done().await?;
    env.apply(BUDGETS, &budget("shop").selecting("team", "shop").max_unavailable(1)).await?;
    let counted = |it: &Value| it["status"]["expectedPods"] == 2;
    env.until(BUDGETS, "shop", env.limit(60), "both Pods are counted", counted).await?;

    web.change(|r| r.image("app:v2")).await?;
    let used_up =
        |it: &Value| condition(it, "Blocked").is_some_and(|it| it["reason"] == "BudgetExhausted");
    same("the reading", reading(&web.until(60, "blocked", used_up).await?), "InProgress")?;
    web.change(|r| r.deadline(1)).await?;
    web.until(60, "stalled by the deadline", |it| stalled(it).contains("BudgetExhausted")).await?;

    web.change(|r| r.deadline(600)).await?;
    env.apply(BUDGETS, &budget("shop").selecting("team", "shop").max_unavailable(0)).await?;
    web.until(60, "stalled at once", |it| stalled(it).contains("BudgetNeverAllows")).await.map(drop)
}
