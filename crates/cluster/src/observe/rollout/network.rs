//! Builds a Rollout's `Network` from the caches.

use std::collections::BTreeMap;

use engine::front::rollout as inner;
use engine::traffic::{Network, Targets};
use objects::cached::CachedPod;
use objects::key::Key;
use objects::traffic::{Owner, Part, Router};
use resources::rollout::Rollout;

use crate::cache::Stores;
use crate::cache::resource::Resource;
use crate::observe::network;

/// `None` if the Rollout routes no traffic, or a kind has not been listed yet.
pub(super) fn observe(
    stores: &Stores,
    seen: &Resource<Rollout>,
    rollout: &Rollout,
    world: &inner::World,
) -> Option<Network> {
    let (recorded, asked) = (world.status.traffic.as_ref(), world.rollout.traffic.as_ref());
    let entries = recorded.map(|it| &it.entries).or(asked.map(|it| &it.entries))?;
    let each = entries.iter().map(|targets| of_entry(stores, seen, rollout, world, targets));
    each.collect::<Option<_>>().map(Network::of_entries)
}

fn of_entry(
    stores: &Stores,
    seen: &Resource<Rollout>,
    rollout: &Rollout,
    world: &inner::World,
    targets: &Targets,
) -> Option<Network> {
    let (recorded, asked) = (world.status.traffic.as_ref(), world.rollout.traffic.as_ref());
    let routing = recorded.map(|it| it.routing.clone()).unwrap_or_default();
    let (networks, key) = (&stores.networks, seen.meta.key());
    if let Some(problem) = networks.forbidden(targets) {
        return Some(network::forbidden(problem, recorded.is_some()));
    }
    if networks.is_loading(targets) {
        return None;
    }
    let objects = networks.objects(&key.namespace, targets);
    let scripts = stores.scripts(&seen.subject());
    let router =
        Router { owner: Owner::Rollout(rollout), targets, objects: &objects, scripts: &scripts };
    if let Some(other) = routed_by_another(stores, &key, targets, recorded.is_some(), &router) {
        let message = format!(
            "Service {} is in a release of Rollout {other}; let that end, or give each Rollout its own Service",
            targets.service
        );
        return Some(network::taken(message));
    }
    if recorded.is_none()
        && let Some(other) = stores.shared_holder(&key.namespace, &targets.service)
    {
        let service = &targets.service;
        return Some(network::taken(format!(
            "TrafficRouting {other} has yet to restore the routes of Service {service}; see its status"
        )));
    }
    let steps = asked.map_or(&[][..], |it| &it.steps);
    let awaits_scripts = stores.await_scripts(&seen.subject(), &router, steps, routing.split);
    // Only their results tell the share of a release that is taken over.
    if awaits_scripts && recorded.is_none() && router.found().canary.is_some() {
        return None;
    }
    let review = super::review::read(stores, seen, &router, world);
    let mut network = network::read(stores, &router, &routing, steps, review);
    let count = |selector| ready_pods(stores, seen, selector, router.label());
    let (stable, canary) = (router.selector(), router.canary_selector());
    let (stable_pods, other_pods) = stable.as_ref().map(count).unwrap_or_default();
    network.looking_up |= awaits_scripts;
    if network.looking_up {
        // The last report stands, or each restart would repeat its Events.
        network.warnings.clone_from(&world.status.traffic_warnings);
        network.unverified = world.status.share.map_or(network.unverified, |it| it.unverified);
    }
    Some(Network {
        stable_pods,
        canary_pods: canary.as_ref().map(|it| count(it).0).unwrap_or_default(),
        blind: stable.is_none() && objects.contains_key(&Part::Service),
        other_pods,
        ..network
    })
}

/// The Rollout whose release has the Service. Of two that have begun, it is the one with the canary Service, or
/// else the first by name.
fn routed_by_another(
    stores: &Stores,
    key: &Key,
    targets: &Targets,
    recorded: bool,
    router: &Router<'_>,
) -> Option<String> {
    let goes_first = |other: &&Key| {
        let Some(seen) = stores.rollouts.get(other) else { return false };
        let Ok(rollout) = &seen.object else { return false };
        let status = stores.rollout_status(seen);
        let has_canary = |router: &Router<'_>| router.found().canary.is_some();
        status.is_some_and(|status| status.traffic.is_some())
            && (!recorded
                || has_canary(&Router { owner: Owner::Rollout(rollout), ..*router })
                || (*other < key && !has_canary(router)))
    };
    stores.networks.sharing(key, &targets.service).find(goes_first).map(|other| other.name.clone())
}

/// The endpoints of a Service with this selector: the workload's by the value of `label`, and the others.
fn ready_pods(
    stores: &Stores,
    seen: &Resource<Rollout>,
    selector: &BTreeMap<String, String>,
    label: &str,
) -> (BTreeMap<String, u32>, u32) {
    let pods = stores.pods.in_namespace(&seen.meta.namespace);
    let is_own = |pod: &CachedPod| {
        stores.workload_of(pod).is_none_or(|it| Some(&it) == seen.workload.as_ref())
    };
    let (mut own, mut others) = (BTreeMap::new(), 0);
    for pod in pods.filter(|pod| pod.is_serving() && pod.labels.include(selector)) {
        match pod.labels.get(label).filter(|_| is_own(pod)) {
            Some(revision) => *own.entry(revision.to_owned()).or_default() += 1,
            None => others += 1,
        }
    }
    (own, others)
}
