//! A watched copy of the cluster, and where its Services and Ingresses send requests.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use futures::StreamExt;
use kube::api::WatchEvent;
use serde_json::Value;

/// By name.
pub(super) type World = Arc<Mutex<BTreeMap<String, Namespace>>>;

#[derive(Default)]
pub(super) struct Namespace {
    /// By resource and name.
    objects: BTreeMap<&'static str, BTreeMap<String, Value>>,
    /// The values of `updated` for each `STEP CHECK REASON` that the Rollout has shown.
    pub(super) results: BTreeMap<String, Vec<f64>>,
}

pub(super) fn watch(client: &kube::Client) -> World {
    let world = World::default();
    for (group, resource) in [
        ("api/v1", "pods"),
        ("api/v1", "services"),
        ("apis/networking.k8s.io/v1", "ingresses"),
        ("apis/rollouts.kruise.io/v1beta1", "rollouts"),
    ] {
        let (client, world) = (client.clone(), world.clone());
        let request = http::Request::get(format!("/{group}/{resource}?watch=true"));
        tokio::spawn(async move {
            let events = client.request_events::<Value>(request.body(Vec::new()).unwrap()).await;
            let mut events = std::pin::pin!(events.unwrap());
            while let Some(Ok(event)) = events.next().await {
                let (object, exists) = match event {
                    WatchEvent::Added(it) | WatchEvent::Modified(it) => (it, true),
                    WatchEvent::Deleted(it) => (it, false),
                    _ => continue,
                };
                let namespace = text(&object["metadata"]["namespace"]).to_owned();
                world.lock().unwrap().entry(namespace).or_default().note(resource, object, exists);
            }
        });
    }
    world
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The tag of a Pod's image.
pub(super) fn version(pod: &Value) -> &str {
    text(&pod["spec"]["containers"][0]["image"]).trim_start_matches("web:")
}

pub(super) fn has_condition(object: &Value, kind: &str) -> bool {
    let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    conditions.any(|it| it["type"] == kind && it["status"] == "True")
}

impl Namespace {
    fn note(&mut self, resource: &'static str, object: Value, exists: bool) {
        let check = &object["status"]["check"];
        for it in check["checks"].as_array().into_iter().flatten() {
            let result = format!("{} {} {}", check["step"], text(&it["name"]), text(&it["reason"]));
            self.results.entry(result).or_default().extend(it["updated"].as_f64());
        }
        let name = text(&object["metadata"]["name"]).to_owned();
        let objects = self.objects.entry(resource).or_default();
        if exists {
            objects.insert(name, object);
        } else {
            objects.remove(&name);
        }
    }

    /// Null if there is none.
    pub(super) fn get(&self, resource: &str, name: &str) -> &Value {
        self.objects.get(resource).and_then(|it| it.get(name)).unwrap_or(&Value::Null)
    }

    pub(super) fn pods(&self) -> impl Iterator<Item = &Value> {
        self.objects.get("pods").into_iter().flat_map(BTreeMap::values)
    }

    pub(super) fn endpoints(&self, service: &str) -> Vec<&Value> {
        let selector = self.get("services", service)["spec"]["selector"].as_object();
        let serves = |pod: &&Value| {
            let meta = &pod["metadata"];
            selector.is_some_and(|it| it.iter().all(|(key, value)| meta["labels"][key] == *value))
                && meta["deletionTimestamp"].is_null()
                && has_condition(pod, "Ready")
        };
        self.pods().filter(serves).collect()
    }

    /// The part of all requests that takes the canary route.
    pub(super) fn canary_share(&self) -> f64 {
        let annotations = &self.get("ingresses", "web-canary")["metadata"]["annotations"];
        let weight = text(&annotations["nginx.ingress.kubernetes.io/canary-weight"]);
        weight.parse::<f64>().unwrap_or(0.0) / 100.0
    }

    /// Each Pod's part of all requests, by name.
    pub(super) fn shares(&self) -> BTreeMap<&str, f64> {
        let (mut shares, canary) = (BTreeMap::new(), self.canary_share());
        for (service, share) in [("web", 1.0 - canary), ("web-canary", canary)] {
            let pods = self.endpoints(service);
            for pod in &pods {
                *shares.entry(text(&pod["metadata"]["name"])).or_insert(0.0) +=
                    share / pods.len() as f64;
            }
        }
        shares
    }
}
