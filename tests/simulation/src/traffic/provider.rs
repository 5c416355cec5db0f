//! The objects that a user has for each provider, and how the user edits them.

use rehearsal::definition;
use simcluster::gateway::http_route_definition;
use simcluster::json::{Value, json};
use simcluster::object::Collection;

use super::store::{API, NETWORK, items, text};
use crate::pods::{NAME, NAMESPACE};

const GATEWAY: &str = "gateway.networking.k8s.io/v1";
const ISTIO: &str = "networking.istio.io/v1beta1";
const OWN: &str = "example.com/v1";

/// The user's own Service for the new Pods.
const PREVIEW: &str = "web-preview";

/// What routes the requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Provider {
    /// An HTTPRoute.
    Gateway,
    /// An Ingress of the class `nginx`.
    Ingress,
    /// The Service alone, with a generated one for the new Pods.
    Services,
    /// A VirtualService, with a canary Service.
    IstioHosts,
    /// The Service alone, with the user's own for the new Pods.
    Preview,
    /// A VirtualService, without a canary Service.
    IstioSubsets,
    /// A kind of the user's own, with a script.
    ScriptedKind,
    /// An Ingress class of the user's own, with a script.
    ScriptedIngress,
    /// A GRPCRoute.
    Grpc,
    /// Three entries: two Services in one HTTPRoute, and an Ingress for the first.
    Several,
}

impl Provider {
    /// Each of them.
    pub const ALL: [Self; 10] = [
        Self::Gateway,
        Self::Ingress,
        Self::Services,
        Self::IstioHosts,
        Self::Preview,
        Self::IstioSubsets,
        Self::ScriptedKind,
        Self::ScriptedIngress,
        Self::Grpc,
        Self::Several,
    ];

    /// Where testers reach the new Pods, if there is no route. The share is then all or nothing.
    pub fn preview(self) -> Option<&'static str> {
        match self {
            Self::Services => Some("web-canary"),
            Self::Preview => Some(PREVIEW),
            _ => None,
        }
    }

    pub(super) fn is_scripted(self) -> bool {
        matches!(self, Self::ScriptedKind | Self::ScriptedIngress)
    }

    /// The entries of `trafficRoutings`.
    pub(super) fn entries(self) -> Vec<Value> {
        let named =
            |version: &str, kind: &str| json!({"apiVersion": version, "kind": kind, "name": NAME});
        let mut entry = match self {
            Self::Gateway => json!({"gateway": {"httpRouteName": NAME}}),
            Self::Grpc => json!({"gateway": {"grpcRouteName": NAME}}),
            Self::Ingress => json!({"ingress": {"name": NAME}}),
            Self::ScriptedIngress => json!({"ingress": {"name": NAME, "classType": "edge"}}),
            Self::Services => json!({}),
            Self::Preview => json!({"previewService": PREVIEW}),
            Self::IstioHosts => json!({"customNetworkRefs": [named(ISTIO, "VirtualService")]}),
            Self::IstioSubsets => json!({"customNetworkRefs": [
                named(ISTIO, "VirtualService"), named(ISTIO, "DestinationRule"),
            ]}),
            Self::ScriptedKind => json!({"customNetworkRefs": [named(OWN, "Splitter")]}),
            Self::Several => {
                let api = json!({"service": API, "gateway": {"httpRouteName": NAME}});
                return [Self::Gateway.entries(), vec![api], Self::Ingress.entries()].concat();
            }
        };
        entry["service"] = json!(NAME);
        vec![entry]
    }

    /// What the cluster's administrator creates, each with its collection.
    pub(super) fn setup(self) -> Vec<(&'static str, Value)> {
        let definitions = match self {
            Self::Gateway | Self::Several => vec![http_route_definition()],
            Self::Grpc => vec![definition(GATEWAY, "GRPCRoute", "grpcroutes").into()],
            Self::IstioHosts | Self::IstioSubsets => vec![
                definition(ISTIO, "VirtualService", "virtualservices").into(),
                definition(ISTIO, "DestinationRule", "destinationrules").into(),
            ],
            Self::ScriptedKind => vec![definition(OWN, "Splitter", "splitters").into()],
            Self::Ingress | Self::ScriptedIngress | Self::Services | Self::Preview => Vec::new(),
        };
        let collection = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        let mut all = Vec::from_iter(definitions.into_iter().map(|it| (collection, it)));
        if self.is_scripted() {
            let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kruise-rollout"}});
            let scripts = json!({
                "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "kruise-rollout-configuration"},
                "data": {
                    "lua.traffic.routing.Splitter.example.com": include_str!("splitter.lua"),
                    "lua.traffic.routing.ingress.edge": include_str!("edge.lua"),
                },
            });
            all.push(("/api/v1/namespaces", namespace));
            all.push(("/api/v1/namespaces/kruise-rollout/configmaps", scripts));
        }
        all
    }

    /// The user's Services and routes.
    pub(super) fn manifests(self) -> Vec<Value> {
        let backends = |name: &str| json!([{"name": name, "port": 80, "weight": 7}]);
        let rule = json!({"backendRefs": backends(NAME)});
        let route = |kind, rules: Value| {
            object(GATEWAY, kind, NAME, &json!({"parentRefs": [{"name": "edge"}], "rules": rules}))
        };
        let others = match self {
            Self::Gateway => vec![route("HTTPRoute", json!([rule]))],
            Self::Grpc => vec![route("GRPCRoute", json!([rule]))],
            Self::Ingress | Self::ScriptedIngress => vec![ingress()],
            Self::Services => Vec::new(),
            Self::Preview => vec![service(PREVIEW)],
            Self::IstioHosts => istio(&json!({"host": NAME})),
            Self::IstioSubsets => istio(&json!({"host": NAME, "subset": "main"})),
            Self::ScriptedKind => {
                vec![object(
                    OWN,
                    "Splitter",
                    NAME,
                    &json!({"rules": [{"backends": backends(NAME)}]}),
                )]
            }
            Self::Several => {
                let api =
                    json!({"matches": [{"path": {"value": "/api"}}], "backendRefs": backends(API)});
                vec![service(API), route("HTTPRoute", json!([rule, api])), ingress()]
            }
        };
        [vec![service(NAME)], others].concat()
    }
}

