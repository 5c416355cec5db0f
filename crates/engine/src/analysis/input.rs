//! What a look knows: the step's Pods, and what each check was answered.

use std::collections::BTreeMap;

use jiff::Timestamp;

/// The step that is judged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The release's start. Samples before it show the stable version.
    pub started_at: Timestamp,
    /// When the step's Pods were ready; `None` if they are not yet.
    pub reached_at: Option<Timestamp>,
    /// The Pods of the stable and the updated revision, and no others.
    pub pods: Vec<Pod>,
}

/// A Pod of the workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pod {
    /// Unique in its step.
    pub name: String,
    /// Whether it runs the revision that is rolled out.
    pub updated: bool,
    /// The later of becoming ready and the last start of a container; `None` while it is not ready.
    pub ready_since: Option<Timestamp>,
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
        /// What Prometheus warned of.
        warnings: Vec<String>,
    },
    /// The results of a URL.
    Url {
        /// The time of this look and of earlier ones, and whether each was a breach.
        calls: Vec<(Timestamp, bool)>,
    },
    /// Prometheus refused the query, in these words.
    BadQuery(String),
    /// Any other error.
    Unreachable(String),
    /// The operator lacks a setting; the text has the remedy.
    NotConfigured(String),
    /// Nobody asked, as with a URL offline.
    NotAsked,
}
