//! An embedded cluster on the wall clock, whose link to the release service can be disturbed.

use std::sync::{Arc, Mutex};

use axum::extract::Request;
use axum::middleware::{Next, from_fn, map_response};
use axum::response::{IntoResponse, Response};
use cluster::Clock;
use fakeservices::Services;
use http::StatusCode;
use jiff::SignedDuration;
use kube::Client;
use serde_json::{Value, json};
use simulation::{Harness, send};
use tokio::sync::{Barrier, RwLock, RwLockWriteGuard};

/// What happens to a request of the release service.
pub(crate) enum Interference {
    Refuse(StatusCode),
    /// Sends it as this user, so that the cluster's RBAC applies.
    Impersonate(&'static str),
    LoseRequest,
    LoseResponse,
    /// Replaces one text in the body by another, as a mutating webhook would.
    Mutate(&'static str, &'static str),
    /// Meets the test at the barrier twice before it goes on.
    Delay(Arc<Barrier>),
    /// Hands the request to the test, to be delivered later.
    Divert(tokio::sync::oneshot::Sender<Request>),
}

/// Whether a request may change the cluster.
pub(crate) fn is_write(request: &Request) -> bool {
    request.method() != http::Method::GET
        && !is_review(request)
        && !request.uri().query().is_some_and(|it| it.contains("dryRun=All"))
}

/// Whether a request asks for its sender's permissions.
pub(crate) fn is_review(request: &Request) -> bool {
    request.uri().path().ends_with("/selfsubjectaccessreviews")
}

type Rule = Box<dyn FnMut(&Request) -> Option<Interference> + Send>;

pub(crate) struct TestCluster {
    /// An admin's client, never disturbed.
    pub client: Client,
    pub harness: Harness,
    /// Its operator uses only their Prometheus.
    pub services: Services,
    rule: Arc<Mutex<Rule>>,
    operator_gate: Arc<RwLock<()>>,
}

impl TestCluster {
    pub(crate) async fn start() -> Self {
        Self::with_gates(controller::Gates::default()).await
    }

    pub(crate) async fn with_gates(gates: controller::Gates) -> Self {
        Self::operated(Self::without_operator().await, gates).await
    }

    pub(crate) async fn with_kruise() -> Self {
        Self::operated(Self::bare(1, true).await, controller::Gates::default()).await
    }

    /// With the objects that another cluster had, one a line.
    pub(crate) async fn restored(objects: &str) -> Self {
        // The usual seed would hand out their UIDs again.
        let cluster = Self::bare(2, false).await;
        let objects = objects.lines().map(|line| serde_json::from_str(line).unwrap());
        cluster.harness.cluster.server().restore(objects.collect()).unwrap();
        Self::operated(cluster, controller::Gates::default()).await
    }

    async fn operated(cluster: Self, gates: controller::Gates) -> Self {
        let mut settings = controller::ControllerSettings { gates, ..Default::default() };
        settings.engine.interval = SignedDuration::from_millis(100);
        settings.rollout.initial_wait = SignedDuration::ZERO;
        let gate = Arc::clone(&cluster.operator_gate);
        let layer = from_fn(move |request: Request, next: Next| {
            let gate = Arc::clone(&gate);
            async move {
                if is_write(&request) && request.uri().path().contains("/deployments/") {
                    drop(gate.read().await);
                }
                next.run(request).await
            }
        });
        let checks = simulation::services::integrations(&cluster.services).checks;
        let integrations = controller::Integrations { checks, ..Default::default() };
        let router = cluster.harness.router().layer(layer);
        let operator =
            cluster.harness.operator_integrated(router, "operator", settings, integrations);
        cluster.harness.admit_by(operator.admission.clone()).await;
        cluster
    }

    pub(crate) async fn without_operator() -> Self {
        Self::bare(1, false).await
    }

