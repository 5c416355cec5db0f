//! Observed state as plain values: everything a decision may read.
//!
//! Nothing is fetched on demand. The caller builds a front's `World` from one snapshot of the caches, and
//! gives the age of any data from other sources.

mod around;
mod discovery;
mod member;
mod name;
mod node;
mod outcome;
mod row;
mod workload;

use jiff::SignedDuration;

pub use around::{Budget, BudgetLimit};
pub use discovery::{Discovery, Listing, ServiceCheck};
pub use member::MemberActivity;
pub use name::ObjectName;
pub use node::NodeState;
pub use outcome::{Applied, ApplyRefused, Labelling, Outcome, Refusal, RefusalSeries};
pub use row::{PodRow, PodState};
pub use workload::{
    Claim, CreateFailure, Pod, PodFields, PodManagement, PodPhase, Restart, Strategy, Trouble,
    Workload,
};

/// A UID as the API server gives it; the only safe identity of a Pod, since StatefulSets reuse names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Uid(pub String);

impl From<&str> for Uid {
    fn from(uid: &str) -> Self {
        Self(uid.to_owned())
    }
}

impl std::fmt::Display for Uid {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// Operator settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Minimum time between two actions of one StatefulsetRollout; zero for none.
    pub interval: SignedDuration,
    /// Maximum time between two reconciles of an unfinished rollout.
    pub slow: SignedDuration,
    /// Whether channel messages can be sent. If not, a rollout that names a channel reports that.
    pub channel_configured: bool,
    /// Whether callbacks can be sent.
    pub callback_configured: bool,
    /// How long a reading from service discovery is trusted; `None` if no task reports any.
    pub discovery_max_age: Option<SignedDuration>,
}

impl Settings {
    /// How long the cluster normally takes, at most, to react to a write. If no event has come by then, the
    /// rollout is reconciled anyway.
    pub const RECHECK: SignedDuration = SignedDuration::from_secs(2);
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            interval: SignedDuration::ZERO,
            slow: SignedDuration::from_secs(30),
            channel_configured: false,
            callback_configured: false,
            discovery_max_age: None,
        }
    }
}

/// `spec.unhealthyPods`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum UnhealthyPods {
    /// Name the budget and its remedy.
    #[default]
    Report,
    /// Delete the Pod, with its UID and resourceVersion as preconditions.
    Replace,
}
