//! Reads a Rollout's traffic routing into typed values.
//!
//! The stored types keep these fields as JSON, so that plan hashes stay and one odd object cannot break the
//! watch. Validation and the engine both go through [`check`], so they refuse the same.

mod dropped;
pub(crate) mod entries;
mod grpc;
mod ingress;
pub mod kinds;
mod pruned;
mod membership;
mod rules;
mod selectors;
mod shape;
mod status;
mod status_entry;
pub(crate) mod step;
mod targets;

use std::collections::BTreeMap;

use engine::front::Style;
use engine::quantity::IntOrPercent;
pub use engine::traffic::CANARY_SUFFIX;
use engine::traffic::{CanaryService, IngressClass, Split, Targets, TrafficSpec};
use kube::ResourceExt;
use serde_json::Value;

pub use self::dropped::dropped;
pub use self::membership::{SharedRouting, shared};
pub use self::pruned::{needs_new_fields, recorded};
pub use self::rules::{
    COOKIE_HEADER, Header, HeaderChanges, PathMatch, PathMatchType, RequestMatch, StepRules,
    ValueMatch, ValueMatchType,
};
pub use self::status::{TrafficShare, TrafficStatus, TrafficWarning};
pub use self::status_entry::{NetworkRef, TrafficEntry};
use super::names::TRAFFIC_ROUTING;
use super::spec::{CanaryStep, CanaryStrategy, Rollout};
use crate::finding::{Finding, Severity};
use crate::replicas::count;

const GATEWAY: &str = "route through Gateway API with trafficRoutings[].gateway.httpRouteName";

/// The routing that a Rollout asks for; `None` without `trafficRoutings`, or without readable steps.
///
/// # Errors
/// The first thing that is refused.
pub fn read(rollout: &Rollout) -> Result<Option<TrafficSpec>, Finding> {
    let strategy = &rollout.spec.strategy;
    let Ok(settings) = strategy.settings() else { return Ok(None) };
    let shared = rollout.annotations().get(TRAFFIC_ROUTING).map_or("", String::as_str);
    let mut found = Vec::new();
    let spec = check(&settings, strategy.path(), shared, &mut found);
    found.into_iter().find(|it| it.severity == Severity::Error).map_or(Ok(spec), Err)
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

/// Whether the Rollout sets `classType` for this Ingress. Neither the CRD nor the webhook fills it in.
pub fn names_class(rollout: &Rollout, ingress: &str) -> bool {
    let Ok(settings) = rollout.spec.strategy.settings() else { return false };
    let mut all = settings.common.traffic_routings.iter().flatten().map(|it| &it["ingress"]);
    all.any(|it| it["name"] == ingress && it["classType"].as_str().is_some_and(|it| !it.is_empty()))
}

/// The built-in classes of the entries' Ingresses, each once.
pub(crate) fn classes(entries: &[Targets]) -> impl Iterator<Item = IngressClass> {
    let ingresses = || entries.iter().flat_map(|it| &it.ingress);
    let all = IngressClass::ALL.iter().copied();
    all.filter(move |class| ingresses().any(|it| it.class() == Some(*class)))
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
pub(crate) fn check(
    settings: &CanaryStrategy,
    path: &str,
    shared: &str,
    out: &mut Vec<Finding>,
) -> Option<TrafficSpec> {
    membership::check(settings, path, shared, out);
    let list = settings.common.traffic_routings.as_ref()?;
    let (mut entries, grace) = entries::read(list, &format!("{path}.trafficRoutings"), out)?;
    if settings.common.disable_generate_canary_service == Some(true) {
        for entry in entries.iter_mut().filter(|it| it.canary == CanaryService::Generated) {
            entry.canary = CanaryService::Disabled;
        }
        let needs_service = |it: &&Targets| {
            it.canary == CanaryService::Disabled && (it.has_gateway() || it.ingress.is_some())
        };
        if let Some(Targets { service, .. }) = entries.iter().find(needs_service) {
            let words = format!(
                "leaves the gateway or ingress of Service {service} no way to the new Pods; remove \
                 it, or route only through customNetworkRefs"
            );
            out.push(Finding::error(format!("{path}.disableGenerateCanaryService"), words));
        }
    }
    let mut steps = Vec::new();
    for (number, step) in (1..).zip(settings.steps.iter().flatten()) {
        let path = format!("{path}.steps[{}]", number - 1);
        let mut weight = weight(step, &path, out);
        let rules = step::read(&step.common, &path, out).unwrap_or_default();
        for class in classes(&entries) {
            ingress::check(&rules, class, &path, out);
        }
        if entries.iter().any(|it| it.grpc_route.is_some()) {
            grpc::check(&rules, &path, out);
        }
        // In v1alpha1 the share is a `weight`.
        let has_share = step.traffic.is_some() || step.rest.contains_key("weight");
        if rules.header_changes.is_some() && rules.matches.is_empty() && !has_share {
            let words = "applies to no request; give the step a share of the traffic, or matches";
            out.push(Finding::error(format!("{path}.requestHeaderModifier"), words));
        }
        // As in OpenKruise Rollouts, whose users count on ordinary requests staying away.
        let has_gateway = entries.iter().any(Targets::has_gateway);
        let mut references = entries.iter().flat_map(|it| &it.references);
        let has_istio = references.any(|it| kinds::VIRTUAL_SERVICE.is(&it.api_version, &it.kind));
        if (has_gateway || has_istio) && !rules.matches.is_empty() && weight.take().is_some() {
            let words = "override the step's share of the traffic in an HTTPRoute, GRPCRoute or VirtualService; give the share a step of its own";
            out.push(Finding::warning(format!("{path}.matches"), words));
        }
        let is_routed = weight.is_some() || !rules.matches.is_empty();
        let rules_of = (!rules.is_empty()).then_some(number);
        steps.push(is_routed.then_some(Split { weight, rules_of }));
    }
    selectors::fit(settings, &entries, &mut steps, path, out);
    Some(TrafficSpec { entries, grace, steps })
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
