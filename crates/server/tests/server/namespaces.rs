//! Services that name their namespace, and their StatefulSet's Service.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use http::StatusCode;
use release::model::ReasonCode::{NamespaceUnavailable, PhaseReached, RolledBack, Succeeded};
use release::model::ReleaseVerb::{Promote, Rollback};
use release::model::{LaunchRequest, ListQuery, ReleaseState, RetireRequest};
use release::settings::ClusterSettings;
use release::{ErrorCode, ReleaseSettings};
use serde_json::{Value, json};
use simulation::send;

use crate::freezes::freeze;
use crate::harness::{
    Interference, Rig, TestCluster, TestDatabase, call, caller, edited, eventually,
    on_both_databases, request,
};

const APPS: &str = "/apis/apps/v1/namespaces";
const ROLLOUTS: &str = "/apis/bedrock.operator.slack.com/v1/namespaces";

fn with_key(key: &str, request: LaunchRequest) -> LaunchRequest {
    edited(request, "    containers:", &format!("    {key}\n    containers:"))
}

fn in_data(service: &str, version: &str) -> LaunchRequest {
    with_key("namespace: data", request(service, version, &["a"]))
}

fn in_prod(request: LaunchRequest) -> LaunchRequest {
    LaunchRequest { stage: "prod".into(), ..edited(request, "dev:", "prod:") }
}

fn allow(settings: &mut ReleaseSettings) {
    settings.stages[0].namespaces = vec!["data".into(), "search".into()];
    settings.timings.silent_after = Duration::from_secs(3);
}

async fn create_namespace(cluster: &TestCluster, name: &str) {
    let body = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
    send(&cluster.client, "POST", "/api/v1/namespaces", &body).await.unwrap();
}

/// The cluster `a` has the namespaces that `dev` may name.
async fn start(database: TestDatabase) -> Rig {
    let rig = Rig::on(database, &["a"], allow).await;
    for name in ["data", "search"] {
        create_namespace(rig.cluster("a"), name).await;
    }
    rig
}

async fn refusal(rig: &Rig, request: LaunchRequest) -> String {
    rig.releases.plan(&caller(), &request).await.unwrap_err().to_string()
}

#[track_caller]
fn assert_says(text: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| text.contains(part)), "{text}");
}

/// The image tags of the Pods in a namespace of `a`, in order.
async fn tags(rig: &Rig, namespace: &str) -> String {
    let path = format!("/api/v1/namespaces/{namespace}/pods");
    let pods = send(&rig.cluster("a").client, "GET", &path, &Value::Null).await.unwrap();
    let pods = pods["items"].as_array().unwrap().iter();
    let staying = pods.filter(|pod| pod["metadata"]["deletionTimestamp"].is_null());
    let mut tags: Vec<_> =
        staying.map(|pod| resources::version::pod_version(pod).version).collect();
    tags.sort();
    tags.join(" ")
}

async fn expect_workloads(rig: &Rig, expected: &[&str]) {
    eventually(&format!("the workloads {expected:?}"), async || {
        let all = rig.releases.workloads(&caller(), &ListQuery::default()).await.unwrap().items;
        let line = |it: &release::model::WorkloadView| {
            let version = it.version.as_deref().unwrap_or("-");
            format!("{}/{} {version} {}", it.namespace, it.name, it.state)
        };
        all.iter().map(line).eq(expected.iter().copied()).then_some(())
    })
    .await;
}

fn refuse(cluster: &TestCluster, path: &'static str, code: StatusCode) {
    cluster
        .interfere(move |it| it.uri().path().contains(path).then_some(Interference::Refuse(code)));
}

on_both_databases!(a_release_stays_in_its_namespace_through_a_restart_without_the_setting);
async fn a_release_stays_in_its_namespace_through_a_restart_without_the_setting(
    database: TestDatabase,
) {
    let mut rig = start(database).await;
    rig.install(in_data("web", "v1")).await;
    let plan = rig.releases.plan(&caller(), &in_data("web", "v2")).await.unwrap();
    assert_eq!(plan.rollback.unwrap().to_version, "v1");
    assert_eq!(plan.namespace.as_deref(), Some("data"));
    assert_eq!(plan.changes[0].object.namespace, "data");
    let id = rig.launch(in_data("web", "v2")).await.id;
    assert_eq!(rig.until_all(&id, PhaseReached).await.targets[0].namespace, "data");
    assert_eq!(tags(&rig, "data").await, "v1 v1 v1 v2");

    rig.restart_with(|settings| settings.stages[0].namespaces.clear()).await;
    assert_says(&refusal(&rig, in_data("web", "v3")).await, &["limits dev to default"]);
    rig.verb(&id, Promote).await;
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(tags(&rig, "data").await, "v1 v1 v2 v2");
    eventually("the Pods", async || {
        let grid = rig.releases.pods(&caller(), &id, "a", true).await.unwrap();
        (grid.nodes.values().flatten().count() == 4).then_some(())
    })
    .await;
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    assert_eq!([tags(&rig, "data").await, tags(&rig, "default").await], ["v1 v1 v1 v1", ""]);
    rig.restart().await;
    expect_workloads(&rig, &["data/web-dev v1 done"]).await;
}

