//! The optional rules for traffic routing.

use resources::rollout::traffic::kinds::CustomKind;
use serde_json::{Value, json};

use super::Rule;

/// Rules for `trafficRoutings`, in every served namespace. They are optional, because whoever may write Services
/// and routes can redirect any request.
pub const TRAFFIC: &[Rule] = &[
    Rule {
        group: "",
        resource: "services",
        verbs: &["get", "list", "watch", "create", "patch", "delete"],
        name: None,
        why: "pin the stable Service to a revision; manage the canary Service",
    },
    Rule {
        group: "networking.k8s.io",
        resource: "ingresses",
        verbs: &["get", "list", "watch", "create", "patch", "delete"],
        name: None,
        why: "read the user's Ingress; manage the canary Ingress",
    },
    Rule {
        group: "gateway.networking.k8s.io",
        resource: "httproutes",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "add the canary Service to a route, and restore the route",
    },
    Rule {
        group: "gateway.networking.k8s.io",
        resource: "grpcroutes",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "the same",
    },
    Rule {
        group: "gateway.networking.k8s.io",
        resource: "backendtlspolicies",
        verbs: &["list", "watch"],
        name: None,
        why: "refuse a share if a policy names the Service but not its canary",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "trafficroutings/finalizers",
        verbs: &["update"],
        name: None,
        why: "let a canary Service block its TrafficRouting's deletion, as for Rollouts",
    },
];

/// The rules that go with [`TRAFFIC`] outside the served namespaces.
pub const TRAFFIC_LOOKUPS: &[Rule] = &[
    Rule {
        group: "networking.k8s.io",
        resource: "ingressclasses",
        verbs: &["list", "watch"],
        name: None,
        why: "refuse a share if the Ingress's controller ignores canary annotations",
    },
    Rule {
        group: "",
        resource: "configmaps",
        verbs: &["list", "watch"],
        name: Some(objects::traffic::script::CONFIG_MAP),
        why: "read the scripts for custom kinds and Ingress classes",
    },
    definition("httproutes.gateway.networking.k8s.io", "notice when Gateway API is installed"),
    definition("grpcroutes.gateway.networking.k8s.io", "the same"),
    definition("backendtlspolicies.gateway.networking.k8s.io", "the same"),
];

/// Rules for Istio, in every served namespace.
pub const ISTIO: &[Rule] = &[
    Rule {
        group: "networking.istio.io",
        resource: "virtualservices",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "split the routes to the Service, also in delegates, and restore them",
    },
    Rule {
        group: "networking.istio.io",
        resource: "destinationrules",
        verbs: &["get", "list", "watch", "create", "patch", "delete"],
        name: None,
        why: "give the new Pods their subsets and the Service's traffic policy",
    },
];

/// The rules that go with [`ISTIO`] outside the served namespaces.
pub const ISTIO_LOOKUPS: &[Rule] = &[
    definition("virtualservices.networking.istio.io", "notice when Istio is installed"),
    definition("destinationrules.networking.istio.io", "the same"),
];

/// The verbs on each kind that an administrator lists for scripts.
pub const CUSTOM_VERBS: &[&str] = &["get", "list", "watch", "patch"];

/// The item of a role's `rules` for such a kind.
pub(crate) fn custom_rule(kind: &CustomKind) -> Value {
    json!({"apiGroups": [kind.group], "resources": [kind.plural], "verbs": CUSTOM_VERBS})
}

const fn definition(name: &'static str, why: &'static str) -> Rule {
    Rule {
        group: "apiextensions.k8s.io",
        resource: "customresourcedefinitions",
        verbs: &["list", "watch"],
        name: Some(name),
        why,
    }
}
