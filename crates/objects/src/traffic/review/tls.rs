//! A BackendTLSPolicy names its Services, so it does not cover the canary Service by itself.

use serde_json::Value;

use crate::traffic::{Part, Router, items, text};

/// Refuses the first policy for a routed port of the Service, if none covers that port of the canary.
pub(in crate::traffic) fn uncovered(router: &Router<'_>, policies: &[Value]) -> Option<String> {
    let service = &router.targets.service;
    let (canary, ports) = (router.targets.canary_service()?, routed_ports(router));
    let of_canary: Vec<&str> = policies.iter().flat_map(|it| sections(it, &canary)).collect();
    let lacks = |port: &str| !of_canary.iter().any(|section| covers(section, port));
    policies.iter().find_map(|policy| {
        let section = sections(policy, service).into_iter().find(|section| match &ports {
            Some(ports) => ports.iter().any(|port| covers(section, port) && lacks(port)),
            None => lacks(section),
        })?;
        let name = text(&policy["metadata"]["name"]);
        let port = if section.is_empty() { String::new() } else { format!(" with sectionName {section}") };
        Some(format!(
            "BackendTLSPolicy {name} names Service {service} but not {canary}, so the Gateway would \
             call the new Pods without TLS; name {canary}{port} in it too, or in a copy of it"
        ))
    })
}

fn covers(section: &str, port: &str) -> bool {
    section.is_empty() || section == port
}

/// The `sectionName` of each reference to this Service; empty for all of its ports.
fn sections<'a>(policy: &'a Value, service: &str) -> Vec<&'a str> {
    // v1alpha2 has a single reference.
    let all = items(&policy["spec"]["targetRefs"]).iter().chain([&policy["spec"]["targetRef"]]);
    all.filter(|it| names(it, policy, service)).map(|it| text(&it["sectionName"])).collect()
}

/// The names of the Service's ports that the routes lead to.
fn routed_ports<'a>(router: &'a Router<'_>) -> Option<Vec<&'a str>> {
    let (service, _) = (router.get(Part::Service)?, router.gateway_routes().next()?);
    let is_routed = |port: &&Value| {
        router.gateway_routes().any(|(_, route)| {
            let mut backends =
                items(&route["spec"]["rules"]).iter().flat_map(|it| items(&it["backendRefs"]));
            backends
                .any(|it| names(it, route, &router.targets.service) && it["port"] == port["port"])
        })
    };
    Some(
        items(&service["spec"]["ports"])
            .iter()
            .filter(is_routed)
            .map(|it| text(&it["name"]))
            .collect(),
    )
}

/// Whether a reference in `object` is to this Service of its namespace.
fn names(reference: &Value, object: &Value, service: &str) -> bool {
    reference["name"] == service
        && matches!(text(&reference["kind"]), "" | "Service")
        && matches!(text(&reference["group"]), "" | "core")
        && ["", text(&object["metadata"]["namespace"])].contains(&text(&reference["namespace"]))
}
