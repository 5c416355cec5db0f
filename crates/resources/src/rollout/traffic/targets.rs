//! Reads one entry of `trafficRoutings`.

use engine::traffic::{CanaryService, DEFAULT_GRACE, IngressTarget, NetworkRef, Targets};
use jiff::SignedDuration;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use super::CANARY_SUFFIX;
use super::kinds::KindName;
use super::shape::Shape;
use crate::finding::Finding;
use crate::label::{is_dns_label, is_dns_name};

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct TrafficRouting {
    service: String,
    preview_service: Option<String>,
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
    grpc_route_name: Option<String>,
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
    let canary = match entry.preview_service.filter(|name| !name.is_empty()) {
        Some(name) => preview(name, &entry.service, &format!("{path}.previewService"), out),
        None => CanaryService::Generated,
    };
    service(&entry.service, &canary, &format!("{path}.service"), out);
    let grace = entry.grace_period_seconds.map_or(DEFAULT_GRACE, SignedDuration::from_secs);
    if grace.is_negative() {
        let words = "TrafficRouting.GracePeriodSeconds cannot be negative";
        out.push(Finding::error(format!("{path}.gracePeriodSeconds"), words));
    }
    let custom = entry.custom_network_refs.unwrap_or_default();
    let references = references(custom, &format!("{path}.customNetworkRefs"), out);
    let routes = entry.gateway.map(|it| routes(it, &format!("{path}.gateway"), out));
    let [http_route, grpc_route] = routes.unwrap_or_default();
    let targets = Targets {
        service: entry.service,
        canary,
        ingress: entry.ingress.map(|it| ingress(it, &format!("{path}.ingress"), out)),
        http_route,
        grpc_route,
        references,
    };
    Some((targets, grace))
}

fn preview(name: String, service: &str, path: &str, out: &mut Vec<Finding>) -> CanaryService {
    if !is_dns_label(&name) {
        out.push(Finding::error(path, format!("{name:?} is not the name of a Service")));
    } else if name == service {
        out.push(Finding::error(path, "is the live Service; name another, or leave it out"));
    }
    CanaryService::Preview(name)
}

fn service(name: &str, canary: &CanaryService, path: &str, out: &mut Vec<Finding>) {
    let words = if name.is_empty() {
        "TrafficRouting.Service cannot be empty".to_owned()
    } else if !is_dns_label(name) {
        format!("{name:?} is not the name of a Service")
    } else if *canary == CanaryService::Generated
        && !is_dns_label(&format!("{name}{CANARY_SUFFIX}"))
    {
        format!(
            "the canary Service {name}{CANARY_SUFFIX} would have more than 63 characters; use a \
             Service with a shorter name"
        )
    } else {
        return;
    };
    out.push(Finding::error(path, words));
}

fn ingress(ingress: Ingress, path: &str, out: &mut Vec<Finding>) -> IngressTarget {
    let (name, at) = (ingress.name.unwrap_or_default(), format!("{path}.name"));
    if name.is_empty() {
        out.push(Finding::error(at, "TrafficRouting.Ingress.Ingress cannot be empty"));
    } else if !is_dns_name(&name) || !is_dns_name(&format!("{name}{CANARY_SUFFIX}")) {
        let words = format!("\"{name}{CANARY_SUFFIX}\" cannot be the name of the canary Ingress");
        out.push(Finding::error(at, words));
    }
    IngressTarget::new(&name, &ingress.class_type.unwrap_or_default())
}

/// The names of the HTTPRoute and the GRPCRoute.
fn routes(gateway: Gateway, path: &str, out: &mut Vec<Finding>) -> [Option<String>; 2] {
    let names = [gateway.http_route_name, gateway.grpc_route_name]
        .map(|name| name.filter(|it| !it.is_empty()));
    if names == [None, None] {
        let words = "TrafficRouting.Gateway must set the name of HTTPRoute or HTTPsRoute";
        out.push(Finding::error(format!("{path}.httpRouteName"), words));
        // Or the steps would be refused too, as those of an entry without a route.
        return [Some(String::new()), None];
    }
    let fields = [("httpRouteName", "an HTTPRoute"), ("grpcRouteName", "a GRPCRoute")];
    for (name, (field, kind)) in names.iter().zip(fields) {
        if let Some(name) = name.as_ref().filter(|it| !is_dns_name(it)) {
            let words = format!("{name:?} is not the name of {kind}");
            out.push(Finding::error(format!("{path}.{field}"), words));
        }
    }
    names
}

fn references(custom: Vec<CustomRef>, path: &str, out: &mut Vec<Finding>) -> Vec<NetworkRef> {
    let mut served = Vec::new();
    for CustomRef { api_version, kind, name } in custom {
        let named = KindName { api_version: &api_version, kind: &kind };
        out.extend(named.refusal().map(|words| Finding::error(path, words)));
        if !is_dns_name(&name) {
            out.push(Finding::error(path, format!("{name:?} is not the name of a {kind}")));
        }
        served.push(NetworkRef { api_version, kind, name });
    }
    served
}
