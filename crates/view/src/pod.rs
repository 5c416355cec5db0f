//! How one Pod is doing.

use std::fmt;

use engine::health::Probation;
use engine::world::{Pod, PodPhase};
use jiff::Timestamp;
use serde::{Serialize, Serializer};

/// A Pod's state. It prints and serializes as its [name](Self::name).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PodHealth {
    Ready,
    Pending,
    Starting,
    /// It runs, and has a warning such as a failed probe.
    NotReady,
    /// Ready in Kubernetes, but not in Consul.
    NotPassing,
    /// Ready for less than a minute since a restart.
    Restarted,
    Terminating,
    Finished,
    NodeDown,
    /// Kept from coming up, for this reason of the kubelet or the scheduler.
    Trouble(String),
}

impl PodHealth {
    pub fn of(pod: &Pod, now: Timestamp) -> Self {
        let ready = pod.ready_since.is_some();
        match (&pod.trouble, pod.phase) {
            _ if pod.deletion.is_some() => Self::Terminating,
            (Some(trouble), _) => Self::Trouble(trouble.reason.clone()),
            _ if !ready && pod.node_state.is_down() => Self::NodeDown,
            _ if Probation::is_recovering(pod, now) => Self::Restarted,
            _ if ready => Self::Ready,
            (None, PodPhase::Running) if pod.warning.is_some() => Self::NotReady,
            (None, PodPhase::Pending) => Self::Pending,
            (None, PodPhase::Running) => Self::Starting,
            (None, PodPhase::Finished) => Self::Finished,
        }
    }

    /// Whether a healthy Pod passes through this state when it starts.
    pub fn is_coming_up(&self) -> bool {
        matches!(self, Self::Pending | Self::Starting | Self::NotReady | Self::NotPassing)
    }

    pub fn name(&self) -> &str {
        match self {
            Self::Ready => "Ready",
            Self::Pending => "Pending",
            Self::Starting => "Starting",
            Self::NotReady => "NotReady",
            Self::NotPassing => "NotPassing",
            Self::Restarted => "Restarted",
            Self::Terminating => "Terminating",
            Self::Finished => "Finished",
            Self::NodeDown => "NodeDown",
            Self::Trouble(reason) => reason,
        }
    }
}

impl fmt::Display for PodHealth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl Serialize for PodHealth {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(self.name())
    }
}
