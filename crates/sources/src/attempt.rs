//! The tries of a hook or query that runs once, and the result that they add up to.

use engine::analysis::{
    Answer, Check, CheckResult, CheckSource, Number, OnBreach, OnNoData, Query, Reason, Rule,
    Verdict,
};

use crate::hook::Reply;
use crate::look::Sources;
use crate::question::Question;
use crate::range::Range;

/// As with samples, so that one request that meets a cold Pod fails no release.
const BREACHES_TO_FAIL: u32 = 3;
/// How many intervals old a query's latest sample may be.
const RECENT: i32 = 2;

/// What one try has found.
#[derive(Clone, Debug, PartialEq)]
pub enum Attempt {
    /// It is good, and why.
    Good(String),
    /// It is a breach, and why.
    Breach(String),
    /// The query has no recent sample.
    NoData,
    /// There is no usable answer.
    Unanswered(Answer),
}

/// The tries of one run. Losing them only means more tries.
#[derive(Debug, Default)]
pub struct Tries {
    breaches: u32,
}

impl Tries {
    /// The result if every try were like this one.
    pub fn all_alike(check: &Check, attempt: &Attempt) -> CheckResult {
        Self { breaches: BREACHES_TO_FAIL }.add(check, attempt)
    }

    /// Where the check stands after another try.
    pub fn add(&mut self, check: &Check, attempt: &Attempt) -> CheckResult {
        self.breaches =
            if matches!(attempt, Attempt::Breach(_)) { self.breaches.saturating_add(1) } else { 0 };
        let (verdict, reason, what) = match attempt {
            Attempt::Good(why) => {
                (Verdict::Passed, Reason::Succeeded, format!("has passed: {why}"))
            }
            Attempt::Breach(why) if self.breaches < BREACHES_TO_FAIL => {
                (Verdict::Watching, Reason::Running, format!("tries again: {why}"))
            }
            Attempt::Breach(why) if check.on_breach == OnBreach::Hold => {
                (Verdict::Inconclusive, Reason::Breached, format!("waits for a good answer: {why}"))
            }
            Attempt::Breach(why) => (
                Verdict::Failed,
                Reason::Breached,
                format!("has failed three times in a row: {why}"),
            ),
            Attempt::NoData => {
                let skips = check.on_no_data == OnNoData::Skip;
                let verdict = if skips { Verdict::Skipped } else { Verdict::Inconclusive };
                (
                    verdict,
                    Reason::NoData,
                    "has no data: its query finds no recent sample".to_owned(),
                )
            }
            Attempt::Unanswered(answer) => {
                let unexpected =
                    || CheckResult::held(&check.name, Reason::Unreachable, "there is no answer");
                return CheckResult::unanswered(check, answer).unwrap_or_else(unexpected);
            }
        };
        CheckResult::without_numbers(
            &check.name,
            verdict,
            reason,
            format!("{} {what}.", check.name),
        )
    }
}

impl Sources {
    /// Calls the check's hook, or holds the latest sample of its query against its limit.
    pub async fn attempt(&self, question: Question<'_>, check: &Check) -> Attempt {
        match &check.source {
            CheckSource::Hook(hook) => match self.call(question, check, hook).await {
                Ok(Reply { is_breach: true, why }) => Attempt::Breach(why),
                Ok(Reply { why, .. }) => Attempt::Good(why),
                Err(failure) => Attempt::Unanswered(failure),
            },
            CheckSource::Query(query) => {
                let (end, step) = (question.at, question.spec.interval());
                let start = end.saturating_sub(step * RECENT).unwrap_or(end);
                latest(query, self.series(question, check, Range { start, end, step }).await)
            }
            CheckSource::Job(_) | CheckSource::Approval => Attempt::Unanswered(Answer::NotAsked),
        }
    }
}

fn latest(query: &Query, answer: Answer) -> Attempt {
    let Answer::Series { series, .. } = &answer else { return Attempt::Unanswered(answer) };
    if series.len() > 1 {
        let why = format!("it gives {} series, but must give one", series.len());
        return Attempt::Unanswered(Answer::BadQuery(why));
    }
    let points = series.iter().flat_map(|it| &it.points).filter(|(_, value)| !value.is_nan());
    let Some(&(_, value)) = points.max_by_key(|(at, _)| *at) else { return Attempt::NoData };
    let (is_breach, bound, limit) = match query.rule {
        Rule::Max(limit) => (value > limit.get(), "maximum", limit),
        Rule::Min(limit) => (value < limit.get(), "minimum", limit),
        Rule::Compare { .. } => return Attempt::Unanswered(Answer::NotAsked),
    };
    let written = Number::new(value).map_or(value.to_string(), |it| {
        let digits = it.digits_apart(limit);
        format!("{it:.digits$}")
    });
    let why = format!("it is {written}, and the {bound} is {limit}");
    if is_breach { Attempt::Breach(why) } else { Attempt::Good(why) }
}
