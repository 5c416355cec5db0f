//! No version keeps more Pods than its step allows: not after a night at one Pod, not after a fix on top.

use std::time::Duration;

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Outcome, RELEASES, same};
use crate::kinds;
use crate::kit::{Steps, Workload, condition, steps};

/// An autoscaler goes down to one Pod at night and up again while step 1 waits for its approval.
pub(crate) async fn scaling_to_one_pod_and_back_keeps_the_stable_version(env: Env) -> Outcome {
    for kind in kinds::scaled() {
        let web = Workload::deploy(&env, kind, "web", kind.sized(10)).await?;
        let mut web = Steps::of(web, &json!(["10%", "100%"])).await?;
        web.change("app:v2").await?;
        web.stands(1, "app:v2", 1).await?;
        for (replicas, new) in [(3, 1), (2, 1), (1, 0), (2, 1), (10, 1)] {
            web.web.scale(replicas).await?;
            web.web.settles_at(&[("app:v1", replicas - new), ("app:v2", new)]).await?;
        }
        web.waits(1).await?;
        web.away().await?;
    }
    Ok(())
}

/// With no Pods left, every workload controller forgets the stable revision.
pub(crate) async fn back_from_zero_the_step_keeps_its_share(env: Env) -> Outcome {
    for kind in kinds::scaled() {
        let mut web = steps(&env, kind, &json!(["20%", "100%"])).await?;
        let before = web.web.read().await?;
        web.change("app:v2").await?;
        web.stands(1, "app:v2", 1).await?;
        for (replicas, new) in [(1, 0), (4, 1)] {
            web.web.scale(0).await?;
            web.no_pods().await?;
            web.web.change(&json!({"spec": {"replicas": replicas}})).await?;
            web.web.settles_at(&[("app:v1", replicas - new), ("app:v2", new)]).await?;
        }
        web.change_again("app:v1").await?;
        web.is_back(&before).await?;
        web.away().await?;
    }
    Ok(())
}

/// The only Pod is the canary. Pods that are added later run the stable version.
pub(crate) async fn a_single_pod_is_updated_and_growth_keeps_the_share(env: Env) -> Outcome {
    for kind in kinds::scaled() {
        let web = Workload::deploy(&env, kind, "web", kind.sized(1)).await?;
        let mut web = Steps::of(web, &json!(["20%", "100%"])).await?;
        web.change("app:v2").await?;
        web.stands(1, "app:v2", 1).await?;
        web.web.scale(6).await?;
        web.web.settles_at(&[("app:v1", 4), ("app:v2", 2)]).await?;
        web.finishes("app:v2").await?;
        web.away().await?;
    }
    Ok(())
}

/// While the fix waits at step 1, no Pod runs the version that it replaces, healthy or crashing.
pub(crate) async fn a_superseded_version_goes_back_to_the_stable_one(env: Env) -> Outcome {
    for kind in kinds::that(|facts| facts.lost_stay_stable) {
        let mut web = steps(&env, kind, &json!([1, "60%", "100%"])).await?;
        web.change("app:v2").await?;
        web.waits(1).await?;
        web.approve().await?;
        web.stands(2, "app:v2", 3).await?;
        web.change_again("app:v3").await?;
        web.web.settles_at(&[("app:v1", 4), ("app:v3", 1)]).await?;
        web.waits(1).await?;
        web.change_again("app:crash").await?;
        let mut patience = env.patience(env.limit(120));
        while web.web.pods().await?.iter().all(|pod| pod.image != "app:crash") {
            patience.rest(|| "a Pod runs the crashing image".to_owned()).await?;
        }
        web.change_again("app:v4").await?;
        web.web.settles_at(&[("app:v1", 4), ("app:v4", 1)]).await?;
        web.away().await?;
    }
    Ok(())
}

