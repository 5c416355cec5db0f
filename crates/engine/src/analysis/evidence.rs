//! From a check's samples to its verdict.

use std::ops::RangeInclusive;

use super::baseline::Before;
use super::compare::{Comparison, Margin};
use super::doubt::{self, Doubt, Ratio};
use super::grid::{self, Tick, WINDOW};
use super::infinite::Infinite;
use super::limit::Limit;
use super::load::{self, Expected};
use super::message::{self, Against, Coverage, Remark};
use super::samples::{Grade, Measured, PodSamples, Samples};
use super::scope::{self, Skip};
use super::statistics::is_most;
use super::{
    Answer, Check, CheckResult, Number, OnNoData, Query, Reason, Rule, Spec, Step, Verdict,
};

/// The samples that a Pod needs in a window to count as covered.
const SAMPLES_FOR_COVERAGE: usize = 5;
/// One of them must be among this many last times.
const RECENT: Tick = 3;

/// A check that was answered.
pub(super) struct Evidence<'a> {
    spec: &'a Spec,
    check: &'a Check,
    step: &'a Step,
    samples: Samples<'a>,
    ratio: Option<Ratio<'a>>,
    method: Method,
    /// The first look that may pass; `None` until the step is reached.
    collected: Option<Tick>,
    has_series: bool,
    warnings: &'a [String],
}

enum Method {
    Comparison(Comparison),
    Before(Before),
    Limit(Limit),
}

impl<'a> Evidence<'a> {
    /// `None` if there is nothing to compare with.
    pub(super) fn new(
        spec: &'a Spec,
        check: &'a Check,
        step: &'a Step,
        answer: &'a Answer,
        mut samples: Samples<'a>,
    ) -> Option<Self> {
        let method = match check.rule() {
            Rule::Compare { worse, tolerance } => {
                let is_ratio = check.query().is_some_and(Query::is_ratio);
                let by_version = check.query().is_some_and(|it| it.version_tag().is_some());
                let expected = Expected::of(check, step);
                let margin = Margin { worse, tolerance, is_ratio, by_version, expected };
                if scope::uses_history(check, step) {
                    Method::Before(Before::new(&samples, margin)?)
                } else {
                    Method::Comparison(Comparison::new(&mut samples, margin))
                }
            }
            rule @ (Rule::Max(limit) | Rule::Min(limit)) => {
                Method::Limit(Limit { value: limit.get(), worse: rule.worse() })
            }
        };
        let (ratio, has_series, warnings) = match answer {
            Answer::Series { series, parts, warnings } => {
                (Ratio::new(spec, check, step, parts), !series.is_empty(), warnings.as_slice())
            }
            _ => (None, true, &[][..]),
        };
        let collected = step.steady_since().map(|since| spec.collected(check, since));
        Some(Self { spec, check, step, samples, ratio, method, collected, has_series, warnings })
    }

    pub(super) fn eventful_times(&self) -> impl Iterator<Item = Tick> {
        let pods = self.samples.updated.iter();
        let times =
            pods.flat_map(|pod| pod.values.keys().chain(&pod.infinite).chain(&pod.settled_from));
        times.copied().chain(self.collected)
    }

    /// The result, and whether it makes the check one of [`Look::compared`](super::Look::compared).
    pub(super) fn result(&self, look: Tick) -> (CheckResult, bool) {
        let (check, window) = (self.check, grid::window(self.samples.start, look));
        let (measured, coverage) = (self.measure(&window), self.coverage(&window));
        let grade = measured.as_ref().map(|measured| measured.grade);
        if let Some(infinite) =
            Infinite::find(&self.samples, &window).filter(|_| grade != Some(Grade::Bad))
        {
            let (verdict, reason) = self.verdict(Some(infinite.grade), true, look);
            return (
                CheckResult::of(check, verdict, reason, message::infinite(check, infinite.count)),
                false,
            );
        }
        let is_covered = coverage.settled > 0 && is_most(coverage.covered, coverage.settled);
        let (verdict, reason) = self.verdict(grade, is_covered, look);
        let doubt = doubt::restarts(self.spec, check, self.step, look)
            .or_else(|| self.ratio.as_ref()?.doubt(&window));
        let is_exact =
            matches!(&self.method, Method::Comparison(it) if !it.margin.expected.is_vague);
        let is_whole = is_covered && look - self.samples.start >= WINDOW - 1;
        let is_compared = is_exact && is_whole && grade == Some(Grade::Good) && doubt.is_none();

        let silence = Skip::for_silence(check, self.step).filter(|_| reason == Reason::NoData);
        let explains =
            |it: &Doubt<'_>| reason == Reason::NoData && it.reason() == Reason::Restarted;
        let result = match (doubt.filter(|it| verdict.lets_step_end() || explains(it)), silence) {
            (Some(doubt), _) => CheckResult::of(
                check,
                Verdict::Inconclusive,
                doubt.reason(),
                message::doubt(check, &doubt),
            ),
            (None, Some(why)) => CheckResult::skipped(check, self.step, why),
            (None, None) => {
                let remark = Remark {
                    reason,
                    measured: measured.as_ref(),
                    against: self.against(),
                    coverage,
                    has_series: self.has_series,
                    has_level: self.has_level(&window),
                    collected: self.collected.map(|tick| self.spec.grid().time(tick)),
                    warnings: self.warnings,
                };
                CheckResult::of(check, verdict, reason, remark.message(check))
            }
        };
        (self.with_numbers(result, measured.as_ref(), look), is_compared)
    }

