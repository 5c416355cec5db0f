//! The evaluator and the judge find the mistakes that a router could make.

use super::judge::{is_new, judge};
use super::workloads::{pod, service};
use super::{ISTIO, object, steps};
use fakeservices::istio::{Mesh, Request};
use serde_json::{Value, json};

fn objects(route: &Value) -> Vec<Value> {
    let subsets = ["v1", "v2"].map(|it| json!({"name": it, "labels": {"pod-template-hash": it}}));
    let rule = json!({"host": "web", "subsets": subsets, "trafficPolicy": {"tls": {"mode": "ISTIO_MUTUAL"}}});
    let routes = json!({"hosts": ["web"], "http": [{"route": route}]});
    let mut canary = service("shop", "web-canary");
    canary["spec"]["selector"] = json!({"pod-template-hash": "v2"});
    vec![
        object(ISTIO, "VirtualService", "shop", "web", &routes),
        object(ISTIO, "DestinationRule", "shop", "web", &rule),
        service("shop", "web"),
        canary,
        pod("shop", "web", "main", "v1"),
        pod("shop", "web", "main", "v2"),
    ]
}

#[test]
fn only_the_right_share_port_headers_and_policy_pass() {
    let own = objects(&json!([{"destination": {"host": "web"}}]));
    let requests = [Request::get("shop", "web", "/")];
    for (mistake, percent) in [
        (json!({}), 20.0),
        (json!({"weight": 4}), 50.0),
        (json!({"weight": null}), 0.0),
        (json!({"destination": {"subset": null}}), 10.0),
        (json!({"destination": {"subset": "v3"}}), 0.0),
        (json!({"destination": {"host": "web.shop"}}), 0.0),
        (json!({"destination": {"port": {"number": 81}}}), 20.0),
        (json!({"headers": {"request": {"set": {"x-more": "1"}}}}), 20.0),
        // Without mutual TLS.
        (json!({"destination": {"host": "web-canary", "subset": null}}), 20.0),
    ] {
        let mut route = json!([
            {"destination": {"host": "web", "subset": "v1"}, "weight": 4},
            {"destination": {"host": "web", "subset": "v2"}, "weight": 1},
        ]);
        json_patch::merge(&mut route[1], &mistake);
        let routed = objects(&route);
        assert_eq!(Mesh::new(&routed).send(&requests[0]).percent(is_new), percent, "{mistake}");
        let verdict = judge(&own, &routed, &steps::share(20), &requests);
        assert_eq!(verdict.is_ok(), mistake == json!({}), "{mistake}: {verdict:?}");
    }
}
