//! The keys for Pods and their pace reach a cluster, go with the file, and come back on a rollback.

use release::model::{LaunchRequest, ReasonCode, ReleaseState, ReleaseVerb};
use serde_json::{Value, json};

use crate::harness::{
    Rig, TestCluster, TestDatabase, caller, edited, eventually, request, settings,
};

const KEYS: &str = "min_ready_seconds: 1
    pod_labels: {strategy: fast}
    pod_spec:
      shareProcessNamespace: true
      initContainers: [{name: setup, image: app}]";

fn stateful(version: &str, keys: &str) -> LaunchRequest {
    edited(request("web", version, &["a"]), "stages:", &format!("{keys}\n    stages:"))
}

fn deployment(version: &str, keys: &str) -> LaunchRequest {
    edited(stateful(version, keys), "StatefulSet", "Deployment")
}

/// What [`KEYS`] set.
fn values(workload: &Value) -> Value {
    let (spec, template) = (&workload["spec"], &workload["spec"]["template"]);
    json!([
        spec["minReadySeconds"],
        template["metadata"]["labels"]["strategy"],
        template["spec"]["shareProcessNamespace"],
        template["spec"]["initContainers"][0]["image"],
    ])
}

/// The plan's changes whose path has this text.
async fn planned(rig: &Rig, request: &LaunchRequest, text: &str) -> Vec<Value> {
    let changes = rig.releases.plan(&caller(), request).await.unwrap().changes.into_iter();
    changes.filter(|it| it.path.contains(text)).map(|it| json!([it.before, it.after])).collect()
}

async fn until_waiting(rig: &Rig, request: LaunchRequest) -> String {
    let id = rig.launch(request).await.id;
    rig.until_states(&id, &[ReleaseState::Waiting]).await;
    id
}

async fn roll_back(rig: &Rig, id: &str) {
    rig.verb(id, ReleaseVerb::Rollback).await;
    rig.until_all(id, ReasonCode::RolledBack).await;
}

async fn come_go_and_return(launch: fn(&str, &str) -> LaunchRequest, path: &str) {
    let rig = Rig::start(&["a"]).await;
    let live = async || values(&rig.cluster("a").get(path).await);
    let set = json!([1, "fast", true, "registry.example.com/app:v2"]);
    rig.install(launch("v1", "")).await;
    assert_eq!(planned(&rig, &launch("v2", KEYS), "minReady").await, [json!([null, 1])]);
    rig.install(launch("v2", KEYS)).await;
    assert_eq!(live().await, set);

    // The same image, so that nothing but the removal can start the rollout.
    let without = LaunchRequest { images: launch("v2", "").images, ..launch("v3", "") };
    for (field, before) in
        [("minReady", json!(1)), ("labels/strategy", json!("fast")), ("shareProcess", json!(true))]
    {
        assert_eq!(planned(&rig, &without, field).await, [json!([before, null])], "{field}");
    }
    let id = rig.install(without).await.id;
    assert_eq!(live().await, json!([null, null, null, null]));
    let pods = rig.cluster("a").get("pods").await;
    let mut pods = pods["items"].as_array().unwrap().iter();
    assert!(pods.all(|it| {
        it["spec"]["shareProcessNamespace"].is_null()
            || it["metadata"]["deletionTimestamp"].is_string()
    }));
    roll_back(&rig, &id).await;
    assert_eq!(live().await, set);
}

#[tokio::test]
async fn the_keys_of_a_statefulset_come_go_and_return() {
    come_go_and_return(stateful, "statefulsets/web-dev").await;
}

#[tokio::test]
async fn the_keys_of_a_deployment_come_go_and_return() {
    come_go_and_return(deployment, "deployments/web-dev").await;
}

#[tokio::test]
async fn each_cluster_gets_its_own_values() {
    let rig = Rig::start(&["a", "b"]).await;
    let overrides = "replicas: 4
        cluster_overrides: {b: {replicas: 2, pod_spec: {shareProcessNamespace: true}}}";
    let launch = edited(request("web", "v1", &["a", "b"]), "replicas: 4", overrides);
    let plan = rig.releases.plan(&caller(), &launch).await.unwrap();
    assert_eq!(plan.targets.iter().map(|it| it.replicas).collect::<Vec<_>>(), [4, 2]);
    rig.install(launch).await;
    for (name, pods, shares) in [("a", 4, Value::Null), ("b", 2, json!(true))] {
        let cluster = rig.cluster(name);
        assert_eq!(cluster.pods_at("v1").await, pods);
        assert_eq!(values(&cluster.get("statefulsets/web-dev").await)[2], shares);
    }
}

