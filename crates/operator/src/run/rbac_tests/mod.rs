//! Runs the operator (without listeners, in virtual time) under the roles of its manifests, to
//! check that they allow exactly the requests that it makes.

mod fixtures;
mod kinds;
mod play;
mod shared;
mod traffic;

use self::fixtures::{budget, collection, rollout, steps, workload};
use super::authorizer::Authorizer;
use super::*;
use crate::manifests::Install;
use clap::Parser;
use jiff::Timestamp;
use kube::Client;
use serde_json::{Value, json};
use simcluster::cluster::{Options, SimCluster};
use std::time::Duration;
use support::tokio_clock;
use tokio::task::JoinHandle;

const HOME: &str = "sluice-system";
const SERVED: &str = "shop";
const SECRET: &str = "/api/v1/namespaces/sluice-system/secrets/sluice-webhook-authority";
const ROLLOUTS: &str = "/apis/bedrock.operator.slack.com/v1/namespaces/shop/statefulsetrollouts";
const ROLLOUT: &str = "/apis/bedrock.operator.slack.com/v1/namespaces/shop/statefulsetrollouts/web";
const STEPS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/shop/rollouts";
const BUDGETS: &str = "/apis/policy/v1/namespaces/shop/poddisruptionbudgets";

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
/// The optional CRDs.
const MAY_BE_MISSING: [&str; 7] = [
    "trafficroutings.rollouts.kruise.io",
    "rolloutchecks.sluice.dev",
    "rollouts.rollouts.kruise.io",
    "batchreleases.rollouts.kruise.io",
    "clonesets.apps.kruise.io",
    "statefulsets.apps.kruise.io",
    "daemonsets.apps.kruise.io",
];

#[derive(Debug, Parser)]
struct Line {
    #[command(flatten)]
    flags: Flags,
}

/// A cluster, and the operator of an installation on it.
struct Stage {
    cluster: SimCluster,
    clock: Clock,
    install: Install,
    authorizer: Authorizer,
    /// A client that the roles don't restrict.
    user: Client,
}

/// One run of the operator.
struct Life {
    stop: CancellationToken,
    ended: JoinHandle<Result<(), Error>>,
}

impl Stage {
    async fn set(home: &str, only: Option<&str>) -> Self {
        let clock = Clock::starting_at("2026-01-01T00:00:00Z".parse::<Timestamp>().unwrap());
        let time = clock.clone();
        let options = Options::new(1, Arc::new(move || time.now()));
        let cluster = SimCluster::new(Options { kruise: true, ..options });
        tokio::spawn(cluster.drive());
        let user = Client::new(cluster.router(), "default");
        let install = Install {
            namespace: home.to_owned(),
            only: only.map(str::to_owned),
            image: "sluice".to_owned(),
            crds: false,
            traffic_routing: false,
            check_jobs: false,
            check_secrets: false,
            istio: false,
            custom_kinds: Vec::new(),
        };
        let authorizer = Authorizer::by(&install.manifests(), cluster.server().clone());
        let stage = Self { cluster, clock, install, authorizer, user };
        // A single-namespace installation creates neither of these.
        let makes = stage.install.only.is_none().then_some(HOME);
        for name in [HOME, SERVED].into_iter().filter(|name| Some(*name) != makes) {
            let namespace = json!({"metadata": {"name": name}});
            stage.send("POST", "/api/v1/namespaces", &namespace).await;
        }
        let installed = Install { crds: true, ..stage.install.clone() };
        for one in installed.manifests() {
            stage.send("POST", &collection(&one), &one).await;
        }
        stage
    }

