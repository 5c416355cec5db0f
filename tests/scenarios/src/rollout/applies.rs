//! Sluice beside a server-side apply that never forces.

use std::time::Duration;

use serde_json::{Value, json};

use crate::applier::{self, apply, borrowers, is_template_of, workload};
use crate::env::{DEPLOYMENTS, Env, Failure, Kind, Outcome, RELEASED, ROLLOUTS, SETS, same, says};
use crate::kinds;
use crate::kit::{DONE, Steps, Workload, phase};

const MERGE: &str = "application/merge-patch+json";

async fn install(env: &Env, kind: Kind, sizes: &Value) -> Result<Steps, Failure> {
    apply(env, kind, &workload(kind, "app:v1")).await?;
    let web = Steps { env: env.clone(), web: Workload::found(env, kind, "web").await? };
    apply(env, RELEASED, &applier::rollout(kind, sizes)).await?;
    web.until("healthy", |it| it["status"]["phase"] == "Healthy").await?;
    Ok(web)
}

/// Applies a version, which has to be stored as it is in the manifest, and held at the first step.
async fn upgrade(web: &mut Steps, manifest: &Value, image: &str) -> Outcome {
    web.web.watch().await?;
    let stored = apply(&web.env, web.web.kind, manifest).await?;
    is_template_of(&stored["spec"]["template"], image)?;
    let mut patience = web.env.patience(web.env.limit(180));
    while web.web.running(image).await?.0 == 0 {
        patience.rest(|| format!("a Pod runs {image}")).await?;
    }
    web.stands(1, image, 1).await?;
    same("who borrows", borrowers(&web.web.read().await?), Vec::<&str>::new())
}

pub(crate) async fn an_applier_fixes_a_release_and_rolls_it_back(env: Env) -> Outcome {
    for kind in kinds::all() {
        let mut web = install(&env, kind, &json!([1, "100%"])).await?;
        let before = web.web.read().await?;
        for image in ["app:v2", "app:v3"] {
            upgrade(&mut web, &workload(kind, image), image).await?;
        }
        apply(&env, kind, &workload(kind, "app:v1")).await?;
        web.is_back(&before).await?;
        web.away().await?;
    }
    Ok(())
}

pub(crate) async fn after_a_release_an_applier_changes_and_drops_its_strategy(env: Env) -> Outcome {
    let mut web = install(&env, DEPLOYMENTS, &json!([1, "100%"])).await?;
    let mut manifest = workload(DEPLOYMENTS, "app:v2");
    upgrade(&mut web, &manifest, "app:v2").await?;
    web.finishes("app:v2").await?;
    manifest["spec"]["strategy"]["rollingUpdate"] = json!({"maxUnavailable": 2});
    let stored = apply(&env, DEPLOYMENTS, &manifest).await?;
    let bounds = &stored["spec"]["strategy"]["rollingUpdate"];
    same("the bounds", bounds, &json!({"maxSurge": "25%", "maxUnavailable": 2}))
}

pub(crate) async fn after_an_automatic_rollback_an_apply_gives_its_own_template(
    env: Env,
) -> Outcome {
    for kind in kinds::all() {
        let mut web = install(&env, kind, &json!([1, "100%"])).await?;
        let before = web.web.read().await?;
        web.set(&json!({"onFailure": "RollBack", "progressDeadlineSeconds": 2})).await?;
        apply(&env, kind, &workload(kind, "app:broken")).await?;
        web.is_back(&before).await?;
        web.set(&json!({"onFailure": "Hold"})).await?;
        upgrade(&mut web, &workload(kind, "app:v3"), "app:v3").await?;
        web.away().await?;
    }
    Ok(())
}

/// Waits until the StatefulsetRollout is done with its spec, and these Pods run.
async fn settles(set: &Workload, images: &[(&str, usize)]) -> Result<Value, Failure> {
    let (env, current) =
        (&set.env, |it: &Value| it["status"]["observedGeneration"] == it["metadata"]["generation"]);
    let done = env
        .until(ROLLOUTS, "web", env.limit(180), "done", |it| current(it) && phase(it) == DONE)
        .await?;
    set.settles_at(images).await?;
    Ok(done)
}

async fn install_by_percent(env: &Env) -> Result<Workload, Failure> {
    apply(env, ROLLOUTS, &applier::statefulset_rollout("app:v1")).await?;
    let set = Workload::found(env, SETS, "web").await?;
    let finished = |it: &Value| it["status"]["history"]["finished"][0].is_string();
    env.until(ROLLOUTS, "web", env.limit(60), "a stable revision", finished).await?;
    Ok(set)
}

