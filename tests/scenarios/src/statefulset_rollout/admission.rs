//! What the admission webhook refuses or warns of, at the moment of writing.

use serde_json::{Value, json};

use crate::env::{BUDGETS, Env, Outcome, ROLLOUTS, Refused, SETS, ensure, same, says};
use crate::kit::{budget, rollout};

fn refusal<T>(answer: Result<T, Refused>) -> Result<String, crate::env::Failure> {
    match answer {
        Err(refused) if refused.code != 0 => Ok(refused.message),
        Err(refused) => Err(refused.into()),
        Ok(_) => Err(crate::env::Failure::Broken("let in".to_owned())),
    }
}

/// The webhook rejects a second rollout of one StatefulSet, and names the first.
pub(crate) async fn a_second_owner_is_rejected(env: Env) -> Outcome {
    let web = env.deploy(rollout("web").replicas(2)).await?;
    let before = web.pods().await?;
    let second = rollout("thief").with("spec/statefulset/metadata/name", "web");
    let message = refusal(env.apply(ROLLOUTS, &second.0).await)?;
    says("the refusal", &message, &["spec.statefulset.metadata.name", "web", "belongs to"])?;
    web.rests(10).await?;
    web.only_moved(&before, &[]).await
}

/// A change to an immutable field is rejected whole, with the object, the field and the remedy.
pub(crate) async fn an_immutable_change_is_rejected_with_the_remedy(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    let stored = web.set().await?;
    let message = refusal(
        web.change(|r| r.with("spec/statefulset/spec/serviceName", "other").image("app:v2")).await,
    )?;
    says(
        "the refusal",
        &message,
        &["web", "spec.statefulset.spec.serviceName", "--cascade=orphan"],
    )?;
    let message = refusal(web.change(crate::kit::Rollout::ordered).await)?;
    says("the refusal", &message, &["spec.statefulset.spec.podManagementPolicy"])?;
    web.rests(10).await?;
    same("the set's spec", &web.set().await?["spec"], &stored["spec"])
}

/// A rollout that would leave its StatefulSet for another.
pub(crate) async fn a_rollout_may_not_change_its_sets_name(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(1)).await?;
    let renamed = web.change(|r| r.with("spec/statefulset/metadata/name", "other")).await;
    says("the refusal", &refusal(renamed)?, &["spec.statefulset.metadata.name", "web"])
}

/// The StatefulSet must be in the rollout's namespace.
pub(crate) async fn another_namespace_is_rejected(env: Env) -> Outcome {
    let elsewhere = rollout("web").with("spec/statefulset/metadata/namespace", "elsewhere");
    let message = refusal(env.apply(ROLLOUTS, &elsewhere.0).await)?;
    says("the refusal", &message, &["spec.statefulset.metadata.namespace", "elsewhere"])
}

/// A rollout that is bound to block is admitted with a warning.
pub(crate) async fn a_rollout_that_will_block_gets_a_warning(env: Env) -> Outcome {
    env.create(BUDGETS, &budget("web").max_unavailable(0)).await?;
    let web = env.deploy(rollout("web").replicas(2)).await?;
    let next = web.rollout.clone().image("app:v2");
    let warnings = warnings(&env, &next.0).await?;
    says("the warnings", &warnings, &["PodDisruptionBudget", "never allows"])
}

/// What a person ought to know before: OrderedReady, one replica at some percent.
pub(crate) async fn a_rollout_that_will_be_slow_gets_a_warning(env: Env) -> Outcome {
    let slow = rollout("web").replicas(4).ordered();
    says("the warnings", &warnings(&env, &slow.0).await?, &["OrderedReady"])?;
    let whole = rollout("one").replicas(1).percent(50);
    says("the warnings", &warnings(&env, &whole.0).await?, &["one replica"])
}

/// A dry run is judged like the real thing and leaves nothing behind.
pub(crate) async fn a_dry_run_is_validated_and_stores_nothing(env: Env) -> Outcome {
    let path = format!("{}?dryRun=All", env.path(ROLLOUTS, ""));
    let web = rollout("web");
    env.send("POST", &path, "application/json", &web.0).await?;
    let left = env.get(ROLLOUTS, "web").await;
    ensure(left.is_err_and(|r| r.code == 404), || "the dry run left something".to_owned())?;
    let elsewhere = web.with("spec/statefulset/metadata/namespace", "elsewhere");
    refusal(env.send("POST", &path, "application/json", &elsewhere.0).await)?;
    Ok(())
}

/// The `Warning` headers that an apply is answered with.
async fn warnings(env: &Env, rollout: &Value) -> Result<String, crate::env::Failure> {
    let name = rollout["metadata"]["name"].as_str().unwrap_or_default();
    let path = format!("{}?fieldManager=scenario&force=true", env.path(ROLLOUTS, name));
    env.warnings("PATCH", &path, "application/apply-patch+yaml", rollout).await
}

/// `kubectl set image`, `kubectl scale` and a new strategy on the StatefulSet itself.
pub(crate) async fn a_direct_edit_is_warned_of_and_reverted_with_an_event(env: Env) -> Outcome {
    let web = env.deploy(rollout("web").replicas(2)).await?;
    let before = web.set().await?["spec"].clone();
    let mut template = before["template"].clone();
    template["spec"]["containers"][0]["image"] = json!("app:hotfix");
    for (name, spec, field) in [
        ("web", json!({"template": template}), "].image"),
        ("web/scale", json!({"replicas": 3}), "spec.replicas"),
        ("web", json!({"updateStrategy": {"type": "RollingUpdate"}}), "spec.updateStrategy"),
    ] {
        let warnings = env.patch_warnings(SETS, name, &json!({"spec": spec})).await?;
        says("the warning", &warnings, &["StatefulsetRollout web", "will revert", field])?;
        env.until(SETS, "web", env.limit(60), "reverted", |it| it["spec"] == before).await?;
        env.until_event("ChangeReverted", field).await?;
        web.done().await?;
    }
    Ok(())
}

/// Replicas that are left to an autoscaler, and changes made through the rollout.
pub(crate) async fn an_edit_that_stays_is_not_warned_of(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").without("replicas")).await?;
    for (name, spec) in
        [("web/scale", json!({"replicas": 2})), ("web", json!({"minReadySeconds": 1}))]
    {
        same("warnings", env.patch_warnings(SETS, name, &json!({"spec": spec})).await?, "")?;
    }
    web.change(|r| r.image("app:v2")).await?;
    web.done().await?;
    same("an Event", env.is_told("StatefulsetRollout", "ChangeReverted").await?, false)?;
    same("warnings at the deletion", env.delete_warnings(ROLLOUTS, "web").await?, "")
}

/// The StatefulSet keeps the new template, so every lost Pod comes back on it.
pub(crate) async fn deleting_a_half_done_rollout_is_warned_of(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    web.change(|r| r.image("app:v2").percent(50)).await?;
    web.done().await?;
    let undo = format!("sluice undo web -n {}", env.namespace);
    says("the warnings", &env.delete_warnings(ROLLOUTS, "web").await?, &["1 of 2 Pods", &undo])
}
