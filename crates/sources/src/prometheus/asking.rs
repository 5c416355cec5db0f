//! What one check asks Prometheus at one look.

use std::collections::BTreeSet;

use engine::analysis::{Answer, Check, Parts, Pod, Query, Series};
use futures::future::try_join;

use super::infinite::ByPod;
use super::promql;
use super::requests::Requests;
use crate::history::{CheckHistory, QueryHistory, Samples};
use crate::question::Question;
use crate::range::Range;

/// What one query may cost at one look, as long as its window alone needs no more.
const REQUESTS: usize = 10;
/// The most sample times of one request. For 200 Pods, that is about half of the largest answer.
const LONGEST_RANGE: i64 = 300;

pub(crate) struct Asking<'a> {
    pub(crate) requests: &'a Requests<'a>,
    pub(crate) question: Question<'a>,
    pub(crate) window: Range,
    pub(crate) check: &'a Check,
    pub(crate) query: &'a Query,
}

impl Asking<'_> {
    /// The error is the answer of the request that failed.
    pub(crate) async fn answer(&self, history: &mut CheckHistory) -> Result<Answer, Answer> {
        let Question { step, at, .. } = self.question;
        let (text, has_started) = (promql::text(self.query), at >= step.started_at);
        let samples = if has_started && self.check.is_comparison() {
            self.with_history(&text, &step.pods, &mut history.value).await?
        } else {
            self.requests.samples(&self.queries(&text, &step.pods), self.window).await?
        };
        let mut warnings = BTreeSet::new();
        let (mut series, mut parts) = (samples.into_series(&mut warnings), Parts::default());
        if let Some(denominator) = self.query.divided_by.as_ref().filter(|_| has_started) {
            // In the step's order, so that for a small fleet the query equals that of another check.
            let (mut sample, chosen) = (step.pods.clone(), step.sample());
            sample.retain(|pod| chosen.contains(pod));
            if self.query.is_per_pod() {
                parts = self.parts(denominator, &sample, history, &mut warnings).await?;
            }
            self.fill_gaps(&mut series, denominator, &sample, &mut warnings).await?;
        }
        Ok(Answer::Series { series, parts, warnings: Vec::from_iter(warnings) })
    }

    async fn parts(
        &self,
        denominator: &str,
        sample: &[Pod],
        history: &mut CheckHistory,
        warnings: &mut BTreeSet<String>,
    ) -> Result<Parts, Answer> {
        let denominator = async {
            self.with_history(denominator, sample, &mut history.denominator).await.map_err(of_part)
        };
        let unlabelled = async {
            let Some(text) = promql::unlabelled(self.query) else { return Ok(None) };
            match self.with_history(&text, sample, &mut history.unlabelled).await.map_err(of_part) {
                // Sluice wrote this query, so the check's author could not correct it.
                Err(Answer::BadQuery(_)) => Ok(None),
                other => other.map(Some),
            }
        };
        let (denominator, unlabelled) = try_join(denominator, unlabelled).await?;
        Ok(Parts {
            denominator: Some(denominator.into_series(warnings)),
            unlabelled: unlabelled.map(|it| it.into_series(warnings)),
        })
    }

    /// Makes the ratio infinite where it has a positive numerator and no denominator.
    async fn fill_gaps(
        &self,
        ratio: &mut Vec<Series>,
        denominator: &str,
        sample: &[Pod],
        warnings: &mut BTreeSet<String>,
    ) -> Result<(), Answer> {
        let Self { requests, question: Question { spec, .. }, window, check, query } = *self;
        let by_pod = ByPod { label: query.is_per_pod().then(|| spec.pod_label_of(query)) };
        if !by_pod.has_gap(ratio, sample, spec.settling(check), window) {
            return Ok(());
        }
        let numerator = requests.samples(&self.queries(&query.query, sample), window).await;
        let mut places = by_pod.positive(&numerator.map_err(of_part)?.into_series(warnings));
        by_pod.remove_covered(&mut places, ratio);
        if !places.is_empty() {
            // Samples that arrived after the ratio was answered must not read as a breach.
            let latest =
                requests.afresh().samples(&self.queries(denominator, sample), window).await;
            by_pod.remove_covered(&mut places, &latest.map_err(of_part)?.into_series(warnings));
            by_pod.make_infinite(ratio, places);
        }
        Ok(())
    }

    /// The window and the history of `pods`, and of those that stand in for stable ones.
    async fn with_history(
        &self,
        text: &str,
        pods: &[Pod],
        history: &mut QueryHistory,
    ) -> Result<Samples, Answer> {
        let Question { spec, step, .. } = self.question;
        let pods = [pods, &step.earlier_pods()].concat();
        let (start, end) = spec.history(step.started_at);
        let before = Range { start, end, ..self.window };
        let missing = history.missing(self.queries(text, &[Pod::default()]), before, &pods);
        let (earlier, window) = self.both(text, pods, &missing, before).await?;
        let mut all = history.with(missing, earlier);
        all.add(window);
        Ok(all)
    }

    /// The history of the `missing` Pods, and the window of all. If that would take too many requests, those
    /// that name a missing Pod ask for both at once, and so for the samples between them too.
    async fn both(
        &self,
        text: &str,
        mut pods: Vec<Pod>,
        missing: &[Pod],
        before: Range,
    ) -> Result<(Samples, Samples), Answer> {
        let Self { requests, window, .. } = *self;
        // A denominator need not have `$pods`, and is then one query even for no Pod.
        let of_missing = if missing.is_empty() { Vec::new() } else { self.queries(text, missing) };
        let of_all = self.queries(text, &pods);
        let whole = Range { start: before.start, ..window };
        if of_missing.len() + of_all.len() <= REQUESTS || whole.length() >= LONGEST_RANGE {
            let earlier = requests.samples(&of_missing, before);
            return try_join(earlier, requests.samples(&of_all, window)).await;
        }
        let names = BTreeSet::from_iter(missing.iter().map(|pod| &pod.name));
        pods.sort_by_key(|pod| !names.contains(&pod.name));
        let queries = self.queries(text, &pods);
        let (long, short) = queries.split_at(of_missing.len());
        let (long, mut recent) =
            try_join(requests.samples(long, whole), requests.samples(short, window)).await?;
        recent.add(long.within(window));
        Ok((long.within(before), recent))
    }

    fn queries(&self, text: &str, pods: &[Pod]) -> Vec<String> {
        let Question { variables, spec, .. } = self.question;
        promql::expand(variables, spec, self.query, text, pods)
    }
}

/// The series of a part must never be judged as those of the ratio.
fn of_part(failure: Answer) -> Answer {
    match failure {
        Answer::Series { .. } => Answer::BadQuery(
            "query or dividedBy gives two series with the same labels; sum them".to_owned(),
        ),
        other => other,
    }
}
