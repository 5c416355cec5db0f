//! The Services and routes in the cluster's store, and the Pods behind them.

use simcluster::behaviour::View;
use simcluster::json::Value;
use simcluster::object::{Collection, Key, Object, PODS};

use crate::pods::{NAMESPACE, is_ready};

pub(super) const SERVICES: Collection = Collection::known("", "services");
pub(super) const INGRESSES: Collection = Collection::known("networking.k8s.io", "ingresses");
pub(super) const HTTP_ROUTES: Collection =
    Collection::known("gateway.networking.k8s.io", "httproutes");
pub(super) const GRPC_ROUTES: Collection =
    Collection::known("gateway.networking.k8s.io", "grpcroutes");
pub(super) const VIRTUAL_SERVICES: Collection =
    Collection::known("networking.istio.io", "virtualservices");
const DESTINATION_RULES: Collection = Collection::known("networking.istio.io", "destinationrules");
/// A made-up kind: the first of its `rules` whose `header` fits has the weighted `backends`.
pub(super) const SPLITTERS: Collection = Collection::known("example.com", "splitters");
pub(super) const NETWORK: [Collection; 7] =
    [SERVICES, DESTINATION_RULES, GRPC_ROUTES, HTTP_ROUTES, INGRESSES, SPLITTERS, VIRTUAL_SERVICES];

/// A second Service of the workload.
pub(super) const API: &str = "api";

/// What a route sends requests to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Backend {
    pub(super) service: String,
    /// Of a DestinationRule; empty for the whole Service.
    pub(super) subset: String,
}

impl Backend {
    pub(super) fn service(name: &str) -> Self {
        Self { service: name.to_owned(), subset: String::new() }
    }

    /// The ready Pods that it selects.
    pub(super) fn endpoints<'a>(&self, view: &'a impl View) -> Vec<&'a Object> {
        let Some(service) = get(view, SERVICES, &self.service) else { return Vec::new() };
        let subset = view
            .list(&DESTINATION_RULES, Some(NAMESPACE))
            .filter(|it| text(&it["spec"]["host"]).split('.').next() == Some(&self.service))
            .flat_map(|it| items(&it["spec"]["subsets"]))
            .find(|it| text(&it["name"]) == self.subset);
        view.list(&PODS, Some(NAMESPACE))
            .filter(|pod| selects(service, pod) && is_ready(pod))
            .filter(|pod| {
                subset.map_or(self.subset.is_empty(), |it| has_labels(pod, &it["labels"]))
            })
            .collect()
    }
}

pub(super) fn selects(service: &Value, pod: &Value) -> bool {
    let selector = &service["spec"]["selector"];
    selector.is_object() && has_labels(pod, selector)
}

fn has_labels(pod: &Value, labels: &Value) -> bool {
    let mut labels = labels.as_object().into_iter().flatten();
    labels.all(|(key, value)| pod["metadata"]["labels"][&**key] == *value)
}

pub(super) fn get<'a>(view: &'a impl View, kind: Collection, name: &str) -> Option<&'a Object> {
    view.get(&Key::new(kind, NAMESPACE, name))
}

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
