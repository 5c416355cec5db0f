//! What the reconcile of a `StatefulsetRollout` does differently.

use cluster::act::annotations::{clear_skip, store_checkpoint, store_rejection};
use cluster::act::statefulset_rollout::{act, clear_rollback, roll_back};
use cluster::act::status;
use cluster::observe::statefulset_rollout::{Observed, observe};
use cluster::{ActReport, Error, Event, PendingWrites};
use engine::action::PodAction;
use engine::front::statefulset_rollout::notice::{Topic, TopicNotice, notices_between};
use engine::front::statefulset_rollout::{Decision, Phase, Status, decide, manual_edit};
use engine::world::{Settings, Uid};
use jiff::{SignedDuration, Timestamp};
use resources::StoredNotice;

use super::Scope;
use super::resource::{
    ActionInfo, MayProceed, Observation, Plan, Position, Resource, Role, to_event,
};
use super::state::ReconcileState;
use crate::backoff::{Attempt, after};
use crate::metrics::Gauges;
use crate::pace::GROUP_PERIOD;

/// The write that a decision asks for.
#[derive(Clone, Debug)]
pub(super) enum MoveOrRollBack {
    /// A write to the StatefulSet or its Pods.
    Move(PodAction),
    /// Put the stable template back into the rollout's spec, and reject this revision.
    RollBack { revision: String, cause: String },
}

impl Resource for Observed {
    type Decision = Decision;
    type Action = MoveOrRollBack;

    const COUNTS_INTERVAL: SignedDuration = SignedDuration::from_secs(2);
    const ANNOUNCES_ACTIONS: bool = true;

    fn observe(scope: &Scope<'_>, state: &mut ReconcileState) -> Observation<Self> {
        let (key, settings) = (&scope.subject.key, &scope.context().settings.engine);
        let observed = observe(scope.caches(), key, settings, state.outcome.clone());
        let needs_nodes = observed.as_ref().is_some_and(|it| it.basis.needs_nodes);
        scope.caches().need_nodes(scope.subject, needs_nodes);
        let Some(observed) = observed else {
            return Observation::Gone;
        };
        if !state.unseen.is_empty() {
            // Until the cache shows the checkpoint, a status write would conflict with it.
            let gauges = Gauges::of(&observed.world.status);
            return Observation::Stale { retry_in: Settings::RECHECK, gauges };
        }
        state.outcome = observed.world.outcome.clone();
        Observation::Found(observed)
    }

    fn uid(&self) -> &Uid {
        &self.uid
    }

    fn stored_notices(&self) -> &[StoredNotice] {
        self.rollout.status.as_ref().map_or(&[], |status| &status.notices)
    }

    fn decide(&self, _: &Scope<'_>, state: &mut ReconcileState, now: Timestamp) -> Plan<Self> {
        let decision = decide(&self.world, now);
        let (old, new) = (&self.world.status, &decision.status);
        let reverted = reverted(self, &decision, state);
        let events =
            reverted.into_iter().chain(notices_between(old, new).into_iter().map(topic_event));
        let (action, wake) = match decision.roll_back {
            // The decision's timer is that of a failed rollout, which this one is about to stop being.
            true => {
                let (revision, cause) = (new.update_revision.clone(), new.reason.clone());
                (Some(MoveOrRollBack::RollBack { revision, cause }), None)
            }
            false => (decision.action.clone().map(MoveOrRollBack::Move), decision.wake),
        };
        Plan {
            change: new.change(old),
            gathers_counts: false,
            new_receipts: self.new_receipts
                || self.slack.as_ref().is_some_and(|it| !it.stored)
                || self.notifications.as_ref().is_some_and(|it| !it.stored),
            events: events.collect(),
            action,
            wake,
            gauges: Gauges::of(new),
            verdict: engine::checks::changed(old.check.as_ref(), new.check.as_ref()),
            from: position(old),
            to: position(new),
            message: new.reason.clone(),
            decision,
        }
    }

    fn describe(&self, action: &MoveOrRollBack) -> ActionInfo {
        let (name, pods) = match action {
            MoveOrRollBack::Move(action) => (action.name(), action.victims().len()),
            MoveOrRollBack::RollBack { .. } => ("roll-back", 0),
        };
        let attempt = Attempt {
            // A corrected spec does not inherit a backoff.
            key: format!("{action:?} {}", self.world.rollout.desired_hash),
            urgent: matches!(
                action,
                MoveOrRollBack::RollBack { .. }
                    | MoveOrRollBack::Move(
                        PodAction::Apply { .. }
                            | PodAction::SetStrategy { .. }
                            | PodAction::RestoreRevision { .. }
                    )
            ),
            // The engine already spaces out writes to the StatefulSet.
            revertible: false,
        };
        let role = if pods > 0 { Role::Group } else { Role::Ordinary };
        ActionInfo { name, pods, role, attempt }
    }