fn object(version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, "spec": spec})
}

fn service(name: &str) -> Value {
    let spec = json!({"selector": {"app": NAME}, "ports": [{"port": 80, "protocol": "TCP"}]});
    object("v1", "Service", name, &spec)
}

fn ingress() -> Value {
    let spec = json!({"rules": [{"http": {"paths": [{
        "path": "/", "pathType": "Prefix", "backend": {"service": {"name": NAME, "port": {"number": 80}}},
    }]}}]});
    object("networking.k8s.io/v1", "Ingress", NAME, &spec)
}

fn istio(destination: &Value) -> Vec<Value> {
    let rule =
        json!({"match": [{"uri": {"prefix": "/"}}], "route": [{"destination": destination}]});
    let policy = json!({
        "host": NAME, "trafficPolicy": {"tls": {"mode": "ISTIO_MUTUAL"}},
        "subsets": [{"name": "main", "labels": {"app": NAME}}],
    });
    vec![
        object(ISTIO, "DestinationRule", NAME, &policy),
        object(ISTIO, "VirtualService", NAME, &json!({"hosts": [NAME], "http": [rule]})),
    ]
}

/// The path of one of these objects.
pub(super) fn path(object: &Value) -> String {
    let (version, name) = (text(&object["apiVersion"]), text(&object["metadata"]["name"]));
    let root = if version == "v1" { "api" } else { "apis" };
    format!("/{root}/{version}/namespaces/{NAMESPACE}/{}/{name}", collection(object).plural)
}

pub(super) fn collection(object: &Value) -> Collection {
    let kind = text(&object["kind"]).to_lowercase();
    NETWORK.into_iter().find(|it| it.plural.starts_with(&kind)).expect("a Service or route")
}

/// The object after the user's edit of this number, which undoes those before it. An edit changes the rules that a
/// release changes too, and moves them down behind a new one.
pub(super) fn edited(object: &Value, number: u32) -> Value {
    let mut edited = object.clone();
    if number == 0 {
        return edited;
    }
    edited["metadata"]["annotations"]["example.com/edit"] = json!(number.to_string());
    let (spec, time) = (&mut edited["spec"], json!(format!("{number}s")));
    let header = json!({"type": "Exact", "name": "x-admin", "value": "yes"});
    match text(&object["kind"]) {
        "Service" => spec["ports"][0]["targetPort"] = json!(8000 + number),
        "Ingress" => spec["rules"][0]["host"] = json!(format!("v{number}.example.com")),
        "DestinationRule" => spec["trafficPolicy"]["outlierDetection"]["interval"] = time,
        "HTTPRoute" => {
            let first = json!({"matches": [{"path": {"type": "Exact", "value": "/admin"}}]});
            edit_rules(&mut spec["rules"], "timeouts", &json!({"request": time}), first);
        }
        "GRPCRoute" => {
            let first = json!({"matches": [{"headers": [header]}]});
            edit_rules(
                &mut spec["rules"],
                "sessionPersistence",
                &json!({"idleTimeout": time}),
                first,
            );
        }
        "VirtualService" => {
            let first =
                json!({"match": [{"uri": {"exact": "/admin"}}], "directResponse": {"status": 403}});
            edit_rules(&mut spec["http"], "timeout", &time, first);
        }
        _ => edit_rules(&mut spec["rules"], "timeout", &time, json!({"header": header})),
    }
    edited
}

/// Leaves alone the rules that a step's match has added.
fn edit_rules(rules: &mut Value, field: &str, value: &Value, first: Value) {
    let mut others = Vec::from_iter(items(rules).filter(|it| **it != first).cloned());
    for rule in others.iter_mut().filter(|it| !it.to_string().contains("x-canary")) {
        rule[field] = value.clone();
    }
    *rules = [first].into_iter().chain(others).collect();
}
