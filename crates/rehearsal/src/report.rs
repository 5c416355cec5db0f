//! The result of a rehearsal. It is what `-o json` prints, so its field names are an interface.

use std::collections::BTreeMap;
use std::fmt;

use jiff::{SignedDuration, Timestamp};
use serde::{Serialize, Serializer};
use verbs::diagnosis::NextStep;

#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
    /// `deployment/web`.
    pub workload: String,
    pub release: Release,
    /// Gives this run again.
    pub seed: u64,
    pub outcome: Outcome,
    /// Until it has finished or is rolled back; if it never finishes, until its Pods last change.
    pub seconds: Time,
    /// The Pods at the end.
    pub end: Counts,
    pub fewest_ready: Lowest,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_available: Option<Limit>,
    pub budgets: Vec<Budget>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<Group>,
    /// The objects and the provider of each entry of `trafficRoutings`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub routing: Vec<String>,
    /// The Pods that it ends without, because their Nodes are down.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stranded: Option<String>,
    /// Why it does not finish.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// The ways out, the recommended one first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<NextStep>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub runs: Option<Runs>,
    /// The caller's findings in the files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    pub assumed: Vec<String>,
    pub not_simulated: &'static [&'static str],
    /// How many objects of each kind in the files play no part.
    pub ignored: BTreeMap<String, usize>,
    pub timeline: Vec<Event>,
    pub waits: Vec<Wait>,
    /// Enough for a chart; the lowest point is among them.
    pub samples: Vec<Sample>,
    pub pods: Vec<PodLife>,
}

impl Report {
    /// Whether it falls below `min_available`.
    pub fn has_too_few(&self) -> bool {
        self.min_available.as_ref().is_some_and(|it| !it.kept)
    }

    /// The time that a chart has to cover.
    pub fn span(&self) -> Time {
        self.timeline.iter().map(|it| it.at).fold(self.seconds, Time::max)
    }
}

/// The rollouts that were played together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Group {
    pub name: String,
    /// In the order of their names.
    pub members: Vec<String>,
}

/// What is released.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Release {
    /// The Pod template of the files.
    Files,
    /// The running template with another image.
    MadeUp,
    /// What the live rollout is releasing.
    Running,
}

/// From the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Outcome {
    Finishes,
    RolledBack,
    NeverFinishes,
}

/// The Pods at one time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Counts {
    /// How many the workload asks for.
    pub replicas: u32,
    pub old_ready: u32,
    pub new_ready: u32,
    pub unready: u32,
    pub stopping: u32,
}

impl Counts {
    pub fn ready(self) -> u32 {
        self.old_ready + self.new_ready
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Sample {
    pub at: Time,
    #[serde(flatten)]
    pub counts: Counts,
}

/// The first time that the fewest Pods are ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Lowest {
    pub pods: u32,
    /// The replicas at that time.
    pub of: u32,
    pub at: Time,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Limit {
    /// As it was given.
    pub limit: String,
    pub pods: u32,
    pub kept: bool,
}

/// A PodDisruptionBudget that selects the Pods.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Budget {
    pub name: String,
    pub limit: String,
    /// How many of this workload's Pods must be ready, before any scaling.
    pub needs: u32,
}

/// A row of the timeline, with the Pods right after it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Event {
    pub at: Time,
    pub kind: EventKind,
    pub what: String,
    #[serde(flatten)]
    pub counts: Counts,
    /// The new version's effective share in percent, during a release with traffic routing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum EventKind {
    Step,
    Domain,
    Traffic,
    Pods,
    Wait,
    Block,
    Incident,
    Rollback,
    End,
}

/// A time in which something holds the rollout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Wait {
    pub from: Time,
    /// `None` if it never ends.
    pub until: Option<Time>,
    pub kind: WaitKind,
    /// `Approval`, `Pause`, or a reason code.
    pub reason: String,
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum WaitKind {
    Approval,
    Pause,
    /// It is the turn of another member of its group.
    Turn,
    /// A limit has no room until Pods are ready.
    Pace,
    Block,
}

/// When one Pod first reached each state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct PodLife {
    pub name: String,
    /// Whether it runs the version that is released.
    pub new: bool,
    /// `None` if it was there before the change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub created: Option<Time>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready: Option<Time>,
    /// When it lost its readiness, if it did not get it back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub down: Option<Time>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopping: Option<Time>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gone: Option<Time>,
}

/// The results of several seeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Runs {
    pub count: usize,
    pub finished: usize,
    /// Those that finished, but fell below `min_available`.
    pub too_few: usize,
    pub rolled_back: usize,
    pub never_finished: usize,
    /// Of those that finished.
    pub seconds: Option<Percentiles<Time>>,
    pub fewest_ready: Option<Percentiles<u32>>,
}

/// Half of the runs are at least as good as `p50`, and nine in ten as `p90`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Percentiles<T> {
    pub best: T,
    pub p50: T,
    pub p90: T,
    pub worst: T,
}

/// A time since the change, or a duration. JSON has it in seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Time(u32);

impl Time {
    pub const ZERO: Self = Self(0);

    pub const fn from_millis(millis: u32) -> Self {
        Self(millis)
    }

    pub(crate) fn of(span: SignedDuration) -> Self {
        Self(span.as_millis().max(0).try_into().unwrap_or(u32::MAX))
    }

    pub(crate) fn between(start: Timestamp, now: Timestamp) -> Self {
        Self::of(now.duration_since(start))
    }

    pub(crate) fn after(self, start: Timestamp) -> Timestamp {
        start + SignedDuration::from_millis(self.0.into())
    }

    pub fn millis(self) -> u32 {
        self.0
    }

    pub fn seconds(self) -> f64 {
        f64::from(self.0) / 1000.0
    }
}

impl std::ops::Sub for Time {
    type Output = Self;

    /// Never below zero.
    fn sub(self, earlier: Self) -> Self {
        Self(self.0.saturating_sub(earlier.0))
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_f64(self.seconds())
    }
}

/// To the second, however long, so that the rows of a timeline can be told apart: `1h2m3s`.
impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.0.saturating_add(500) / 1000;
        let parts = [(seconds / 3600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")];
        let mut parts =
            parts.iter().filter(|(count, unit)| *count > 0 || (seconds, *unit) == (0, "s"));
        parts.try_for_each(|(count, unit)| write!(f, "{count}{unit}"))
    }
}
