//! The latest judged look of each rollout that has checks, and what has become of its runs.

use engine::analysis::Verdict;
use engine::checks::{Checks, Reading, Run};
use engine::world::Uid;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use objects::key::Key;
use objects::subject::Subject;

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

    /// Keeps a run's new state for the next status, until [`Self::forget_run`].
    pub fn report_run(&self, rollout: &Uid, run: Run) {
        self.forget_run(rollout, &run);
        self.lock().readings.runs.entry(rollout.clone()).or_default().push(run);
    }

    /// Drops the report of a run.
    pub fn forget_run(&self, rollout: &Uid, run: &Run) {
        let all = &mut self.lock().readings.runs;
        all.get_mut(rollout).into_iter().for_each(|runs| runs.retain(|it| !it.is_same(run)));
        all.retain(|_, runs| !runs.is_empty());
    }
}

impl Stores {
    /// What the rollout with this metadata asks of checks, and its latest look.
    pub(crate) fn checks(&self, subject: &Subject, rollout: &ObjectMeta) -> Checks {
        let request = resources::step_check::request(rollout);
        let named = rollout.namespace.as_ref().zip(request.name.as_ref());
        let key = named.map(|(namespace, name)| Key::new(namespace, name));
        let uid = rollout.uid.as_deref().map(Uid::from);
        // A failure binds a rollout that has stopped naming its RolloutCheck.
        let needed = key.as_ref().or(self.rollout_checks.needed_by(subject));
        let spec = needed.map(|key| self.rollout_checks.spec(key));
        Checks {
            request,
            spec_hash: key.and_then(|key| self.rollout_checks.hash(&key)),
            is_loading: matches!(spec, Some(None)),
            spec: spec.flatten().and_then(Result::ok),
            runs: uid
                .as_ref()
                .and_then(|uid| self.readings.runs.get(uid))
                .cloned()
                .unwrap_or_default(),
            reading: uid.and_then(|uid| self.readings.looks.get(&uid)).cloned(),
        }
    }
}
