//! The objects that traffic routing writes.

use crate::client::{call, cluster};
use axum::Router;
use axum::body::Body;
use axum::http::Request;
use simcluster::json::{Value, json};
use tower::ServiceExt;

async fn apply(router: &Router, path: &str, object: &Value) -> u16 {
    let request = Request::patch(format!("{path}?fieldManager=helm"))
        .header("content-type", "application/apply-patch+yaml")
        .body(Body::from(object.to_string()));
    router.clone().oneshot(request.unwrap()).await.unwrap().status().as_u16()
}

#[tokio::test(start_paused = true)]
async fn a_key_added_to_a_services_selector_takes_the_whole_selector() {
    let (router, path) = (cluster(100).router(), "/api/v1/namespaces/default/services/web");
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
        "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
    });
    assert_eq!(apply(&router, path, &service).await, 201);
    call(&router, "PATCH", path, json!({"spec": {"selector": {"revision": "1"}}})).await;
    assert_eq!(apply(&router, path, &service).await, 409);
}

#[tokio::test(start_paused = true)]
async fn a_route_gets_its_defaults_keeps_unknown_fields_and_has_atomic_rules() {
    let router = cluster(100).router();
    let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    let definition = simcluster::gateway::http_route_definition();
    let (code, body) = call(&router, "POST", definitions, definition).await;
    assert_eq!(code, 201, "{body}");
    let path = "/apis/gateway.networking.k8s.io/v1/namespaces/default/httproutes/web";
    let route = json!({
        "apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": {"name": "web"},
        "spec": {"rules": [{"name": "all", "backendRefs": [{"name": "web", "port": 80}]}]},
    });
    assert_eq!(apply(&router, path, &route).await, 201);
    let (_, stored) = call(&router, "GET", path, Value::Null).await;
    let rule = json!({
        "name": "all", "matches": [{"path": {"type": "PathPrefix", "value": "/"}}],
        "backendRefs": [{"group": "", "kind": "Service", "name": "web", "port": 80, "weight": 1}],
    });
    assert_eq!(stored["spec"]["rules"], json!([rule]));
    call(&router, "PATCH", path, json!({"spec": {"rules": [rule, {"name": "more"}]}})).await;
    assert_eq!(apply(&router, path, &route).await, 409);
}
