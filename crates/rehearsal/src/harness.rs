//! An embedded cluster in virtual time, with the operator on it.

use std::future::Future;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use axum::Router;
use cluster::{Clock, Leadership};
use controller::admission::{Webhook, hooks};
use controller::{ControllerSettings, Integrations, LeaseLost, Wiring};
use futures::FutureExt;
use jiff::Timestamp;
use kube::Client;
use resources::rollout::ValidationOptions;
use serde::Serialize;
use serde_json::{Value, json};
use simcluster::cluster::{Options, SimCluster};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// When every simulation begins.
pub const EPOCH: &str = "2026-01-01T00:00:00Z";

/// The webhooks' configured address; nothing is ever sent there.
pub const WEBHOOK_URL: &str = "https://sluice.invalid";

/// A cluster whose controllers and kubelets run, with our resources installed.
pub struct Harness {
    /// The cluster.
    pub cluster: Arc<SimCluster>,
    /// The virtual clock; goes with tokio's paused time.
    pub clock: Clock,
    /// Seed of the cluster and of everything on it.
    pub seed: u64,
    driver: JoinHandle<()>,
}

impl Harness {
    /// A cluster made from `seed`, driven in the background. Must be called inside a runtime.
    pub async fn starting_at(
        start: Timestamp,
        seed: u64,
        change: impl FnOnce(&mut Options),
    ) -> Self {
        let clock = Clock::starting_at(start);
        let time = clock.clone();
        let mut options = Options::new(seed, Arc::new(move || time.now()));
        change(&mut options);
        let cluster = Arc::new(SimCluster::new(options));
        let driven = Arc::clone(&cluster);
        let driver = tokio::spawn(async move { driven.drive().await });
        let harness = Self { cluster, clock, seed, driver };
        harness.install().await;
        harness
    }

    /// The cluster's own router: no faults.
    pub fn router(&self) -> Router {
        self.cluster.router()
    }

    /// A client of the router without faults.
    pub fn client(&self) -> Client {
        Client::new(self.router(), "default")
    }

    async fn install(&self) {
        // Deriving the schemas takes longer than a short release.
        static CRDS: LazyLock<Vec<Value>> =
            LazyLock::new(|| resources::crds().iter().map(|crd| json!(crd)).collect());
        let client = self.client();
        for crd in &*CRDS {
            send(&client, "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd)
                .await
                .expect("the embedded cluster takes our resources");
        }
        wait_for(Duration::from_secs(60), || async {
            let path = "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts";
            send(&client, "GET", path, &Value::Null).await.is_ok()
        })
        .await
        .expect("our resources are served after a minute");
    }

    /// An operator without an election, whose Lease would be most of the work in a long pause.
    pub fn operator_under(
        &self,
        leadership: watch::Receiver<Leadership>,
        settings: ControllerSettings,
    ) -> Operator {
        let (identity, seed) = (settings.identity.clone(), settings.seed);
        let wiring = self.wiring(settings, Integrations::default());
        let controller = wiring.controller(self.client(), leadership, identity, seed);
        let task = tokio::spawn(controller.run(std::future::pending()));
        Operator { task, admission: wiring.webhook() }
    }

    /// Whether the cluster's controllers have crashed.
    pub(crate) fn has_ended(&self) -> bool {
        self.driver.is_finished()
    }

    /// What an operator on this clock is built from.
    pub fn wiring(&self, settings: ControllerSettings, integrations: Integrations) -> Wiring {
        Wiring::new(self.clock.clone(), settings, ValidationOptions::default(), integrations)
    }

    /// Lets an operator's admission service review what clients write, and convert what they read, in
    /// process.
    pub async fn admit_by(&self, admission: Webhook) {
        self.admit_by_current(move || Some(admission.clone())).await;
    }

    /// The same, for a service that may change or be away.
    pub async fn admit_by_current(
        &self,
        current: impl Fn() -> Option<Webhook> + Send + Sync + 'static,
    ) {
        self.cluster.register_webhook_service(Arc::new(move |call| {
            let path = call.url.as_deref().and_then(|url| url.strip_prefix(WEBHOOK_URL));
            let answer = current()
                .and_then(|it| it.answer(path.unwrap_or(&call.path), &(&call.review).into()));
            let answer = answer.map(Into::into).ok_or_else(|| "nothing is served there".to_owned());
            async move { answer }.boxed()
        }));
        let client_config = |path: &str| json!({"url": format!("{WEBHOOK_URL}{path}")});
        for (plural, hooks) in [
            ("validatingwebhookconfigurations", hooks::validating(&client_config, None)),
            ("mutatingwebhookconfigurations", hooks::mutating(&client_config, None)),
        ] {
            let path = format!("/apis/admissionregistration.k8s.io/v1/{plural}");
            send(&self.client(), "POST", &path, &hooks).await.expect("the webhooks are taken");
        }
    }
}

impl Drop for Harness {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

/// A running operator.
pub struct Operator {
    task: JoinHandle<Result<(), LeaseLost>>,
    /// Its admission service.
    pub admission: Webhook,
}

impl Operator {
    /// Whether it has ended by itself: it lost its lease.
    pub fn has_ended(&self) -> bool {
        self.task.is_finished()
    }
}

/// In place of a method: a PATCH that is a server-side apply.
pub const APPLY: &str = "APPLY";

/// One request of JSON; the error is the server's `Status`.
pub async fn send(
    client: &Client,
    method: &str,
    path: &str,
    body: &impl Serialize,
) -> Result<Value, Box<kube::Error>> {
    let (method, content) = match method {
        APPLY => ("PATCH", "application/apply-patch+yaml"),
        "PATCH" => (method, "application/merge-patch+json"),
        _ => (method, "application/json"),
    };
    let mut bytes = serde_json::to_vec(body).expect("what is sent is JSON");
    if bytes == b"null" {
        bytes.clear();
    }
    let request = http::Request::builder()
        .method(method)
        .uri(path)
        .header(http::header::CONTENT_TYPE, content)
        .body(bytes)
        .expect("a request");
    client.request::<Value>(request).await.map_err(Box::new)
}

/// The condition did not hold in time.
#[derive(Debug)]
pub struct Timeout;

/// Waits until `what` holds, looking every quarter of a (virtual) second.
pub async fn wait_for<F, W>(limit: Duration, what: F) -> Result<(), Timeout>
where
    F: Fn() -> W,
    W: Future<Output = bool>,
{
    let end = tokio::time::Instant::now() + limit;
    while !what().await {
        if tokio::time::Instant::now() >= end {
            return Err(Timeout);
        }
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
    Ok(())
}

/// Runs a future to its end in virtual time, on a runtime of its own.
pub fn in_virtual_time<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()
        .expect("a runtime")
        .block_on(future)
}

/// The API server's own words.
pub(crate) fn message(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) => status.message.clone(),
        other => other.to_string(),
    }
}
