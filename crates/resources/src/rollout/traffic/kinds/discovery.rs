//! The kinds that only a cluster knows, and those that a Rollout must never name.

use std::sync::{Mutex, PoisonError};

use engine::traffic::NetworkRef;
use serde_json::Value;

use super::{GRPC_ROUTE, HTTP_ROUTE, INGRESS, NetworkKind, group};
use crate::label::{is_dns_label, is_dns_name};

/// The domains of Kubernetes' own kinds, of the workloads and of Sluice's resources.
pub const PROTECTED: [&str; 4] =
    ["k8s.io", "kruise.io", "sluice.dev", "bedrock.operator.slack.com"];

/// A kind as a manifest names it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KindName<'a> {
    /// Its group and version.
    pub api_version: &'a str,
    /// As in manifests.
    pub kind: &'a str,
}

/// Why a kind cannot carry traffic in a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unserved {
    /// The cluster does not have it in this version.
    Missing,
    /// Its objects belong to no namespace.
    ClusterScoped,
    /// It has a [refusal](KindName::refusal).
    Refused,
}

impl Unserved {
    /// The cause and the remedy, for `object` of this kind.
    pub fn message(self, kind: KindName<'_>, object: &str) -> String {
        let gateway = |version| {
            format!(
                "its CRD is missing or too old to serve v1; install Gateway API {version} or later"
            )
        };
        let missing = format!("the cluster does not serve that kind in {}", kind.api_version);
        let why = match (self, kind.known()) {
            (Self::Refused, _) => kind.refusal().unwrap_or_default(),
            (Self::ClusterScoped, _) => "it is cluster-scoped, and a Rollout changes only its own \
                                         namespace; name a namespaced kind in customNetworkRefs"
                .to_owned(),
            (Self::Missing, Some(it)) if *it == HTTP_ROUTE => gateway("1.0"),
            (Self::Missing, Some(it)) if *it == GRPC_ROUTE => gateway("1.1"),
            (Self::Missing, Some(it)) => format!("{missing}; install the CRD {}", it.title()),
            (Self::Missing, None) => {
                format!("{missing}; install its CRD, or correct customNetworkRefs")
            }
        };
        format!("{object} cannot be read, because {why}")
    }
}

/// Whether no script may write the kinds of an API group. The operator has rights in these for other purposes, which
/// a Rollout's author must not borrow.
pub fn is_protected(group: &str) -> bool {
    let is_under = |domain: &&str| {
        group.strip_suffix(*domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    };
    // The group of every CRD has a dot.
    group != HTTP_ROUTE.group() && (!group.contains('.') || PROTECTED.iter().any(is_under))
}

impl KindName<'_> {
    /// Whether these name it, in any version of its group.
    pub fn is(self, api_version: &str, kind: &str) -> bool {
        kind == self.kind && group(api_version) == group(self.api_version)
    }

    /// The kind, if it needs no discovery.
    pub fn known(self) -> Option<&'static NetworkKind> {
        NetworkKind::all().find(|it| it.name() == self)
    }

    /// The API path that lists the kinds of its group and version.
    pub fn prefix(self) -> String {
        format!("/apis/{}", self.api_version)
    }

    /// Why `customNetworkRefs` may not name it, with the remedy.
    pub fn refusal(self) -> Option<String> {
        let Self { api_version, kind } = self;
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        let is_group = group.is_empty() || is_dns_name(group);
        if !is_group || !is_dns_label(version) || !is_dns_label(&kind.to_ascii_lowercase()) {
            return Some(format!(
                "{kind:?} of {api_version:?} is not a kind; copy kind and apiVersion from the object"
            ));
        }
        (is_protected(group) && self != INGRESS.name()).then(|| {
            format!(
                "{kind} of {api_version} is not a route, so Sluice does not rewrite it; name an \
                 Ingress, or a custom resource of a proxy or mesh"
            )
        })
    }

    /// Finds it in the cluster's answer at [`Self::prefix`].
    ///
    /// # Errors
    /// It cannot carry traffic there.
    pub fn discover(self, answer: &Value) -> Result<&'static NetworkKind, Unserved> {
        if self.refusal().is_some() {
            return Err(Unserved::Refused);
        }
        let all = answer["resources"].as_array().into_iter().flatten();
        let (plural, resource) = all
            .filter_map(|it| Some((it["name"].as_str()?, it)))
            .find(|(name, it)| it["kind"] == self.kind && !name.contains('/'))
            .ok_or(Unserved::Missing)?;
        match resource["namespaced"] == true {
            true => Ok(self.intern(plural)),
            false => Err(Unserved::ClusterScoped),
        }
    }

    /// Keeps the kind until the process ends, so that it is watched and written like any other. Only what a
    /// cluster serves gets here, once each, so no Rollout can fill the memory.
    fn intern(self, plural: &str) -> &'static NetworkKind {
        static KINDS: Mutex<Vec<&'static NetworkKind>> = Mutex::new(Vec::new());
        let mut kinds = KINDS.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(kind) = kinds.iter().find(|it| it.name() == self && it.plural == plural) {
            return kind;
        }
        let keep = |text: &str| -> &'static str { text.to_owned().leak() };
        let kind: &NetworkKind = Box::leak(Box::new(NetworkKind {
            api_version: keep(self.api_version),
            kind: keep(self.kind),
            plural: keep(plural),
            served: vec![keep(&self.prefix())].leak(),
            definition: Some(keep(&format!("{plural}.{}", group(self.api_version)))),
        }));
        kinds.push(kind);
        kind
    }
}

impl<'a> From<&'a NetworkRef> for KindName<'a> {
    fn from(named: &'a NetworkRef) -> Self {
        Self { api_version: &named.api_version, kind: &named.kind }
    }
}