#[tokio::test]
async fn a_deployment_goes_through_its_phases_in_a_namespace_of_its_stage() {
    let rig = start(TestDatabase::sqlite()).await;
    let web = |version| edited(in_data("web", version), "StatefulSet", "Deployment");
    rig.install(web("v1")).await;
    let id = rig.launch(LaunchRequest { phases: vec![50, 100], ..web("v2") }).await.id;
    rig.until_all(&id, PhaseReached).await;
    rig.verb(&id, Promote).await;
    rig.until_all(&id, Succeeded).await;
    assert_eq!(tags(&rig, "data").await, "v2 v2 v2 v2");
    assert_says(
        &refusal(&rig, in_prod(web("v3"))).await,
        &["web in prod may not use the namespace data in a", "namespaces of prod"],
    );
    rig.install(in_prod(with_key("namespace: default", request("web", "v4", &["a"])))).await;
    expect_workloads(&rig, &["data/web-dev v2 done", "default/web-prod v4 done"]).await;
}

#[tokio::test]
async fn a_namespace_is_watched_only_where_and_while_it_is_needed() {
    let mut rig = Rig::with(&["a", "b"], allow).await;
    create_namespace(rig.cluster("a"), "data").await;
    let watches = Arc::new(Mutex::new(Vec::new()));
    for name in ["a", "b"] {
        let watches = Arc::clone(&watches);
        rig.cluster(name).interfere(move |it| {
            let path = it.uri().path().strip_suffix("/statefulsets")?.strip_prefix(APPS)?;
            if !it.uri().query()?.contains("watch=true") {
                watches.lock().unwrap().push(format!("{name}{path}"));
            }
            None
        });
    }
    let listed = || {
        watches
            .lock()
            .unwrap()
            .iter()
            .filter(|it| !it.ends_with("default"))
            .cloned()
            .collect::<Vec<_>>()
    };
    rig.restart_with(|settings| settings.timings.planned_watch = Duration::from_secs(2)).await;
    rig.install(request("shop", "v1", &["a", "b"])).await;
    refusal(&rig, with_key("namespace: kube-system", request("web", "v1", &["a"]))).await;
    assert_eq!(listed(), [""; 0]);

    rig.releases.plan(&caller(), &in_data("web", "v1")).await.unwrap();
    let until_watched = async |count| {
        eventually("the watches", async || {
            (rig.releases.fleet().namespace_count() == count).then_some(())
        })
        .await;
    };
    until_watched(2).await;
    rig.install(in_data("web", "v1")).await;
    tokio::time::sleep(Duration::from_millis(2500)).await;
    until_watched(3).await;
    assert_eq!(listed(), ["a/data", "a/data"]);
    rig.releases.retire(&call(), "web", &RetireRequest::default()).await.unwrap();
    until_watched(2).await;
}

#[tokio::test]
async fn a_forbidden_namespace_affects_only_its_services() {
    let mut rig = start(TestDatabase::sqlite()).await;
    rig.install(in_data("web", "v1")).await;
    let id = rig.launch(in_data("web", "v2")).await.id;
    rig.until_all(&id, PhaseReached).await;
    refuse(rig.cluster("a"), "/namespaces/data", StatusCode::FORBIDDEN);
    rig.restart().await;

    let release = rig.until_all(&id, NamespaceUnavailable).await;
    let reason = &release.targets[0].reason;
    assert_says(&reason.message, &["namespace data in a", "refused"]);
    assert_says(reason.remedy.as_ref().unwrap(), &["permissions"]);
    assert_eq!(reason.command.as_deref(), Some("kubectl --context a -n data get rolebindings"));
    assert_says(
        &refusal(&rig, in_data("cache", "v1")).await,
        &["can't read the namespace data in a"],
    );
    let plan = rig.releases.plan(&caller(), &in_data("web", "v3")).await.unwrap();
    assert_eq!(plan.targets[0].reason.as_ref().unwrap().code, NamespaceUnavailable);
    assert_eq!(plan.phases, [1, 50, 100], "an empty cache is no first install");

    rig.install(request("shop", "v1", &["a"])).await;
    let clusters = rig.releases.clusters(&caller(), &ListQuery::default()).await.unwrap().items;
    assert!(clusters[0].answers && clusters[0].message.is_none());
    assert!(rig.events().await.iter().all(|it| it.kind != "cluster.silent"));
    rig.cluster("a").interfere(|_| None);
    rig.until_states(&id, &[ReleaseState::Waiting]).await;
}

