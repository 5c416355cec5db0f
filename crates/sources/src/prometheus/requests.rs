//! The requests of one look. Checks often share a query, as errors and throughput do, which is then sent once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use engine::analysis::Answer;
use futures::future::try_join_all;
use tokio::sync::OnceCell;

use super::Prometheus;
use crate::history::Samples;
use crate::range::Range;

type SharedAnswer = Arc<OnceCell<Answer>>;

pub(crate) struct Requests<'a> {
    provider: &'a Prometheus,
    namespace: &'a str,
    sent: Mutex<BTreeMap<(String, Range), SharedAnswer>>,
}

impl<'a> Requests<'a> {
    pub(crate) fn new(provider: &'a Prometheus, namespace: &'a str) -> Self {
        Self { provider, namespace, sent: Mutex::default() }
    }

    /// Without the answers so far.
    pub(crate) fn afresh(&self) -> Self {
        Self::new(self.provider, self.namespace)
    }

    /// Ends with the first request that fails, so an outage costs a large fleet one timeout.
    pub(crate) async fn samples(
        &self,
        queries: &[String],
        range: Range,
    ) -> Result<Samples, Answer> {
        let mut all = Samples::default();
        for samples in try_join_all(queries.iter().map(|query| self.one(query, range))).await? {
            all.add(samples);
        }
        Ok(all)
    }

    async fn one(&self, query: &str, range: Range) -> Result<Samples, Answer> {
        let key = (query.to_owned(), range);
        let answer =
            Arc::clone(self.sent.lock().expect("no holder panics").entry(key).or_default());
        let send = || self.provider.query_range(self.namespace, query, range);
        Samples::of(answer.get_or_init(send).await.clone())
    }
}
