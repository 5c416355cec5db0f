//! `status.check`, and what it allows.

use jiff::Timestamp;

use super::{CheckCause, ReadyPod, RejectedTime, Run, Watch};
use crate::analysis::{Baseline, CheckResult, Number, Reason, Verdict, When};
use crate::names::names;

names!(
    /// `status.check.state`.
    State {
        /// Looks are taken.
        Looking,
        /// The rollout stands still for another reason, and so do the looks.
        Paused,
        /// The step's verdict is final.
        Decided,
        /// The release is over, or goes on unchecked. Its last verdict stays for people to read.
        Closed,
    }
);

/// The checks of the current step, or of the last one that had any.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckStatus {
    /// What is watched.
    pub watch: Watch,
    /// Whether it still is.
    pub state: State,
    /// The step's verdict.
    pub verdict: Verdict,
    /// The time of the attempt's latest look; `None` before its first.
    pub at: Option<Timestamp>,
    /// When that look was judged.
    pub taken_at: Option<Timestamp>,
    /// In the RolloutCheck's order. Empty before the release's first look.
    pub checks: Vec<CheckRecord>,
    /// The RolloutCheck's duration, as of the latest look.
    pub duration_seconds: u32,
    /// The first look that can pass, once the step is reached.
    pub earliest_pass: Option<Timestamp>,
    /// How many looks in a row were inconclusive or missed.
    pub inconclusive_looks: u32,
    /// The first of the looks that were answered without a break; `None` if the latest was not.
    pub answered_since: Option<Timestamp>,
    /// Only for a Rollout, from a hold until its next progress.
    pub stall: Option<Stall>,
    /// Set if somebody overrode the step's checks.
    pub waiver: Option<Waiver>,
    /// When the release was over, including its rollback.
    pub ended_at: Option<Timestamp>,
    /// A value of the skip annotation that was meant for an earlier release or attempt, until it is removed.
    pub inherited_skip: Option<String>,
    /// What stands in for the stable Pods. `None` if an older operator began the release, or an older CRD drops it.
    /// Neither Pods nor terms are recorded then, because that CRD would drop them at each write.
    pub baseline: Option<Baseline>,
    /// When Pods of rejected versions ran, oldest first.
    pub rejected: Vec<RejectedTime>,
    /// Updated Pods that have been ready.
    pub ready_pods: Vec<ReadyPod>,
    /// How often this step has lost the Pods that it had watched longest.
    pub replacements: u32,
    /// Identifies the RolloutCheck's spec, as of the latest look.
    pub spec_hash: Option<String>,
    /// The runs that count, and the Jobs of the release's other steps, oldest first.
    pub runs: Vec<Run>,
    /// Whether Jobs of this release may have run without a record, so that a person has to allow the next.
    pub in_doubt: bool,
}

/// What the progress deadline had counted when the checks stopped the Pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stall {
    /// The time without progress, before the deadline's clock last started.
    pub seconds: u32,
    /// A count of Pods that rises with progress.
    pub progress: u32,
}

/// An override.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Waiver {
    /// Why, in the user's words.
    pub note: Option<String>,
}

/// One check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckRecord {
    /// Where it stands.
    pub result: CheckResult,
    /// Its last looks in this release, oldest first.
    pub looks: Vec<PastLook>,
}

/// One check at one look.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PastLook {
    /// The look's time.
    pub at: Timestamp,
    /// The check's verdict.
    pub verdict: Verdict,
    /// The updated Pods' value.
    pub updated: Option<Number>,
    /// The stable Pods' value.
    pub stable: Option<Number>,
    /// The limit.
    pub limit: Option<Number>,
}

impl CheckStatus {
    /// What is to be looked at now, if anything.
    pub fn wanted(&self) -> Option<&Watch> {
        (self.state == State::Looking).then_some(&self.watch)
    }

    /// Whether it is about the current step of the current release.
    pub fn is_open(&self) -> bool {
        self.state != State::Closed
    }

    /// Whether the current step may not end yet.
    pub fn holds_step(&self) -> bool {
        let judged = self.watch.reached_at.is_some() && self.taken_at.is_some();
        match self.state {
            State::Looking => !(judged && self.verdict.lets_step_end()) || self.holds_traffic(),
            State::Paused => true,
            State::Decided => !self.verdict.lets_step_end(),
            State::Closed => false,
        }
    }

    /// Whether no more Pods may move: before their checks or an attempt's first look, and after a bad one.
    pub(crate) fn holds_pods(&self) -> bool {
        match self.state {
            State::Looking if self.watch.when == When::BeforeRelease => true,
            State::Looking => self.taken_at.is_none() || self.verdict == Verdict::Inconclusive,
            State::Paused | State::Decided | State::Closed => self.holds_step(),
        }
    }

