//! `abort` while the operator is down, and what the operator does when it is back.

use std::time::Duration;

use scenarios::env::{AUTOSCALERS, CLONESETS, DEPLOYMENTS, Kind, SETS};
use scenarios::kinds::{self, meant};
use serde_json::{Value, json};
use simulation::{Harness, in_virtual_time, send};
use tokio::time::sleep;
use verbs::VerbError;
use verbs::change::RolloutVerb;
use view::wait::{Goal, WaitState};

use super::stage::{MARK, NAMESPACE, Stage, image, path, rollout, rollouts};
use super::user::User;

pub(super) async fn kill_operator(stage: Stage) -> Harness {
    stage.take_the_webhook_away();
    stage.operator.kill().await;
    stage.harness
}

pub(super) async fn remove_webhooks(harness: &Harness) {
    for kind in ["validating", "mutating"] {
        let path =
            format!("/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations/sluice");
        send(&harness.client(), "DELETE", &path, &json!({})).await.expect("it exists");
    }
}

/// Starts another operator, and checks that it leaves the workload as it was `before` the release.
pub(super) async fn recover(harness: Harness, kind: Kind, before: &Value) -> Stage {
    let user = User::of(&harness);
    let generation = user.workload(kind).await["metadata"]["generation"].as_u64();
    let operator =
        harness.operator(harness.router(), "second", controller::ControllerSettings::default());
    remove_webhooks(&harness).await;
    harness.admit_by(operator.admission.clone()).await;
    sleep(Duration::from_secs(30)).await;
    user.wait(Goal::Done).await;
    let after = user.workload(kind).await;
    // Kruise stores its revisions with an empty `resources`, which comes back with the template.
    let template =
        |it: &Value| it["spec"]["template"].to_string().replace(r#","resources":{}"#, "");
    assert_eq!(template(&after), template(before), "{kind:?}");
    for field in ["strategy", "updateStrategy", "paused"] {
        assert_eq!(meant(&after["spec"][field]), meant(&before["spec"][field]), "{kind:?} {field}");
    }
    // Removing an annotation counts as a generation of a Deployment; holding it again would be two more.
    assert!(after["metadata"]["generation"].as_u64() <= generation.map(|it| it + 1), "{after}");
    let annotations = annotations_beside_rejection(&after);
    assert!(!annotations.contains("sluice.dev") && !annotations.contains("rollouts."), "{after}");
    assert_eq!(user.observe(Goal::Done).await.summary.warnings, []);
    Stage { client: harness.client(), harness, operator }
}

/// The other annotations of an aborted workload, as text.
pub(super) fn annotations_beside_rejection(workload: &Value) -> String {
    let mut annotations = workload["metadata"]["annotations"].as_object().unwrap().clone();
    annotations.remove("sluice.dev/rejected").expect("the abort is recorded");
    json!(annotations).to_string()
}

#[test]
fn abort_needs_no_operator_and_the_next_one_ends_the_release() {
    for (kind, bad) in kinds::all().flat_map(|kind| [(kind, "app:v2"), (kind, "app:broken")]) {
        in_virtual_time(async {
            let stage = Stage::set().await;
            let user = User::of(&stage.harness);
            stage.released(kind).await;
            let before = user.workload(kind).await;
            let mut change = image(bad);
            change["spec"]["template"]["metadata"]["annotations"] = json!({"added": "too"});
            stage.patch(&path(kind), &change).await.unwrap();
            user.pods(bad, 1).await;
            sleep(Duration::from_secs(20)).await;
            let untouched = user.pods("app:v1", stage.running("app:v1").await).await;
            let harness = kill_operator(stage).await;

            assert!(matches!(user.undo().await, Err(VerbError::WebhookDown { .. })), "{kind:?}");
            let message = user.apply(RolloutVerb::Abort).await.unwrap().message;
            assert!(message.contains("The operator does not answer"), "{message}");
            if bad == "app:broken" && before["kind"] == "StatefulSet" {
                assert!(message.ends_with("kubectl delete pod web-2 -n shop"), "{message}");
            } else {
                user.pods(bad, 0).await;
                user.wait(Goal::Done).await;
            }
            assert!(!user.apply(RolloutVerb::Abort).await.unwrap().changed, "{kind:?}");
            // The annotation is still there, and exempts nothing.
            let next = user.session.merge(&path(kind), &image("app:v3"), "web").await;
            assert!(matches!(next, Err(VerbError::WebhookDown { .. })), "{kind:?}: {next:?}");

            let stage = recover(harness, kind, &before).await;
            let pods = user.pods("app:v1", 3).await;
            assert!(untouched.iter().all(|uid| pods.contains(uid)), "{kind:?}");
            let rollout = stage.get(&rollouts("/web")).await;
            let mut conditions = rollout["status"]["conditions"].as_array().unwrap().iter();
            assert!(conditions.any(|it| it["type"] == "Succeeded" && it["status"] == "False"));
            user.set_image(kind, "app:v3").await;
            user.wait(Goal::Paused).await;
            assert_eq!(stage.running("app:v3").await, 1, "{kind:?}");
        });
    }
}

#[test]
fn a_change_that_no_operator_saw_is_aborted_to_the_last_finished_release() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            let user = User::of(&stage.harness);
            stage.released(kind).await;
            user.set_image(kind, "app:v2").await;
            user.finish().await;
            let before = user.workload(kind).await;
            // The webhook still answers, as that of a replica on standby does.
            stage.operator.kill().await;
            user.set_image(kind, "app:v3").await;
            sleep(Duration::from_secs(245)).await;
            let result = user.apply(RolloutVerb::Abort).await.unwrap();
            let warning = result.warnings[0].text(user.session.now());
            assert!(warning.starts_with("the operator has been silent for 4m"), "{warning}");
            assert_eq!(user.workload(kind).await["metadata"]["annotations"][MARK], Value::Null);
            recover(stage.harness, kind, &before).await;
        });
    }
}

