//! An entry of `trafficRoutings`, as `status.traffic` records it.

use engine::traffic::{
    self as inner, CanaryService, GatewayRoute, Generations, IngressTarget, Targets,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A Service and its routes.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct TrafficEntry {
    /// The stable Service.
    pub service: String,
    /// The user's own Service for the new Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preview_service: Option<String>,
    /// Set if the new Pods have no Service of their own.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub without_canary_service: bool,
    /// The Ingress that leads to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ingress: Option<String>,
    /// The classType of that Ingress.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ingress_class: Option<String>,
    /// The HTTPRoute that leads to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub http_route: Option<String>,
    /// The GRPCRoute that leads to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grpc_route: Option<String>,
    /// The objects of customNetworkRefs.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<NetworkRef>,
    /// The HTTPRoute's generation before the release. An older status is ignored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub route_generation: Option<i64>,
    /// The same for the GRPCRoute.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grpc_route_generation: Option<i64>,
}

/// An object that routes requests.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct NetworkRef {
    /// Its apiVersion.
    pub api_version: String,
    /// Its kind.
    pub kind: String,
    /// Its name.
    pub name: String,
}

impl TrafficEntry {
    pub(super) fn of(targets: &Targets, generations: &Generations) -> Self {
        let generation = |route: Option<GatewayRoute>| generations.get(&route?).copied();
        Self {
            service: targets.service.clone(),
            preview_service: match &targets.canary {
                CanaryService::Preview(name) => Some(name.clone()),
                CanaryService::Generated | CanaryService::Disabled => None,
            },
            without_canary_service: targets.canary == CanaryService::Disabled,
            ingress: targets.ingress.as_ref().map(|it| it.name.clone()),
            ingress_class: targets.ingress.as_ref().map(|it| it.class_type.clone()),
            http_route: targets.http_route.clone(),
            grpc_route: targets.grpc_route.clone(),
            references: Vec::from_iter(targets.references.iter().cloned().map(|it| NetworkRef {
                api_version: it.api_version,
                kind: it.kind,
                name: it.name,
            })),
            route_generation: generation(targets.http_route.clone().map(GatewayRoute::Http)),
            grpc_route_generation: generation(targets.grpc_route.clone().map(GatewayRoute::Grpc)),
        }
    }

    pub(super) fn targets(&self) -> Targets {
        let class = self.ingress_class.as_deref().unwrap_or_default();
        Targets {
            service: self.service.clone(),
            canary: match &self.preview_service {
                Some(name) => CanaryService::Preview(name.clone()),
                None if self.without_canary_service => CanaryService::Disabled,
                None => CanaryService::Generated,
            },
            ingress: self.ingress.as_ref().map(|name| IngressTarget::new(name, class)),
            http_route: self.http_route.clone(),
            grpc_route: self.grpc_route.clone(),
            references: Vec::from_iter(self.references.iter().cloned().map(|it| {
                inner::NetworkRef { api_version: it.api_version, kind: it.kind, name: it.name }
            })),
        }
    }

    pub(super) fn generations(&self) -> impl Iterator<Item = (GatewayRoute, i64)> {
        let http = self.http_route.clone().map(GatewayRoute::Http).zip(self.route_generation);
        let grpc = self.grpc_route.clone().map(GatewayRoute::Grpc).zip(self.grpc_route_generation);
        http.into_iter().chain(grpc)
    }
}
