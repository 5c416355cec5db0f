//! Runs the writes that targets need, each in its own task, and repeats them with backoff.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cluster::chain;
use futures::FutureExt;
use release::decide::freeze;
use release::decide::namespace::NamespaceSet;
use release::decide::observe::WriteResult;
use release::decide::overview::Catalog;
use release::model::Moment;
use release::record::WriteReceipt;
use tokio::task::JoinHandle;
use tracing::{Instrument, debug, error};

use super::span;
use super::write::{self, WriteFailure};
use crate::Releases;

type WriteOutcome = Result<Option<WriteReceipt>, WriteFailure>;

/// By release and cluster. Dropping it stops the writes in flight.
#[derive(Default)]
pub(super) struct WriteSlots(BTreeMap<(String, String), WriteSlot>);

/// The tries to bring one target up to `wanted`.
struct WriteSlot {
    wanted: i64,
    task: Option<JoinHandle<WriteOutcome>>,
    next_try: Moment,
    delay: Duration,
    /// Whether the release has stored the result of the last try.
    is_recorded: bool,
}

impl WriteSlot {
    fn new(wanted: i64, now: Moment) -> Self {
        Self { wanted, task: None, next_try: now, delay: Duration::ZERO, is_recorded: false }
    }

    /// How the task has ended, if it has.
    fn take_outcome(&mut self) -> Option<WriteOutcome> {
        let ended = self.task.as_mut()?.now_or_never()?;
        self.task = None;
        self.is_recorded = false;
        Some(ended.unwrap_or_else(|panic| Err(WriteFailure::Panicked(panic))))
    }
}

impl Drop for WriteSlot {
    fn drop(&mut self) {
        self.task.iter().for_each(JoinHandle::abort);
    }
}

impl WriteSlots {
    /// The results since the last call, by release.
    pub(super) fn take_results(
        &mut self,
        service: &Releases,
    ) -> BTreeMap<String, Vec<WriteResult>> {
        let timings = service.settings().timings;
        let mut results: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for ((release, cluster), slot) in &mut self.0 {
            let Some(outcome) = slot.take_outcome() else { continue };
            slot.next_try = service.now() + slot.delay;
            slot.delay = (slot.delay * 2).max(timings.tick).min(timings.retry);
            match &outcome {
                Err(failure) if failure.is_internal() => {
                    error!(release, cluster, error = chain(failure), "write failed");
                }
                outcome => debug!(release, cluster, ?outcome, "write ended"),
            }
            let answers = service.fleet().caches().get(cluster).is_some_and(|it| it.own.answers());
            results.entry(release.clone()).or_default().push(WriteResult {
                cluster: cluster.clone(),
                wanted: slot.wanted,
                result: outcome.map_err(|failure| failure.for_release(answers)),
            });
        }
        results
    }

    /// Notes that a release has stored these results. The write of any other result is repeated.
    pub(super) fn recorded(&mut self, release: &str, results: &[WriteResult]) {
        for result in results {
            if let Some(slot) = self.0.get_mut(&(release.to_owned(), result.cluster.clone())) {
                slot.is_recorded = true;
            }
        }
    }

    /// Starts the writes that are due, and stops those that are no longer wanted. A write that
    /// moves a version on waits while one of its release's clusters is `starting`, because that one may
    /// show that the database has been restored.
    pub(super) fn start(&mut self, service: &Releases, catalog: &Catalog, starting: &NamespaceSet) {
        let now = service.now();
        self.0.retain(|(release, cluster), slot| {
            let target = catalog.active.get(release).and_then(|it| it.target(cluster));
            target.is_some_and(|it| it.needs_write() && it.wanted == slot.wanted)
        });
        for release in catalog.active.values() {
            let is_unheard = !starting.is_empty()
                && release
                    .targets
                    .iter()
                    .any(|it| starting.contains(&(it.cluster.clone(), it.setup.namespace.clone())));
            for (index, target) in
                release.targets.iter().enumerate().filter(|(_, it)| it.needs_write())
            {
                let key = (release.id.clone(), target.cluster.clone());
                let slot = self.0.entry(key).or_insert_with(|| WriteSlot::new(target.wanted, now));
                // The person's verb makes a new slot, which tries at least once.
                let given_up = slot.is_recorded && target.write_waits_for_person();
                let moves_on = target.outcome.is_none() && !target.paused && !target.rolling_back;
                let waits = given_up
                    || (moves_on && is_unheard)
                    || freeze::holds_write(release, target, now);
                if slot.task.is_none() && now >= slot.next_try && !waits {
                    let write = write::deliver(service.clone(), Arc::clone(release), index);
                    slot.task = Some(tokio::spawn(write.instrument(span(release))));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use release::decide::observe::WriteError;

    use super::*;

    #[tokio::test]
    async fn a_panic_in_a_write_becomes_the_reason_of_its_target() {
        let mut slot = WriteSlot::new(1, Moment::default());
        slot.task = Some(tokio::spawn(async { panic!("a bug") }));
        while !slot.task.as_ref().unwrap().is_finished() {
            tokio::task::yield_now().await;
        }
        let shown = slot.take_outcome().unwrap().unwrap_err().for_release(true);
        assert!(
            matches!(&shown, WriteError::Refused(_, words) if words.contains("a bug")),
            "{shown:?}"
        );
        assert!(slot.task.is_none());
    }
}
