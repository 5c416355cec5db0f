//! The embedded cluster without an operator: tests write the statuses themselves.

use std::sync::Arc;
use std::time::Duration;

use kube::Client;
use objects::Front;
use serde_json::{Value, json};
use simcluster::cluster::{Options, SimCluster};
use support::tokio_clock;
use verbs::{Session, resource};

use super::noon;

/// Namespace `default` of a cluster that knows our resources.
pub async fn embedded() -> Session {
    let clock = noon();
    let options = Options {
        start_up: jiff::SignedDuration::from_secs(1),
        ..Options::new(1, Arc::new(move || clock.now()))
    };
    let cluster = SimCluster::new(options);
    tokio::spawn(cluster.drive());
    let client = Client::new(cluster.router(), "default");
    let session = Session::new(client, "default", "http://embedded", noon());
    let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    for crd in resources::crds() {
        let mut crd = serde_json::to_value(crd).expect("the fixture works");
        // Nobody is there to convert, and one version is asked for.
        crd["spec"]["conversion"] = json!({"strategy": "None"});
        session.create(path, &crd, "crd").await.expect("the fixture works");
    }
    let rollouts = resource::collection(Front::Rollout, None);
    until(async || session.list(&rollouts, "rollouts").await.ok()).await;
    session
}

/// Polls until there is a result.
pub async fn until<T>(look: impl AsyncFn() -> Option<T>) -> T {
    let attempt = async || look().await.ok_or(());
    let found = tokio_clock::poll(Duration::from_secs(60), Duration::from_millis(100), attempt);
    found.await.expect("a minute is enough")
}

/// Creates a workload of this kind, named `web`, with three Pods of v1, and waits until they are there.
pub async fn workload(session: &Session, kind: &str) {
    let path = path(kind);
    let mut object = json!({
        "apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "web"},
        "spec": {
            "selector": {"matchLabels": {"app": "web"}},
            "template": {
                "metadata": {"labels": {"app": "web"}},
                "spec": {"containers": [{"name": "a", "image": "web:v1"}]},
            },
        },
    });
    if kind != "DaemonSet" {
        object["spec"]["replicas"] = json!(3);
    }
    if kind == "StatefulSet" {
        object["spec"]["serviceName"] = json!("web");
        // As a release holds it.
        object["spec"]["updateStrategy"] =
            json!({"type": "RollingUpdate", "rollingUpdate": {"partition": 3}});
    }
    session.create(&path, &object, "workload").await.expect("the fixture works");
    until(async || {
        let status =
            session.get(&format!("{path}/web"), "web").await.expect("the fixture works")["status"]
                .clone();
        let ready = if kind == "DaemonSet" { "numberReady" } else { "readyReplicas" };
        (status[ready] == 3).then_some(())
    })
    .await;
}

/// Sets the workload's image and holds the change, as the webhook would.
pub async fn release(session: &Session, kind: &str, image: &str) -> Value {
    let path = format!("{}/web", path(kind));
    let mut spec = json!({"template": {"spec": {"containers": [{"name": "a", "image": image}]}}});
    match kind {
        "Deployment" => {
            spec["paused"] = json!(true);
            spec["strategy"] = json!({"type": "Recreate", "rollingUpdate": null});
        }
        "DaemonSet" => {
            spec["updateStrategy"] = json!({"type": "OnDelete", "rollingUpdate": null});
        }
        _ => {}
    }
    let mark = json!({"rollouts.kruise.io/in-progressing": "{\"rolloutName\":\"web\"}"});
    let body = json!({"metadata": {"annotations": mark}, "spec": spec});
    session.merge(&path, &body, "web").await.expect("the fixture works");
    until(async || {
        let seen = session.get(&path, "web").await.expect("the fixture works");
        (seen["status"]["observedGeneration"] == seen["metadata"]["generation"]).then_some(seen)
    })
    .await
}

/// Creates the workload's Rollout with these fields in `status` and `canaryStatus`.
pub async fn rollout(session: &Session, kind: &str, status: &Value, canary: &Value) {
    let mut object = super::web::rollout_at(status, canary);
    object["spec"]["workloadRef"]["kind"] = json!(kind);
    let written = object["status"].clone();
    object["metadata"] = json!({"name": "web"});
    let path = resource::collection(Front::Rollout, Some("default"));
    session.create(&path, &object, "rollout").await.expect("the fixture works");
    let status = json!({"status": written});
    session
        .merge(&format!("{path}/web/status"), &status, "rollout")
        .await
        .expect("the fixture works");
}

/// Path of all of this kind.
pub fn path(kind: &str) -> String {
    format!("/apis/apps/v1/namespaces/default/{}s", kind.to_lowercase())
}
