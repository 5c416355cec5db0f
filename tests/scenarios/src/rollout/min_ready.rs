//! The MinReadySeconds strategy. Outages and a switched gate are in [`crate::outages`].

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Outcome, PODS, RELEASES, REPLICASETS, ensure, same, says};
use crate::kit::min_ready::{
    DEADLINE, MIN_READY, UNAVAILABLE, at_first_step, deploy, is_raised, spec, window,
};
use crate::kit::{PodHistory, Steps, condition};

const DAMAGED: &str = "MinReadyDegradedMissingAnnotations";

fn message(rollout: &Value) -> String {
    rollout["status"]["canaryStatus"]["message"].to_string()
}

async fn annotate(web: &Steps, annotations: Value) -> Outcome {
    web.web.change(&json!({"metadata": {"annotations": annotations}})).await
}

pub(crate) async fn paused_stays_false_and_the_strategy_type_rolling_update(env: Env) -> Outcome {
    let (web, _) = at_first_step(&env).await?;
    let warning =
        env.patch_warnings(DEPLOYMENTS, "web", &json!({"spec": {"paused": true}})).await?;
    says("the warning", &warning, &["stays held"])?;
    let live = web.web.read().await?;
    same("paused", &live["spec"]["paused"], &Value::Null)?;
    same("the type", &live["spec"]["strategy"]["type"], "RollingUpdate")
}

pub(crate) async fn min_ready_seconds_and_progress_deadline_are_inflated_and_three_annotations_saved(
    env: Env,
) -> Outcome {
    let (web, _) = at_first_step(&env).await?;
    let live = web.web.read().await?;
    ensure(is_raised(&live), || format!("not raised: {live}"))?;
    let saved = [MIN_READY, DEADLINE, UNAVAILABLE].map(|it| &live["metadata"]["annotations"][it]);
    same("the annotations", saved, ["1", "300", "1"])?;
    let counts =
        |it: &Value| it["status"]["readyReplicas"] == 7 && it["status"]["availableReplicas"] == 5;
    web.web.until("new Pods are ready but not available", 60, counts).await.map(drop)
}

pub(crate) async fn max_unavailable_advances_batch_by_batch_even_with_max_surge_0(
    env: Env,
) -> Outcome {
    let (mut web, before) = deploy(&env, spec(10, 0, 2), &json!([1, "60%", "100%"])).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    web.slip("app:v2").await?;
    web.stands(1, "app:v2", 1).await?;
    same("the first window", window(&web.web.read().await?), &json!(1))?;
    web.approve().await?;
    web.stands(2, "app:v2", 6).await?;
    same("the second batch's window", window(&web.web.read().await?), "60%")?;
    web.batch_has(1, 1).await?;
    web.batch_has(2, 5).await?;
    web.finishes("app:v2").await?;
    history.kept_ready(8).await?;
    web.is_restored(&before).await
}

pub(crate) async fn max_surge_stays_the_users_and_the_status_counts_it(env: Env) -> Outcome {
    let (mut web, before) = deploy(&env, spec(8, "25%", 0), &json!([1, "100%"])).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    web.slip("app:v2").await?;
    let rollout = web.stands(1, "app:v2", 3).await?;
    says("the status", &message(&rollout), &["up to 3 Pods", "a surge of 2"])?;
    let release = env.get(RELEASES, "web").await?;
    same("ready Pods", &release["status"]["canaryStatus"]["updatedReadyReplicas"], &json!(3))?;
    same("the surge is no surplus", condition(&release, "Surplus"), None)?;
    same(
        "maxSurge",
        &web.web.read().await?["spec"]["strategy"]["rollingUpdate"]["maxSurge"],
        "25%",
    )?;
    web.finishes("app:v2").await?;
    history.kept_ready(8).await?;
    web.is_restored(&before).await
}

pub(crate) async fn batch_readiness_waits_for_the_original_min_ready_seconds(env: Env) -> Outcome {
    let mut own = spec(3, 0, 1);
    own["minReadySeconds"] = json!(6);
    let (mut web, _) = deploy(&env, own, &json!([2, "100%"])).await?;
    web.set(&json!({"strategy": {"canary": {"failureThreshold": 0}}})).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    web.slip("app:v2").await?;
    web.stands(1, "app:v2", 2).await?;
    let pages = history.read().await?;
    let new = pages.lives().into_iter().filter(|pod| pod.image == "app:v2");
    let ready: Vec<_> = new.map(|pod| pages.ready_since(&pod.uid)).collect();
    let batch = &env.get(RELEASES, "web").await?["status"]["canaryStatus"];
    // The second window waits for the first Pod, and the batch for the second.
    let next = [pages.departures()[1].since, crate::kit::seconds(&batch["batchReadyTime"])];
    let waited = ready.iter().zip(next).all(|(ready, next)| next >= ready.map(|at| at + 6));
    ensure(waited, || format!("ready at {ready:?}, continued at {next:?}"))
}

