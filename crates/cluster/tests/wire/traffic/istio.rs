//! What the caches must show of Istio's objects.

use super::*;

const ISTIO: &str = "networking.istio.io/v1";

impl Stage {
    /// The Rollout `web` routes through a catch-all rule at a gateway.
    async fn with_istio() -> Self {
        let stage = Self::routed("apps/v1", "Deployment").await;
        for kind in ["VirtualService", "DestinationRule"] {
            let plural = format!("{}s", kind.to_lowercase());
            let mut crd = json!(simcluster::gateway::http_route_definition());
            crd["metadata"] = json!({"name": format!("{plural}.networking.istio.io")});
            crd["spec"]["group"] = json!("networking.istio.io");
            crd["spec"]["names"] = json!({"kind": kind, "plural": plural});
            let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
            let version = |name| json!({"name": name, "served": true, "storage": name == "v1", "schema": schema});
            crd["spec"]["versions"] = json!(["v1", "v1beta1", "v1alpha3"].map(version));
            stage.send("POST", DEFINITIONS, &crd).await;
        }
        let edge = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "edge"}});
        stage.send("POST", "/api/v1/namespaces", &edge).await;
        stage.put("VirtualService", "default", "web", at_gateway("/", "web")).await;
        let named = json!({"apiVersion": ISTIO, "kind": "VirtualService", "name": "web"});
        let canary = json!({"trafficRoutings": [{"service": "web", "customNetworkRefs": [named]}]});
        let change = json!({"spec": {"strategy": {"canary": canary}}});
        stage.send("PATCH", &format!("{ROLLOUTS}/web"), &change).await;
        stage
    }

    /// Returns whether that wakes the Rollout.
    async fn put(&self, kind: &str, namespace: &str, name: &str, spec: Value) -> bool {
        let path = format!("/apis/{ISTIO}/namespaces/{namespace}/{}s/{name}", kind.to_lowercase());
        let object =
            json!({"apiVersion": ISTIO, "kind": kind, "metadata": {"name": name}, "spec": spec});
        self.was_woken();
        self.send("APPLY", &path, &object).await;
        self.was_woken()
    }
}

fn at_gateway(prefix: &str, host: &str) -> Value {
    let rule =
        json!({"match": [{"uri": {"prefix": prefix}}], "route": [{"destination": {"host": host}}]});
    json!({"hosts": ["shop.example"], "gateways": ["edge/public"], "http": [rule]})
}

fn policy(service: &str, mode: &str) -> Value {
    let host = format!("{service}.default.svc.cluster.local");
    json!({"host": host, "trafficPolicy": {"tls": {"mode": mode}}})
}

#[tokio::test(start_paused = true)]
async fn objects_for_the_same_hosts_are_followed_in_other_namespaces() {
    let stage = Stage::with_istio().await;
    let refusal = || stage.network().refusal.map(|it| it.message).unwrap_or_default();
    assert!(!stage.put("DestinationRule", "edge", "api", policy("api", "SIMPLE")).await);
    assert!(stage.put("DestinationRule", "edge", "tls", policy("web", "SIMPLE")).await);
    assert!(refusal().starts_with("DestinationRule edge/tls is in another namespace"));
    assert!(stage.put("DestinationRule", "edge", "twin", policy("web-canary", "SIMPLE")).await);
    assert_eq!(refusal(), "");
    assert!(stage.put("VirtualService", "edge", "api", at_gateway("/api", "api")).await);
    assert!(refusal().contains("shares its host with VirtualService edge/api"));
    assert!(stage.put("VirtualService", "edge", "api", json!({"hosts": ["api.example"]})).await);
    assert_eq!(refusal(), "");
}

#[tokio::test(start_paused = true)]
async fn the_cache_and_the_writer_agree_on_the_oldest_policy() {
    let stage = Stage::with_istio().await;
    stage.put("DestinationRule", "default", "older", policy("web", "SIMPLE")).await;
    stage.put("DestinationRule", "default", "newer", policy("web", "DISABLE")).await;
    stage.route(&Routing { split: None, ..stage.step() }).await;
    let copy = format!("/apis/{ISTIO}/namespaces/default/destinationrules/web-canary");
    assert_eq!(stage.get(&copy).await.unwrap()["spec"], policy("web-canary", "SIMPLE"));
}
