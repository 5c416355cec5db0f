//! The objects that can carry a Rollout's traffic.

use std::collections::BTreeMap;

use engine::traffic::Targets;
use serde_json::Value;

use super::canary_name;
use crate::source::Source;

/// The kinds, in the order of [`Part::kind_index`].
pub const SOURCES: [Source; 3] = [
    Source::of("services", &["/api/v1"]),
    Source::of("ingresses", &["/apis/networking.k8s.io/v1"]),
    Source::of("httproutes", &["/apis/gateway.networking.k8s.io/v1"])
        .optional("httproutes.gateway.networking.k8s.io"),
];

/// The longest name of an Ingress.
const MAX_NAME: usize = 253;

/// The role of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// The user's Service.
    Service,
    /// `<service>-canary`.
    CanaryService,
    /// The user's Ingress, which is never written.
    Ingress,
    /// `<ingress>-canary`.
    CanaryIngress,
    /// `<ingress>.<service>-canary`, which stands in where that name is taken.
    SecondCanaryIngress,
    /// The user's HTTPRoute.
    HttpRoute,
}

/// The objects that exist.
pub type Objects = BTreeMap<Part, Value>;

impl Part {
    /// The places for the one canary Ingress, the preferred one first.
    pub const CANARY_INGRESSES: [Self; 2] = [Self::CanaryIngress, Self::SecondCanaryIngress];

    /// The objects that belong to these targets, with their names.
    pub fn all(targets: &Targets) -> impl Iterator<Item = (Self, String)> + use<'_> {
        [
            Self::Service,
            Self::CanaryService,
            Self::Ingress,
            Self::CanaryIngress,
            Self::SecondCanaryIngress,
            Self::HttpRoute,
        ]
        .into_iter()
        .filter_map(|part| Some((part, part.name(targets)?)))
    }

    pub fn name(self, targets: &Targets) -> Option<String> {
        let ingress = targets.ingress.as_ref().map(|it| &it.name);
        match self {
            Self::Service => Some(targets.service.clone()),
            Self::CanaryService => Some(canary_name(&targets.service)),
            Self::Ingress => ingress.cloned(),
            Self::CanaryIngress => ingress.map(|name| canary_name(name)),
            Self::SecondCanaryIngress => ingress.map(|name| second_name(name, &targets.service)),
            Self::HttpRoute => targets.http_route.clone(),
        }
    }

    pub fn kind_index(self) -> usize {
        match self {
            Self::Service | Self::CanaryService => 0,
            Self::Ingress | Self::CanaryIngress | Self::SecondCanaryIngress => 1,
            Self::HttpRoute => 2,
        }
    }

    /// The name of its kind.
    pub fn kind(self) -> &'static str {
        ["Service", "Ingress", "HTTPRoute"][self.kind_index()]
    }

    pub fn source(self) -> Source {
        SOURCES[self.kind_index()]
    }

    /// The API path of its kind in a namespace.
    pub fn collection(self, namespace: &str) -> String {
        let source = self.source();
        source.collection(source.served[0], Some(namespace))
    }

    /// Whether Sluice creates and deletes it.
    pub fn is_generated(self) -> bool {
        matches!(self, Self::CanaryService | Self::CanaryIngress | Self::SecondCanaryIngress)
    }

    /// Whether Sluice changes fields of a user's manifest in it.
    pub fn is_borrowed(self) -> bool {
        matches!(self, Self::Service | Self::HttpRoute)
    }
}

/// A Service's name has no dot, so no two pairs get the same name.
fn second_name(ingress: &str, service: &str) -> String {
    let join = |ingress: &str| canary_name(&format!("{ingress}.{service}"));
    let name = join(ingress);
    if name.len() <= MAX_NAME { name } else { join(&engine::label::hash(ingress)) }
}