    async fn write_status(
        &mut self,
        scope: &Scope<'_>,
        decision: &Decision,
        notices: &[StoredNotice],
    ) -> Result<(), Error> {
        let (client, caches) = (scope.api_client(), scope.caches());
        self.resource_version =
            status::statefulset_rollout(client, caches, self, &decision.status, notices).await?;
        let status = &decision.status;
        self.basis.announce(&status.evicting, &status.domains, &self.world.placement);
        Ok(())
    }

    fn is_current(&self, scope: &Scope<'_>) -> bool {
        scope.caches().is_unchanged(scope.subject, &self.uid, self.world.rollout.generation)
            && scope.caches().is_placement_current(scope.subject, &self.basis)
    }

    async fn act(
        &self,
        scope: &Scope<'_>,
        action: &MoveOrRollBack,
        proceed: MayProceed<'_>,
    ) -> ActReport {
        match action {
            MoveOrRollBack::Move(action) => {
                act(scope.api_client(), scope.caches(), self, action, proceed).await
            }
            // It moves no Pod, so it does not count as a request in the engine's pacing.
            MoveOrRollBack::RollBack { revision, cause } => ActReport {
                failed: roll_back(scope.api_client(), self, revision, cause, proceed).await.err(),
                ..ActReport::default()
            },
        }
    }

    /// The interval starts at the end of the action, which may have been slow.
    fn wake_after_action(
        scope: &Scope<'_>,
        wake: Option<Timestamp>,
        now: Timestamp,
    ) -> Option<Timestamp> {
        let interval = scope.context().settings.engine.interval;
        wake.max(Some(after(now, interval.max(Settings::RECHECK))))
    }

    /// Each group rewrites a status with a row for every Pod, and etcd keeps all versions for minutes.
    fn group_period(&self) -> SignedDuration {
        let rows = i64::try_from(self.world.pods.len()).unwrap_or(i64::MAX);
        SignedDuration::from_millis(rows).clamp(GROUP_PERIOD, Self::COUNTS_INTERVAL)
    }

    async fn annotate(
        &self,
        scope: &Scope<'_>,
        decision: &Decision,
    ) -> Result<PendingWrites, Error> {
        let client = scope.api_client();
        let (version, proceed) = ((&self.uid, &*self.resource_version), || scope.proceed(|| true));
        if let Some(checkpoint) = &decision.checkpoint {
            store_checkpoint(client, scope.subject, version, checkpoint, &proceed).await
        } else if decision.store_rejection {
            let record = decision.status.rejected.record.as_ref().map(Into::into);
            store_rejection(client, scope.subject, version, record, &proceed).await
        } else if decision.clear_skip {
            clear_skip(client, scope.subject, version, &proceed).await
        } else if decision.clear_rollback {
            clear_rollback(client, self, &|| scope.proceed(|| self.is_current(scope))).await
        } else {
            Ok(PendingWrites::default())
        }
    }
}

/// The Event for a direct edit of the StatefulSet that this decision reverts.
fn reverted(observed: &Observed, decision: &Decision, state: &mut ReconcileState) -> Option<Event> {
    // A field that the API server or a mutating webhook rewrites on every apply is nobody's edit.
    if manual_edit::untouched(&observed.world) {
        state.accepted_drift.clone_from(&observed.drift);
    }
    let edited = observed.drift.iter().filter(|field| !state.accepted_drift.contains(field));
    let notice = manual_edit::reverted(&observed.world, decision, edited.cloned().collect())?;
    Some(to_event(notice, "Apply"))
}

fn topic_event(notice: TopicNotice) -> Event {
    let action = match notice.topic {
        Topic::Phase => "Rollout",
        Topic::Group => "MovePods",
        Topic::Blocked | Topic::Stranded => "Wait",
        Topic::Leaked => "CountLeaks",
        Topic::RolledBack | Topic::Rejected => "RollBack",
        Topic::NotGated => "SkipGate",
        Topic::Check => "Check",
    };
    Event {
        warning: notice.warning,
        reason: notice.reason,
        action: action.to_owned(),
        note: notice.text,
    }
}

fn position(status: &Status) -> Position {
    Position { phase: status.phase.map(Phase::name), ..Position::default() }
}