/// A DaemonSet cannot create old Pods, so the fix replaces superseded ones first and the rest is reported.
pub(crate) async fn superseded_pods_that_cannot_go_back_get_the_fix_first(env: Env) -> Outcome {
    for kind in kinds::that(|facts| !facts.lost_stay_stable) {
        let mut web = steps(&env, kind, &json!([1, 2, "100%"])).await?;
        let stable = web.web.pods().await?.len() - 2;
        web.change("app:v2").await?;
        web.waits(1).await?;
        web.approve().await?;
        web.stands(2, "app:v2", 2).await?;
        web.change_again("app:v3").await?;
        web.web.settles_at(&[("app:v1", stable), ("app:v2", 1), ("app:v3", 1)]).await?;
        web.waits(1).await?;
        let reported = |it: &Value| condition(it, "Surplus").is_some();
        let release = env.until(RELEASES, "web", env.limit(60), "it is reported", reported).await?;
        let reason = condition(&release, "Surplus").and_then(|it| it["reason"].as_str());
        same("reason", reason, Some("SupersededPods"))?;
        web.away().await?;
    }
    Ok(())
}

/// Back from zero, an OrderedReady set starts with one updated Pod. A broken one must not keep the rest down.
pub(crate) async fn a_broken_canary_does_not_keep_an_ordered_set_down(env: Env) -> Outcome {
    for kind in kinds::that(|facts| facts.grows_new) {
        let spec = json!({"replicas": 3, "podManagementPolicy": "OrderedReady"});
        let web = Workload::deploy(&env, kind, "web", spec).await?;
        let mut web = Steps::of(web, &json!([1, "100%"])).await?;
        web.change("app:broken").await?;
        web.until("a canary", |it| it["status"]["canaryStatus"]["canaryReplicas"] == 1).await?;
        web.web.scale(0).await?;
        web.no_pods().await?;
        web.web.scale(3).await?;
        let mut patience = env.patience(env.limit(120));
        while web.web.running("app:v1").await?.0 < 2 {
            patience.rest(|| "two stable Pods are ready".to_owned()).await?;
        }
        web.away().await?;
    }
    Ok(())
}

/// A fix that is applied at night inherits the stable revision and the size of the release before it.
pub(crate) async fn a_fix_at_one_pod_or_none_stays_within_its_step(env: Env) -> Outcome {
    for kind in kinds::scaled() {
        let web = Workload::deploy(&env, kind, "web", kind.sized(3)).await?;
        let mut web = Steps::of(web, &json!([1, "100%"])).await?;
        let before = web.web.read().await?;
        web.change("app:v2").await?;
        web.waits(1).await?;
        for (replicas, fix) in [(1, "app:v3"), (0, "app:v4")] {
            web.web.scale(replicas).await?;
            web.web.settles_at(&[("app:v1", replicas)]).await?;
            supersede(&mut web, fix).await?;
            web.web.runs(fix, 0).await?;
        }
        web.web.scale(3).await?;
        web.web.settles_at(&[("app:v1", 2), ("app:v4", 1)]).await?;
        web.change_again("app:v1").await?;
        web.is_back(&before).await?;
        web.away().await?;
    }
    Ok(())
}

/// A scale-down removes a canary that was never ready. Neither the timer nor a garbled index passes its step.
pub(crate) async fn a_timed_step_does_not_pass_without_a_canary(env: Env) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([[1, 2], [2, 2], "100%"])).await?;
    web.change("app:broken").await?;
    web.until("a canary", |it| it["status"]["canaryStatus"]["canaryReplicas"] == 1).await?;
    web.web.scale(1).await?;
    web.is_blocked("TooFewReplicas").await?;
    web.say(&json!({"currentStepIndex": 99})).await?;
    env.stays(Duration::from_secs(10), "at step 1", || async {
        Ok(web.read().await?["status"]["currentStepIndex"] == 1)
    })
    .await?;
    // With a canary again, the timers run.
    supersede(&mut web, "app:v2").await?;
    web.web.scale(3).await?;
    web.ends(true).await?;
    web.all_run("app:v2").await
}

/// Applies a fix to a workload that is too small for a canary, and waits until its release says so.
async fn supersede(web: &mut Steps, fix: &str) -> Outcome {
    let revision = |it: &Value| it["status"]["canaryStatus"]["canaryRevision"].clone();
    let superseded = revision(&web.read().await?);
    web.change_again(fix).await?;
    web.until("the fix is released", |it| revision(it) != superseded).await?;
    web.is_blocked("TooFewReplicas").await?;
    Ok(())
}
