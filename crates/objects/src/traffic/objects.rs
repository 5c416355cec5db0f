//! The objects that can carry a Rollout's traffic.

use std::collections::BTreeMap;

use engine::traffic::Targets;
use resources::rollout::traffic::kinds::{self, NetworkKind};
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
    /// The user's Ingress, which is never written.
    Ingress,
    /// `<ingress>-canary`.
    CanaryIngress,
    /// `<ingress>.<service>-canary`, which stands in where that name is taken.
    SecondCanaryIngress,
    /// The user's HTTPRoute.
    HttpRoute,
    /// The user's object at this index of `customNetworkRefs`.
    Custom(&'static NetworkKind, usize),
}

/// The objects that exist.
pub type Objects = BTreeMap<Part, Value>;

impl Part {
    /// The places for the one canary Ingress, the preferred one first.
    pub const CANARY_INGRESSES: [Self; 2] = [Self::CanaryIngress, Self::SecondCanaryIngress];

    /// The objects that belong to these targets, with their names.
    pub fn all(targets: &Targets) -> impl Iterator<Item = (Self, String)> + use<'_> {
        let routes = PROVIDERS.iter().flat_map(|it| it.objects(targets));
        [Self::Service, Self::CanaryService]
            .into_iter()
            .chain(routes)
            .filter_map(|part| Some((part, part.name(targets)?)))
    }

    /// Its name, if the targets have it.
    pub fn name(self, targets: &Targets) -> Option<String> {
        let ingress = targets.ingress.as_ref().map(|it| &it.name);
        match self {
            Self::Service => Some(targets.service.clone()),
            Self::CanaryService => Some(canary_name(&targets.service)),
            Self::Ingress => ingress.cloned(),
            Self::CanaryIngress => ingress.map(|name| canary_name(name)),
            Self::SecondCanaryIngress => ingress.map(|name| second_name(name, &targets.service)),
            Self::HttpRoute => targets.http_route.clone(),
            Self::Custom(_, index) => targets.references.get(index).map(|it| it.name.clone()),
        }
    }

    fn network_kind(self) -> &'static NetworkKind {
        match self {
            Self::Service | Self::CanaryService => &kinds::SERVICE,
            Self::Ingress | Self::CanaryIngress | Self::SecondCanaryIngress => &kinds::INGRESS,
            Self::HttpRoute => &kinds::HTTP_ROUTE,
            Self::Custom(kind, _) => kind,
        }
    }

    /// The place of its kind in [`NetworkKind::all`].
    pub fn kind_index(self) -> usize {
        NetworkKind::all().take_while(|it| *it != self.network_kind()).count()
    }

    /// The name of its kind.
    pub fn kind(self) -> &'static str {
        self.network_kind().kind
    }

    /// Where its kind is watched.
    pub fn source(self) -> Source {
        self.network_kind().into()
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
        matches!(self, Self::Service | Self::HttpRoute | Self::Custom(..))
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
        Self { definition: kind.definition, ..Self::of(kind.plural, kind.served) }
    }
}
