//! One step of a synthetic fleet, with a sample each minute. The release starts at minute 0.

use std::f64::consts::TAU;
use std::ops::Range;

use engine::analysis::{
    Answer, Check, CheckSource, Number, Parts, Pod, Query, Rule, Series, Spec, Step, Tolerance,
    Verdict, Worse, replay,
};
use fastrand::Rng;
use jiff::{SignedDuration, Timestamp};

use crate::random::{between, normal, pick};

/// What makes a fleet hard to judge, besides the noise and the restarts that all have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Trait {
    Plain,
    Spikes,
    UnlikeShards,
    SparseErrors,
    Throughput,
    ColdStarts,
    Incident,
    SickStablePod,
    Gaps,
    LongPause,
}

impl Trait {
    pub(crate) const ALL: [Self; 10] = [
        Self::Plain,
        Self::Spikes,
        Self::UnlikeShards,
        Self::SparseErrors,
        Self::Throughput,
        Self::ColdStarts,
        Self::Incident,
        Self::SickStablePod,
        Self::Gaps,
        Self::LongPause,
    ];

    pub(crate) fn words(self) -> &'static str {
        match self {
            Self::Plain => "noise alone",
            Self::Spikes => "spikes",
            Self::UnlikeShards => "unlike shards",
            Self::SparseErrors => "sparse errors",
            Self::Throughput => "throughput",
            Self::ColdStarts => "cold starts",
            Self::Incident => "a fleet-wide incident",
            Self::SickStablePod => "a sick stable Pod",
            Self::Gaps => "gaps",
            Self::LongPause => "an hour-long pause",
        }
    }
}

/// What the new version does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Harm {
    None,
    Half,
    Double,
    Bursts,
}

impl Harm {
    pub(crate) const ALL: [Self; 4] = [Self::None, Self::Half, Self::Double, Self::Bursts];

    /// A factor for most metrics, and what is added to an error ratio.
    fn at(self, minute: i64) -> (f64, f64) {
        match self {
            Self::Half => (1.5, 0.02),
            Self::Double => (2.0, 0.05),
            Self::Bursts if minute.rem_euclid(5) < 2 => (3.0, 0.1),
            Self::None | Self::Bursts => (1.0, 0.0),
        }
    }
}

pub(crate) struct Fleet {
    spec: Spec,
    step: Step,
    answer: [Answer; 1],
    pause: SignedDuration,
    end_at: Timestamp,
}

/// What the Pods of a fleet share.
struct Conditions {
    of: Trait,
    harm: Harm,
    /// Replacements keep their names, and so have a history.
    keeps_names: bool,
    /// A Pod's noise, as a share of its value, and how much of it stays from minute to minute.
    noise: f64,
    correlation: f64,
    /// The traffic swings by this share over two hours.
    swing: f64,
    phase: f64,
    /// The minutes and the factor of an incident or a sick Pod.
    trouble: (Range<i64>, f64),
    error_ratio: f64,
    requests_per_minute: u32,
    last_minute: i64,
}

impl Fleet {
    pub(crate) fn new(seed: u64, of: Trait, harm: Harm) -> Self {
        let rng = &mut Rng::with_seed(seed);
        let size = if rng.u8(..50) == 0 { 1000 } else { pick(rng, [2, 3, 5, 10, 20, 50, 100]) };
        let updated = (size * pick(rng, [0, 10, 25, 50]) / 100_usize).max(1);
        let reached = if updated == 1 { 1 } else { rng.i64(1..=5) };
        let pause = if of == Trait::LongPause { 60 } else { 0 };
        let begins = rng.i64(0..10);
        let conditions = Conditions {
            of,
            harm,
            keeps_names: of == Trait::UnlikeShards || rng.bool(),
            noise: between(rng, 0.03, 0.15),
            correlation: between(rng, 0.5, 0.9),
            swing: between(rng, 0.0, 0.3),
            phase: between(rng, 0.0, TAU),
            trouble: (begins..begins + rng.i64(5..=20), between(rng, 2.0, 4.0)),
            error_ratio: between(rng, 0.0, 0.002),
            requests_per_minute: rng.u32(100..=1000),
            last_minute: reached + pause + 30,
        };
        let (mut pods, mut series) = (Vec::new(), Vec::new());
        for index in 0..size {
            let spread = (reached - 1) * index as i64 / (updated as i64 - 1).max(1);
            let replaced = (index < updated).then_some(1 + spread);
            let (name, ready) = (format!("pod-{index}"), time(replaced.unwrap_or(-1000)));
            let points = conditions.points(rng, replaced, index == updated);
            series.push(Series { labels: [("pod".to_owned(), name.clone())].into(), points });
            pods.push(Pod {
                name,
                updated: replaced.is_some(),
                ready_since: Some(ready),
                first_ready: None,
            });
        }
        Self {
            spec: Spec { checks: vec![check(of)], ..Spec::default() },
            step: Step {
                started_at: time(0),
                reached_at: Some(time(reached)),
                pods,
                ..Step::default()
            },
            answer: [Answer::Series { series, parts: Parts::default(), warnings: Vec::new() }],
            pause: SignedDuration::from_mins(pause),
            end_at: time(conditions.last_minute),
        }
    }

