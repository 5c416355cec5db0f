//! What a RolloutCheck asks for, with its defaults filled in.

use jiff::{SignedDuration, Timestamp};

use super::grid::{self, Grid, Tick, WINDOW};
use super::variables::{PODS, variables_in};
use super::{Number, promql};
use crate::names::names;

/// The checks of a step, and their timing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spec {
    /// In the order in which they are reported.
    pub checks: Vec<Check>,
    /// The length of a window; a multiple of ten.
    pub duration_seconds: u32,
    /// Ignored time after a Pod becomes ready.
    pub warm_up_seconds: u32,
    /// The metrics' label for a Pod's name.
    pub pod_label: String,
    /// The metrics' label for the namespace.
    pub namespace_label: String,
}

/// One question about a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// Unique in its spec.
    pub name: String,
    /// Where its samples come from.
    pub source: CheckSource,
    /// What too few samples mean.
    pub on_no_data: OnNoData,
    /// The steps that it applies to, by index or percent; empty for all.
    pub steps: Vec<u32>,
}

/// Where a check's samples come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckSource {
    /// Prometheus.
    Query(Query),
    /// One GET for each look.
    Url(String),
}

/// A metric, and what it is held against.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    /// PromQL with variables.
    pub query: String,
    /// A denominator.
    pub divided_by: Option<String>,
    /// What the updated Pods are held against.
    pub rule: Rule,
    /// Instead of the spec's label for a Pod's name.
    pub pod_label: Option<String>,
    /// Instead of the spec's label for the namespace.
    pub namespace_label: Option<String>,
    /// Whether the value grows with a Pod's requests; `None` to read that from the query.
    pub follows_load: Option<bool>,
}

/// What the updated Pods are held against.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The stable Pods.
    Compare {
        /// The direction of harm.
        worse: Worse,
        /// How much worse they may be, besides noise.
        tolerance: Tolerance,
    },
    /// A fixed upper limit.
    Max(Number),
    /// A fixed lower limit.
    Min(Number),
}

/// How much worse than the stable Pods the updated ones may be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tolerance {
    /// Of the stable Pods' value.
    Percent(Number),
    /// In the metric's unit.
    Amount(Number),
}

names! {
    /// The direction in which a metric shows harm.
    Worse { Higher, Lower, }
}

names! {
    /// What a check without enough samples does to its step.
    OnNoData { Hold, Skip, }
}

impl Default for Spec {
    fn default() -> Self {
        Self {
            checks: Vec::new(),
            duration_seconds: 600,
            warm_up_seconds: 60,
            pod_label: "pod".to_owned(),
            namespace_label: "namespace".to_owned(),
        }
    }
}

impl Default for Rule {
    fn default() -> Self {
        Self::Compare { worse: Worse::Higher, tolerance: Tolerance::default() }
    }
}

impl Default for Tolerance {
    fn default() -> Self {
        Self::Percent(20.into())
    }
}

impl Spec {
    /// The length of a window.
    pub fn duration(&self) -> SignedDuration {
        SignedDuration::from_secs(self.duration_seconds.into())
    }

    /// The time between two looks, and between two samples.
    pub fn interval(&self) -> SignedDuration {
        SignedDuration::from_secs((i64::from(self.duration_seconds) / WINDOW).max(1))
    }

    /// How long a Pod must be ready before a sample shows nothing of its start, or of the Pod before it.
    pub fn settling(&self, check: &Check) -> SignedDuration {
        let texts =
            check.query().into_iter().flat_map(|it| it.divided_by.iter().chain([&it.query]));
        let range = texts.map(|text| promql::longest_range(text)).max().unwrap_or_default();
        range.saturating_add(SignedDuration::from_secs(self.warm_up_seconds.into()))
    }

    /// The label that has a Pod's name in the series of `query`.
    pub fn pod_label_of<'a>(&'a self, query: &'a Query) -> &'a str {
        query.pod_label.as_ref().unwrap_or(&self.pod_label)
    }

