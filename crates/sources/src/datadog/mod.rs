//! The metric provider Datadog. Its rate limit is an account's, so all queries of a look share one request.

mod client;
mod query;
mod series;

use std::collections::BTreeSet;

use engine::analysis::{Answer, Check, Language, Parts, Pod, Query, Series};
use futures::future::BoxFuture;
use jiff::SignedDuration;

use self::client::Buckets;
pub use self::client::Datadog;
use crate::history::{QueryHistory, Samples};
use crate::provider::{Asked, MetricProvider};
use crate::question::Question;
use crate::range::Range;

/// Datadog widens the buckets of a longer range.
const LONGEST_RANGE: i64 = 300;

/// The numerator or the denominator of a check.
struct Part<'a> {
    text: String,
    lag: SignedDuration,
    /// Only for a comparison.
    history: Option<&'a mut QueryHistory>,
    lacks_history: bool,
}

impl MetricProvider for Datadog {
    fn speaks(&self, language: &Language) -> bool {
        matches!(language, Language::Datadog(_))
    }

    fn queries(&self, question: Question<'_>, _: &Check, query: &Query) -> Vec<String> {
        let texts = [&query.query].into_iter().chain(&query.divided_by);
        texts.map(|text| query::expand(question, query, text)).collect()
    }

    fn answers<'a>(
        &'a self,
        question: Question<'a>,
        window: Range,
        mut asked: Vec<Asked<'a>>,
    ) -> BoxFuture<'a, Vec<Answer>> {
        Box::pin(async move {
            let (start, end) = question.spec.history(question.step.started_at);
            let before = Range { start, end, ..window };
            let queries = Vec::from_iter(asked.iter().map(|it| it.query));
            let parts = asked.iter_mut().flat_map(|it| parts(question, before, it));
            match self.samples(parts.collect(), before, window).await {
                Ok(samples) => {
                    let mut samples = samples.into_iter();
                    queries.into_iter().map(|query| answer(question, query, &mut samples)).collect()
                }
                Err(failure) => vec![failure; queries.len()],
            }
        })
    }
}

impl Datadog {
    /// Those of each part. Only a history that lies far back, as after a restart, takes a second request.
    async fn samples(
        &self,
        parts: Vec<Part<'_>>,
        before: Range,
        window: Range,
    ) -> Result<Vec<Samples>, Answer> {
        let whole = Range { start: before.start, ..window };
        let (recent, earlier) = match parts.iter().any(|it| it.lacks_history) {
            false => (self.buckets(&parts, window).await?, None),
            true if whole.length() < LONGEST_RANGE => (self.buckets(&parts, whole).await?, None),
            true => {
                (self.buckets(&parts, window).await?, Some(self.buckets(&parts, before).await?))
            }
        };
        let of_part = |part: Part<'_>| {
            let mut samples = recent.samples(&part.text, part.lag, window)?;
            if let Some(history) = part.history {
                let (asked, found) = match part.lacks_history {
                    true => {
                        let buckets = earlier.as_ref().unwrap_or(&recent);
                        (vec![Pod::default()], buckets.samples(&part.text, part.lag, before)?)
                    }
                    false => Default::default(),
                };
                samples.add(history.with(asked, found));
            }
            Ok(samples)
        };
        parts.into_iter().map(of_part).collect()
    }

    /// Those that stand for the samples in `range`, whatever each part's lag.
    async fn buckets(&self, parts: &[Part<'_>], range: Range) -> Result<Buckets, Answer> {
        let lags = || parts.iter().map(|it| it.lag);
        let (least, most) = (lags().min().unwrap_or_default(), lags().max().unwrap_or_default());
        let start = range.start.saturating_sub(most + range.step).unwrap_or(range.start);
        let end = range.end.saturating_sub(least).unwrap_or(range.end);
        let texts = BTreeSet::from_iter(parts.iter().map(|it| it.text.clone()));
        self.ask(Vec::from_iter(texts), Range { start, end, ..range }).await
    }
}

fn parts<'a>(question: Question<'_>, before: Range, asked: &'a mut Asked<'_>) -> Vec<Part<'a>> {
    let Asked { check, query, history } = asked;
    let lag = match &query.language {
        Language::Datadog(datadog) => datadog.lag(before.step),
        Language::PromQl => SignedDuration::ZERO,
    };
    // The history also tells which version is the stable one.
    let is_kept = question.at >= question.step.started_at
        && (check.is_comparison() || query.version_tag().is_some());
    let texts = [&query.query].into_iter().chain(&query.divided_by);
    let part = |(text, history): (&String, &'a mut QueryHistory)| {
        let text = query::expand(question, query, text);
        // One query covers all Pods, so they count as one.
        let of = vec![text.clone(), lag.to_string()];
        let lacks_history = is_kept && !history.missing(of, before, &[Pod::default()]).is_empty();
        Part { text, lag, history: is_kept.then_some(history), lacks_history }
    };
    texts.zip([&mut history.value, &mut history.denominator]).map(part).collect()
}

/// The answer to one check, which takes its parts from `samples`.
fn answer(
    question: Question<'_>,
    query: &Query,
    samples: &mut impl Iterator<Item = Samples>,
) -> Answer {
    let mut next = || samples.next().unwrap_or_default().into_series(&mut BTreeSet::new());
    let numerator: Vec<Series> = next();
    let denominator = query.divided_by.as_ref().map(|_| next());
    let series = match &denominator {
        Some(denominator) => series::ratio(&numerator, denominator),
        None => numerator,
    };
    let (series, denominator) = match query.version_tag() {
        Some(tag) => match series::for_pods(question, query, tag, &series) {
            Ok(series) => (series, None),
            Err(why) => return Answer::BadQuery(why),
        },
        None => (series, denominator.filter(|_| query.is_per_pod())),
    };
    Answer::Series { series, parts: Parts { denominator, unlabelled: None }, warnings: Vec::new() }
}
