//! Consul gates a rollout. Each scenario names its service after its namespace.

use serde_json::{Value, json};

use crate::env::{Env, Outcome, same, says};
use crate::kit::{IN_PROGRESS, Web, condition, count, phase, reason, rollout};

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
        let text = format!(
            "web-{ordinal} is not passing in service discovery: not registered in service {}",
            env.namespace
        );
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

fn has(rollout: &Value, kind: &str, reason: &str) -> bool {
    condition(rollout, kind).is_some_and(|it| it["reason"] == reason)
}

/// One instance for the whole service, as a load balancer has.
fn register_a_balancer(env: &Env) {
    env.services.consul.register(&env.namespace, [("balancer".to_owned(), true)]);
}

/// By default, consul-k8s appends the namespace to the name.
pub(crate) async fn a_missing_service_is_reported_with_similar_names(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(1)).await?;
    let synced = format!("web-{}", env.namespace);
    env.services.consul.register(&synced, [(web.pods().await?.remove(0).uid, true)]);
    let services = json!({"serviceNames": ["web"]});
    web.change(|r| r.with("spec/serviceDiscovery", services).image("app:v2")).await?;
    web.done().await?;
    // The finished rollout has stopped asking Consul, and a change of its Pod makes it write a status.
    env.make_ready("web-0", false).await?;
    let idle = web.until(60, "unavailable", |r| condition(r, "Available").is_none()).await?;
    let said = condition(&idle, "NotGated").map(Value::to_string).unwrap_or_default();
    says("NotGated", &said, &["ServiceNotFound", "service web ", &synced])?;
    let mut patience = env.patience(env.limit(30));
    while !env.is_told("StatefulsetRollout", "ServiceNotFound").await? {
        patience.rest(|| "the Event ServiceNotFound".to_owned()).await?;
    }
    Ok(())
}

pub(crate) async fn a_service_that_lists_no_pod_blocks_before_the_first_eviction(
    env: Env,
) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    let before = web.pods().await?;
    register_a_balancer(&env);
    let services = json!({"serviceNames": [env.namespace]});
    web.change(|r| r.with("spec/serviceDiscovery", services).image("app:v2")).await?;
    let blocked = web.until(60, "blocked", |r| has(r, "Stalled", "ServiceUnmatched")).await?;
    says("the reason", reason(&blocked), &[&env.namespace, "balancer", "pod-uid"])?;
    web.rests(3).await?;
    web.only_moved(&before, &[]).await?;
    same("the phase", phase(&web.stored().await?), IN_PROGRESS)?;
    register(&web).await?;
    web.until_running("app:v2", 1).await
}

pub(crate) async fn a_rollback_does_not_wait_for_a_service_that_lists_no_pod(env: Env) -> Outcome {
    for leak in ["Report", "Prevent"] {
        let mut web = env.deploy(rollout(&leak.to_lowercase()).replicas(3).leak(leak)).await?;
        web.change(|r| r.image("app:v2").percent(50)).await?;
        web.done().await?;
        register_a_balancer(&env);
        let services = json!({"serviceNames": [env.namespace]});
        web.change(|r| r.with("spec/serviceDiscovery", services).percent(100)).await?;
        web.until(60, "blocked", |r| has(r, "Blocked", "ServiceUnmatched")).await?;
        web.change(|r| r.image("app:v1")).await?;
        same("NotGated", has(&web.done().await?, "NotGated", "ServiceUnmatched"), true)?;
        same("Pods that are back", web.running("app:v1").await?.len(), 3)?;
    }
    Ok(())
}

pub(crate) async fn a_failure_names_the_service_and_its_check(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(1)).await?;
    let admin = format!("{}-admin", env.namespace);
    register(&web).await?;
    let services = json!({"serviceNames": [env.namespace, admin]});
    web.change(|r| r.with("spec/serviceDiscovery", services).image("app:v2")).await?;
    web.until_running("app:v2", 1).await?;
    env.services.consul.register(&admin, [(web.pods().await?.remove(0).uid, false)]);
    let text = format!(r#"check "ready" is critical in service {admin}"#);
    let exists = |r: &Value| r["status"]["consulServices"][1] == admin.as_str();
    web.until(60, "both services exist", exists).await?;
    register(&web).await?;
    web.until(60, &text, |r| reason(r).contains(&text)).await?;
    web.change(|r| r.deadline(1)).await?;
    says("the failure", reason(&web.failed().await?), &[&text])
}
