//! Observing and writing Services and routes, in the embedded cluster.

mod entries;
mod istio;
mod kinds;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::middleware::{Next, from_fn};
use axum::response::IntoResponse;
use cluster::act::rollout::act;
use cluster::observe::rollout::{Observed, observe};
use cluster::{ApiClient, Caches, Clock, Proceed};
use engine::front::rollout::{Action, RolloutSettings};
use engine::reason::Reason;
use engine::traffic::{CanaryPods, Network, Routing, Split, TrafficStatus};
use http::{Request, StatusCode};
use kube::Client;
use objects::{Front, Key, Subject};
use serde_json::{Value, json};
use simcluster::cluster::{Options, SimCluster};

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const ROLLOUTS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";
const SERVICE: &str = "/api/v1/namespaces/default/services/web";
const CANARY: &str = "/api/v1/namespaces/default/services/web-canary";
const ROUTE: &str = "/apis/gateway.networking.k8s.io/v1/namespaces/default/httproutes/web";

struct Stage {
    user: Client,
    operator: ApiClient,
    caches: Arc<Caches>,
    woken: Arc<Mutex<Vec<Subject>>>,
    /// The operator's requests for Services and routes.
    asked: Arc<Mutex<Vec<String>>>,
    forbidden: Arc<AtomicBool>,
    /// Whether requests for BackendTLSPolicies get no answer.
    silent: Arc<AtomicBool>,
}

impl Stage {
    /// Three Pods of a workload, and its Service.
    async fn start(version: &str, kind: &str) -> Self {
        let clock = Clock::starting_at("2026-01-01T00:00:00Z".parse().unwrap());
        let time = clock.clone();
        let options = Options::new(1, Arc::new(move || time.now()));
        let sim = SimCluster::new(Options { kruise: true, ..options });
        tokio::spawn(sim.drive());
        let (asked, forbidden) =
            (Arc::<Mutex<Vec<String>>>::default(), Arc::<AtomicBool>::default());
        let silent = Arc::<AtomicBool>::default();
        let (log, refuses, hangs) = (asked.clone(), forbidden.clone(), silent.clone());
        let guard = move |request: axum::extract::Request, next: Next| {
            let path = request.uri().path().to_owned();
            let hangs = path.ends_with("/backendtlspolicies") && hangs.load(Ordering::Relaxed);
            let is_network = ["/services", "/ingresses", "/httproutes", "/mesh.example/"]
                .iter()
                .any(|it| path.contains(it));
            let is_locked = path.ends_with("/services/locked");
            log.lock().unwrap().extend(is_network.then_some(path));
            let is_refused = is_locked || (is_network && refuses.load(Ordering::Relaxed));
            async move {
                let status = json!({"kind": "Status", "status": "Failure", "code": 403});
                match is_refused {
                    _ if hangs => std::future::pending().await,
                    true => (StatusCode::FORBIDDEN, status.to_string()).into_response(),
                    false => next.run(request).await,
                }
            }
        };
        let client = Client::new(sim.router().layer(from_fn(guard)), "default");
        let woken = Arc::<Mutex<Vec<Subject>>>::default();
        let wakes = woken.clone();
        let caches = Caches::new(Box::new(move |it, _| wakes.lock().unwrap().push(it.clone())));
        let user = Client::new(sim.router(), "default");
        let stage = Self {
            user,
            operator: ApiClient { client, clock },
            caches,
            woken,
            asked,
            forbidden,
            silent,
        };
        for crd in resources::crds() {
            let mut crd = json!(crd);
            crd["spec"]["conversion"] = json!({"strategy": "None"});
            stage.send("POST", DEFINITIONS, &crd).await;
        }
        let mut workload = json!({
            "apiVersion": version, "kind": kind, "metadata": {"name": "web"},
            "spec": {
                "replicas": 3, "selector": {"matchLabels": {"app": "web"}},
                "template": {
                    "metadata": {"labels": {"app": "web"}},
                    "spec": {"containers": [{"name": "c", "image": "web:v1"}]},
                },
            },
        });
        if kind == "DaemonSet" {
            workload["spec"].as_object_mut().unwrap().remove("replicas");
        }
        if kind == "StatefulSet" {
            workload["spec"]["serviceName"] = json!("pods");
        }
        let path = format!("/apis/{version}/namespaces/default/{}s", kind.to_lowercase());
        stage.send("POST", &path, &workload).await;
        stage.send("APPLY", SERVICE, &service("web")).await;
        for (_, watch) in stage.caches.watches(&stage.operator.client, None, 1) {
            tokio::spawn(watch);
        }
        tokio::spawn(stage.caches.watch_networks(&stage.operator.client, None, 1));
        pass(60).await;
        stage
    }

