//! A step's verdict, as the cause of where a rollout stands.

use jiff::Timestamp;

use crate::explain::{Explain, ObjectName, causes};
use crate::reason::Reason;

causes! {
    /// `name` is the RolloutCheck's, and `detail` what its worst check says.
    pub(crate) enum CheckCause about object;

    FirstLook { name: String } => Reason::WaitingForChecks,
        "waiting for a first look at RolloutCheck {name}";
    Watching { name: String, until: Option<Timestamp> } => Reason::WaitingForChecks,
        "RolloutCheck {name} is watching the updated Pods{}",
        until.map(|at| format!(" until {at:.0} at least")).unwrap_or_default();
    Passed { name: String, detail: String } => Reason::WaitingForChecks,
        "RolloutCheck {name} passed: {detail}";
    Skipped { name: String, detail: String } => Reason::WaitingForChecks,
        "RolloutCheck {name} is skipped: {detail}";
    Inconclusive { name: String, detail: String } => Reason::CheckInconclusive,
        "RolloutCheck {name} is inconclusive: {detail}";
    Failed { name: String, detail: String } => Reason::CheckFailed,
        "RolloutCheck {name} failed: {detail}";
}

impl CheckCause {
    /// No row names the rollout, so they can be worded without one.
    pub(super) fn words(&self) -> String {
        self.text(&ObjectName::new("", "", ""))
    }
}
