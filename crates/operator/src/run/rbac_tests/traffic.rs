//! The same for the optional rules of traffic routing.

use super::*;

pub(super) const ROLLOUT: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/shop/rollouts/web";
pub(super) const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/shop/deployments";

impl Stage {
    /// A Deployment behind an Ingress, an HTTPRoute and a GRPCRoute, with a held change.
    async fn begin_routed_release(&self) {
        self.send("POST", DEPLOYMENTS, &workload("apps/v1", "Deployment", "web")).await;
        let mut rollout = steps("apps/v1", "Deployment", "web");
        let canary = &mut rollout["spec"]["strategy"]["canary"];
        canary["trafficRoutings"] = json!([{"service": "web", "ingress": {"name": "web"}, "gateway": {"httpRouteName": "web", "grpcRouteName": "web"}}]);
        let step = |traffic| json!({"replicas": 1, "traffic": traffic, "pause": {"duration": 5}});
        canary["steps"] = json!([step("10%"), step("30%"), {"replicas": "100%"}]);
        self.send("POST", STEPS, &rollout).await;
        // The operator waits for the CRD.
        tokio::time::sleep(Duration::from_secs(30)).await;
        self.send("POST", DEFINITIONS, &json!(simcluster::gateway::http_route_definition())).await;
        self.define("gateway.networking.k8s.io/v1", "GRPCRoute").await;
        // A version before v1.
        self.define("gateway.networking.k8s.io/v1alpha3", "BackendTLSPolicy").await;
        tokio::time::sleep(Duration::from_secs(300)).await;
        let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
        let path = json!({"path": "/", "pathType": "Prefix", "backend": backend});
        for (collection, kind, spec) in [
            (
                "api/v1/namespaces/shop/services",
                "Service",
                json!({"selector": {"of": "web"}, "ports": [{"port": 80}]}),
            ),
            (
                "apis/networking.k8s.io/v1/namespaces/shop/ingresses",
                "Ingress",
                json!({"rules": [{"http": {"paths": [path]}}]}),
            ),
            (
                "apis/gateway.networking.k8s.io/v1/namespaces/shop/httproutes",
                "HTTPRoute",
                json!({"rules": [{"backendRefs": [{"name": "web", "port": 80}]}]}),
            ),
            (
                "apis/gateway.networking.k8s.io/v1/namespaces/shop/grpcroutes",
                "GRPCRoute",
                json!({"rules": [{"backendRefs": [{"name": "web", "port": 80}]}]}),
            ),
        ] {
            let version =
                collection.split_once('/').unwrap().1.split_once("/namespaces").unwrap().0;
            let object = json!({"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec});
            self.send("POST", &format!("/{collection}"), &object).await;
        }
        self.hold_change().await;
    }

    pub(super) async fn hold_change(&self) {
        let change = json!({
            "metadata": {"annotations": {"rollouts.kruise.io/in-progressing": "{}"}},
            "spec": {"paused": true, "template": {"spec": {"containers": [{"name": "main", "image": "app:v2"}]}}},
        });
        self.send("PATCH", &format!("{DEPLOYMENTS}/web"), &change).await;
    }

    /// Installs a CRD that accepts any fields.
    pub(super) async fn define(&self, api_version: &str, kind: &str) {
        let (group, version) = api_version.split_once('/').unwrap();
        let plural = format!("{}s", kind.to_lowercase()).replace("cys", "cies");
        let mut crd = json!(simcluster::gateway::http_route_definition());
        crd["metadata"]["name"] = json!(format!("{plural}.{group}"));
        let spec = &mut crd["spec"];
        (spec["group"], spec["names"]) = (json!(group), json!({"kind": kind, "plural": plural}));
        spec["versions"][0]["name"] = json!(version);
        spec["versions"][0]["schema"]["openAPIV3Schema"] =
            json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        self.send("POST", DEFINITIONS, &crd).await;
    }
}

fn forbidden_lookups(rollout: &Value) -> usize {
    let warnings = rollout["status"]["trafficWarnings"].as_array().into_iter().flatten();
    warnings.filter(|it| it["reason"] == "LookupForbidden").count()
}

pub(super) fn has_condition(rollout: &Value, field: &str, value: &str) -> bool {
    let mut conditions = rollout["status"]["conditions"].as_array().into_iter().flatten();
    conditions.any(|it| it[field] == value && it["status"] == "True")
}

pub(super) fn allow_routing(stage: &mut Stage) {
    stage.install.traffic_routing = true;
    stage.authorizer = Authorizer::by(&stage.install.manifests(), stage.cluster.server().clone());
}

#[tokio::test(start_paused = true)]
async fn the_rules_for_routing_are_what_a_routed_release_asks_for() {
    for only in [None, Some(SERVED)] {
        let mut stage = Stage::set(HOME, only).await;
        let others = stage.authorizer.unused();
        allow_routing(&mut stage);
        let life = stage.begin();
        stage.begin_routed_release().await;
        stage.until_it(ROLLOUT, |it| has_condition(it, "type", "Succeeded")).await;
        // A Role in the served namespace cannot grant these.
        let outside: &[&str] = if only.is_some() { &["ingressclasses", "configmaps"] } else { &[] };
        stage.until_it(ROLLOUT, |it| forbidden_lookups(it) == outside.len()).await;
        life.ends().await;
        let refused = stage.authorizer.seen().refused.clone();
        assert_eq!(refused.len(), outside.len(), "no rule covers these: {refused:#?}");
        assert!(refused.iter().zip(outside).all(|(it, kind)| it.contains(kind)), "{refused:#?}");
        let mut unused = stage.authorizer.unused();
        unused.retain(|grant| !others.contains(grant));
        assert!(unused.is_empty(), "nobody asks for these: {unused:#?}");
    }
}

#[tokio::test(start_paused = true)]
async fn without_them_a_routed_rollout_says_what_is_missing() {
    let stage = Stage::set(HOME, None).await;
    let life = stage.begin();
    stage.begin_routed_release().await;
    let names_value = |it: &Value| it["status"].to_string().contains("trafficRouting.enabled=true");
    stage
        .until_it(ROLLOUT, |it| has_condition(it, "reason", "TrafficForbidden") && names_value(it))
        .await;
    life.ends().await;
}

#[tokio::test(start_paused = true)]
async fn without_the_rules_for_look_ups_a_release_warns_and_goes_on() {
    let mut stage = Stage::set(HOME, None).await;
    allow_routing(&mut stage);
    stage.authorizer = stage
        .authorizer
        .without("ingressclasses")
        .without("configmaps")
        .without("backendtlspolicies");
    let life = stage.begin();
    stage.begin_routed_release().await;
    let share = json!({"updated": 10, "stable": 90, "unverified": true});
    stage.until_it(ROLLOUT, |it| it["status"]["trafficShare"] == share).await;
    stage
        .until_it(ROLLOUT, |it| {
            has_condition(it, "type", "Succeeded") && forbidden_lookups(it) == 3
        })
        .await;
    life.ends().await;
}

#[tokio::test(start_paused = true)]
async fn with_them_each_finding_blocks_until_it_is_gone() {
    let mut stage = Stage::set(HOME, None).await;
    allow_routing(&mut stage);
    let life = stage.begin();
    stage
        .send("POST", "/api/v1/namespaces", &json!({"metadata": {"name": "kruise-rollout"}}))
        .await;
    stage.begin_routed_release().await;
    let default = json!({"ingressclass.kubernetes.io/is-default-class": "true"});
    let class = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "IngressClass",
        "metadata": {"name": "traefik", "annotations": default},
        "spec": {"controller": "traefik.io/ingress-controller"},
    });
    let policy = json!({
        "apiVersion": "gateway.networking.k8s.io/v1alpha3", "kind": "BackendTLSPolicy",
        "metadata": {"name": "encrypted"},
        "spec": {"targetRefs": [{"group": "", "kind": "Service", "name": "web"}]},
    });
    let scripts = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "kruise-rollout-configuration"},
        "data": {"lua.traffic.routing.ingress.nginx": "return {}"},
    });
    let share = |it: &Value| it["status"]["trafficShare"]["updated"].as_u64();
    for (path, object) in [
        ("/apis/networking.k8s.io/v1/ingressclasses", class),
        ("/apis/gateway.networking.k8s.io/v1alpha3/namespaces/shop/backendtlspolicies", policy),
        ("/api/v1/namespaces/kruise-rollout/configmaps", scripts),
    ] {
        let name = object["metadata"]["name"].as_str().unwrap();
        stage.until_it(ROLLOUT, |it| share(it) > Some(0)).await;
        stage.send("POST", path, &object).await;
        tokio::time::sleep(Duration::from_secs(5)).await;
        let seen = stage.send("GET", ROLLOUT, &Value::Null).await;
        assert!(has_condition(&seen, "reason", "CannotRoute"), "{seen}");
        // Only a broken script leaves the share as it is written.
        assert_eq!(share(&seen).map(|it| it > 0), Some(object["kind"] == "ConfigMap"), "{seen}");
        assert!(seen["status"]["conditions"].to_string().contains(name), "{seen}");
        stage.send("DELETE", &format!("{path}/{name}"), &json!({})).await;
    }
    stage.until_it(ROLLOUT, |it| has_condition(it, "type", "Succeeded")).await;
    life.ends().await;
}
