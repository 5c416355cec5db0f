//! What the reconcile of a `BatchRelease` does differently.

use cluster::act::batch_release::act;
use cluster::act::status;
use cluster::observe::batch_release::{BatchReleaseSettings, Observed, observe};
use cluster::{ActReport, Error};
use engine::action::PodAction;
use engine::front::batch_release::{
    Action, BatchState, Change, Phase, Status, decide, notices_between,
};
use engine::mover::replica_sets::ReplicaSetWrite;
use engine::mover::surge::Opening;
use engine::world::Uid;
use jiff::{SignedDuration, Timestamp};
use resources::StoredNotice;

use super::Scope;
use super::resource::{
    ActionInfo, MayProceed, NO_DEPLOYMENTS, Observation, Plan, Position, Resource, Role, to_event,
};
use super::state::ReconcileState;
use crate::backoff::Attempt;
use crate::metrics::Gauges;

impl Resource for Observed {
    type Decision = engine::front::batch_release::Decision;
    type Action = Action;

    /// While Pods move, only people read the counts, so the delay blocks nothing.
    const COUNTS_INTERVAL: SignedDuration = SignedDuration::from_secs(5);
    const ANNOUNCES_ACTIONS: bool = true;

    /// Never stale: the engine is told of writes that the caches don't show yet.
    fn observe(scope: &Scope<'_>, state: &mut ReconcileState) -> Observation<Self> {
        let gates = scope.context().settings.gates;
        let settings = BatchReleaseSettings {
            settings: &scope.context().settings.engine,
            min_ready_gate: gates.min_ready_seconds_strategy,
            keep_paused: gates.keep_workload_paused_on_rollout_deletion,
        };
        let (key, outcome) = (&scope.subject.key, state.outcome.clone());
        let observed = observe(scope.caches(), key, settings, outcome, &mut state.unseen);
        let needs_nodes = observed.as_ref().is_some_and(|it| it.basis.needs_nodes);
        scope.caches().need_nodes(scope.subject, needs_nodes);
        let Some(mut observed) = observed else {
            return Observation::Gone;
        };
        state.outcome = observed.world.outcome.clone();
        // A Deployment that is already held is still handed back when its release ends.
        if !gates.advanced_deployment && observed.world.release.kind == "Deployment" {
            observed.world.release.plan_error = Some(NO_DEPLOYMENTS.to_owned());
        }
        Observation::Found(observed)
    }

    fn uid(&self) -> &Uid {
        &self.uid
    }

    fn stored_notices(&self) -> &[StoredNotice] {
        self.release.status.as_ref().map_or(&[], |status| &status.notices)
    }

    fn decide(&self, _: &Scope<'_>, _: &mut ReconcileState, now: Timestamp) -> Plan<Self> {
        let decision = decide(&self.world, now);
        let (old, new) = (&self.world.status, &decision.status);
        let has_settled = decision.action.is_none() && counts_have_settled(old, new);
        Plan {
            change: if has_settled { Change::State } else { new.change(old) },
            gathers_counts: old.batch_state.is_some_and(|it| it != BatchState::Ready),
            new_receipts: false,
            events: notices_between(old, new)
                .into_iter()
                .map(|it| to_event(it, "Release"))
                .collect(),
            action: decision.action.clone(),
            wake: decision.wake,
            gauges: Gauges::of_release(new),
            verdict: None,
            from: position(old),
            to: position(new),
            message: new.message.clone(),
            decision,
        }
    }

    fn describe(&self, action: &Action) -> ActionInfo {
        let pods = match action {
            Action::Move(action) => action.victims().len(),
            Action::Label { pods } => pods.len(),
            _ => 0,
        };
        let role = match action {
            Action::RemoveFinalizer => Role::RemoveFinalizer,
            _ if action.labels_batch() => Role::BatchLabels,
            _ if removes_pods(self, action) => Role::Group,
            _ => Role::Ordinary,
        };
        let attempt =
            Attempt { key: format!("{action:?}"), urgent: stops_pods(action), revertible: true };
        ActionInfo { name: action.name(), pods, role, attempt }
    }

    async fn write_status(
        &mut self,
        scope: &Scope<'_>,
        decision: &Self::Decision,
        notices: &[StoredNotice],
    ) -> Result<(), Error> {
        let (client, caches) = (scope.api_client(), scope.caches());
        self.resource_version =
            status::batch_release(client, caches, self, &decision.status, notices).await?;
        let status = &decision.status;
        self.basis.announce(&status.evicting, &status.domains, &self.world.placement);
        Ok(())
    }

    fn is_current(&self, scope: &Scope<'_>) -> bool {
        scope.caches().is_unchanged_with_annotations(scope.subject, &self.meta)
            && scope.caches().is_paused_by_rollout(&self.key) == self.paused_by_rollout
            && !self.is_rescaled(scope.caches())
            && scope.caches().is_placement_current(scope.subject, &self.basis)
    }

    async fn act(&self, scope: &Scope<'_>, action: &Action, proceed: MayProceed<'_>) -> ActReport {
        let report = act(scope.api_client(), scope.caches(), self, action, proceed).await;
        if report.apply_refused.is_some() {
            scope.context().metrics.error("refused");
        }
        report
    }
}

/// Whether the counts have changed to what is likely to stay. A script may read them as soon as the workload is ready.
fn counts_have_settled(old: &Status, new: &Status) -> bool {
    (new.phase, new.batch_state) == (Some(Phase::Progressing), Some(BatchState::Ready))
        && new.updated == new.updated_ready
        && (new.updated, new.updated_ready) != (old.updated, old.updated_ready)
}

fn removes_pods(observed: &Observed, action: &Action) -> bool {
    match action {
        Action::Move(action) => {
            matches!(action, PodAction::Open { .. }) || !action.victims().is_empty()
        }
        Action::Size(ReplicaSetWrite::Size { name, size }) => {
            let set = observed.workload.as_ref().and_then(|live| live.sets.get(name));
            set.is_some_and(|set| *size < set.size)
        }
        _ => false,
    }
}

fn stops_pods(action: &Action) -> bool {
    matches!(
        action,
        Action::Take { .. }
            | Action::Window(_)
            | Action::Pause(true)
            | Action::Surge(Opening { open: false, .. })
            | Action::Move(PodAction::SetStrategy { .. })
    )
}

fn position(status: &Status) -> Position {
    Position {
        phase: status.phase.map(Phase::name),
        step: Some(status.current_batch),
        state: status.batch_state.map(BatchState::name),
    }
}

#[cfg(test)]
mod tests {
    use engine::front::batch_release::HoldBy;

    use super::*;

    #[test]
    fn only_actions_that_stop_pods_are_urgent() {
        for (action, urgent) in [
            (Action::Take { keep: None, held: HoldBy::Paused }, true),
            (Action::Pause(true), true),
            (Action::Pause(false), false),
            (Action::Label { pods: Vec::new() }, false),
            (Action::RemoveFinalizer, false),
        ] {
            assert_eq!(stops_pods(&action), urgent, "{action:?}");
        }
    }
}
