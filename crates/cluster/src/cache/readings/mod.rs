//! Facts from outside the cluster. Background tasks report them to the caches, and `observe` reads them there,
//! so a reconcile never waits for another system.

mod callbacks;
mod looks;
mod notifications;
mod services;
mod slack;

use std::collections::{BTreeMap, BTreeSet};

use consul::ServiceKey;
use engine::world::Uid;
use jiff::Timestamp;
use resources::notifications::Notifications;
use resources::statefulset_rollout::{Callback, StatefulsetRollout, StatefulsetRolloutStatus};

use crate::cache::Stores;
use crate::cache::resource::Resource;
pub use services::ServiceReading;
pub use slack::{SlackReceipt, Subscriber};

/// A fact, and when its source last confirmed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reading<T> {
    /// When the source answered.
    pub at: Timestamp,
    /// The answer.
    pub value: T,
}

/// The latest value for a part of a status that a task keeps.
#[derive(Clone, Debug)]
pub struct Receipt<T> {
    /// The value.
    pub message: T,
    /// Whether a status write has carried it. Comparing it with the status instead would write forever where an
    /// outdated CRD prunes its fields.
    pub stored: bool,
}

/// The latest readings.
#[derive(Default)]
pub(crate) struct Readings {
    services: BTreeMap<ServiceKey, ServiceReading>,
    callbacks: BTreeMap<Uid, Vec<Callback>>,
    slack: BTreeMap<Uid, SlackReceipt>,
    looks: BTreeMap<Uid, engine::checks::Reading>,
    runs: BTreeMap<Uid, Vec<engine::checks::Run>>,
    notifications: BTreeMap<Uid, Receipt<Notifications>>,
}

impl Stores {
    /// A rollout's status, including our last write even if the watch has not shown it yet.
    pub(crate) fn latest_status<'a>(
        &'a self,
        seen: &'a Resource<StatefulsetRollout>,
    ) -> Option<&'a StatefulsetRolloutStatus> {
        let written = self.written.statefulset_rollouts.newer_than(&seen.meta);
        written.map(|it| &it.status).or(seen.object.as_ref().ok()?.status.as_ref())
    }

    /// Drops the readings of deleted rollouts.
    pub(crate) fn prune_readings(&mut self) {
        let uids: BTreeSet<&String> =
            self.statefulset_rollouts.rows().map(|it| &it.meta.uid).collect();
        self.readings.callbacks.retain(|uid, _| uids.contains(&uid.0));
        let rollouts: BTreeSet<&String> = self.rollouts.rows().map(|it| &it.meta.uid).collect();
        let exists = |uid: &Uid| uids.contains(&uid.0) || rollouts.contains(&uid.0);
        self.readings.looks.retain(|uid, _| exists(uid));
        self.readings.runs.retain(|uid, _| exists(uid));
        self.readings.notifications.retain(|uid, _| exists(uid));
    }
}
