//! How a Rollout names a TrafficRouting, and `status.sharedRouting`.

use engine::front::rollout::Membership;
use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::finding::{Finding, quoted};
use crate::label::is_dns_name;
use crate::rollout::names::TRAFFIC_ROUTING;
use crate::rollout::spec::{CanaryStrategy, Rollout};

/// A release's part in a TrafficRouting.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(default)]
#[schemars(transform = crate::schema::status)]
pub struct SharedRouting {
    /// The TrafficRouting.
    pub name: String,
    /// The revision label of the new Pods, once they should get requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    /// Whether the release waits for the routes to leave its new Pods.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub leaving: bool,
    /// Whether a route may lead to the new Pods.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub routed: bool,
    /// What the TrafficRouting says of its routes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// The TrafficRouting that a Rollout names. The field wins, because a conversion leaves the annotation behind.
pub fn shared(rollout: &Rollout) -> Option<String> {
    let field = rollout.spec.strategy.settings().ok().and_then(|it| it.traffic_routing_ref.clone());
    let annotation = rollout.annotations().get(TRAFFIC_ROUTING).cloned();
    field.into_iter().chain(annotation).find(|it| !it.is_empty())
}

pub(super) fn check(
    settings: &CanaryStrategy,
    path: &str,
    annotation: &str,
    out: &mut Vec<Finding>,
) {
    let annotated = format!("metadata.annotations.{TRAFFIC_ROUTING}");
    let (name, path) = match settings.traffic_routing_ref.as_deref() {
        None | Some("") => (annotation, annotated.clone()),
        Some(name) => (name, format!("{path}.trafficRoutingRef")),
    };
    if !name.is_empty() && !is_dns_name(name) {
        let words =
            format!("{} is not the name of a TrafficRouting in this namespace", quoted(name));
        out.push(Finding::error(path, words));
    } else if !annotation.is_empty() && annotation != name {
        let words = format!("has no effect, because trafficRoutingRef names {name}; remove it");
        out.push(Finding::warning(annotated, words));
    }
}

impl From<SharedRouting> for Membership {
    fn from(SharedRouting { name, revision, leaving, routed, notes }: SharedRouting) -> Self {
        Self { name, revision, leaving, routed, notes }
    }
}

impl From<Membership> for SharedRouting {
    fn from(Membership { name, revision, leaving, routed, notes }: Membership) -> Self {
        Self { name, revision, leaving, routed, notes }
    }
}
