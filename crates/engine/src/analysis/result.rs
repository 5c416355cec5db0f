//! What a look finds.

use jiff::Timestamp;

use super::scope::Skip;
use super::{Answer, Check, Number, Rule, Step, message};
use crate::names::names;

names! {
    /// What the checks say of a step. The first that any check has is the step's.
    Verdict {
        /// The updated Pods do harm.
        Failed,
        /// No more Pods move, until a later look can tell.
        Inconclusive,
        /// The step's Pods move, but it cannot end.
        Watching,
        /// The step may end.
        Passed,
        /// The step may end, without having been judged.
        Skipped,
    }
}

names! {
    /// Why a check has its verdict. Released codes never change.
    Reason {
        /// The updated Pods are worse than the stable ones by more than the allowance.
        WorseThanStable,
        /// Three samples are beyond a fixed limit, the latest among them.
        BeyondLimit,
        /// Neither good nor bad.
        Borderline,
        /// The stable Pods are beyond the fixed limit too.
        StableAlsoBad,
        /// There are too few samples.
        NoData,
        /// The metric provider, the URL or the API server gave no usable answer.
        Unreachable,
        /// The metric provider refused the query, or its series cannot be told apart by Pod or version.
        BadQuery,
        /// The RolloutCheck, a provider, an allowed host, a Secret, a CronJob or a permission is missing.
        NotConfigured,
        /// The window is not full yet.
        Collecting,
        /// The updated Pods are good.
        WithinLimit,
        /// There is nothing to compare with.
        NoStablePods,
        /// A person waived the step's checks.
        Overridden,
        /// Neither stable Pods nor their history are there to compare with.
        NoBaseline,
        /// Updated Pods have restarted or been unready within the window.
        Restarted,
        /// A ratio rests on a small part of the denominator that the stable version has.
        TooLittleLoad,
        /// Only the new version lacks a label by which the query selects.
        LabelMissing,
        /// The routing's weights may or may not explain the difference.
        UnequalLoad,
        /// The routing gives the check nothing to judge.
        NoTraffic,
        /// The check belongs to other steps, or to another place in the release.
        OtherStep,
        /// Its turn has not come yet.
        Pending,
        /// Its Job is running, or its hook is being called.
        Running,
        /// A person has yet to approve.
        AwaitingApproval,
        /// Its Job is complete, its hook or query gave a good answer, or a person has approved.
        Succeeded,
        /// It has succeeded earlier in the release, and says nothing of this step.
        PassedEarlier,
        /// Its hook or query gave three bad answers in a row.
        Breached,
        /// Its Job has failed, or run past its deadline.
        JobFailed,
        /// The Pod of its Job cannot start.
        CannotStart,
        /// Its Job may have run, but the result is lost. A person has to retry or skip it.
        OutcomeUnknown,
    }
}

impl Verdict {
    /// Whether the step may end.
    pub fn lets_step_end(self) -> bool {
        matches!(self, Self::Passed | Self::Skipped)
    }
}

/// All checks at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Look {
    /// A multiple of the interval.
    pub at: Timestamp,
    /// In the spec's order.
    pub checks: Vec<CheckResult>,
    /// The comparisons that were good for a whole window, against stable Pods at about the same load.
    pub compared: Vec<String>,
    /// Whether a comparison is skipped that was not made earlier in the release. The step is no pass then.
    pub lacks_comparison: bool,
}

impl Look {
    /// The step's verdict. A look without checks shows nothing, and so lets nothing pass.
    pub fn verdict(&self) -> Verdict {
        self.worst().map_or(Verdict::Inconclusive, CheckResult::verdict_of_step)
    }

    /// The first check that has the step's verdict.
    pub fn worst(&self) -> Option<&CheckResult> {
        let worst = self.checks.iter().min_by_key(|check| check.verdict_of_step())?;
        let is_skipped =
            |it: &&CheckResult| it.verdict == Verdict::Skipped && it.reason != Reason::OtherStep;
        let is_no_pass = self.lacks_comparison && worst.verdict_of_step() == Verdict::Passed;
        self.checks.iter().find(is_skipped).filter(|_| is_no_pass).or(Some(worst))
    }
}

/// One check at one time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckResult {
    /// The check's name.
    pub name: String,
    /// What it says of the step.
    pub verdict: Verdict,
    /// Why.
    pub reason: Reason,
    /// The updated Pods' value. For a URL, 1 if this look's call was a breach and 0 if it was good.
    pub updated: Option<Number>,
    /// The stable Pods' value.
    pub stable: Option<Number>,
    /// The value beyond which `updated` is bad.
    pub limit: Option<Number>,
    /// The same for people; never empty.
    pub message: String,
}

impl CheckResult {
    /// A result that rests on no samples.
    pub fn without_numbers(name: &str, verdict: Verdict, reason: Reason, message: String) -> Self {
        let name = name.to_owned();
        Self { name, verdict, reason, updated: None, stable: None, limit: None, message }
    }

    /// What it makes of the step.
    pub fn verdict_of_step(&self) -> Verdict {
        if self.reason == Reason::PassedEarlier { Verdict::Skipped } else { self.verdict }
    }

    /// For a check that got no samples or no result; `None` if the `answer` has some.
    pub fn unanswered(check: &Check, answer: &Answer) -> Option<Self> {
        let (reason, why) = match answer {
            Answer::Series { .. } | Answer::Url { .. } => return None,
            Answer::BadQuery(why) => (Reason::BadQuery, why.as_str()),
            Answer::Unreachable(why) => (Reason::Unreachable, why.as_str()),
            Answer::NotConfigured(why) => (Reason::NotConfigured, why.as_str()),
            Answer::NotAsked => (Reason::Unreachable, "there is no answer"),
        };
        Some(Self::of(
            check,
            Verdict::Inconclusive,
            reason,
            message::unanswered(&check.name, reason, why),
        ))
    }

    /// For a check that cannot be judged, and `why`.
    pub fn held(name: &str, reason: Reason, why: &str) -> Self {
        Self::without_numbers(
            name,
            Verdict::Inconclusive,
            reason,
            message::unanswered(name, reason, why),
        )
    }

    /// The same with a query's `max` or `min`, which is known without any sample.
    pub(super) fn of(check: &Check, verdict: Verdict, reason: Reason, message: String) -> Self {
        let limit = check.query().and_then(|query| match query.rule {
            Rule::Max(limit) | Rule::Min(limit) => Some(limit),
            Rule::Compare { .. } => None,
        });
        Self { limit, ..Self::without_numbers(&check.name, verdict, reason, message) }
    }

    pub(super) fn skipped(check: &Check, step: &Step, why: Skip) -> Self {
        Self::of(check, Verdict::Skipped, why.reason(), message::skipped(check, step, why))
    }
}