    /// The same with a route and a Rollout.
    async fn routed(version: &str, kind: &str) -> Self {
        let stage = Self::start(version, kind).await;
        stage.add_route().await;
        stage.add_rollout("web", version, kind).await;
        stage
    }

    async fn add_route(&self) {
        self.send("POST", DEFINITIONS, &json!(simcluster::gateway::http_route_definition())).await;
        self.send("APPLY", ROUTE, &route()).await;
    }

    async fn add_rollout(&self, name: &str, version: &str, kind: &str) {
        let routings = json!([{"service": "web", "gateway": {"httpRouteName": "web"}}]);
        let matches =
            json!([{"headers": [{"name": "user", "value": "tester"}]}, {"path": {"value": "/b"}}]);
        let steps = json!([{"replicas": 1, "traffic": "20%", "matches": matches}]);
        let rollout = json!({
            "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": {"name": name},
            "spec": {
                "workloadRef": {"apiVersion": version, "kind": kind, "name": name},
                "strategy": {"canary": {"steps": steps, "trafficRoutings": routings}},
            },
        });
        self.send("POST", ROLLOUTS, &rollout).await;
    }

    /// A user's request, and a second for the watches.
    async fn send(&self, method: &str, path: &str, body: &Value) -> Value {
        let (method, query, content) = match method {
            "APPLY" => ("PATCH", "?fieldManager=helm", "application/apply-patch+yaml"),
            "PATCH" => (method, "", "application/merge-patch+json"),
            _ => (method, "", "application/json"),
        };
        let request = Request::builder().method(method).uri(format!("{path}{query}"));
        let request = request.header("content-type", content).body(body.to_string().into_bytes());
        let answer = self.user.request(request.unwrap()).await;
        pass(1).await;
        answer.unwrap_or_else(|error| panic!("{method} {path}: {error}"))
    }

    async fn get(&self, path: &str) -> Option<Value> {
        self.user.request(Request::get(path).body(Vec::new()).unwrap()).await.ok()
    }

    fn look(&self, name: &str) -> Observed {
        observe(&self.caches, &Key::new("default", name), &RolloutSettings::default()).unwrap()
    }

    fn network(&self) -> Network {
        self.look("web").world.network.unwrap()
    }

    fn was_woken(&self) -> bool {
        let web = Subject::new(Front::Rollout, Key::new("default", "web"));
        std::mem::take(&mut *self.woken.lock().unwrap()).contains(&web)
    }

    /// Records a routing and carries it out, as a reconcile does.
    async fn route(&self, routing: &Routing) {
        let entries = self.look("web").world.rollout.traffic.unwrap().entries;
        let status = TrafficStatus {
            entries: entries.clone(),
            routing: routing.clone(),
            ..Default::default()
        };
        let traffic = resources::rollout::traffic::TrafficStatus::from(&status);
        for traffic in [Value::Null, json!(traffic)] {
            let status = json!({"currentStepIndex": 1, "currentStepState": "StepPaused", "traffic": traffic});
            let status = json!({"status": status});
            self.send("PATCH", &format!("{ROLLOUTS}/web/status"), &status).await;
        }
        assert!(!self.network().in_sync);
        let action = Action::Route(entries, routing.clone());
        let mut report = act(&self.operator, &self.look("web"), &action, &|| Proceed::Yes).await;
        assert!(report.failed.is_none() && !report.unseen.is_empty(), "{report:?}");
        pass(1).await;
        self.caches.prune_pending(&mut report.unseen);
        assert!(report.unseen.is_empty());
        let network = self.network();
        assert_eq!((network.in_sync, &network.found), (true, routing));
    }

