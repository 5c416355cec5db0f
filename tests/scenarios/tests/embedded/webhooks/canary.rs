//! The canary style with the commands, without the operator or its webhook, and without its permissions.

use std::time::Duration;

use scenarios::env::DEPLOYMENTS;
use serde_json::{Value, json};
use simulation::in_virtual_time;
use tokio::time::sleep;
use verbs::change::RolloutVerb;
use view::wait::Goal;

use super::abort::{kill_operator, recover, remove_webhooks};
use super::stage::{NAMESPACE, Stage, path, rollout, rollouts};
use super::user::User;
use crate::rights;

/// The patch gives the canary's Pods another hash than the Deployment's own will have.
async fn released(stage: &Stage) -> User {
    stage.deploy(DEPLOYMENTS).await;
    let mut rollout = rollout(DEPLOYMENTS);
    let canary = &mut rollout["spec"]["strategy"]["canary"];
    canary["enableExtraWorkloadForCanary"] = json!(true);
    canary["patchPodTemplateMetadata"] = json!({"labels": {"track": "canary"}});
    stage.send("POST", &rollouts(""), &rollout).await.unwrap();
    stage.until(&rollouts("/web"), "healthy", |it| it["status"]["phase"] == "Healthy").await;
    User::of(&stage.harness)
}

async fn deployments(user: &User) -> usize {
    user.session.list(&DEPLOYMENTS.path(NAMESPACE), "deployments").await.unwrap().len()
}

#[test]
fn abort_without_the_operator_leaves_no_canary() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        let user = released(&stage).await;
        let (before, old) = (user.workload(DEPLOYMENTS).await, user.pods("app:v1", 3).await);
        user.set_image(DEPLOYMENTS, "app:v2").await;
        user.wait(Goal::Paused).await;
        assert_eq!(deployments(&user).await, 2);
        let harness = kill_operator(stage).await;
        let message = user.apply(RolloutVerb::Abort).await.unwrap().message;
        assert!(message.ends_with("Its canary Deployment is deleted"), "{message}");
        assert_eq!(deployments(&user).await, 1);
        user.pods("app:v2", 0).await;
        recover(harness, DEPLOYMENTS, &before).await;
        assert_eq!((user.pods("app:v1", 3).await, deployments(&user).await), (old, 1));
    });
}

#[test]
fn undo_after_a_canary_release_goes_to_the_version_before() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        let user = released(&stage).await;
        user.set_image(DEPLOYMENTS, "app:v2").await;
        user.finish().await;
        assert_eq!(user.stable().await.as_deref(), Some("app:v2"));
        assert_eq!(user.undo().await.unwrap().to_image, "app:v1");
        user.pods("app:v1", 1).await;
        user.pods("app:v2", 3).await;
        user.finish().await;
        user.pods("app:v1", 3).await;
        assert_eq!(user.stable().await.as_deref(), Some("app:v1"));
        assert!(user.undo().await.is_err(), "a rollback is not undone");
    });
}

#[test]
fn a_change_that_no_webhook_saw_is_held_late_and_gets_a_canary() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        let user = released(&stage).await;
        remove_webhooks(&stage.harness).await;
        let before = user.workload(DEPLOYMENTS).await;
        user.set_image(DEPLOYMENTS, "app:v2").await;
        user.wait(Goal::Paused).await;
        stage.patch(&path(DEPLOYMENTS), &json!({"spec": {"paused": false}})).await.unwrap();
        let held = |it: &Value| it["spec"]["paused"] == true;
        let held = stage.until(&path(DEPLOYMENTS), "held again", held).await;
        assert_eq!(held["spec"]["strategy"], before["spec"]["strategy"]);
        assert_eq!(deployments(&user).await, 2);
        user.apply(RolloutVerb::Abort).await.unwrap();
        user.pods("app:v2", 0).await;
        user.wait(Goal::Done).await;
        assert_eq!(deployments(&user).await, 1);
    });
}

/// An operator whose role has only these verbs for the resource.
async fn restricted(resource: &str, verbs: &[&str]) -> Stage {
    let harness = simulation::Harness::with_kruise(1).await;
    let (router, _) = rights::of_the_account(&harness).await;
    let operator = harness.operator(router, "operator", controller::ControllerSettings::default());
    harness.admit_by(operator.admission.clone()).await;
    let stage = Stage { client: harness.client(), harness, operator };
    let namespace = json!({"metadata": {"name": NAMESPACE}});
    stage.send("POST", "/api/v1/namespaces", &namespace).await.unwrap();
    let role = "/apis/rbac.authorization.k8s.io/v1/clusterroles/sluice";
    let mut rules = stage.get(role).await["rules"].take();
    for rule in rules.as_array_mut().unwrap() {
        if rule["resources"] == json!([resource]) {
            rule["verbs"] = json!(verbs);
        }
    }
    stage.patch(role, &json!({"rules": rules})).await.unwrap();
    sleep(Duration::from_secs(5)).await;
    stage
}

#[test]
fn without_the_permission_for_autoscalers_a_canary_release_warns_and_goes_on() {
    in_virtual_time(async {
        let stage = restricted("horizontalpodautoscalers", &["watch"]).await;
        let user = released(&stage).await;
        user.set_image(DEPLOYMENTS, "app:v2").await;
        user.finish().await;
        assert!(stage.env().is_told("Rollout", "AutoscalerNotHeld").await.unwrap());
    });
}

#[test]
fn without_the_permission_a_canary_release_says_so_and_can_be_aborted() {
    in_virtual_time(async {
        let stage = restricted("deployments", &["get", "list", "watch", "patch"]).await;
        let user = released(&stage).await;
        user.set_image(DEPLOYMENTS, "app:v2").await;
        let says = |it: &Value| {
            let mut conditions = it["status"]["conditions"].as_array().into_iter().flatten();
            let blocked = conditions.find(|it| it["type"] == "Blocked");
            let message = blocked.and_then(|it| it["message"].as_str()).unwrap_or_default();
            message.contains(r#"cannot create resource "deployments""#)
                && message.contains("sluice install")
        };
        stage.until(&rollouts("/web"), "blocked", says).await;
        user.apply(RolloutVerb::Abort).await.unwrap();
        user.wait(Goal::Done).await;
        assert_ne!(user.workload(DEPLOYMENTS).await["spec"]["paused"], true);
    });
}
