//! The health of Consul services. Rollouts that name the same service share its reading.

use std::collections::{BTreeMap, BTreeSet};

use consul::{PodHealth, PodIdentity, QueryError, ServiceHealth, ServiceKey};
use engine::world::{Discovery, Listing, PodState, ServiceCheck};
use jiff::Timestamp;
use objects::cached::CachedPod;
use objects::key::Key;
use resources::statefulset_rollout::{RolloutPhase, StatefulsetRollout, StatefulsetRolloutStatus};

use super::Reading;
use crate::cache::resource::Resource;
use crate::cache::{Caches, Stores};

/// The health of a service, or why it is unknown.
pub type ServiceReading = Reading<Result<ServiceHealth, QueryError>>;

impl Caches {
    /// The services that a rollout needs readings of. An idle rollout needs none.
    pub fn wanted_services(&self, key: &Key) -> BTreeSet<ServiceKey> {
        let stores = self.lock();
        let seen = stores.statefulset_rollouts.get(key);
        seen.map(|seen| stores.wanted_services(seen)).unwrap_or_default()
    }

    /// Stores a service's health. Report unchanged health too: readings expire.
    pub fn report_service(&self, service: ServiceKey, mut reading: ServiceReading) {
        let services = &mut self.lock().readings.services;
        // An outage keeps its start, so that retries do not change the status.
        if let Some(Reading { at, value: Err(_) }) = services.get(&service)
            && reading.value.is_err()
        {
            reading.at = *at;
        }
        services.insert(service, reading);
    }

    /// Drops the reading of a service that is no longer watched.
    pub fn forget_service(&self, service: &ServiceKey) {
        self.lock().readings.services.remove(service);
    }
}

impl Stores {
    fn wanted_services(&self, seen: &Resource<StatefulsetRollout>) -> BTreeSet<ServiceKey> {
        let active = seen.meta.deletion_timestamp.is_none()
            && self.latest_status(seen).is_some_and(is_active);
        let Some(rollout) = seen.object.as_ref().ok().filter(|_| active) else {
            return BTreeSet::new();
        };
        let datacenter = rollout.spec.service_discovery.as_ref().and_then(|it| it.dc.clone());
        let datacenter = datacenter.filter(|name| !name.is_empty());
        let key = |name: &String| ServiceKey { datacenter: datacenter.clone(), name: name.clone() };
        rollout.spec.service_names().iter().map(key).collect()
    }

    /// Combines the readings of a rollout's services. The result is as old as the oldest of them.
    pub(crate) fn discovery(
        &self,
        rollout: &Resource<StatefulsetRollout>,
        pods: &[&CachedPod],
    ) -> Discovery {
        let wanted = self.wanted_services(rollout);
        if wanted.is_empty() {
            return Discovery::Unread;
        }
        let (mut oldest, mut services) = (Timestamp::MAX, BTreeMap::new());
        for service in wanted {
            let Some(Reading { at, value }) = self.readings.services.get(&service) else {
                return Discovery::Unread;
            };
            oldest = oldest.min(*at);
            match value {
                Ok(health) => {
                    let listing = listing(&service, health, &rollout.meta.key().namespace, pods);
                    services.insert(service.name, listing);
                }
                Err(error) => {
                    let message = format!("service {}: {error}", service.name);
                    return Discovery::Unreachable { since: *at, message };
                }
            }
        }
        Discovery::Read { at: oldest, services }
    }
}

fn listing(
    service: &ServiceKey,
    health: &ServiceHealth,
    namespace: &str,
    pods: &[&CachedPod],
) -> Listing {
    match health {
        ServiceHealth::Missing { similar } => {
            // This is the name that consul-k8s's catalog sync gives by default.
            let synced = format!("{}-{namespace}", service.name);
            let mut similar = similar.clone();
            similar.sort_by_key(|name| *name != synced);
            Listing::Missing { similar }
        }
        ServiceHealth::Registered(instances) => {
            let listed = pods.iter().filter_map(|cached| {
                let check = match instances.health(&identity(cached)) {
                    PodHealth::NotRegistered => return None,
                    PodHealth::Passing => ServiceCheck::Passing,
                    PodHealth::Failing(check) => ServiceCheck::Failing(check.to_owned()),
                };
                Some((cached.pod.name.clone(), check))
            });
            let listed: BTreeMap<_, _> = listed.collect();
            if listed.is_empty() {
                Listing::Unmatched { example: instances.example() }
            } else {
                Listing::Pods(listed)
            }
        }
    }
}

/// Whether the rollout is in progress, or paused with Pods still on their way.
fn is_active(status: &StatefulsetRolloutStatus) -> bool {
    let settled = [PodState::Old, PodState::OldUnready, PodState::Updated].map(PodState::name);
    match status.phase {
        Some(RolloutPhase::RolloutInProgress) => true,
        Some(RolloutPhase::RolloutPaused) => {
            status.pods.iter().any(|pod| !settled.contains(&pod.state.as_str()))
        }
        _ => false,
    }
}

fn identity(cached: &CachedPod) -> PodIdentity<'_> {
    PodIdentity {
        uid: &cached.pod.uid.0,
        namespace: &cached.key.namespace,
        name: &cached.pod.name,
        ips: [cached.pod.ip.as_deref(), cached.second_ip.as_deref()],
        host_ip: cached.host_ip.as_deref(),
    }
}
