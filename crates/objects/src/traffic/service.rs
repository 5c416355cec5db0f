//! The pin of the stable Service, and the canary Service.

use std::collections::BTreeMap;

use engine::traffic::CanaryPods;
use resources::rollout::names::{CONTROLLER_REVISION_HASH, POD_TEMPLATE_HASH};
use serde_json::{Value, json};

use super::{generated, items, remove, text};
use crate::kind::Kind;
use crate::workload::unmark;

/// Label keys and values.
pub(crate) type Selector = BTreeMap<String, String>;

/// The label that comes and goes with the pin. An apply replaces the whole selector but leaves the label, which
/// tells it from an unpin.
pub const PINNED: &str = "sluice.dev/pinned";

const REVISION_LABELS: [&str; 2] = [POD_TEMPLATE_HASH, CONTROLLER_REVISION_HASH];

/// The fields of the spec that give a Service its addresses.
const ADDRESSES: [&str; 4] = ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"];

/// Those that publish it outside the cluster.
const PUBLISHING: [&str; 8] = [
    "allocateLoadBalancerNodePorts",
    "externalIPs",
    "externalName",
    "externalTrafficPolicy",
    "healthCheckNodePort",
    "loadBalancerClass",
    "loadBalancerIP",
    "loadBalancerSourceRanges",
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

pub fn is_revision_label(key: &str) -> bool {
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
    let (mut pinned, mut selector) = (service.clone(), selector(service));
    if !selector.is_empty() {
        selector.extend(revision.map(|revision| (label.to_owned(), revision.to_owned())));
        pinned["spec"]["selector"] = json!(selector);
    }
    if pin(&pinned).is_none() {
        unmark(&mut pinned, "labels", PINNED);
    } else if pinned != *service {
        // A pin without the label routes just as well, so that alone is no reason to write.
        pinned["metadata"]["labels"][PINNED] = json!("true");
    }
    pinned
}

/// `new` with the pin of `old`, if the update drops the pin but not its label. Another selector may be for Pods
/// that the pin would all shut out.
pub fn with_pin_kept(old: &Value, new: &Value) -> Option<Value> {
    let label = REVISION_LABELS.iter().find(|key| old["spec"]["selector"][key].is_string())?;
    let dropped = pin(new).is_none() && new["metadata"]["labels"][PINNED].is_string();
    (dropped && selector(old) == selector(new)).then(|| pinned(new, label, pin(old).as_deref()))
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
        for field in ADDRESSES {
            remove(&mut new["spec"], field);
        }
        new
    });
    // OpenKruise Rollouts copies the type too.
    let is_public = existing.is_none_or(|it| it["spec"]["type"] == "LoadBalancer");
    if is_public {
        for field in PUBLISHING {
            remove(&mut canary["spec"], field);
        }
        canary["spec"]["type"] = json!("ClusterIP");
    }
    canary["spec"]["selector"] = json!(match pods {
        CanaryPods::All => selector(stable),
        CanaryPods::Revision(revision) => {
            let mut selector = canary_selector(stable, patched);
            selector.insert(label.to_owned(), revision.clone());
            selector
        }
    });
    if is_public || ports(&canary) != ports(stable) {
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
