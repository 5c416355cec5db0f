//! The summary of a Rollout.

use engine::front::rollout::ConditionKind;
use engine::reason::Reason;
use objects::workload::hand_back::is_aborted;
use objects::workload::min_ready_surge;
use objects::{Front, Kind};
use resources::progress::{BatchReleaseProgress, RolloutProgress, Share};
use resources::rollout::Rollout;
use resources::version::pod_version;
use serde_json::Value;

use super::{StatusName, Summary};
use crate::blocked::Blocked;
use crate::check::CheckView;
use crate::plan::{WorkloadSize, plan, steps, with_traffic};
use crate::state::{RolloutState, held, kept_after_rollback};
use crate::workload::ReplicaCounts;
use crate::{kind, rejected, traffic, warning};

impl Summary {
    /// Summarises a Rollout, given its workload and BatchRelease.
    pub fn of_rollout(
        rollout: &Rollout,
        workload: Option<&Value>,
        release: Option<&Value>,
    ) -> Self {
        let status = RolloutProgress::of(rollout);
        let mut it = Self::reported(rollout, &status, RolloutState::of(rollout, workload));
        let kind = kind::of(&rollout.spec.workload_ref);
        let counted = ReplicaCounts::of(kind, workload);
        let size = workload.map(|_| WorkloadSize::during(counted.replicas, release));
        let planned = plan(rollout).map(|plan| steps(&plan, kind, size, Some(&it.state)));
        it.plan = with_traffic(planned.unwrap_or_default(), rollout);
        it.count(kind, workload, &counted);
        let released = status.canary.as_ref().and_then(|it| it.observed_workload_generation);
        it.current &= match it.state {
            RolloutState::Unseen | RolloutState::Held => false,
            // A held template starts no release, so no status records its generation.
            RolloutState::Rejected => true,
            _ => counted.seen && released.unwrap_or(0) >= counted.generation,
        };
        let release = release.and_then(|it| BatchReleaseProgress::read(it).ok());
        it.warnings.extend(release.iter().flat_map(warning::of_release));
        let shared = rollout.status.iter().flat_map(|it| &it.shared_routing);
        it.routing.extend(shared.flat_map(|it| it.notes.clone()));
        let routes = rollout
            .status
            .as_ref()
            .is_some_and(|it| it.traffic.is_some() || it.shared_routing.is_some());
        let traffic = traffic::awaited(&it.state, &status, routes);
        it.awaits_traffic = traffic.is_some();
        it.waits_for = traffic.unwrap_or_else(|| it.awaited());
        it.remedy = it.state.remedy(&format!(
            "rollout/{} -n {}",
            it.name,
            rollout.metadata.namespace.as_deref().unwrap_or("default")
        ));
        if let Some(workload) = workload {
            let running =
                it.holds_rejected().then(|| rejected::running_version(workload)).flatten();
            it.version =
                running.unwrap_or_else(|| pod_version(&workload["spec"]["template"]).version);
        }
        if it.state == RolloutState::RollingBack && workload.is_some_and(is_aborted) {
            it.after_abort(workload)
        } else {
            it
        }
    }

    /// What the Rollout says by itself.
    fn reported(rollout: &Rollout, status: &RolloutProgress, state: RolloutState) -> Self {
        let (meta, spec) = (&rollout.metadata, &rollout.spec);
        let canary = status.canary.clone().unwrap_or_default();
        let blocked = match &state {
            RolloutState::Blocked(blocked) => Some(blocked.clone()),
            _ => held(status).or(status.stuck()).map(Blocked::from),
        };
        let keeps_turn = state == RolloutState::Healthy && kept_after_rollback(status).is_some();
        let stalled = status.conditions.if_true(ConditionKind::Stalled).filter(|_| keeps_turn);
        Self {
            workload: kind::argument(&spec.workload_ref),
            state,
            phase: StatusName::of(status.phase.as_ref()),
            reason: status.stage(),
            message: status.message.clone(),
            details: status.details.clone(),
            paused: spec.strategy.paused == Some(true),
            disabled: spec.disabled == Some(true),
            changed: stalled.map_or(canary.since, |it| it.since),
            style: spec.style_name(),
            step: canary.step.unwrap_or(0),
            step_state: StatusName::of(canary.state.as_ref()),
            traffic: Share::now(rollout, status).map(Box::new),
            routing: traffic::routing(rollout),
            domain: status.domain.clone(),
            stable_revision: canary.stable_revision.unwrap_or_default(),
            canary_revision: canary.canary_revision.unwrap_or_default(),
            rollout_id: canary.rollout_id.unwrap_or_default(),
            updated_replicas: canary.updated.into(),
            updated_ready_replicas: canary.updated_ready.into(),
            stranded: status.stranded(),
            blocked: blocked.or_else(|| Blocked::by_hold(status.rejected.as_ref())),
            check: status.check.clone().map(|it| CheckView::of(it, meta)),
            group: status.group.clone(),
            keeps_turn,
            rollback: status
                .conditions
                .if_true(ConditionKind::RolledBack)
                .map(|it| it.message.clone()),
            rejected: status.rejected.clone(),
            warnings: warning::of_rollout(status),
            ..Self::new(Front::Rollout, meta, status.observed_generation)
        }
    }

