//! The objects that one entry of `trafficRoutings` names.

use std::collections::BTreeMap;

use crate::names::names;

/// What the names of the canary Service and the canary Ingress add to those of the user's.
pub const CANARY_SUFFIX: &str = "-canary";

/// The user's objects that carry the traffic, in the Rollout's namespace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Targets {
    /// The stable Service.
    pub service: String,
    /// The Service of the new Pods.
    pub canary: CanaryService,
    /// The Ingress that leads to it.
    pub ingress: Option<IngressTarget>,
    /// The HTTPRoute that leads to it.
    pub http_route: Option<String>,
    /// The GRPCRoute that leads to it.
    pub grpc_route: Option<String>,
    /// The objects of other providers.
    pub references: Vec<NetworkRef>,
}

impl Targets {
    /// The name of the new Pods' Service, if they have one.
    pub fn canary_service(&self) -> Option<String> {
        match &self.canary {
            CanaryService::Generated => Some(format!("{}{CANARY_SUFFIX}", self.service)),
            CanaryService::Preview(name) => Some(name.clone()),
            CanaryService::Disabled => None,
        }
    }

    /// Whether it names a route of Gateway API.
    pub fn has_gateway(&self) -> bool {
        self.http_route.is_some() || self.grpc_route.is_some()
    }

    /// Whether it names anything but Services.
    pub fn has_routes(&self) -> bool {
        self.has_gateway() || self.ingress.is_some() || !self.references.is_empty()
    }
}

/// Where the Service of the new Pods comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum CanaryService {
    /// Sluice creates and deletes `SERVICE-canary`.
    #[default]
    Generated,
    /// `previewService`, which is the user's.
    Preview(String),
    /// `disableGenerateCanaryService`: there is none.
    Disabled,
}

/// A route of Gateway API, by name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GatewayRoute {
    /// An HTTPRoute.
    Http(String),
    /// A GRPCRoute.
    Grpc(String),
}

/// `metadata.generation` of each route.
pub type Generations = BTreeMap<GatewayRoute, i64>;

/// An entry of `customNetworkRefs`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkRef {
    /// Its apiVersion.
    pub api_version: String,
    /// Its kind.
    pub kind: String,
    /// Its name.
    pub name: String,
}

/// An Ingress, and which annotations its controller reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IngressTarget {
    /// Its name.
    pub name: String,
    /// `classType`.
    pub class_type: String,
    /// An earlier entry names it for another Service, and has the first name of the canary Ingress.
    pub is_repeated: bool,
}

impl IngressTarget {
    /// An empty `class_type` means the default.
    pub fn new(name: &str, class_type: &str) -> Self {
        let class = if class_type.is_empty() { IngressClass::default().name() } else { class_type };
        Self { name: name.to_owned(), class_type: class.to_owned(), is_repeated: false }
    }

    /// `None` for a class of the user's own.
    pub fn class(&self) -> Option<IngressClass> {
        IngressClass::of(&self.class_type)
    }
}

names!(
    /// The built-in values of `ingress.classType`.
    #[derive(Default)]
    IngressClass {
        /// ingress-nginx, and the controllers that read its annotations.
        #[default]
        Nginx = "nginx",
        /// Higress.
        Higress = "higress",
        /// Alibaba Cloud's Application Load Balancer.
        AliyunAlb = "aliyun-alb",
        /// Alibaba Cloud's Microservices Engine.
        Mse = "mse",
    }
);
