//! The commands for holds from outside the workload: Nodes, the group, and refused evictions.

use engine::explain::{Details, HeldBy};
use engine::quantity::IntOrPercent;
use engine::reason::Reason;
use engine::world::{Budget, BudgetLimit};
use objects::Kind;
use resources::update_rules::GROUP;
use serde_json::{Value, json};
use view::kind;

use super::next::NextSteps;
use crate::facts::workload::WorkloadFacts;

impl NextSteps<'_> {
    /// `object` is the rollout for kubectl.
    pub(super) fn outside(
        &mut self,
        object: &str,
        reason: Option<Reason>,
        details: &Details,
        workload: &WorkloadFacts,
    ) {
        if reason == Some(Reason::EvictionRefused) {
            let guards = match details.held_by == Some(HeldBy::AdmissionPolicy) {
                true => "validatingadmissionpolicies",
                false => "validatingwebhookconfigurations,mutatingwebhookconfigurations",
            };
            self.get("find what refuses the eviction, which is tried again by itself", guards);
        }
        self.turn(object, details);
        if self.found.stranded().is_some() {
            self.get("see which Nodes to repair, uncordon or replace", "nodes");
            self.make_room(details, workload);
        }
    }

    fn get(&mut self, why: &str, resources: &str) {
        self.push(why, self.found.commands.on_cluster(&format!("kubectl get {resources}")));
    }

    /// Raises the limit that stranded Pods use up. [`Self::lift`] does that for the annotations.
    fn make_room(&mut self, details: &Details, workload: &WorkloadFacts) {
        let why = "let one more Pod be down";
        if details.held_by == Some(HeldBy::Budget)
            && let Some(budget) = workload.budgets.first().map(|it| &it.budget)
        {
            self.patch(why, &format!("pdb/{}", budget.name), &widened(budget));
        } else if details.held_by == Some(HeldBy::Workload) {
            let limit = json!({"maxUnavailable": down(workload) + 1});
            let is_flat = workload.kind == Kind::CloneSet
                && workload.raw["apiVersion"] == "apps.kruise.io/v1alpha1";
            let strategy = if is_flat { limit } else { json!({"rollingUpdate": limit}) };
            let name = format!("{}/{}", kind::word(workload.kind), workload.name);
            self.patch(why, &name, &json!({"updateStrategy": strategy}));
        }
    }

    fn turn(&mut self, object: &str, details: &Details) {
        let found = self.found;
        let Some(member) = &details.member else { return };
        let command = found.commands.sluice(&found.namespace, &["get", member]);
        self.push("see the member that it waits for", command);
        self.kubectl(
            "leave the group and go on beside the others",
            &["annotate", object, &format!("{GROUP}-")],
        );
    }
}

/// How many Pods the workload lacks.
pub(super) fn down(workload: &WorkloadFacts) -> usize {
    let up = workload.pods.iter().filter(|pod| pod.is_up()).count();
    (workload.replicas() as usize).saturating_sub(up)
}

/// The spec with which a budget has room for one Pod beside those that are down.
fn widened(budget: &Budget) -> Value {
    let most = budget.expected.saturating_sub(budget.current_healthy) + 1;
    match budget.limit {
        BudgetLimit::MinAvailable(IntOrPercent::Int(_)) => {
            json!({"minAvailable": budget.current_healthy.saturating_sub(1)})
        }
        BudgetLimit::MinAvailable(_) => json!({"maxUnavailable": most, "minAvailable": null}),
        _ => json!({"maxUnavailable": most}),
    }
}
