//! The result of reconciling a `BatchRelease`: the next status, at most one action, and when to requeue.

use jiff::Timestamp;

use super::min_ready::Availability;
use super::status::Status;
use super::world::{ExtraStatus, Rolling};
use crate::action::PodAction;
use crate::mover::canary::CanaryWrite;
use crate::mover::replica_sets::ReplicaSetWrite;
use crate::mover::surge::Opening;
use crate::quantity::IntOrPercent;
use crate::world::{Strategy, Uid};

/// The `controller-revision-hash` of a Pod with [`Mark::Surplus`].
pub const SURPLUS_REVISION: &str = "surplus";

/// The result of reconciling a [`World`](super::World).
#[derive(Clone, Debug, PartialEq)]
pub struct Decision {
    /// The next status. A state change is written **before** the action, under the resourceVersion that was
    /// read; see [`Status::change`].
    pub status: Status,
    /// The action to take. Partial completion is normal: the next reconcile continues from there.
    pub action: Option<Action>,
    /// When to requeue if no event arrives; `None` for no timer.
    pub wake: Option<Timestamp>,
}

/// One typed batch of writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Put our finalizer on the release.
    AddFinalizer,
    /// Take our finalizer off the release.
    RemoveFinalizer,
    /// One idempotent write to the workload: sets our control-info, saves the user's fields and holds the
    /// Pods.
    Take {
        /// The user's fields, to save in an annotation; `None` if already saved or there are none.
        keep: Option<Original>,
        /// What holds the Pods.
        held: HoldBy,
    },
    /// One write to the workload: restores the user's fields and removes our marks, including control-info.
    /// The in-progressing mark belongs to the Rollout and stays.
    HandBack {
        /// The user's fields; `None` leaves the hold and the saved fields in place.
        restore: Option<Original>,
    },
    /// A write of the mover of Pods: `SetStrategy`, `Open`, `RestoreRevision`, `Evict` or `Delete`.
    Move(PodAction),
    /// A write of the mover of ReplicaSets.
    Size(ReplicaSetWrite),
    /// A write to a canary Deployment.
    Canary(CanaryWrite),
    /// Set a Deployment's `maxUnavailable` under the MinReadySeconds strategy.
    Window(IntOrPercent),
    /// Pause a Deployment under the MinReadySeconds strategy, or end the release's own pause.
    Pause(bool),
    /// Set the `maxSurge` of a blue-green workload, and open or close it.
    Surge(Opening),
    /// Give an old ReplicaSet of a blue-green Deployment the raised `minReadySeconds`.
    RaiseMinReady {
        /// Name of the ReplicaSet.
        name: String,
    },
    /// Give a ReplicaSet that is no longer the newest the user's `minReadySeconds` again.
    LowerMinReady {
        /// Name of the ReplicaSet.
        name: String,
    },
    /// Publish a ready batch's counts on the Deployment, for tools made for OpenKruise Rollouts.
    Publish(ExtraStatus),
    /// Label Pods, one PATCH each.
    Label {
        /// In this order.
        pods: Vec<Label>,
    },
}

impl Action {
    /// Whether it only says which batch Pods belong to. No other action depends on that.
    pub fn labels_batch(&self) -> bool {
        matches!(self, Self::Label { pods } if pods.iter().all(|pod| matches!(pod.mark, Mark::Batch { .. })))
    }

    /// The name in logs and metrics. Dashboards match on it, so it stays when a variant is renamed.
    pub fn name(&self) -> &'static str {
        match self {
            Self::AddFinalizer => "add-finalizer",
            Self::RemoveFinalizer => "remove-finalizer",
            Self::Take { .. } => "take",
            Self::HandBack { .. } => "release",
            Self::Move(action) => action.name(),
            Self::Size(_) => "size",
            Self::Canary(_) => "canary",
            Self::Window(_) => "window",
            Self::Pause(_) => "pause",
            Self::Surge(_) => "surge",
            Self::RaiseMinReady { .. } => "raise-min-ready",
            Self::LowerMinReady { .. } => "lower-min-ready",
            Self::Publish(_) => "publish",
            Self::Label { .. } => "label",
        }
    }
}

/// The user's own fields, which a release changes while it lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Original {
    /// `updateStrategy` of a StatefulSet or DaemonSet; of a DaemonSet the type alone.
    Strategy(Strategy),
    /// A Deployment's `strategy` of type RollingUpdate with these bounds, and not paused.
    Rolling(Rolling),
    /// The fields that the MinReadySeconds strategy and blue-green override.
    Availability(Availability),
}

/// What holds the Pods of a workload where they are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HoldBy {
    /// Nothing has to be written.
    AsItIs,
    /// The update strategy of a StatefulSet or DaemonSet.
    Strategy(Strategy),
    /// A Deployment's `paused: true` and, except in the canary style, type Recreate.
    Paused,
    /// A raised `minReadySeconds`. The same write saves the values that it overrides.
    MinReady,
}

/// Labels for a Pod; its UID is a precondition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Label {
    /// Name of the Pod.
    pub name: String,
    /// UID of the Pod.
    pub uid: Uid,
    /// The labels to set.
    pub mark: Mark,
}

/// The labels to set on a Pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mark {
    /// `rollouts.kruise.io/rollout-id` and `rollouts.kruise.io/rollout-batch-id`.
    Batch {
        /// The rollout id.
        rollout_id: String,
        /// The batch, from 1.
        batch: u32,
    },
    /// Stops a Pod that is about to be evicted from counting as updated. While all Pods do, the workload's
    /// controller would undo [`PodAction::RestoreRevision`] at once.
    Surplus,
    /// `rollouts.kruise.io/no-need-update`.
    NoNeedUpdate {
        /// The rollout id.
        rollout_id: String,
    },
}