pub(crate) async fn a_change_in_a_pause_starts_only_the_surge_and_reports_it(env: Env) -> Outcome {
    let (mut web, _) = deploy(&env, spec(6, 2, 1), &json!([2, "100%"])).await?;
    web.set(&json!({"strategy": {"paused": true}})).await?;
    web.slip("app:v2").await?;
    web.until("the surge is counted", |it| message(it).contains("2 Pods started")).await?;
    env.until_event("SurgeStarted", "Deployment web").await?;
    web.web.settles_at(&[("app:v1", 6), ("app:v2", 2)]).await?;
    web.stays_at("app:v2", 2).await?;
    web.set(&json!({"strategy": {"paused": false}})).await?;
    web.stands(1, "app:v2", 4).await.map(drop)
}

pub(crate) async fn an_apply_changes_what_is_restored_but_not_the_pace(env: Env) -> Outcome {
    let (web, mut wanted) = at_first_step(&env).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    let held = web.web.read().await?;
    for (field, value) in [
        ("minReadySeconds", json!(2)),
        ("progressDeadlineSeconds", json!(77)),
        ("strategy", spec(6, 1, 5)["strategy"].take()),
    ] {
        let stored = env.patch(DEPLOYMENTS, "web", &json!({"spec": {field: value}})).await?;
        same(field, &stored["spec"], &held["spec"])?;
        wanted["spec"][field] = value;
    }
    web.finishes("app:v2").await?;
    history.kept_ready(5).await?;
    web.is_restored(&wanted).await
}

pub(crate) async fn recreate_and_values_that_cannot_be_restored_are_refused(env: Env) -> Outcome {
    let (mut web, _) = deploy(&env, spec(3, 1, 1), &json!([1, "100%"])).await?;
    let template = json!({"spec": {"containers": [{"name": "main", "image": "app:v2"}]}});
    // At the start of a release, and during it.
    for _ in 0..2 {
        for (mut spec, words) in [
            (json!({"strategy": {"type": "Recreate", "rollingUpdate": null}}), "all Pods at once"),
            (json!({"minReadySeconds": 300}), "must be greater than minReadySeconds"),
            (spec(3, 0, 0), "may not be 0"),
        ] {
            spec["template"] = template.clone();
            let refused = env.patch(DEPLOYMENTS, "web", &json!({"spec": spec})).await.err();
            says("the refusal", &format!("{refused:?}"), &["/web", words])?;
        }
        web.slip("app:v2").await?;
        web.waits(1).await?;
    }
    Ok(())
}

pub(crate) async fn damaged_annotations_stop_even_a_waiting_release_until_they_are_repaired(
    env: Env,
) -> Outcome {
    let (web, before) = at_first_step(&env).await?;
    for (annotations, words) in [
        (json!({DEADLINE: null}), format!("missing annotation {DEADLINE}")),
        (json!({DEADLINE: "1"}), "must be greater".to_owned()),
        (json!({UNAVAILABLE: "many"}), format!("invalid value for {UNAVAILABLE}")),
        (json!({MIN_READY: "2147483646"}), format!("invalid value for {MIN_READY}")),
    ] {
        annotate(&web, annotations).await?;
        web.is_degraded(DAMAGED, &words).await?;
    }
    env.until_event(DAMAGED, "apply your own values").await?;
    web.approve().await?;
    web.stays_at("app:v2", 2).await?;
    web.web.change(&json!({"spec": spec(6, 1, 1)})).await?;
    web.ends(true).await?;
    web.is_restored(&before).await
}

pub(crate) async fn inflated_values_are_never_saved_and_deleting_the_rollout_restores(
    env: Env,
) -> Outcome {
    let (mut web, before) = at_first_step(&env).await?;
    annotate(&web, json!({MIN_READY: null, DEADLINE: null, UNAVAILABLE: null})).await?;
    web.slip("app:v3").await?;
    web.web.settles_at(&[("app:v1", 5), ("app:v2", 1), ("app:v3", 1)]).await?;
    web.is_degraded(DAMAGED, &format!("{MIN_READY}, {DEADLINE}, {UNAVAILABLE}")).await?;
    web.stays_at("app:v3", 1).await?;
    web.delete().await?;
    web.is_restored(&before).await
}

pub(crate) async fn a_continuous_release_opens_no_ungated_window_and_a_rollback_goes_at_once(
    env: Env,
) -> Outcome {
    let (mut web, before) = deploy(&env, spec(8, 1, 2), &json!([1, 3, 5, "100%"])).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    web.slip("app:v2").await?;
    web.waits(1).await?;
    web.say(&json!({"nextStepIndex": 3})).await?;
    web.stands(3, "app:v2", 6).await?;
    web.slip("app:v3").await?;
    web.web.settles_at(&[("app:v1", 7), ("app:v3", 2)]).await?;
    web.stands(1, "app:v3", 2).await?;
    web.slip("app:v1").await?;
    web.is_back(&before).await?;
    history.kept_ready(6).await?;
    web.is_restored(&before).await
}

