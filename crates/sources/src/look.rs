//! One look: when it is taken, and the answers to all of its checks.

use std::collections::BTreeMap;

use engine::analysis::{Answer, Check, CheckSource, Hook, Query, Spec, Variables, needs_answer};
use futures::future::{join, join_all};
use jiff::Timestamp;

use crate::history::{CheckHistory, History};
use crate::hook::{self, Hooks, Reply};
use crate::provider::{Asked, Provider};
use crate::question::Question;
use crate::range::Range;

/// Where checks get their data. By default there is nowhere, and they are `NotConfigured`.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// For checks with a query, by name.
    pub providers: BTreeMap<String, Provider>,
    /// For checks with a `url`.
    pub hooks: Option<Hooks>,
    /// Which cluster this is. It takes precedence over a rollout's annotation.
    pub cluster: Option<String>,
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
    /// With nothing but the default provider for PromQL.
    pub fn of_prometheus(provider: Provider) -> Self {
        Self { providers: [(Provider::PROMETHEUS.to_owned(), provider)].into(), ..Self::default() }
    }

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
        let Question { spec, step, at, .. } = question;
        // A release's first look can precede its start. It has no window, but shows whether the query works.
        let window = Range { start: start.min(at), end: at, step: spec.interval() };
        history.checks.resize_with(spec.checks.len(), CheckHistory::default);
        let mut answers = vec![Answer::NotAsked; spec.checks.len()];
        let mut by_provider: BTreeMap<&str, (Vec<usize>, Vec<Asked<'_>>)> = BTreeMap::new();
        let mut hooks = Vec::new();
        let all = spec.checks.iter().zip(&mut history.checks).enumerate();
        for (index, (check, history)) in all.filter(|(_, (check, _))| needs_answer(check, step)) {
            match &check.source {
                CheckSource::Query(query) => match self.provider(query, question.variables) {
                    Ok(_) => {
                        let (indexes, asked) =
                            by_provider.entry(Provider::name_for(query)).or_default();
                        indexes.push(index);
                        asked.push(Asked { check, query, history });
                    }
                    Err(refusal) => answers[index] = refusal,
                },
                CheckSource::Hook(hook) => {
                    hooks.push(async move { (index, self.sample(question, check, hook).await) });
                }
                CheckSource::Job(_) | CheckSource::Approval => {}
            }
        }
        let queries = by_provider.into_iter().map(|(name, (indexes, asked))| async move {
            let answers = self.ask(&self.providers[name], question, window, asked).await;
            indexes.into_iter().zip(answers)
        });
        let (queries, hooks) = join(join_all(queries), join_all(hooks)).await;
        for (index, answer) in queries.into_iter().flatten().chain(hooks) {
            answers[index] = answer;
        }
        answers
    }

    /// The samples of one check with a query, whatever the step makes of it.
    pub async fn series(&self, question: Question<'_>, check: &Check, window: Range) -> Answer {
        let Some(query) = check.query() else { return Answer::NotAsked };
        let provider = match self.provider(query, question.variables) {
            Ok(provider) => provider,
            Err(refusal) => return refusal,
        };
        let asked = Asked { check, query, history: &mut CheckHistory::default() };
        self.ask(provider, question, window, vec![asked]).await.pop().unwrap_or(Answer::NotAsked)
    }

    /// The queries or the URL of a check, as they are sent.
    pub fn requests(&self, question: Question<'_>, check: &Check) -> Vec<String> {
        match &check.source {
            CheckSource::Query(query) => {
                let Some(provider) = self.providers.get(Provider::name_for(query)) else {
                    return Vec::new();
                };
                let variables = &self.variables(question.variables, Some(provider));
                provider.client.queries(Question { variables, ..question }, check, query)
            }
            CheckSource::Hook(it) => vec![hook::url(&self.variables(question.variables, None), it)],
            CheckSource::Job(_) | CheckSource::Approval => Vec::new(),
        }
    }

    /// The provider for `query`, or the answer that says why there is none.
    pub fn provider(&self, query: &Query, variables: &Variables<'_>) -> Result<&Provider, Answer> {
        let name = Provider::name_for(query);
        let provider = self.providers.get(name).ok_or_else(|| {
            let known = Vec::from_iter(self.providers.keys().map(String::as_str)).join(", ");
            Answer::NotConfigured(match name {
                Provider::PROMETHEUS => {
                    "there is no Prometheus to ask; set --prometheus-url".to_owned()
                }
                _ if known.is_empty() => {
                    format!("there is no metric provider {name}; add it to --metric-providers")
                }
                _ => format!(
                    "there is no metric provider {name}, only {known}; add it to --metric-providers"
                ),
            })
        })?;
        if !provider.client.speaks(&query.language) {
            let why = format!(
                "the metric provider {name} takes queries of another language; Datadog's go into `datadog`, PromQL into `query`"
            );
            return Err(Answer::NotConfigured(why));
        }
        let variables = self.variables(variables, Some(provider));
        query
            .divided_by
            .iter()
            .chain([&query.query])
            .try_for_each(|it| require_cluster(&variables, it))?;
        Ok(provider)
    }

    /// One call of a hook.
    pub(crate) async fn call(
        &self,
        question: Question<'_>,
        check: &Check,
        hook: &Hook,
    ) -> Result<Reply, Answer> {
        let variables = &self.variables(question.variables, None);
        hook::texts(hook).try_for_each(|text| require_cluster(variables, text))?;
        hook::call(self.hooks.as_ref(), Question { variables, ..question }, check, hook).await
    }

    async fn sample(&self, question: Question<'_>, check: &Check, hook: &Hook) -> Answer {
        let reply = match self.call(question, check, hook).await {
            Ok(reply) => reply,
            Err(failure) => return failure,
        };
        let earlier = question.calls.get(&check.name).into_iter().flatten();
        let earlier = earlier.filter(|(at, _)| *at < question.at).copied();
        Answer::Url { calls: earlier.chain([(question.at, reply.is_breach)]).collect() }
    }

    async fn ask(
        &self,
        provider: &Provider,
        question: Question<'_>,
        window: Range,
        asked: Vec<Asked<'_>>,
    ) -> Vec<Answer> {
        let variables = &self.variables(question.variables, Some(provider));
        provider.client.answers(Question { variables, ..question }, window, asked).await
    }

    /// A rollout's variables in this cluster.
    fn variables<'a>(
        &'a self,
        own: &Variables<'a>,
        provider: Option<&'a Provider>,
    ) -> Variables<'a> {
        let cluster = self.cluster.as_deref().unwrap_or(own.cluster);
        Variables {
            cluster,
            cluster_label: provider.and_then(|it| it.cluster_label.as_deref()),
            ..*own
        }
    }
}

/// An empty name would select the series that lack the label, or none.
fn require_cluster(variables: &Variables<'_>, text: &str) -> Result<(), Answer> {
    if variables.lacks_cluster(text) {
        let unset = "the cluster has no name; set --cluster-name, or the rollout's annotation \
                     sluice.dev/cluster";
        return Err(Answer::NotConfigured(unset.to_owned()));
    }
    Ok(())
}
