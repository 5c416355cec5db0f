//! `status.notices`: Events that are stored with the status they report, so that a crash cannot lose them.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::schema;

/// An Event that had not been written yet when this status was.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct StoredNotice {
    /// The Event's name, fixed in advance so that a repeat makes no second one.
    pub event: String,
    /// Position in the Event's series, from 1.
    pub count: i32,
    /// When it happened.
    #[schemars(with = "String", extend("format" = "date-time"))]
    pub time: Timestamp,
    /// Whether the Event's type is Warning.
    pub warning: bool,
    /// The Event's reason.
    pub reason: String,
    /// The Event's action.
    pub action: String,
    /// The Event's note.
    pub note: String,
}