    async fn bare(seed: u64, kruise: bool) -> Self {
        let mut harness = Harness::with(seed, |options| {
            options.kruise = kruise;
            options.clock = Arc::new(|| Clock::system().now());
            options.start_up = SignedDuration::from_millis(50);
        })
        .await;
        harness.clock = Clock::system();
        Self {
            client: harness.client(),
            harness,
            services: Services::default(),
            rule: Arc::new(Mutex::new(Box::new(|_| None))),
            operator_gate: Arc::default(),
        }
    }

    /// Keeps the operator's writes to Deployments waiting until the guard is dropped.
    pub(crate) async fn delay_operator(&self) -> RwLockWriteGuard<'_, ()> {
        self.operator_gate.write().await
    }

    pub(crate) fn interfere(
        &self,
        rule: impl FnMut(&Request) -> Option<Interference> + Send + 'static,
    ) {
        *self.rule.lock().unwrap() = Box::new(rule);
    }

    pub(crate) fn set_reachable(&self, reachable: bool) {
        self.interfere(move |_| {
            (!reachable).then_some(Interference::Refuse(StatusCode::BAD_GATEWAY))
        });
    }

    pub(crate) fn service_client(&self) -> Client {
        let rule = Arc::clone(&self.rule);
        let layer = from_fn(move |request: Request, next: Next| {
            let interference = rule.lock().unwrap()(&request);
            async move {
                match interference {
                    None => return next.run(request).await,
                    Some(Interference::Refuse(code)) => {
                        let status = json!({"status": "Failure", "code": code.as_u16(), "message": "refused"});
                        return (code, axum::Json(status)).into_response();
                    }
                    Some(Interference::Impersonate(user)) => {
                        let (mut head, body) = request.into_parts();
                        head.headers.insert("impersonate-user", user.parse().unwrap());
                        return next.run(Request::from_parts(head, body)).await;
                    }
                    Some(Interference::Mutate(from, to)) => {
                        let (head, body) = request.into_parts();
                        let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();
                        let body = str::from_utf8(&body).unwrap().replace(from, to);
                        return next.run(Request::from_parts(head, body.into())).await;
                    }
                    Some(Interference::Delay(barrier)) => {
                        barrier.wait().await;
                        barrier.wait().await;
                        return next.run(request).await;
                    }
                    Some(Interference::LoseResponse) => drop(tokio::spawn(next.run(request))),
                    Some(Interference::LoseRequest) => {}
                    Some(Interference::Divert(test)) => drop(test.send(request)),
                }
                std::future::pending().await
            }
        });
        // As an HTTP server would.
        let date = map_response(async |response: Response| {
            let now = Clock::system().now().strftime("%a, %d %b %Y %T GMT").to_string();
            ([(http::header::DATE, now)], response)
        });
        Client::new(self.harness.router().layer(layer).layer(date), "default")
    }

    /// Sends a request for a path such as `pods` or `deployments/web-dev`.
    pub(crate) async fn send(&self, method: &str, path: &str, body: Value) -> Value {
        let group = match path.split('/').next().unwrap() {
            "statefulsetrollouts" => "apis/bedrock.operator.slack.com/v1",
            "rollouts" => "apis/rollouts.kruise.io/v1beta1",
            "poddisruptionbudgets" => "apis/policy/v1",
            "rolloutchecks" => "apis/sluice.dev/v1alpha1",
            "ingresses" => "apis/networking.k8s.io/v1",
            "pods" | "services" => "api/v1",
            _ => "apis/apps/v1",
        };
        send(&self.client, method, &format!("/{group}/namespaces/default/{path}"), &body)
            .await
            .unwrap()
    }

    pub(crate) async fn get(&self, path: &str) -> Value {
        self.send("GET", path, Value::Null).await
    }

    /// How many Pods have this image tag and are not terminating.
    pub(crate) async fn pods_at(&self, version: &str) -> usize {
        let pods = self.get("pods").await;
        let staying = pods["items"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|pod| pod["metadata"]["deletionTimestamp"].is_null());
        staying
            .filter(|pod| {
                resources::version::pod_version(pod).image.ends_with(&format!(":{version}"))
            })
            .count()
    }
}
