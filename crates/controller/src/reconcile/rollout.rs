//! What the reconcile of a `Rollout` does differently.

use cluster::act::annotations::{clear_skip, store_checkpoint};
use cluster::act::rollout::act;
use cluster::act::status;
use cluster::observe::rollout::{LiveWorkload, Observed, observe};
use cluster::{ActReport, Error, PendingWrites};
use engine::front::rollout::{Action, Change, Phase, RolloutSettings, Status, StepState, decide};
use engine::world::Uid;
use jiff::{SignedDuration, Timestamp};
use objects::kind::RevisionSource;
use resources::StoredNotice;

use super::resource::{
    ActionInfo, MayProceed, NO_DEPLOYMENTS, Observation, Plan, Position, Resource, Role, to_event,
};
use super::state::ReconcileState;
use super::{Scope, earlier, history};
use crate::backoff::{Attempt, after};
use crate::metrics::Gauges;

/// The requeue delay after a write, or while the caches lag behind one, in case no event arrives.
pub(super) const REQUEUE: SignedDuration = SignedDuration::from_secs(2);

impl Resource for Observed {
    type Decision = engine::front::rollout::Decision;
    type Action = Action;

    const COUNTS_INTERVAL: SignedDuration = SignedDuration::from_secs(5);
    const ANNOUNCES_ACTIONS: bool = false;

    fn observe(scope: &Scope<'_>, state: &mut ReconcileState) -> Observation<Self> {
        let gates = scope.context().settings.gates;
        let settings = RolloutSettings {
            freeze_on_deletion: gates.keep_workload_paused_on_rollout_deletion,
            min_ready_gate: gates.min_ready_seconds_strategy,
            ..scope.context().settings.rollout
        };
        let Some(mut observed) = observe(scope.caches(), &scope.subject.key, &settings) else {
            return Observation::Gone;
        };
        if !state.unseen.is_empty() {
            let gauges = Gauges::of_rollout(&observed.world.rollout, &observed.world.status);
            return Observation::Stale { retry_in: REQUEUE, gauges };
        }
        if !gates.advanced_deployment {
            leave_deployments(&mut observed);
        }
        observed.world.other_manager = scope.kruise_manager.as_ref().map(|it| it.holder.clone());
        observed.world.label_contested = state.label_backoff.contested_until(scope.now()).is_some();
        match observed.world.network.as_mut().filter(|network| !network.in_sync) {
            Some(network) => {
                network.problem = network.problem.take().or(state.route_refused.clone());
            }
            None => state.route_refused = None,
        }
        Observation::Found(observed)
    }

    async fn probe(&mut self, scope: &Scope<'_>, state: &mut ReconcileState) -> Option<Timestamp> {
        state.definition.run(scope, self).await
    }

    fn uid(&self) -> &Uid {
        &self.uid
    }

    fn stored_notices(&self) -> &[StoredNotice] {
        self.rollout.status.as_ref().map_or(&[], |status| &status.notices)
    }

    fn decide(&self, scope: &Scope<'_>, state: &mut ReconcileState, now: Timestamp) -> Plan<Self> {
        let decision = decide(&self.world, now);
        let (old, new) = (&self.world.status, &decision.status);
        // The status reports both, and no event tells when they end. The contest may just have ended.
        let manager_until = scope.kruise_manager.as_ref().map(|it| it.until);
        let contested_until = state.label_backoff.contested_until(now);
        let contested_until = contested_until.or(self.world.label_contested.then_some(now));
        Plan {
            change: if counts_have_settled(old, new) { Change::State } else { new.change(old) },
            gathers_counts: old
                .canary
                .as_ref()
                .is_some_and(|it| it.state == StepState::StepUpgrade),
            new_receipts: self.slack.as_ref().is_some_and(|it| !it.stored)
                || self.notifications.as_ref().is_some_and(|it| !it.stored),
            events: decision.notices.iter().map(|it| to_event(it.clone(), "Release")).collect(),
            action: decision.action.clone(),
            wake: earlier(decision.wake, earlier(manager_until, contested_until)),
            gauges: Gauges::of_rollout(&self.world.rollout, new),
            verdict: engine::checks::changed(old.check.as_ref(), new.check.as_ref()),
            from: position(old),
            to: position(new),
            message: new.message.clone(),
            decision,
        }
    }

