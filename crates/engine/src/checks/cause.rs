//! A step's verdict, as the cause of where a rollout stands.

use jiff::Timestamp;

use crate::explain::{Explain, causes};
use crate::reason::Reason;
use crate::world::ObjectName;

causes! {
    /// `name` is the RolloutCheck's, and `detail` what its worst check says.
    pub(crate) enum CheckCause about object;

    FirstLook { name: String } => Reason::WaitingForChecks,
        "waiting for a first look at RolloutCheck {name}";
    Watching { name: String, until: Option<Timestamp>, replacements: u32 } => Reason::WaitingForChecks,
        "RolloutCheck {name} is watching the updated Pods{}{}",
        until.map(|at| format!(" until {at:.0} at least")).unwrap_or_default(),
        replaced(*replacements);
    Running { name: String, detail: String } => Reason::WaitingForChecks,
        "RolloutCheck {name}: {detail}";
    Passed { name: String, detail: String } => Reason::WaitingForChecks,
        "RolloutCheck {name} passed: {detail}";
    PassedEarlier { name: String, detail: String } => Reason::WaitingForChecks,
        "RolloutCheck {name} has nothing left to check in this step: {detail}";
    Skipped { name: String, detail: String } => Reason::WaitingForChecks,
        "RolloutCheck {name} is skipped: {detail}";
    Inconclusive { name: String, detail: String, replacements: u32 } => Reason::CheckInconclusive,
        "RolloutCheck {name} is inconclusive: {detail}{}", replaced(*replacements);
    Failed { name: String, detail: String } => Reason::CheckFailed,
        "RolloutCheck {name} failed: {detail}";
}

/// Short lives do not add up to a pass: they would hide a fault that takes time to show.
fn replaced(times: u32) -> String {
    if times < 2 {
        return String::new();
    }
    format!(
        "; the updated Pods were replaced {times} times in this step, as scaling does, and a pass needs \
         the same Pods for a whole duration, so keep the replicas steady or shorten durationSeconds"
    )
}

impl CheckCause {
    /// No row names the rollout, so they can be worded without one.
    pub(super) fn words(&self) -> String {
        self.text(&ObjectName::new("", "", ""))
    }
}
