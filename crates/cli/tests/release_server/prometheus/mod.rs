//! Checks against a real Prometheus: here a StatefulsetRollout through an outage, and Rollouts in [`stories`].

mod exporter;
mod stories;
mod world;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::get;
use http::StatusCode;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use support::tokio_clock;
use tokio::net::TcpListener;

use super::stack::{PATIENCE, Running, Stack};

const ROLLOUTS: &str = "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts";
const CHECKS: &str = "/apis/sluice.dev/v1alpha1/namespaces/default/rolloutchecks";
const PODS: &str = "/api/v1/namespaces/default/pods";
const REPLICAS: u32 = 4;
/// It gets ready, but answers a fifth of its requests with an error.
const FAULTY: &str = "app:v3";

#[derive(Clone)]
struct Cluster {
    client: kube::Client,
    /// How often each Pod was scraped, by UID.
    scrapes: Arc<Mutex<BTreeMap<String, u32>>>,
}

impl Cluster {
    async fn start(stack: &mut Stack) -> Self {
        stack.start_cluster().await;
        let kubeconfig =
            kube::config::Kubeconfig::read_from(stack.path("sluice.kubeconfig")).unwrap();
        Self { client: kubeconfig.try_into().unwrap(), scrapes: Arc::default() }
    }

    async fn send(&self, method: &str, path: &str, body: &Value) -> kube::Result<Value> {
        let content =
            if method == "PATCH" { "application/merge-patch+json" } else { "application/json" };
        let body = if body.is_null() { Vec::new() } else { body.to_string().into() };
        let request =
            http::Request::builder().method(method).uri(path).header("content-type", content);
        self.client.request(request.body(body).unwrap()).await
    }

    async fn roll(&self, image: &str, percent: u8) {
        let template = json!({"spec": {"containers": [{"name": "main", "image": image}]}});
        let spec = json!({"percent": percent, "statefulset": {"spec": {"template": template}}});
        self.send("PATCH", &format!("{ROLLOUTS}/web"), &json!({"spec": spec})).await.unwrap();
    }

    /// The first status of the current generation that is as `wanted`.
    async fn until(&self, what: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        let mut status = Value::Null;
        let held = tokio_clock::within(PATIENCE, PATIENCE / 1000, async || {
            let mut rollout =
                self.send("GET", &format!("{ROLLOUTS}/web"), &Value::Null).await.unwrap();
            status = rollout["status"].take();
            status["observedGeneration"] == rollout["metadata"]["generation"] && wanted(&status)
        });
        assert!(held.await, "never {what}: {status:#}");
        status
    }

    async fn until_done(&self) -> Value {
        self.until("done", |status| status["phase"] == "RolloutDone").await
    }
}

/// As with most client libraries, the series of errors only appears with the first one.
async fn metrics(
    State(cluster): State<Cluster>,
    Path(pod): Path<String>,
) -> Result<String, StatusCode> {
    let pod = cluster.send("GET", &format!("{PODS}/{pod}"), &Value::Null).await;
    let pod = pod.map_err(|_| StatusCode::SERVICE_UNAVAILABLE)?;
    let mut scrapes = cluster.scrapes.lock().unwrap();
    let scrapes = scrapes.entry(pod["metadata"]["uid"].to_string()).or_default();
    *scrapes += 1;
    let mut text = format!("requests_total{{code=\"200\"}} {}\n", 80 * *scrapes);
    if pod["spec"]["containers"][0]["image"] == FAULTY {
        text += &format!("requests_total{{code=\"500\"}} {}\n", 20 * *scrapes);
    }
    Ok(text)
}

/// Serves the Pods' metrics, and writes the settings of a Prometheus that scrapes them.
async fn serve_pods(stack: &Stack, cluster: &Cluster) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let router = Router::new().route("/{pod}", get(metrics)).with_state(cluster.clone());
    tokio::spawn(axum::serve(listener, router).into_future());
    let target = |ordinal| {
        let pod = format!("web-{ordinal}");
        let labels =
            json!({"namespace": "default", "__metrics_path__": format!("/{pod}"), "pod": pod});
        json!({"targets": [address], "labels": labels})
    };
    let targets = Vec::from_iter((0..REPLICAS).map(target));
    let job = json!({"job_name": "pods", "scrape_interval": "1s", "static_configs": targets});
    stack.write("prometheus.yaml", &json!({"scrape_configs": [job]}).to_string());
}

async fn free_address() -> String {
    TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap().to_string()
}

fn prometheus(stack: &Stack, address: &str) -> Running {
    let mut command = stack.program("prometheus");
    command.args([
        "--config.file=prometheus.yaml",
        "--storage.tsdb.path=data",
        "--log.level=error",
    ]);
    command.args(["--web.listen-address", address]);
    Running::start(command)
}