/// Waits until the Rollout has given the Deployment its own strategy back.
async fn bounds(rig: &Rig) -> Value {
    eventually("the Deployment's own strategy", async || {
        let deployment = rig.cluster("a").get("deployments/web-dev").await;
        let bounds = deployment["spec"]["strategy"].get("rollingUpdate")?;
        Some(json!([bounds["maxSurge"], bounds["maxUnavailable"]]))
    })
    .await
}

#[tokio::test]
async fn max_surge_follows_the_file_and_leaves_the_rest_of_the_strategy() {
    let rig = Rig::start(&["a"]).await;
    rig.install(deployment("v1", "")).await;
    let by_hand =
        json!({"spec": {"strategy": {"rollingUpdate": {"maxSurge": 4, "maxUnavailable": 0}}}});
    rig.cluster("a").send("PATCH", "deployments/web-dev", by_hand).await;
    rig.install(deployment("v2", "")).await;
    assert_eq!(bounds(&rig).await, json!([4, 0]));

    let surging = deployment("v3", "max_surge: 2");
    assert_eq!(planned(&rig, &surging, "/spec/strategy/r").await, [json!([4, 2])]);
    rig.install(surging).await;
    assert_eq!(bounds(&rig).await, json!([2, 0]));

    let without = deployment("v4", "");
    assert_eq!(planned(&rig, &without, "/spec/strategy/r").await, [json!([2, "25%"])]);
    let id = rig.install(without).await.id;
    assert_eq!(bounds(&rig).await, json!(["25%", 0]));
    roll_back(&rig, &id).await;
    assert_eq!(bounds(&rig).await, json!([2, 0]));
}

#[tokio::test]
async fn a_held_deployment_keeps_its_hold_and_gets_the_surge_of_the_version_that_stays() {
    let rig = Rig::start(&["a"]).await;
    let cluster = rig.cluster("a");
    rig.install(deployment("v1", "max_surge: 2")).await;
    let id = until_waiting(&rig, deployment("v2", "max_surge: 3\n    min_ready_seconds: 1")).await;
    let held = cluster.get("deployments/web-dev").await["spec"].take();
    assert_eq!(
        (&held["strategy"], &held["minReadySeconds"]),
        (&json!({"type": "Recreate"}), &json!(1))
    );
    assert_eq!(cluster.pods_at("v2").await, 1);
    let same = deployment("v3", "max_surge: 3");
    assert_eq!(planned(&rig, &same, "/spec/strategy/r").await, [json!(null); 0]);
    assert_eq!(planned(&rig, &same, "/spec/strategy/type").await, [json!(null); 0]);
    roll_back(&rig, &id).await;
    assert_eq!(bounds(&rig).await, json!([2, "25%"]));

    let id = until_waiting(&rig, deployment("v4", "max_surge: 3")).await;
    rig.verb(&id, ReleaseVerb::Cancel).await;
    rig.until_all(&id, ReasonCode::Cancelled).await;
    let id = until_waiting(&rig, deployment("v5", "")).await;
    for end in [ReasonCode::PhaseReached, ReasonCode::Succeeded] {
        rig.verb(&id, ReleaseVerb::Promote).await;
        rig.until_all(&id, end).await;
    }
    assert_eq!(bounds(&rig).await, json!(["25%", "25%"]));
}

#[tokio::test]
async fn a_rollback_restores_the_surge_of_a_deployment_that_was_taken_over() {
    let rig = Rig::start(&["a"]).await;
    let labels = json!({"app": "web-dev"});
    let containers = json!([{"name": "app", "image": "app:old"}]);
    let found = json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web-dev"},
        "spec": {
            "replicas": 4,
            "selector": {"matchLabels": labels},
            "strategy": {"rollingUpdate": {"maxSurge": 4}},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}},
        },
    });
    rig.cluster("a").send("POST", "deployments", found).await;
    let launch = deployment("v1", "max_surge: 1");
    eventually("the caches to have it", async || {
        (planned(&rig, &launch, "maxSurge").await == [json!([4, 1])]).then_some(())
    })
    .await;
    let id = rig.install(launch).await.id;
    assert_eq!(bounds(&rig).await[0], 1);
    roll_back(&rig, &id).await;
    assert_eq!(bounds(&rig).await[0], 4);
}

