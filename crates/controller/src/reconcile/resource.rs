//! What a resource supplies to the [`sequence`](super::sequence) of a reconcile.

use cluster::{ActReport, Error, Event, PendingWrites, Proceed};
use engine::analysis::Verdict;
use engine::front::batch_release::Change;
use engine::notice::Notice;
use engine::world::Uid;
use jiff::{SignedDuration, Timestamp};
use resources::StoredNotice;

use super::Scope;
use super::state::ReconcileState;
use crate::backoff::Attempt;
use crate::metrics::Gauges;
use crate::pace::GROUP_PERIOD;

/// Why Deployments are left alone.
pub(super) const NO_DEPLOYMENTS: &str =
    "Deployments are not released in batches without the feature gate AdvancedDeployment";

/// Asked before each request of an action.
pub(super) type MayProceed<'a> = &'a (dyn Fn() -> Proceed + Send + Sync);

/// One observed object of a resource. The methods are listed in the order in which they are called.
pub(super) trait Resource: Clone + Send + Sync + 'static {
    /// The engine's decision.
    type Decision;
    /// The write that a decision asks for.
    type Action: Clone + Send + Sync;

    /// The minimum time between status writes that only change counts.
    const COUNTS_INTERVAL: SignedDuration;
    /// Whether the status records the action as intended, so that it must wait while the action does.
    const ANNOUNCES_ACTIONS: bool;

    /// Reads the object and its surroundings from the caches.
    fn observe(scope: &Scope<'_>, state: &mut ReconcileState) -> Observation<Self>;

    /// Adds what no cache shows, and returns when that is to be asked again.
    async fn probe(
        &mut self,
        _scope: &Scope<'_>,
        _state: &mut ReconcileState,
    ) -> Option<Timestamp> {
        None
    }

    /// The object's UID.
    fn uid(&self) -> &Uid;

    /// The notices in the observed status.
    fn stored_notices(&self) -> &[StoredNotice];

    /// Asks the engine.
    fn decide(&self, scope: &Scope<'_>, state: &mut ReconcileState, now: Timestamp) -> Plan<Self>;

    /// How `action` is logged and paced.
    fn describe(&self, action: &Self::Action) -> ActionInfo;

    /// Writes the status, and keeps the new resourceVersion as the precondition of later writes.
    async fn write_status(
        &mut self,
        scope: &Scope<'_>,
        decision: &Self::Decision,
        notices: &[StoredNotice],
    ) -> Result<(), Error>;

    /// Records what the action might overwrite. A failure does not stop the action.
    async fn write_history(
        &self,
        _scope: &Scope<'_>,
        _decision: &Self::Decision,
        _state: &mut ReconcileState,
    ) -> Result<(), Error> {
        Ok(())
    }

    /// Whether the caches still show the spec, leaders and domains that were observed. An action stops when they don't.
    fn is_current(&self, scope: &Scope<'_>) -> bool;

    /// Carries out `action`.
    fn act(
        &self,
        scope: &Scope<'_>,
        action: &Self::Action,
        proceed: MayProceed<'_>,
    ) -> impl Future<Output = ActReport> + Send;

    /// When to reconcile after an action that ended at `now`, given the decision's `wake`.
    fn wake_after_action(
        _scope: &Scope<'_>,
        wake: Option<Timestamp>,
        _now: Timestamp,
    ) -> Option<Timestamp> {
        wake
    }

    /// The least time between the starts of two groups of Pods.
    fn group_period(&self) -> SignedDuration {
        GROUP_PERIOD
    }

    /// Updates the object's own annotations, such as its checkpoint.
    async fn annotate(
        &self,
        _scope: &Scope<'_>,
        _decision: &Self::Decision,
    ) -> Result<PendingWrites, Error> {
        Ok(PendingWrites::default())
    }
}

/// What the caches show of a subject.
pub(super) enum Observation<R> {
    /// It was deleted or cannot be parsed.
    Gone,
    /// They lag behind our own writes, which a decision would repeat.
    Stale {
        /// When to look again if no event arrives.
        retry_in: SignedDuration,
        gauges: Gauges,
    },
    /// There is enough to decide on.
    Found(R),
}

/// A decision, with what the sequence needs to know of it.
pub(super) struct Plan<R: Resource> {
    pub(super) decision: R::Decision,
    /// How the new status differs from the observed one.
    pub(super) change: Change,
    /// Whether even the first change of counts waits for the interval, because more are about to follow.
    pub(super) gathers_counts: bool,
    /// Whether a message or callback has a receipt that the status lacks.
    pub(super) new_receipts: bool,
    /// To be sent once they are stored in the status.
    pub(super) events: Vec<Event>,
    pub(super) action: Option<R::Action>,
    /// When to reconcile again if no event arrives.
    pub(super) wake: Option<Timestamp>,
    pub(super) gauges: Gauges,
    /// The step's verdict, if it has changed.
    pub(super) verdict: Option<Verdict>,
    /// The observed and the new status, for the log.
    pub(super) from: Position,
    pub(super) to: Position,
    pub(super) message: String,
}

/// Where a rollout stands. A status write that changes this is logged at the level `info`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) phase: Option<&'static str>,
    /// The step or batch, numbered as in the status.
    pub(super) step: Option<u32>,
    /// The state within that step.
    pub(super) state: Option<&'static str>,
}

/// How an action is logged and paced.
#[derive(Clone)]
pub(super) struct ActionInfo {
    /// Its name in logs and metrics.
    pub(super) name: &'static str,
    /// How many Pods it removes or labels.
    pub(super) pods: usize,
    pub(super) role: Role,
    pub(super) attempt: Attempt,
}

/// The actions that the sequence treats differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// None of the others.
    Ordinary,
    /// Takes a group of Pods out of service.
    Group,
    /// Says which batch Pods belong to. It runs beside the next reconciles with its own backoff, so that it
    /// never delays a group.
    BatchLabels,
    /// Stops Pods that are moving and disrupts none, so it goes ahead even if the status cannot be written.
    LateHold,
    /// Restores the webhook's label. It has its own backoff, so that other writes neither wait for it nor
    /// reset it.
    WebhookLabel,
    /// Writes Services and routes. It has its own backoff, under which a repair rarely waits.
    Route,
    /// Lets the object disappear, and with it the notices that are not Events yet.
    RemoveFinalizer,
}

/// Converts a notice to an Event with this `action`.
pub(super) fn to_event(Notice { reason, warning, text }: Notice, action: &str) -> Event {
    Event { warning, reason, action: action.to_owned(), note: text }
}
