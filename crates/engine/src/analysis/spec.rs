//! What a RolloutCheck asks for, with its defaults filled in.

use jiff::{SignedDuration, Timestamp};

use super::grid::{self, Grid, Tick, WINDOW};
use super::{CheckSource, Number, Query};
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
    /// Its place in a release.
    pub when: When,
    /// What breaches mean, if it [runs once](Self::runs_once).
    pub on_breach: OnBreach,
}

names! {
    /// The places in a release at which checks run, in their order.
    #[derive(Default)]
    When {
        /// Before the first Pod.
        BeforeRelease,
        /// When a step's Pods are ready, before it gives them its share of the traffic.
        BeforeTraffic,
        /// Throughout a step.
        #[default]
        DuringStep,
        /// After the last step, while the way back is open.
        AfterRelease,
    }
}

names! {
    /// What three breaches in a row do to a check that runs once.
    #[derive(Default)]
    OnBreach { #[default] Fail, Hold, }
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
        let reach = check.query().map(|it| it.reach(self.interval())).unwrap_or_default();
        reach.saturating_add(SignedDuration::from_secs(self.warm_up_seconds.into()))
    }

    /// The label that has a Pod's name in the series of `query`.
    pub fn pod_label_of<'a>(&'a self, query: &'a Query) -> &'a str {
        query.pod_label.as_ref().unwrap_or(&self.pod_label)
    }

    /// About how long a step is watched after its Pods are ready.
    pub fn time_per_step(&self) -> SignedDuration {
        let watching = self.checks.iter().filter(|it| it.watches(When::DuringStep));
        watching.map(|check| self.watch_time(check)).max().unwrap_or_default()
    }

    /// About how long a check needs that does not [run once](Check::runs_once).
    pub fn watch_time(&self, check: &Check) -> SignedDuration {
        self.settling(check).saturating_add(self.duration())
    }

    /// Whether any check runs at this place.
    pub fn has(&self, when: When) -> bool {
        self.checks.iter().any(|it| it.when == when)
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
    /// One that runs throughout every step.
    pub fn new(name: &str, source: CheckSource) -> Self {
        Self {
            name: name.to_owned(),
            source,
            on_no_data: OnNoData::Hold,
            steps: Vec::new(),
            when: When::DuringStep,
            on_breach: OnBreach::Fail,
        }
    }

    /// Its query, if it is about a metric.
    pub fn query(&self) -> Option<&Query> {
        match &self.source {
            CheckSource::Query(query) => Some(query),
            _ => None,
        }
    }

    /// Whether it runs until it has one result, rather than giving a sample for each look.
    pub fn runs_once(&self) -> bool {
        match self.source {
            CheckSource::Query(_) => self.when < When::DuringStep,
            CheckSource::Hook(_) => self.when != When::DuringStep,
            CheckSource::Job(_) | CheckSource::Approval => true,
        }
    }

    /// Whether it collects samples while a release is at `when`. A step's checks can fail it before it has traffic.
    pub fn watches(&self, when: When) -> bool {
        !self.runs_once() && self.when == when.own_step()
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

impl When {
    /// As an adverbial.
    pub fn words(self) -> &'static str {
        match self {
            Self::BeforeRelease => "before the first Pod",
            Self::BeforeTraffic => "before a step's traffic",
            Self::DuringStep => "during a step",
            Self::AfterRelease => "after the last step",
        }
    }

    /// The same, but with both places within a step as one.
    pub fn own_step(self) -> Self {
        if self == Self::BeforeTraffic { Self::DuringStep } else { self }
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
