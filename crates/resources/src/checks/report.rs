//! A look as JSON: what `sluice check` prints, and what a status begins with.

use engine::analysis::{CheckResult, Look, Number, Reason, Verdict};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// All checks at one time.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
pub struct LookReport {
    /// The worst verdict of any check.
    pub verdict: String,
    /// The time of the look.
    pub at: Timestamp,
    /// In the spec's order.
    pub checks: Vec<CheckReport>,
}

/// One check at one time.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
pub struct CheckReport {
    /// The check's name.
    pub name: String,
    /// Failed, Inconclusive, Watching, Passed or Skipped.
    pub verdict: String,
    /// Why, as a code.
    pub reason: String,
    /// The updated Pods' value, if it is known.
    pub updated: Option<f64>,
    /// The stable Pods' value, if it is known.
    pub stable: Option<f64>,
    /// The value beyond which the updated Pods are bad, if it is known.
    pub limit: Option<f64>,
    /// The same for people.
    pub message: String,
}

impl From<&Look> for LookReport {
    fn from(look: &Look) -> Self {
        Self {
            verdict: look.verdict().name().to_owned(),
            at: look.at,
            checks: look.checks.iter().map(CheckReport::from).collect(),
        }
    }
}

impl From<&CheckResult> for CheckReport {
    fn from(result: &CheckResult) -> Self {
        Self {
            name: result.name.clone(),
            verdict: result.verdict.name().to_owned(),
            reason: result.reason.name().to_owned(),
            updated: result.updated.map(Number::get),
            stable: result.stable.map(Number::get),
            limit: result.limit.map(Number::get),
            message: result.message.clone(),
        }
    }
}

impl CheckReport {
    /// `None` for a verdict or reason that this version does not know.
    pub fn to_engine(&self) -> Option<CheckResult> {
        Some(CheckResult {
            name: self.name.clone(),
            verdict: Verdict::of(&self.verdict)?,
            reason: Reason::of(&self.reason)?,
            updated: self.updated.and_then(Number::new),
            stable: self.stable.and_then(Number::new),
            limit: self.limit.and_then(Number::new),
            message: self.message.clone(),
        })
    }
}
