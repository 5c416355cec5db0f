//! What the proxy's controller writes: the route's status, and the Pods' readiness gates.

use simcluster::behaviour::View;
use simcluster::json::{Value, json};
use simcluster::object::{Object, PODS};

use super::network::named_backends;
use super::provider::path;
use super::script::GATE;
use super::store::{GRPC_ROUTES, HTTP_ROUTES, SERVICES, get, items, selects, text};
use crate::pods::{NAME, NAMESPACE, image, is_live};

#[derive(Default)]
pub(super) struct Proxy {
    /// An image of which only one Pod passes the health check.
    pub(super) sick: Option<String>,
    /// Whether a former controller has left its entry in the route's status.
    pub(super) has_stale_entry: bool,
}

fn route(view: &impl View) -> Option<&Object> {
    get(view, HTTP_ROUTES, NAME).or_else(|| get(view, GRPC_ROUTES, NAME))
}

impl Proxy {
    /// The patches that are due, each with its path.
    pub(super) fn writes(&self, view: &impl View) -> Vec<(String, Value)> {
        self.confirm_route(view).into_iter().chain(self.open_gate(view)).collect()
    }

    fn confirm_route(&self, view: &impl View) -> Option<(String, Value)> {
        let route = route(view)?;
        let entry = |controller: &str, generation: &Value| {
            let accepted =
                json!({"type": "Accepted", "status": "True", "observedGeneration": generation});
            json!({"parentRef": {"name": "edge"}, "controllerName": controller, "conditions": [accepted]})
        };
        let stale = self.has_stale_entry.then(|| entry("example.com/former", &json!(1)));
        let own = entry("example.com/edge", &route["metadata"]["generation"]);
        let parents = Vec::from_iter(stale.into_iter().chain([own]));
        let status = json!({"parents": parents});
        (route["status"] != status)
            .then(|| (format!("{}/status", path(route)), json!({"status": status})))
    }

    /// As a load balancer does: only for a Pod behind a Service that the Gateway's route names, at any weight.
    /// Elsewhere any Service will do, because those proxies have no gates of their own.
    fn open_gate(&self, view: &impl View) -> Option<(String, Value)> {
        let pods = || view.list(&PODS, Some(NAMESPACE)).filter(|pod| is_live(pod));
        let is_open =
            |pod: &Object| items(&pod["status"]["conditions"]).any(|it| it["type"] == GATE);
        let is_sick = |pod: &Object| self.sick.as_deref() == Some(image(&pod["spec"]));
        let is_named = |service: &str| named_backends(view).any(|(it, _)| it.service == service);
        let is_target = |pod: &Object| {
            let mut services = view.list(&SERVICES, Some(NAMESPACE));
            let is_routed =
                |it: &Object| route(view).is_none() || is_named(text(&it["metadata"]["name"]));
            services.any(|it| selects(it, pod) && is_routed(it))
        };
        let pod = pods().find(|pod| {
            items(&pod["spec"]["readinessGates"]).any(|it| it["conditionType"] == GATE)
                && pod["status"]["phase"] == "Running"
                && !is_open(pod)
                && is_target(pod)
                && !(is_sick(pod) && pods().any(|it| is_sick(it) && is_open(it)))
        })?;
        let open = json!({"type": GATE, "status": "True"});
        let conditions = Vec::from_iter(items(&pod["status"]["conditions"]).cloned().chain([open]));
        let name = text(&pod["metadata"]["name"]);
        let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{name}/status");
        Some((path, json!({"status": {"conditions": conditions}})))
    }
}
