//! A workload of two Pods with its checks, and an operator that is started again when it dies.

use std::time::Duration;

use controller::{ControllerSettings, Integrations, Receiver};
use outbound::{Client, Secret};
use resources::step_check::{self, CheckStatus};
use serde_json::{Value, json};
use simulation::{Harness, Operator, send};
use sources::{Hooks, Sources};

use super::outside::{Outside, SECRET};

const CHECK: &str = "/apis/sluice.dev/v1alpha1/namespaces/default/rolloutchecks";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/default/deployments";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Kind {
    /// A Deployment whose Service is switched at step 1, and that goes on by itself.
    BlueGreen,
    /// A StatefulsetRollout at 100%.
    StatefulsetRollout,
}

pub(super) const KINDS: [Kind; 2] = [Kind::BlueGreen, Kind::StatefulsetRollout];

pub(super) struct Stage {
    pub(super) outside: Outside,
    harness: Harness,
    kind: Kind,
    operator: Option<Operator>,
    current: tokio::sync::watch::Sender<Option<controller::admission::Webhook>>,
    notifies: bool,
}

pub(super) fn job(name: &str, when: &str) -> Value {
    json!({"name": name, "when": when, "job": {"cronJob": name}, "timeoutSeconds": 300})
}

pub(super) fn hook(name: &str, when: &str) -> Value {
    json!({"name": name, "when": when, "url": format!("http://outside.invalid/{name}"), "method": "POST"})
}

impl Stage {
    /// With version 1 at rest.
    pub(super) async fn new(kind: Kind, checks: Value, on_failure: &str, notifies: bool) -> Self {
        let harness = Harness::start(1).await;
        let (current, webhook) = tokio::sync::watch::channel(None);
        let outside = Outside::new(harness.router());
        let mut stage = Self { outside, harness, kind, operator: None, current, notifies };
        stage.start_operator();
        let check = json!({"apiVersion": "sluice.dev/v1alpha1", "kind": "RolloutCheck", "metadata": {"name": "web"},
            "spec": {"checks": checks, "durationSeconds": 100, "warmUpSeconds": 0}});
        stage.send("POST", CHECK, check).await;
        for name in ["web", "web-preview"] {
            let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
            stage
                .send(
                    "POST",
                    "/api/v1/namespaces/default/services",
                    json!({"metadata": {"name": name}, "spec": spec}),
                )
                .await;
        }
        let metadata = json!({"name": "web", "annotations": {"sluice.dev/check": "web"}});
        let mut spec = json!({"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": template("app:v1")});
        let rollout = match kind {
            Kind::BlueGreen => {
                stage
                    .send("POST", DEPLOYMENTS, json!({"metadata": {"name": "web"}, "spec": spec}))
                    .await;
                let strategy = json!({"blueGreen": {
                    "trafficRoutings": [{"service": "web", "previewService": "web-preview"}],
                    "steps": [{"replicas": "100%", "traffic": "100%", "pause": {"duration": 0}}],
                }});
                let workload =
                    json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
                json!({"apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": metadata,
                    "spec": {"onFailure": on_failure, "workloadRef": workload, "strategy": strategy}})
            }
            Kind::StatefulsetRollout => {
                (spec["serviceName"], spec["podManagementPolicy"]) =
                    (json!("web"), json!("Parallel"));
                let set = json!({"metadata": {"name": "web"}, "spec": spec});
                json!({"apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout", "metadata": metadata,
                    "spec": {"percent": 100, "onFailure": on_failure, "statefulset": set}})
            }
        };
        stage.send("POST", stage.rollouts(), rollout).await;
        stage.wait(40).await;
        stage.harness.admit_by_current(move || webhook.borrow().clone()).await;
        stage
    }

    fn start_operator(&mut self) {
        let client = Client::over(self.outside.web());
        let hooks = Some(Hooks::new(client.clone(), vec!["outside.invalid".parse().unwrap()]));
        let (url, secret) = (Secret::value("http://outside.invalid/notify"), Secret::value(SECRET));
        let notifications =
            self.notifies.then(|| Receiver { client, url, secret, cluster: "test".to_owned() });
        let integrations = Integrations {
            checks: Sources { hooks, ..Sources::default() },
            notifications,
            ..Integrations::default()
        };
        let operator = self.harness.operator_integrated(
            self.outside.api(),
            "one",
            ControllerSettings::default(),
            integrations,
        );
        self.current.send_replace(Some(operator.admission.clone()));
        self.operator = Some(operator);
    }

