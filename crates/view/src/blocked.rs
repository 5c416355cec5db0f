//! Why a rollout is blocked.

use std::fmt;

use engine::Named;
use engine::reason::Reason;
use engine::rejection::Rejection;
use jiff::Timestamp;
use resources::progress::{Condition, Reported};
use serde::{Serialize, Serializer};

/// Why a rollout is blocked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Blocked {
    /// A reason code; see `docs/reference/reasons.md`.
    #[serde(serialize_with = "serialize_name")]
    pub reason: Option<Reported<Reason>>,
    pub message: String,
    #[serde(skip)]
    pub since: Option<Timestamp>,
}

impl Blocked {
    /// The block of a rejected revision, if it is held.
    pub(crate) fn by_hold(rejected: Option<&Rejection>) -> Option<Self> {
        let message = rejected.filter(|it| it.held)?.message();
        Some(Self { reason: Some(Reported::Known(Reason::RevisionRejected)), message, since: None })
    }

    /// The reason, if there is one that this version knows.
    pub fn known_reason(&self) -> Option<Reason> {
        self.reason.as_ref()?.known()
    }
}

impl<K> From<&Condition<K>> for Blocked {
    fn from(condition: &Condition<K>) -> Self {
        Self {
            reason: condition.reason.clone(),
            message: condition.message.clone(),
            since: condition.since,
        }
    }
}

impl fmt::Display for Blocked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", name_of(self.reason.as_ref()), self.message)
    }
}

/// A name as views show it: empty if the status has none.
pub fn name_of<T: Named>(value: Option<&Reported<T>>) -> &str {
    value.map_or("", Reported::name)
}

fn serialize_name<T: Named, S: Serializer>(
    value: &Option<Reported<T>>,
    to: S,
) -> Result<S::Ok, S::Error> {
    to.serialize_str(name_of(value.as_ref()))
}
