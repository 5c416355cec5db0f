//! Where a service's workload is.

use super::{ClusterCache, FleetCache, NamespaceCache};
use crate::Claim;
use crate::record::TargetRecord;

/// A cluster, and a namespace in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Site<'a> {
    pub cluster: &'a str,
    /// As `bedrock.yaml` names it. `None` is the cluster's own, whichever that is today.
    pub namespace: Option<&'a str>,
}

impl<'a> Site<'a> {
    /// `None` if the fleet lacks the cluster, or doesn't watch the namespace.
    pub fn cache(self, fleet: &FleetCache) -> Option<&NamespaceCache> {
        let cluster = fleet.get(self.cluster)?;
        self.namespace.map_or(Some(&cluster.own), |name| cluster.namespace(name))
    }

    pub(crate) fn namespace_in(self, cluster: &'a ClusterCache) -> &'a str {
        self.namespace.unwrap_or(&cluster.own.namespace)
    }

    /// Whether both lead to one namespace of one API server, as far as addresses tell.
    pub(crate) fn is_same(self, other: Site<'_>, fleet: &FleetCache) -> bool {
        let Some((a, b)) = fleet.get(self.cluster).zip(fleet.get(other.cluster)) else {
            return false;
        };
        (self.cluster == other.cluster || (a.address.is_some() && a.address == b.address))
            && self.namespace_in(a) == other.namespace_in(b)
    }
}

impl<'a> From<&'a Claim> for Site<'a> {
    fn from(claim: &'a Claim) -> Self {
        Self { cluster: &claim.cluster, namespace: claim.namespace.as_deref() }
    }
}

impl<'a> From<&'a TargetRecord> for Site<'a> {
    fn from(target: &'a TargetRecord) -> Self {
        Self { cluster: &target.cluster, namespace: target.setup.named_namespace() }
    }
}

/// The cache of a target's objects. There is none if the settings have moved the cluster to another
/// namespace, or dropped it.
pub fn cache_of<'a>(fleet: &'a FleetCache, target: &TargetRecord) -> Option<&'a NamespaceCache> {
    Site::from(target).cache(fleet).filter(|cache| cache.namespace == target.setup.namespace)
}
