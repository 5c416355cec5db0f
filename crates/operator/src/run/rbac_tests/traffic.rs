//! The same for the optional rules of traffic routing.

use super::*;

const ROLLOUT: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/shop/rollouts/web";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/shop/deployments";

impl Stage {
    /// A Deployment behind an Ingress and an HTTPRoute, with a held change.
    async fn begin_routed_release(&self) {
        self.send("POST", DEPLOYMENTS, &workload("apps/v1", "Deployment", "web")).await;
        let mut rollout = steps("apps/v1", "Deployment", "web");
        let canary = &mut rollout["spec"]["strategy"]["canary"];
        canary["trafficRoutings"] = json!([{"service": "web", "ingress": {"name": "web"}, "gateway": {"httpRouteName": "web"}}]);
        let step = |traffic| json!({"replicas": 1, "traffic": traffic, "pause": {"duration": 5}});
        canary["steps"] = json!([step("10%"), step("30%"), {"replicas": "100%"}]);
        self.send("POST", STEPS, &rollout).await;
        // The operator waits for the CRD.
        tokio::time::sleep(Duration::from_secs(30)).await;
        self.send("POST", DEFINITIONS, &json!(simcluster::gateway::http_route_definition())).await;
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
        ] {
            let version =
                collection.split_once('/').unwrap().1.split_once("/namespaces").unwrap().0;
            let object = json!({"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec});
            self.send("POST", &format!("/{collection}"), &object).await;
        }
        let change = json!({
            "metadata": {"annotations": {"rollouts.kruise.io/in-progressing": "{}"}},
            "spec": {"paused": true, "template": {"spec": {"containers": [{"name": "main", "image": "app:v2"}]}}},
        });
        self.send("PATCH", &format!("{DEPLOYMENTS}/web"), &change).await;
    }
}

fn has_condition(rollout: &Value, field: &str, value: &str) -> bool {
    let mut conditions = rollout["status"]["conditions"].as_array().into_iter().flatten();
    conditions.any(|it| it[field] == value && it["status"] == "True")
}

fn allow_routing(stage: &mut Stage) {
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
        life.ends().await;
        let refused = stage.authorizer.seen().refused.clone();
        assert!(refused.is_empty(), "no rule covers these: {refused:#?}");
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
