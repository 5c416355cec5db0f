//! A StatefulsetRollout after a restore from a backup.

use serde_json::{Value, json};

use crate::backup::Backup;
use crate::env::{Env, Failure, Outcome, SETS, same};
use crate::kit::{PAUSED, Web, condition, rollout};

/// One of four Pods runs `app:v2`, and a partition holds the others.
async fn half_way(env: &Env) -> Result<Web, Failure> {
    let mut web = env.deploy(rollout("web").leak("Prevent")).await?;
    web.change(|it| it.image("app:v2").percent(25)).await?;
    let update = web.done().await?["status"]["updateRevision"].take();
    let is_stored = |it: &Value| {
        let checkpoint = it["metadata"]["annotations"]["sluice.dev/checkpoint"].as_str();
        checkpoint.zip(update.as_str()).is_some_and(|(text, update)| text.contains(update))
    };
    web.until(60, "the checkpoint has the revision", is_stored).await?;
    Ok(web)
}

pub(crate) async fn a_restored_rollout_keeps_its_stable_revision_and_its_hold(env: Env) -> Outcome {
    let original = half_way(&env).await?;
    let history = original.stored().await?["status"]["history"].take();
    let env = Backup::take(&env, SETS).await?.restore(&env, "copy").await?;
    let web = Web { env: env.clone(), ..original };
    web.until_running("app:v1", 3).await?;
    same("history", &web.done().await?["status"]["history"], &history)?;
    same("a lost Pod", env.lose("web-0").await?.image, "app:v1")?;
    same("updated Pods", web.running("app:v2").await?, ["web-3"])
}

pub(crate) async fn a_rollout_without_a_record_pauses_until_its_spec_changes(env: Env) -> Outcome {
    let original = half_way(&env).await?;
    let backup = Backup::take(&env, SETS).await?.with_rollouts_from_git();
    let mut web = Web { env: backup.restore(&env, "copy").await?, ..original };
    let paused = web.phase(PAUSED, 60).await?;
    let reason = condition(&paused, "Blocked").map(|it| &it["reason"]);
    same("reason", reason, Some(&json!("StableRevisionUnknown")))?;
    same("stable revisions", &paused["status"]["history"]["finished"], &Value::Null)?;
    web.rests(6).await?;
    web.change(|it| it.image("app:v1").percent(100)).await?;
    web.done().await?;
    web.until_running("app:v1", 4).await
}

/// The new StatefulSet adopts the old Pods, and would replace them all by itself.
pub(crate) async fn a_set_created_again_over_its_pods_is_held(env: Env) -> Outcome {
    let mut web = env.deploy(rollout("web").leak("Prevent")).await?;
    let before = web.pods().await?;
    env.orphan(SETS, "web").await?;
    web.failed().await?;
    web.change(|it| it.image("app:v2").percent(25)).await?;
    web.until_running("app:v2", 1).await?;
    web.done().await?;
    web.only_moved(&before, &["web-3"]).await?;
    same("a lost Pod", env.lose("web-0").await?.image, "app:v1")
}
