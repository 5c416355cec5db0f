//! A step with one check and a look each minute. It starts and is reached at minute 0, and nothing has
//! to settle, so minute 9 is the first look with a full window.

use engine::analysis::{
    Answer, Baseline, Check, CheckResult, CheckSource, Look, Number, OnNoData, Parts, Pod, Query,
    Reason, Routing, Rule, Series, Spec, Step, Tolerance, Traffic, Verdict, Worse, judge,
};
use jiff::Timestamp;

/// A missing sample.
pub(crate) const GAP: f64 = f64::NAN;

pub(crate) const WORSE: (Verdict, Reason) = (Verdict::Failed, Reason::WorseThanStable);
pub(crate) const BEYOND: (Verdict, Reason) = (Verdict::Failed, Reason::BeyondLimit);
pub(crate) const BORDERLINE: (Verdict, Reason) = (Verdict::Inconclusive, Reason::Borderline);
pub(crate) const BAD_QUERY: (Verdict, Reason) = (Verdict::Inconclusive, Reason::BadQuery);
pub(crate) const NO_DATA: (Verdict, Reason) = (Verdict::Inconclusive, Reason::NoData);
pub(crate) const WATCHING: (Verdict, Reason) = (Verdict::Watching, Reason::Collecting);
pub(crate) const PASSED: (Verdict, Reason) = (Verdict::Passed, Reason::WithinLimit);

pub(crate) fn second(number: i64) -> Timestamp {
    Timestamp::from_second(1_800_000_000 + number).expect("a time")
}

pub(crate) fn minute(number: i64) -> Timestamp {
    second(60 * number)
}

pub(crate) fn number(value: f64) -> Number {
    Number::new(value).expect("a finite number")
}

pub(crate) fn query(text: &str, rule: Rule) -> Check {
    let source = CheckSource::Query(Query { query: text.to_owned(), rule, ..Query::default() });
    Check::new("cpu", source)
}

pub(crate) fn url(text: &str) -> Check {
    let source = CheckSource::Hook(engine::analysis::Hook::get(text));
    Check::new("smoke", source)
}