    pub(crate) fn size(&self) -> usize {
        self.step.pods.len()
    }

    /// The step's verdict, and the minutes from its first ready Pod to it.
    pub(crate) fn judge(&self) -> (Verdict, i64) {
        let look = replay(&self.spec, &self.step, &self.answer, self.end_at, self.pause);
        let look = look.expect("a step has looks");
        (look.verdict(), look.at.duration_since(time(1)).as_mins())
    }
}

impl Conditions {
    /// One Pod's series. Its replacement is ready at the minute `replaced`.
    fn points(&self, rng: &mut Rng, replaced: Option<i64>, is_sick: bool) -> Vec<(Timestamp, f64)> {
        let load = if self.of == Trait::UnlikeShards { between(rng, -1.0, 1.0).exp() } else { 1.0 };
        // Nodes differ a little, and a replacement gets another.
        let nodes = [normal(rng), normal(rng)].map(|it| (0.03 * it).exp());
        let is_troubled =
            self.of == Trait::Incident || (self.of == Trait::SickStablePod && is_sick);
        let (mut wander, mut before, mut points) = (normal(rng), None, Vec::new());
        for minute in -31..=self.last_minute {
            let age = replaced.map(|ready| minute - ready).filter(|age| *age >= -1);
            let fresh = (1.0 - self.correlation.powi(2)).sqrt() * normal(rng);
            wander = self.correlation * wander + fresh;
            let mut value = load * nodes[usize::from(age.is_some())] * (self.noise * wander).exp();
            value *= 1.0 + self.swing * (self.phase + TAU * minute as f64 / 120.0).sin();
            if is_troubled && self.trouble.0.contains(&minute) {
                value *= self.trouble.1;
            }
            if self.of == Trait::Spikes && rng.f64() < 0.03 {
                value *= between(rng, 2.0, 6.0);
            }
            let value = self.metric(rng, value, age, minute);
            // A rate over two minutes.
            let sample = before.replace(value).map(|before| value.midpoint(before));
            let is_missing = age == Some(-1)
                || (replaced.is_some() && age.is_none() && !self.keeps_names)
                || (self.of == Trait::Gaps && rng.f64() < 0.2);
            points.extend(sample.filter(|_| !is_missing).map(|sample| (time(minute), sample)));
        }
        points
    }

    /// What a Pod under `strain` reports. `age` is that of an updated Pod, in minutes since it was ready.
    fn metric(&self, rng: &mut Rng, strain: f64, age: Option<i64>, minute: i64) -> f64 {
        let fades_in = if self.of == Trait::ColdStarts { 2.0 } else { 0.5 };
        let cold = age.map_or(1.0, |age| 1.0 + (-age.max(0) as f64 / fades_in).exp());
        let (factor, more_errors) = if age.is_some() { self.harm } else { Harm::None }.at(minute);
        match self.of {
            Trait::Throughput => strain / cold / factor,
            Trait::SparseErrors => {
                let ratio = self.error_ratio * strain * cold + more_errors;
                let errors = (0..self.requests_per_minute).filter(|_| rng.f64() < ratio).count();
                errors as f64 / f64::from(self.requests_per_minute)
            }
            _ => strain * cold * factor,
        }
    }
}

/// The defaults, except where the metric needs otherwise.
fn check(of: Trait) -> Check {
    let worse = if of == Trait::Throughput { Worse::Lower } else { Worse::Higher };
    let amount = Number::new(0.005).filter(|_| of == Trait::SparseErrors);
    let rule =
        Rule::Compare { worse, tolerance: amount.map(Tolerance::Amount).unwrap_or_default() };
    let query = "sum by (pod) (rate(metric{$pods}[2m]))".to_owned();
    let source = CheckSource::Query(Query { query, rule, ..Query::default() });
    Check::new("metric", source)
}

pub(crate) fn time(minute: i64) -> Timestamp {
    Timestamp::UNIX_EPOCH + SignedDuration::from_mins(30_000_000 + minute)
}