#[test]
fn under_on_delete_the_next_operator_replaces_the_aborted_pods() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        let user = User::of(&stage.harness);
        stage.released(SETS).await;
        let own = json!({"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}});
        let before = stage.patch(&path(SETS), &own).await.unwrap();
        user.set_image(SETS, "app:v2").await;
        user.wait(Goal::Paused).await;
        let harness = kill_operator(stage).await;
        let message = user.apply(RolloutVerb::Abort).await.unwrap().message;
        assert!(message.contains("Under OnDelete"), "{message}");
        recover(harness, SETS, &before).await;
        user.pods("app:v1", 3).await;
    });
}

#[test]
fn a_blue_green_abort_without_the_operator_puts_workload_and_autoscaler_back() {
    for kind in [DEPLOYMENTS, CLONESETS] {
        in_virtual_time(async {
            let stage = Stage::set().await;
            let user = User::of(&stage.harness);
            stage.deploy(kind).await;
            let mut blue_green = rollout(kind);
            blue_green["spec"]["strategy"] =
                json!({"blueGreen": {"steps": [{"replicas": "100%"}]}});
            stage.send("POST", &rollouts(""), &blue_green).await.unwrap();
            let spec = json!({"scaleTargetRef": kind.named("web"), "maxReplicas": 9});
            let autoscaler = json!({"metadata": {"name": "web"}, "spec": spec});
            stage.send("POST", &AUTOSCALERS.path(NAMESPACE), &autoscaler).await.unwrap();
            user.wait(Goal::Done).await;
            let (before, old) = (user.workload(kind).await, user.pods("app:v1", 3).await);
            user.set_image(kind, "app:v2").await;
            user.wait(Goal::Paused).await;
            let target = async || {
                let mut autoscaler = user.session.get(&path(AUTOSCALERS), "web").await.unwrap();
                autoscaler["spec"]["scaleTargetRef"]["name"].take()
            };
            assert_eq!(target().await, "web-DisableByRollout");
            user.set_image(kind, "app:v3").await;
            sleep(Duration::from_secs(5)).await;
            let third = user.observe(Goal::Paused).await.verdict;
            assert!(matches!(third, WaitState::Blocked { lasting: true, .. }), "{third:?}");
            let harness = kill_operator(stage).await;

            user.apply(RolloutVerb::Abort).await.unwrap();
            user.pods("app:v2", 0).await;
            assert_eq!(target().await, "web");
            let min_ready = user.workload(kind).await["spec"]["minReadySeconds"].take();
            assert_eq!(min_ready, before["spec"]["minReadySeconds"]);
            recover(harness, kind, &before).await;
            assert_eq!(user.pods("app:v1", 3).await, old, "{kind:?}");
        });
    }
}
