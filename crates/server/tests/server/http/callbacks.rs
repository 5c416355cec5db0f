//! How operators authenticate.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::routing::post;
use axum::{Json, Router};
use outbound::signature::{HEADER, sign};
use release::settings::ClusterSettings;
use serde_json::{Value, json};

use super::{TestApi, secret};

pub(super) async fn rollout_specs(api: &TestApi) -> Vec<Value> {
    let request = http::Request::get("/apis/bedrock.operator.slack.com/v1/statefulsetrollouts");
    let client = &api.rig.cluster("playground").client;
    let list: Value = client.request(request.body(Vec::new()).unwrap()).await.unwrap();
    list["items"].as_array().unwrap().iter().map(|rollout| rollout["spec"].clone()).collect()
}

/// The request line and body of a callback for a real attempt.
async fn callback(api: &TestApi) -> (String, String) {
    api.rig.install(crate::harness::request("search", "v1", super::CLUSTERS)).await;
    let spec = &rollout_specs(api).await[0];
    let body =
        json!({"rolloutIdentity": spec["rolloutIdentity"], "result": "success", "percent": 100});
    (
        format!("POST /v1/stages/{}/callback", spec["bapi"]["stageId"].as_str().unwrap()),
        body.to_string(),
    )
}

#[tokio::test]
async fn a_signature_must_be_fresh_and_cover_the_body() {
    let api = TestApi::start().await;
    let (line, body) = callback(&api).await;
    let now = api.rig.releases.now().timestamp().as_second();
    for (line, key, time, signed, status) in [
        (&*line, "operator", now, &*body, 204),
        (&line, "admin", now, &body, 401),
        (&line, "operator", now - 3600, &body, 401),
        (&line, "operator", now, "{}", 401),
        ("POST /v1/stages/unknown/callback", "operator", now, &body, 404),
    ] {
        let signature = sign(&secret(key), time, signed.as_bytes());
        let reply = api.send("", line, &[(HEADER, &signature)], &body).await;
        assert_eq!(reply.status, status, "{reply:?}");
        assert_eq!(api.audited(&reply).await.len(), usize::from(status != 204));
    }
}

#[tokio::test]
async fn a_token_is_reviewed_once_in_the_cluster_of_its_attempt() {
    let api = TestApi::start().await;
    let (line, body) = callback(&api).await;
    // The embedded cluster's tokens have no audiences. Here a token is `ACCOUNT/AUDIENCE`.
    let reviews = Arc::new(AtomicUsize::new(0));
    let counter = reviews.clone();
    let review = async move |Json(review): Json<Value>| {
        counter.fetch_add(1, Ordering::Relaxed);
        assert_eq!(review["spec"]["audiences"], json!(["sluice-api"]));
        let status =
            review["spec"]["token"].as_str().unwrap().split_once('/').map(|(account, audience)| {
                let user = json!({"username": format!("system:serviceaccount:{account}")});
                json!({"authenticated": true, "audiences": [audience], "user": user})
            });
        Json(json!({"status": status}))
    };
    let cluster = Router::new().route("/apis/authentication.k8s.io/v1/tokenreviews", post(review));
    let settings = ClusterSettings { name: "playground".into(), ..ClusterSettings::default() };
    api.rig.releases.fleet().insert(settings, kube::Client::new(cluster, "default"));

    for (token, status, reviewed) in [
        ("sluice-system:sluice/sluice-api", 204, 1),
        ("sluice-system:sluice/sluice-api", 204, 1),
        ("sluice-system:sluice/kubernetes", 401, 2),
        ("default:default/sluice-api", 403, 3),
        (&secret("admin"), 401, 4),
    ] {
        let reply = api.send(token, &line, &[], &body).await;
        assert_eq!((reply.status, reviews.load(Ordering::Relaxed)), (status, reviewed), "{token}");
    }
}
