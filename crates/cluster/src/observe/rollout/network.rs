//! Builds a Rollout's `Network` from the caches.

use std::collections::BTreeMap;

use engine::front::rollout as inner;
use engine::reason::Reason;
use engine::traffic::{Network, Targets, TrafficProblem};
use objects::cached::CachedPod;
use objects::key::Key;
use objects::traffic::review::Review;
use objects::traffic::{Lookup, Objects, Part, Router};
use resources::rollout::Rollout;

use crate::cache::Stores;
use crate::cache::network::Access;
use crate::cache::resource::Resource;

/// `None` if the Rollout routes no traffic, or a kind has not been listed yet.
pub(super) fn observe(
    stores: &Stores,
    seen: &Resource<Rollout>,
    rollout: &Rollout,
    world: &inner::World,
) -> Option<Network> {
    let (recorded, asked) = (world.status.traffic.as_ref(), world.rollout.traffic.as_ref());
    let targets = recorded.map(|it| &it.targets).or(asked.map(|it| &it.targets))?;
    let routing = recorded.map(|it| it.routing.clone()).unwrap_or_default();
    let (networks, key) = (&stores.networks, seen.meta.key());
    let with = |access| Part::all(targets).find(|(part, _)| networks.access(*part) == access);
    if let Some((part, name)) = with(Access::Forbidden) {
        let problem = Some(forbidden(&format!("read {} {name}", part.kind())));
        return Some(Network {
            in_sync: recorded.is_none(),
            problem,
            blind: true,
            ..Network::default()
        });
    }
    if with(Access::Loading).is_some() {
        return None;
    }
    let cached = |(part, name): (Part, String)| {
        Some((part, networks.get(part, &Key::new(&key.namespace, name))?.tree()))
    };
    let objects: Objects = Part::all(targets).filter_map(cached).collect();
    let router = Router { rollout, targets, objects: &objects };
    if let Some(other) = routed_by_another(stores, &key, targets, recorded.is_some(), &router) {
        let message = format!(
            "Service {} is in a release of Rollout {other}; let that end, or give each Rollout its own Service",
            targets.service
        );
        return Some(Network {
            in_sync: true,
            problem: Some(cannot_route(message)),
            blind: true,
            ..Network::default()
        });
    }
    let not_installed = with(Access::NotInstalled).map(|(part, name)| TrafficProblem {
        reason: Reason::TrafficTargetNotFound,
        message: format!(
            "{} {name} cannot be read, because its CRD is missing or too old to serve v1; install \
             Gateway API 1.0 or later",
            part.kind()
        ),
    });
    let Review { misfit, refusals, mut warnings, mut unverified } =
        super::review::read(stores, seen, &router, world);
    let problem = not_installed
        .or_else(|| router.problem(asked.map_or(&[], |it| &it.steps)))
        .or_else(|| misfit.map(cannot_route));
    let count = |selector| ready_pods(stores, seen, selector, router.label());
    let (stable, canary) = (router.selector(), router.canary_selector());
    let (stable_pods, other_pods) = stable.as_ref().map(count).unwrap_or_default();
    let stale = router.stale_status();
    unverified |= stale.is_some() || !router.is_served();
    warnings.extend(stale);
    let looking_up = Lookup::all(targets).any(|it| networks.lookup_access(it) == Access::Loading);
    if looking_up {
        // The last report stands, or each restart would repeat its Events.
        warnings.clone_from(&world.status.traffic_warnings);
        unverified = world.status.share.map_or(unverified, |it| it.unverified);
    }
    Some(Network {
        in_sync: router.writes(&routing).is_empty(),
        found: router.found(),
        problem,
        unconfirmed: router.unconfirmed(),
        refusal: refusals.into_iter().next().map(cannot_route),
        looking_up,
        unverified,
        warnings,
        route_generation: router.route_generation(),
        stable_pods,
        canary_pods: canary.as_ref().map(|it| count(it).0).unwrap_or_default(),
        blind: stable.is_none() && objects.contains_key(&Part::Service),
        other_pods,
    })
}

/// The problem of a missing permission to do `what`.
pub(crate) fn forbidden(what: &str) -> TrafficProblem {
    let message = format!(
        "the operator may not {what}; set the chart value trafficRouting.enabled=true, or apply the \
         output of `sluice install --traffic-routing`"
    );
    TrafficProblem { reason: Reason::TrafficForbidden, message }
}

fn cannot_route(message: String) -> TrafficProblem {
    TrafficProblem { reason: Reason::CannotRoute, message }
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
        let written = stores.written.rollouts.newer_than(&seen.meta).map(|it| &it.status);
        let status = written.or(rollout.status.as_ref());
        let has_canary = |router: &Router<'_>| router.found().canary.is_some();
        status.is_some_and(|status| status.traffic.is_some())
            && (!recorded
                || has_canary(&Router { rollout, ..*router })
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
