//! The objects that can carry a Rollout's traffic.

use std::collections::BTreeMap;

use engine::traffic::{CanaryService, Targets};
use resources::rollout::traffic::kinds::{self, KindName, NetworkKind};
use serde_json::Value;

use super::canary_name;
use super::providers::PROVIDERS;
use crate::source::Source;

/// The longest name of an Ingress.
const MAX_NAME: usize = 253;

/// The role of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// The user's Service.
    Service,
    /// `<service>-canary`.
    CanaryService,
    /// The user's own Service in its place.
    PreviewService,
    /// The user's Ingress, which is never written.
    Ingress,
    /// `<ingress>-canary`.
    CanaryIngress,
    /// `<ingress>.<service>-canary`, which stands in where that name is taken.
    SecondCanaryIngress,
    /// The user's HTTPRoute.
    HttpRoute,
    /// The user's GRPCRoute.
    GrpcRoute,
    /// The user's object at this index of `customNetworkRefs`.
    Custom(&'static NetworkKind, usize),
    /// The same, of a kind that only a script and the cluster know.
    Scripted(usize),
    /// A user's object that the spec does not name. The number only tells those of one reading apart.
    Related(&'static NetworkKind, usize),
    /// A provider's `<service>-canary`, and from 1 on `<service>-canary.<number>`.
    Generated(&'static NetworkKind, usize),
}

/// The objects that exist.
pub type Objects = BTreeMap<Part, Value>;

impl Part {
    /// The places for the one canary Ingress, the preferred one first.
    pub const CANARY_INGRESSES: [Self; 2] = [Self::CanaryIngress, Self::SecondCanaryIngress];

    /// The routes of Gateway API.
    pub const GATEWAY_ROUTES: [Self; 2] = [Self::HttpRoute, Self::GrpcRoute];

    /// The objects that belong to these targets, with their names.
    pub fn all(targets: &Targets) -> impl Iterator<Item = (Self, String)> + use<'_> {
        let routes = PROVIDERS.iter().flat_map(|it| it.objects(targets));
        [Self::Service, Self::canary(targets)]
            .into_iter()
            .chain(routes)
            .filter_map(|part| Some((part, part.name(targets)?)))
    }

    /// The Service of the new Pods.
    pub fn canary(targets: &Targets) -> Self {
        match targets.canary {
            CanaryService::Preview(_) => Self::PreviewService,
            CanaryService::Generated | CanaryService::Disabled => Self::CanaryService,
        }
    }

    /// The entries of `customNetworkRefs`.
    pub fn references(targets: &Targets) -> impl Iterator<Item = Self> + use<'_> {
        targets.references.iter().enumerate().map(|(index, it)| {
            kinds::custom(&it.api_version, &it.kind)
                .map_or(Self::Scripted(index), |kind| Self::Custom(kind, index))
        })
    }

    /// Its name, if the targets have it.
    pub fn name(self, targets: &Targets) -> Option<String> {
        let ingress = targets.ingress.as_ref().map(|it| &it.name);
        match self {
            Self::Service => Some(targets.service.clone()),
            Self::CanaryService | Self::PreviewService => targets.canary_service(),
            Self::Ingress => ingress.cloned(),
            Self::CanaryIngress if targets.ingress.as_ref()?.is_repeated => None,
            Self::CanaryIngress => ingress.map(|name| canary_name(name)),
            Self::SecondCanaryIngress => ingress.map(|name| second_name(name, &targets.service)),
            Self::HttpRoute => targets.http_route.clone(),
            Self::GrpcRoute => targets.grpc_route.clone(),
            Self::Custom(_, index) | Self::Scripted(index) => {
                targets.references.get(index).map(|it| it.name.clone())
            }
            Self::Related(..) => None,
            Self::Generated(_, 0) => Some(canary_name(&targets.service)),
            Self::Generated(_, number) => {
                Some(format!("{}.{number}", canary_name(&targets.service)))
            }
        }
    }

    /// The apiVersion in which it is read, and its kind.
    pub fn kind_name(self, targets: &Targets) -> KindName<'_> {
        let kind = match self {
            Self::Service | Self::CanaryService | Self::PreviewService => &kinds::SERVICE,
            Self::Ingress | Self::CanaryIngress | Self::SecondCanaryIngress => &kinds::INGRESS,
            Self::HttpRoute => &kinds::HTTP_ROUTE,
            Self::GrpcRoute => &kinds::GRPC_ROUTE,
            Self::Custom(kind, _) | Self::Related(kind, _) | Self::Generated(kind, _) => kind,
            Self::Scripted(index) => {
                return targets.references.get(index).map(KindName::from).unwrap_or_default();
            }
        };
        kind.name()
    }

    /// The name of its kind.
    pub fn kind(self, targets: &Targets) -> &str {
        self.kind_name(targets).kind
    }

    /// Whether Sluice creates and deletes it.
    pub fn is_generated(self) -> bool {
        matches!(
            self,
            Self::CanaryService
                | Self::CanaryIngress
                | Self::SecondCanaryIngress
                | Self::Generated(..)
        )
    }

    /// Whether Sluice changes fields of a user's manifest in it.
    pub fn is_borrowed(self) -> bool {
        !self.is_generated() && self != Self::Ingress
    }
}

/// A Service's name has no dot, so no two pairs get the same name.
fn second_name(ingress: &str, service: &str) -> String {
    let join = |ingress: &str| canary_name(&format!("{ingress}.{service}"));
    let name = join(ingress);
    if name.len() <= MAX_NAME { name } else { join(&engine::label::hash(ingress)) }
}

impl From<&NetworkKind> for Source {
    fn from(kind: &NetworkKind) -> Self {
        Self {
            definition: kind.definition,
            ..Self::of(kind.plural, kind.served).titled(kind.title())
        }
    }
}
