//! The view of a Rollout.

use serde::Serialize;
use view::Summary;
use view::plan::StepView;

use super::rules::RulesView;
use super::workload::{BudgetView, RevisionView, budgets, revisions};
use crate::Session;
use crate::diagnosis::{self, Diagnosis, Evidence};
use crate::facts::rollout::RolloutFacts;
use crate::find::FoundRollout;
use crate::operator::operator_silence;

/// A Rollout with its steps, budgets, revisions and Pods.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RolloutView {
    #[serde(flatten)]
    pub summary: Summary,
    #[serde(flatten)]
    pub diagnosis: Diagnosis,
    #[serde(flatten)]
    pub rules: RulesView,
    /// `steps` is their number.
    #[serde(rename = "plan")]
    pub steps: Vec<StepView>,
    pub budgets: Vec<BudgetView>,
    /// Newest first; those that nobody runs any more are left out, but for that of the template.
    pub revisions: Vec<RevisionView>,
    #[serde(skip)]
    pub workload_name: Option<(&'static str, String)>,
}

impl RolloutView {
    /// Builds the view with its diagnosis. This may read Events, and adds them to the Pods.
    pub async fn diagnosed(
        session: &Session,
        found: &FoundRollout,
        facts: &mut RolloutFacts,
    ) -> Self {
        let evidence = Evidence::read(session, found, facts.workload.as_mut()).await;
        let mut view = Self::of(facts);
        view.summary.warnings.extend(operator_silence(session, &found.namespace).await);
        view.diagnosis = diagnosis::of_rollout(found, facts, &mut view.summary, &evidence);
        view
    }

    /// Builds the view without a diagnosis.
    pub fn of(facts: &RolloutFacts) -> Self {
        let workload = facts.workload.as_ref();
        let summary =
            Summary::of_rollout(&facts.rollout, workload.map(|it| &it.raw), facts.release.as_ref());
        Self {
            steps: summary.plan.clone(),
            budgets: workload.map(budgets).unwrap_or_default(),
            revisions: workload.map(|it| revisions(it, facts.stable(), &[])).unwrap_or_default(),
            workload_name: workload.map(|it| (it.kind.word(), it.name.clone())),
            summary,
            diagnosis: Diagnosis::default(),
            rules: RulesView::of(&facts.raw, workload),
        }
    }
}
