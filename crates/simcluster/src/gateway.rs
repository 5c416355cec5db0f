//! A small definition of HTTPRoute, for clusters that have no Gateway API. Nothing routes by it.
//!
//! It has the limits and defaults that a writer of routes meets, and keeps every other field unchecked.

use crate::json::{Value, json};

const GROUP: &str = "gateway.networking.k8s.io";

/// The CustomResourceDefinition of `HTTPRoute` `v1`, ready to be created.
pub fn http_route_definition() -> Value {
    let backend = open(&json!({
        "group": {"type": "string", "default": ""},
        "kind": {"type": "string", "default": "Service"},
        "weight": {"type": "integer", "minimum": 0, "default": 1},
    }));
    let every_path = json!({"type": "PathPrefix", "value": "/"});
    let mut path = open(&json!({
        "type": {"type": "string", "default": "PathPrefix"},
        "value": {"type": "string", "default": "/"},
    }));
    path["default"] = every_path.clone();
    let by_name = list(&open(&json!({"type": {"type": "string", "default": "Exact"}})), 16);
    let mut matches =
        list(&open(&json!({"path": path, "headers": by_name, "queryParams": by_name})), 64);
    matches["default"] = json!([{"path": every_path}]);
    let rule = open(&json!({"matches": matches, "backendRefs": list(&backend, 16)}));
    let schema = json!({"type": "object", "properties": {
        "spec": open(&json!({"rules": list(&rule, 16)})),
        "status": open(&json!({})),
    }});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {
            "name": format!("httproutes.{GROUP}"),
            // A real API server asks for this in groups under k8s.io.
            "annotations": {"api-approved.kubernetes.io": "unapproved, a stand-in"},
        },
        "spec": {
            "group": GROUP, "scope": "Namespaced",
            "names": {"kind": "HTTPRoute", "plural": "httproutes"},
            "versions": [{
                "name": "v1", "served": true, "storage": true,
                "schema": {"openAPIV3Schema": schema}, "subresources": {"status": {}},
            }],
        },
    })
}

/// An object that may have other fields too.
fn open(properties: &Value) -> Value {
    json!({"type": "object", "properties": properties, "x-kubernetes-preserve-unknown-fields": true})
}

fn list(item: &Value, most: u32) -> Value {
    json!({"type": "array", "items": item, "maxItems": most, "x-kubernetes-list-type": "atomic"})
}
