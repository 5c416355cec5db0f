//! One look: when it is taken, and the answers to all of its checks.

use std::collections::{BTreeMap, BTreeSet};

use engine::analysis::{Answer, Check, Pod, Query, Source, Spec, Step, Variables, needs_answer};
use futures::future::{join_all, try_join, try_join_all};
use jiff::Timestamp;

use crate::client::{Prometheus, Range};
use crate::history::{CheckHistory, History, Samples};
use crate::urls::{self, Urls};

/// What one check may cost at one look, as long as its window alone needs no more.
const REQUESTS: usize = 10;
/// The most sample times of one request. For 200 Pods, that is about half of the largest answer.
const LONGEST_RANGE: i64 = 300;

/// Where checks get their data. By default there is nowhere, and they are `NotConfigured`.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// For checks with a `query`.
    pub prometheus: Option<Prometheus>,
    /// For checks with a `url`.
    pub urls: Option<Urls>,
}

/// What a look is taken at.
#[derive(Clone, Copy)]
pub struct Question<'a> {
    /// The checks.
    pub spec: &'a Spec,
    /// The step and its Pods.
    pub step: &'a Step,
    /// The values for queries and URLs.
    pub variables: &'a Variables<'a>,
    /// The look's time, from [`latest_look`].
    pub at: Timestamp,
    /// By the name of a check with a `url`: the times of earlier looks, and whether each was a breach.
    pub calls: &'a BTreeMap<String, Vec<(Timestamp, bool)>>,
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
        let checks = &question.spec.checks;
        history.checks.resize_with(checks.len(), CheckHistory::default);
        let all = checks.iter().zip(&mut history.checks);
        let answers = join_all(all.map(|(check, history)| self.answer(question, check, history)));
        answers.await.into_iter().map(|(Ok(answer) | Err(answer))| answer).collect()
    }

    async fn answer(
        &self,
        question: Question<'_>,
        check: &Check,
        history: &mut CheckHistory,
    ) -> Result<Answer, Answer> {
        if !needs_answer(check, question.step) {
            return Ok(Answer::NotAsked);
        }
        match &check.source {
            Source::Url(url) => {
                let url = question.variables.url(url);
                let breach = urls::is_breach(self.urls.as_ref(), &url).await?;
                let earlier = question.calls.get(&check.name).into_iter().flatten();
                let earlier = earlier.filter(|(at, _)| *at < question.at).copied();
                Ok(Answer::Url { calls: earlier.chain([(question.at, breach)]).collect() })
            }
            Source::Query(query) => {
                let unset = "there is no Prometheus to ask; set --prometheus-url";
                let prometheus = self.prometheus.as_ref();
                let prometheus =
                    prometheus.ok_or_else(|| Answer::NotConfigured(unset.to_owned()))?;
                let history = check.is_comparison().then_some(history);
                Asking { prometheus, question, query }.all(history).await.map(Samples::into_answer)
            }
        }
    }
}

/// The requests of one check.
struct Asking<'a> {
    prometheus: &'a Prometheus,
    question: Question<'a>,
    query: &'a Query,
}

impl Asking<'_> {
    /// The look's window, and the history if one is given.
    async fn all(&self, history: Option<&mut CheckHistory>) -> Result<Samples, Answer> {
        let Question { spec, step, at, .. } = self.question;
        let range = |(start, end)| Range { start, end, step: spec.interval() };
        // A release's first look can precede its start. It has no window, but shows whether the query works.
        let window = if at < step.started_at { (at, at) } else { spec.window(step.started_at, at) };
        let window = range(window);
        let Some(history) = history.filter(|_| at >= step.started_at) else {
            return self.samples(&self.queries(&step.pods), window).await;
        };

        let before = range(spec.history(step.started_at));
        let anyone = Pod { name: "pod".to_owned(), updated: false, ready_since: None };
        let missing = history.missing(self.queries(&[anyone]), before, &step.pods);
        let (earlier, window) = self.both(&missing, before, window).await?;
        let mut all = history.with(missing, earlier);
        all.add(window);
        Ok(all)
    }

    /// The history of the `missing` Pods, and the window of all. If that would take too many requests, those
    /// that name a missing Pod ask for both at once, and so for the samples between them too.
    async fn both(
        &self,
        missing: &[Pod],
        before: Range,
        window: Range,
    ) -> Result<(Samples, Samples), Answer> {
        let pods = &self.question.step.pods;
        let (of_missing, of_all) = (self.queries(missing), self.queries(pods));
        let whole = Range { start: before.start, ..window };
        let length = whole.end.duration_since(whole.start).as_secs() / whole.step.as_secs();
        if of_missing.len() + of_all.len() <= REQUESTS || length >= LONGEST_RANGE {
            let earlier = self.samples(&of_missing, before);
            return try_join(earlier, self.samples(&of_all, window)).await;
        }
        let names = BTreeSet::from_iter(missing.iter().map(|pod| &pod.name));
        let mut pods = pods.clone();
        pods.sort_by_key(|pod| !names.contains(&pod.name));
        let queries = self.queries(&pods);
        let (long, short) = queries.split_at(of_missing.len());
        let (long, mut recent) =
            try_join(self.samples(long, whole), self.samples(short, window)).await?;
        recent.add(long.within(window));
        Ok((long.within(before), recent))
    }

    fn queries(&self, pods: &[Pod]) -> Vec<String> {
        self.question.variables.queries(self.question.spec, &self.query.text(), pods)
    }

    /// Ends with the first request that fails, so an outage costs a large fleet one timeout.
    async fn samples(&self, queries: &[String], range: Range) -> Result<Samples, Answer> {
        let namespace = self.question.variables.namespace;
        let requests = queries.iter().map(|query| async move {
            Samples::of(self.prometheus.query_range(namespace, query, range).await)
        });
        let mut all = Samples::default();
        for samples in try_join_all(requests).await? {
            all.add(samples);
        }
        Ok(all)
    }
}
