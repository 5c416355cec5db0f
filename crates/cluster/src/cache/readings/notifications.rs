//! The queue of notifications on its way into the status of a StatefulsetRollout or Rollout.

use engine::world::Uid;
use objects::subject::{Front, Subject};
use resources::notifications::Notifications;

use super::Receipt;
use crate::cache::{Caches, Stores};

impl Caches {
    /// A rollout's UID, and the queue in its status. `None` if it is gone or going.
    pub fn stored_notifications(&self, subject: &Subject) -> Option<(Uid, Option<Notifications>)> {
        let stores = self.lock();
        let (meta, stored) = match subject.front {
            Front::StatefulsetRollout => {
                let seen = stores.statefulset_rollouts.get(&subject.key)?;
                (&seen.meta, seen.object.as_ref().ok()?.status.as_ref().map(|it| &it.notifications))
            }
            Front::Rollout => {
                let seen = stores.rollouts.get(&subject.key)?;
                (&seen.meta, seen.object.as_ref().ok()?.status.as_ref().map(|it| &it.notifications))
            }
            Front::BatchRelease | Front::TrafficRouting => return None,
        };
        meta.deletion_timestamp
            .is_none()
            .then(|| (Uid(meta.uid.clone()), stored.cloned().flatten()))
    }

    /// Keeps the queue for the next status write, and asks for one.
    pub fn report_notifications(&self, subject: &Subject, uid: Uid, message: Notifications) {
        self.lock().readings.notifications.insert(uid, Receipt { message, stored: false });
        self.wake(subject);
    }

    /// Notes that a status write has carried `written`.
    pub(crate) fn wrote_notifications(&self, uid: &Uid, written: Option<&Receipt<Notifications>>) {
        if let Some((latest, written)) =
            self.lock().readings.notifications.get_mut(uid).zip(written)
        {
            latest.stored = latest.message == written.message;
        }
    }
}

impl Stores {
    /// The queue that this process last reported for a rollout.
    pub(crate) fn notifications_receipt(&self, uid: &str) -> Option<Receipt<Notifications>> {
        self.readings.notifications.get(&Uid::from(uid)).cloned()
    }
}
