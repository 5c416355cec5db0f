//! Rolling back while the operator is down, with just the roles of the chart.

use std::sync::Arc;

use futures::FutureExt;
use release::model::ReasonCode::{NoOperator, PhaseReached, RolledBack, Succeeded};
use release::model::ReleaseVerb;
use serde_json::{Value, json};
use simulation::Operator;
use view::Activity::Approval;
use view::RolloutAction::Rollback;

use super::permissions::{FOR_RELEASES, FOR_ROLLOUTS, grant, rules};
use super::{App, offer, watch};
use crate::harness::{TestCluster, caller, eventually};
use crate::operators::{HOME, at_first_phase, launch, replace_operator, start};

const ROUTES: &str = "/apis/gateway.networking.k8s.io/v1/namespaces/default/httproutes";
const AUTOSCALERS: &str = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";

/// One Ingress, `shop`, for all of these Deployments, and a Service and an HTTPRoute for each.
async fn expose(cluster: &TestCluster, names: &[&str]) {
    let (app, definition) =
        (App::web(cluster), json!(simcluster::gateway::http_route_definition()));
    app.send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition).await;
    let mut paths = Vec::new();
    for name in names {
        let selector = cluster.get(&format!("deployments/{name}")).await["spec"]["selector"].take();
        let spec = json!({"selector": selector["matchLabels"], "ports": [{"port": 80}]});
        cluster.send("POST", "services", json!({"metadata": {"name": name}, "spec": spec})).await;
        let route = json!({"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute",
            "metadata": {"name": name}, "spec": {"rules": [{"backendRefs": [{"name": name, "port": 80}]}]}});
        app.send("POST", ROUTES, route).await;
        let backend = json!({"service": {"name": name, "port": {"number": 80}}});
        paths.push(json!({"path": format!("/{name}"), "pathType": "Prefix", "backend": backend}));
    }
    let spec = json!({"rules": [{"http": {"paths": paths}}]});
    cluster.send("POST", "ingresses", json!({"metadata": {"name": "shop"}, "spec": spec})).await;
}

fn routed_plan(name: &str) -> Value {
    json!({
        "trafficRoutings": [{"service": name, "gracePeriodSeconds": 1,
            "ingress": {"name": "shop", "classType": "nginx"}, "gateway": {"httpRouteName": name}}],
        "steps": [{"replicas": 1, "traffic": "20%", "pause": {}}, {"replicas": "100%"}],
    })
}

/// The names and specs of what a release may change beside its workload.
async fn neighbours(cluster: &TestCluster) -> Vec<Value> {
    let mut lists = vec![cluster.get("services").await, cluster.get("ingresses").await];
    for path in [ROUTES, AUTOSCALERS] {
        lists.push(App::web(cluster).send("GET", path, Value::Null).await);
    }
    let all = lists.iter().flat_map(|it| it["items"].as_array().unwrap());
    all.map(|it| json!([it["metadata"]["name"], it["spec"]])).collect()
}

async fn until_routed(app: App<'_>) {
    eventually("the share", async || {
        let status = app.rollout().await["status"].take();
        assert!(!status["conditions"].to_string().contains("CannotRoute"), "{status}");
        (status["trafficShare"]["updated"] == 20).then_some(())
    })
    .await;
}

async fn kill_with_webhook(cluster: &TestCluster, operator: Operator) {
    operator.kill().await;
    cluster.harness.cluster.register_webhook_service(Arc::new(|_| {
        async { Err("connection refused".to_owned()) }.boxed()
    }));
}

async fn until_v2_is_gone(cluster: &TestCluster) {
    eventually("v2 to go", async || (cluster.pods_at("v2").await == 0).then_some(())).await;
}

