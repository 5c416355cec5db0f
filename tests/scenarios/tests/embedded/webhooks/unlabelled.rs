//! A sync tool that owns the whole object removes the label that the webhook selects by.

use std::time::Duration;

use scenarios::env::{DEPLOYMENTS, EVENTS, Kind};
use scenarios::kinds;
use serde_json::{Value, json};
use simulation::in_virtual_time;
use tokio::time::sleep;

use super::stage::{MARK, NAMESPACE, Stage, image, path, rollouts};

const LABEL: &str = "rollouts.kruise.io/workload-type";

/// Replaces the workload with its manifest, and returns what was stored.
async fn replace(stage: &Stage, kind: Kind, image: &str) -> Value {
    let mut manifest = kind.manifest("web", 3);
    manifest["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
    let live = stage.get(&path(kind)).await;
    if kind.facts().replicas {
        manifest["spec"]["replicas"] = live["spec"]["replicas"].clone();
    }
    manifest["metadata"]["resourceVersion"] = live["metadata"]["resourceVersion"].clone();
    match stage.send("PUT", &path(kind), &manifest).await {
        Err((409, _)) => Box::pin(replace(stage, kind, image)).await,
        stored => stored.expect("the API server takes it"),
    }
}

/// Replaces the workload whenever it has the label, checking twice a second.
async fn sync(stage: &Stage, kind: Kind, image: &str, seconds: u32) {
    for _ in 0..2 * seconds {
        sleep(Duration::from_millis(500)).await;
        if stage.get(&path(kind)).await["metadata"]["labels"][LABEL].is_string() {
            replace(stage, kind, image).await;
        }
    }
}

/// The reason of the condition `ChangesHeld`.
fn unprotected(rollout: &Value) -> Option<&str> {
    let conditions = rollout["status"]["conditions"].as_array()?;
    conditions.iter().find(|it| it["type"] == "ChangesHeld")?["reason"].as_str()
}

async fn not_held_events(stage: &Stage) -> String {
    let events = stage.get(&EVENTS.path(NAMESPACE)).await;
    let events = events["items"].as_array().into_iter().flatten();
    events
        .filter(|it| it["reason"] == "ChangeNotHeld")
        .filter_map(|it| it["note"].as_str())
        .collect()
}

#[test]
fn a_change_is_held_at_once_while_the_label_is_in_backoff() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            stage.released(kind).await;
            if kind.facts().replicas {
                // Of ten, a Deployment's own controller starts five before anybody can stop it.
                stage.patch(&path(kind), &json!({"spec": {"replicas": 10}})).await.unwrap();
            }
            sync(&stage, kind, "app:v1", 45).await;
            assert_eq!(unprotected(&stage.get(&rollouts("/web")).await), Some("LabelRemoved"));
            let stored = replace(&stage, kind, "app:v2").await;
            assert!(stored["metadata"]["annotations"][MARK].is_null(), "the webhook missed it");
            sync(&stage, kind, "app:v2", 30).await;
            assert_eq!(stage.running("app:v2").await, 1, "{kind:?}");
            assert!(not_held_events(&stage).await.contains("held from now on"), "{kind:?}");
        });
    }
}

#[test]
fn a_replace_that_is_held_keeps_the_label_so_the_next_one_is_held_too() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            stage.released(kind).await;
            let stored = replace(&stage, kind, "app:v2").await;
            assert!(stored["metadata"]["labels"][LABEL].is_string(), "{kind:?}");
        });
    }
}

#[test]
fn the_condition_ignores_one_removal_and_ends_when_the_label_stays() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        stage.released(DEPLOYMENTS).await;
        replace(&stage, DEPLOYMENTS, "app:v1").await;
        sleep(Duration::from_secs(10)).await;
        assert_eq!(unprotected(&stage.get(&rollouts("/web")).await), None);
        sync(&stage, DEPLOYMENTS, "app:v1", 10).await;
        assert_eq!(unprotected(&stage.get(&rollouts("/web")).await), Some("LabelRemoved"));
        stage.until(&rollouts("/web"), "protected again", |it| unprotected(it).is_none()).await;
    });
}

#[test]
fn a_change_that_skipped_all_steps_while_the_operator_was_down_leaves_an_event() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            stage.released(kind).await;
            let Stage { harness, operator, client } = stage;
            operator.stop().await.unwrap();
            for patch in [json!({"metadata": {"labels": {LABEL: null}}}), image("app:v2")] {
                simulation::send(&client, "PATCH", &path(kind), &patch).await.unwrap();
            }
            sleep(Duration::from_secs(120)).await;
            let operator = harness.operator(
                harness.router(),
                "next",
                controller::ControllerSettings::default(),
            );
            let stage = Stage { harness, operator, client };
            sleep(Duration::from_secs(30)).await;
            assert!(not_held_events(&stage).await.contains("skipped all steps"), "{kind:?}");
        });
    }
}
