//! From a check's answer to its verdict.

use std::ops::RangeInclusive;

use jiff::Timestamp;

use super::compare::Comparison;
use super::grid::{self, Tick};
use super::limit::Limit;
use super::message::{self, Coverage, Remark};
use super::samples::{Grade, PodSamples, Samples};
use super::statistics::is_most;
use super::{
    Answer, Check, CheckResult, Look, Number, OnNoData, Reason, Rule, Source, Spec, Step, Verdict,
    Worse,
};

/// The samples that a Pod needs in a window to count as covered.
const SAMPLES_FOR_COVERAGE: usize = 5;
/// One of them must be among this many last times.
const RECENT: Tick = 3;

/// Takes the look `at`. `answers` has one for each check, in the spec's order.
pub fn judge(spec: &Spec, step: &Step, answers: &[Answer], at: Timestamp) -> Look {
    Judge::new(spec, step, answers).look(spec.grid().at_or_before(at))
}

/// Whether the check's verdict depends on its answer. A comparison without stable Pods needs none.
pub fn needs_answer(check: &Check, step: &Step) -> bool {
    !check.is_comparison() || step.pods.iter().any(|pod| !pod.updated)
}

/// The answers of a step, read once for any number of looks.
pub(super) struct Judge<'a> {
    spec: &'a Spec,
    /// A check is either to be measured, or has the same result at every look.
    checks: Vec<Result<Evidence<'a>, CheckResult>>,
}

struct Evidence<'a> {
    check: &'a Check,
    samples: Samples<'a>,
    method: Method,
    /// The first look that may pass; `None` until the step is reached.
    collected: Option<Tick>,
    has_series: bool,
    warnings: &'a [String],
}

enum Method {
    Comparison(Comparison),
    Limit(Limit),
}

impl<'a> Judge<'a> {
    pub(super) fn new(spec: &'a Spec, step: &'a Step, answers: &'a [Answer]) -> Self {
        let read = |(index, check)| Evidence::read(spec, check, step, answers.get(index));
        Self { spec, checks: spec.checks.iter().enumerate().map(read).collect() }
    }

    pub(super) fn look(&self, tick: Tick) -> Look {
        let result = |check: &Result<Evidence<'_>, CheckResult>| match check {
            Ok(evidence) => evidence.result(self.spec, tick),
            Err(result) => result.clone(),
        };
        Look { at: self.spec.grid().time(tick), checks: self.checks.iter().map(result).collect() }
    }

    /// The times at which an updated Pod has a sample, or a check has collected its window.
    pub(super) fn eventful_times(&self) -> impl Iterator<Item = Tick> {
        self.checks.iter().flatten().flat_map(|evidence| {
            let times = evidence.samples.updated.iter().flat_map(|pod| pod.values.keys().copied());
            times.chain(evidence.collected)
        })
    }
}

impl<'a> Evidence<'a> {
    fn read(
        spec: &Spec,
        check: &'a Check,
        step: &'a Step,
        answer: Option<&'a Answer>,
    ) -> Result<Self, CheckResult> {
        let settled = |verdict, reason, message| CheckResult {
            limit: fixed_limit(check),
            ..CheckResult::without_numbers(&check.name, verdict, reason, message)
        };
        let held = |reason, why: &str| {
            settled(Verdict::Inconclusive, reason, message::unanswered(check, reason, why))
        };
        if !needs_answer(check, step) {
            let message = message::no_stable_pods(check);
            return Err(settled(Verdict::Skipped, Reason::NoStablePods, message));
        }
        let (mut samples, has_series, warnings) = match answer {
            Some(Answer::Series { series, warnings }) => {
                let samples = Samples::of_series(spec, check, step, series)
                    .map_err(|why| held(Reason::BadQuery, &message::ambiguous(spec, &why)))?;
                (samples, !series.is_empty(), warnings.as_slice())
            }
            Some(Answer::Url { calls }) => {
                let points: Vec<_> = calls.iter().map(|(at, bad)| (*at, f64::from(*bad))).collect();
                (Samples::of_service(spec, check, step, &points), true, &[][..])
            }
            Some(Answer::BadQuery(why)) => return Err(held(Reason::BadQuery, why)),
            Some(Answer::Unreachable(why)) => return Err(held(Reason::Unreachable, why)),
            Some(Answer::NotConfigured(why)) => return Err(held(Reason::NotConfigured, why)),
            Some(Answer::NotAsked) if check.query().is_none() => {
                return Err(settled(Verdict::Skipped, Reason::NoData, message::not_called(check)));
            }
            Some(Answer::NotAsked) | None => {
                return Err(held(Reason::Unreachable, "there is no answer"));
            }
        };
        let method = match check.rule() {
            Rule::Compare { worse, tolerance } => {
                Method::Comparison(Comparison::new(&mut samples, worse, tolerance))
            }
            Rule::Max(max) => Method::Limit(Limit { value: max.get(), worse: Worse::Higher }),
            Rule::Min(min) => Method::Limit(Limit { value: min.get(), worse: Worse::Lower }),
        };
        let collected = step.reached_at.map(|reached_at| spec.collected(check, reached_at));
        Ok(Self { check, samples, method, collected, has_series, warnings })
    }

