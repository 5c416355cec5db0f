//! One reconcile. [`sequence`] has its order, and each resource's file what differs, as a
//! [`Resource`](resource::Resource).

use std::sync::Arc;

use cluster::lease::kruise_manager::Running;
use cluster::{ActReport, ApiClient, Caches, Error, Proceed, observe};
use jiff::Timestamp;
use objects::{Front, Subject};
use tracing::{Instrument, debug, error_span, warn};

use self::state::ReconcileState;
use crate::context::{Context, Reconciler};
use crate::metrics::Gauges;
use crate::outbox::Outbox;

mod autoscalers;
mod batch_release;
mod borrowed;
mod definition;
mod detached;
mod history;
mod resource;
mod rollout;
mod sequence;
pub(crate) mod state;
mod statefulset_rollout;
#[cfg(test)]
mod tests;
mod traffic_routing;

pub(crate) use detached::Finished;

/// The result of a reconcile.
pub(crate) struct Reconciled {
    pub(crate) subject: Subject,
    /// `None` once the subject is gone.
    pub(crate) state: Option<ReconcileState>,
    /// When to reconcile again even if no event arrives.
    pub(crate) wake: Option<Timestamp>,
    /// The subject's new contribution to the gauges.
    pub(crate) gauges: Option<Gauges>,
}

/// The part of [`Reconciled`] that a subject's own reconcile gives.
struct Next {
    wake: Option<Timestamp>,
    gauges: Option<Gauges>,
}

/// Reconciles `subject` once, in a span that names it.
pub(crate) async fn reconcile(
    reconciler: &Arc<Reconciler>,
    subject: Subject,
    mut state: ReconcileState,
) -> Reconciled {
    // At a lower level, `--log-level warn` would drop the span, and warnings would not name their object.
    let span = error_span!(
        "reconcile",
        kind = subject.front.kind(),
        namespace = subject.key.namespace,
        name = subject.key.name,
    );
    let scope = Scope::new(reconciler, &subject);
    match dispatch(&scope, &mut state).instrument(span).await {
        Some(Next { wake, gauges }) => Reconciled { subject, state: Some(state), wake, gauges },
        None => Reconciled { subject, state: None, wake: None, gauges: None },
    }
}

async fn dispatch(scope: &Scope<'_>, state: &mut ReconcileState) -> Option<Next> {
    let (metrics, front) = (&scope.context().metrics, scope.subject.front);
    metrics.reconcile();
    metrics.kruise_manager_runs(scope.kruise_manager.is_some());
    // While OpenKruise Rollouts runs, its resources and their workloads are left alone.
    let other_manager =
        scope.kruise_manager.as_ref().filter(|_| front != Front::StatefulsetRollout);
    let borrowed = match other_manager {
        Some(_) => Vec::new(),
        None => cluster::act::borrowed::borrowed(scope.caches(), scope.subject),
    };
    let mut next = match (front, other_manager) {
        (Front::StatefulsetRollout, _) => {
            sequence::run::<observe::statefulset_rollout::Observed>(scope, state).await?
        }
        // A Rollout reports the other manager in its status.
        (Front::Rollout, _) => {
            let next = sequence::run::<observe::rollout::Observed>(scope, state).await?;
            Next { wake: earlier(next.wake, state.last_look.tend(scope).await), ..next }
        }
        (Front::TrafficRouting, None) => {
            sequence::run::<observe::traffic_routing::Observed>(scope, state).await?
        }
        (Front::BatchRelease | Front::TrafficRouting, Some(manager)) => {
            Next { wake: Some(manager.until), gauges: None }
        }
        (Front::BatchRelease, None) => {
            let next = sequence::run::<observe::batch_release::Observed>(scope, state).await?;
            Next { wake: earlier(next.wake, state.autoscalers.tend(scope).await), ..next }
        }
    };
    // This comes last, so that it never delays a hold.
    next.wake = earlier(next.wake, borrowed::give_back(scope, borrowed, state).await);
    Some(next)
}

/// What one reconcile works with.
struct Scope<'a> {
    reconciler: &'a Arc<Reconciler>,
    subject: &'a Subject,
    /// The manager of OpenKruise Rollouts, if it ran when the reconcile began.
    kruise_manager: Option<Running>,
}

impl<'a> Scope<'a> {
    fn new(reconciler: &'a Arc<Reconciler>, subject: &'a Subject) -> Self {
        let kruise_manager = reconciler.kruise_manager.running(reconciler.context.clock.now());
        Self { reconciler, subject, kruise_manager }
    }

    fn context(&self) -> &Context {
        &self.reconciler.context
    }

    fn caches(&self) -> &Caches {
        &self.context().triggers.caches
    }

    fn api_client(&self) -> &ApiClient {
        &self.reconciler.api_client
    }

    fn outbox(&self) -> &Outbox {
        &self.reconciler.outbox
    }

    fn now(&self) -> Timestamp {
        self.context().clock.now()
    }

    /// Whether the next request may be made.
    fn proceed(&self, is_current: impl FnOnce() -> bool) -> Proceed {
        if !self.context().is_leader() {
            Proceed::NotLeading
        } else if is_current() {
            Proceed::Yes
        } else {
            Proceed::Changed
        }
    }

    /// Carries out `action` for as long as we lead and the resource is as it was observed.
    async fn act<R: resource::Resource>(&self, resource: &R, action: &R::Action) -> ActReport {
        resource.act(self, action, &|| self.proceed(|| resource.is_current(self))).await
    }

    /// Counts and logs a failed request. Conflicts and deletions are routine.
    fn log_failure(&self, error: &Error, what: &str) {
        self.context().metrics.error(error.name());
        if error.is_conflict() || error.is_gone() {
            debug!(error = error as &dyn std::error::Error, "{what}");
        } else {
            warn!(error = error as &dyn std::error::Error, "{what}");
        }
    }
}

/// The earlier of two optional times.
fn earlier(one: Option<Timestamp>, other: Option<Timestamp>) -> Option<Timestamp> {
    one.into_iter().chain(other).min()
}
