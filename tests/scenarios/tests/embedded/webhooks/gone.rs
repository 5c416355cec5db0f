//! Nobody answers: what the API server does then, by the failure policies.

use scenarios::env::{DEPLOYMENTS, Kind};
use scenarios::kinds;
use serde_json::{Value, json};
use simulation::in_virtual_time;

use super::stage::{MARK, Stage, image, more, path, rollout, rollouts};

/// A release at its first step, and nobody behind the webhook any more.
async fn in_mid_release(kind: Kind) -> Stage {
    let stage = Stage::set().await;
    stage.released(kind).await;
    stage.patch(&path(kind), &image("app:v2")).await.expect("the API server takes it");
    let waits = |it: &Value| it["status"]["currentStepState"] == "StepPaused";
    stage.until(&rollouts("/web"), "at step 1", waits).await;
    stage.take_the_webhook_away();
    stage
}

#[test]
fn an_outage_refuses_template_changes() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            stage.released(kind).await;
            stage.take_the_webhook_away();
            let (code, message) = stage.patch(&path(kind), &image("app:v2")).await.unwrap_err();
            assert_eq!(code, 500, "{kind:?}: {message}");
            assert!(message.contains("failed calling webhook"), "{kind:?}: {message}");
            let object = stage.get(&path(kind)).await;
            assert_eq!(object["metadata"]["annotations"][MARK], Value::Null, "{kind:?}");
        });
    }
}

#[test]
fn an_outage_admits_writes_that_move_no_pod() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            stage.released(kind).await;
            stage.take_the_webhook_away();
            for patch in [
                json!({"metadata": {"labels": {"a": "b"}, "annotations": {"c": "d"}}}),
                json!({"spec": {"revisionHistoryLimit": 3}}),
                more(&(kind.facts().min_ready)(1)),
            ] {
                stage.patch(&path(kind), &patch).await.expect("the API server takes it");
            }
            if kind.facts().replicas {
                stage
                    .patch(&path(kind), &json!({"spec": {"replicas": 4}}))
                    .await
                    .expect("the API server takes it");
                let scale = format!("{}/scale", path(kind));
                stage
                    .patch(&scale, &json!({"spec": {"replicas": 5}}))
                    .await
                    .expect("the API server takes it");
            }
        });
    }
}

#[test]
fn an_outage_does_not_affect_unlabelled_workloads() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            stage.deploy(kind).await;
            stage.take_the_webhook_away();
            stage.patch(&path(kind), &image("app:v2")).await.expect("the API server takes it");
        });
    }
}

#[test]
fn an_outage_in_mid_release_refuses_only_lifting_the_hold() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = in_mid_release(kind).await;
            let (code, message) =
                stage.patch(&path(kind), &(kind.facts().lets_go)()).await.unwrap_err();
            assert_eq!(code, 500, "{kind:?}: {message}");
            let unmark = json!({"metadata": {"annotations": {MARK: null}}});
            assert!(stage.patch(&path(kind), &unmark).await.is_err(), "{kind:?}");
            let label = json!({"metadata": {"labels": {"a": "b"}}});
            stage.patch(&path(kind), &label).await.expect("the API server takes it");
            // A pause is never refused.
            let pause = json!({"spec": {"strategy": {"paused": true}}});
            stage.patch(&rollouts("/web"), &pause).await.expect("the API server takes it");
        });
    }
}

#[test]
fn removing_the_label_lets_a_change_pass_during_an_outage() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            stage.released(kind).await;
            stage.take_the_webhook_away();
            // The Rollout first, or it would put the label back.
            stage
                .send("DELETE", &rollouts("/web"), &json!({}))
                .await
                .expect("the API server takes it");
            let label = json!({"metadata": {"labels": {"rollouts.kruise.io/workload-type": null}}});
            stage.patch(&path(kind), &label).await.expect("the API server takes it");
            stage.patch(&path(kind), &image("app:v2")).await.expect("the API server takes it");
        });
    }
}

#[test]
fn an_invalid_rollout_admitted_in_an_outage_is_reported_in_its_status() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        stage.take_the_webhook_away();
        let mut canary = rollout(DEPLOYMENTS);
        canary["spec"]["strategy"]["canary"]["trafficRoutingRef"] = json!("other/shared");
        stage.send("POST", &rollouts(""), &canary).await.expect("the API server takes it");
        let blocked = |it: &Value| {
            let conditions = it["status"]["conditions"].as_array().cloned().unwrap_or_default();
            conditions.iter().any(|one| one["type"] == "Blocked" && one["status"] == "True")
        };
        stage.until(&rollouts("/web"), "blocked", blocked).await;
    });
}

#[test]
fn without_conversion_the_stored_version_is_served_and_the_other_says_why_not() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        stage
            .send("POST", &rollouts(""), &rollout(DEPLOYMENTS))
            .await
            .expect("the API server takes it");
        stage.take_the_webhook_away();
        stage.get(&rollouts("/web")).await;
        let older = rollouts("/web").replace("v1beta1", "v1alpha1");
        let (_, message) = stage.send("GET", &older, &Value::Null).await.unwrap_err();
        assert!(message.contains("conversion webhook"), "{message}");
    });
}

#[test]
fn a_release_can_be_disabled_and_deleted_without_the_warning() {
    in_virtual_time(async {
        let stage = in_mid_release(DEPLOYMENTS).await;
        stage.patch(&rollouts("/web"), &json!({"spec": {"disabled": true}})).await.unwrap();
        stage.send("DELETE", &rollouts("/web"), &json!({})).await.unwrap();
    });
}