pub(crate) async fn after_an_automatic_rollback_the_next_version_stops_at_the_percent(
    env: Env,
) -> Outcome {
    let set = install_by_percent(&env).await?;
    let mut failing = applier::statefulset_rollout("app:broken");
    failing["spec"]["onFailure"] = json!("RollBack");
    failing["spec"]["progressDeadlineSeconds"] = json!(15);
    apply(&env, ROLLOUTS, &failing).await?;
    let is_back = |it: &Value| it["status"]["conditions"][0]["reason"] == "RolledBack";
    let back = env.until(ROLLOUTS, "web", env.limit(120), "rolled back", is_back).await?;
    same("the percentage", &back["spec"]["percent"], &json!(25))?;
    set.settles_at(&[("app:v1", 4)]).await?;

    let stored = apply(&env, ROLLOUTS, &applier::statefulset_rollout("app:v3")).await?;
    is_template_of(&stored["spec"]["statefulset"]["spec"]["template"], "app:v3")?;
    let done = settles(&set, &[("app:v1", 3), ("app:v3", 1)]).await?;
    same(
        "the mark of the rollback",
        &done["metadata"]["annotations"]["sluice.dev/rollback"],
        &Value::Null,
    )
}

pub(crate) async fn the_stable_manifest_reaches_all_pods_unless_it_says_0_percent(
    env: Env,
) -> Outcome {
    let set = install_by_percent(&env).await?;
    apply(&env, ROLLOUTS, &applier::statefulset_rollout("app:v2")).await?;
    settles(&set, &[("app:v1", 3), ("app:v2", 1)]).await?;
    let mut none = applier::statefulset_rollout("app:v1");
    none["spec"]["percent"] = json!(0);
    apply(&env, ROLLOUTS, &none).await?;
    settles(&set, &[("app:v1", 3), ("app:v2", 1)]).await?;
    apply(&env, ROLLOUTS, &applier::statefulset_rollout("app:v1")).await?;
    settles(&set, &[("app:v1", 4)]).await?;
    apply(&env, ROLLOUTS, &applier::statefulset_rollout("app:v2")).await?;
    settles(&set, &[("app:v1", 3), ("app:v2", 1)]).await.map(drop)
}

/// As an earlier version left them, or a command that was killed after its first write.
pub(crate) async fn fields_that_were_left_borrowed_are_given_back(env: Env) -> Outcome {
    let web = install(&env, DEPLOYMENTS, &json!([1, "100%"])).await?;
    let left = [
        (DEPLOYMENTS, "sluice", json!({"strategy": {"rollingUpdate": {"maxSurge": 3}}})),
        (RELEASED, "sluice-cli", json!({"strategy": {"paused": true}})),
    ];
    for (kind, manager, spec) in left {
        let path = format!("{}?fieldManager={manager}", env.path(kind, "web"));
        let written = env.send("PATCH", &path, MERGE, &json!({"spec": spec})).await?;
        same("who borrows", borrowers(&written), vec![manager])?;
        let clean = env
            .until(kind, "web", env.limit(30), "given back", |it| borrowers(it).is_empty())
            .await?;
        same("the spec", &clean["spec"], &written["spec"])?;
        same(
            "the generation",
            &clean["metadata"]["generation"],
            &written["metadata"]["generation"],
        )?;
    }
    apply(&env, DEPLOYMENTS, &workload(DEPLOYMENTS, "app:v1")).await?;
    apply(&env, RELEASED, &applier::rollout(DEPLOYMENTS, &json!([1, "100%"]))).await?;
    web.all_run("app:v1").await
}

pub(crate) async fn the_number_of_steps_may_change_together_with_the_template(env: Env) -> Outcome {
    let (two, three) = (json!([1, "100%"]), json!([1, 2, "100%"]));
    for kind in [DEPLOYMENTS, SETS] {
        let web = install(&env, kind, &two).await?;
        let before = web.web.read().await?;
        let release = async |image, sizes| {
            apply(&env, kind, &workload(kind, image)).await?;
            // Long enough for the operator to have acted on the workload.
            tokio::time::sleep(Duration::from_millis(500)).await;
            apply(&env, RELEASED, &applier::rollout(kind, sizes)).await
        };
        release("app:v2", &three).await?;
        web.waits(1).await?;
        web.approve().await?;
        web.waits(2).await?;
        let alone = apply(&env, RELEASED, &applier::rollout(kind, &two)).await.err();
        says(
            "the refusal",
            alone.as_ref().map_or("", Failure::words),
            &["Amount of Rollout steps are immutable"],
        )?;
        release("app:v1", &two).await?;
        web.is_back(&before).await?;
        web.away().await?;
    }
    Ok(())
}