/// Errors divided by requests.
pub(crate) fn errors(rule: Rule) -> Check {
    let (query, all) = (r#"rate(a{$pods,code="500"})"#.to_owned(), "rate(a{$pods})".to_owned());
    let source =
        CheckSource::Query(Query { query, divided_by: Some(all), rule, ..Query::default() });
    Check::new("errors", source)
}

/// The series of the Pod with this index.
pub(crate) fn series(index: usize, value: impl Fn(i64) -> f64) -> Series {
    Series {
        labels: [("pod".to_owned(), format!("db-{index}"))].into(),
        points: (-40..=40).map(|at| (minute(at), value(at))).collect(),
    }
}

/// These values from minute 0 on, and no history.
pub(crate) fn from_start(values: &[f64]) -> impl Fn(i64) -> f64 {
    |at| usize::try_from(at).ok().and_then(|at| values.get(at).copied()).unwrap_or(GAP)
}

/// One value in the history, and another from minute 0 on.
pub(crate) fn shift(before: f64, after: f64) -> impl Fn(i64) -> f64 {
    move |at| if at < 0 { before } else { after }
}

/// No history, then one value.
pub(crate) fn flat(value: f64) -> impl Fn(i64) -> f64 {
    shift(GAP, value)
}

#[derive(Clone, Debug)]
pub(crate) struct Case {
    pub(crate) spec: Spec,
    pub(crate) step: Step,
    pub(crate) series: Vec<Series>,
    pub(crate) parts: Parts,
}

impl Case {
    pub(crate) fn of(check: Check) -> Self {
        Self {
            spec: Spec { checks: vec![check], warm_up_seconds: 0, ..Spec::default() },
            step: Step { started_at: minute(0), reached_at: Some(minute(0)), ..Step::default() },
            parts: Parts::default(),
            series: Vec::new(),
        }
    }

    pub(crate) fn rule(rule: Rule) -> Self {
        Self::of(query("cpu{$pods}", rule))
    }

    /// With the default tolerance of 20%.
    pub(crate) fn comparison() -> Self {
        Self::rule(Rule::Compare { worse: Worse::Higher, tolerance: Tolerance::default() })
    }

    pub(crate) fn tolerance(amount: f64) -> Self {
        let tolerance = Tolerance::Amount(number(amount));
        Self::rule(Rule::Compare { worse: Worse::Higher, tolerance })
    }

    pub(crate) fn max(limit: f64) -> Self {
        Self::rule(Rule::Max(number(limit)))
    }

    pub(crate) fn updated(self, value: impl Fn(i64) -> f64) -> Self {
        self.pod(true, minute(0), value)
    }

    pub(crate) fn stable(self, value: impl Fn(i64) -> f64) -> Self {
        self.pod(false, minute(-1000), value)
    }

    /// Changes the Pod that was added last.
    pub(crate) fn ready(mut self, since: Option<Timestamp>) -> Self {
        self.step.pods.last_mut().expect("a Pod").ready_since = since;
        self
    }

    /// The Pod that was added last was ready at minute 0, and is again since this one.
    pub(crate) fn restarted(mut self, at: Option<i64>) -> Self {
        self.step.pods.last_mut().expect("a Pod").first_ready = Some(minute(0));
        self.ready(at.map(minute))
    }

    /// Adds a Pod that ran before the release, and is gone.
    pub(crate) fn earlier(mut self, value: impl Fn(i64) -> f64) -> Self {
        self.series.push(series(99, value));
        self.step.baseline =
            Some(Baseline { pods: vec!["db-99".to_owned()], compared: Vec::new() });
        self
    }

    pub(crate) fn routed(mut self, routing: Routing) -> Self {
        self.step.traffic = Some(Traffic { routing, since: Some(minute(0)) });
        self
    }

    pub(crate) fn skipping(mut self) -> Self {
        self.spec.checks[0].on_no_data = OnNoData::Skip;
        self
    }

    /// All checks get the same answer.
    pub(crate) fn look(&self, at: i64) -> Look {
        judge(&self.spec, &self.step, &vec![self.answer(); self.spec.checks.len()], minute(at))
    }

    fn pod(mut self, updated: bool, ready: Timestamp, value: impl Fn(i64) -> f64) -> Self {
        let name = format!("db-{}", self.step.pods.len());
        self.series.push(series(self.step.pods.len(), value));
        self.step.pods.push(Pod { name, updated, ready_since: Some(ready), first_ready: None });
        self
    }

    pub(crate) fn answer(&self) -> Answer {
        Answer::Series {
            series: self.series.clone(),
            parts: self.parts.clone(),
            warnings: Vec::new(),
        }
    }

    pub(crate) fn answered(&self, answer: Answer, at: i64) -> CheckResult {
        let Look { mut checks, .. } = judge(&self.spec, &self.step, &[answer], minute(at));
        checks.remove(0)
    }

    pub(crate) fn at(&self, at: i64) -> CheckResult {
        self.answered(self.answer(), at)
    }

    pub(crate) fn verdict(&self, at: i64) -> (Verdict, Reason) {
        verdict(&self.at(at))
    }

    /// Updated, stable and limit, to six decimals; `-` for unknown.
    pub(crate) fn numbers(&self, at: i64) -> String {
        numbers(&self.at(at))
    }
}

pub(crate) fn verdict(result: &CheckResult) -> (Verdict, Reason) {
    (result.verdict, result.reason)
}

pub(crate) fn numbers(result: &CheckResult) -> String {
    let text = |it: Number| ((it.get() * 1e6).round() / 1e6).to_string();
    [result.updated, result.stable, result.limit]
        .map(|it| it.map_or("-".to_owned(), text))
        .join(" ")
}