    fn measure(&self, window: &RangeInclusive<Tick>) -> Option<Measured<'a>> {
        let measured = match &self.method {
            Method::Comparison(it) => it.measure(&self.samples, window),
            Method::Before(it) => it.measure(&self.samples, window),
            Method::Limit(it) => it.measure(&self.samples, window),
        };
        // Values near the largest float can overflow, and then show nothing.
        measured.filter(|it| it.updated.is_finite() && it.limit.is_finite())
    }

    fn verdict(&self, grade: Option<Grade>, is_covered: bool, look: Tick) -> (Verdict, Reason) {
        match grade {
            Some(Grade::Bad) if self.check.is_comparison() => {
                (Verdict::Failed, Reason::WorseThanStable)
            }
            Some(Grade::Bad) => (Verdict::Failed, Reason::BeyondLimit),
            Some(Grade::AllBad) => (Verdict::Inconclusive, Reason::StableAlsoBad),
            _ if self.collected.is_none_or(|first| look < first) => {
                (Verdict::Watching, Reason::Collecting)
            }
            Some(Grade::Good) if is_covered => (Verdict::Passed, Reason::WithinLimit),
            Some(Grade::Borderline) if is_covered => match self.against() {
                Against::UnequalLoad(_) => (Verdict::Inconclusive, Reason::UnequalLoad),
                _ => (Verdict::Inconclusive, Reason::Borderline),
            },
            _ if self.check.on_no_data == OnNoData::Skip => (Verdict::Skipped, Reason::NoData),
            _ => (Verdict::Inconclusive, Reason::NoData),
        }
    }

    fn against(&self) -> Against {
        let unequal = load::ratio(self.step).filter(|ratio| !(0.9..=1.1).contains(ratio));
        match (&self.method, unequal) {
            (Method::Before(_), _) => Against::History,
            (Method::Comparison(_), Some(ratio)) => Against::UnequalLoad(ratio),
            (Method::Comparison(it), None) if it.is_evened => Against::LikeLoad,
            _ => Against::StablePods,
        }
    }

    fn with_numbers(
        &self,
        mut result: CheckResult,
        measured: Option<&Measured<'_>>,
        look: Tick,
    ) -> CheckResult {
        if self.check.query().is_none() {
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
            Method::Before(_) | Method::Limit(_) => pod.at(tick).is_some(),
        };
        let is_covered = |pod: &&PodSamples<'_>| {
            let times: Vec<Tick> = window.clone().filter(|tick| has_sample(pod, *tick)).collect();
            times.len() >= SAMPLES_FOR_COVERAGE
                && times.last().is_some_and(|last| *last > window.end() - RECENT)
        };
        let is_settled =
            |pod: &&PodSamples<'_>| pod.settled_from.is_some_and(|from| from <= *window.start());
        let settled = || self.samples.updated.iter().filter(is_settled);
        Coverage { settled: settled().count(), covered: settled().filter(is_covered).count() }
    }

    /// Whether there is something to hold the updated Pods against.
    fn has_level(&self, window: &RangeInclusive<Tick>) -> bool {
        !matches!(self.method, Method::Comparison(_))
            || self.samples.stable.iter().any(|pod| pod.within(window).next().is_some())
    }
}
