//! The view of a Rollout.

use cluster::workload::hand_back::is_aborted;
use cluster::{Front, Kind};
use engine::explain::BatchDetails;
use engine::front::rollout::{Phase, Reason, StepState};
use jiff::Timestamp;
use resources::group::GroupStatus;
use resources::progress::{BatchReleaseProgress, Reported, RolloutProgress, Share};
use resources::rejection::RejectedStatus;
use resources::rollout::Rollout;
use resources::statefulset_rollout::pod_version;
use serde::Serialize;
use serde_json::Value;
use view::blocked::Blocked;
use view::check::CheckView;
use view::plan::{StepView, WorkloadSize, plan, steps, targets, with_traffic};
use view::state::kept_after_rollback;
use view::state::{RolloutState, held};
use view::warning::Warning;
use view::workload::replicas;
use view::{kind, traffic};

use crate::detail::rules::RulesView;
use crate::detail::workload::{BudgetView, RevisionView, budgets, revisions};
use crate::detail::{generations, serialize_name};
use crate::diagnosis::Diagnosis;
use crate::facts::rollout::RolloutFacts;
use crate::{group, operator};

/// The summary of a Rollout.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct StepsSummary {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
    /// `deployment/web`.
    pub workload: String,
    /// `canary` or `blue-green`; absent for batches.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub style: Option<&'static str>,
    /// `status.phase`; `None` before the first reconcile.
    #[serde(serialize_with = "serialize_name")]
    pub phase: Option<Reported<Phase>>,
    /// `currentStepState`.
    #[serde(serialize_with = "serialize_name")]
    pub step_state: Option<Reported<StepState>>,
    /// The step in progress, from 1; 0 before the first release.
    pub step: i64,
    pub steps: usize,
    /// Completes the sentence "it waits for …".
    pub waits_for: String,
    /// The user's next step, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
    /// The message of the status.
    #[serde(rename = "reason")]
    pub message: String,
    /// Whether the status reflects the latest change.
    pub current: bool,
    pub paused: bool,
    pub disabled: bool,
    /// 0 where the workload is not known.
    pub replicas: u32,
    /// Updated Pods that the current step asks for.
    pub target_replicas: u32,
    /// New Pods beyond the target, under the MinReadySeconds strategy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub surge_replicas: Option<u32>,
    pub updated_replicas: i64,
    pub updated_ready_replicas: i64,
    /// Ready Pods, of whichever revision.
    pub ready_replicas: i64,
    /// The requests that reach the new Pods; absent outside a release with traffic routing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<Box<Share>>,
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
    pub stable_revision: String,
    pub canary_revision: String,
    pub rollout_id: String,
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
    #[serde(skip)]
    pub state: RolloutState,
    /// `abort` has handed the workload back without the operator, so the status is stale.
    #[serde(skip)]
    pub aborted: bool,
    /// `waits_for` is about traffic, of which the state does not tell.
    #[serde(skip)]
    pub awaits_traffic: bool,
    /// Its workload is there, and of a kind whose Pods are counted here.
    #[serde(skip)]
    is_counted: bool,
    /// It is a DaemonSet that wants no Pod.
    #[serde(skip)]
    fits_no_node: bool,
}

