//! The pin of the stable Service, and the canary Service.

use std::collections::BTreeMap;

use api::batches::names::{CONTROLLER_REVISION_HASH, POD_TEMPLATE_HASH};
use engine::traffic::CanaryPods;
use serde_json::{Value, json};

use super::{generated, items, remove, text};
use crate::kind::Kind;

/// Label keys and values.
pub(crate) type Selector = BTreeMap<String, String>;

const REVISION_LABELS: [&str; 2] = [POD_TEMPLATE_HASH, CONTROLLER_REVISION_HASH];

/// The fields of the spec that give a Service its addresses, or publish it outside the cluster.
const NOT_COPIED: [&str; 13] = [
    "allocateLoadBalancerNodePorts",
    "clusterIP",
    "clusterIPs",
    "externalIPs",
    "externalName",
    "externalTrafficPolicy",
    "healthCheckNodePort",
    "ipFamilies",
    "ipFamilyPolicy",
    "loadBalancerClass",
    "loadBalancerIP",
    "loadBalancerSourceRanges",
    "type",
];

/// The Pod label whose value a Rollout's status calls the revision.
pub(super) fn revision_label(kind: Kind) -> &'static str {
    match kind {
        Kind::Deployment | Kind::CloneSet => POD_TEMPLATE_HASH,
        Kind::StatefulSet
        | Kind::AdvancedStatefulSet
        | Kind::DaemonSet
        | Kind::AdvancedDaemonSet => CONTROLLER_REVISION_HASH,
    }
}

pub(super) fn is_revision_label(key: &str) -> bool {
    REVISION_LABELS.contains(&key)
}

/// The selector without a pin.
pub(super) fn selector(service: &Value) -> Selector {
    let all = service["spec"]["selector"].as_object().into_iter().flatten();
    let own = all.filter(|(key, _)| !is_revision_label(key));
    own.map(|(key, value)| (key.clone(), text(value).to_owned())).collect()
}

/// The revision that the Service is pinned to, by whomever.
pub(super) fn pin(service: &Value) -> Option<String> {
    let value = REVISION_LABELS.iter().find_map(|key| service["spec"]["selector"][key].as_str());
    value.filter(|_| !selector(service).is_empty()).map(str::to_owned)
}

/// The Service pinned to a revision, or to none. One without a selector of its own stays as it is: its endpoints
/// are somebody else's.
pub(super) fn pinned(service: &Value, label: &str, revision: Option<&str>) -> Value {
    let (mut service, mut selector) = (service.clone(), selector(service));
    if !selector.is_empty() {
        selector.extend(revision.map(|revision| (label.to_owned(), revision.to_owned())));
        service["spec"]["selector"] = json!(selector);
    }
    service
}

/// What the canary Service selects apart from the revision. `patched` are the labels that only canary Pods have.
pub(super) fn canary_selector(stable: &Value, patched: &Selector) -> Selector {
    let mut selector = selector(stable);
    for (key, value) in &mut selector {
        if let Some(patched) = patched.get(key) {
            value.clone_from(patched);
        }
    }
    selector
}

/// The canary Service. One that exists only follows the selector and the ports, because the API server and
/// other controllers fill in the rest.
pub(super) fn canary(
    stable: &Value,
    existing: Option<&Value>,
    label: &str,
    pods: &CanaryPods,
    patched: &Selector,
) -> Value {
    let mut canary = existing.cloned().unwrap_or_else(|| {
        let mut new = generated::beside(stable, "v1", "Service");
        new["spec"] = stable["spec"].clone();
        for field in NOT_COPIED {
            remove(&mut new["spec"], field);
        }
        new["spec"]["type"] = json!("ClusterIP");
        new
    });
    canary["spec"]["selector"] = json!(match pods {
        CanaryPods::All => selector(stable),
        CanaryPods::Revision(revision) => {
            let mut selector = canary_selector(stable, patched);
            selector.insert(label.to_owned(), revision.clone());
            selector
        }
    });
    if existing.is_none_or(|existing| ports(existing) != ports(stable)) {
        canary["spec"]["ports"] = ports(stable).into();
    }
    canary
}

/// What a canary Service selects.
pub(super) fn canary_pods(canary: &Value) -> CanaryPods {
    pin(canary).map_or(CanaryPods::All, CanaryPods::Revision)
}

/// Why there can be no canary Service beside this one.
pub(super) fn unusable(stable: &Value) -> Option<&'static str> {
    if selector(stable).is_empty() || stable["spec"]["type"] == "ExternalName" {
        Some("has no selector; name a Service that selects the workload's Pods")
    } else if ports(stable).is_empty() {
        Some("has no ports; add the port that the route names")
    } else {
        None
    }
}

fn ports(service: &Value) -> Vec<Value> {
    let mut ports = items(&service["spec"]["ports"]).to_vec();
    ports.iter_mut().for_each(|port| remove(port, "nodePort"));
    ports
}
