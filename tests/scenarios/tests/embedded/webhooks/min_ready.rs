//! Outages under the MinReadySeconds strategy. `faults` runs the shared ones on a real control plane.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use scenarios::env::{DEPLOYMENTS, Kind, RELEASED};
use scenarios::outages::{self, Restartable};
use scenarios::{Env, Outcome};
use serde_json::json;
use simulation::{Harness, Operator, in_virtual_time, send, wait_for};
use verbs::change::RolloutVerb;
use view::wait::Goal;

use super::stage::{NAMESPACE, rollout};
use super::user::User;

struct Embedded {
    harness: Harness,
    operator: Option<Operator>,
}

impl Restartable for Embedded {
    async fn kill(&mut self) {
        let gone = |_| async { Err("connection refused".to_owned()) }.boxed();
        self.harness.cluster.register_webhook_service(Arc::new(gone));
        if let Some(operator) = self.operator.take() {
            operator.kill().await;
        }
    }

    async fn start(&mut self, gate: bool) {
        for kind in ["validating", "mutating"] {
            let path =
                format!("/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations/sluice");
            let _ = send(&self.harness.client(), "DELETE", &path, &json!({})).await;
        }
        let mut settings = controller::ControllerSettings::default();
        settings.gates.min_ready_seconds_strategy = gate;
        let operator = self.harness.operator(self.harness.router(), "operator", settings);
        self.harness.admit_by(operator.admission.clone()).await;
        let ready = || async { operator.admission.triggers.caches.ready() };
        wait_for(Duration::from_secs(60), ready).await.expect("the caches sync");
        self.operator = Some(operator);
    }
}

fn check(scenario: impl AsyncFnOnce(&Env, &mut Embedded) -> Outcome) {
    in_virtual_time(async {
        let harness = Harness::start(1).await;
        let (client, namespace) = (harness.client(), NAMESPACE.to_owned());
        send(&client, "POST", "/api/v1/namespaces", &json!({"metadata": {"name": namespace}}))
            .await
            .expect("a namespace");
        let env = Env {
            client,
            namespace,
            look: Duration::from_millis(500),
            services: Default::default(),
            patience: 1,
        };
        if let Err(failure) = scenario(&env, &mut Embedded { harness, operator: None }).await {
            panic!("{}", failure.words());
        }
    });
}

#[test]
fn a_controller_outage_stops_at_the_current_window() {
    check(async |env, operator| {
        outages::a_controller_outage_stops_at_the_current_window(env, operator, &[]).await
    });
}

#[test]
fn a_release_keeps_its_strategy_when_the_gate_is_switched() {
    check(outages::a_release_keeps_its_strategy_when_the_gate_is_switched);
}

#[test]
fn edits_that_get_past_the_webhook_are_held_or_reported() {
    check(outages::edits_that_get_past_the_webhook_are_held_or_reported);
}

#[test]
fn abort_restores_the_deployment_without_an_operator() {
    check(async |env, operator| {
        let user = User::of(&operator.harness);
        operator.start(true).await;
        let before = env.create(DEPLOYMENTS, &DEPLOYMENTS.manifest("web", 4)).await?;
        env.create(RELEASED, &rollout(DEPLOYMENTS)).await?;
        tokio::time::sleep(Duration::from_secs(30)).await;
        user.set_image(DEPLOYMENTS, "app:v2").await;
        user.wait(Goal::Paused).await;
        assert_eq!(json!(user.observe(Goal::Paused).await.summary)["surgeReplicas"], 1);
        operator.kill().await;
        user.apply(RolloutVerb::Abort).await.expect("the abort is admitted");
        user.pods("app:v2", 0).await;
        assert_eq!(user.workload(DEPLOYMENTS).await["spec"], before["spec"]);
        operator.start(true).await;
        user.wait(Goal::Done).await;
        assert_eq!(user.workload(DEPLOYMENTS).await["spec"], before["spec"]);
        Ok(())
    });
}

