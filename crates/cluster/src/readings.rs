//! Facts from outside the cluster. Background tasks report them to the caches, and `observe` reads them there,
//! so a reconcile never waits for another system.

use std::collections::{BTreeMap, BTreeSet};

use api::bedrock::{SlackMessage, StatefulsetRollout, StatefulsetRolloutStatus};
use engine::world::{Discovery, Pod, Uid};
use jiff::Timestamp;

use crate::cached::Resource;
use crate::caches::{Caches, Stores};
use crate::key::Key;
use crate::subject::{Front, Subject};

/// A fact, and when its source last confirmed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reading<T> {
    /// When the source answered.
    pub at: Timestamp,
    /// The answer.
    pub value: T,
}

/// A service in service discovery. Rollouts that name the same one share its reading.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ServiceKey {
    /// `None` for the local data centre.
    pub datacenter: Option<String>,
    /// Name of the service.
    pub name: String,
}

/// What service discovery says about a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServiceHealth {
    /// The service exists, and these instances pass their checks.
    Passing(BTreeSet<Instance>),
    /// There is no such service.
    Missing,
    /// The query failed with this error.
    Unreachable(String),
}

/// How an instance of a service identifies its Pod.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Instance {
    /// By UID. Use this where the instance has one, because addresses are reused.
    Pod(Uid),
    /// By IP address.
    Address(String),
}

/// Something that another system has accepted, to be recorded in the rollout's status.
#[derive(Clone, Debug, PartialEq)]
pub enum Receipt {
    /// The release API accepted the callback for this stage.
    Callback(String),
    /// Slack accepted this message.
    Message(SlackMessage),
}

/// The latest readings.
#[derive(Default)]
pub(crate) struct Readings {
    services: BTreeMap<ServiceKey, Reading<ServiceHealth>>,
    callbacks: BTreeMap<Uid, Reading<String>>,
    messages: BTreeMap<Uid, Reading<SlackMessage>>,
}

impl Caches {
    /// The services that any rollout names.
    pub fn wanted_services(&self) -> BTreeSet<ServiceKey> {
        self.lock().wanted_services()
    }

    /// A rollout with its latest status and receipts, even if the watch has not shown them yet.
    pub fn statefulset_rollout(&self, key: &Key) -> Option<StatefulsetRollout> {
        let stores = self.lock();
        let seen = stores.statefulset_rollouts.get(key)?;
        let rollout = seen.object.as_ref().ok()?;
        let written = stores.written.statefulset_rollouts.over(&seen.meta);
        let status = written.map(|it| &it.status).or(rollout.status.as_ref()).map(|status| {
            let uid = Uid(seen.meta.uid.clone());
            stores.readings.with_receipts(&uid, status).unwrap_or_else(|| status.clone())
        });
        Some(StatefulsetRollout {
            metadata: rollout.metadata.clone(),
            spec: rollout.spec.clone(),
            status,
        })
    }

    /// Stores a service's health and wakes the rollouts that name it. Report unchanged health too: readings
    /// expire.
    pub fn report_service(&self, service: ServiceKey, reading: Reading<ServiceHealth>) {
        let mut stores = self.lock();
        let rollouts = stores.statefulset_rollouts.rows();
        let naming = rollouts.filter(|seen| services(seen).any(|it| it == service));
        let subjects: Vec<Subject> = naming.map(Resource::subject).collect();
        keep_latest(&mut stores.readings.services, service, reading);
        drop(stores);
        for subject in &subjects {
            self.wake(subject);
        }
    }

    /// Stores a receipt and wakes its rollout. A later rollout of the same name has another `uid`, and does
    /// not get it.
    pub fn report_receipt(&self, key: Key, uid: Uid, Reading { at, value }: Reading<Receipt>) {
        let mut stores = self.lock();
        let Readings { callbacks, messages, .. } = &mut stores.readings;
        match value {
            Receipt::Callback(value) => keep_latest(callbacks, uid, Reading { at, value }),
            Receipt::Message(value) => keep_latest(messages, uid, Reading { at, value }),
        }
        drop(stores);
        self.wake(&Subject::new(Front::StatefulsetRollout, key));
    }
}