    fn step(&self) -> Routing {
        let pin = Some(self.look("web").world.workload.unwrap().pod_template_hash);
        let split = Some(Split { weight: Some(20), rules_of: Some(1) });
        Routing { pin, canary: Some(CanaryPods::Revision("new".to_owned())), split }
    }
}

fn service(app: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
        "spec": {"selector": {"app": app}, "ports": [{"port": 80}]},
    })
}

fn route() -> Value {
    json!({
        "apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": {"name": "web"},
        "spec": {"rules": [{"backendRefs": [{"name": "web", "port": 80}]}]},
    })
}

async fn pass(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

#[tokio::test(start_paused = true)]
async fn pods_are_counted_under_the_revision_that_the_status_names() {
    for (version, kind) in [
        ("apps/v1", "Deployment"),
        ("apps/v1", "StatefulSet"),
        ("apps/v1", "DaemonSet"),
        ("apps.kruise.io/v1alpha1", "CloneSet"),
        ("apps.kruise.io/v1beta1", "StatefulSet"),
        ("apps.kruise.io/v1alpha1", "DaemonSet"),
    ] {
        let stage = Stage::routed(version, kind).await;
        let (network, workload) = (stage.network(), stage.look("web").world.workload.unwrap());
        assert_eq!((network.in_sync, network.problem), (true, None), "{version} {kind}");
        assert_eq!(
            network.stable_pods,
            [(workload.pod_template_hash, 3)].into(),
            "{version} {kind}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn an_apply_in_mid_release_needs_no_force_and_nothing_is_left_afterwards() {
    let stage = Stage::routed("apps/v1", "Deployment").await;
    let both = async || {
        [stage.get(SERVICE).await, stage.get(ROUTE).await].map(|it| {
            let mut object = it.unwrap();
            let owners = object["metadata"]["managedFields"].as_array_mut().unwrap();
            owners.iter_mut().for_each(|owner| owner["time"] = Value::Null);
            for field in ["resourceVersion", "generation"] {
                object["metadata"][field] = Value::Null;
            }
            object
        })
    };
    let before = both().await;
    stage.route(&stage.step()).await;
    for (path, manifest) in [(SERVICE, service("web")), (ROUTE, route())] {
        stage.was_woken();
        stage.send("APPLY", path, &manifest).await;
        assert!(stage.was_woken() && !stage.network().in_sync, "{path}");
        stage.route(&stage.step()).await;
    }
    stage.route(&Routing::default()).await;
    assert_eq!(both().await, before);
    assert_eq!(stage.get(CANARY).await, None);
}

#[tokio::test(start_paused = true)]
async fn the_pods_of_another_workload_behind_the_service_do_not_count() {
    let stage = Stage::routed("apps/v1", "Deployment").await;
    stage.route(&stage.step()).await;
    let deployments = "/apis/apps/v1/namespaces/default/deployments";
    let mut second = stage.get(&format!("{deployments}/web")).await.unwrap();
    second["metadata"] = json!({"name": "second"});
    second["spec"]["template"]["spec"]["containers"][0]["image"] = json!("web:v2");
    stage.send("POST", deployments, &second).await;
    pass(60).await;
    assert_eq!(Vec::from_iter(stage.network().stable_pods.into_values()), [3]);
}

#[tokio::test(start_paused = true)]
async fn the_canary_service_outlasts_a_foreground_deletion_of_the_rollout() {
    let stage = Stage::routed("apps/v1", "Deployment").await;
    stage.route(&stage.step()).await;
    let rollout = format!("{ROLLOUTS}/web");
    stage
        .send(
            "PATCH",
            &rollout,
            &json!({"metadata": {"finalizers": ["rollouts.kruise.io/rollout"]}}),
        )
        .await;
    stage.send("DELETE", &rollout, &json!({"propagationPolicy": "Foreground"})).await;
    pass(5).await;
    assert!(stage.get(CANARY).await.unwrap()["metadata"]["deletionTimestamp"].is_null());
    assert!(stage.network().in_sync);
    stage.route(&Routing::default()).await;
    assert_eq!(stage.get(CANARY).await, None);
}

#[tokio::test(start_paused = true)]
async fn each_obstacle_is_named_until_it_is_gone() {
    let stage = Stage::start("apps/v1", "Deployment").await;
    assert_eq!(*stage.asked.lock().unwrap(), [""; 0], "no Rollout routes");
    let says = |reason, text: &str| {
        let Network { in_sync, problem, .. } = stage.network();
        let problem = problem.unwrap();
        assert!(
            in_sync && problem.reason == reason && problem.message.contains(text),
            "{problem:?}"
        );
        assert!(stage.was_woken());
    };
    stage.forbidden.store(true, Ordering::Relaxed);
    stage.add_rollout("web", "apps/v1", "Deployment").await;
    says(Reason::TrafficForbidden, "trafficRouting.enabled");
    stage.forbidden.store(false, Ordering::Relaxed);
    pass(30).await;
    says(Reason::TrafficTargetNotFound, "its CRD is missing or too old");
    stage.add_route().await;
    stage.send("APPLY", SERVICE, &service("other")).await;
    says(Reason::CannotRoute, "Service web selects no Pod of Deployment web");
    stage.send("APPLY", SERVICE, &service("web")).await;
    assert_eq!(stage.network().problem, None);
    assert!(!stage.asked.lock().unwrap().iter().any(|path| path.contains("ingresses")));
}

#[tokio::test(start_paused = true)]
async fn a_second_rollout_leaves_the_pin_of_the_first_alone() {
    let stage = Stage::routed("apps/v1", "Deployment").await;
    stage.route(&stage.step()).await;
    stage.add_rollout("api", "apps/v1", "Deployment").await;
    let Network { in_sync, found, problem, .. } = stage.look("api").world.network.unwrap();
    assert_eq!((in_sync, found), (true, Routing::default()));
    assert!(problem.unwrap().message.contains("is in a release of Rollout web"));
    assert_eq!(stage.network().problem, None);
}

#[tokio::test(start_paused = true)]
async fn a_look_up_without_an_answer_hides_no_pod_and_is_soon_given_up() {
    let stage = Stage::start("apps/v1", "Deployment").await;
    stage.silent.store(true, Ordering::Relaxed);
    stage.add_route().await;
    stage.add_rollout("web", "apps/v1", "Deployment").await;
    let Network { looking_up, stable_pods, warnings, .. } = stage.network();
    assert_eq!((looking_up, stable_pods.len(), warnings.len()), (true, 1, 0));
    stage.was_woken();
    pass(10).await;
    let Network { looking_up, refusal, warnings, .. } = stage.network();
    assert_eq!((stage.was_woken(), looking_up, refusal), (true, false, None));
    assert!(warnings[0].message.contains("fails to read BackendTLSPolicies"));
    stage.silent.store(false, Ordering::Relaxed);
    pass(60).await;
    assert_eq!(stage.network().warnings, [], "a missing kind is no finding");
}

#[tokio::test(start_paused = true)]
async fn another_workload_and_a_loose_budget_wake_a_rollout_at_rest() {
    let stage = Stage::routed("apps/v1", "Deployment").await;
    let deployments = "/apis/apps/v1/namespaces/default/deployments";
    let mut second = stage.get(&format!("{deployments}/web")).await.unwrap();
    second["metadata"] = json!({"name": "second"});
    let budget = json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "web"},
        "spec": {"maxUnavailable": 2, "selector": {}},
    });
    for (path, object, reason) in [
        (deployments, second, Reason::SharedService),
        ("/apis/policy/v1/namespaces/default/poddisruptionbudgets", budget, Reason::SharedBudget),
    ] {
        stage.was_woken();
        stage.send("POST", path, &object).await;
        pass(60).await;
        assert!(stage.was_woken());
        assert_eq!(stage.network().warnings.pop().unwrap().reason, reason);
    }
}