/// Rolls `app:v2` back and applies `next` meanwhile, under both strategies. To fix the moment, a failing webhook
/// stalls one `operation` on the BatchRelease: the hand-back follows an UPDATE and precedes the DELETE.
fn check_change_during_rollback(next: &str, operation: &str) {
    let webhooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    let stall = json!({"metadata": {"name": "stall"}, "webhooks": [{
        "name": "stall.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"service": {"namespace": NAMESPACE, "name": "none", "path": "/none"}},
        "rules": [{
            "apiGroups": ["rollouts.kruise.io"], "apiVersions": ["*"],
            "resources": ["batchreleases"], "operations": [operation],
        }],
    }]});
    for gate in [false, true] {
        check(async |env, operator| {
            let user = User::of(&operator.harness);
            operator.start(gate).await;
            let mut web = DEPLOYMENTS.manifest("web", 6);
            web["spec"]["strategy"] =
                json!({"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}});
            env.create(DEPLOYMENTS, &web).await?;
            let mut plan = rollout(DEPLOYMENTS);
            plan["spec"]["strategy"]["canary"]["steps"][0]["replicas"] = json!(2);
            env.create(RELEASED, &plan).await?;
            tokio::time::sleep(Duration::from_secs(30)).await;
            user.set_image(DEPLOYMENTS, "app:v2").await;
            tokio::time::sleep(Duration::from_secs(60)).await;

            send(&env.client, "POST", webhooks, &stall).await.expect("it is valid");
            user.set_image(DEPLOYMENTS, "app:v1").await;
            tokio::time::sleep(Duration::from_millis(200)).await;
            user.set_image(DEPLOYMENTS, next).await;
            send(&env.client, "DELETE", &format!("{webhooks}/stall"), &json!({}))
                .await
                .expect("it exists");
            for _ in 0..10 {
                tokio::time::sleep(Duration::from_secs(1)).await;
                let spec = &user.workload(DEPLOYMENTS).await["spec"];
                assert!(
                    spec["paused"] == true || spec["minReadySeconds"] == i32::MAX - 1,
                    "not held, gate {gate}"
                );
            }
            tokio::time::sleep(Duration::from_secs(60)).await;
            user.pods(next, 2 + usize::from(gate)).await;
            user.pods("app:v1", 4).await;
            Ok(())
        });
    }
}

#[test]
fn a_new_version_before_the_hand_back_of_a_rollback_keeps_the_stable_pods() {
    check_change_during_rollback("app:v3", "UPDATE");
}

#[test]
fn a_new_version_at_the_hand_back_of_a_rollback_keeps_the_stable_pods() {
    check_change_during_rollback("app:v3", "DELETE");
}

#[test]
fn a_new_version_after_the_hand_back_of_a_rollback_keeps_the_stable_pods() {
    check_change_during_rollback("app:v3", "CREATE");
}

#[test]
fn the_aborted_version_is_held_if_it_returns_before_the_hand_back_of_a_rollback() {
    check_change_during_rollback("app:v2", "UPDATE");
}

/// The operator admits the broken version, and dies before it has lowered the superseded ReplicaSet.
#[test]
fn abort_without_an_operator_removes_broken_pods_before_superseded_ones() {
    check(async |env, operator| {
        let user = User::of(&operator.harness);
        operator.start(true).await;
        let mut web = DEPLOYMENTS.manifest("web", 10);
        web["spec"]["strategy"] = json!({"rollingUpdate": {"maxSurge": 3, "maxUnavailable": 0}});
        env.create(DEPLOYMENTS, &web).await?;
        let mut plan = rollout(DEPLOYMENTS);
        plan["spec"]["strategy"]["canary"]["steps"][0]["replicas"] = json!("80%");
        env.create(RELEASED, &plan).await?;
        tokio::time::sleep(Duration::from_secs(30)).await;
        user.set_image(DEPLOYMENTS, "app:v2").await;
        user.wait(Goal::Paused).await;
        user.set_image(DEPLOYMENTS, "app:broken").await;
        operator.kill().await;
        user.pods("app:broken", 3).await;
        user.pods("app:v2", 8).await;
        let sets = env.list(Kind(DEPLOYMENTS.0, "replicasets"), "app=web").await?;
        let raised = sets.iter().filter(|set| set["spec"]["minReadySeconds"] == i32::MAX - 1);
        assert_eq!(raised.count(), 2);

        user.apply(RolloutVerb::Abort).await.expect("the abort is admitted");
        let floor = async || {
            let live = user.workload(DEPLOYMENTS).await;
            Ok(live["status"]["readyReplicas"].as_u64() >= Some(10))
        };
        env.stays(Duration::from_secs(60), "ten Pods are ready", floor).await?;
        user.pods("app:v1", 10).await;
        Ok(())
    });
}
