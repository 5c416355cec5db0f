//! One Service of a TrafficRouting, with its routes.

use std::collections::BTreeMap;

use engine::front::traffic_routing::Service;
use engine::traffic::{Network, Split, Targets, TrafficSpec};
use objects::key::Key;
use objects::subject::{Front, Subject};
use objects::traffic::review::Review;
use objects::traffic::{Owner, Part, Router};

use super::Observed;
use super::member::SeenMember;
use crate::cache::Stores;
use crate::observe::network;

pub(super) fn read(
    stores: &Stores,
    observed: &Observed,
    spec: Option<&TrafficSpec>,
    members: &[SeenMember<'_>],
    name: String,
) -> Service {
    let spec = spec.cloned().and_then(|mut spec| {
        spec.entries.retain(|it| it.service == name);
        (!spec.entries.is_empty()).then_some(spec)
    });
    let stored = observed.world.status.routes.get(&name);
    let entries = stored.map(|it| &it.traffic.entries).or(spec.as_ref().map(|it| &it.entries));
    let entries: &[Targets] = entries.map_or(&[], Vec::as_slice);
    let member = stored.and_then(|it| observed.rollouts.get(it.rollout.as_ref()?));
    let owner = Owner::Shared(&observed.routing, member.map(AsRef::as_ref));
    let (mut each, mut backends) = (Vec::new(), BTreeMap::new());
    for targets in entries {
        let objects = stores.networks.objects(&observed.key.namespace, targets);
        let router = Router { owner, targets, objects: &objects, scripts: &observed.scripts };
        each.push(of_entry(stores, observed, &router, spec.as_ref().map_or(&[], |it| &it.steps)));
        backends.extend(
            members.iter().filter_map(|it| Some((it.member.name.clone(), it.behind(&router)?))),
        );
    }
    let has_script =
        |it: &Targets| Part::references(it).any(|part| matches!(part, Part::Scripted(_)));
    Service {
        name,
        network: each.into_iter().collect::<Option<_>>().map(Network::of_entries),
        scripted: entries.iter().any(|it| it.canary_service().is_none() && has_script(it)),
        backends,
        spec,
    }
}

fn of_entry(
    stores: &Stores,
    observed: &Observed,
    router: &Router<'_>,
    steps: &[Option<Split>],
) -> Option<Network> {
    let (key, targets) = (&observed.key, router.targets);
    let recorded = observed.world.status.routes.get(&targets.service);
    if let Some(problem) = stores.networks.forbidden(targets) {
        return Some(network::forbidden(problem, recorded.is_some()));
    }
    if stores.networks.is_loading(targets) {
        return None;
    }
    let rival = rival(stores, key, &targets.service);
    if recorded.is_none()
        && let Some(message) = rival
    {
        return Some(network::taken(message));
    }
    let routing = recorded.map(|it| it.traffic.routing.clone()).unwrap_or_default();
    let subject = Subject::new(Front::TrafficRouting, key.clone());
    let awaits_scripts = stores.await_scripts(&subject, router, steps, routing.split);
    let review = Review::of(router, steps, &network::looked_up(stores, &key.namespace, router));
    let mut network = network::read(stores, router, &routing, steps, review);
    network.looking_up |= awaits_scripts;
    // Of two that have begun, this one gives way.
    network.refusal = rival.map(network::cannot_route).or(network.refusal);
    network.found.pin = None;
    Some(network)
}

/// Why the Service is somebody else's to route.
fn rival(stores: &Stores, key: &Key, service: &str) -> Option<String> {
    let nobody = Key::new(&key.namespace, "");
    if let Some(Key { name, .. }) = stores.networks.sharing(&nobody, service).next() {
        return Some(format!(
            "Service {service} is also in the trafficRoutings of Rollout {name}; keep only one of the two"
        ));
    }
    let other = stores.shared_holder(&key.namespace, service).filter(|it| *it != key.name)?;
    Some(format!("Service {service} is routed by TrafficRouting {other}; let its releases end"))
}
