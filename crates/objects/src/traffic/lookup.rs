//! The kinds that are read only for a [review](super::review). A release goes on without them.
//!
//! RBAC: `list` and `watch` on `ingressclasses`, `backendtlspolicies`, and one of the `configmaps`.

use engine::reason::Reason;
use engine::traffic::{Targets, TrafficProblem};
use resources::rollout::traffic::kinds::NetworkKind;

use super::review::{SCRIPTS, SCRIPTS_NAMESPACE};
use crate::source::Source;

const POLICY_VERSIONS: &[&str] = &[
    "/apis/gateway.networking.k8s.io/v1",
    "/apis/gateway.networking.k8s.io/v1alpha3",
    "/apis/gateway.networking.k8s.io/v1alpha2",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lookup {
    IngressClasses,
    TlsPolicies,
    /// The ConfigMap of OpenKruise Rollouts.
    Scripts,
}

impl Lookup {
    pub const ALL: [Self; 3] = [Self::IngressClasses, Self::TlsPolicies, Self::Scripts];

    /// Those that matter to these targets.
    pub fn all(targets: &Targets) -> impl Iterator<Item = Self> + use<'_> {
        Self::ALL.into_iter().filter(move |lookup| match lookup {
            Self::IngressClasses | Self::Scripts => targets.ingress.is_some(),
            Self::TlsPolicies => targets.http_route.is_some(),
        })
    }

    /// Its place among the watched kinds, after those that carry traffic.
    pub fn kind_index(self) -> usize {
        NetworkKind::COUNT + self as usize
    }

    pub fn at(kind_index: usize) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.kind_index() == kind_index)
    }

    pub fn source(self) -> Source {
        let source = match self {
            Self::IngressClasses => Source::of("ingressclasses", &["/apis/networking.k8s.io/v1"]),
            Self::TlsPolicies => Source::of("backendtlspolicies", POLICY_VERSIONS)
                .optional("backendtlspolicies.gateway.networking.k8s.io"),
            Self::Scripts => {
                Source { name: Some(SCRIPTS), ..Source::of("configmaps", &["/api/v1"]) }
            }
        };
        Source { may_be_forbidden: true, ..source }
    }

    /// Where its objects are, for the Rollouts in `served`. `None` is the whole cluster.
    pub fn namespace(self, served: Option<&str>) -> Option<&str> {
        match self {
            Self::IngressClasses => None,
            Self::TlsPolicies => served,
            Self::Scripts => Some(SCRIPTS_NAMESPACE),
        }
    }

    /// The warning that it cannot be read, for lack of permission or for another reason.
    pub fn unread(self, forbidden: bool) -> TrafficProblem {
        let scripts = format!("ConfigMap {SCRIPTS_NAMESPACE}/{SCRIPTS}");
        let (what, whether) = match self {
            Self::IngressClasses => {
                ("IngressClasses", "the Ingress's controller reads canary annotations")
            }
            Self::TlsPolicies => ("BackendTLSPolicies", "one leaves out the canary Service"),
            Self::Scripts => (scripts.as_str(), "there is a script for the Ingress's class"),
        };
        let (fails, remedy) = match forbidden {
            true => (
                "may not",
                "grant it list and watch, as the ClusterRole of `sluice install --traffic-routing` does",
            ),
            false => ("fails to", "see its log"),
        };
        let message = format!(
            "the operator {fails} read {what}, so it does not check whether {whether}; {remedy}"
        );
        TrafficProblem { reason: Reason::LookupForbidden, message }
    }
}
