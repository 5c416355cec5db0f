//! The columns that rollouts of all resources have in common.

use jiff::Timestamp;
use verbs::detail::generations;
use verbs::detail::statefulset_rollout::counts;
use view::Summary;

use super::paint::Tone;
use super::tree::phase_mark;

/// One rollout in `list` or `status`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct RolloutRow {
    /// The kind as kubectl writes it before a name.
    pub(crate) kind: &'static str,
    pub(crate) namespace: String,
    pub(crate) name: String,
    /// `deployment/web`.
    pub(crate) workload: String,
    pub(crate) phase: String,
    pub(crate) mark: (&'static str, Tone),
    /// `50%`, or `step 2/3`.
    pub(crate) progress: String,
    /// Pods that are updated, ought to be by now, and there are in all.
    pub(crate) updated: String,
    pub(crate) ready: String,
    /// All counts in words.
    pub(crate) counts: String,
    pub(crate) version: String,
    /// A sentence.
    pub(crate) reason: String,
    /// Why the rollout is blocked.
    pub(crate) blocked: Option<String>,
    /// The change that the operator has not seen yet; `None` if the status is current.
    pub(crate) unseen: Option<String>,
    /// Identity of the rollout or id of the release.
    pub(crate) id: String,
    pub(crate) leaked: String,
    pub(crate) generation: i64,
    pub(crate) observed_generation: i64,
    pub(crate) created: Option<Timestamp>,
}

impl RolloutRow {
    /// `rollout shop/web`.
    pub(crate) fn title(&self) -> String {
        format!("{} {}/{}", self.kind, self.namespace, self.name)
    }

    /// The row of a rollout.
    pub(crate) fn of(summary: &RolloutSummary) -> Self {
        match summary {
            RolloutSummary::StatefulsetRollout(all) => Self::of_percent(all),
            RolloutSummary::Rollout(all) => super::rollout::row(all),
            RolloutSummary::BatchRelease(all) => super::batch::row(all),
        }
    }

    fn of_percent(all: &PercentSummary) -> Self {
        let reason = match &all.blocked {
            Some(blocked) if all.reason.is_empty() => &blocked.message,
            _ => &all.reason,
        };
        Self {
            kind: "statefulsetrollout",
            namespace: all.namespace.clone(),
            name: all.name.clone(),
            workload: format!("statefulset/{}", all.workload_name),
            mark: phase_mark(all),
            phase: all.phase.to_string(),
            progress: format!("{}%", all.percent),
            updated: format!("{}/{}/{}", all.updated_replicas, all.target_replicas, all.replicas),
            ready: all.ready_replicas.to_string(),
            counts: counts(all),
            version: all.version.clone(),
            reason: reason.clone(),
            blocked: all.blocked.as_ref().map(|blocked| blocked.message.clone()),
            unseen: (!all.current).then(|| generations(all.generation, all.observed_generation)),
            id: all.rollout_identity.clone(),
            leaked: all.leaked_replicas.to_string(),
            generation: all.generation,
            observed_generation: all.observed_generation,
            created: all.created,
        }
    }
}