    /// Outside a release, only the workload's counts are current.
    fn count(&mut self, kind: Option<Kind>, workload: Option<&Value>, counted: &ReplicaCounts) {
        (self.replicas, self.ready_replicas) = (counted.replicas, counted.ready);
        self.is_counted = kind.is_some() && workload.is_some();
        self.fits_no_node =
            kind.is_some_and(Kind::is_on_nodes) && counted.seen && counted.replicas == 0;
        if self.state == RolloutState::Rejected {
            // A workload that has kept the stable template counts the stable Pods as updated.
            let counts_rejected = counted.seen && workload.is_some_and(rejected::has_template);
            self.updated_replicas = if counts_rejected { counted.updated } else { 0 };
            self.updated_ready_replicas = 0;
        } else if self.state.is_in_progress() && self.state != RolloutState::Held {
            let target = self.current_step().and_then(|it| it.pods);
            self.target_replicas = target.unwrap_or(0);
            self.surge_replicas =
                workload.zip(target).and_then(|(raw, target)| min_ready_surge(raw, target));
        } else {
            (self.updated_replicas, self.target_replicas) = (counted.updated, counted.replicas);
        }
    }

    /// What it waits for; for Pods, with what its BatchRelease says of them.
    fn awaited(&self) -> String {
        let blocked = self.blocked.as_ref().and_then(Blocked::known_reason);
        match (&self.state, &self.group, self.step_message()) {
            (_, Some(group), _) if self.keeps_turn => format!(
                "{}, and keeps the turn in group {}",
                RolloutState::RolledBack.waits_for(),
                group.name
            ),
            _ if self.is_unready() => "its Pods to get ready".to_owned(),
            (RolloutState::Updating(step), ..) if blocked == Some(Reason::CheckInconclusive) => {
                format!("the checks of step {step}, before more Pods move")
            }
            (state, _, Some(why)) => format!("{}: {why}", state.waits_for()),
            (state, _, None) => state.waits_for(),
        }
    }

    /// What the BatchRelease says of the Pods that the current step waits for.
    pub(super) fn step_message(&self) -> Option<&str> {
        let (RolloutState::Updating(step) | RolloutState::Approved(step)) = self.state else {
            return None;
        };
        self.details
            .batch
            .as_ref()
            .filter(|it| i64::from(it.step) == step && !self.awaits_traffic)?
            .message
            .as_deref()
    }

    /// Replaces what the stale status says by what the workload shows.
    fn after_abort(mut self, workload: Option<&Value>) -> Self {
        if self.is_rolled_out(workload) {
            self.waits_for = "nothing: every Pod is back at the stable revision".to_owned();
        }
        let message =
            "the release was aborted without the operator, which records that when it is back"
                .to_owned();
        Self {
            message,
            current: true,
            aborted: true,
            traffic: None,
            domain: None,
            blocked: None,
            check: None,
            warnings: Vec::new(),
            ..self
        }
    }

    /// Every Pod runs the template and is ready, by the word of the workload's own controller. A roll back is
    /// over for the operator as soon as the Pods are there. Stranded Pods are not waited for.
    pub(crate) fn is_rolled_out(&self, workload: Option<&Value>) -> bool {
        // Of a kind that is not read here, the operator's word counts.
        let Some(raw) = workload else { return true };
        let status = |field: &str| raw["status"][field].as_i64().unwrap_or(0);
        let generation = raw["metadata"]["generation"].as_i64().unwrap_or(0);
        let updated = |field| status(field) + self.stranded_replicas();
        let all_updated = match raw["spec"]["replicas"].as_i64() {
            Some(replicas) => updated("updatedReplicas") >= replicas.max(status("replicas")),
            // A DaemonSet.
            None => updated("updatedNumberScheduled") >= status("desiredNumberScheduled"),
        };
        let ready = self.ready_replicas + self.stranded_replicas() >= i64::from(self.replicas);
        status("observedGeneration") >= generation && all_updated && ready
    }
}

#[cfg(test)]
mod tests {
    use engine::explain::BatchDetails;
    use kube::core::ObjectMeta;
    use resources::progress::Reported;

    use super::*;

    fn summary(state: RolloutState) -> Summary {
        Summary { state, ..Summary::new(Front::Rollout, &ObjectMeta::default(), None) }
    }

    #[test]
    fn adds_the_batch_releases_detail_for_the_current_step() {
        let said = Some("web-x is not ready");
        for (state, said, expected) in [
            (RolloutState::Updating(2), said, "the Pods of step 2: web-x is not ready"),
            (RolloutState::Updating(2), None, "the Pods of step 2"),
            (RolloutState::Updating(1), said, "the Pods of step 1"),
            (RolloutState::Approval(2), said, "an approval of step 2"),
        ] {
            let mut it = summary(state);
            it.details.batch =
                Some(BatchDetails { step: 2, ready: false, message: said.map(str::to_owned) });
            assert_eq!(it.awaited(), expected);
        }
    }

    #[test]
    fn pods_that_the_checks_hold_are_not_what_it_waits_for() {
        let reason = Some(Reported::Known(Reason::CheckInconclusive));
        let blocked = Some(Blocked { reason, message: String::new(), since: None });
        let it = Summary { blocked, ..summary(RolloutState::Updating(2)) };
        assert_eq!(it.awaited(), "the checks of step 2, before more Pods move");
    }

    #[test]
    fn it_is_not_called_healthy_while_it_waits_for_pods() {
        let phase = StatusName::of(Some(&Reported::Known(engine::front::rollout::Phase::Healthy)));
        let it =
            Summary { phase, replicas: 2, ready_replicas: 1, ..summary(RolloutState::Healthy) };
        assert_eq!((it.phase_word(), it.awaited().as_str()), ("Unready", "its Pods to get ready"));
        assert_eq!(Summary { ready_replicas: 2, ..it }.phase_word(), "Healthy");
    }
}