#[tokio::test]
async fn under_the_min_ready_strategy_the_files_values_are_planned_and_restored() {
    let gates = controller::Gates { min_ready_seconds_strategy: true, ..Default::default() };
    let clusters = [("a".to_owned(), TestCluster::with_gates(gates).await)];
    let rig = Rig::over(TestDatabase::sqlite(), clusters.into(), settings()).await;
    let min_ready = async || {
        rig.cluster("a").get("deployments/web-dev").await["spec"]["minReadySeconds"].take()
    };
    let own = async || {
        let is_own = |it: &Value| *it != i32::MAX - 1;
        let seconds =
            eventually("the end of the hold", async || Some(min_ready().await).filter(is_own));
        json!([seconds.await, bounds(&rig).await])
    };
    let keys = |surge: u8| format!("max_surge: {surge}\n    min_ready_seconds: 1");
    rig.install(deployment("v1", "max_surge: 2")).await;

    let id = until_waiting(&rig, deployment("v2", &keys(1))).await;
    assert_eq!(min_ready().await, i32::MAX - 1);
    // The step of 1 Pod, and the surge.
    assert_eq!(rig.cluster("a").pods_at("v2").await, 2);
    assert_eq!(planned(&rig, &deployment("v3", &keys(1)), "Seconds").await, [json!(null); 0]);
    assert_eq!(planned(&rig, &deployment("v3", ""), "Seconds").await, [json!([1, null])]);
    roll_back(&rig, &id).await;
    assert_eq!(own().await, json!([null, [2, "25%"]]));

    rig.install(deployment("v4", &keys(0))).await;
    assert_eq!(own().await, json!([1, [0, "25%"]]));
    rig.install(deployment("v5", "")).await;
    assert_eq!(own().await, json!([null, ["25%", "25%"]]));
}

#[tokio::test]
async fn min_ready_seconds_alone_restarts_no_pod_of_a_statefulset() {
    let rig = Rig::start(&["a"]).await;
    let cluster = rig.cluster("a");
    let pods = async || -> Vec<Value> {
        let pods = cluster.get("pods").await;
        pods["items"].as_array().unwrap().iter().map(|it| it["metadata"]["uid"].clone()).collect()
    };
    let launch = |version, keys| LaunchRequest {
        images: stateful("v1", "").images,
        ..stateful(version, keys)
    };
    rig.install(launch("v1", "")).await;
    let before = pods().await;
    for (version, keys, seconds) in
        [("v2", "min_ready_seconds: 1", json!(1)), ("v3", "", json!(null))]
    {
        rig.install(launch(version, keys)).await;
        assert_eq!(values(&cluster.get("statefulsets/web-dev").await)[0], seconds, "{version}");
        assert_eq!(pods().await, before, "{version}");
    }
}

/// For such a field, `false` is not the same as nothing.
#[tokio::test]
async fn a_field_that_is_false_reaches_the_pods() {
    let rig = Rig::start(&["a"]).await;
    rig.install(stateful("v1", "")).await;
    let launch = stateful("v2", "pod_spec: {automountServiceAccountToken: false}");
    rig.install(LaunchRequest { images: stateful("v1", "").images, ..launch }).await;
    let pod = rig.cluster("a").get("pods/web-dev-0").await;
    assert_eq!(pod["spec"]["automountServiceAccountToken"], false);
}

#[tokio::test]
async fn a_rollback_restores_min_ready_seconds_of_a_statefulset_that_was_taken_over() {
    let rig = Rig::start(&["a", "b"]).await;
    let had = [("a", json!(2)), ("b", json!(null))];
    let (labels, path) = (json!({"app": "web-dev"}), "statefulsets/web-dev");
    let containers = json!([{"name": "app", "image": "app:old"}]);
    for (name, seconds) in &had {
        let found = json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "web-dev"},
            "spec": {
                "replicas": 4,
                "minReadySeconds": seconds,
                "podManagementPolicy": "Parallel",
                "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}},
            },
        });
        rig.cluster(name).send("POST", "statefulsets", found).await;
    }
    let launch = edited(stateful("v1", "min_ready_seconds: 1"), r#"["a"]"#, "[a, b]");
    eventually("the caches to have them", async || {
        (planned(&rig, &launch, "minReady").await.len() == 2).then_some(())
    })
    .await;
    let id = rig.install(launch).await.id;
    assert_eq!(values(&rig.cluster("a").get(path).await)[0], 1);
    roll_back(&rig, &id).await;
    for (name, seconds) in had {
        assert_eq!(values(&rig.cluster(name).get(path).await)[0], seconds, "{name}");
    }
}