#[tokio::test]
async fn a_missing_namespace_is_named_by_the_plan_or_else_by_the_write() {
    let rig = Rig::with(&["a"], allow).await;
    assert_says(
        &refusal(&rig, in_data("web", "v1")).await,
        &["a has no namespace data", "Create it"],
    );
    rig.cluster("a").interfere(|it| {
        let is_namespace = it.uri().path() == "/api/v1/namespaces/data";
        is_namespace.then_some(Interference::Refuse(StatusCode::FORBIDDEN))
    });
    let id = rig.launch(in_data("web", "v1")).await.id;
    assert_eq!(rig.until_all(&id, NamespaceUnavailable).await.state, ReleaseState::Blocked);
    create_namespace(rig.cluster("a"), "data").await;
    rig.until_all(&id, Succeeded).await;
}

#[tokio::test]
async fn a_service_moves_only_after_it_is_retired() {
    let rig = start(TestDatabase::sqlite()).await;
    rig.install(request("web", "v1", &["a"])).await;
    rig.install(with_key("namespace: default", request("web", "v2", &["a"]))).await;
    assert_says(
        &refusal(&rig, in_data("web", "v3")).await,
        &["namespace default of a, and can't move to data", "retire web in dev"],
    );
    rig.releases.retire(&call(), "web", &RetireRequest::default()).await.unwrap();
    let plan = rig.releases.plan(&caller(), &in_data("web", "v3")).await.unwrap();
    assert_eq!((plan.phases, plan.rollback), (vec![100], None));
    rig.install(in_data("web", "v3")).await;
    rig.install(in_data("web", "v4")).await;
    assert_eq!(
        [tags(&rig, "data").await, tags(&rig, "default").await],
        ["v4 v4 v4 v4", "v2 v2 v2 v2"]
    );
    expect_workloads(&rig, &["data/web-dev v4 done"]).await;
    assert_says(&refusal(&rig, request("web", "v5", &["a"])).await, &["Keep namespace: data"]);
}

#[tokio::test]
async fn a_held_move_does_not_reopen_the_namespace_that_was_given_up() {
    let rig = start(TestDatabase::sqlite()).await;
    rig.install(request("web", "v1", &["a"])).await;
    let old = rig.install(request("web", "v2", &["a"])).await.id;
    rig.releases.retire(&call(), "web", &RetireRequest::default()).await.unwrap();
    freeze(&rig.releases).await;
    assert_eq!(rig.launch(in_data("web", "v3")).await.state, ReleaseState::Held);
    assert_eq!(rig.try_verb(&old, Rollback).await.unwrap_err().code(), ErrorCode::NotLatest);
}

#[tokio::test]
async fn a_new_database_learns_the_namespace_and_the_service_name_from_the_workload() {
    let mut rig = start(TestDatabase::sqlite()).await;
    let web = |version| with_key("service_name: web", in_data("web", version));
    rig.install(web("v1")).await;
    rig.install(request("shop", "v1", &["a"])).await;
    rig.kill().await;
    rig.database = TestDatabase::sqlite();
    rig.restart().await;

    let unnamed = || request("web", "v2", &["a"]);
    refuse(rig.cluster("a"), "/namespaces/data", StatusCode::BAD_GATEWAY);
    assert_says(&refusal(&rig, unnamed()).await, &["has not said whether it runs in data"]);
    rig.cluster("a").interfere(|_| None);
    for moved in [unnamed(), with_key("namespace: search", unnamed())] {
        assert_says(&refusal(&rig, moved).await, &["namespace data of a", "delete its objects"]);
    }
    assert_says(&refusal(&rig, in_data("shop", "v2")).await, &["Leave namespace out"]);
    assert_says(&refusal(&rig, in_data("web", "v2")).await, &["Keep service_name: web"]);
    let plan = rig.releases.plan(&caller(), &web("v2")).await.unwrap();
    assert_eq!(plan.rollback.unwrap().to_version, "v1");
}

#[tokio::test]
async fn a_service_name_can_be_neither_changed_nor_added_nor_removed() {
    let mut rig = Rig::start(&["a"]).await;
    let named = |service, name: &str, version| {
        with_key(&format!("service_name: {name}"), request(service, version, &["a"]))
    };
    rig.install(named("web", "peers", "v1")).await;
    rig.install(request("shop", "v1", &["a"])).await;
    for reachable in [true, false] {
        rig.cluster("a").set_reachable(reachable);
        rig.restart().await;
        for changed in [named("web", "other", "v2"), request("web", "v2", &["a"])] {
            assert_says(
                &refusal(&rig, changed).await,
                &["web-dev has the service_name peers in a"],
            );
        }
        assert_says(&refusal(&rig, named("shop", "shop", "v2")).await, &["Leave service_name out"]);
        rig.releases.plan(&caller(), &named("web", "peers", "v2")).await.unwrap();
    }
}