pub(crate) async fn the_window_follows_scaling_and_changed_steps(env: Env) -> Outcome {
    let (web, _) = at_first_step(&env).await?;
    for (replicas, stable, new) in [(12, 11, 2), (1, 1, 1), (0, 0, 0), (6, 5, 2)] {
        web.web.scale(replicas).await?;
        web.web.settles_at(&[("app:v1", stable), ("app:v2", new)]).await?;
    }
    web.plan(&json!([2, "100%"])).await?;
    web.web.settles_at(&[("app:v1", 4), ("app:v2", 3)]).await
}

pub(crate) async fn a_batch_is_stuck_after_the_original_progress_deadline(env: Env) -> Outcome {
    let mut own = spec(6, 1, 1);
    own["progressDeadlineSeconds"] = json!(8);
    let (mut web, before) = deploy(&env, own, &json!([4, "100%"])).await?;
    web.slip("app:broken").await?;
    let stuck = |it: &Value| {
        condition(it, "Stuck").is_some() && it["status"]["canaryStatus"]["updatedReplicas"] == 2
    };
    env.until(RELEASES, "web", env.limit(60), "stuck at the first window", stuck).await?;
    let progressing = condition(&web.web.read().await?, "Progressing").cloned();
    same("the Deployment's own condition", progressing, None)?;
    web.set(&json!({"onFailure": "RollBack"})).await?;
    web.is_back(&before).await
}

pub(crate) async fn crashing_pods_open_no_further_window(env: Env) -> Outcome {
    let (web, _) = at_first_step(&env).await?;
    let mut template =
        json!({"metadata": {"annotations": {"simcluster.sluice.dev/crash-after": "2s"}}});
    template["spec"] = json!({"containers": [{"name": "main", "image": "app:v3"}]});
    web.web.change(&json!({"spec": {"template": template}})).await?;
    web.until("blocked", |it| it["status"].to_string().contains("PodsRestarting")).await?;
    web.say(&json!({"nextStepIndex": 2})).await?;
    let stable = async || {
        let pods = env.list(PODS, "app=web").await?;
        Ok(pods.iter().filter(|pod| pod["spec"]["containers"][0]["image"] == "app:v1").count() >= 5)
    };
    env.stays(std::time::Duration::from_secs(20), "five Pods are stable", stable).await
}

/// `kubectl rollout undo` brings back the annotations that Kubernetes copied to a ReplicaSet.
pub(crate) async fn annotations_of_an_earlier_release_are_not_restored(env: Env) -> Outcome {
    let (web, _) = at_first_step(&env).await?;
    web.finishes("app:v2").await?;
    let before = env.patch(DEPLOYMENTS, "web", &json!({"spec": spec(6, 1, 2)})).await?;
    let sets = env.list(REPLICASETS, "app=web").await?;
    let stale =
        sets.iter().map(|set| &set["metadata"]["annotations"]).find(|it| it[UNAVAILABLE] == "1");
    ensure(stale.is_some(), || "no ReplicaSet has the annotations".to_owned())?;
    let template = json!({"spec": {"containers": [{"name": "main", "image": "app:v1"}]}});
    web.web
        .change(&json!({"metadata": {"annotations": stale}, "spec": {"template": template}}))
        .await?;
    web.waits(1).await?;
    web.web.settles_at(&[("app:v2", 5), ("app:v1", 2)]).await?;
    web.set(&json!({"disabled": true})).await?;
    web.until("disabled", |it| it["status"]["phase"] == "Disabled").await?;
    web.is_restored(&before).await
}

pub(crate) async fn twelve_releases_of_one_replica_leave_the_spec_byte_for_byte(
    env: Env,
) -> Outcome {
    let (mut web, before) = deploy(&env, json!({"replicas": 1}), &json!(["100%"])).await?;
    for version in 2..14 {
        let image = format!("app:v{version}");
        web.slip(&image).await?;
        web.all_run(&image).await?;
        web.web.until("handed back", 60, |it| !is_raised(it)).await?;
        web.ends(true).await?;
        web.is_restored(&before).await?;
    }
    Ok(())
}

/// With one step there is no later one that would notice.
pub(crate) async fn scaling_to_zero_does_not_finish_a_failing_step_of_all_pods(
    env: Env,
) -> Outcome {
    let (mut web, _) = deploy(&env, spec(4, 1, 1), &json!(["100%"])).await?;
    web.slip("app:broken").await?;
    web.until("a canary", |it| it["status"]["canaryStatus"]["canaryReplicas"].as_u64() > Some(0))
        .await?;
    web.web.scale(0).await?;
    web.is_blocked("TooFewReplicas").await.map(drop)
}
