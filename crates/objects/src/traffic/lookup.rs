//! The kinds that are read for a [review](super::review) or for scripts. A release that needs no script goes on
//! without them.
//!
//! RBAC: `list` and `watch` on `ingressclasses`, `backendtlspolicies`, and one of the `configmaps`.

use std::collections::BTreeSet;

use engine::reason::Reason;
use engine::traffic::{Targets, TrafficProblem};

use super::providers;
use super::script::{CONFIG_MAP, NAMESPACE};
use crate::source::Source;

const POLICY_VERSIONS: &[&str] = &[
    "/apis/gateway.networking.k8s.io/v1",
    "/apis/gateway.networking.k8s.io/v1alpha3",
    "/apis/gateway.networking.k8s.io/v1alpha2",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lookup {
    IngressClasses,
    TlsPolicies,
    /// The ConfigMap of OpenKruise Rollouts.
    Scripts,
}

impl Lookup {
    /// Those that matter to these targets.
    pub fn all(targets: &Targets) -> impl Iterator<Item = Self> + use<> {
        let all = providers::of(targets).flat_map(|it| it.lookups(targets));
        all.copied().collect::<BTreeSet<_>>().into_iter()
    }

    pub fn source(self) -> Source {
        let source = match self {
            Self::IngressClasses => Source::of("ingressclasses", &["/apis/networking.k8s.io/v1"]),
            Self::TlsPolicies => Source::of("backendtlspolicies", POLICY_VERSIONS)
                .optional("backendtlspolicies.gateway.networking.k8s.io"),
            Self::Scripts => {
                Source { name: Some(CONFIG_MAP), ..Source::of("configmaps", &["/api/v1"]) }
            }
        };
        Source { may_be_forbidden: true, ..source }
    }

    /// Where its objects are, for the Rollouts in `served`. `None` is the whole cluster.
    pub fn namespace(self, served: Option<&str>) -> Option<&str> {
        match self {
            Self::IngressClasses => None,
            Self::TlsPolicies => served,
            Self::Scripts => Some(NAMESPACE),
        }
    }

    /// The warning that it cannot be read, for lack of permission or for another reason.
    pub fn unread(self, forbidden: bool) -> TrafficProblem {
        let scripts = format!("ConfigMap {NAMESPACE}/{CONFIG_MAP}");
        let (what, whether) = match self {
            Self::IngressClasses => {
                ("IngressClasses", "the Ingress's controller reads canary annotations")
            }
            Self::TlsPolicies => ("BackendTLSPolicies", "one leaves out the canary Service"),
            Self::Scripts => (scripts.as_str(), "a script applies"),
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
