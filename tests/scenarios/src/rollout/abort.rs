//! The `matchConditions` that exempt `sluice abort` from the webhook, as the API server evaluates them.

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Failure, Kind, Outcome, same};
use crate::kinds;
use crate::kit::steps;

const ABORTED: &str = "sluice.dev/aborted";
const MARK: &str = "rollouts.kruise.io/in-progressing";

/// On a built-in kind and on a custom resource, which reach CEL by different paths.
pub(crate) async fn only_a_complete_abort_skips_the_webhook(env: Env) -> Outcome {
    let custom = kinds::all().find(|kind| kind.group() != "apps");
    for kind in [DEPLOYMENTS].into_iter().chain(custom) {
        let mut web = steps(&env, kind, &json!([1, "100%"])).await?;
        let before = web.web.read().await?;
        web.slip("app:v2").await?;
        web.waits(1).await?;
        same("an abort is exempt", is_exempt(&env, kind, &before, &json!({})).await?, true)?;
        let mut flaws = vec![
            json!({"metadata": {"annotations": {ABORTED: "1"}}}),
            json!({"metadata": {"annotations": {"batchrelease.rollouts.kruise.io/control-info": "{}"}}}),
            json!({"metadata": {"labels": {"rollouts.kruise.io/workload-type": null}}}),
        ];
        if kind == DEPLOYMENTS {
            flaws.push(json!({"spec": {"strategy": {"type": "Recreate", "rollingUpdate": null}}}));
        }
        for flaw in flaws {
            same(
                &format!("exempt with {flaw}"),
                is_exempt(&env, kind, &before, &flaw).await?,
                false,
            )?;
        }
        web.away().await?;
    }
    Ok(())
}

/// Sends an abort with `flaw` as a dry run. If the webhook is called, it puts the mark back.
async fn is_exempt(env: &Env, kind: Kind, before: &Value, flaw: &Value) -> Result<bool, Failure> {
    let path = format!("{}?dryRun=All", env.path(kind, "web"));
    let mut patience = env.patience(env.limit(30));
    loop {
        let live = env.get(kind, "web").await?;
        let version = &live["metadata"]["resourceVersion"];
        let mut patch = json!({
            "metadata": {"resourceVersion": version, "annotations": {ABORTED: version}},
            "spec": before["spec"],
        });
        for (name, _) in live["metadata"]["annotations"].as_object().into_iter().flatten() {
            patch["metadata"]["annotations"][name] = Value::Null;
        }
        overlay(&mut patch, flaw);
        match env.send("PATCH", &path, "application/merge-patch+json", &patch).await {
            Err(refused) if refused.code == 409 => patience.rest(|| refused.message).await?,
            answer => return Ok(answer?["metadata"]["annotations"][MARK].is_null()),
        }
    }
}

fn overlay(patch: &mut Value, flaw: &Value) {
    match flaw.as_object() {
        Some(fields) => fields.iter().for_each(|(key, value)| overlay(&mut patch[key], value)),
        None => patch.clone_from(flaw),
    }
}
