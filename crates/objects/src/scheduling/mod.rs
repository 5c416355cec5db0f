//! What a Pod template asks of the scheduler. Comparing two tells a Node's trouble from a version's, and finds
//! the Nodes that a DaemonSet loses.

mod fit;
#[cfg(test)]
mod tests;

use engine::front::rollout::{ACCEPT_LOST_NODES, LostNodes};
use engine::world::NodeState;
use serde_json::{Value, json};

use crate::node::CachedNode;
use crate::node::Taint;
use crate::template::fingerprint;

/// The fields of a Pod's spec, beside those that select Nodes, that decide whether the scheduler finds one.
const CONSTRAINTS: [&str; 7] = [
    "affinity",
    "topologySpreadConstraints",
    "schedulerName",
    "priorityClassName",
    "runtimeClassName",
    "hostNetwork",
    "resourceClaims",
];

/// What a Pod template asks of the scheduler.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scheduling {
    /// The fields that select Nodes, as JSON text; empty if it has none.
    selection: Box<str>,
    /// The fingerprint of its other constraints.
    constraints: Box<str>,
    /// The fingerprint of its resources.
    resources: Box<str>,
}

impl Scheduling {
    /// Of a Pod template.
    pub fn of(template: &Value) -> Self {
        let spec = &template["spec"];
        let containers = || items(&spec["initContainers"]).iter().chain(items(&spec["containers"]));
        let ports = containers().flat_map(|it| items(&it["ports"])).map(|it| &it["hostPort"]);
        let volumes = items(&spec["volumes"]).iter();
        let claims = volumes.flat_map(|it| [&it["persistentVolumeClaim"], &it["ephemeral"]]);
        let fields = CONSTRAINTS.iter().map(|field| &spec[field]);
        let constraints: Vec<_> =
            fields.chain(ports.chain(claims).filter(|it| !it.is_null())).collect();
        let resources: Vec<_> = containers().chain([spec]).map(|it| &it["resources"]).collect();
        Self {
            selection: fit::selection(spec).map(|it| it.to_string().into()).unwrap_or_default(),
            constraints: fingerprint(&json!(constraints)).into(),
            resources: fingerprint(&json!(resources)).into(),
        }
    }

    /// Whether the scheduler's `refusal` of a Pod would hold for one of `other` too.
    pub fn shares_refusal(&self, other: &Self, refusal: &str) -> bool {
        (&self.selection, &self.constraints) == (&other.selection, &other.constraints)
            && (self.resources == other.resources || !refusal.contains("Insufficient"))
    }

    /// Whether it may select other Nodes than `before`.
    pub fn reselects(&self, before: &Self) -> bool {
        self.selection != before.selection
    }

    /// The Nodes that `before` fits and this one does not.
    pub fn loses<'a>(
        &self,
        before: &Self,
        nodes: impl IntoIterator<Item = &'a CachedNode>,
    ) -> Option<LostNodes> {
        let [new, old]: [Value; 2] =
            [self, before].map(|it| serde_json::from_str(&it.selection).unwrap_or_default());
        let had: Vec<_> = nodes.into_iter().filter(|node| fit::fits(&old, node)).collect();
        let lost = had.iter().filter(|node| !fit::fits(&new, node));
        let names: Vec<String> = lost.map(|node| node.name.clone()).collect();
        (!names.is_empty()).then_some(LostNodes { count: names.len(), of: had.len(), names })
    }
}

/// The warning for a DaemonSet's change that steps cannot hold. `old` and `new` are its Pod templates, and
/// `nodes` are all Nodes, if they can be read. `accepted` says that a loss of Nodes is meant.
pub fn unheld_change(
    old: &Value,
    new: &Value,
    nodes: Option<Vec<&CachedNode>>,
    accepted: bool,
) -> Option<String> {
    let (old, new) = (Scheduling::of(old), Scheduling::of(new));
    if !new.reselects(&old) {
        return None;
    }
    let then = match accepted {
        true => format!("which {ACCEPT_LOST_NODES} accepts"),
        false => format!(
            "and the release fails unless `sluice retry` or {ACCEPT_LOST_NODES} accepts that"
        ),
    };
    let effect = match nodes {
        None => format!("Nodes that no longer match lose their Pods at once, {then}"),
        Some(nodes) => match new.loses(&old, nodes.iter().copied()) {
            Some(lost) => format!("it loses {lost} at once, {then}"),
            None => {
                "it loses no Node, but those that it gains get the new version at once".to_owned()
            }
        },
    };
    Some(format!("steps cannot hold a change of nodeSelector, affinity or tolerations: {effect}"))
}

/// Whether a DaemonSet with this template still wants a Pod on a Node that is down.
pub fn stays_on(template: &Value, state: NodeState) -> bool {
    let name = if state == NodeState::NotReady { "not-ready" } else { "unreachable" };
    let (key, effect) = (format!("node.kubernetes.io/{name}"), "NoSchedule".to_owned());
    let taint = Taint { key, effect, value: String::new() };
    items(&template["spec"]["tolerations"]).iter().any(|it| fit::tolerates(it, &taint))
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