impl StepsSummary {
    /// Summarises a Rollout, given its workload and BatchRelease.
    pub fn of(rollout: &Rollout, workload: Option<&Value>, release: Option<&Value>) -> Self {
        let meta = &rollout.metadata;
        let state = RolloutState::of(rollout, workload);
        let status = RolloutProgress::of(rollout);
        let canary = status.canary.clone().unwrap_or_default();
        let step = canary.step.unwrap_or(0);
        let observed_generation = status.observed_generation.unwrap_or(0);
        let plan = plan(rollout).ok();
        let reference = &rollout.spec.workload_ref;
        let kind = kind::of(reference);
        let counted = ReplicaCounts::of(kind, workload);
        let in_progress = state.is_in_progress() && state != RolloutState::Held;
        let index = usize::try_from(step - 1).ok();
        let targets = plan
            .as_ref()
            .map(|plan| targets(plan, kind, WorkloadSize::during(counted.replicas, release)));
        let target = index.and_then(|index| targets?.get(index).copied());
        let generation = meta.generation.unwrap_or(0);
        let name = meta.name.clone().unwrap_or_default();
        let mut warnings = warning::of_rollout(&status);
        warnings.extend(
            release
                .and_then(|it| BatchReleaseProgress::read(it).ok())
                .iter()
                .flat_map(warning::of_release),
        );
        let blocked = match &state {
            RolloutState::Blocked(blocked) => Some(blocked.clone()),
            _ => held(&status)
                .or(status.stuck())
                .map(Blocked::from)
                .or_else(|| Blocked::by_hold(status.rejected.as_ref())),
        };
        let routes = rollout.status.as_ref().is_some_and(|it| it.traffic.is_some());
        let awaited = traffic::awaited(&state, &status, routes);
        let awaits_traffic = awaited.is_some();
        let waits_for = if let Some(traffic) = awaited {
            traffic
        } else if let Some(group) = kept_after_rollback(&status)
            && state == RolloutState::Healthy
        {
            format!(
                "a retry or its next change: it was rolled back, and keeps the turn in group {group}"
            )
        } else {
            let held = held(&status).and_then(|it| it.known_reason());
            waits_for(&state, status.details.batch.as_ref(), held)
        };
        let is_released = canary.observed_workload_generation.unwrap_or(0) >= counted.generation;
        let summary = Self {
            rejected: status.rejected.as_ref().map(|it| Box::new(it.into())),
            group: status.group.clone().map(Box::new),
            stranded_replicas: status.stranded().map(|it| it.count),
            aborted: state == RolloutState::RollingBack && workload.is_some_and(is_aborted),
            kind: Front::Rollout.kind(),
            namespace: meta.namespace.clone().unwrap_or_default(),
            workload: kind::argument(reference),
            step_state: canary.state,
            step,
            steps: plan.as_ref().map_or(0, |plan| plan.steps.len()),
            waits_for,
            style: rollout.spec.style_name(),
            traffic: Share::now(rollout, &status).map(Box::new),
            awaits_traffic,
            remedy: state.remedy(&format!(
                "rollout/{name} -n {}",
                meta.namespace.as_deref().unwrap_or("default")
            )),
            current: observed_generation >= generation
                && !matches!(state, RolloutState::Unseen | RolloutState::Held)
                // A held template starts no release, so no status records its generation.
                && (state == RolloutState::Rejected || (counted.seen && is_released)),
            paused: rollout.spec.strategy.paused == Some(true),
            disabled: rollout.spec.disabled == Some(true),
            replicas: counted.replicas,
            target_replicas: if in_progress { target.unwrap_or(0) } else { counted.replicas },
            surge_replicas: workload
                .zip(target)
                .filter(|_| in_progress)
                .and_then(|(raw, target)| cluster::workload::min_ready_surge(raw, target)),
            updated_replicas: if in_progress { canary.updated.into() } else { counted.updated },
            updated_ready_replicas: canary.updated_ready.into(),
            ready_replicas: counted.ready,
            version: workload
                .map(|raw| pod_version(&raw["spec"]["template"]).version)
                .unwrap_or_default(),
            stable_revision: canary.stable_revision.unwrap_or_default(),
            canary_revision: canary.canary_revision.unwrap_or_default(),
            rollout_id: canary.rollout_id.unwrap_or_default(),
            generation,
            observed_generation,
            domain: status.domain,
            phase: status.phase,
            message: status.message,
            blocked,
            check: status.check.map(|it| CheckView::of(it, meta)),
            warnings,
            created: meta.creation_timestamp.as_ref().map(|time| time.0),
            name,
            state,
            fits_no_node: kind.is_some_and(Kind::is_on_nodes)
                && counted.seen
                && counted.replicas == 0,
            is_counted: kind.is_some() && workload.is_some(),
        };
        if summary.aborted { summary.after_abort(workload) } else { summary }
    }

    /// Replaces what the stale status says by what the workload shows.
    fn after_abort(mut self, workload: Option<&Value>) -> Self {
        if view::wait::rollout::is_done(workload, &self) {
            self.waits_for = "nothing: every Pod is back at the stable revision".to_owned();
        }
        let message =
            "the release was aborted without the operator, which records that when it is back"
                .to_owned();
        Self {
            message,
            current: true,
            traffic: None,
            domain: None,
            blocked: None,
            check: None,
            warnings: Vec::new(),
            ..self
        }
    }

    /// `step 2/3` or `step 2/3, 20% traffic` during a release, otherwise `3 steps`.
    pub fn progress(&self) -> String {
        if self.state.is_in_progress() && self.step > 0 && self.state != RolloutState::Held {
            let share = self.traffic.as_ref().map(|it| format!(", {}", it.brief()));
            format!("step {}/{}{}", self.step, self.steps, share.unwrap_or_default())
        } else {
            format!("{} step{}", self.steps, if self.steps == 1 { "" } else { "s" })
        }
    }

