//! The status fields about traffic, and their conversion to and from the engine's types.

use std::collections::BTreeMap;

use engine::reason::Reason;
use engine::traffic::{self as inner, CanaryPods, Generations, Split};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{TrafficEntry, entries};
use crate::narrow;
use crate::rollout::rollout_status::is_zero;
use crate::rollout::schema;

/// What a release has changed about Services and routes.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct TrafficStatus {
    /// The first entry of trafficRoutings.
    #[serde(flatten)]
    pub first: TrafficEntry,
    /// The entries of trafficRoutings after the first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub more_entries: Vec<TrafficEntry>,
    /// The only revision that the stable Service selects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pinned_revision: Option<String>,
    /// The revision that the canary Service selects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub canary_revision: Option<String>,
    /// Whether the canary Service selects every revision instead.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub all_revisions: bool,
    /// Whether the routes name the canary Service.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub routed: bool,
    /// Percent of the requests that go to the canary Service.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub weight: Option<i64>,
    /// The step whose matches and requestHeaderModifier apply.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub rules_of_step: Option<i64>,
    /// Since when the objects have said all this. The grace period counts from here.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::schema::date_time")]
    pub applied_time: Option<Timestamp>,
    /// Since when they have said it without a Gateway's confirmation.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::schema::date_time")]
    pub unconfirmed_time: Option<Timestamp>,
    /// What scripts have changed, by object and Service. It restores an object that has lost its annotation.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub script_changes: BTreeMap<String, String>,
}

impl TrafficStatus {
    /// Each route's generation before the release changed it.
    pub fn route_generations(&self) -> Generations {
        self.entries().flat_map(TrafficEntry::generations).collect()
    }

    /// The first entry and the others.
    pub fn entries(&self) -> impl Iterator<Item = &TrafficEntry> {
        [&self.first].into_iter().chain(&self.more_entries)
    }
}

/// Where the requests for the Service go that fit no match, by the observed routes, selectors and ready Pods.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct TrafficShare {
    /// Percent that reach the revision that is being released.
    pub updated: i64,
    /// Percent that reach the stable revision.
    pub stable: i64,
    /// Percent that reach a revision that is superseded or being rolled back.
    #[serde(skip_serializing_if = "is_zero")]
    pub abandoned: i64,
    /// Percent that reach the Pods of other workloads.
    #[serde(skip_serializing_if = "is_zero")]
    pub other_workloads: i64,
    /// Percent that go to a Service without ready Pods.
    #[serde(skip_serializing_if = "is_zero")]
    pub failing: i64,
    /// The step whose matches are in the routes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub matches_of_step: Option<i64>,
    /// Set if it is not known that the proxy follows the routes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
}

/// Something about the Services or routes that may hurt, and holds nothing up.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(default)]
#[schemars(transform = crate::schema::status)]
pub struct TrafficWarning {
    /// A machine-readable reason.
    pub reason: String,
    /// The object, the cause and the remedy.
    pub message: String,
}

impl From<&TrafficStatus> for inner::TrafficStatus {
    fn from(status: &TrafficStatus) -> Self {
        let mut entries = Vec::new();
        status.entries().for_each(|it| entries::push(&mut entries, it.targets()));
        let all = status.all_revisions.then_some(CanaryPods::All);
        let split = Split {
            weight: status.weight.map(percent),
            rules_of: status.rules_of_step.map(narrow),
        };
        let is_routed = status.routed || split.weight.is_some() || split.rules_of.is_some();
        Self {
            entries,
            routing: inner::Routing {
                pin: status.pinned_revision.clone(),
                canary: all.or(status.canary_revision.clone().map(CanaryPods::Revision)),
                split: is_routed.then_some(split),
            },
            applied: status.applied_time,
            unconfirmed_since: status.unconfirmed_time,
            route_generations: status.route_generations(),
            script_changes: status.script_changes.clone(),
        }
    }
}

impl From<&inner::TrafficStatus> for TrafficStatus {
    fn from(status: &inner::TrafficStatus) -> Self {
        let inner::TrafficStatus {
            entries,
            routing,
            applied,
            unconfirmed_since,
            route_generations,
            script_changes,
        } = status;
        let mut entries = entries.iter().map(|it| TrafficEntry::of(it, route_generations));
        Self {
            first: entries.next().unwrap_or_default(),
            more_entries: entries.collect(),
            pinned_revision: routing.pin.clone(),
            canary_revision: match &routing.canary {
                Some(CanaryPods::Revision(revision)) => Some(revision.clone()),
                Some(CanaryPods::All) | None => None,
            },
            all_revisions: routing.canary == Some(CanaryPods::All),
            routed: routing.split.is_some(),
            weight: routing.split.and_then(|split| split.weight).map(i64::from),
            rules_of_step: routing.split.and_then(|split| split.rules_of).map(i64::from),
            applied_time: *applied,
            unconfirmed_time: *unconfirmed_since,
            script_changes: script_changes.clone(),
        }
    }
}

impl From<&TrafficShare> for inner::EffectiveShare {
    fn from(share: &TrafficShare) -> Self {
        Self {
            updated: percent(share.updated),
            stable: percent(share.stable),
            abandoned: percent(share.abandoned),
            other_workloads: percent(share.other_workloads),
            failing: percent(share.failing),
            matches_of: share.matches_of_step.map(narrow),
            unverified: share.unverified,
        }
    }
}

impl From<&inner::EffectiveShare> for TrafficShare {
    fn from(share: &inner::EffectiveShare) -> Self {
        Self {
            updated: share.updated.into(),
            stable: share.stable.into(),
            abandoned: share.abandoned.into(),
            other_workloads: share.other_workloads.into(),
            failing: share.failing.into(),
            matches_of_step: share.matches_of.map(i64::from),
            unverified: share.unverified,
        }
    }
}

impl From<&TrafficWarning> for inner::TrafficProblem {
    fn from(warning: &TrafficWarning) -> Self {
        Self {
            reason: Reason::of(&warning.reason).unwrap_or(Reason::None),
            message: warning.message.clone(),
        }
    }
}

impl From<&inner::TrafficProblem> for TrafficWarning {
    fn from(problem: &inner::TrafficProblem) -> Self {
        Self { reason: problem.reason.name().to_owned(), message: problem.message.clone() }
    }
}

fn percent(stored: i64) -> u8 {
    u8::try_from(stored.clamp(0, 100)).unwrap_or_default()
}
