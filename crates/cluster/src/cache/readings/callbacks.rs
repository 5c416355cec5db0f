//! The results of callback attempts, on their way into the status.

use engine::world::Uid;
use objects::key::Key;
use objects::subject::{Front, Subject};
use resources::statefulset_rollout::{Callback, CallbackState, StatefulsetRolloutStatus};

use super::Readings;
use crate::cache::Caches;

impl Caches {
    /// A rollout's callbacks that are still to be sent, oldest first.
    pub fn pending_callbacks(&self, key: &Key) -> Vec<Callback> {
        let stores = self.lock();
        let Some(seen) = stores.statefulset_rollouts.get(key) else { return Vec::new() };
        let uid = Uid(seen.meta.uid.clone());
        let queue = stores.latest_status(seen).into_iter().flat_map(|status| &status.callbacks);
        let queue = queue.map(|stored| stores.readings.attempt(&uid, stored).unwrap_or(stored));
        queue.filter(|callback| callback.state == CallbackState::Pending).cloned().collect()
    }

    /// Stores a callback's state after an attempt, and wakes its rollout to record it.
    pub fn report_callback(&self, key: &Key, attempt: Callback) {
        let mut stores = self.lock();
        let Some(seen) = stores.statefulset_rollouts.get(key) else { return };
        let uid = Uid(seen.meta.uid.clone());
        let queue = stores.latest_status(seen).map(|it| it.callbacks.clone()).unwrap_or_default();
        let attempts = stores.readings.callbacks.entry(uid).or_default();
        attempts.retain(|old| !old.is_same(&attempt) && queue.iter().any(|it| it.is_same(old)));
        attempts.push(attempt);
        drop(stores);
        self.wake(&Subject::new(Front::StatefulsetRollout, key.clone()));
    }
}

impl Readings {
    /// `status` with the attempts that it lacks, or `None` if it lacks none.
    pub(crate) fn with_callbacks(
        &self,
        uid: &Uid,
        status: &StatefulsetRolloutStatus,
    ) -> Option<StatefulsetRolloutStatus> {
        let mut updated = None;
        for (index, stored) in status.callbacks.iter().enumerate() {
            let Some(attempt) = self.attempt(uid, stored) else { continue };
            let status = updated.get_or_insert_with(|| status.clone());
            status.callbacks[index] = attempt.clone();
            if attempt.state == CallbackState::Delivered {
                status.last_callback_stage_id.clone_from(&attempt.stage_id);
            }
        }
        updated
    }

    /// The last attempt of a stored callback, unless the status already shows it.
    fn attempt(&self, uid: &Uid, stored: &Callback) -> Option<&Callback> {
        self.callbacks.get(uid)?.iter().find(|it| it.is_same(stored) && *it != stored)
    }
}
