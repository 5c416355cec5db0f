//! Istio's objects that bear on a release without being part of it. They are only reviewed, so they may be in any
//! namespace that the operator watches.

use engine::traffic::Targets;
use objects::cached::network::CachedNetworkObject;
use objects::traffic::Listing;
use serde_json::Value;

use super::Networks;

impl Networks {
    /// Those of one entry.
    pub(crate) fn neighbours(&self, namespace: &str, targets: &Targets) -> Vec<Value> {
        let is_neighbour = self.neighbour_filter(namespace, targets);
        let kinds = Listing::all(targets).filter_map(|it| self.kinds.get(&it.kind.name().into()));
        let all = kinds.flat_map(|it| it.table.rows());
        all.filter(|it| is_neighbour(it)).map(CachedNetworkObject::tree).collect()
    }

    /// Accepts other namespaces' DestinationRules for the Services, and VirtualServices that share a host.
    pub(super) fn neighbour_filter(
        &self,
        namespace: &str,
        targets: &Targets,
    ) -> impl Fn(&CachedNetworkObject) -> bool {
        let named = Vec::from_iter(self.named(namespace, targets).map(|(.., it)| it));
        let canary = targets.canary_service();
        move |other: &CachedNetworkObject| {
            let is_for = |service: &String| other.hosts.closeness(namespace, service).is_some();
            (other.key.namespace != namespace
                && canary.iter().chain([&targets.service]).any(is_for))
                || named.iter().any(|it| it.hosts.catches_for(&other.hosts) && it.key != other.key)
        }
    }
}
