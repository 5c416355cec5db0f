//! A release after a restore from a backup, and a workload that is created again over its Pods.

use std::time::Duration;

use serde_json::{Value, json};

use crate::backup::Backup;
use crate::env::{Env, Failure, Kind, Outcome, PODS, ensure, same};
use crate::kinds;
use crate::kit::{Steps, Workload, condition, steps};

/// A release at step 2 of 3, with two Pods of `app:v2`; and the workload as it was before.
async fn half_way(env: &Env, kind: Kind) -> Result<(Steps, Value), Failure> {
    let mut web = steps(env, kind, &json!([1, 2, "100%"])).await?;
    let before = web.web.read().await?;
    web.change("app:v2").await?;
    web.waits(1).await?;
    web.approve().await?;
    web.stands(2, "app:v2", 2).await?;
    let is_stored = |it: &Value| {
        let checkpoint = it["metadata"]["annotations"]["sluice.dev/checkpoint"].as_str();
        checkpoint.is_some_and(|text| text.contains(r#""step":2"#))
    };
    web.until("the checkpoint has the step", is_stored).await?;
    Ok((web, before))
}

/// Restores the backup elsewhere, and removes the original.
async fn moved(original: Steps, backup: &Backup) -> Result<Steps, Failure> {
    let kind = original.web.kind;
    let env = backup.restore(&original.env, &kind.facts().letter.to_lowercase()).await?;
    original.away().await?;
    Ok(Steps { web: Workload::found(&env, kind, "web").await?, env })
}

/// The step, the stable revision and the way back are as before, and no Pod is replaced.
pub(crate) async fn a_restored_release_continues_at_its_step(env: Env) -> Outcome {
    for kind in kinds::all() {
        let (original, before) = half_way(&env, kind).await?;
        let stood = original.read().await?["status"].take();
        let stable = original.web.pods().await?.len() - 2;
        let mut web = moved(original, &Backup::take(&env, kind).await?).await?;
        let status = web.waits(2).await?["status"].take();
        same("history", &status["history"], &stood["history"])?;
        let field = "/canaryStatus/stableRevision";
        same("stable revision", status.pointer(field), stood.pointer(field))?;
        web.web.settles_at(&[("app:v1", stable), ("app:v2", 2)]).await?;
        if kind.facts().lost_stay_stable {
            lose_a_stable_pod(&web).await?;
            web.web.settles_at(&[("app:v1", stable), ("app:v2", 2)]).await?;
        }
        web.change_again("app:v1").await?;
        web.is_back(&before).await?;
        web.away().await?;
    }
    Ok(())
}

async fn lose_a_stable_pod(web: &Steps) -> Outcome {
    let pods = web.web.pods().await?;
    let stable = pods.iter().find(|pod| pod.image == "app:v1").expect("the Pods have settled");
    web.env.delete(PODS, &stable.name).await?;
    Ok(())
}

/// A Rollout from Git has no checkpoint, and a restored StatefulSet calls the canary its current revision.
pub(crate) async fn without_a_record_no_pod_moves_until_a_new_template(env: Env) -> Outcome {
    for kind in kinds::that(|facts| facts.back_in_batches && facts.adopts) {
        let (original, _) = half_way(&env, kind).await?;
        let backup = Backup::take(&env, kind).await?.with_rollouts_from_git();
        let mut web = moved(original, &backup).await?;
        let blocked = web.is_blocked("StableRevisionUnknown").await?;
        same("stable revisions", &blocked["status"]["history"]["finished"], &Value::Null)?;
        let pods = web.web.uids().await?;
        env.stays(Duration::from_secs(8), "no Pod moves", || async {
            Ok(web.web.uids().await? == pods)
        })
        .await?;

        // Nothing goes "back" to a revision that is not known to be good.
        web.change_again("app:v3").await?;
        let unblocked = |it: &Value| condition(it, "Blocked").is_none();
        web.until("the new template is released", unblocked).await?;
        web.stands(1, "app:v3", 1).await?;
        let (now, _) = web.web.running("app:v2").await?;
        ensure(now <= 2, || format!("{now} Pods run the former canary"))?;
        web.away().await?;
    }
    Ok(())
}

/// The usual way to change an immutable field. No webhook sees a creation without the label.
pub(crate) async fn a_workload_created_again_over_its_pods_is_held(env: Env) -> Outcome {
    for kind in kinds::that(|facts| facts.adopts) {
        let web = steps(&env, kind, &json!([1, "100%"])).await?;
        let is_stable = |it: &Value| it["status"]["history"]["finished"].is_array();
        let history =
            web.until("a revision is stable", is_stable).await?["status"]["history"].take();
        let stable = web.web.pods().await?.len() - 1;
        env.orphan(kind, "web").await?;
        let mut again = kind.manifest("web", 5);
        again["spec"]["template"]["spec"]["containers"][0]["image"] = json!("app:v2");
        env.create(kind, &again).await?;

        let status = web.waits(1).await?["status"].take();
        same("stable revisions", &status["history"]["finished"], &history["finished"])?;
        env.until_event("ChangeNotHeld", "was not held").await?;
        if kind.facts().lost_stay_stable {
            web.web.settles_at(&[("app:v1", stable), ("app:v2", 1)]).await?;
        }
        web.away().await?;
    }
    Ok(())
}
