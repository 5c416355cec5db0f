//! An embedded cluster with its operator, as the server and as somebody with kubectl reach it.

use std::sync::{Arc, Mutex, MutexGuard};

use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use bedrock::{IDENTITY_ANNOTATION, ServiceKind};
use fakeservices::{FakePrometheus, Services};
use kube::Client;
use serde_json::{Value, json};
use simcluster::fault::{FaultPlan, Faults, Rates};
use simcluster::object::{Collection, DEPLOYMENTS, PODS};
use simcluster::server::Server;
use simulation::pods::{NAMESPACE, ROLLOUTS, STATEFULSET_ROLLOUTS, is_live};
use simulation::{Harness, send};
use tokio::sync::watch::Sender;

use crate::ledger::{Ledger, Template};
use crate::link::{Link, LinkState, Sent};
use crate::script::ClusterName;

/// The name of the service's objects.
const NAME: &str = "web-prod";

pub(crate) struct Cluster {
    pub name: ClusterName,
    pub harness: Harness,
    pub workload: Workload,
    pub prometheus: FakePrometheus,
    /// Faults in the server's requests.
    pub faults: Faults,
    link: Sender<LinkState>,
    ledger: Arc<Mutex<Ledger>>,
}

impl Cluster {
    pub(crate) async fn start(
        name: ClusterName,
        seed: u64,
        kind: ServiceKind,
        fault_rate: f64,
    ) -> Self {
        let harness = Harness::start(seed).await;
        let settings = controller::ControllerSettings { seed, ..Default::default() };
        let services = Services::default();
        let checks = simulation::services::integrations(&services).checks;
        let integrations = controller::Integrations { checks, ..Default::default() };
        let operator =
            harness.operator_integrated(harness.router(), "operator", settings, integrations);
        harness.admit_by(operator.admission.clone()).await;
        Self {
            name,
            workload: Workload { store: Arc::clone(harness.cluster.server()), kind },
            harness,
            prometheus: services.prometheus.clone(),
            faults: Faults::new(FaultPlan::new(seed, Rates::all(fault_rate))),
            link: Sender::new(LinkState::Up),
            ledger: Arc::new(Mutex::new(Ledger::new())),
        }
    }

    pub(crate) fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap()
    }

    /// A client for one life of the server.
    pub(crate) fn server_client(&self) -> Client {
        let judged = (self.workload.clone(), Arc::clone(&self.ledger));
        let router =
            self.faults.wrap(self.harness.router().layer(from_fn_with_state(judged, judge)));
        let link = Link(self.link.subscribe());
        Client::new(router.layer(from_fn_with_state(link, Link::carry)), NAMESPACE)
    }

    pub(crate) fn is_reachable(&self) -> bool {
        *self.link.borrow() == LinkState::Up
    }

    pub(crate) fn set_link(&self, state: LinkState) {
        self.link.send_replace(state);
        self.ledger().set_reachable(state == LinkState::Up);
    }

    pub(crate) async fn set_image(&self, tag: &str) {
        let containers = json!([{"name": "app", "image": image(tag)}]);
        if self.patch("kubectl", json!({"template": {"spec": {"containers": containers}}})).await {
            self.ledger().edited(self.workload.template());
        }
    }

    pub(crate) async fn scale(&self, replicas: u32) {
        self.patch("kubectl", json!({"replicas": replicas})).await;
    }

    /// Applies a Pod template as the GitOps tool with this field manager.
    pub(crate) async fn sync(&self, manager: &str, template: &Value) {
        self.patch(manager, json!({"template": template})).await;
    }

    /// Runs `sluice abort`.
    pub(crate) async fn abort(&self) {
        let (client, clock) = (self.harness.client(), self.harness.clock.clone());
        let session = verbs::Session::new(client, NAMESPACE, self.name, clock);
        let name = verbs::name::RolloutName { kind: None, name: NAME.to_owned() };
        verbs::change::apply(&session, &name, verbs::change::RolloutVerb::Abort).await.unwrap();
    }

    /// Changes the workload's spec. Returns whether there is a workload.
    async fn patch(&self, manager: &str, spec: Value) -> bool {
        if self.workload.template().tag.is_none() {
            return false;
        }
        let (group, plural, spec) = match self.workload.kind {
            ServiceKind::Deployment => ("apps", "deployments", spec),
            ServiceKind::StatefulSet => (
                "bedrock.operator.slack.com",
                "statefulsetrollouts",
                json!({"statefulset": {"spec": spec}}),
            ),
        };
        let path = format!(
            "/apis/{group}/v1/namespaces/{NAMESPACE}/{plural}/{NAME}?fieldManager={manager}"
        );
        send(&self.harness.client(), "PATCH", &path, &json!({"spec": spec})).await.unwrap();
        true
    }
}

