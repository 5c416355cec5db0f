//! The view of a StatefulsetRollout.

use std::collections::BTreeSet;

use engine::front::statefulset_rollout::Phase;
use engine::front::statefulset_rollout::plan::guard;
use resources::progress::StatefulsetRolloutProgress;
use serde::Serialize;
use view::Summary;
use view::pod::PodHealth;

use super::rules::RulesView;
use super::workload::{BudgetView, PodView, RevisionView, budgets, ordinal, revisions};
use crate::Session;
use crate::diagnosis::{self, Diagnosis, Evidence};
use crate::facts::StatefulsetRolloutFacts;
use crate::find::FoundRollout;
use crate::operator::operator_silence;

/// A StatefulsetRollout with its budgets, revisions and Pods.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct StatefulsetRolloutView {
    #[serde(flatten)]
    pub summary: Summary,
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

impl StatefulsetRolloutView {
    /// Builds the view with its diagnosis. This may read Events, and adds them to the Pods.
    pub async fn diagnosed(
        session: &Session,
        found: &FoundRollout,
        facts: &mut StatefulsetRolloutFacts,
    ) -> Self {
        let evidence = Evidence::read(session, found, facts.workload.as_mut()).await;
        let mut view = Self::of(facts);
        view.summary.warnings.extend(operator_silence(session, &found.namespace).await);
        view.diagnosis = diagnosis::of_statefulset_rollout(found, facts, &view.summary, &evidence);
        view
    }

    /// Builds the view without a diagnosis.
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
            summary: Summary::of_statefulset_status(&facts.rollout, &status),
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
            if pod.state == PodHealth::Ready && uids.contains(pod.uid.as_str()) {
                pod.state = PodHealth::NotPassing;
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