    /// Starts the operator as its Deployment would.
    fn begin(&self) -> Life {
        let deployment = self.install.manifests().pop().expect("the Deployment is last");
        let container = &deployment["spec"]["template"]["spec"]["containers"][0];
        let arguments = container["args"].as_array().into_iter().flatten();
        // Include the gated features.
        let gates = "--feature-gates=RolloutHistory=true";
        let arguments = arguments.map(|one| one.as_str().unwrap()).chain([gates]);
        let line = Line::try_parse_from(arguments).unwrap();
        let flags = line.flags.settled().unwrap();
        let connection = ApiConnection {
            client: Client::new(
                self.authorizer.before(self.cluster.router()),
                &self.install.namespace,
            ),
            address: "https://192.0.2.1".to_owned(),
            namespace: self.install.namespace.clone(),
        };
        let (clock, stop) = (self.clock.clone(), CancellationToken::new());
        let stopped = stop.clone();
        let ended = tokio::spawn(async move {
            let parts = Parts::new(&flags, connection, clock, controller::Integrations::default());
            let off = flags.webhook_bind_address == process::flags::Address::Off;
            parts
                .serve(
                    &flags,
                    &stopped,
                    (!off).then(|| (CertResolver::default(), flags.webhook_url.clone())),
                )
                .await
        });
        Life { stop, ended }
    }

    async fn send(&self, method: &str, path: &str, body: &Value) -> Value {
        let content = match method {
            "PATCH" if path.contains("/pods/") => "application/strategic-merge-patch+json",
            "PATCH" => "application/merge-patch+json",
            _ => "application/json",
        };
        let bytes = if body.is_null() { Vec::new() } else { body.to_string().into_bytes() };
        let request = http::Request::builder().method(method).uri(path);
        let request = request.header(http::header::CONTENT_TYPE, content).body(bytes).unwrap();
        let answer = self.user.request::<Value>(request).await;
        answer.unwrap_or_else(|error| panic!("{method} {path}: {error}"))
    }

    async fn change(&self, spec: Value) {
        self.send("PATCH", ROLLOUT, &json!({"spec": spec})).await;
    }

    async fn image(&self, image: &str) {
        let template = json!({"spec": {"containers": [{"name": "main", "image": image}]}});
        self.change(json!({"statefulset": {"spec": {"template": template}}})).await;
    }

    /// Waits until the rollout's current generation reaches this phase.
    async fn until(&self, phase: &str) {
        let reached = |it: &Value| {
            it["status"]["observedGeneration"] == it["metadata"]["generation"]
                && it["status"]["phase"] == phase
        };
        self.wait(ROLLOUT, &format!("never {phase}"), reached).await;
    }

    /// Changes a Deployment that has an autoscaler, and returns the path of its Rollout with this strategy.
    async fn begin_in_style(&self, name: &str, strategy: Value) -> String {
        let path = "/apis/apps/v1/namespaces/shop/deployments";
        self.send("POST", path, &workload("apps/v1", "Deployment", name)).await;
        let mut rollout = steps("apps/v1", "Deployment", name);
        rollout["spec"]["strategy"] = strategy;
        let autoscaler = json!({
            "apiVersion": "autoscaling/v2",
            "kind": "HorizontalPodAutoscaler",
            "metadata": {"name": name, "namespace": SERVED},
            "spec": {"scaleTargetRef": rollout["spec"]["workloadRef"], "maxReplicas": 9},
        });
        self.send("POST", &collection(&autoscaler), &autoscaler).await;
        self.send("POST", STEPS, &rollout).await;
        let rollout = format!("{STEPS}/{name}");
        self.until_it(&rollout, |it| it["status"]["phase"] == "Healthy").await;
        let template = json!({"spec": {"containers": [{"name": "main", "image": "app:v2"}]}});
        self.send("PATCH", &format!("{path}/{name}"), &json!({"spec": {"template": template}}))
            .await;
        rollout
    }

    async fn until_it(&self, path: &str, what: impl Fn(&Value) -> bool) {
        self.wait(path, path, what).await;
    }

    async fn wait(&self, path: &str, failure: &str, holds: impl Fn(&Value) -> bool) {
        let second = Duration::from_secs(1);
        // The operator gets to see the last write first.
        tokio::time::sleep(second).await;
        let held = tokio_clock::poll(599 * second, second, async || {
            let object = self.send("GET", path, &Value::Null).await;
            holds(&object).then_some(()).ok_or(object)
        });
        if let Err(last) = held.await {
            let refused = &self.authorizer.seen().refused;
            panic!("{failure}: {:#}; refused: {refused:#?}", last["status"]);
        }
    }

