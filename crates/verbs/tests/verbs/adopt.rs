//! Adopting an existing StatefulSet.

use engine::quantity::Percent;
use fakeapi::FakeApi;
use fakeapi::embedded::{embedded, path, release, rollout, workload};
use serde_json::json;
use verbs::change::adopt::{AdoptOptions, adopt};

const CREATE: AdoptOptions = AdoptOptions { percent: Percent::ALL, dry_run: false };
const KEEP_PODS: AdoptOptions = AdoptOptions { percent: Percent::NONE, dry_run: true };
const ROLLOUTS: &str = "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts";

#[tokio::test(start_paused = true)]
async fn the_rollout_asks_for_exactly_what_runs() {
    let session = embedded().await;
    workload(&session, "StatefulSet").await;
    adopt(&session, "web", KEEP_PODS).await.unwrap();
    assert!(session.list(ROLLOUTS, "rollouts").await.unwrap().is_empty(), "a dry run");

    adopt(&session, "web", CREATE).await.unwrap();
    let stored = session.get(&format!("{ROLLOUTS}/web"), "rollout").await.unwrap();
    let desired =
        resources::statefulset_rollout::desired(&serde_json::from_value(stored).unwrap()).unwrap();
    let live = session.get(&format!("{}/web", path("StatefulSet")), "set").await.unwrap();
    assert!(!objects::template::template_differs(&live, desired.document()));
    assert_eq!(resources::statefulset_rollout::immutable_changes(&live, desired.document()), []);
    assert_eq!(desired.document()["spec"]["replicas"], 3);
    assert!(adopt(&session, "web", CREATE).await.unwrap().message.ends_with("already"));
}

#[tokio::test(start_paused = true)]
async fn adoption_is_refused_if_it_would_restart_pods_or_fight_a_controller() {
    let session = embedded().await;
    let refused = async |says: &str| {
        let error = adopt(&session, "web", CREATE).await.unwrap_err().to_string();
        assert!(error.contains(says), "{error}");
    };
    refused("does not exist").await;
    workload(&session, "StatefulSet").await;
    release(&session, "StatefulSet", "web:v2").await;
    refused("3 of 3 Pods at an older revision").await;
    adopt(&session, "web", KEEP_PODS).await.unwrap();
    rollout(&session, "StatefulSet", &json!({}), &json!({})).await;
    refused("is managed by rollout default/web").await;
}

#[tokio::test(start_paused = true)]
async fn other_owners_keep_their_fields() {
    let scaler = json!({"spec": {"scaleTargetRef": {"kind": "StatefulSet", "name": "tester"}}});
    let scalers = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
    let api = FakeApi::rolling_out()
        .with(ROLLOUTS, &json!({"items": []}))
        .with(scalers, &json!({"items": [scaler]}));
    let path = format!("{}/tester", path("StatefulSet"));
    let mut live = api.session().get(&path, "set").await.unwrap();
    live["metadata"]["annotations"] = json!({"meta.helm.sh/release-name": "db", "team": "data"});
    let api = api.with(&path, &live);
    let done = adopt(&api.session(), "tester", KEEP_PODS).await.unwrap();
    let set = &done.manifest["spec"]["statefulset"];
    assert_eq!(set["spec"].get("replicas"), None);
    assert_eq!(set["metadata"]["annotations"], json!({"team": "data"}));

    live["metadata"]["ownerReferences"] =
        json!([{"kind": "Kafka", "name": "a", "controller": true}]);
    let error = adopt(&api.with(&path, &live).session(), "tester", KEEP_PODS).await.unwrap_err();
    assert!(error.to_string().contains("is controlled by Kafka a"), "{error}");
}
