//! One look: when it is taken, and the answers to all of its checks.

use std::sync::Arc;

use engine::analysis::{Answer, Check, CheckSource, Spec, Variables, needs_answer};
use futures::future::join_all;
use jiff::Timestamp;

use crate::asking::Asking;
use crate::history::{CheckHistory, History};
use crate::provider::{MetricProvider, Range};
use crate::question::Question;
use crate::requests::Requests;
use crate::urls::{self, Urls};

/// Where checks get their data. By default there is nowhere, and they are `NotConfigured`.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// For checks with a `query`.
    pub metrics: Option<Arc<dyn MetricProvider>>,
    /// For checks with a `url`.
    pub urls: Option<Urls>,
    /// Which of the clusters in their data this is.
    pub cluster: Cluster,
}

/// What the flags say of the cluster.
#[derive(Clone, Debug, Default)]
pub struct Cluster {
    /// It takes precedence over a rollout's annotation.
    pub name: Option<String>,
    /// The metrics' label for that name.
    pub label: Option<String>,
}

impl Cluster {
    /// A rollout's `variables` in this cluster.
    pub fn apply<'a>(&'a self, variables: Variables<'a>) -> Variables<'a> {
        let cluster = self.name.as_deref().unwrap_or(variables.cluster);
        Variables { cluster, cluster_label: self.label.as_deref(), ..variables }
    }
}

/// The latest look that may be taken at `now`. Looks are half an interval late, so that their samples have arrived.
pub fn latest_look(spec: &Spec, now: Timestamp) -> Timestamp {
    spec.look_at_or_before(now.saturating_sub(spec.interval() / 2).unwrap_or(now))
}

/// When the look after the one at `at` may be taken.
pub fn next_look_due(spec: &Spec, at: Timestamp) -> Timestamp {
    at.saturating_add(spec.interval() * 3 / 2).unwrap_or(Timestamp::MAX)
}

impl Sources {
    /// The answers for `engine::analysis::judge`, one for each check.
    pub async fn answers(&self, question: Question<'_>, history: &mut History) -> Vec<Answer> {
        let (start, _) = question.spec.window(question.step.started_at, question.at);
        self.answers_since(start, question, history).await
    }

    /// The same for a window from `start`. A replay needs the samples of all looks.
    pub async fn answers_since(
        &self,
        start: Timestamp,
        question: Question<'_>,
        history: &mut History,
    ) -> Vec<Answer> {
        let Question { spec, at, .. } = question;
        let variables = &self.cluster.apply(*question.variables);
        let requests = self.metrics.as_deref().map(|it| Requests::new(it, variables.namespace));
        let look = Look {
            requests,
            urls: self.urls.as_ref(),
            question: Question { variables, ..question },
            // A release's first look can precede its start. It has no window, but shows whether the query works.
            window: Range { start: start.min(at), end: at, step: spec.interval() },
        };
        history.checks.resize_with(spec.checks.len(), CheckHistory::default);
        let all = spec.checks.iter().zip(&mut history.checks);
        let answers = join_all(all.map(|(check, history)| look.answer(check, history))).await;
        answers.into_iter().map(|(Ok(answer) | Err(answer))| answer).collect()
    }
}

/// What the checks of one look share.
struct Look<'a> {
    requests: Option<Requests<'a>>,
    urls: Option<&'a Urls>,
    question: Question<'a>,
    window: Range,
}

impl Look<'_> {
    async fn answer(&self, check: &Check, history: &mut CheckHistory) -> Result<Answer, Answer> {
        let Self { question, window, .. } = *self;
        if !needs_answer(check, question.step) {
            return Ok(Answer::NotAsked);
        }
        match &check.source {
            CheckSource::Url(url) => {
                self.require_cluster(url)?;
                let breach = urls::is_breach(self.urls, &question.variables.url(url)).await?;
                let earlier = question.calls.get(&check.name).into_iter().flatten();
                let earlier = earlier.filter(|(at, _)| *at < question.at).copied();
                Ok(Answer::Url { calls: earlier.chain([(question.at, breach)]).collect() })
            }
            CheckSource::Query(query) => {
                let unset = "there is no Prometheus to ask; set --prometheus-url";
                let requests = self.requests.as_ref();
                let requests = requests.ok_or_else(|| Answer::NotConfigured(unset.to_owned()))?;
                self.require_cluster(&requests.provider.text(query))?;
                Asking { requests, question, window, check, query }.answer(history).await
            }
        }
    }

    /// An empty name would select the series that lack the label, or none.
    fn require_cluster(&self, text: &str) -> Result<(), Answer> {
        if self.question.variables.lacks_cluster(text) {
            let unset = "the cluster has no name; set --cluster-name, or the rollout's annotation \
                         sluice.dev/cluster";
            return Err(Answer::NotConfigured(unset.to_owned()));
        }
        Ok(())
    }
}
