//! The view of a StatefulsetRollout.

use std::collections::BTreeSet;

use cluster::Front;
use engine::front::statefulset_rollout::Phase;
use engine::front::statefulset_rollout::plan::guard;
use engine::world::PodState;
use jiff::Timestamp;
use resources::group::GroupStatus;
use resources::progress::{Reported, StatefulsetRolloutProgress};
use resources::rejection::RejectedStatus;
use resources::statefulset_rollout::StatefulsetRollout;
use serde::Serialize;
use view::blocked::Blocked;
use view::check::CheckView;
use view::warning::Warning;

use crate::detail::rules::RulesView;
use crate::detail::workload::{BudgetView, PodView, RevisionView, budgets, ordinal, revisions};
use crate::diagnosis::Diagnosis;
use crate::facts::StatefulsetRolloutFacts;
use crate::operator;

/// The summary of a StatefulsetRollout.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PercentSummary {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
    /// `status.phase`; `RolloutPending` before the first reconcile.
    pub phase: Reported<Phase>,
    /// A sentence.
    pub reason: String,
    /// Whether the status reflects the latest change.
    pub current: bool,
    pub percent: i64,
    pub paused: bool,
    pub replicas: i64,
    pub target_replicas: i64,
    pub updated_replicas: i64,
    pub ready_replicas: i64,
    pub available_replicas: i64,
    pub leaked_replicas: i64,
    /// The domain that is being updated, under `sluice.dev/update-by`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
    /// Whose turn it is, under `sluice.dev/group`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<Box<GroupStatus>>,
    /// Pods that are down because of Nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stranded_replicas: Option<u32>,
    pub version: String,
    pub rollout_identity: String,
    pub generation: i64,
    pub observed_generation: i64,
    /// Why the rollout is blocked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blocked: Option<Blocked>,
    /// The checks of the current or last step, with their last looks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<CheckView>,
    /// The revision that `onFailure` or an abort took back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejected: Option<Box<RejectedStatus>>,
    pub created: Option<Timestamp>,
    /// Problems that the phase does not show.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// Whether an updated Pod is failing, or has not stayed ready since a restart.
    #[serde(skip)]
    pub has_broken_pods: bool,
    /// Whether the release needs a higher percentage to end. Leaks do not replace that.
    #[serde(skip)]
    pub is_partial: bool,
    /// The name of its StatefulSet.
    #[serde(skip)]
    pub workload_name: String,
}

/// A StatefulsetRollout with its budgets, revisions and Pods.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct StatefulsetRolloutView {
    #[serde(flatten)]
    pub summary: PercentSummary,
    #[serde(flatten)]
    pub diagnosis: Diagnosis,
    #[serde(flatten)]
    pub rules: RulesView,
    pub version_leak: String,
    /// That policy with its effect.
    #[serde(skip)]
    pub leak_guard: String,
    /// Name of the StatefulSet; absent while there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub statefulset: Option<String>,
    pub budgets: Vec<BudgetView>,
    /// Newest first; those that nobody runs any more are left out, but for the update revision.
    pub revisions: Vec<RevisionView>,
}

impl PercentSummary {
    /// Summarises a StatefulsetRollout.
    pub fn of(rollout: &StatefulsetRollout) -> Self {
        let meta = &rollout.metadata;
        let status = StatefulsetRolloutProgress::of(rollout);
        let counts = status.counts.unwrap_or_default();
        let observed_generation = status.observed_generation.unwrap_or(0);
        let generation = meta.generation.unwrap_or(0);
        let stranded = status.stranded();
        let spec = &rollout.spec;
        let template = spec.statefulset.template();
        Self {
            kind: Front::StatefulsetRollout.kind(),
            namespace: meta.namespace.clone().unwrap_or_default(),
            name: meta.name.clone().unwrap_or_default(),
            phase: status.phase.clone().unwrap_or(Reported::Known(Phase::Pending)),
            reason: status.message.clone(),
            current: observed_generation >= generation
                && status.identity.as_deref().unwrap_or_default() == spec.rollout_identity(),
            percent: spec.percent(),
            paused: status.paused,
            replicas: counts.replicas.into(),
            target_replicas: counts.target.into(),
            updated_replicas: counts.updated.into(),
            ready_replicas: counts.ready.into(),
            available_replicas: counts.available.into(),
            leaked_replicas: counts.leaked.into(),
            rejected: status.rejected.as_ref().map(|it| Box::new(it.into())),
            group: status.group.clone().map(Box::new),
            stranded_replicas: stranded.as_ref().map(|it| it.count),
            domain: status.domain.clone(),
            version: template
                .map(|one| resources::statefulset_rollout::pod_version(one).version)
                .unwrap_or_default(),
            rollout_identity: spec.rollout_identity().to_owned(),
            generation,
            observed_generation,
            blocked: status
                .blocked()
                .map(Blocked::from)
                .or_else(|| Blocked::by_hold(status.rejected.as_ref())),
            check: status.check.clone().map(|it| CheckView::of(it, meta)),
            warnings: warning::of_percent(&status),
            is_partial: spec.percent() < 100
                && (status.unfinished || counts.updated.max(counts.target) < counts.replicas),
            has_broken_pods: status
                .pods_in(PodState::Broken)
                .any(|pod| !stranded.as_ref().is_some_and(|it| it.names(&pod.name))),
            workload_name: spec
                .statefulset
                .name()
                .or(meta.name.as_deref())
                .unwrap_or_default()
                .to_owned(),
            created: meta.creation_timestamp.as_ref().map(|time| time.0),
        }
    }

