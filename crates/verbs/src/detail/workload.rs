//! Views of a workload's budgets, revisions and Pods.

use std::collections::BTreeMap;

use engine::health::Probation;
use engine::world::Pod;
use jiff::Timestamp;
use objects::cached::CachedBudget;
use serde::Serialize;
use view::pod::PodHealth;

use crate::facts::revision::Revision;
use crate::facts::workload::WorkloadFacts;

/// A disruption budget.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BudgetView {
    pub name: String,
    /// As its author wrote it: `maxUnavailable: 30%`.
    pub limit: String,
    pub disruptions_allowed: u32,
    pub current_healthy: u32,
    pub desired_healthy: u32,
    pub expected_pods: u32,
}

/// A revision with the Pods that run it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RevisionView {
    pub name: String,
    /// 0 when the ControllerRevision is gone.
    pub number: i64,
    pub version: String,
    pub image: String,
    /// `update`, `stable`, both, or neither.
    pub roles: Vec<&'static str>,
    pub created: Option<Timestamp>,
    pub pods: Vec<PodView>,
}

/// A Pod.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct PodView {
    pub name: String,
    pub uid: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    pub ready: bool,
    pub state: PodHealth,
    /// The message that goes with the trouble.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// How often the container that ended last was restarted, if at all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restarts: Option<u32>,
    pub leaked: bool,
    /// The batch that it was updated in, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch: Option<u32>,
    pub created: Timestamp,
}

/// The number at the end of a Pod's name.
pub fn ordinal(name: &str) -> u32 {
    name.rsplit_once('-').and_then(|(_, number)| number.parse().ok()).unwrap_or(0)
}

/// The budgets of a workload.
pub(super) fn budgets(workload: &WorkloadFacts) -> Vec<BudgetView> {
    workload.budgets.iter().map(budget).collect()
}

fn budget(seen: &CachedBudget) -> BudgetView {
    let budget = &seen.budget;
    BudgetView {
        name: budget.name.clone(),
        limit: budget.limit.to_string(),
        disruptions_allowed: budget.allowed,
        current_healthy: budget.current_healthy,
        desired_healthy: budget.desired_healthy,
        expected_pods: budget.expected,
    }
}

/// The update revision and every revision that has Pods. `leaked` are Pod UIDs.
pub(super) fn revisions(
    workload: &WorkloadFacts,
    stable: Option<&Revision>,
    leaked: &[&str],
) -> Vec<RevisionView> {
    let mut pods: BTreeMap<&str, Vec<PodView>> = BTreeMap::new();
    for one in &workload.pods {
        let batch = workload.batches.get(&one.uid.0).copied();
        let view = pod(one, leaked.contains(&one.uid.0.as_str()), batch, workload.read_at);
        pods.entry(&one.revision).or_default().push(view);
    }
    let mut all = workload.revisions.clone();
    for hash in
        pods.keys().filter(|hash| all.iter().all(|one| one.hash != **hash)).collect::<Vec<_>>()
    {
        // Its ControllerRevision is gone or not made yet, or it runs in a canary Deployment.
        let place = if *hash == workload.update { 0 } else { all.len() };
        let version = workload.pods.iter().find(|pod| pod.revision == *hash);
        all.insert(
            place,
            Revision {
                name: (*hash).to_owned(),
                hash: (*hash).to_owned(),
                number: 0,
                image: String::new(),
                version: version.map(|pod| pod.version.clone()).unwrap_or_default(),
                created: None,
                template: serde_json::Value::Null,
            },
        );
    }
    all.into_iter()
        .filter_map(|revision| {
            let update = revision.hash == workload.update;
            let pods = pods.remove(revision.hash.as_str()).unwrap_or_default();
            if pods.is_empty() && !update {
                return None;
            }
            let roles = [(update, "update"), (stable == Some(&revision), "stable")];
            Some(RevisionView {
                roles: roles.into_iter().filter(|(is, _)| *is).map(|(_, role)| role).collect(),
                name: revision.name,
                number: revision.number,
                version: revision.version,
                image: revision.image,
                created: revision.created,
                pods,
            })
        })
        .collect()
}

fn pod(pod: &Pod, leaked: bool, batch: Option<u32>, now: Timestamp) -> PodView {
    let ready = pod.ready_since.is_some() && pod.deletion.is_none();
    let recovering = Probation::is_recovering(pod, now);

    PodView {
        name: pod.name.clone(),
        uid: pod.uid.0.clone(),
        node: pod.node.clone(),
        ready,
        state: PodHealth::of(pod, now),
        message: message(pod, recovering),
        restarts: pod.restart.as_ref().map(|restart| restart.count).filter(|count| *count > 0),
        leaked,
        batch,
        created: pod.created,
    }
}

/// What keeps the Pod down, and what came before its last restart.
fn message(pod: &Pod, recovering: bool) -> String {
    let trouble = pod.trouble.as_ref().or(pod.warning.as_deref()).map(|it| it.message.clone());
    let init =
        || pod.init_container.as_ref().map(|name| format!("waits for init container {name}"));
    let gate = || pod.readiness_gate.as_ref().map(|it| format!("waits for readiness gate {it}"));
    let restart = pod.restart.as_ref().filter(|_| recovering || pod.ready_since.is_none());
    let before = restart.and_then(|it| it.warning.clone());
    let mut parts: Vec<String> =
        trouble.or_else(init).or_else(gate).into_iter().chain(before).collect();
    parts.dedup();
    parts.join("; ")
}
