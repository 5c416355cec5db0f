//! States, and the reasons for them.

use engine::reason::Reason;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::Moment;

named_enum! {
    /// The state of a release or target. Ordered from most to least urgent.
    ReleaseState {
        Failed = "failed",
        Blocked = "blocked",
        Silent = "silent",
        Waiting = "waiting",
        Paused = "paused",
        Running = "running",
        Held = "held",
        Done = "done",
    }
}

named_enum! {
    /// How a release or target ended. A release has the first of these that any target has.
    ReleaseOutcome {
        Cancelled = "cancelled",
        RolledBack = "rolledBack",
        Superseded = "superseded",
        Succeeded = "succeeded",
    }
}

/// The kind of a reason. Clients treat an unknown code by the state that comes with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ReasonCode {
    Moving,
    NotSeenYet,
    PhaseReached,
    Paused,
    LeakFound,
    HoldLost,
    WaitsForClusters,
    StoppedByFailure,
    Frozen,
    FreezeEnded,
    BudgetExhausted,
    UnhealthyPodsHoldBudget,
    BudgetNeverAllows,
    AmbiguousBudget,
    BudgetNotReady,
    ApiServerBusy,
    LowerPodNotReady,
    NodeUnavailable,
    GroupMemberDown,
    WriteRefused,
    OwnedByAnother,
    CannotHold,
    WorkloadPaused,
    DiscoveryUnreachable,
    ServiceVanished,
    ServiceUnmatched,
    NoOperator,
    ChangedSincePlan,
    UnknownRelease,
    StableRevisionUnreadable,
    ClusterSilent,
    ClusterNotConfigured,
    NamespaceUnavailable,
    ImageUnavailable,
    PodsCrash,
    PodsNotReady,
    PodsUnschedulable,
    PodsNotCreated,
    PodStuck,
    NoProgress,
    WorkloadDeleted,
    InvalidManifest,
    Checking,
    CheckFailed,
    CheckInconclusive,
    ChecksUnavailable,
    NotPassed,
    RevisionRejected,
    Succeeded,
    RolledBack,
    Superseded,
    Cancelled,
    ServiceDown,
    Degraded,
    Edited,
    TwoVersions,
    #[serde(other)]
    Other,
}

/// Why a release or target is in its state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StateReason {
    pub code: ReasonCode,
    /// A few words for a table cell.
    pub label: String,
    /// The first sign of it.
    pub since: Moment,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<ClusterObject>,
    pub message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
    /// A complete shell command that shows more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

/// How a workload is doing outside any unfinished release, if not all is well.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PresentState {
    pub state: ReleaseState,
    pub reason: StateReason,
    pub needs_you: bool,
}

impl ReleaseState {
    /// New Pods that don't come up are shown as trouble at once, not only after the deadline.
    pub fn given(self, reason: &StateReason) -> Self {
        if self == Self::Running && reason.code.is_pod_trouble() { Self::Blocked } else { self }
    }
}

impl StateReason {
    /// The cluster that it is about, if it is about trouble in one.
    pub fn cluster(&self) -> Option<&str> {
        self.object.as_ref()?.cluster.as_deref()
    }
}

/// A Kubernetes object.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterObject {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    pub kind: String,
    pub namespace: String,
    pub name: String,
}

/// What a reason is about.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Culprit {
    Budget,
    NewPods,
    Workload,
    Rollout,
}

impl ReasonCode {
    /// Whether the new Pods are at fault.
    pub fn is_pod_trouble(self) -> bool {
        self.culprit() == Culprit::NewPods
    }

    /// Whether a freeze holds the target, or has left it waiting. Only a person ends either.
    pub fn is_freeze(self) -> bool {
        matches!(self, Self::Frozen | Self::FreezeEnded)
    }

    #[rustfmt::skip]
    pub(crate) fn culprit(self) -> Culprit {
        use ReasonCode::*;
        match self {
            BudgetExhausted | UnhealthyPodsHoldBudget | BudgetNeverAllows | AmbiguousBudget
            | BudgetNotReady => Culprit::Budget,
            ImageUnavailable | PodsCrash | PodsNotReady | PodsUnschedulable | PodsNotCreated
            | PodStuck => Culprit::NewPods,
            WorkloadPaused | ServiceDown | Degraded | Edited | TwoVersions => Culprit::Workload,
            Moving | NotSeenYet | PhaseReached | Paused | LeakFound | HoldLost | WaitsForClusters
            | StoppedByFailure | ApiServerBusy | LowerPodNotReady | WriteRefused | OwnedByAnother
            | CannotHold | DiscoveryUnreachable | ServiceVanished | ServiceUnmatched | NoOperator
            | ChangedSincePlan | ClusterSilent | NoProgress | WorkloadDeleted | InvalidManifest
            | UnknownRelease | StableRevisionUnreadable | ClusterNotConfigured
            | Frozen | FreezeEnded | NamespaceUnavailable | NodeUnavailable | GroupMemberDown
            | Checking | CheckFailed | CheckInconclusive | ChecksUnavailable | NotPassed
            | RevisionRejected
            | Succeeded | RolledBack | Superseded | Cancelled | Other => Culprit::Rollout,
        }
    }
}

/// Translates the reason of an operator's condition. Only those that a release acts on, or words
/// differently, need a code of their own.
impl From<Reason> for ReasonCode {
    fn from(reason: Reason) -> Self {
        use Reason::*;
        match reason {
            Moving => Self::Moving,
            LeakFound => Self::LeakFound,
            HoldLost => Self::HoldLost,
            BudgetExhausted => Self::BudgetExhausted,
            UnhealthyPodsHoldBudget => Self::UnhealthyPodsHoldBudget,
            BudgetNeverAllows => Self::BudgetNeverAllows,
            AmbiguousBudget => Self::AmbiguousBudget,
            BudgetNotReady => Self::BudgetNotReady,
            ApiServerBusy => Self::ApiServerBusy,
            LowerPodNotReady => Self::LowerPodNotReady,
            NodeUnavailable => Self::NodeUnavailable,
            GroupMemberDown => Self::GroupMemberDown,
            CannotHold => Self::CannotHold,
            WorkloadPaused => Self::WorkloadPaused,
            DiscoveryUnreachable => Self::DiscoveryUnreachable,
            ServiceVanished => Self::ServiceVanished,
            ServiceUnmatched => Self::ServiceUnmatched,
            PodsNotReady => Self::PodsNotReady,
            CheckFailed => Self::CheckFailed,
            CheckInconclusive => Self::CheckInconclusive,
            RevisionRejected => Self::RevisionRejected,
            Paused | PauseRequested => Self::Paused,
            PodsRestarting => Self::PodsCrash,
            EvictionRefused | CannotWriteStatefulSet | CannotWriteWorkload => Self::WriteRefused,
            OwnedByAnother | WorkloadTaken | ReleaseTaken | OtherManager => Self::OwnedByAnother,
            StatefulSetDeleted | WorkloadNotFound => Self::WorkloadDeleted,
            InvalidStatefulSet | NotServed | HeldAfterUpgrade | InvalidPlan
            | UnsupportedWorkload => Self::InvalidManifest,
            ProgressDeadlineExceeded | RolledBack => Self::NoProgress,
            _ => Self::Other,
        }
    }
}
