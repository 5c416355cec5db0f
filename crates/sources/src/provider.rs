//! What checks need of a store of metrics.

use std::fmt::Debug;
use std::sync::Arc;

use engine::analysis::{Answer, Check, Language, Query};
use futures::future::BoxFuture;

use crate::history::CheckHistory;
use crate::question::Question;
use crate::range::Range;

/// A store of metrics. It gives series; windows and verdicts are the same for all.
pub trait MetricProvider: Debug + Send + Sync {
    /// Whether it takes queries in this language.
    fn speaks(&self, language: &Language) -> bool;

    /// What it sends for a check, for people to read.
    fn queries(&self, question: Question<'_>, check: &Check, query: &Query) -> Vec<String>;

    /// One answer for each of a look's checks: its samples in `window`, and for a comparison its history. A Pod's
    /// series has the Pod's name in the check's `podLabel`. Callers neither time requests out nor limit them.
    fn answers<'a>(
        &'a self,
        question: Question<'a>,
        window: Range,
        asked: Vec<Asked<'a>>,
    ) -> BoxFuture<'a, Vec<Answer>>;
}

/// A store of metrics as the operator's settings describe it.
#[derive(Clone, Debug)]
pub struct Provider {
    /// Its client.
    pub client: Arc<dyn MetricProvider>,
    /// The label that tells clusters apart in it.
    pub cluster_label: Option<String>,
}

/// A check that a provider is to answer.
pub struct Asked<'a> {
    pub(crate) check: &'a Check,
    pub(crate) query: &'a Query,
    pub(crate) history: &'a mut CheckHistory,
}

impl Provider {
    /// The name of the one that PromQL goes to unless a check names another.
    pub const PROMETHEUS: &str = "prometheus";
    /// The same for Datadog's queries.
    pub const DATADOG: &str = "datadog";

    /// One that has a single cluster's metrics.
    pub fn new(client: impl MetricProvider + 'static) -> Self {
        Self { client: Arc::new(client), cluster_label: None }
    }

    /// The name of the one that `query` goes to.
    pub fn name_for(query: &Query) -> &str {
        query.provider.as_deref().unwrap_or(match query.language {
            Language::PromQl => Self::PROMETHEUS,
            Language::Datadog(_) => Self::DATADOG,
        })
    }
}
