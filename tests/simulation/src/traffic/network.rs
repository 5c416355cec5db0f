//! Where requests go, read from the cluster's store without any code of the operator.

use simcluster::behaviour::View;
use simcluster::json::Value;
use simcluster::object::{Collection, Key, Object, PODS};

use crate::pods::{NAME, NAMESPACE, is_ready, number};
use crate::recorder::{AfterWrite, RequestRecorder};

pub(super) const SERVICES: Collection = Collection::known("", "services");
pub(super) const INGRESSES: Collection = Collection::known("networking.k8s.io", "ingresses");
pub(super) const ROUTES: Collection = Collection::known("gateway.networking.k8s.io", "httproutes");
/// The name of the canary Service and of the canary Ingress.
pub(super) const CANARY: &str = "web-canary";

/// What the routes say.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Shares {
    /// The percentage of ordinary requests that go to the canary Service.
    pub(super) canary: u32,
    /// Whether a match sends further requests there.
    pub(super) matched: bool,
}

impl Shares {
    pub(super) fn read(view: &impl View) -> Self {
        let mut shares = Self::default();
        if let Some(ingress) = get(view, INGRESSES, CANARY) {
            let annotation = |name: &str| {
                let key = format!("nginx.ingress.kubernetes.io/{name}");
                ingress["metadata"]["annotations"][key.as_str()].as_str()
            };
            shares.canary = annotation("canary-weight").and_then(|it| it.parse().ok()).unwrap_or(0);
            shares.matched = annotation("canary-by-header").is_some();
        }
        for rule in get(view, ROUTES, NAME).into_iter().flat_map(|it| items(&it["spec"]["rules"])) {
            let weight = |name: &str| -> u32 {
                let named = items(&rule["backendRefs"]).filter(|it| it["name"] == name);
                named.map(|it| if it["weight"].is_null() { 1 } else { number(&it["weight"]) }).sum()
            };
            let (stable, canary) = (weight(NAME), weight(CANARY));
            if items(&rule["matches"]).any(|it| !it["headers"].is_null()) {
                shares.matched |= canary > 0;
            } else if canary > 0 {
                shares.canary = 100 * canary / (stable + canary);
            }
        }
        shares
    }

    /// A Service that gets requests by these routes, and has no ready Pod. The stable one counts even without a
    /// share, because clients may call it directly.
    pub(super) fn empty_service(self, view: &impl View) -> Option<&'static str> {
        let canary = (self.canary > 0 || self.matched).then_some(CANARY);
        [NAME].into_iter().chain(canary).find(|name| endpoints(view, name).is_empty())
    }
}

/// The ready Pods that a Service selects.
pub(super) fn endpoints<'a>(view: &'a impl View, service: &str) -> Vec<&'a Object> {
    let selector = get(view, SERVICES, service).and_then(|it| it["spec"]["selector"].as_object());
    let Some(selector) = selector else { return Vec::new() };
    let selected = |pod: &&Object| {
        selector.iter().all(|(key, value)| pod["metadata"]["labels"][&**key] == *value)
    };
    view.list(&PODS, Some(NAMESPACE)).filter(|pod| is_ready(pod)).filter(selected).collect()
}

pub(super) fn get<'a>(view: &'a impl View, kind: Collection, name: &str) -> Option<&'a Object> {
    view.get(&Key::new(kind, NAMESPACE, name))
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// No write of the operator leaves a weight on a Service without ready Pods.
pub(super) fn check_write(
    recorder: &RequestRecorder,
    method: &str,
    path: &str,
) -> Option<AfterWrite> {
    let empty = |recorder: &RequestRecorder| {
        let view = recorder.server.view();
        Shares::read(&*view).empty_service(&*view)
    };
    let matters = method != "GET" && !path.ends_with("/status") && !path.contains("/leases");
    if !matters || !recorder.is_undisturbed() || empty(recorder).is_some() {
        return None;
    }
    let write = format!("{method} {path}");
    Some(Box::new(move |recorder| {
        Vec::from_iter(empty(recorder).map(|name| format!("empty: {name} after {write}")))
    }))
}
