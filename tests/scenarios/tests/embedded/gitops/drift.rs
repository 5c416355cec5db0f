//! What Argo CD takes for a difference from Git. Like Flux, it compares the live object with a dry run of the apply.

use scenarios::env::{AUTOSCALERS, Env, Kind};

use super::*;

const SERVICES: Kind = Kind("/api/v1", "services");
const ROUTES: Kind = Kind("/apis/gateway.networking.k8s.io/v1", "httproutes");

/// The application in Git. Each object has `number` in a field next to those that a release changes, or in one.
fn manifests(image: &str, number: u32) -> [(Kind, Value); 4] {
    let of = |kind: Kind, name: &str, spec: Value| {
        let version = kind.api_version().trim_start_matches("/api/");
        (
            kind,
            json!({"apiVersion": version, "kind": name, "metadata": {"name": "web"}, "spec": spec}),
        )
    };
    let mut deployment = scenarios::applier::workload(DEPLOYMENTS, image);
    deployment["spec"]["minReadySeconds"] = json!(number);
    deployment["spec"]["progressDeadlineSeconds"] = json!(300);
    let rules = json!([{"backendRefs": [{"name": "web", "port": 80, "weight": number}]}]);
    let scaling = json!({
        "scaleTargetRef": DEPLOYMENTS.named("web"), "maxReplicas": 8 + number,
        "behavior": {"scaleUp": {"selectPolicy": "Min"}},
    });
    let ports = json!([{"port": 80, "targetPort": number}]);
    [
        of(SERVICES, "Service", json!({"selector": {"app": "web"}, "ports": ports})),
        of(ROUTES, "HTTPRoute", json!({"parentRefs": [{"name": "edge"}], "rules": rules})),
        of(AUTOSCALERS, "HorizontalPodAutoscaler", scaling),
        (DEPLOYMENTS, deployment),
    ]
}

async fn apply(env: &Env, kind: Kind, manifest: &Value, options: &str) -> Value {
    let path = format!("{}?fieldManager=argocd&force=true{options}", env.path(kind, "web"));
    env.send("PATCH", &path, "application/apply-patch+yaml", manifest).await.unwrap()
}

async fn sync(env: &Env, image: &str) {
    for (kind, manifest) in manifests(image, 1) {
        apply(env, kind, &manifest, "").await;
    }
    tokio::time::sleep(Duration::from_secs(90)).await;
}

async fn out_of_sync(page: &Page, env: &Env, image: &str, number: u32) -> Vec<Kind> {
    let mut kinds = Vec::new();
    for (kind, manifest) in manifests(image, number) {
        let both =
            [env.get(kind, "web").await.unwrap(), apply(env, kind, &manifest, "&dryRun=All").await];
        let [live, predicted] = both.map(|it| {
            let it = page.argo_compares(&it);
            json!([it["spec"], it["metadata"]["labels"], it["metadata"]["annotations"]])
        });
        if live != predicted {
            println!("live: {live}\npredicted: {predicted}");
            kinds.push(kind);
        }
    }
    kinds
}

#[test]
#[ignore = "needs jq"]
fn a_release_is_no_difference_and_an_edit_in_git_is_one() {
    for (style, mut plan) in [
        ("canary", json!({})),
        ("canary", json!({"enableExtraWorkloadForCanary": true})),
        ("blueGreen", json!({})),
    ] {
        plan["steps"] = json!([{"replicas": 1, "traffic": "20%", "pause": {}}]);
        plan["trafficRoutings"] = json!([{"service": "web", "gateway": {"httpRouteName": "web"}}]);
        play(&RELEASED.path("default"), async |web| {
            let (client, namespace) = (web.client.clone(), "default".to_owned());
            let look = Duration::from_secs(1);
            let env = Env { client, namespace, look, services: Default::default(), patience: 1 };
            let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
            let definition = json!(simcluster::gateway::http_route_definition());
            send(&web.client, "POST", definitions, &definition).await.unwrap();
            let mut rollout = scenarios::applier::rollout(DEPLOYMENTS, &Value::Null);
            rollout["spec"]["strategy"] = json!({style: plan});
            env.create(RELEASED, &rollout).await.unwrap();
            sync(&env, "app:v1").await;
            sync(&env, "app:v2").await;
            assert_eq!(out_of_sync(&web.page, &env, "app:v2", 1).await, [], "{plan}");
            let edited = out_of_sync(&web.page, &env, "app:v2", 2).await;
            assert_eq!(edited, [SERVICES, AUTOSCALERS, DEPLOYMENTS], "{plan}");
            sync(&env, "app:v1").await;
            assert_eq!(out_of_sync(&web.page, &env, "app:v1", 1).await, [], "{plan}");
            assert!(out_of_sync(&web.page, &env, "app:v1", 2).await.contains(&ROUTES), "{plan}");
        });
    }
}

#[test]
#[ignore = "needs lua5.1"]
fn an_autoscaler_is_degraded_only_by_its_own_faults() {
    for (target, condition, holds, reason, expect) in [
        ("web-DisableByRollout", "AbleToScale", "False", "FailedGetScale", "Healthy"),
        ("wbe", "AbleToScale", "False", "FailedGetScale", "Degraded"),
        ("web", "ScalingActive", "False", "FailedGetResourceMetric", "Degraded"),
        ("web", "ScalingActive", "False", "ScalingDisabled", "Healthy"),
        ("web", "ScalingLimited", "True", "ScaleUpLimit", "Healthy"),
    ] {
        let autoscaler = json!({
            "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
            "spec": {"scaleTargetRef": {"name": target}},
            "status": {"conditions": [{"type": condition, "status": holds, "reason": reason, "message": ""}]},
        });
        assert_eq!(Page::read().argo_health(&autoscaler), expect, "{autoscaler}");
    }
}