#[tokio::test]
async fn the_button_restores_three_styles_that_share_an_ingress() {
    let (rig, operator) = start(Some(HOME)).await;
    let (cluster, names) = (rig.cluster("a"), ["batches", "extra", "green"]);
    let apps = names.map(|name| App { name, ..App::web(cluster) });
    futures::future::join_all(apps.map(App::install)).await;
    expose(cluster, &names).await;
    for app in apps {
        let mut plan = routed_plan(app.name);
        let strategy = if app.name == "green" {
            json!({"canary": null, "blueGreen": plan})
        } else {
            plan["enableExtraWorkloadForCanary"] = json!(app.name == "extra");
            json!({"canary": plan})
        };
        app.patch(json!({"spec": {"strategy": strategy}})).await;
        let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": app.name});
        let spec = json!({"scaleTargetRef": target, "minReplicas": 4, "maxReplicas": 8});
        app.send("POST", AUTOSCALERS, json!({"metadata": {"name": app.name}, "spec": spec})).await;
        eventually("the operator to see the plan", async || {
            let it = app.rollout().await;
            (it["status"]["observedGeneration"] == it["metadata"]["generation"]).then_some(())
        })
        .await;
    }
    let before = neighbours(cluster).await;
    grant(cluster, rules(FOR_ROLLOUTS)).await;
    let (server, dashboard) = (rig.releases.rollouts().await.unwrap(), watch(cluster));
    let offers = futures::future::join_all(apps.map(async |app| {
        app.deploy("v2").await;
        until_routed(app).await;
        offer(&app.until(&server, Approval, "v2").await, Rollback)
    }))
    .await;
    assert_eq!(cluster.get("ingresses").await["items"].as_array().unwrap().len(), 4);

    kill_with_webhook(cluster, operator).await;
    for ((app, offer), site) in apps.into_iter().zip(offers).zip([&dashboard, &server, &server]) {
        app.press(site, &offer).await.unwrap();
        let status = app.rollout().await["status"].take();
        assert_eq!((status.get("traffic"), status.get("trafficShare")), (None, None));
    }
    assert_eq!(neighbours(cluster).await, before);
    until_v2_is_gone(cluster).await;
}

#[tokio::test]
async fn without_the_rules_for_routing_the_button_is_off_only_while_the_operator_is_down() {
    let (rig, operator) = start(Some(HOME)).await;
    let web = App::web(rig.cluster("a")).install().await;
    expose(web.cluster, &["web"]).await;
    web.patch(json!({"spec": {"strategy": {"canary": routed_plan("web")}}})).await;
    let unrouted = FOR_ROLLOUTS.split_once(".Values.trafficRouting").unwrap().0;
    grant(web.cluster, [rules(FOR_RELEASES), rules(unrouted)].concat()).await;
    web.deploy("v2").await;
    let rollouts = rig.releases.rollouts().await.unwrap();
    assert!(offer(&web.until(&rollouts, Approval, "v2").await, Rollback).refused.is_none());

    kill_with_webhook(web.cluster, operator).await;
    let lease = format!("/apis/coordination.k8s.io/v1/namespaces/{HOME}/leases/sluice");
    web.send("PATCH", &lease, json!({"spec": {"renewTime": "2020-01-01T00:00:00.000000Z"}})).await;
    let refused = eventually("the refusal", async || {
        offer(&rollouts.detail(&caller(), &web.key()).await.ok()?, Rollback).refused
    })
    .await;
    for part in ["get services", "patch httproutes", "delete ingresses", "trafficRouting.enabled"] {
        assert_eq!(refused.message.matches(part).count(), 1, "{}", refused.message);
    }
}

#[tokio::test]
async fn a_release_goes_back_at_once_unless_that_would_skip_steps() {
    let (rig, operator) = start(Some(HOME)).await;
    let cluster = rig.cluster("a");
    rig.install(launch("done", "Deployment", "v8")).await;
    let finished = rig.launch(launch("done", "Deployment", "v9")).await.id;
    eventually("the last phase", async || {
        let rests = [PhaseReached, Succeeded];
        if rig.until(&finished, |it| rests.contains(&it.reason.code)).await.reason.code == Succeeded
        {
            return Some(());
        }
        rig.verb(&finished, ReleaseVerb::Promote).await;
        None
    })
    .await;
    let id = at_first_phase(&rig, "web", "Deployment").await;
    let by_default = FOR_ROLLOUTS.split_once(".Values.api.readLogs").unwrap().0;
    grant(cluster, [rules(FOR_RELEASES), rules(by_default)].concat()).await;
    kill_with_webhook(cluster, operator).await;
    rig.verb(&finished, ReleaseVerb::Rollback).await;
    rig.verb(&id, ReleaseVerb::Rollback).await;
    until_v2_is_gone(cluster).await;
    rig.until_all(&id, NoOperator).await;
    assert_eq!(cluster.pods_at("v8").await, 0);

    let _operator = replace_operator(cluster).await;
    rig.until_all(&id, RolledBack).await;
    let again = rig.launch(launch("web", "Deployment", "v2")).await.id;
    rig.until_all(&again, PhaseReached).await;
}
