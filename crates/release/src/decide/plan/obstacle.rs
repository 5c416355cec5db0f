//! What in a cluster would keep a launch from getting through.

use bedrock::{Objects, ServiceKind};
use engine::front::rollout::Phase;

use super::Planner;
use crate::Refusal;
use crate::decide::adopt::workload_of;
use crate::figure::grouped;
use crate::live::{AnyRollout, NamespaceCache, ObjectKind, WorkloadObjects};
use crate::model::ReasonCode;
use crate::record::TargetRecord;

impl Planner<'_> {
    /// Refuses what no write could achieve.
    pub(super) fn check_takeover(
        &self,
        cluster: &str,
        cache: &NamespaceCache,
    ) -> Result<(), Refusal> {
        let Some(live) = cache.find(&self.name) else { return Ok(()) };
        if live.kind != self.release.details.kind {
            let detail = format!(
                "{} is a {} in {cluster}, and can't change its kind.",
                self.name,
                ObjectKind::workload(live.kind)
            );
            return Err(Refusal::invalid("/bedrock", detail).with_remedy(
                "Use another service name, or delete the workload and its rollout first.",
            ));
        }
        let steps = match live.rollout {
            Some(AnyRollout::Rollout(it)) if it.phase == Some(Phase::Progressing) => {
                Some(it.steps.len())
            }
            _ => None,
        };
        match steps.filter(|steps| *steps != self.release.phases.len()) {
            Some(steps) => Err(Refusal::invalid(
                "/phases",
                format!("The Rollout in {cluster} is under way, and must keep its {steps} steps."),
            )
            .with_remedy(format!("Launch with {steps} phases, or roll back first."))),
            None => Ok(()),
        }
    }

    /// What would stop the release in a cluster that answers.
    pub(super) fn obstacle(
        &self,
        cache: &NamespaceCache,
        live: WorkloadObjects<'_>,
        objects: &Objects,
        target: &TargetRecord,
        at_once: u32,
    ) -> Option<(ReasonCode, String)> {
        let (name, desired) = (self.name.as_str(), workload_of(objects));
        if self.input.fleet[&target.cluster].lacks_crds {
            return Some((
                ReasonCode::NoOperator,
                format!("Sluice is not installed in {}", target.cluster),
            ));
        }
        let rival = cache.all_rollouts().find(|it| {
            let is_ours =
                it.kind() == ObjectKind::rollout(live.kind) && &*it.common().metadata.name == name;
            &*it.common().manages == name && !is_ours
        });
        if let Some(rival) = rival {
            let (kind, other) = (rival.kind(), &rival.common().metadata.name);
            return Some((
                ReasonCode::OwnedByAnother,
                format!("{kind} {other} already manages {name}"),
            ));
        }
        if let Some(finding) = live.workload.and_then(|it| {
            resources::statefulset_rollout::immutable_changes(&it.metadata.manifest(), desired)
                .pop()
        }) {
            let field = finding.path.rsplit('.').next()?;
            return Some((
                ReasonCode::InvalidManifest,
                format!("The {field} of {name} would change, which Kubernetes doesn't allow"),
            ));
        }
        if !evicts(live, target) || target.observed.replicas == 0 {
            return None;
        }
        let labels = &desired["spec"]["template"]["metadata"]["labels"];
        if let Some(other) =
            cache.all_budgets().find(|it| &*it.metadata.name != name && it.selects(labels))
        {
            let other = &other.metadata.name;
            let words =
                format!("{name} and {other} select the same Pods, so every eviction is refused");
            return Some((ReasonCode::AmbiguousBudget, words));
        }
        if target.setup.at_once == 0 {
            return Some((
                ReasonCode::BudgetNeverAllows,
                format!("The budget {name} wants every Pod healthy, so none can ever move"),
            ));
        }
        let (replicas, ready) = (live.replicas()?, live.ready());
        (at_once == 0).then(|| {
            (
                ReasonCode::BudgetExhausted,
                format!(
                    "The budget {name} has no room now: {} of {} Pods are ready",
                    grouped(ready),
                    grouped(replicas)
                ),
            )
        })
    }
}

/// Whether Pods move by eviction, which is all that a budget limits.
pub(super) fn evicts(live: WorkloadObjects<'_>, target: &TargetRecord) -> bool {
    live.kind == ServiceKind::StatefulSet && !target.setup.first_install
}
