//! What a rollout cannot protect against as it is set up. No status says so; `get`, `lint` and `plan` do.

use std::collections::BTreeSet;

use engine::front::rollout::ACCEPT_LOST_NODES;
use engine::reason::Reason;
use objects::node::CachedNode;
use objects::scheduling;
use resources::progress::RolloutProgress;
use resources::update_rules::{GROUP, UPDATE_BY, UpdateRules};
use serde::Deserialize;
use serde_json::Value;
use view::leaks::{LEAKS, leaking_rule};
use view::state::RolloutState;
use view::warning::Warning;

use crate::Session;
use crate::facts::StatefulsetRolloutFacts;
use crate::facts::rollout::RolloutFacts;
use crate::facts::workload::WorkloadFacts;

/// How many Nodes are read one by one in search of a second domain, before all are listed.
const SINGLE_NODES: usize = 5;

/// The caveats of a StatefulsetRollout.
pub async fn of_statefulset_rollout(
    session: &Session,
    facts: &StatefulsetRolloutFacts,
) -> Vec<Warning> {
    of_rules(session, &facts.raw, facts.workload.as_ref()).await
}

/// The caveats of a Rollout.
pub async fn of_rollout(session: &Session, facts: &RolloutFacts) -> Vec<Warning> {
    let mut all = of_rules(session, &facts.raw, facts.workload.as_ref()).await;
    all.extend(
        unheld_release(session, facts).await.map(|it| Warning::new("NodeSelectionChanged", it)),
    );
    let unrouted = view::traffic::unrouted_blue_green(&facts.rollout);
    all.extend(unrouted.map(|it| Warning::new("UnapprovedPodsServe", it.to_owned())));
    all
}

async fn of_rules(
    session: &Session,
    rollout: &Value,
    workload: Option<&WorkloadFacts>,
) -> Vec<Warning> {
    let leaks =
        leaking_rule(rollout).map(|it| Warning::new("LeaksNotPrevented", format!("{it} {LEAKS}")));
    leaks.into_iter().chain(one_domain(session, rollout, workload).await).collect()
}

async fn one_domain(
    session: &Session,
    rollout: &Value,
    workload: Option<&WorkloadFacts>,
) -> Option<Warning> {
    let label = UpdateRules::read(rollout).ok().filter(|it| it.group.is_none())?.update_by?;
    let domain = only_domain(session, workload?, &label).await?;
    let message = format!(
        "{UPDATE_BY} finds all Pods in {domain}, and does not look beyond this workload; if each \
         domain has a workload of its own, give their rollouts the same annotation {GROUP}"
    );
    Some(Warning::new("OneDomain", message))
}

/// `None` also if that cannot be told, as without permission to read Nodes.
async fn only_domain(session: &Session, workload: &WorkloadFacts, label: &str) -> Option<String> {
    if let Some(first) = workload.labels.iter().find_map(|it| it.get(label)) {
        return workload
            .labels
            .iter()
            .all(|it| it.get(label) == Some(first))
            .then(|| first.clone());
    }
    if let Some(selected) = workload.template()["spec"]["nodeSelector"][label].as_str() {
        return Some(selected.to_owned());
    }
    let hosts: BTreeSet<&str> =
        workload.pods.iter().map(|pod| pod.node.as_deref()).collect::<Option<_>>()?;
    let domain_of = |node: &Value| node["metadata"]["labels"][label].as_str().map(str::to_owned);
    let mut only = None;
    for host in hosts.iter().step_by(hosts.len().div_ceil(SINGLE_NODES).max(1)) {
        let node = session.get(&format!("/api/v1/nodes/{host}"), "node").await.ok()?;
        let domain = domain_of(&node)?;
        if only.replace(domain.clone()).is_some_and(|other| other != domain) {
            return None;
        }
    }
    if hosts.len() <= SINGLE_NODES {
        return only;
    }
    let is_host =
        |node: &&Value| node["metadata"]["name"].as_str().is_some_and(|it| hosts.contains(it));
    let is_only = nodes(session).await?.iter().filter(is_host).all(|it| domain_of(it) == only);
    only.filter(|_| is_only)
}

/// [`unheld_change`] for the release that is running, unless its block says as much.
pub async fn unheld_release(session: &Session, facts: &RolloutFacts) -> Option<String> {
    let workload = facts.workload.as_ref().filter(|it| it.kind.is_on_nodes())?;
    let status = RolloutProgress::of(&facts.rollout);
    let is_said = status.blocked().is_some_and(|it| it.known_reason() == Some(Reason::NodesLost));
    if is_said || !RolloutState::of(&facts.rollout, Some(&workload.raw)).is_in_progress() {
        return None;
    }
    let revision = status.canary.and_then(|it| it.canary_revision);
    let accepted = accepts_lost_nodes([&facts.raw, &workload.raw], revision.as_deref());
    unheld_change(session, &facts.stable()?.template, workload.template(), accepted).await
}

/// Whether a Rollout or its DaemonSet accepts any loss of Nodes, or that of `revision`.
pub fn accepts_lost_nodes(objects: [&Value; 2], revision: Option<&str>) -> bool {
    let mut values =
        objects.iter().filter_map(|it| it["metadata"]["annotations"][ACCEPT_LOST_NODES].as_str());
    values.any(|it| it == "true" || Some(it) == revision)
}

/// The warning for a change between two Pod templates of a DaemonSet that steps cannot hold.
pub async fn unheld_change(
    session: &Session,
    old: &Value,
    new: &Value,
    accepted: bool,
) -> Option<String> {
    // Only such a change is worth a list of Nodes.
    scheduling::unheld_change(old, new, None, accepted)?;
    let nodes: Option<Vec<CachedNode>> =
        nodes(session).await.map(|all| all.iter().flat_map(CachedNode::deserialize).collect());
    scheduling::unheld_change(old, new, nodes.as_ref().map(Vec::from_iter), accepted)
}

async fn nodes(session: &Session) -> Option<Vec<Value>> {
    session.list("/api/v1/nodes", "nodes").await.ok()
}
