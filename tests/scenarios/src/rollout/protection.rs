//! Ways around the steps: a removed label, and a release that is ended early.

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Outcome, RELEASED, RELEASES, SETS, ensure, same, says};
use crate::kit::{Workload, steps};

const LABEL: &str = "rollouts.kruise.io/workload-type";

/// The change comes while the operator waits to restore the label once more.
pub(crate) async fn a_label_that_keeps_being_removed_is_reported_and_changes_are_held(
    env: Env,
) -> Outcome {
    let mut web = steps(&env, SETS, &json!(["60%", "100%"])).await?;
    for _ in 0..4 {
        web.web.until("labelled", 60, |it| it["metadata"]["labels"][LABEL].is_string()).await?;
        web.web.change(&json!({"metadata": {"labels": {LABEL: null}}})).await?;
    }
    web.slip("app:v2").await?;
    let rollout = web.waits(1).await?;
    let reported = |it: &Value| {
        it["type"] == "ChangesHeld" && it["status"] == "False" && it["reason"] == "LabelRemoved"
    };
    let mut conditions = rollout["status"]["conditions"].as_array().into_iter().flatten();
    ensure(conditions.any(reported), || format!("not reported: {}", rollout["status"]))?;
    let (_, ever) = web.web.running("app:v2").await?;
    ensure(ever < 5, || "all Pods were updated".to_owned())
}

/// Each of the three writes that people try when they want to stop a release.
pub(crate) async fn ending_a_release_early_is_warned_of(env: Env) -> Outcome {
    let mut web = steps(&env, SETS, &json!([1, "100%"])).await?;
    let disable = json!({"spec": {"disabled": true}});
    same("warnings at rest", env.patch_warnings(RELEASED, "web?dryRun=All", &disable).await?, "")?;
    web.slip("app:v2").await?;
    web.stands(1, "app:v2", 1).await?;
    let abort = format!("sluice abort rollout/web -n {}", env.namespace);
    let effect = "4 of 5 Pods of StatefulSet web will now be updated";
    let warnings = env.patch_warnings(RELEASED, "web?dryRun=All", &disable).await?;
    says("disabling", &warnings, &[effect, &abort])?;
    let warnings = env.delete_warnings(RELEASES, "web").await?;
    says("deleting the BatchRelease", &warnings, &["creates it again", &abort])?;
    says("deleting", &env.delete_warnings(RELEASED, "web").await?, &[effect, &abort])?;
    web.gone().await
}

/// No Rollout holds the workload after it.
pub(crate) async fn deleting_a_hand_written_batch_release_is_warned_of(env: Env) -> Outcome {
    let mut web = Workload::deploy(&env, DEPLOYMENTS, "web", DEPLOYMENTS.sized(5)).await?;
    web.change_image("app:v2").await?;
    web.release(&json!([1, "100%"])).await?.ready(0).await?;
    let warnings = env.delete_warnings(RELEASES, "web").await?;
    says("deleting", &warnings, &["4 of 5 Pods of Deployment web", "previous Pod template"])
}