    fn describe(&self, action: &Action) -> ActionInfo {
        let role = match action {
            Action::Hold => Role::LateHold,
            Action::Label => Role::WebhookLabel,
            Action::Route(..) => Role::Route,
            Action::RemoveFinalizer => Role::RemoveFinalizer,
            _ => Role::Ordinary,
        };
        let urgent = match action {
            Action::Create(plan) | Action::Update(plan) => plan.paused,
            _ => matches!(action, Action::Hold | Action::RollBack(_) | Action::Route(..)),
        };
        let revertible = matches!(
            action,
            Action::Label | Action::Hold | Action::UpdatePlanHash | Action::Route(..)
        );
        // Neither a recreated workload nor the hold of a new revision inherits a backoff.
        let uid = self.live.as_ref().map_or("", |live| &live.uid);
        let held = self.world.workload.as_ref().filter(|_| *action == Action::Hold);
        let key = match action {
            // Its rejection has the time of each try.
            Action::RollBack(_) => format!("{} {uid}", action.name()),
            _ => format!("{action:?} {uid} {}", held.map_or("", |it| &it.update_revision)),
        };
        ActionInfo {
            name: action.name(),
            pods: 0,
            role,
            attempt: Attempt { key, urgent, revertible },
        }
    }

    async fn write_status(
        &mut self,
        scope: &Scope<'_>,
        decision: &Self::Decision,
        notices: &[StoredNotice],
    ) -> Result<(), Error> {
        let (client, caches) = (scope.api_client(), scope.caches());
        self.resource_version =
            status::rollout(client, caches, self, &decision.status, notices).await?;
        Ok(())
    }

    async fn write_history(
        &self,
        scope: &Scope<'_>,
        decision: &Self::Decision,
        state: &mut ReconcileState,
    ) -> Result<(), Error> {
        if !scope.context().settings.gates.rollout_history || scope.kruise_manager.is_some() {
            return Ok(());
        }
        history::sync(scope.api_client(), self, &decision.status, &mut state.history).await
    }

    fn is_current(&self, scope: &Scope<'_>) -> bool {
        let rollout = &self.world.rollout;
        // Spec changes no longer matter once the Rollout is being deleted.
        rollout.deleted || scope.caches().is_unchanged(scope.subject, &self.uid, rollout.generation)
    }

    async fn act(&self, scope: &Scope<'_>, action: &Action, proceed: MayProceed<'_>) -> ActReport {
        act(scope.api_client(), self, action, proceed).await
    }

    fn wake_after_action(
        _: &Scope<'_>,
        wake: Option<Timestamp>,
        now: Timestamp,
    ) -> Option<Timestamp> {
        earlier(wake, Some(after(now, REQUEUE)))
    }

    async fn annotate(
        &self,
        scope: &Scope<'_>,
        decision: &Self::Decision,
    ) -> Result<PendingWrites, Error> {
        let (client, subject) = (scope.api_client(), scope.subject);
        let (version, proceed) = ((&self.uid, &*self.resource_version), || scope.proceed(|| true));
        if let Some(checkpoint) = &decision.checkpoint {
            store_checkpoint(client, subject, version, checkpoint, &proceed).await
        } else if decision.clear_skip {
            clear_skip(client, subject, version, &proceed).await
        } else {
            Ok(PendingWrites::default())
        }
    }
}

/// Whether the counts of a step that has its Pods have changed to what is likely to stay.
fn counts_have_settled(old: &Status, new: &Status) -> bool {
    let Some((old, new)) = old.canary.as_ref().zip(new.canary.as_ref()) else { return false };
    let (updated, ready) = (new.canary_replicas, new.canary_ready_replicas);
    (StepState::StepTrafficRouting..=StepState::StepReady).contains(&new.state)
        && updated == ready
        && (updated, ready) != (old.canary_replicas, old.canary_ready_replicas)
}

/// Marks Deployments as unsupported, for when the `AdvancedDeployment` gate is off.
fn leave_deployments(observed: &mut Observed) {
    let of_kind =
        |live: &LiveWorkload| live.workload.kind.facts().owns == RevisionSource::ReplicaSets;
    if let Some(workload) = &mut observed.world.workload
        && observed.live.as_ref().is_some_and(of_kind)
    {
        workload.unsupported = Some(NO_DEPLOYMENTS.to_owned());
    }
}

fn position(status: &Status) -> Position {
    let canary = status.canary.as_ref();
    Position {
        phase: status.phase.map(Phase::name),
        step: canary.map(|canary| canary.current_step),
        state: canary.map(|canary| canary.state.name()),
    }
}
