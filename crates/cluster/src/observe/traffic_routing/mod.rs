//! Builds the `World` of a `TrafficRouting` from the caches.

mod member;
mod service;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use engine::front::traffic_routing::World;
use engine::world::Uid;
use kube::ResourceExt;
use objects::key::Key;
use objects::subject::{Front, Subject};
use objects::traffic::script::Scripts;
use resources::rollout::Rollout;
use resources::traffic_routing::{FINALIZER, ROLLOUT_FINALIZERS, TrafficRouting, finalizer_of};

use self::member::SeenMember;
use crate::cache::Caches;

/// An observed TrafficRouting: the engine's input, and the data needed to act on its decision.
#[derive(Clone, Debug)]
pub struct Observed {
    /// The TrafficRouting.
    pub key: Key,
    /// Its UID.
    pub uid: Uid,
    /// The precondition for the next write.
    pub resource_version: String,
    /// The object, with the status that goes with `resource_version`.
    pub routing: Arc<TrafficRouting>,
    /// Its members, by name.
    pub rollouts: BTreeMap<String, Arc<Rollout>>,
    /// The routing scripts, with their results.
    pub scripts: Scripts,
    /// The engine's input.
    pub world: World,
}

/// Observes a TrafficRouting. `None` if it is missing or unreadable, or the caches have not synced.
pub fn observe(caches: &Caches, key: &Key) -> Option<Observed> {
    let stores = caches.lock();
    if !stores.waiting_for().is_empty() || stores.traffic_routings.forbidden {
        return None;
    }
    let routing = stores.traffic_routing(key)?;
    let (status, spec) = (routing.engine_status(), routing.read());
    let near = stores.rollouts.in_namespace(&key.namespace);
    let members: Vec<_> =
        near.filter_map(|it| SeenMember::of(&stores, it, &routing, &status)).collect();
    let asked = spec.iter().flat_map(|it| &it.entries).map(|it| &it.service);
    let names: BTreeSet<String> = asked.chain(status.routes.keys()).cloned().collect();
    let is_stale = |it: &String| {
        it.starts_with(ROLLOUT_FINALIZERS)
            && members.iter().all(|seen| finalizer_of(&seen.member.name) != *it)
    };
    let mut observed = Observed {
        key: key.clone(),
        uid: Uid(routing.uid()?),
        resource_version: routing.resource_version()?,
        rollouts: members
            .iter()
            .map(|it| (it.member.name.clone(), Arc::clone(it.rollout)))
            .collect(),
        scripts: stores.scripts(&Subject::new(Front::TrafficRouting, key.clone())),
        world: World {
            generation: routing.metadata.generation.unwrap_or_default(),
            deleted: routing.metadata.deletion_timestamp.is_some(),
            finalizer: routing.finalizers().iter().any(|it| it == FINALIZER),
            stale_finalizer: routing.finalizers().iter().any(is_stale),
            invalid: spec.as_ref().err().cloned(),
            status,
            members: members.iter().map(|it| it.member.clone()).collect(),
            services: Vec::new(),
        },
        routing,
    };
    let read = |name| service::read(&stores, &observed, spec.as_ref().ok(), &members, name);
    observed.world.services = names.into_iter().map(read).collect();
    Some(observed)
}