fn check() -> Value {
    json!({
        "apiVersion": "sluice.dev/v1alpha1", "kind": "RolloutCheck", "metadata": {"name": "web"},
        "spec": {"durationSeconds": 10, "warmUpSeconds": 0, "checks": [{
            "name": "errors",
            "query": r#"sum by (pod) (rate(requests_total{$pods,code=~"5.."}[5s]))"#,
            "dividedBy": "sum by (pod) (rate(requests_total{$pods}[5s]))",
            "tolerance": 0.005,
        }]},
    })
}

fn rollout() -> Value {
    json!({
        "apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
        "metadata": {"name": "web", "annotations": {"sluice.dev/check": "web"}},
        "spec": {"percent": 100, "onFailure": "RollBack", "statefulset": {"metadata": {"name": "web"}, "spec": {
            "replicas": REPLICAS,
            "serviceName": "web",
            "podManagementPolicy": "Parallel",
            "selector": {"matchLabels": {"app": "web"}},
            "template": {
                "metadata": {"labels": {"app": "web"}},
                "spec": {"containers": [{"name": "main", "image": "app:v1"}]},
            },
        }}},
    })
}

fn time(value: &Value) -> Option<Timestamp> {
    value.as_str()?.parse().ok()
}

#[tokio::test]
async fn lint_reads_the_steps_of_a_statefulset_rollout_as_percents() {
    let (stack, mut check) = (Stack::new(), check());
    check["spec"]["checks"][0]["steps"] = json!([25, 101]);
    stack.write("web.yaml", &[rollout(), check].map(|it| resources::to_yaml(&it)).join("---\n"));
    stack.check("lint -f web.yaml", 0, "has 101, which is no percent").await;
    stack.check("lint -f web.yaml", 0, "has none for percent 100 of").await;
}

#[tokio::test]
#[ignore = "needs prometheus"]
async fn a_good_version_passes_an_outage_holds_it_and_one_with_errors_is_rolled_back() {
    let mut stack = Stack::new();
    let cluster = Cluster::start(&mut stack).await;
    serve_pods(&stack, &cluster).await;
    let address = free_address().await;
    let first = prometheus(&stack, &address);
    let _operator = Running::start(stack.sluice(&format!(
        "operator --leader-elect=false --metrics-bind-address 0 --health-probe-bind-address 0 \
         --prometheus-url http://{address}"
    )));
    for (path, object) in [(CHECKS, check()), (ROLLOUTS, rollout())] {
        super::eventually(path, async || cluster.send("GET", path, &Value::Null).await.is_ok())
            .await;
        cluster.send("POST", path, &object).await.unwrap();
    }
    cluster.until_done().await;

    stack.write("all.yaml", &rollout().to_string().replace("app:v1", "app:v2"));
    stack.check("plan -f all.yaml", 0, "errors can only be compared with the time before").await;
    cluster.roll("app:v2", 25).await;
    let errors = cluster.until_done().await["check"]["checks"][0].take();
    assert_eq!((&errors["verdict"], errors["updated"].as_f64()), (&json!("Passed"), Some(0.0)));

    cluster.roll("app:v2", 50).await;
    let reached =
        |it: &Value| time(&it["check"]["reachedAt"]).filter(|_| it["check"]["step"] == 50);
    let status = cluster.until("reached", |it| reached(it).is_some()).await;
    first.terminate().await;
    // It could have passed after 14 s.
    let overdue = reached(&status).map(|at| at + SignedDuration::from_secs(17));
    let held =
        |it: &Value| it["phase"] != "RolloutInProgress" || time(&it["check"]["at"]) > overdue;
    let status = cluster.until("overdue", held).await;
    assert_eq!(status["phase"], "RolloutInProgress", "{status:#}");
    assert_eq!(status["check"]["checks"][0]["reason"], "Unreachable", "{status:#}");
    let _second = prometheus(&stack, &address);
    assert_eq!(cluster.until_done().await["check"]["verdict"], "Passed");
    stack.check("plan -f all.yaml", 0, "step 100% is not checked: errors cannot run").await;
    cluster.roll("app:v2", 100).await;
    cluster.until_done().await;

    cluster.roll(FAULTY, 25).await;
    let back = |it: &Value| it["conditions"].to_string().contains("RolledBack");
    let errors = cluster.until("rolled back", back).await["check"]["checks"][0].take();
    assert_eq!(errors["reason"], "WorseThanStable", "{errors:#}");
    assert!(errors["updated"].as_f64().is_some_and(|it| (it - 0.2).abs() < 0.05), "{errors:#}");
    super::eventually("the faulty Pod is gone", async || {
        !cluster.send("GET", PODS, &Value::Null).await.unwrap().to_string().contains(FAULTY)
    })
    .await;
}
