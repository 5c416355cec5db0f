//! Aborting a release with traffic routing while the operator is down.

use std::time::Duration;

use fakeapi::embedded::{embedded, path, release, rollout, workload};
use serde_json::{Value, json};
use verbs::change::{RolloutVerb, apply};
use verbs::name::RolloutName;

const SERVICES: &str = "/api/v1/namespaces/default/services";
const INGRESSES: &str = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";
const ROLLOUT: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts/web";

#[tokio::test(start_paused = true)]
async fn traffic_leaves_the_new_pods_a_grace_period_before_they_go() {
    let session = embedded().await;
    let get = async |path: &str| session.find(path, "object").await.unwrap().unwrap_or_default();
    workload(&session, "StatefulSet").await;
    let set = format!("{}/web", path("StatefulSet"));
    let stable = get(&set).await["status"]["updateRevision"].clone();
    release(&session, "StatefulSet", "web:v2").await;
    let traffic = json!({
        "service": "web", "ingress": "web", "pinnedRevision": stable, "canaryRevision": "new", "weight": 20,
    });
    rollout(
        &session,
        "StatefulSet",
        &json!({"traffic": traffic}),
        &json!({"stableRevision": stable}),
    )
    .await;
    let conditions = get(ROLLOUT).await["status"]["conditions"].take();
    let mut diverged = conditions.as_array().unwrap().clone();
    diverged.push(
        json!({"type": "TrafficDiverged", "status": "True", "reason": "StableDown", "message": ""}),
    );
    let status = json!({"conditions": diverged, "trafficShare": {"updated": 100, "stable": 0}});
    session
        .merge(&format!("{ROLLOUT}/status"), &json!({"status": status}), "rollout")
        .await
        .unwrap();
    for (name, revision) in [("web", &stable), ("web-canary", &json!("new"))] {
        let metadata = json!({"name": name, "annotations": {"sluice.dev/canary-of": "web"}});
        let selector = json!({"app": "web", "controller-revision-hash": revision});
        let service =
            json!({"metadata": metadata, "spec": {"selector": selector, "ports": [{"port": 80}]}});
        session.create(SERVICES, &service, "service").await.unwrap();
        let backend = json!({"service": {"name": name, "port": {"number": 80}}});
        let ingress = json!({"metadata": metadata, "spec": {"defaultBackend": backend}});
        session.create(INGRESSES, &ingress, "ingress").await.unwrap();
    }
    let lease = json!({
        "metadata": {"name": cluster::lease::elector::NAME},
        "spec": {"holderIdentity": "gone", "leaseDurationSeconds": 15, "renewTime": "2020-01-01T00:00:00.000000Z"},
    });
    session
        .create("/apis/coordination.k8s.io/v1/namespaces/default/leases", &lease, "lease")
        .await
        .unwrap();

    let state = async || {
        let template = get(&set).await["spec"]["template"].clone();
        json!({
            "routed": get(&format!("{INGRESSES}/web-canary")).await != Value::Null,
            "pin": get(&format!("{SERVICES}/web")).await["spec"]["selector"]["controller-revision-hash"],
            "image": template["spec"]["containers"][0]["image"],
            "canary": get(&format!("{SERVICES}/web-canary")).await != Value::Null,
        })
    };
    let meanwhile = async {
        tokio::time::sleep(Duration::from_secs(2)).await;
        state().await
    };
    let name = RolloutName { kind: None, name: "web".to_owned() };
    let (result, meanwhile) = tokio::join!(apply(&session, &name, RolloutVerb::Abort), meanwhile);
    assert!(result.unwrap().changed);
    assert_eq!(
        meanwhile,
        json!({"routed": false, "pin": stable, "image": "web:v2", "canary": true})
    );
    assert_eq!(
        state().await,
        json!({"routed": false, "pin": null, "image": "web:v1", "canary": false})
    );
    let status = get(ROLLOUT).await["status"].take();
    assert_eq!((status.get("traffic"), status.get("trafficShare")), (None, None));
    assert_eq!(status["conditions"], conditions);
}
