//! What the reconcile of a `TrafficRouting` does differently.

use cluster::act::status;
use cluster::act::traffic_routing::act;
use cluster::observe::traffic_routing::{Observed, observe};
use cluster::{ActReport, Error};
use engine::front::batch_release::Change;
use engine::front::traffic_routing::{Action, Decision, Status, decide};
use engine::world::Uid;
use jiff::{SignedDuration, Timestamp};
use resources::StoredNotice;

use super::resource::{ActionInfo, MayProceed, Observation, Plan, Position, Resource, Role};
use super::rollout::REQUEUE;
use super::state::ReconcileState;
use super::{Scope, earlier};
use crate::backoff::{Attempt, after};
use crate::metrics::Gauges;

impl Resource for Observed {
    type Decision = Decision;
    type Action = Action;

    const COUNTS_INTERVAL: SignedDuration = SignedDuration::ZERO;
    const ANNOUNCES_ACTIONS: bool = false;

    fn observe(scope: &Scope<'_>, state: &mut ReconcileState) -> Observation<Self> {
        let Some(mut observed) = observe(scope.caches(), &scope.subject.key) else {
            return Observation::Gone;
        };
        if !state.unseen.is_empty() {
            return Observation::Stale { retry_in: REQUEUE, gauges: Gauges::OF_TRAFFIC_ROUTING };
        }
        let mut networks = observed.world.services.iter_mut().flat_map(|it| &mut it.network);
        match networks.find(|network| !network.in_sync) {
            Some(network) => {
                network.problem = network.problem.take().or(state.route_refused.clone());
            }
            None => state.route_refused = None,
        }
        Observation::Found(observed)
    }

    fn uid(&self) -> &Uid {
        &self.uid
    }

    fn stored_notices(&self) -> &[StoredNotice] {
        &[]
    }

    fn decide(&self, _: &Scope<'_>, _: &mut ReconcileState, now: Timestamp) -> Plan<Self> {
        let decision = decide(&self.world, now);
        let (old, new) = (&self.world.status, &decision.status);
        let position =
            |it: &Status| Position { phase: Some(it.phase.name()), ..Position::default() };
        Plan {
            change: if old == new { Change::None } else { Change::State },
            gathers_counts: false,
            new_receipts: false,
            events: Vec::new(),
            action: decision.action.clone(),
            wake: decision.wake,
            gauges: Gauges::OF_TRAFFIC_ROUTING,
            verdict: None,
            from: position(old),
            to: position(new),
            message: new.message.clone(),
            decision,
        }
    }

    fn describe(&self, action: &Action) -> ActionInfo {
        let (name, role) = match action {
            Action::SetFinalizers { .. } => ("set-finalizers", Role::Ordinary),
            Action::Route(_) => ("route", Role::Route),
        };
        let attempt = Attempt { key: format!("{action:?}"), urgent: true, revertible: true };
        ActionInfo { name, pods: 0, role, attempt }
    }

    async fn write_status(
        &mut self,
        scope: &Scope<'_>,
        decision: &Decision,
        _: &[StoredNotice],
    ) -> Result<(), Error> {
        let (client, caches) = (scope.api_client(), scope.caches());
        self.resource_version =
            status::traffic_routing(client, caches, self, &decision.status).await?;
        Ok(())
    }

    fn is_current(&self, scope: &Scope<'_>) -> bool {
        self.world.deleted
            || scope.caches().is_unchanged(scope.subject, &self.uid, self.world.generation)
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
}
