//! Reads a Rollout's traffic routing into typed values.
//!
//! The stored types keep these fields as JSON, so that plan hashes stay and one odd object cannot break the
//! watch. Validation and the engine both go through [`check`], so they refuse the same.

mod dropped;
mod ingress;
pub mod kinds;
mod rules;
mod shape;
mod status;
mod step;
mod targets;

use std::collections::BTreeMap;

use engine::front::Style;
use engine::quantity::IntOrPercent;
use engine::traffic::{Split, TrafficSpec};
use kube::ResourceExt;
use serde_json::Value;

pub use self::dropped::dropped;
pub use self::rules::{
    COOKIE_HEADER, Header, HeaderChanges, PathMatch, PathMatchType, RequestMatch, StepRules,
    ValueMatch, ValueMatchType,
};
pub use self::status::{NetworkRef, TrafficShare, TrafficStatus, TrafficWarning};
use super::names::TRAFFIC_ROUTING;
use super::spec::{CanaryStep, CanaryStrategy, Rollout};
use crate::finding::{Finding, FindingKind, Severity};
use crate::replicas::count;

/// What the names of the canary Service and the canary Ingress add to those of the user's.
pub const CANARY_SUFFIX: &str = "-canary";

const GATEWAY: &str = "route through Gateway API with trafficRoutings[].gateway.httpRouteName";

/// The routing that a Rollout asks for; `None` without `trafficRoutings`, or without readable steps.
///
/// # Errors
/// The first thing that is refused. Features that are not served come before mistakes.
pub fn read(rollout: &Rollout) -> Result<Option<TrafficSpec>, Finding> {
    let strategy = &rollout.spec.strategy;
    let Ok(settings) = strategy.settings() else { return Ok(None) };
    let shared = rollout.annotations().get(TRAFFIC_ROUTING).map_or("", String::as_str);
    let mut found = Vec::new();
    let spec = check(&settings, strategy.path(), shared, &mut found);
    found.retain(|it| it.severity == Severity::Error);
    let first = found.into_iter().min_by_key(|it| it.kind != FindingKind::NotServed);
    first.map_or(Ok(spec), Err)
}

/// The rules of a step, from 1. A step that is missing or unreadable has none.
pub fn rules(rollout: &Rollout, step: u32) -> StepRules {
    let read = || {
        let settings = rollout.spec.strategy.settings().ok()?;
        let step = settings.steps.as_ref()?.get(usize::try_from(step.checked_sub(1)?).ok()?)?;
        step::read(&step.common, "", &mut Vec::new())
    };
    read().unwrap_or_default()
}

/// Whether the Rollout sets `classType` itself. Neither the CRD nor the webhook fills it in.
pub fn names_class(rollout: &Rollout) -> bool {
    let Ok(settings) = rollout.spec.strategy.settings() else { return false };
    let entry = settings.common.traffic_routings.as_ref().and_then(|all| all.first());
    entry.and_then(|it| it["ingress"]["classType"].as_str()).is_some_and(|it| !it.is_empty())
}

/// The labels of `patchPodTemplateMetadata`. Only the canary style has them.
pub fn canary_labels(rollout: &Rollout) -> BTreeMap<String, String> {
    let canary = rollout.spec.strategy.canary.as_ref();
    let patch = canary
        .filter(|_| rollout.spec.style() == Style::Canary)
        .and_then(|canary| canary.common.patch_pod_template_metadata.as_ref());
    let labels = patch.and_then(|patch| patch.get("labels")?.as_object()).into_iter().flatten();
    labels.filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned()))).collect()
}

/// Reads the routing of the strategy at `path`, and adds an error for each thing that is refused. `shared`
/// is the annotation that names a TrafficRouting.
pub(super) fn check(
    settings: &CanaryStrategy,
    path: &str,
    shared: &str,
    out: &mut Vec<Finding>,
) -> Option<TrafficSpec> {
    let resource = "the resource TrafficRouting";
    if settings.traffic_routing_ref.as_ref().is_some_and(|name| !name.is_empty()) {
        out.push(not_served(format!("{path}.trafficRoutingRef"), resource));
    } else if !shared.is_empty() {
        out.push(not_served(format!("metadata.annotations.{TRAFFIC_ROUTING}"), resource));
    }
    let (entry, more) = settings.common.traffic_routings.as_ref()?.split_first()?;
    if !more.is_empty() {
        out.push(Finding::error(path, "Rollout currently only support single TrafficRouting."));
    }
    let (targets, grace) = targets::read(entry, &format!("{path}.trafficRoutings[0]"), out)?;
    if settings.common.disable_generate_canary_service == Some(true) {
        let what = "routing without a canary Service, as with Istio's subsets,";
        out.push(not_served(format!("{path}.disableGenerateCanaryService"), what));
    }
    let mut steps = Vec::new();
    for (number, step) in (1..).zip(settings.steps.iter().flatten()) {
        let path = format!("{path}.steps[{}]", number - 1);
        let mut weight = weight(step, &path, out);
        let rules = step::read(&step.common, &path, out).unwrap_or_default();
        if let Some(target) = &targets.ingress {
            ingress::check(&rules, target.class, &path, out);
        }
        // In v1alpha1 the share is a `weight`.
        let has_share = step.traffic.is_some() || step.rest.contains_key("weight");
        if rules.header_changes.is_some() && rules.matches.is_empty() && !has_share {
            let words = "applies to no request; give the step a share of the traffic, or matches";
            out.push(Finding::error(format!("{path}.requestHeaderModifier"), words));
        }
        // As in OpenKruise Rollouts, whose users count on ordinary requests staying away.
        if targets.http_route.is_some() && !rules.matches.is_empty() && weight.take().is_some() {
            let words = "override the step's share of the traffic in an HTTPRoute; give the share a step of its own";
            out.push(Finding::warning(format!("{path}.matches"), words));
        }
        let is_routed = weight.is_some() || !rules.matches.is_empty();
        let rules_of = (!rules.is_empty()).then_some(number);
        steps.push(is_routed.then_some(Split { weight, rules_of }));
    }
    Some(TrafficSpec { targets, grace, steps })
}

fn weight(step: &CanaryStep, path: &str, out: &mut Vec<Finding>) -> Option<u8> {
    let traffic = step.traffic.as_deref()?;
    let weight = match count(&Value::from(traffic)) {
        Ok(IntOrPercent::Percent(share)) if share <= 100 => u8::try_from(share).ok(),
        _ => None,
    };
    if weight.is_none() {
        let words = format!("{traffic:?} is not a percentage from \"0%\" to \"100%\"");
        out.push(Finding::error(format!("{path}.traffic"), words));
    }
    weight
}

fn not_served(path: String, what: &str) -> Finding {
    let words = format!("{what} is not supported; leave it out and {GATEWAY}");
    Finding { kind: FindingKind::NotServed, ..Finding::error(path, words) }
}
