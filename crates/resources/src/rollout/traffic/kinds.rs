//! The kinds that carry traffic. Validation, watches, roles and the reading of manifests go by this list.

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

const BUILT_IN: &[NetworkKind] = &[SERVICE, INGRESS, HTTP_ROUTE];

/// What `customNetworkRefs` may name. Each needs a provider.
pub const CUSTOM: &[NetworkKind] = &[];

impl NetworkKind {
    /// How many [`Self::all`] gives.
    pub const COUNT: usize = BUILT_IN.len() + CUSTOM.len();

    /// Every kind, the Service first.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        BUILT_IN.iter().chain(CUSTOM)
    }

    /// Its API group; empty for the core group.
    pub fn group(&self) -> &'static str {
        group(self.api_version)
    }

    /// Whether these name it, in any version of its group.
    pub fn is(&self, api_version: &str, kind: &str) -> bool {
        kind == self.kind && group(api_version) == self.group()
    }
}

fn group(api_version: &str) -> &str {
    api_version.split_once('/').map_or("", |(group, _)| group)
}
