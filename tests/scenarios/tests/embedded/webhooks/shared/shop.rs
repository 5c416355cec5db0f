//! Two workloads whose Rollouts share a TrafficRouting, behind a proxy that lags. No request may ever fail.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use scenarios::env::Kind;
use serde_json::{Value, json};
use tokio::time::sleep;
use verbs::change::{RolloutVerb, apply};

use super::proxy::{Proxy, SCRIPT, object};
use crate::webhooks::abort::remove_webhooks;
use crate::webhooks::stage::{NAMESPACE, Stage, rollouts};
use crate::webhooks::user::User;

pub(super) const LANE: &str =
    "/apis/rollouts.kruise.io/v1alpha1/namespaces/shop/trafficroutings/lane";
pub(super) const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
pub(super) const APPS: [&str; 2] = ["web", "cart"];

/// The proxy may have the routes of any of this many seconds.
const LAG: usize = 3;

pub(super) struct Shop {
    pub(super) stage: Stage,
    proxy: Proxy,
    kind: Kind,
    /// Of the Services and routes.
    collections: BTreeSet<String>,
    /// Those objects in each of the last seconds.
    seen: VecDeque<Vec<Value>>,
    /// The same as the user has them.
    pub(super) original: Vec<Value>,
    /// Set by an operator that dies after its first write.
    crashed: Arc<AtomicBool>,
    pub(super) crashes: u32,
}

/// The Rollout of `cart` has a name that fits no finalizer.
pub(super) fn name(app: &str) -> String {
    if app == "cart" { "cart".repeat(20) } else { app.to_owned() }
}

pub(super) fn rollout(app: &str) -> String {
    rollouts(&format!("/{}", name(app)))
}

pub(super) fn collection(object: &Value) -> String {
    let [version, kind] =
        ["apiVersion", "kind"].map(|it| object[it].as_str().unwrap().to_lowercase());
    let (root, ending) =
        (if version == "v1" { "api" } else { "apis" }, if kind == "ingress" { "es" } else { "s" });
    format!("/{root}/{version}/namespaces/{NAMESPACE}/{kind}{ending}")
}

impl Shop {
    pub(super) async fn open(proxy: Proxy, kind: Kind, strategy: &Value) -> Self {
        let stage = Stage::set().await;
        let post = async |path: &str, object: &Value| {
            drop(stage.send("POST", path, object).await.unwrap());
        };
        let (mut objects, entries) = proxy.routes(APPS);
        let kinds =
            objects.iter().map(|it| ["apiVersion", "kind"].map(|key| it[key].as_str().unwrap()));
        for [version, kind] in BTreeSet::from_iter(kinds.filter(|it| it[1] != "Ingress")) {
            post(DEFINITIONS, &simulation::definition(version, kind, &(kind.to_lowercase() + "s")))
                .await;
        }
        post("/api/v1/namespaces", &json!({"metadata": {"name": "kruise-rollout"}})).await;
        let scripts = json!({
            "metadata": {"name": "kruise-rollout-configuration"},
            "data": {"lua.traffic.routing.Lane.mesh.example": SCRIPT},
        });
        post("/api/v1/namespaces/kruise-rollout/configmaps", &scripts).await;
        sleep(Duration::from_secs(1)).await;
        for app in APPS {
            objects.push(object(
                "v1",
                "Service",
                app,
                &json!({"selector": {"app": app}, "ports": [{"port": 80}]}),
            ));
        }
        let collections = objects.iter().map(collection).collect();
        let testers = json!({"matches": [{"headers": [{"name": "x-tester", "value": "yes"}]}]});
        let lane = json!({"objectRef": entries, "strategy": testers});
        objects.push(object("rollouts.kruise.io/v1alpha1", "TrafficRouting", "lane", &lane));
        for app in APPS {
            let spec = json!({"workloadRef": kind.named(app), "strategy": strategy});
            let mut rollout = object("rollouts.kruise.io/v1beta1", "Rollout", &name(app), &spec);
            if app == "web" {
                let style = strategy.as_object().unwrap().keys().next().unwrap();
                rollout["spec"]["strategy"][style]["trafficRoutingRef"] = json!("lane");
            } else {
                rollout["metadata"]["annotations"] =
                    json!({"rollouts.kruise.io/trafficrouting": "lane"});
            }
            objects.extend([kind.manifest(app, 2), rollout]);
        }
        for object in &objects {
            post(&collection(object), object).await;
        }
        sleep(Duration::from_secs(40)).await;
        let (seen, original, crashed, crashes) = Default::default();
        let mut shop = Self { stage, proxy, kind, collections, seen, original, crashed, crashes };
        shop.original = shop.routes().await;
        shop.is_restored().await;
        shop
    }

