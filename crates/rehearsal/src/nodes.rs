//! The Nodes of a rehearsal: copies of the live ones, or made up so that the Pods fit.

use std::collections::BTreeSet;

use resources::update_rules::UpdateRules;
use serde_json::{Value, json};
use simcluster::behaviour::affinity::asks_for;

use crate::Rehearsal;
use crate::embedded::node;
use crate::files::text;

const ZONES: [&str; 3] = ["zone-a", "zone-b", "zone-c"];
const ZONE: &str = "topology.kubernetes.io/zone";
const HOSTNAME: &str = "kubernetes.io/hostname";
/// Live Nodes without a Pod that are kept. Each one slows the scheduler down.
const SPARE: usize = 10;

pub(crate) fn of(rehearsal: &Rehearsal) -> Vec<Value> {
    let workload = rehearsal.workload();
    let on_each = rehearsal.subject.kind.is_on_nodes();
    let Some(live) = &rehearsal.live else {
        return with_places(rehearsal, Vec::new());
    };
    let hosts: BTreeSet<&str> =
        live.pods().filter_map(|it| it["spec"]["nodeName"].as_str()).collect();
    let Some(nodes) = &live.nodes else {
        let spare = (0..if on_each { 0 } else { ZONES.len() }).map(|it| format!("spare-node-{it}"));
        let names = hosts.iter().map(|it| (*it).to_owned()).chain(spare);
        return with_places(
            rehearsal,
            made_up(rehearsal, names, &wanted_labels(rehearsal, &workload)),
        );
    };
    let (mut kept, others): (Vec<&Value>, Vec<&Value>) =
        nodes.iter().partition(|it| on_each || hosts.contains(text(&it["metadata"]["name"])));
    let spec = workload["spec"]["template"]["spec"].clone().into();
    let mut spare: Vec<&Value> =
        others.into_iter().filter(|it| asks_for(&spec, &(*it).clone().into())).collect();
    spare.sort_by_key(|it| it["spec"]["unschedulable"] == true || it["spec"]["taints"].is_array());
    kept.extend(spare.into_iter().take(SPARE));
    kept.into_iter().cloned().collect()
}

/// Adds Nodes for each workload that finds none, as when each asks for a zone of its own. Every member of a
/// group gets the same ones.
fn with_places(rehearsal: &Rehearsal, mut nodes: Vec<Value>) -> Vec<Value> {
    let mut members = rehearsal.members();
    members.sort_by_key(|it| !it.subject.kind.is_on_nodes());
    let prefix = if rehearsal.live.is_some() { "added-node" } else { "node" };
    for member in members {
        let (on_each, replicas) = (member.subject.kind.is_on_nodes(), member.replicas as usize);
        let neighbours = member.files.neighbours.iter().filter(|_| !on_each).map(|it| &it.object);
        for workload in [&member.workload()].into_iter().chain(neighbours) {
            let spec = workload["spec"]["template"]["spec"].clone().into();
            let fitting = nodes.iter().filter(|it| asks_for(&spec, &(*it).clone().into())).count();
            let count = match (on_each, fitting) {
                (true, _) if rehearsal.live.is_none() => replicas.saturating_sub(fitting),
                (false, 0) => replicas.div_ceil(30).clamp(1, 10) * ZONES.len(),
                _ => 0,
            };
            let names = (nodes.len()..).take(count).map(|it| format!("{prefix}-{it}"));
            nodes.extend(made_up(rehearsal, names, &wanted_labels(member, workload)));
        }
    }
    nodes
}

/// Nodes in three zones, which are also the domains of `sluice.dev/update-by`.
fn made_up(
    rehearsal: &Rehearsal,
    names: impl Iterator<Item = String>,
    wanted: &Value,
) -> Vec<Value> {
    let domain = |member: &Rehearsal| UpdateRules::read(&member.rollout).ok()?.update_by;
    let domains: Vec<String> = rehearsal.members().into_iter().filter_map(domain).collect();
    let node = |(name, zone): (String, &&str)| {
        let mut labels = json!({ZONE: zone});
        for domain in &domains {
            labels[domain] = (*zone).into();
        }
        labels[HOSTNAME] = name.as_str().into();
        for (key, value) in wanted.as_object().into_iter().flatten() {
            labels[key] = value.clone();
        }
        node(&name, &labels, "True")
    };
    names.zip(ZONES.iter().cycle()).map(node).collect()
}

/// Labels that satisfy the `nodeSelector` and the first required term of each workload.
fn wanted_labels(rehearsal: &Rehearsal, workload: &Value) -> Value {
    let mut labels = json!({"kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"});
    let neighbours = rehearsal.files.neighbours.iter().map(|it| &it.object);
    for workload in neighbours.chain(rehearsal.live.iter().map(|it| &it.workload)).chain([workload])
    {
        let spec = &workload["spec"]["template"]["spec"];
        let required =
            &spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
        let expressions = required["nodeSelectorTerms"][0]["matchExpressions"].as_array();
        for expression in expressions.into_iter().flatten() {
            let first = text(&expression["values"][0]);
            let beside =
                |step| first.parse().map_or(0, |it: i64| it.saturating_add(step)).to_string();
            labels[text(&expression["key"])] = match text(&expression["operator"]) {
                "In" => first.into(),
                "Exists" => "true".into(),
                "Gt" => beside(1).into(),
                "Lt" => beside(-1).into(),
                _ => continue,
            };
        }
        for (key, value) in spec["nodeSelector"].as_object().into_iter().flatten() {
            labels[key] = value.clone();
        }
    }
    labels
}