    fn result(&self, spec: &Spec, look: Tick) -> CheckResult {
        let window = grid::window(self.samples.start, look);
        let (measured, is_evened) = match &self.method {
            Method::Comparison(it) => (it.measure(&self.samples, &window), it.is_evened),
            Method::Limit(limit) => (limit.measure(&self.samples, &window), false),
        };
        // Values near the largest float can overflow, and then show nothing.
        let measured = measured.filter(|it| it.updated.is_finite() && it.limit.is_finite());
        let grade = measured.as_ref().map(|measured| measured.grade);
        let coverage = self.coverage(&window);
        let is_covered = coverage.settled > 0 && is_most(coverage.covered, coverage.settled);
        let no_data = match self.check.on_no_data {
            OnNoData::Hold => Verdict::Inconclusive,
            OnNoData::Skip => Verdict::Skipped,
        };
        let (verdict, reason) = match grade {
            Some(Grade::Bad) if self.check.is_comparison() => {
                (Verdict::Failed, Reason::WorseThanStable)
            }
            Some(Grade::Bad) => (Verdict::Failed, Reason::BeyondLimit),
            Some(Grade::AllBad) => (Verdict::Inconclusive, Reason::StableAlsoBad),
            _ if self.collected.is_none_or(|first| look < first) => {
                (Verdict::Watching, Reason::Collecting)
            }
            Some(Grade::Good) if is_covered => (Verdict::Passed, Reason::WithinLimit),
            Some(Grade::Borderline) if is_covered => (Verdict::Inconclusive, Reason::Borderline),
            _ => (no_data, Reason::NoData),
        };

        let remark = Remark {
            reason,
            measured: measured.as_ref(),
            is_evened,
            coverage,
            has_series: self.has_series,
            has_level: self.has_level(&window),
            collected: self.collected.map(|tick| spec.grid().time(tick)),
            warnings: self.warnings,
        };
        let message = remark.message(self.check);
        let mut result = CheckResult::without_numbers(&self.check.name, verdict, reason, message);
        result.limit = fixed_limit(self.check);
        if let Source::Url(_) = self.check.source {
            // Only this look's own call, so that the calls can be read back from the results.
            result.updated = self.samples.all().find_map(|it| it.at(look)).and_then(Number::new);
            result.limit = result.updated.map(|_| Number::ZERO);
        } else if let Some(measured) = measured {
            result.updated = Number::reported(measured.updated);
            result.stable = measured.stable.and_then(Number::reported);
            result.limit = result.limit.or(Number::reported(measured.limit));
        }
        result
    }

    fn coverage(&self, window: &RangeInclusive<Tick>) -> Coverage {
        let has_sample = |pod: &PodSamples<'_>, tick: Tick| match &self.method {
            Method::Comparison(comparison) => comparison.excess(pod, tick).is_some(),
            Method::Limit(_) => pod.at(tick).is_some(),
        };
        let is_covered = |pod: &&PodSamples<'_>| {
            let times: Vec<Tick> = window.clone().filter(|tick| has_sample(pod, *tick)).collect();
            times.len() >= SAMPLES_FOR_COVERAGE
                && times.last().is_some_and(|last| *last > window.end() - RECENT)
        };
        let is_settled =
            |pod: &&PodSamples<'_>| pod.usable_from.is_some_and(|from| from <= *window.start());
        let settled = || self.samples.updated.iter().filter(is_settled);
        Coverage { settled: settled().count(), covered: settled().filter(is_covered).count() }
    }

    /// Whether there is something to hold the updated Pods against.
    fn has_level(&self, window: &RangeInclusive<Tick>) -> bool {
        !self.check.is_comparison()
            || self.samples.stable.iter().any(|pod| pod.within(window).next().is_some())
    }
}

/// A query's `max` or `min`, which is known without any sample.
fn fixed_limit(check: &Check) -> Option<Number> {
    match check.query()?.rule {
        Rule::Max(limit) | Rule::Min(limit) => Some(limit),
        Rule::Compare { .. } => None,
    }
}
