//! The kinds that carry traffic. Validation, watches, roles and the reading of manifests go by this list.

mod discovery;
mod grant;

pub use self::discovery::{KindName, PROTECTED, Unserved, is_protected};
pub use self::grant::{CustomKind, Grant};

/// A kind of Service or route.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct NetworkKind {
    /// The version that Sluice writes.
    pub api_version: &'static str,
    /// As in manifests.
    pub kind: &'static str,
    /// As in paths.
    pub plural: &'static str,
    /// Its API prefixes, that of `api_version` first.
    pub served: &'static [&'static str],
    /// The name of its CRD, unless Kubernetes has the kind.
    pub definition: Option<&'static str>,
}

/// Named by `service`.
pub const SERVICE: NetworkKind = NetworkKind {
    api_version: "v1",
    kind: "Service",
    plural: "services",
    served: &["/api/v1"],
    definition: None,
};

/// Named by `ingress`.
pub const INGRESS: NetworkKind = NetworkKind {
    api_version: "networking.k8s.io/v1",
    kind: "Ingress",
    plural: "ingresses",
    served: &["/apis/networking.k8s.io/v1"],
    definition: None,
};

/// Named by `gateway`.
pub const HTTP_ROUTE: NetworkKind = NetworkKind {
    api_version: "gateway.networking.k8s.io/v1",
    kind: "HTTPRoute",
    plural: "httproutes",
    served: &["/apis/gateway.networking.k8s.io/v1"],
    definition: Some("httproutes.gateway.networking.k8s.io"),
};

/// Named by `gateway`.
pub const GRPC_ROUTE: NetworkKind = NetworkKind {
    kind: "GRPCRoute",
    plural: "grpcroutes",
    definition: Some("grpcroutes.gateway.networking.k8s.io"),
    ..HTTP_ROUTE
};

/// Istio's routes. Its versions have one schema, and older installations lack `v1`.
pub const VIRTUAL_SERVICE: NetworkKind = NetworkKind {
    api_version: "networking.istio.io/v1beta1",
    kind: "VirtualService",
    plural: "virtualservices",
    served: &["/apis/networking.istio.io/v1beta1"],
    definition: Some("virtualservices.networking.istio.io"),
};

/// Istio's subsets and traffic policies.
pub const DESTINATION_RULE: NetworkKind = NetworkKind {
    kind: "DestinationRule",
    plural: "destinationrules",
    definition: Some("destinationrules.networking.istio.io"),
    ..VIRTUAL_SERVICE
};

const BUILT_IN: &[NetworkKind] = &[SERVICE, INGRESS, HTTP_ROUTE, GRPC_ROUTE];

/// The kinds of `customNetworkRefs` that have a provider. Any other needs a script.
const CUSTOM: &[NetworkKind] = &[VIRTUAL_SERVICE, DESTINATION_RULE];

/// The kind of an entry of `customNetworkRefs`, if it has a provider.
pub fn custom(api_version: &str, kind: &str) -> Option<&'static NetworkKind> {
    CUSTOM.iter().find(|it| it.is(api_version, kind))
}

impl NetworkKind {
    /// Every kind that needs no discovery, the Service first.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        BUILT_IN.iter().chain(CUSTOM)
    }

    /// Its API group; empty for the core group.
    pub fn group(&self) -> &'static str {
        group(self.api_version)
    }

    /// Whether these name it, in any version of its group.
    pub fn is(&self, api_version: &str, kind: &str) -> bool {
        self.name().is(api_version, kind)
    }

    /// Its apiVersion and kind.
    pub fn name(&self) -> KindName<'static> {
        KindName { api_version: self.api_version, kind: self.kind }
    }

    /// A name that no other kind has.
    pub fn title(&self) -> &'static str {
        self.definition.unwrap_or(self.plural)
    }

    /// The API path of its objects in a namespace.
    pub fn collection(&self, namespace: &str) -> String {
        format!("{}/namespaces/{namespace}/{}", self.served[0], self.plural)
    }
}

fn group(api_version: &str) -> &str {
    api_version.split_once('/').map_or("", |(group, _)| group)
}