    /// Whether the current step has failed.
    pub fn has_failed(&self) -> bool {
        self.is_open() && self.verdict == Verdict::Failed
    }

    /// Whether a retry would change anything.
    pub fn can_be_retried(&self) -> bool {
        self.has_failed() || self.awaited_run().is_some_and(Run::can_be_retried)
    }

    /// Whether it holds the step even if the rollout names no RolloutCheck any more: a failure does, and so does
    /// its retry.
    pub fn is_binding(&self) -> bool {
        self.has_failed() || (self.watch.retried_at.is_some() && self.holds_step())
    }

    /// Whether it would mislead during a release without checks, which may repeat the `same_revision`.
    pub(crate) fn is_left_over(&self, same_revision: bool) -> bool {
        let is_of_use = self.is_open() || (same_revision && self.verdict.lets_step_end());
        !is_of_use && self.runs.is_empty()
    }

    /// Whether the step may end, and the `stored` status says so too. Otherwise the next step would replace a
    /// pass before anybody has seen it.
    pub(crate) fn is_cleared_in(&self, stored: Option<&Self>) -> bool {
        let agrees = |stored: &Self| stored.watch.since == self.watch.since && !stored.holds_step();
        !self.holds_step() && stored.is_some_and(agrees)
    }

    /// The first check that has the step's verdict. A skipped comparison can outweigh a pass.
    pub fn worst(&self) -> Option<&CheckResult> {
        self.checks.iter().map(|it| &it.result).min_by_key(|it| {
            let verdict = it.verdict_of_step();
            let is_idle = matches!(it.reason, Reason::OtherStep | Reason::Pending);
            (verdict != self.verdict, verdict, is_idle, it.reason == Reason::Collecting)
        })
    }

    /// The verdict and its cause, in words.
    pub fn summary(&self) -> String {
        self.cause().words()
    }

    pub(crate) fn cause(&self) -> CheckCause {
        let name = self.watch.name.clone();
        let said = |it: &CheckResult| it.message.trim_end_matches('.').to_owned();
        let detail = self.worst().map(said).unwrap_or_default();
        let replacements = self.replacements;
        match self.verdict {
            Verdict::Failed => CheckCause::Failed { name, detail },
            Verdict::Inconclusive => {
                let lacks_data = self.worst().is_some_and(|it| it.reason == Reason::NoData);
                let replacements = if lacks_data { replacements } else { 0 };
                CheckCause::Inconclusive { name, detail, replacements }
            }
            Verdict::Watching if self.taken_at.is_none() => CheckCause::FirstLook { name },
            Verdict::Watching if self.worst().is_some_and(is_of_run) => {
                CheckCause::Running { name, detail }
            }
            Verdict::Watching => {
                CheckCause::Watching { name, until: self.earliest_pass, replacements }
            }
            Verdict::Passed => CheckCause::Passed { name, detail },
            Verdict::Skipped
                if self.worst().is_some_and(|it| it.reason == Reason::PassedEarlier) =>
            {
                CheckCause::PassedEarlier { name, detail }
            }
            Verdict::Skipped => CheckCause::Skipped { name, detail },
        }
    }

    /// Gives the step and all its checks a verdict that no look gave.
    pub(super) fn declare(&mut self, verdict: Verdict, reason: Reason, message: &str) {
        let result =
            |name: &str| CheckResult::without_numbers(name, verdict, reason, message.into());
        if self.checks.is_empty() {
            self.checks.push(CheckRecord { result: result(&self.watch.name), looks: Vec::new() });
        }
        for record in &mut self.checks {
            record.result = result(&record.result.name);
        }
        self.verdict = verdict;
    }
}

fn is_of_run(result: &CheckResult) -> bool {
    matches!(result.reason, Reason::Pending | Reason::Running | Reason::AwaitingApproval)
}

/// Where the checks of a release stand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckedStep {
    /// The RolloutCheck.
    pub name: String,
    /// The revision that is released.
    pub revision: String,
    /// The step's index or percent.
    pub step: u32,
    /// Until when only the stable version ran. A later time would make a regression look usual.
    pub started_at: Timestamp,
    /// When a failure of this revision was last cleared.
    pub retried_at: Option<Timestamp>,
    /// Why the step has failed, if it has.
    pub failure: Option<Reason>,
    /// Its runs, so that no Job runs twice and no approval is asked for twice.
    pub runs: Vec<Run>,
}