    /// Replaces the operator. With `crashes`, this one and all later ones die after one write.
    pub(super) async fn restart(&mut self, crashes: bool) {
        let Stage { harness, operator, .. } = &mut self.stage;
        operator.abort();
        self.crashed = Arc::default();
        let crashed = Arc::clone(&self.crashed);
        let router =
            harness.router().layer(from_fn(move |request: Request, next: Next| {
                // The removal of a canary Deployment repeats its first write, and would never get to the second.
                let is_aside = ["/leases", "/events", "/deployments/"]
                    .iter()
                    .any(|it| request.uri().path().contains(it));
                let is_dead = crashes
                    && request.method() != "GET"
                    && !is_aside
                    && crashed.swap(true, Ordering::Relaxed);
                async move {
                    if is_dead { std::future::pending().await } else { next.run(request).await }
                }
            }));
        *operator = harness.operator(router, "operator", controller::ControllerSettings::default());
        remove_webhooks(harness).await;
        harness.admit_by(operator.admission.clone()).await;
        sleep(Duration::from_millis(10)).await;
    }

    pub(super) fn kill_operator(&self) {
        self.stage.take_the_webhook_away();
        self.stage.operator.abort();
    }

    pub(super) async fn patch(&self, path: &str, patch: Value) {
        self.stage.patch(path, &patch).await.unwrap();
    }

    pub(super) async fn set_image(&self, app: &str, image: &str) {
        let template = json!({"spec": {"containers": [{"name": "main", "image": image}]}});
        self.patch(
            &format!("{}/{app}", self.kind.path(NAMESPACE)),
            json!({"spec": {"template": template}}),
        )
        .await;
    }

    /// Releases an image up to its pause, by when the testers must reach only that.
    pub(super) async fn release(&mut self, app: &str, image: &str) {
        self.set_image(app, image).await;
        self.until(&rollout(app), |it| it["currentStepState"] != "StepPaused").await;
        self.until(&rollout(app), |it| it["currentStepState"] == "StepPaused").await;
        assert_eq!(self.testers(app).await, image, "{:?}", self.proxy);
    }

    /// Runs a command while requests flow.
    pub(super) async fn command(&mut self, app: &str, verb: RolloutVerb) {
        let (session, name) = (
            User::of(&self.stage.harness).session,
            verbs::name::RolloutName { kind: None, name: name(app) },
        );
        let command = tokio::spawn(async move { apply(&session, &name, verb).await });
        while !command.is_finished() {
            self.wait(1).await;
        }
        command.await.unwrap().unwrap();
    }

    pub(super) async fn ends(&mut self, app: &str) {
        self.until(&rollout(app), |it| it["phase"] == "Healthy" && it["sharedRouting"].is_null())
            .await;
    }

    pub(super) async fn is_restored(&mut self) {
        self.until(LANE, |it| it["phase"] == "Healthy").await;
        assert_eq!(self.stage.get(LANE).await["metadata"]["finalizers"][0], Value::Null);
        assert_eq!(self.routes().await, self.original);
    }

    /// Waits for something to hold of an object's status.
    pub(super) async fn until(&mut self, path: &str, holds: impl Fn(&Value) -> bool) {
        for _ in 0..300 {
            if holds(&self.stage.get(path).await["status"]) {
                return;
            }
            self.wait(1).await;
        }
        let lane = self.stage.send("GET", LANE, &Value::Null).await.unwrap_or_default();
        panic!("{:?}: {}\n{}", self.proxy, self.stage.get(path).await["status"], lane["status"]);
    }

    pub(super) async fn wait(&mut self, seconds: u32) {
        for _ in 0..seconds {
            sleep(Duration::from_secs(1)).await;
            if self.crashed.load(Ordering::Relaxed) {
                self.crashes += 1;
                self.restart(true).await;
            }
            let (routes, pods) = (self.routes().await, self.pods().await);
            self.seen.push_front(routes);
            self.seen.truncate(LAG);
            for (routes, app) in self.seen.iter().flat_map(|it| APPS.map(|app| (it, app))) {
                assert!(
                    !self.proxy.send(routes, &pods, app).is_empty(),
                    "no Pod of {app} by {}",
                    json!(routes)
                );
            }
        }
    }

    /// The images that testers reach through the slowest proxy.
    pub(super) async fn testers(&self, app: &str) -> String {
        Vec::from_iter(self.proxy.send(self.seen.back().unwrap(), &self.pods().await, app))
            .join(" ")
    }

    /// The Services and routes, without what the API server adds.
    pub(super) async fn routes(&self) -> Vec<Value> {
        let mut all = Vec::new();
        for path in &self.collections {
            all.extend(self.list(path).await);
        }
        let kept = ["name", "namespace", "labels", "annotations"];
        for object in &mut all {
            object["metadata"]
                .as_object_mut()
                .unwrap()
                .retain(|key, _| kept.contains(&key.as_str()));
        }
        all
    }

    async fn pods(&self) -> Vec<Value> {
        self.list("/api/v1/namespaces/shop/pods").await
    }

    async fn list(&self, path: &str) -> Vec<Value> {
        let mut list = self.stage.get(path).await;
        let mut items = std::mem::take(list["items"].as_array_mut().unwrap());
        for item in &mut items {
            item["kind"] = list["kind"].as_str().unwrap().trim_end_matches("List").into();
        }
        items
    }
}