impl Stores {
    fn wanted_services(&self) -> BTreeSet<ServiceKey> {
        self.statefulset_rollouts.rows().flat_map(services).collect()
    }

    /// Drops the readings that no rollout needs any more.
    pub(crate) fn prune_readings(&mut self) {
        let wanted = self.wanted_services();
        let uids: BTreeSet<&String> =
            self.statefulset_rollouts.rows().map(|it| &it.meta.uid).collect();
        self.readings.services.retain(|service, _| wanted.contains(service));
        self.readings.callbacks.retain(|uid, _| uids.contains(&uid.0));
        self.readings.messages.retain(|uid, _| uids.contains(&uid.0));
    }
}

impl Readings {
    /// Combines the readings of a rollout's services. The result is as old as the oldest of them.
    pub(crate) fn discovery(
        &self,
        rollout: &Resource<StatefulsetRollout>,
        pods: &[Pod],
    ) -> Discovery {
        let (mut oldest, mut existing) = (Timestamp::MAX, Vec::new());
        let mut passing: Vec<&Pod> = pods.iter().collect();
        for service in services(rollout) {
            let Some(Reading { at, value }) = self.services.get(&service) else {
                let since = rollout.meta.creation_timestamp.unwrap_or_default();
                let message = format!("no answer about service {} yet", service.name);
                return Discovery::Unreachable { since, message };
            };
            oldest = oldest.min(*at);
            match value {
                ServiceHealth::Passing(instances) => {
                    passing.retain(|pod| is_listed(pod, instances));
                    existing.push(service.name);
                }
                ServiceHealth::Missing => {}
                ServiceHealth::Unreachable(error) => {
                    let message = format!("service {}: {error}", service.name);
                    return Discovery::Unreachable { since: *at, message };
                }
            }
        }
        let passing = passing.into_iter().map(|pod| pod.name.clone()).collect();
        Discovery::Read { at: oldest, services: existing, passing }
    }

    /// `status` with the receipts that it lacks, or `None` if it lacks none.
    pub(crate) fn with_receipts(
        &self,
        uid: &Uid,
        status: &StatefulsetRolloutStatus,
    ) -> Option<StatefulsetRolloutStatus> {
        let stage = self.callbacks.get(uid).map_or(&status.last_callback_stage_id, |it| &it.value);
        let message = self.messages.get(uid).map(|it| &it.value).or(status.slack_message.as_ref());
        let recorded =
            *stage == status.last_callback_stage_id && message == status.slack_message.as_ref();
        (!recorded).then(|| StatefulsetRolloutStatus {
            last_callback_stage_id: stage.clone(),
            slack_message: message.cloned(),
            ..status.clone()
        })
    }
}

fn services(seen: &Resource<StatefulsetRollout>) -> impl Iterator<Item = ServiceKey> {
    seen.object.iter().flat_map(|rollout| {
        let datacenter = rollout.spec.service_discovery.as_ref().and_then(|it| it.dc.as_ref());
        let key =
            move |name: &String| ServiceKey { datacenter: datacenter.cloned(), name: name.clone() };
        rollout.spec.service_names().iter().map(key)
    })
}

fn is_listed(pod: &Pod, instances: &BTreeSet<Instance>) -> bool {
    instances.contains(&Instance::Pod(pod.uid.clone()))
        || pod.ip.clone().is_some_and(|ip| instances.contains(&Instance::Address(ip)))
}

/// Concurrent queries may finish out of order.
fn keep_latest<K: Ord, T>(all: &mut BTreeMap<K, Reading<T>>, key: K, reading: Reading<T>) {
    if all.get(&key).is_none_or(|known| known.at <= reading.at) {
        all.insert(key, reading);
    }
}
