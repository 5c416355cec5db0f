//! The input of the checks: the rollout's annotations, and the looks that were taken for it.

use std::sync::Arc;

use jiff::Timestamp;

use super::{Routed, Run};
use crate::analysis::{CheckResult, Look, Pod, Reason, Spec, Verdict, When};
use crate::label;

/// The part of a front's world that concerns checks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Checks {
    /// The rollout's annotations.
    pub request: Request,
    /// Identifies the spec of the RolloutCheck that they name, if it exists.
    pub spec_hash: Option<String>,
    /// That spec, if it is valid.
    pub spec: Option<Arc<Spec>>,
    /// Whether the RolloutChecks have yet to be listed.
    pub is_loading: bool,
    /// What the task has last found of each run.
    pub runs: Vec<Run>,
    /// The latest look, which may be that of an earlier step.
    pub reading: Option<Reading>,
}

/// What a rollout's annotations ask for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    /// The RolloutCheck, if they name one.
    pub name: Option<String>,
    /// The [`waiver_id`](super::CheckStatus::waiver_id) of what to waive or approve.
    pub skip: Option<String>,
    /// Why it is waived.
    pub note: Option<String>,
    /// The [`Watch::since`] of the failed attempt to repeat.
    pub retry: Option<Timestamp>,
}

/// What a look is taken for: one attempt at one step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Watch {
    /// The RolloutCheck.
    pub name: String,
    /// The revision that is released.
    pub revision: String,
    /// The label of its Pods. A Deployment has none until its ReplicaSet exists.
    pub pod_revision: String,
    /// The revision that it is compared with.
    pub stable_revision: String,
    /// The step's index from 1, or its percent.
    pub step: u32,
    /// How far the step has come.
    pub when: When,
    /// When the attempt began: with the step, a retry, or the end of a pause. No two have the same.
    pub since: Timestamp,
    /// Until when only the stable version ran.
    pub started_at: Timestamp,
    /// When the step's Pods were ready.
    pub reached_at: Option<Timestamp>,
    /// When a failure of this revision was last cleared.
    pub retried_at: Option<Timestamp>,
    /// `None` if the rollout routes no requests.
    pub traffic: Option<Routed>,
    /// Whether a person has yet to decide what follows the step.
    pub awaits_approval: bool,
}

impl Watch {
    /// A Pod as the analysis sees it; `None` if its revision is superseded.
    pub fn pod(&self, name: &str, revision: &str, ready_since: Option<Timestamp>) -> Option<Pod> {
        let updated = label::is_of_revision(revision, &self.pod_revision);
        // The samples that failed an earlier attempt would fail this one at its first look.
        let retried_at = self.retried_at.filter(|_| updated);
        let ready_since = ready_since.map(|since| retried_at.map_or(since, |at| at.max(since)));
        (updated || label::is_of_revision(revision, &self.stable_revision)).then(|| Pod {
            name: name.to_owned(),
            updated,
            ready_since,
            first_ready: None,
        })
    }

    /// How the annotation that waives this step names it.
    pub fn id(&self) -> String {
        let after = if self.when == When::AfterRelease { "/after" } else { "" };
        format!("{}/{}{after}", self.revision, self.step)
    }

    /// Whether a look for `other` counts for this one.
    pub fn is_same_attempt(&self, other: &Self) -> bool {
        (&self.name, &self.revision, self.since) == (&other.name, &other.revision, other.since)
    }
}

/// A judged look.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reading {
    /// What it was taken for.
    pub watch: Watch,
    /// When it was judged.
    pub taken_at: Timestamp,
    /// The result.
    pub look: Look,
    /// The RolloutCheck's duration.
    pub duration_seconds: u32,
    /// The first look that can pass, once the step is reached.
    pub earliest_pass: Option<Timestamp>,
    /// The [`Checks::spec_hash`] that the look followed.
    pub spec_hash: Option<String>,
}

impl Reading {
    /// A look that followed `spec`.
    pub fn new(watch: Watch, spec: &Spec, look: Look, now: Timestamp) -> Self {
        let mut spec = spec.clone();
        spec.checks.retain(|check| check.applies_to(watch.step) && check.watches(watch.when));
        let since = watch.steady_since().filter(|_| !spec.checks.is_empty());
        let earliest_pass = since.map(|at| spec.earliest_pass(at));
        Self {
            watch,
            taken_at: now,
            look,
            duration_seconds: spec.duration_seconds,
            earliest_pass,
            spec_hash: None,
        }
    }

    /// There is no RolloutCheck to follow. Its name stands in for those of its checks.
    pub fn not_configured(watch: Watch, message: String, now: Timestamp) -> Self {
        let (verdict, reason) = (Verdict::Inconclusive, Reason::NotConfigured);
        let checks = vec![CheckResult::without_numbers(&watch.name, verdict, reason, message)];
        Self {
            watch,
            taken_at: now,
            look: Look { at: now, checks, ..Look::default() },
            duration_seconds: Spec::default().duration_seconds,
            earliest_pass: None,
            spec_hash: None,
        }
    }
}