/// Shows the ledger what each write of the server has left.
async fn judge(
    State((workload, ledger)): State<(Workload, Arc<Mutex<Ledger>>)>,
    request: Request,
    next: Next,
) -> Response {
    let Sent(sent) = *request.extensions().get().unwrap();
    let is_write = request.method() != http::Method::GET;
    let response = next.run(request).await;
    if is_write {
        ledger.lock().unwrap().written(workload.template(), sent);
    }
    response
}

/// The service's objects, read straight from the cluster's store.
#[derive(Clone)]
pub(crate) struct Workload {
    store: Arc<Server>,
    kind: ServiceKind,
}

impl Workload {
    pub(crate) fn template(&self) -> Template {
        let Some((object, path)) = self.holder() else { return Template::default() };
        let mark = simcluster::object::annotation(&object, IDENTITY_ANNOTATION);
        Template {
            tag: object.pointer(path).map(|it| tag(&it["spec"])),
            mark: mark.map(str::to_owned),
        }
    }

    pub(crate) fn whole_template(&self) -> Value {
        let (object, path) = self.holder().unwrap();
        json!(object.pointer(path))
    }

    /// The object that has the Pod template, and the path to that.
    fn holder(&self) -> Option<(simcluster::object::Object, &'static str)> {
        let (collection, path) = match self.kind {
            ServiceKind::Deployment => (DEPLOYMENTS, "/spec/template"),
            ServiceKind::StatefulSet => (STATEFULSET_ROLLOUTS, "/spec/statefulset/spec/template"),
        };
        Some((self.find(&collection)?, path))
    }

    pub(crate) fn is_paused(&self) -> bool {
        let rollout = self.find(&ROLLOUTS).or_else(|| self.find(&STATEFULSET_ROLLOUTS));
        rollout.is_some_and(|it| {
            it["spec"]["strategy"]["paused"] == true || it["spec"]["pauseRequested"] == true
        })
    }

    /// The tag of each Pod that is not terminating.
    pub(crate) fn pods(&self) -> Vec<String> {
        self.named_pods().into_iter().map(|(_, tag)| tag).collect()
    }

    /// The same, after each one's name.
    pub(crate) fn named_pods(&self) -> Vec<(String, String)> {
        let store = self.store.view();
        let pods = store.list_after(&PODS, Some(NAMESPACE), None);
        pods.filter(|pod| is_live(pod))
            .map(|pod| (pod["metadata"]["name"].as_str().unwrap().to_owned(), tag(&pod["spec"])))
            .collect()
    }

    fn find(&self, collection: &Collection) -> Option<simcluster::object::Object> {
        self.store.view().find(collection, NAMESPACE, NAME).cloned()
    }
}

pub(crate) fn image(tag: &str) -> String {
    format!("registry.example.com/app:{tag}")
}

fn tag(pod_spec: &simcluster::json::Value) -> String {
    let image = pod_spec.pointer("/containers/0/image").and_then(|it| it.as_str()).unwrap();
    image.rsplit_once(':').unwrap().1.to_owned()
}
