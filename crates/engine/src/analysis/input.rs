//! What a look knows: the step's Pods, and what each check was answered.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::{CheckResult, When};

/// How many stable Pods a [`Baseline`] names.
pub const BASELINE_PODS: usize = 10;
/// How many Pods of each revision [`Step::sample`] has.
const SAMPLED_PODS: usize = 25;

/// The step that is judged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Step {
    /// Its index from 1, or its percent; `None` if that is unknown, so that every check applies.
    pub number: Option<u32>,
    /// The release's start. Samples before it show the stable version, except in `rejected`.
    pub started_at: Timestamp,
    /// When the step's Pods were ready; `None` if they are not yet.
    pub reached_at: Option<Timestamp>,
    /// The Pods of the stable and the updated revision, and no others.
    pub pods: Vec<Pod>,
    /// `None` if the rollout routes no requests.
    pub traffic: Option<Traffic>,
    /// When Pods of a rejected version ran.
    pub rejected: Vec<Period>,
    /// `None` if it was not recorded. Comparisons without stable Pods are then skipped.
    pub baseline: Option<Baseline>,
    /// Whether a person decides what follows the step.
    pub awaits_approval: bool,
    /// How far the release has come; `None` if no operator follows it, so that every check applies.
    pub when: Option<When>,
    /// Where the checks that [run once](super::Check::runs_once) stand, if they have begun.
    pub runs: Vec<CheckResult>,
}

/// A Pod of the workload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pod {
    /// Unique in its step.
    pub name: String,
    /// Whether it runs the revision that is rolled out.
    pub updated: bool,
    /// The later of becoming ready and the last start of a container; `None` while it is not ready.
    pub ready_since: Option<Timestamp>,
    /// When it is first known to have been ready, if it has restarted or been unready since.
    pub first_ready: Option<Timestamp>,
}

/// How requests are shared out, as observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Traffic {
    /// Which Pods get them.
    pub routing: Routing,
    /// Since when the step has its Pods and this routing; `None` if not yet.
    pub since: Option<Timestamp>,
}

/// Which Pods get the requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Routing {
    /// All alike: there is no canary route.
    Even,
    /// The updated Pods get this percentage, and the stable ones the rest.
    Weighted(u8),
    /// The updated Pods get those that match, which is an unknown share.
    Matched,
}

/// A span of time, with both ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    /// Its start.
    pub from: Timestamp,
    /// Its end.
    pub until: Timestamp,
}

/// What stands in for the stable Pods once none is left, or none gets requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Baseline {
    /// Stable Pods from the release's start, whose history can be asked for.
    pub pods: Vec<String>,
    /// The checks that need no stand-in, because they have passed or a person has gone on without them.
    pub compared: Vec<String>,
}

impl Step {
    /// The baseline's Pods that are gone, once their history is needed.
    pub fn earlier_pods(&self) -> Vec<Pod> {
        self.earlier_names().map(|name| Pod { name: name.to_owned(), ..Pod::default() }).collect()
    }

    /// The Pods for which the [`Parts`] of a ratio are asked, besides the earlier ones.
    pub fn sample(&self) -> Vec<Pod> {
        let side = |updated: bool| {
            let mut pods: Vec<&Pod> = self.pods.iter().filter(|it| it.updated == updated).collect();
            pods.sort_by_key(|pod| (pod.ready_since.is_none(), pod.ready_since, &pod.name));
            pods.into_iter().take(SAMPLED_PODS).cloned()
        };
        side(true).chain(side(false)).collect()
    }

    pub(super) fn earlier_names(&self) -> impl Iterator<Item = &str> {
        let names =
            self.baseline.iter().filter(|_| !self.has_stable_side()).flat_map(|it| &it.pods);
        names.filter(|name| self.pods.iter().all(|pod| pod.name != **name)).map(String::as_str)
    }

    pub(super) fn routing(&self) -> Option<Routing> {
        self.traffic.map(|traffic| traffic.routing)
    }

    /// Whether there are stable Pods that get requests.
    pub(super) fn has_stable_side(&self) -> bool {
        self.routing() != Some(Routing::Weighted(100)) && self.pods.iter().any(|pod| !pod.updated)
    }

    /// Whether the routing keeps all requests from the updated Pods.
    pub(super) fn is_preview(&self) -> bool {
        self.routing() == Some(Routing::Weighted(0))
    }

    /// Since when the step has its Pods and its routing.
    pub(super) fn steady_since(&self) -> Option<Timestamp> {
        let reached_at = self.reached_at?;
        self.traffic.map_or(Some(reached_at), |traffic| Some(traffic.since?.max(reached_at)))
    }
}

/// What a ratio for each Pod rests on, with the history. Each is `None` if it was not asked for.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Parts {
    /// The series of `dividedBy`.
    pub denominator: Option<Vec<Series>>,
    /// The numerator over the series that lack a label by which it selects.
    pub unlabelled: Option<Vec<Series>>,
}

/// One series of a range query.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Series {
    /// Its labels.
    pub labels: BTreeMap<String, String>,
    /// In any order, at any times, NaN included.
    pub points: Vec<(Timestamp, f64)>,
}

/// What a check was answered.
#[derive(Clone, Debug, PartialEq)]
pub enum Answer {
    /// The result of a query.
    Series {
        /// Those of all its requests. A Pod's history and window are one series.
        series: Vec<Series>,
        /// Only for a ratio.
        parts: Parts,
        /// What the provider warned of.
        warnings: Vec<String>,
    },
    /// The results of a URL.
    Url {
        /// The time of this look and of earlier ones, and whether each was a breach.
        calls: Vec<(Timestamp, bool)>,
    },
    /// The provider refused the query, in these words.
    BadQuery(String),
    /// Any other error.
    Unreachable(String),
    /// The operator lacks a setting; the text has the remedy.
    NotConfigured(String),
    /// Nobody asked, as with a URL offline.
    NotAsked,
}

impl Answer {
    /// Those of a query; none for any other answer.
    pub fn series(&self) -> &[Series] {
        match self {
            Self::Series { series, .. } => series,
            _ => &[],
        }
    }
}