#[tokio::test]
async fn an_adopted_workload_keeps_its_service_name() {
    let mut rig = start(TestDatabase::sqlite()).await;
    let client = &rig.cluster("a").client.clone();
    let set = |name: &str| {
        let (labels, image) = (json!({"app": name}), "registry.example.com/app:v0");
        json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": {
            "replicas": 4, "serviceName": "peers", "podManagementPolicy": "Parallel",
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": image}]}},
        }})
    };
    send(client, "POST", &format!("{APPS}/data/statefulsets"), &set("web-dev")).await.unwrap();
    let rollouts = format!("{ROLLOUTS}/data/statefulsetrollouts");
    for name in ["shop-dev", "cart-dev"] {
        let rollout = json!({
            "apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
            "metadata": {"name": name},
            "spec": {"percent": 100, "rolloutIdentity": "by-hand", "statefulset": set(name)},
        });
        send(client, "POST", &rollouts, &rollout).await.unwrap();
    }
    eventually("the Pods", async || {
        (tags(&rig, "data").await.split(' ').count() == 12).then_some(())
    })
    .await;
    for service in ["web", "shop"] {
        let other = with_key("service_name: other", in_data(service, "v1"));
        assert_says(&refusal(&rig, other).await, &["Keep service_name: peers"]);
        let id = rig.install(in_data(service, "v1")).await.id;
        rig.verb(&id, Rollback).await;
        rig.until_all(&id, RolledBack).await;
        rig.install(in_data(service, "v2")).await;
        rig.install(with_key("service_name: peers", in_data(service, "v3"))).await;
    }
    rig.install(in_data("cart", "v3")).await;
    assert_eq!(tags(&rig, "data").await, ["v3"; 12].join(" "));

    // A plan can't see the name while the cluster is silent.
    rig.cluster("a").set_reachable(false);
    rig.restart().await;
    let id = rig.launch(LaunchRequest { phases: vec![100], ..in_data("cart", "v4") }).await.id;
    rig.cluster("a").set_reachable(true);
    rig.until_all(&id, Succeeded).await;
    let rollout = send(client, "GET", &format!("{rollouts}/cart-dev"), &Value::Null).await.unwrap();
    assert_eq!(rollout["spec"]["statefulset"]["spec"]["serviceName"], "peers");
}

#[tokio::test]
async fn clusters_that_are_namespaces_of_one_keep_their_stages_apart() {
    let rig = Rig::with(&[], |settings| {
        settings.stages[0].namespaces = vec!["data".into(), "live".into()];
        settings.stages[2].clusters = Some(vec!["prod".into()]);
    })
    .await;
    let cluster = TestCluster::start().await;
    for (name, namespace) in [("a", "lab"), ("b", "data"), ("prod", "live")] {
        create_namespace(&cluster, namespace).await;
        let settings = ClusterSettings {
            name: name.into(),
            namespace: Some(namespace.into()),
            ..ClusterSettings::default()
        };
        let address = Some("https://one.invalid".to_owned());
        rig.releases.fleet().insert_at(settings, cluster.client.clone(), address);
    }
    let live = with_key("namespace: live", request("web", "v1", &["a"]));
    assert_says(&refusal(&rig, live).await, &["prod has the same API server", "to prod"]);
    let twice = with_key("namespace: data", request("web", "v1", &["a", "b"]));
    assert_says(&refusal(&rig, twice).await, &["both would write data/web-dev"]);

    rig.install(request("web", "v1", &["b"])).await;
    assert_says(&refusal(&rig, in_data("web", "v2")).await, &["Keep only b"]);
    rig.install(request("web", "v2", &["a", "b"])).await;
    expect_workloads(&rig, &["lab/web-dev v2 done", "data/web-dev v2 done"]).await;
}

#[tokio::test]
async fn one_launch_reaches_different_clusters_behind_one_address() {
    let rig = Rig::with(&["a", "b"], allow).await;
    for name in ["a", "b"] {
        let cluster = rig.cluster(name);
        create_namespace(cluster, "data").await;
        let settings = ClusterSettings { name: name.into(), ..ClusterSettings::default() };
        let address = Some("https://gateway.invalid".to_owned());
        rig.releases.fleet().insert_at(settings, cluster.client.clone(), address);
    }
    rig.install(request("shop", "v1", &["a", "b"])).await;
    rig.install(with_key("namespace: data", request("web", "v1", &["a", "b"]))).await;
    let (shop, web) = ("default/shop-dev v1 done", "data/web-dev v1 done");
    expect_workloads(&rig, &[shop, shop, web, web]).await;
}
