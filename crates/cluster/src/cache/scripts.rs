//! The results of users' scripts. Observing asks for runs, and a background task answers.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use engine::traffic::{Split, Targets};
use objects::subject::Subject;
use objects::traffic::script::{Call, Output, Scripts, Sources};
use objects::traffic::{Lookup, Router};

use super::network::Access;
use super::{Caches, Stores};

/// The runs of each subject. Only observing knows which are needed, and it only reads the other tables.
#[derive(Default)]
pub(crate) struct ScriptRuns(RefCell<BTreeMap<Subject, Runs>>);

#[derive(Default)]
struct Runs {
    /// By entry of `trafficRoutings`.
    asked: Vec<(Targets, Vec<Call>)>,
    results: Vec<Arc<(Call, Output)>>,
}

impl Stores {
    /// The scripts, and their results for a subject.
    pub(crate) fn scripts(&self, subject: &Subject) -> Scripts {
        let sources = match self.networks.lookup_access(Lookup::Scripts) {
            Access::Forbidden => Sources::Unreadable { forbidden: true },
            Access::Failing => Sources::Unreadable { forbidden: false },
            _ => self.networks.look_up(Lookup::Scripts, "").map_or(Sources::Unknown, |mut all| {
                Sources::Known(all.pop().unwrap_or_default()["data"].take())
            }),
        };
        let results = self.script_runs.0.borrow().get(subject).map(|it| it.results.clone());
        Scripts { sources, results: results.unwrap_or_default() }
    }

    /// Asks for the runs that one entry needs, and returns whether any has yet to end.
    pub(crate) fn await_scripts(
        &self,
        subject: &Subject,
        router: &Router<'_>,
        steps: &[Option<Split>],
        recorded: Option<Split>,
    ) -> bool {
        let calls = router.calls(steps, recorded);
        let is_pending = calls.iter().any(|it| router.scripts.output(it).is_none());
        let mut all = self.script_runs.0.borrow_mut();
        if let Some(runs) = all.get_mut(subject) {
            runs.asked.retain(|it| it.0 != *router.targets);
        }
        if !calls.is_empty() {
            all.entry(subject.clone()).or_default().asked.push((router.targets.clone(), calls));
        }
        is_pending
            || (router.scripts.sources == Sources::Unknown
                && router.scripted_parts().next().is_some())
    }
}

impl Caches {
    /// The runs that a subject waits for, and with `retry` those that have failed. Forgets what it no longer needs.
    pub fn due_scripts(&self, subject: &Subject, retry: bool) -> Vec<Call> {
        let stores = self.lock();
        let mut all = stores.script_runs.0.borrow_mut();
        let Some(Runs { asked, results }) = all.get_mut(subject) else { return Vec::new() };
        asked.retain(|it| stores.networks.entries(subject).contains(&it.0));
        let calls = || asked.iter().flat_map(|it| &it.1);
        results.retain(|result| calls().any(|it| *it == result.0));
        let is_done =
            |call: &Call| results.iter().any(|it| it.0 == *call && !(retry && it.1.is_err()));
        let due = calls().filter(|it| !is_done(it)).cloned().collect();
        if asked.is_empty() {
            all.remove(subject);
        }
        due
    }

    /// Stores results, and asks for a reconcile.
    pub fn store_scripts(&self, subject: &Subject, results: Vec<(Call, Output)>) {
        if let Some(runs) = self.lock().script_runs.0.get_mut().get_mut(subject) {
            runs.results.retain(|old| results.iter().all(|new| new.0 != old.0));
            runs.results.extend(results.into_iter().map(Arc::new));
        }
        self.wake(subject);
    }
}
