//! The parts of `status.check` that later looks need.

use engine::analysis::{self, Routing};
use engine::checks;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::schema;

/// What stands in for the stable Pods once none is left, or none gets requests.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct Baseline {
    /// Stable Pods from the release's start, whose history is used.
    pub pods: Vec<String>,
    /// The checks that need no stand-in any more.
    pub compared: Vec<String>,
}

/// A time in which Pods of a rejected version ran.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct RejectedTime {
    /// Absent if it is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub from: Option<Timestamp>,
    /// Absent while some still run.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub until: Option<Timestamp>,
}

/// An updated Pod that has been ready.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct ReadyPod {
    /// Its name.
    pub name: String,
    /// When it first was.
    #[schemars(schema_with = "schema::known_time")]
    pub at: Timestamp,
}

/// The routing of a step, as observed.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct Routed {
    /// Even, Weighted or Matched.
    pub routing: String,
    /// For Weighted: the updated Pods' share.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub percent: Option<i64>,
    /// Since when the step has had its Pods and this routing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub since: Option<Timestamp>,
    /// Since when requests have flowed otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub diverged_at: Option<Timestamp>,
}

impl From<&Baseline> for analysis::Baseline {
    fn from(it: &Baseline) -> Self {
        Self { pods: it.pods.clone(), compared: it.compared.clone() }
    }
}

impl From<&analysis::Baseline> for Baseline {
    fn from(it: &analysis::Baseline) -> Self {
        Self { pods: it.pods.clone(), compared: it.compared.clone() }
    }
}

impl From<&RejectedTime> for checks::RejectedTime {
    fn from(it: &RejectedTime) -> Self {
        Self { from: it.from, until: it.until }
    }
}

impl From<&checks::RejectedTime> for RejectedTime {
    fn from(it: &checks::RejectedTime) -> Self {
        Self { from: it.from, until: it.until }
    }
}

impl From<&ReadyPod> for checks::ReadyPod {
    fn from(it: &ReadyPod) -> Self {
        Self { name: it.name.clone(), at: it.at }
    }
}

impl From<&checks::ReadyPod> for ReadyPod {
    fn from(it: &checks::ReadyPod) -> Self {
        Self { name: it.name.clone(), at: it.at }
    }
}

impl From<&Routed> for checks::Routed {
    fn from(it: &Routed) -> Self {
        let percent = it.percent.and_then(|percent| u8::try_from(percent.min(100)).ok());
        let routing = match (it.routing.as_str(), percent) {
            ("Weighted", Some(percent)) => Routing::Weighted(percent),
            ("Matched", _) => Routing::Matched,
            _ => Routing::Even,
        };
        Self { routing, since: it.since, diverged_at: it.diverged_at }
    }
}

impl From<&checks::Routed> for Routed {
    fn from(it: &checks::Routed) -> Self {
        let (routing, percent) = match it.routing {
            Routing::Even => ("Even", None),
            Routing::Weighted(percent) => ("Weighted", Some(percent.into())),
            Routing::Matched => ("Matched", None),
        };
        Self { routing: routing.to_owned(), percent, since: it.since, diverged_at: it.diverged_at }
    }
}
