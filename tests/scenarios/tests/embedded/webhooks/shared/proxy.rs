//! Where a tester's request goes, by the objects alone.

use std::collections::BTreeSet;

use fakeservices::istio::{Mesh, Request};
use serde_json::{Value, json};

pub(super) const SCRIPT: &str = "obj.data.spec.tagged = obj.canaryService return obj.data";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Proxy {
    Gateway,
    Ingress,
    Istio,
    /// Sends testers to the Pods with the label `track: canary`.
    Script,
}

pub(super) fn object(api_version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

impl Proxy {
    /// The user's routes to these Services, and the entries that name them.
    pub(super) fn routes(self, services: [&str; 2]) -> (Vec<Value>, [Value; 2]) {
        let mut routes = Vec::new();
        if self == Self::Gateway {
            let rules = services.map(|it| {
                let path = json!({"type": "PathPrefix", "value": format!("/{it}")});
                json!({"matches": [{"path": path}], "backendRefs": [{"name": it, "port": 80}]})
            });
            routes.push(object(
                "gateway.networking.k8s.io/v1",
                "HTTPRoute",
                "edge",
                &json!({"rules": rules}),
            ));
        } else if self == Self::Ingress {
            let paths = services.map(|it| {
                let backend = json!({"service": {"name": it, "port": {"number": 80}}});
                json!({"path": format!("/{it}"), "pathType": "Prefix", "backend": backend})
            });
            routes.push(object(
                "networking.k8s.io/v1",
                "Ingress",
                "edge",
                &json!({"rules": [{"http": {"paths": paths}}]}),
            ));
        }
        let entries = services.map(|name| {
            let mut add = |version, kind, spec: Value| {
                routes.push(object(version, kind, name, &spec));
                json!({"apiVersion": version, "kind": kind, "name": name})
            };
            let (istio, rule) =
                ("networking.istio.io/v1", json!({"route": [{"destination": {"host": name}}]}));
            let (key, route) = match self {
                Self::Gateway => ("gateway", json!({"httpRouteName": "edge"})),
                Self::Ingress => ("ingress", json!({"name": "edge", "classType": "nginx"})),
                Self::Istio => {
                    let service =
                        add(istio, "VirtualService", json!({"hosts": [name], "http": [rule]}));
                    (
                        "customNetworkRefs",
                        json!([service, add(istio, "DestinationRule", json!({"host": name}))]),
                    )
                }
                Self::Script => (
                    "customNetworkRefs",
                    json!([add("mesh.example/v1", "Lane", json!({"host": name}))]),
                ),
            };
            json!({"service": name, key: route})
        });
        (routes, entries)
    }

    /// The images of the Pods that it may reach; none if it fails.
    pub(super) fn send(self, routes: &[Value], pods: &[Value], service: &str) -> BTreeSet<String> {
        let image =
            |pod: &Value| pod["spec"]["containers"][0]["image"].as_str().unwrap().to_owned();
        if self == Self::Istio {
            let mesh = Mesh::new(routes.iter().chain(pods));
            let outcome = mesh.send(&Request::get("shop", service, "/").header("x-tester", "yes"));
            let reached =
                |it: &String| !outcome.fails() && outcome.percent(|pod| image(pod) == *it) > 0.0;
            return pods.iter().map(image).filter(reached).collect();
        }
        let canary = format!("{service}-canary");
        let is_named =
            routes.iter().any(|it| it["spec"].to_string().contains(&format!("\"{canary}\"")));
        let name = if is_named { &canary } else { service };
        let found =
            routes.iter().find(|it| it["kind"] == "Service" && it["metadata"]["name"] == name);
        let Some(mut selector) = found.and_then(|it| it["spec"]["selector"].as_object().cloned())
        else {
            return BTreeSet::new();
        };
        if routes.iter().any(|it| it["spec"]["tagged"] == service) {
            selector.insert("track".into(), "canary".into());
        }
        let serves = |pod: &&Value| {
            let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
            conditions.any(|it| it["type"] == "Ready" && it["status"] == "True")
                && pod["metadata"]["deletionTimestamp"].is_null()
                && selector.iter().all(|(key, value)| pod["metadata"]["labels"][key] == *value)
        };
        pods.iter().filter(serves).map(image).collect()
    }
}
