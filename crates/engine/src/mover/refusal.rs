//! Evictions that were refused: how long to wait, and what to say until one is accepted.

use jiff::{SignedDuration, Timestamp};

use super::MoveContext;
use super::unready::refused_by_budget;
use crate::explain::{Cause, Explain, Hold};
use crate::reason::Reason;
use crate::world::{ObjectName, Outcome, Pod, Refusal, RefusalSeries, Settings, UnhealthyPods};

/// From this many failures in a row, a busy or failing API server is no longer taken for bad luck.
const PERSISTENT: u32 = 5;

impl MoveContext<'_> {
    /// The last refusal, while it is being waited out.
    pub(super) fn refusal(&self) -> Option<Hold> {
        let facts = &self.inputs.facts;
        ends(facts.outcome, facts.settings).filter(|again| *again > self.now)?;
        let (series, pod) = last(facts.outcome, facts.pods)?;
        // A guarded delete needs no waiting.
        let deleted_next = self.inputs.limits.unhealthy_pods == UnhealthyPods::Replace
            && pod.ready_since.is_none()
            && refused_by_budget(self.inputs, pod);
        hold(series, facts.namespace, pod).filter(|_| !deleted_next)
    }
}

/// The last refusal, while the eviction is tried again. The status keeps it, so that its time counts from the
/// first one. `evicts` says whether this reconcile makes the attempt.
pub(crate) fn retried(
    outcome: &Outcome,
    namespace: &str,
    pods: &[Pod],
    evicts: bool,
) -> Option<Hold> {
    let (series, pod) = last(outcome, pods)?;
    // A budget shows by itself when it has room again.
    let lasting = match series.last {
        Refusal::Policy(_) => true,
        _ => series.count > 1,
    };
    let trying = evicts || !outcome.unanswered.is_empty();
    hold(series, namespace, pod).filter(|_| lasting && trying)
}

/// When the last refusal has been waited out.
pub(super) fn ends(outcome: &Outcome, settings: &Settings) -> Option<Timestamp> {
    let series = outcome.refusals.as_ref()?;
    match series.last {
        Refusal::Overloaded(_) if series.count < PERSISTENT => outcome.hold_until,
        _ => series.at.checked_add((settings.interval * 5).max(SignedDuration::from_secs(10))).ok(),
    }
}

fn last<'a>(outcome: &'a Outcome, pods: &'a [Pod]) -> Option<(&'a RefusalSeries, &'a Pod)> {
    let series = outcome.refusals.as_ref()?;
    Some((series, pods.iter().find(|pod| pod.uid == series.pod)?))
}

fn hold(series: &RefusalSeries, namespace: &str, pod: &Pod) -> Option<Hold> {
    let (reason, answer) = match &series.last {
        Refusal::Budget(words) => (Reason::BudgetExhausted, words.clone()),
        Refusal::AmbiguousBudget(words) => (Reason::AmbiguousBudget, words.clone()),
        Refusal::Policy(words) => (Reason::EvictionRefused, words.clone()),
        Refusal::Overloaded(words) => {
            (Reason::ApiServerBusy, format!("the API server is busy: {words}"))
        }
        Refusal::Failed(words) if series.count >= PERSISTENT => {
            (Reason::EvictionRefused, words.clone())
        }
        Refusal::Failed(_) | Refusal::Gone | Refusal::NotTried => return None,
    };
    let pod = ObjectName::new("Pod", namespace, &pod.name);
    Some(Cause::EvictionRefused { reason, answer }.about(pod).since(series.since))
}
