//! What begins a new rollout, and what does not.

use serde_json::Value;

use crate::env::{Env, Outcome, same};
use crate::kit::rollout;

/// A new identity with nothing to do disturbs nothing, and the status speaks of it.
pub(crate) async fn a_new_identity_with_nothing_to_do_moves_no_pod(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(3)).await?;
    let before = web.pods().await?;
    web.change(|r| r.identity("second")).await?;
    let done = web.done().await?;
    same("status.rolloutIdentity", &done["status"]["rolloutIdentity"], "second")?;
    web.rests(15).await?;
    web.only_moved(&before, &[]).await
}

/// Changing `channel` or `bapi` starts no new rollout: a finished one stays finished.
pub(crate) async fn a_change_of_channel_starts_no_rollout(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    let began = web.stored().await?["status"]["lastProgressTime"].clone();
    tokio::time::sleep(std::time::Duration::from_secs(5)).await;
    web.change(|r| r.with("spec/channel", "#other")).await?;
    let done = web.done().await?;
    same("lastProgressTime", &done["status"]["lastProgressTime"], &began)
}

/// A status describes its `observedGeneration`, so the previous change's result is never taken for this
/// one's.
pub(crate) async fn the_phase_describes_the_observed_generation(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(3)).await?;
    for (percent, image) in [(34, "app:v2"), (100, "app:v2"), (67, "app:v3")] {
        web.change(|r| r.percent(percent).image(image)).await?;
        let claim = "a verdict";
        let settled = |r: &Value| r["status"]["phase"] == "RolloutDone";
        let verdict = web.until(120, claim, settled).await?;
        same("percentDeployed", &verdict["status"]["percentDeployed"], percent)?;
        let target = verdict["status"]["targetReplicas"].as_u64().unwrap_or(0);
        let count = web.running(image).await?.len() as u64;
        same("Pods at the version of this generation", count, target)?;
    }
    Ok(())
}

/// Pods are compared with the update revision, because `currentRevision` does not advance under OnDelete.
pub(crate) async fn done_does_not_wait_for_current_revision(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").replicas(2)).await?;
    web.change(|r| r.image("app:v2")).await?;
    let done = web.done().await?;
    let (set, pods) = (web.set().await?, web.pods().await?);
    same("updateRevision", &done["status"]["updateRevision"], &set["status"]["updateRevision"])?;
    for pod in pods {
        same(&pod.name, &done["status"]["updateRevision"], pod.revision.as_str())?;
    }
    Ok(())
}
