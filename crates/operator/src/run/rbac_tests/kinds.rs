//! The same for Istio and custom kinds, and an installation whose CRD is older than its operator.

use super::traffic::{DEPLOYMENTS, ROLLOUT, allow_routing, has_condition};
use super::*;

const ISTIO: &str = "networking.istio.io/v1beta1";
const SERVICES: &str = "/api/v1/namespaces/shop/services";
const GRPC_ROUTE: &str = "/apis/gateway.networking.k8s.io/v1/namespaces/shop/grpcroutes/web";

impl Stage {
    /// Creates an object named `web`, and returns its path.
    async fn add(&self, api_version: &str, kind: &str, spec: Value) -> String {
        let metadata = json!({"name": "web", "namespace": SERVED});
        let object =
            json!({"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": spec});
        self.send("POST", &collection(&object), &object).await;
        format!("{}/web", collection(&object))
    }

    async fn add_routed_rollout(&self, entry: Value) {
        self.send("POST", DEPLOYMENTS, &workload("apps/v1", "Deployment", "web")).await;
        self.add("v1", "Service", json!({"selector": {"of": "web"}, "ports": [{"port": 80}]}))
            .await;
        let mut rollout = steps("apps/v1", "Deployment", "web");
        let canary = &mut rollout["spec"]["strategy"]["canary"];
        (canary["trafficRoutings"], canary["steps"][0]["traffic"]) = (json!([entry]), json!("10%"));
        self.send("POST", STEPS, &rollout).await;
        tokio::time::sleep(Duration::from_secs(30)).await;
    }

    /// A held change behind Istio and a script, whose CRDs come late. Returns the DestinationRule's path.
    async fn begin_release_in_mesh(&self) -> String {
        let kinds =
            [(ISTIO, "VirtualService"), (ISTIO, "DestinationRule"), ("mesh.example/v1", "Fork")];
        let named = kinds
            .map(|(version, kind)| json!({"apiVersion": version, "kind": kind, "name": "web"}));
        self.add_routed_rollout(json!({"service": "web", "customNetworkRefs": named})).await;
        for (version, kind) in kinds {
            self.define(version, kind).await;
        }
        let script = "obj.data.spec.canary = obj.canaryWeight return obj.data";
        let scripts = json!({
            "metadata": {"name": "kruise-rollout-configuration"},
            "data": {"lua.traffic.routing.Fork.mesh.example": script},
        });
        self.send("POST", "/api/v1/namespaces", &json!({"metadata": {"name": "kruise-rollout"}}))
            .await;
        self.send("POST", "/api/v1/namespaces/kruise-rollout/configmaps", &scripts).await;
        tokio::time::sleep(Duration::from_secs(60)).await;
        self.add("mesh.example/v1", "Fork", json!({"service": "web"})).await;
        let http = json!([{"route": [{"destination": {"host": "web"}}]}]);
        self.add(ISTIO, "VirtualService", json!({"hosts": ["web"], "http": http})).await;
        let policy = json!({"host": "web", "trafficPolicy": {"tls": {"mode": "ISTIO_MUTUAL"}}});
        let rule = self.add(ISTIO, "DestinationRule", policy).await;
        self.hold_change().await;
        rule
    }

    /// Waits for the block, and checks that it has come before any change.
    async fn assert_held(&self, reason: &str, remedy: &str) {
        let is_held = |it: &Value| {
            has_condition(it, "reason", reason) && it["status"].to_string().contains(remedy)
        };
        self.until_it(ROLLOUT, is_held).await;
        tokio::time::sleep(Duration::from_secs(60)).await;
        let before = self.send("GET", ROLLOUT, &Value::Null).await;
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!(self.send("GET", ROLLOUT, &Value::Null).await, before, "it rests");
        assert!(is_held(&before) && before["status"]["traffic"].is_null(), "{before:#}");
        let pods = self.send("GET", "/api/v1/namespaces/shop/pods", &Value::Null).await;
        assert!(!pods.to_string().contains("app:v2"));
        self.assert_plain_service().await;
    }