    pub(super) async fn kill(&mut self) {
        if let Some(operator) = self.operator.take() {
            operator.kill().await;
        }
    }

    pub(super) async fn restart(&mut self) {
        self.kill().await;
        self.start_operator();
    }

    pub(super) async fn wait(&mut self, seconds: u64) {
        let end = tokio::time::Instant::now() + Duration::from_secs(seconds);
        while tokio::time::timeout_at(end, self.outside.crashed.notified()).await.is_ok() {
            self.restart().await;
        }
    }

    pub(super) async fn send(&self, method: &str, path: &str, body: Value) -> Value {
        let answer = send(&self.harness.client(), method, path, &body).await;
        answer.unwrap_or_else(|error| panic!("{method} {path}: {error}"))
    }

    fn rollouts(&self) -> &'static str {
        match self.kind {
            Kind::BlueGreen => "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts",
            Kind::StatefulsetRollout => {
                "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts"
            }
        }
    }

    pub(super) async fn rollout(&self) -> Value {
        self.send("GET", &format!("{}/web", self.rollouts()), Value::Null).await
    }

    pub(super) async fn release(&self, image: &str) {
        let spec = json!({"spec": {"template": template(image)}});
        match self.kind {
            Kind::BlueGreen => self.send("PATCH", &format!("{DEPLOYMENTS}/web"), spec).await,
            Kind::StatefulsetRollout => {
                self.send(
                    "PATCH",
                    &format!("{}/web", self.rollouts()),
                    json!({"spec": {"statefulset": spec}}),
                )
                .await
            }
        };
    }

    /// As a restore from a backup does.
    pub(super) async fn lose_status(&mut self) {
        self.kill().await;
        let mut rollout = self.rollout().await;
        rollout.as_object_mut().unwrap().remove("status");
        self.send("PUT", &format!("{}/web/status", self.rollouts()), rollout).await;
    }

    pub(super) async fn check(&self) -> engine::checks::CheckStatus {
        let status = self.rollout().await["status"]["check"].take();
        serde_json::from_value::<Option<CheckStatus>>(status)
            .unwrap()
            .unwrap_or_default()
            .to_engine()
    }

    /// What `sluice approve` does for an approval, and with `--skip-checks` for anything else.
    pub(super) async fn waive(&self) {
        self.annotate(json!(step_check::skip(&self.check().await, "fine"))).await;
    }

    pub(super) async fn retry(&self) {
        self.annotate(json!(step_check::retry(&self.check().await))).await;
    }

    async fn annotate(&self, annotations: Value) {
        self.send(
            "PATCH",
            &format!("{}/web", self.rollouts()),
            json!({"metadata": {"annotations": annotations}}),
        )
        .await;
    }

    /// Waits until the step's verdict has this reason, and returns its message.
    pub(super) async fn until(&mut self, reason: &str) -> String {
        for _ in 0..200 {
            if let Some(worst) = self.check().await.worst().filter(|it| it.reason.name() == reason)
            {
                return worst.message.clone();
            }
            self.wait(3).await;
        }
        panic!("{:?} never gets to {reason}: {:#}", self.kind, self.rollout().await["status"]);
    }

    /// Waits until the release is over, with this many Pods of a new version.
    pub(super) async fn until_over(&mut self, new: u32) {
        for _ in 0..200 {
            self.wait(5).await;
            let (status, pods) =
                (self.rollout().await["status"].take(), self.outside.scene().await);
            let is_over = status["phase"] != "Progressing" && status["check"]["state"] == "Closed";
            if is_over && pods == format!("{new} new, {new} live") {
                return;
            }
        }
        panic!(
            "{:?} does not end: {:#}\n{:#?}",
            self.kind,
            self.rollout().await["status"],
            self.log()
        );
    }

    pub(super) fn log(&self) -> Vec<String> {
        self.outside.state().log.clone()
    }
}

fn template(image: &str) -> Value {
    json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "main", "image": image}]}})
}
