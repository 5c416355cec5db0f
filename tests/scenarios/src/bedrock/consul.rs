//! Consul gates a rollout. Each scenario names its service after its namespace.

use serde_json::json;

use crate::env::{Env, Outcome, same, says};
use crate::kit::{Web, condition, count, reason, rollout};

/// Registers the current Pods as passing.
async fn register(web: &Web) -> Outcome {
    let pods = web.pods().await?.into_iter().map(|pod| (pod.uid, true));
    web.env.services.consul.register(&web.env.namespace, pods);
    Ok(())
}

/// The old Pod's instance, which is still passing, does not count for its replacement.
pub(crate) async fn a_pod_counts_once_it_passes_in_every_service_that_exists(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    register(&web).await?;
    let services = json!({"dc": "cloud1", "serviceNames": [env.namespace, "absent"]});
    web.change(|r| r.with("spec/serviceDiscovery", services).image("app:v2")).await?;
    for (ordinal, updated) in [(1, 1), (0, 2)] {
        let text = format!("web-{ordinal} is not passing in service discovery");
        let held = web.until(120, &text, |r| reason(r).contains(&text)).await?;
        same("its row", &held["status"]["Pods"][ordinal]["serviceDiscoveryReady"], false)?;
        web.rests(3).await?;
        same("updated Pods", web.running("app:v2").await?.len(), updated)?;
        register(&web).await?;
    }
    let done = web.done().await?;
    same("consulServices", &done["status"]["consulServices"], &json!([env.namespace]))?;
    same("readyReplicasRotor", count(&done, "readyReplicasRotor"), 2)
}

/// Consul gives the same empty list for a hidden service and for a missing one.
pub(crate) async fn a_missing_permission_holds_the_rollout(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(1)).await?;
    let before = web.pods().await?;
    env.services.consul.hide(&env.namespace, true);
    let services = json!({"serviceNames": [env.namespace]});
    web.change(|r| r.with("spec/serviceDiscovery", services).image("app:v2")).await?;
    let blocked = web.until(60, "blocked", |r| condition(r, "Blocked").is_some()).await?;
    says("the reason", reason(&blocked), &[&env.namespace, "token lacks service:read"])?;
    web.only_moved(&before, &[]).await?;
    env.services.consul.hide(&env.namespace, false);
    same("consulServices", &web.done().await?["status"]["consulServices"], &json!(null))
}