    /// How many Pods are down because of Nodes.
    pub fn stranded(&self) -> i64 {
        self.stranded_replicas.map_or(0, i64::from)
    }
}

impl StatefulsetRolloutView {
    /// Builds the view.
    pub fn of(facts: &StatefulsetRolloutFacts) -> Self {
        let status = StatefulsetRolloutProgress::of(&facts.rollout);
        let leaked: Vec<&str> = status
            .pods
            .iter()
            .filter(|row| row.leaked)
            .filter_map(|row| row.uid.as_deref())
            .collect();
        let workload = facts.workload.as_ref();
        let mut view = Self {
            summary: PercentSummary::of(&facts.rollout),
            diagnosis: Diagnosis::default(),
            rules: RulesView::of(&facts.raw, workload),
            version_leak: format!("{:?}", facts.rollout.spec.version_leak.unwrap_or_default()),
            leak_guard: guard(
                facts.rollout.spec.version_leak.unwrap_or_default().into(),
                facts.held().is_some(),
            ),
            statefulset: workload.map(|set| set.name.clone()),
            budgets: workload.map(budgets).unwrap_or_default(),
            revisions: workload
                .map(|set| revisions(set, facts.stable(), &leaked))
                .unwrap_or_default(),
        };
        // Consul is not watched after the end, so those rows may be weeks old.
        if view.summary.phase != Phase::Done {
            view.mark_not_passing(&status);
        }
        view
    }

    /// Marks the Pods that are ready in Kubernetes, but not in Consul.
    fn mark_not_passing(&mut self, status: &StatefulsetRolloutProgress) {
        let rows = status.pods.iter().filter(|row| row.discovery_ready == Some(false));
        let uids: BTreeSet<&str> = rows.filter_map(|row| row.uid.as_deref()).collect();
        for pod in self.revisions.iter_mut().flat_map(|revision| &mut revision.pods) {
            if pod.state == "Ready" && uids.contains(pod.uid.as_str()) {
                "NotPassing".clone_into(&mut pod.state);
                "not confirmed by Consul at the last check".clone_into(&mut pod.message);
            }
        }
    }

    /// All Pods by ordinal, each with whether it runs the update revision.
    pub fn pods(&self) -> Vec<(&PodView, bool)> {
        let of = |revision: &'_ RevisionView| revision.roles.contains(&"update");
        let mut pods: Vec<(&PodView, bool)> = self
            .revisions
            .iter()
            .flat_map(|revision| revision.pods.iter().map(move |pod| (pod, of(revision))))
            .collect();
        pods.sort_by_key(|(pod, _)| ordinal(&pod.name));
        pods
    }
}

/// `5 updated (target 5) of 20; 18 ready, 18 available`.
pub fn counts(all: &PercentSummary) -> String {
    let leaked = match all.leaked_replicas {
        0 => String::new(),
        leaked => format!(", {leaked} leaked"),
    };
    format!(
        "{} updated (target {}) of {}; {} ready, {} available{leaked}{}",
        all.updated_replicas,
        all.target_replicas,
        all.replicas,
        all.ready_replicas,
        all.available_replicas,
        super::stranded(all.stranded_replicas)
    )
}
