//! Reads the entry of `trafficRoutings`.

use engine::traffic::{DEFAULT_GRACE, IngressClass, IngressTarget, NetworkRef, Targets};
use jiff::SignedDuration;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use super::kinds::CUSTOM;
use super::shape::Shape;
use super::{CANARY_SUFFIX, not_served};
use crate::finding::Finding;
use crate::label::{is_dns_label, is_dns_name};

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct TrafficRouting {
    service: String,
    grace_period_seconds: Option<i64>,
    ingress: Option<Ingress>,
    gateway: Option<Gateway>,
    custom_network_refs: Option<Vec<CustomRef>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct Ingress {
    name: Option<String>,
    class_type: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct Gateway {
    http_route_name: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct CustomRef {
    api_version: String,
    kind: String,
    name: String,
}

/// The objects that the entry names, and its grace period.
pub(super) fn read(
    entry: &Value,
    path: &str,
    out: &mut Vec<Finding>,
) -> Option<(Targets, SignedDuration)> {
    static SHAPE: Shape<TrafficRouting> = Shape::new();
    let entry = SHAPE.read(entry, path, out)?;
    service(&entry.service, &format!("{path}.service"), out);
    let grace = entry.grace_period_seconds.map_or(DEFAULT_GRACE, SignedDuration::from_secs);
    if grace.is_negative() {
        let words = "TrafficRouting.GracePeriodSeconds cannot be negative";
        out.push(Finding::error(format!("{path}.gracePeriodSeconds"), words));
    }
    let custom = entry.custom_network_refs.unwrap_or_default();
    if custom.is_empty() && entry.ingress.is_none() && entry.gateway.is_none() {
        out.push(Finding::error(path, "TrafficRoutings are not set; add gateway or ingress"));
    }
    let references = references(custom, &format!("{path}.customNetworkRefs"), out);
    let targets = Targets {
        service: entry.service,
        ingress: entry.ingress.and_then(|it| ingress(it, &format!("{path}.ingress"), out)),
        http_route: entry.gateway.map(|it| route(it, &format!("{path}.gateway"), out)),
        references,
    };
    Some((targets, grace))
}

fn service(name: &str, path: &str, out: &mut Vec<Finding>) {
    let words = if name.is_empty() {
        "TrafficRouting.Service cannot be empty".to_owned()
    } else if !is_dns_label(name) {
        format!("{name:?} is not the name of a Service")
    } else if !is_dns_label(&format!("{name}{CANARY_SUFFIX}")) {
        format!(
            "the canary Service {name}{CANARY_SUFFIX} would have more than 63 characters; use a \
             Service with a shorter name"
        )
    } else {
        return;
    };
    out.push(Finding::error(path, words));
}

fn ingress(ingress: Ingress, path: &str, out: &mut Vec<Finding>) -> Option<IngressTarget> {
    let (name, at) = (ingress.name.unwrap_or_default(), format!("{path}.name"));
    if name.is_empty() {
        out.push(Finding::error(at, "TrafficRouting.Ingress.Ingress cannot be empty"));
    } else if !is_dns_name(&name) || !is_dns_name(&format!("{name}{CANARY_SUFFIX}")) {
        let words = format!("\"{name}{CANARY_SUFFIX}\" cannot be the name of the canary Ingress");
        out.push(Finding::error(at, words));
    }
    let class = match ingress.class_type.as_deref() {
        None | Some("") => Some(IngressClass::default()),
        Some(class) => IngressClass::of(class),
    };
    if class.is_none() {
        let known: Vec<&str> = IngressClass::ALL.iter().map(|class| class.name()).collect();
        let (class, known) = (ingress.class_type.unwrap_or_default(), known.join(", "));
        let what = format!("a Lua script for the class {class:?} (built in are {known})");
        out.push(not_served(format!("{path}.classType"), &what));
    }
    Some(IngressTarget { name, class: class? })
}

fn route(gateway: Gateway, path: &str, out: &mut Vec<Finding>) -> String {
    let (name, at) = (gateway.http_route_name.unwrap_or_default(), format!("{path}.httpRouteName"));
    if name.is_empty() {
        let words = "TrafficRouting.Gateway must set the name of HTTPRoute or HTTPsRoute";
        out.push(Finding::error(at, words));
    } else if !is_dns_name(&name) {
        out.push(Finding::error(at, format!("{name:?} is not the name of an HTTPRoute")));
    }
    name
}

fn references(custom: Vec<CustomRef>, path: &str, out: &mut Vec<Finding>) -> Vec<NetworkRef> {
    let mut served = Vec::new();
    for CustomRef { api_version, kind, name } in custom {
        if !CUSTOM.iter().any(|it| it.is(&api_version, &kind)) {
            let what = format!("routing through {kind} {name} of {api_version}");
            out.push(not_served(path.to_owned(), &what));
            break;
        }
        if !is_dns_name(&name) {
            out.push(Finding::error(path, format!("{name:?} is not the name of a {kind}")));
        }
        served.push(NetworkRef { api_version, kind, name });
    }
    served
}
