//! Freezes.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::Moment;
use crate::access_limit::with_value;

/// A request to freeze a stage, or some services in it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NewFreeze {
    pub stage: String,
    /// All services if left out.
    #[serde(default, deserialize_with = "with_value", skip_serializing_if = "Option::is_none")]
    pub services: Option<Vec<String>>,
    /// One line, which everybody who is held will read.
    pub reason: String,
    /// An RFC 3339 time, or a duration from now such as `90m` or `2d`. Now if left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start: Option<String>,
    /// An RFC 3339 time, or a duration from the start.
    pub end: String,
}

/// A request to end a freeze early.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LiftRequest {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

named_enum! {
    /// Where a freeze stands.
    FreezeState {
        Active = "active",
        Scheduled = "scheduled",
        Ended = "ended",
        Lifted = "lifted",
    }
}

/// A time in which launches and promotions are held.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FreezeView {
    pub id: String,
    pub stage: String,
    /// Those that the caller may see. Left out if it covers all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub services: Vec<String>,
    pub reason: String,
    pub start: Moment,
    pub end: Moment,
    pub state: FreezeState,
    pub created: Moment,
    pub created_by: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lifted: Option<FreezeLift>,
}

/// Who ended a freeze early.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FreezeLift {
    pub by: String,
    pub at: Moment,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// A full sentence.
impl fmt::Display for FreezeView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { stage, reason, start, end, created_by, .. } = self;
        f.write_str(stage)?;
        match (&self.lifted, self.state) {
            (Some(lift), _) => write!(f, " was unfrozen by {} at {}", lift.by, lift.at),
            (_, FreezeState::Scheduled) => write!(f, " will be frozen from {start} until {end}"),
            (_, FreezeState::Active) => write!(f, " is frozen until {end}"),
            _ => write!(f, " was frozen until {end}"),
        }?;
        if !self.services.is_empty() {
            write!(f, " for {}", self.services.join(", "))?;
        }
        write!(f, ": \"{reason}\", set by {created_by}.")
    }
}