    /// About how long a step is watched after its Pods are ready.
    pub fn time_per_step(&self) -> SignedDuration {
        let settling = self.checks.iter().map(|check| self.settling(check)).max();
        settling.unwrap_or_default().saturating_add(self.duration())
    }

    /// The latest time of a look that is not after `time`.
    pub fn look_at_or_before(&self, time: Timestamp) -> Timestamp {
        self.grid().time(self.grid().at_or_before(time))
    }

    /// The earliest time of a look that is not before `time`.
    pub fn look_at_or_after(&self, time: Timestamp) -> Timestamp {
        self.grid().time(self.grid().at_or_after(time))
    }

    /// The first and the last sample time of the history.
    pub fn history(&self, started_at: Timestamp) -> (Timestamp, Timestamp) {
        let grid = self.grid();
        let (first, last) = grid::history(grid.at_or_after(started_at)).into_inner();
        (grid.time(first), grid.time(last))
    }

    /// The first and the last sample time of the look `at`.
    pub fn window(&self, started_at: Timestamp, at: Timestamp) -> (Timestamp, Timestamp) {
        let grid = self.grid();
        let window = grid::window(grid.at_or_after(started_at), grid.at_or_before(at));
        (grid.time(*window.start()), grid.time(*window.end()))
    }

    /// The first look at which no check is still collecting samples.
    pub fn earliest_pass(&self, reached_at: Timestamp) -> Timestamp {
        let last = self.checks.iter().map(|check| self.collected(check, reached_at)).max();
        last.map_or(reached_at, |tick| self.grid().time(tick))
    }

    /// The first look whose whole window lies after the settling of a step's last Pod.
    pub(super) fn collected(&self, check: &Check, reached_at: Timestamp) -> Tick {
        self.grid().after_waiting(reached_at, self.settling(check)) + (WINDOW - 1)
    }

    pub(super) fn grid(&self) -> Grid {
        Grid { interval: self.interval() }
    }
}

impl Check {
    /// `None` for a URL.
    pub fn query(&self) -> Option<&Query> {
        match &self.source {
            CheckSource::Query(query) => Some(query),
            CheckSource::Url(_) => None,
        }
    }

    /// Whether it is one of that step's checks.
    pub fn applies_to(&self, step: u32) -> bool {
        self.steps.is_empty() || self.steps.contains(&step)
    }

    /// Whether it needs stable Pods.
    pub fn is_comparison(&self) -> bool {
        matches!(self.rule(), Rule::Compare { .. })
    }

    /// A URL's samples are 1 for a breach and 0 otherwise.
    pub(super) fn rule(&self) -> Rule {
        self.query().map_or(Rule::Max(Number::ZERO), |query| query.rule)
    }
}

impl Query {
    /// Whether it gives one series for each Pod, rather than one altogether.
    pub fn is_per_pod(&self) -> bool {
        variables_in(&self.query).any(|name| name == PODS)
    }

    /// For a ratio: the numerator over the series that lack a label by which it selects. They would read as zero.
    pub fn unlabelled(&self) -> Option<String> {
        promql::unlabelled(&self.query, self.divided_by.as_ref()?)
    }

    pub(super) fn is_ratio(&self) -> bool {
        self.divided_by.is_some() || promql::divides_series(&self.query)
    }

    /// What is sent, once its variables are replaced.
    pub fn text(&self) -> String {
        match &self.divided_by {
            Some(denominator) => promql::ratio(&self.query, denominator),
            None => self.query.clone(),
        }
    }
}

impl Rule {
    pub(super) fn worse(self) -> Worse {
        match self {
            Self::Compare { worse, .. } => worse,
            Self::Max(_) => Worse::Higher,
            Self::Min(_) => Worse::Lower,
        }
    }
}

impl Worse {
    /// The factor that makes harm positive.
    pub(super) fn sign(self) -> f64 {
        match self {
            Self::Higher => 1.0,
            Self::Lower => -1.0,
        }
    }
}