    /// `3 updated (target 5) of 10; 2 of them ready, 9 ready in all`.
    pub fn counts(&self) -> String {
        let Self { updated_replicas, target_replicas, replicas, ready_replicas, .. } = self;
        if !self.is_counted {
            let ready = self.updated_ready_replicas;
            return format!("{updated_replicas} updated, {ready} of them ready");
        }
        if self.fits_no_node {
            return "0 Pods, as its template fits no Node".to_owned();
        }
        let stranded = super::stranded(self.stranded_replicas);
        let ready = if self.state.is_in_progress() {
            format!("{} of them ready, ", self.updated_ready_replicas)
        } else {
            String::new()
        };
        let surge = self.surge_replicas.filter(|pods| *pods > 0);
        let surge = surge.map(|pods| format!(" plus {pods} surge")).unwrap_or_default();
        format!(
            "{updated_replicas} updated (target {target_replicas}{surge}) of {replicas}; {ready}{ready_replicas} \
             ready in all{stranded}"
        )
    }

    /// How many Pods are down because of Nodes.
    pub fn stranded(&self) -> i64 {
        self.stranded_replicas.map_or(0, i64::from)
    }

    /// The change that the operator has not seen yet; `None` if the status is current.
    pub fn unseen(&self) -> Option<String> {
        if self.current {
            return None;
        }
        Some(if self.observed_generation < self.generation {
            generations(self.generation, self.observed_generation)
        } else {
            format!("the last change of {}", self.workload)
        })
    }

    /// The phase, or `Unseen` before the first reconcile.
    pub fn phase_word(&self) -> &str {
        match self.state {
            _ if self.aborted => "Aborted",
            RolloutState::Rejected => "Rejected",
            _ => self.phase.as_ref().map_or("Unseen", Reported::name),
        }
    }
}

/// What it waits for; for Pods, with what its BatchRelease says of them.
fn waits_for(state: &RolloutState, batch: Option<&BatchDetails>, held: Option<Reason>) -> String {
    let why = match state {
        RolloutState::Updating(step) if held == Some(Reason::CheckInconclusive) => {
            return format!("the checks of step {step}, before more Pods move");
        }
        RolloutState::Updating(step) | RolloutState::Approved(step) => {
            batch.filter(|it| i64::from(it.step) == *step).and_then(|it| it.message.as_ref())
        }
        _ => None,
    };
    match why {
        Some(why) => format!("{}: {why}", state.waits_for()),
        None => state.waits_for(),
    }
}

/// A Rollout with its steps, budgets, revisions and Pods.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RolloutView {
    #[serde(flatten)]
    pub summary: StepsSummary,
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
    /// Builds the view.
    pub fn of(facts: &RolloutFacts) -> Self {
        let workload = facts.workload.as_ref();
        let summary =
            StepsSummary::of(&facts.rollout, workload.map(|it| &it.raw), facts.release.as_ref());
        let kind = kind::of(&facts.rollout.spec.workload_ref);
        let known = workload.map(|it| WorkloadSize::during(it.replicas(), facts.release.as_ref()));
        let plan = plan(&facts.rollout).ok();
        let steps = plan.map_or(Vec::new(), |plan| steps(&plan, kind, known, Some(&summary.state)));
        Self {
            steps: with_traffic(steps, &facts.rollout),
            budgets: workload.map(budgets).unwrap_or_default(),
            revisions: workload.map(|it| revisions(it, facts.stable(), &[])).unwrap_or_default(),
            workload_name: workload.map(|it| (it.kind.word(), it.name.clone())),
            summary,
            diagnosis: Diagnosis::default(),
            rules: RulesView::of(&facts.raw, workload),
        }
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn adds_the_batch_releases_detail_for_the_current_step() {
        let check = |state: &RolloutState, said: Option<&str>, expect: &str| {
            let batch = BatchDetails { step: 2, ready: false, message: said.map(str::to_owned) };
            assert_eq!(waits_for(state, Some(&batch), None), expect);
        };
        let said = Some("web-x is not ready");
        let updating = RolloutState::Updating(2);
        check(&updating, said, "the Pods of step 2: web-x is not ready");
        check(&updating, None, "the Pods of step 2");
        check(&RolloutState::Updating(1), said, "the Pods of step 1");
        check(&RolloutState::Approval(2), said, "an approval of step 2");
    }

    #[test]
    fn pods_that_the_checks_hold_are_not_what_it_waits_for() {
        let said = waits_for(&RolloutState::Updating(2), None, Some(Reason::CheckInconclusive));
        assert_eq!(said, "the checks of step 2, before more Pods move");
    }
}