    async fn assert_plain_service(&self) {
        let all = self.send("GET", SERVICES, &Value::Null).await;
        let selectors = all["items"].as_array().unwrap().iter().map(|it| &it["spec"]["selector"]);
        assert_eq!(Vec::from_iter(selectors), [&json!({"of": "web"})]);
    }

    /// Gives the Rollout's CRD the fields for a GRPCRoute, or takes them away.
    async fn record_grpc_routes(&self, can: bool) {
        let path = format!("{DEFINITIONS}/rollouts.rollouts.kruise.io");
        let crd = self.send("GET", &path, &Value::Null).await.to_string();
        let (from, to) =
            if can { ("\"noRoute", "\"grpcRoute") } else { ("\"grpcRoute", "\"noRoute") };
        assert!(crd.contains(from));
        self.send("PUT", &path, &serde_json::from_str(&crd.replace(from, to)).unwrap()).await;
    }
}

fn has_share(rollout: &Value) -> bool {
    rollout["status"]["trafficShare"]["updated"] == 10
}

#[tokio::test(start_paused = true)]
async fn the_rules_for_istio_and_a_custom_kind_are_what_a_release_asks_for() {
    let mut stage = Stage::set(HOME, None).await;
    allow_routing(&mut stage);
    let others = stage.authorizer.unused();
    stage.install.istio = true;
    stage.install.custom_kinds = vec!["forks.mesh.example".parse().unwrap()];
    allow_routing(&mut stage);
    let life = stage.begin();
    let rule = stage.begin_release_in_mesh().await;
    stage.until_it(ROLLOUT, has_share).await;
    let edit = json!({"spec": {"trafficPolicy": {"tls": {"mode": "DISABLE"}}}});
    stage.send("PATCH", &rule, &edit).await;
    stage.until_it(ROLLOUT, |it| has_condition(it, "type", "Succeeded")).await;
    life.ends().await;
    let refused = stage.authorizer.seen().refused.clone();
    assert!(refused.is_empty(), "no rule covers these: {refused:#?}");
    let mut unused = stage.authorizer.unused();
    unused.retain(|grant| !others.contains(grant));
    assert!(unused.is_empty(), "nobody asks for these: {unused:#?}");
}

#[tokio::test(start_paused = true)]
async fn without_them_the_rollout_names_each_missing_value_and_changes_nothing() {
    let mut stage = Stage::set(HOME, None).await;
    let life = stage.begin();
    stage.begin_release_in_mesh().await;
    stage.assert_held("TrafficForbidden", "trafficRouting.istio=true").await;
    life.ends().await;
    stage.install.istio = true;
    allow_routing(&mut stage);
    let life = stage.begin();
    stage.assert_held("TrafficForbidden", "--custom-kind forks.mesh.example").await;
    life.ends().await;
}

#[tokio::test(start_paused = true)]
async fn an_older_crd_holds_a_release_before_it_begins_and_loses_no_route_later() {
    let mut stage = Stage::set(HOME, None).await;
    allow_routing(&mut stage);
    stage.record_grpc_routes(false).await;
    stage.define("gateway.networking.k8s.io/v1", "GRPCRoute").await;
    let life = stage.begin();
    stage.add_routed_rollout(json!({"service": "web", "gateway": {"grpcRouteName": "web"}})).await;
    let own = json!({"rules": [{"backendRefs": [{"name": "web", "port": 80, "weight": 1}]}]});
    stage.add("gateway.networking.k8s.io/v1", "GRPCRoute", own.clone()).await;
    stage.hold_change().await;
    stage.assert_held("CannotRoute", "`sluice crds`").await;

    stage.record_grpc_routes(true).await;
    stage.until_it(ROLLOUT, has_share).await;
    assert_ne!(stage.send("GET", GRPC_ROUTE, &Value::Null).await["spec"], own);

    life.ends().await;
    stage.record_grpc_routes(false).await;
    let life = stage.begin();
    stage.until_it(ROLLOUT, |it| has_condition(it, "type", "Succeeded")).await;
    assert_eq!(stage.send("GET", GRPC_ROUTE, &Value::Null).await["spec"], own);
    stage.assert_plain_service().await;
    life.ends().await;
}