    async fn delete_rollout(&self, rollout: &str) {
        self.send("DELETE", rollout, &json!({})).await;
        for _ in 0..600 {
            tokio::time::sleep(Duration::from_secs(1)).await;
            let list = self.send("GET", STEPS, &Value::Null).await;
            if list["items"] == json!([]) {
                return;
            }
        }
        panic!("{rollout} is never let go");
    }
}

impl Life {
    async fn ends(self) {
        self.stop.cancel();
        self.ended.await.unwrap().unwrap();
    }
}

/// The roles are exactly what the operator asks for.
async fn check(home: &str, only: Option<&str>) {
    let stage = Stage::set(home, only).await;
    stage.play().await;
    let refused = stage.authorizer.seen().refused.clone();
    assert!(refused.is_empty(), "no rule covers these: {refused:#?}");
    let unused = stage.authorizer.unused();
    assert!(unused.is_empty(), "nobody asks for these: {unused:#?}");
}

#[tokio::test(start_paused = true)]
async fn the_roles_for_the_whole_cluster_are_what_the_operator_asks_for() {
    check(HOME, None).await;
}

#[tokio::test(start_paused = true)]
async fn the_roles_for_one_namespace_are_what_the_operator_asks_for() {
    check(HOME, Some(SERVED)).await;
}

#[tokio::test(start_paused = true)]
async fn an_operator_in_the_namespace_it_serves_needs_no_other_role() {
    check(SERVED, Some(SERVED)).await;
}

#[tokio::test(start_paused = true)]
async fn in_one_namespace_a_rollout_by_nodes_waits_until_its_annotation_is_lifted() {
    let stage = Stage::set(HOME, Some(SERVED)).await;
    let life = stage.begin();
    let update_by =
        |label: Value| json!({"metadata": {"annotations": {"sluice.dev/update-by": label}}});
    stage.send("POST", ROLLOUTS, &rollout()).await;
    stage.send("PATCH", ROLLOUT, &update_by(json!("kubernetes.io/hostname"))).await;
    stage.until("RolloutDone").await;
    stage.image("app:v2").await;
    let forbidden = |it: &Value| {
        let mut conditions = it["status"]["conditions"].as_array().into_iter().flatten();
        conditions.any(|it| it["type"] == "Blocked" && it["reason"] == "NodesForbidden")
    };
    stage.until_it(ROLLOUT, forbidden).await;
    stage.send("PATCH", ROLLOUT, &update_by(Value::Null)).await;
    stage.until("RolloutDone").await;
    life.ends().await;
}

#[tokio::test(start_paused = true)]
async fn a_rule_that_is_missing_is_noticed() {
    let mut stage = Stage::set(HOME, None).await;
    stage.authorizer = stage.authorizer.without("poddisruptionbudgets");
    let life = stage.begin();
    tokio::time::sleep(Duration::from_secs(60)).await;
    let refused = stage.authorizer.seen().refused.clone();
    assert!(
        refused.iter().any(|attributes| attributes.contains("poddisruptionbudgets")),
        "{refused:#?}"
    );
    life.ends().await;
}

#[tokio::test(start_paused = true)]
async fn without_the_rule_for_autoscalers_a_blue_green_release_says_so_and_can_end() {
    let mut stage = Stage::set(HOME, None).await;
    stage.authorizer = stage.authorizer.without("horizontalpodautoscalers");
    let life = stage.begin();
    let strategy = json!({"blueGreen": {"steps": [{"replicas": "100%"}]}});
    let rollout = stage.begin_in_style("blue-green", strategy).await;
    let blocked = |it: &Value| {
        let mut conditions = it["status"]["conditions"].as_array().into_iter().flatten();
        conditions.any(|it| {
            it["type"] == "Blocked"
                && it["message"].to_string().contains("horizontalpodautoscalers")
        })
    };
    stage.until_it(&rollout, blocked).await;
    stage.delete_rollout(&rollout).await;
    life.ends().await;
}
