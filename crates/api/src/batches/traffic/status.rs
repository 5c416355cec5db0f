//! `status.traffic`, and its conversion to and from the engine's type.

use engine::traffic::{self as inner, CanaryPods, IngressClass, IngressTarget, Split};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::batches::schema;
use crate::narrow;

/// What a release has changed about Services and routes.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct TrafficStatus {
    /// The stable Service.
    pub service: String,
    /// The Ingress that leads to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ingress: Option<String>,
    /// The classType of that Ingress.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ingress_class: Option<String>,
    /// The HTTPRoute that leads to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub http_route: Option<String>,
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
    #[schemars(schema_with = "schema::date_time")]
    pub applied_time: Option<Timestamp>,
}

impl From<&TrafficStatus> for inner::TrafficStatus {
    fn from(status: &TrafficStatus) -> Self {
        let class = status.ingress_class.as_deref().and_then(IngressClass::of).unwrap_or_default();
        let all = status.all_revisions.then_some(CanaryPods::All);
        let split = Split {
            weight: status.weight.and_then(|weight| u8::try_from(weight.clamp(0, 100)).ok()),
            rules_of: status.rules_of_step.map(narrow),
        };
        let is_routed = status.routed || split.weight.is_some() || split.rules_of.is_some();
        Self {
            targets: inner::Targets {
                service: status.service.clone(),
                ingress: status.ingress.clone().map(|name| IngressTarget { name, class }),
                http_route: status.http_route.clone(),
            },
            routing: inner::Routing {
                pin: status.pinned_revision.clone(),
                canary: all.or(status.canary_revision.clone().map(CanaryPods::Revision)),
                split: is_routed.then_some(split),
            },
            applied: status.applied_time,
        }
    }
}

impl From<&inner::TrafficStatus> for TrafficStatus {
    fn from(status: &inner::TrafficStatus) -> Self {
        let inner::TrafficStatus { targets, routing, applied } = status;
        Self {
            service: targets.service.clone(),
            ingress: targets.ingress.as_ref().map(|it| it.name.clone()),
            ingress_class: targets.ingress.as_ref().map(|it| it.class.name().to_owned()),
            http_route: targets.http_route.clone(),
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
        }
    }
}
