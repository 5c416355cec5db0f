//! A Rollout's traffic, in words.

use std::collections::BTreeSet;

use engine::front::rollout::StepState;
use engine::reason::Reason;
use engine::traffic::{CanaryService, NetworkRef, Targets};
use resources::progress::RolloutProgress;
use resources::rollout::Rollout;
use resources::rollout::traffic::{kinds, read, shared};

use crate::state::RolloutState;

/// Whether the step waits for its share to be in effect. One without old or without new Pods does not.
pub(crate) fn lacks_share(status: &RolloutProgress) -> bool {
    let Some(diverged) = status.diverged() else { return false };
    let is_one_sided = diverged.known_reason() == Some(Reason::TooFewStablePods)
        || status.canary.as_ref().is_some_and(|it| it.updated == 0);
    status.blocked().is_some() || !is_one_sided
}

/// The warning for blue-green without any routing, which is not what the name makes people expect.
pub fn unrouted_blue_green(rollout: &Rollout) -> Option<&'static str> {
    let is_unrouted = rollout.spec.style() == engine::front::Style::BlueGreen
        && matches!(read(rollout), Ok(None))
        && shared(rollout).is_none();
    is_unrouted.then_some(
        "without trafficRoutings, new Pods get live requests before they are approved; add \
         `trafficRoutings: [{service: NAME}]` to keep that Service on the old Pods until the switch",
    )
}

/// Completes "it waits for …", if that is traffic. `routes` is whether the release has changed any routing.
pub(crate) fn awaited(
    state: &RolloutState,
    status: &RolloutProgress,
    routes: bool,
) -> Option<String> {
    let is_routing = status.step_state() == Some(StepState::StepTrafficRouting);
    match state {
        RolloutState::Updating(step) if is_routing && (routes || lacks_share(status)) => {
            Some(format!("the traffic of step {step} to be routed"))
        }
        RolloutState::TimedPause(step, _) if lacks_share(status) => {
            Some(format!("the traffic of step {step} to be routed; its pause stands still"))
        }
        _ => None,
    }
}

/// The user's objects as kubectl names them, each once, and a Service before its routes.
pub fn objects(entries: &[Targets]) -> Vec<String> {
    let mut seen = BTreeSet::new();
    entries.iter().flat_map(objects_of).filter(|it| seen.insert(it.clone())).collect()
}

fn objects_of(targets: &Targets) -> Vec<String> {
    let preview = targets.canary_service().filter(|_| targets.canary != CanaryService::Generated);
    let route = targets.http_route.iter().map(|name| format!("httproute/{name}"));
    let ingress = targets.ingress.iter().map(|it| format!("ingress/{}", it.name));
    let others =
        targets.references.iter().map(|it| format!("{}/{}", it.kind.to_lowercase(), it.name));
    [format!("service/{}", targets.service)]
        .into_iter()
        .chain(preview.map(|name| format!("service/{name}")))
        .chain(route)
        .chain(targets.grpc_route.iter().map(|name| format!("grpcroute/{name}")))
        .chain(ingress)
        .chain(others)
        .collect()
}

/// A line for each entry of `trafficRoutings`, such as `service/web, httproute/web (Gateway API)`, and one for a
/// TrafficRouting.
pub fn routing(rollout: &Rollout) -> Vec<String> {
    let entries = read(rollout).ok().flatten().map(|it| it.entries).unwrap_or_default();
    let own = entries
        .iter()
        .map(|entry| format!("{} ({})", objects_of(entry).join(", "), providers(entry)));
    own.chain(shared(rollout).map(|name| format!("trafficrouting/{name} (shared)"))).collect()
}

/// Whether it names a kind or an Ingress class that only a script can route.
pub fn is_scripted(rollout: &Rollout) -> bool {
    read(rollout).ok().flatten().iter().flat_map(|it| &it.entries).any(|entry| {
        entry.ingress.as_ref().is_some_and(|it| it.class().is_none())
            || !entry.references.iter().all(is_istio)
    })
}

fn is_istio(reference: &NetworkRef) -> bool {
    kinds::custom(&reference.api_version, &reference.kind).is_some()
}

fn providers(entry: &Targets) -> String {
    let ingress = entry.ingress.as_ref().map(|it| {
        let by = if it.class().is_none() { " by script" } else { "" };
        format!("Ingress class {}{by}", it.class_type)
    });
    let istio = if entry.canary_service().is_some() { "Istio by host" } else { "Istio by subsets" };
    let preview = entry.canary_service().filter(|_| !entry.has_routes());
    let preview = preview.map(|name| format!("Services alone, preview at {name}"));
    let all = [
        entry.has_gateway().then_some("Gateway API"),
        ingress.as_deref(),
        entry.references.iter().any(is_istio).then_some(istio),
        (!entry.references.iter().all(is_istio)).then_some("script"),
        preview.as_deref(),
    ];
    Vec::from_iter(all.into_iter().flatten()).join(", ")
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    fn routing(mut canary: Value) -> Vec<String> {
        canary["steps"] = json!([{"replicas": 1}]);
        let workload = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
        let rollout = json!({
            "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": {"name": "web"},
            "spec": {"workloadRef": workload, "strategy": {"canary": canary}},
        });
        super::routing(&serde_json::from_value(rollout).unwrap())
    }

    #[test]
    fn each_entry_names_its_objects_and_providers() {
        let mesh = json!({"service": "c", "customNetworkRefs": [
            {"apiVersion": "networking.istio.io/v1", "kind": "VirtualService", "name": "c"},
        ]});
        let entries = json!([
            {"service": "a", "previewService": "next"},
            {"service": "b", "gateway": {"grpcRouteName": "b"}, "ingress": {"name": "b", "classType": "edge"}},
            mesh,
            {"service": "d", "customNetworkRefs": [{"apiVersion": "example.com/v1", "kind": "Splitter", "name": "d"}]},
        ]);
        assert_eq!(
            routing(json!({"trafficRoutings": entries})),
            [
                "service/a, service/next (Services alone, preview at next)",
                "service/b, grpcroute/b, ingress/b (Gateway API, Ingress class edge by script)",
                "service/c, virtualservice/c (Istio by host)",
                "service/d, splitter/d (script)",
            ]
        );
        let subsets = json!({"trafficRoutings": [mesh], "disableGenerateCanaryService": true});
        assert_eq!(routing(subsets), ["service/c, virtualservice/c (Istio by subsets)"]);
        assert_eq!(routing(json!({"trafficRoutingRef": "all"})), ["trafficrouting/all (shared)"]);
    }
}
