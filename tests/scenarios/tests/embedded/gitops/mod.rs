//! The Lua, jq and CEL of `docs/guides/gitops.md`, against the statuses that the operator writes.

mod drift;
mod tools;

use std::time::Duration;

use kube::Client;
use scenarios::Env;
use scenarios::env::{DEPLOYMENTS, RELEASED, ROLLOUTS, SETS};
use scenarios::gitops::{App, BROKEN, Shape, Tool};
use serde_json::{Value, json};
use simulation::{Harness, in_virtual_time, send};

use tools::Page;

/// One rollout named `web`, as both tools see it.
struct Watched {
    page: Page,
    client: Client,
    path: String,
}

impl Watched {
    async fn get(&self) -> Value {
        send(&self.client, "GET", &self.path, &()).await.unwrap()
    }

    async fn set(&self, spec: Value) -> Value {
        send(&self.client, "PATCH", &self.path, &json!({"spec": spec})).await.unwrap()
    }

    #[track_caller]
    fn reads(&self, object: &Value, expect: (&str, &str)) {
        let argo = self.page.argo_health(object);
        assert_eq!((&*argo, self.page.flux_health(object)), expect, "{}", object["status"]);
    }

    /// Checks the health in Argo CD and in Flux after this many seconds.
    async fn after(&self, seconds: u64, argo: &str, flux: &str) {
        tokio::time::sleep(Duration::from_secs(seconds)).await;
        self.reads(&self.get().await, (argo, flux));
    }

    async fn run(&self, action: &str, offered: &[&str]) {
        let before = self.get().await;
        assert_eq!(self.page.argo_offers(&before), offered);
        let after = self.page.argo_action(action, &before);
        let canary = json!({"status": {"canaryStatus": after["status"]["canaryStatus"]}});
        send(&self.client, "PATCH", &format!("{}/status", self.path), &canary).await.unwrap();
        self.set(json!({"strategy": {"paused": after["spec"]["strategy"]["paused"]}})).await;
    }
}

fn play(collection: &str, story: impl AsyncFnOnce(&Watched)) {
    let page = Page::read();
    in_virtual_time(async {
        let harness = Harness::start(1).await;
        let settings = controller::ControllerSettings::default();
        let operator = harness.operator(harness.router(), "operator", settings);
        harness.admit_by(operator.admission.clone()).await;
        story(&Watched { page, client: harness.client(), path: format!("{collection}/web") }).await;
    });
}

fn template(image: &str) -> Value {
    json!({"template": {"spec": {"containers": [{"name": "main", "image": image}]}}})
}

#[test]
#[ignore = "needs lua5.1"]
fn the_checks_and_actions_of_a_rollout_follow_its_release() {
    let (rollouts, deployments) = (RELEASED.path("default"), DEPLOYMENTS.path("default"));
    play(&rollouts, async |web| {
        let release = async |image: &str| {
            let patch = json!({"spec": template(image)});
            send(&web.client, "PATCH", &format!("{deployments}/web"), &patch).await.unwrap();
        };
        let steps = json!([{"replicas": 1}, {"replicas": 2}, {"replicas": "100%"}]);
        let rollout = json!({
            "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": {"name": "web"},
            "spec": {"workloadRef": DEPLOYMENTS.named("web"), "strategy": {"canary": {"steps": steps}}},
        });
        let new = send(&web.client, "POST", &rollouts, &rollout).await.unwrap();
        assert_eq!(web.page.argo_health(&new), "Progressing");
        web.after(10, "Missing", "InProgress").await;
        send(&web.client, "POST", &deployments, &DEPLOYMENTS.manifest("web", 3)).await.unwrap();
        web.after(60, "Healthy", "Current").await;
        web.reads(&web.set(json!({"changeID": "2"})).await, ("Progressing", "InProgress"));

        release("app:v2").await;
        web.after(1, "Progressing", "InProgress").await;
        web.run("pause", &["pause"]).await;
        web.after(900, "Suspended", "Current").await;
        web.run("resume", &["resume"]).await;
        web.after(60, "Suspended", "Current").await;
        web.run("approve", &["approve", "pause"]).await;
        web.after(60, "Suspended", "Current").await;
        assert_eq!(web.get().await["status"]["currentStepIndex"], 2);
        web.run("approve", &["approve", "pause"]).await;
        web.after(60, "Healthy", "Current").await;

        release("app:broken").await;
        web.after(60, "Progressing", "InProgress").await;
        web.after(900, "Degraded", "Failed").await;
        release("app:v2").await;
        web.after(60, "Healthy", "Current").await;
        assert_eq!(web.page.argo_offers(&web.get().await), ["pause"]);

        let crashing = json!({"annotations": {"simcluster.sluice.dev/crash-after": "4s"}});
        let patch = json!({"spec": {"template": {"metadata": crashing}}});
        send(&web.client, "PATCH", &format!("{deployments}/web"), &patch).await.unwrap();
        web.after(120, "Degraded", "Failed").await;
        web.set(json!({"onFailure": "RollBack"})).await;
        web.after(900, "Degraded", "Failed").await;
        assert_eq!(web.get().await["status"]["phase"], "Healthy");
        web.set(json!({"disabled": true})).await;
        web.after(10, "Healthy", "Current").await;
    });
}

#[test]
#[ignore = "needs lua5.1"]
fn the_checks_of_a_statefulset_rollout_follow_its_phases() {
    let rollouts = ROLLOUTS.path("default");
    play(&rollouts, async |web| {
        let release = async |image: &str| {
            let edited = web.set(json!({"statefulset": {"spec": template(image)}})).await;
            web.reads(&edited, ("Progressing", "InProgress"));
        };
        let rollout = json!({
            "apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
            "metadata": {"name": "web"},
            "spec": {"percent": 50, "statefulset": SETS.manifest("web", 4)},
        });
        let new = send(&web.client, "POST", &rollouts, &rollout).await.unwrap();
        assert_eq!(web.page.argo_health(&new), "Progressing");
        web.after(120, "Healthy", "Current").await;
        release("app:v2").await;
        web.after(1, "Progressing", "InProgress").await;
        web.after(120, "Healthy", "Current").await;
        web.set(json!({"percent": 100, "pauseRequested": true})).await;
        web.after(10, "Suspended", "Current").await;
        release("app:broken").await;
        web.set(json!({"pauseRequested": false})).await;
        web.after(60, "Progressing", "InProgress").await;
        web.after(900, "Degraded", "Failed").await;
        release("app:v1").await;
        web.after(120, "Healthy", "Current").await;
    });
}

#[test]
#[ignore = "needs lua5.1"]
fn a_rejected_revision_reads_as_failed_until_its_fix() {
    for shape in [Shape::steps(DEPLOYMENTS), Shape::percent("Report")] {
        play(&shape.resource.path("default"), async |web| {
            let (client, namespace) = (web.client.clone(), "default".to_owned());
            let look = Duration::from_secs(2);
            let env = Env { client, namespace, look, services: Default::default(), patience: 1 };
            tokio::time::sleep(look).await;
            let mut app = App::install(&env, "web", Tool::HelmRetrying, shape).await.unwrap();
            app.commit(BROKEN).await.unwrap();
            app.is_rejected().await.unwrap();
            app.is_held().await.unwrap();
            web.after(1, "Degraded", "Failed").await;
            app.is_fixed().await.unwrap();
            web.after(1, "Healthy", "Current").await;
        });
    }
}
