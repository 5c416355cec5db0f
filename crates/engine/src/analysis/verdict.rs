//! From the answers of a step to its looks.

use jiff::Timestamp;

use super::evidence::Evidence;
use super::grid::Tick;
use super::samples::Samples;
use super::scope::{self, Skip};
use super::{Answer, Check, CheckResult, Look, Reason, Spec, Step, Verdict, message, timing};

/// Takes the look `at`. `answers` has one for each check, in the spec's order.
pub fn judge(spec: &Spec, step: &Step, answers: &[Answer], at: Timestamp) -> Look {
    Judge::new(spec, step, answers).look(spec.grid().at_or_before(at))
}

/// The answers of a step, read once for any number of looks.
pub(super) struct Judge<'a> {
    spec: &'a Spec,
    step: &'a Step,
    /// A check is either to be measured, or has no samples.
    checks: Vec<Result<Evidence<'a>, CheckResult>>,
}

impl<'a> Judge<'a> {
    pub(super) fn new(spec: &'a Spec, step: &'a Step, answers: &'a [Answer]) -> Self {
        let read = |(index, check)| read(spec, check, step, answers.get(index));
        Self { spec, step, checks: spec.checks.iter().enumerate().map(read).collect() }
    }

    pub(super) fn look(&self, tick: Tick) -> Look {
        let mut look = Look { at: self.spec.grid().time(tick), ..Look::default() };
        for (check, evidence) in self.spec.checks.iter().zip(&self.checks) {
            let (result, is_compared) = match evidence {
                Ok(evidence) => evidence.result(tick),
                Err(result) => {
                    (self.silent_url(check, result, tick).unwrap_or_else(|| result.clone()), false)
                }
            };
            let is_skipped =
                result.verdict == Verdict::Skipped && result.reason != Reason::OtherStep;
            look.lacks_comparison |=
                is_skipped && check.is_comparison() && !scope::was_compared(check, self.step);
            look.compared.extend(is_compared.then(|| check.name.clone()));
            look.checks.push(result);
        }
        look
    }

    /// The result of a URL that cannot answer yet, or no longer.
    fn silent_url(&self, check: &Check, result: &CheckResult, tick: Tick) -> Option<CheckResult> {
        if check.query().is_some() || check.runs_once() || result.reason != Reason::Unreachable {
            return None;
        }
        let service = Samples::of_service(self.spec, check, self.step, &[]);
        if service.all().all(|it| it.usable_from.is_none_or(|from| tick < from)) {
            let message =
                format!("{} That counts once the step's Pods have warmed up.", result.message);
            return Some(CheckResult::of(check, Verdict::Watching, Reason::Collecting, message));
        }
        if let Some(why) = Skip::for_silence(check, self.step) {
            return Some(CheckResult::skipped(check, self.step, why));
        }
        // The host may be a proxy or a test runner that calls the canary Service.
        let is_unrouted = self.step.routing() == Some(super::Routing::Even);
        (is_unrouted && check.steps.is_empty()).then(|| {
            let message = format!(
                "{} This step has no canary route; if the URL needs one, list the routed steps in the \
                 check's `steps`.",
                result.message
            );
            CheckResult { message, ..result.clone() }
        })
    }

    /// The times at which an updated Pod has a sample, or a check has collected its window.
    pub(super) fn eventful_times(&self) -> impl Iterator<Item = Tick> {
        self.checks.iter().flatten().flat_map(Evidence::eventful_times)
    }
}

fn read<'a>(
    spec: &'a Spec,
    check: &'a Check,
    step: &'a Step,
    answer: Option<&'a Answer>,
) -> Result<Evidence<'a>, CheckResult> {
    if let Some(result) = timing::result(check, step) {
        return Err(result);
    }
    if let Some(why) = Skip::of(check, step) {
        return Err(CheckResult::skipped(check, step, why));
    }
    if answer == Some(&Answer::NotAsked) && check.query().is_none() {
        return Err(CheckResult::skipped(check, step, Skip::NotCalled));
    }
    let answer = answer.unwrap_or(&Answer::NotAsked);
    if let Some(held) = CheckResult::unanswered(check, answer) {
        return Err(held);
    }
    let samples = match answer {
        Answer::Url { calls } => {
            let points: Vec<_> = calls.iter().map(|(at, bad)| (*at, f64::from(*bad))).collect();
            Samples::of_service(spec, check, step, &points)
        }
        _ => Samples::of_series(spec, check, step, answer.series()).map_err(|why| {
            let why = message::ambiguous(spec, check, &why);
            let message = message::unanswered(&check.name, Reason::BadQuery, &why);
            CheckResult::of(check, Verdict::Inconclusive, Reason::BadQuery, message)
        })?,
    };
    Evidence::new(spec, check, step, answer, samples)
        .ok_or_else(|| without_baseline(spec, check, step))
}

/// A comparison that has neither stable Pods nor a history. A release in which nothing was compared needs a person.
fn without_baseline(spec: &Spec, check: &Check, step: &Step) -> CheckResult {
    let mut comparisons = spec.checks.iter().filter(|it| it.is_comparison());
    let may_skip = step.awaits_approval
        || check.on_no_data == super::OnNoData::Skip
        || comparisons.any(|it| scope::was_compared(it, step));
    let (verdict, reason) = match step.steady_since() {
        _ if may_skip => return CheckResult::skipped(check, step, Skip::without_stable_side(step)),
        Some(_) => (Verdict::Inconclusive, Reason::NoBaseline),
        // Holding the Pods now would leave the workload short.
        None => (Verdict::Watching, Reason::Collecting),
    };
    CheckResult::of(check, verdict, reason, message::no_baseline(check))
}
