//! The latest judged look of each rollout that has checks.

use engine::analysis::Verdict;
use engine::checks::{Checks, Reading};
use engine::world::Uid;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use objects::key::Key;

use crate::cache::{Caches, Stores};

impl Caches {
    /// Stores a rollout's look. Report every look: readings expire.
    pub fn report_look(&self, rollout: Uid, reading: Reading) {
        let looks = &mut self.lock().readings.looks;
        // The loop may not have seen the failure yet, and a recovery does not clear it.
        let failed = looks.get(&rollout).is_some_and(|before| {
            before.look.verdict() == Verdict::Failed && before.watch.is_same_attempt(&reading.watch)
        });
        if !failed {
            looks.insert(rollout, reading);
        }
    }
}

impl Stores {
    /// What the rollout with this metadata asks of checks, and its latest look.
    pub(crate) fn checks(&self, rollout: &ObjectMeta) -> Checks {
        let request = resources::step_check::request(rollout);
        let named = rollout.namespace.as_ref().zip(request.name.as_ref());
        let key = named.map(|(namespace, name)| Key::new(namespace, name));
        let uid = rollout.uid.as_deref().map(Uid::from);
        Checks {
            request,
            spec_hash: key.and_then(|key| self.rollout_checks.hash(&key)),
            reading: uid.and_then(|uid| self.readings.looks.get(&uid)).cloned(),
        }
    }
}
