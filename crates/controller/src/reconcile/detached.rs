//! Requests that outlive their reconcile, so that the next group of Pods need not wait for them.
//!
//! The loop polls them, hands each result to the subject's next reconcile, and drops them with the lease. The
//! status has announced every eviction among them, so a result that is lost is no worse than a crash.

use std::sync::Arc;

use cluster::ActReport;
use cluster::act::LateAnswers;
use futures::FutureExt;
use futures::future::BoxFuture;
use tracing::Instrument;

use super::Scope;
use super::resource::{ActionInfo, Resource};

/// One or more requests that are under way.
pub(crate) type Detached = BoxFuture<'static, Finished>;

/// Their result.
pub(crate) struct Finished {
    /// The action that they belong to.
    pub(super) info: ActionInfo,
    pub(super) report: ActReport,
}

/// A whole action.
pub(super) fn action<R: Resource>(
    scope: &Scope<'_>,
    resource: &R,
    action: &R::Action,
    info: &ActionInfo,
) -> Detached {
    let (reconciler, subject) = (Arc::clone(scope.reconciler), scope.subject.clone());
    let (resource, action, info) = (resource.clone(), action.clone(), info.clone());
    let run = async move {
        Finished { info, report: Scope::new(&reconciler, &subject).act(&resource, &action).await }
    };
    run.in_current_span().boxed()
}

/// The evictions that an action has sent and not waited for.
pub(super) fn answers(late: LateAnswers, info: &ActionInfo) -> impl Iterator<Item = Detached> {
    late.into_iter().map(|answer| {
        let info = info.clone();
        answer.map(|report| Finished { info, report }).boxed()
    })
}
