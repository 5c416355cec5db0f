//! What checks need of a store of metrics: its query language, and one kind of request.

use std::fmt::Debug;

use engine::analysis::{Answer, Pod, Query, Spec, Variables};
use futures::future::BoxFuture;
use jiff::{SignedDuration, Timestamp};

/// A store of metrics. Windows, history, shared requests and the verdict are the same for all.
pub trait MetricProvider: Debug + Send + Sync {
    /// The one expression for a check's `query` and `dividedBy`, still with its variables.
    fn text(&self, query: &Query) -> String;

    /// For a ratio: its numerator over the series that lack a label by which it selects. Without this,
    /// no check reports `LabelMissing`.
    fn unlabelled(&self, _query: &Query) -> Option<String> {
        None
    }

    /// Replaces the variables of `text`. The results together cover all `pods`, in their order.
    fn expand(
        &self,
        variables: &Variables<'_>,
        spec: &Spec,
        query: &Query,
        text: &str,
        pods: &[Pod],
    ) -> Vec<String>;

    /// Sends one of those, for a rollout in `namespace`. A Pod's series has its name in the check's
    /// `podLabel`. Callers neither time requests out nor limit their number.
    fn query_range<'a>(
        &'a self,
        namespace: &'a str,
        query: &'a str,
        range: Range,
    ) -> BoxFuture<'a, Answer>;
}

/// The sample times of a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Range {
    /// The first.
    pub start: Timestamp,
    /// The last.
    pub end: Timestamp,
    /// The time between two, in whole seconds.
    pub step: SignedDuration,
}
