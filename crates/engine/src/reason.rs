//! Reason codes shared by the movers and the fronts.

use crate::names::names;

names!(
    /// Why a rollout stands where it stands: one word for conditions, events and metrics. What each
    /// means and what to do is in `docs/operations.md`.
    Reason {
        /// The StatefulSet is being created, or its first Pods come up.
        Creating,
        /// The StatefulSet's new spec is being applied.
        Applying,
        /// The StatefulSet controller has not yet seen the new spec.
        WaitingForController,
        /// The set is being brought to one revision before a partition can hold it.
        Settling,
        /// Pods are being moved.
        Evicting,
        /// Moved Pods are not yet available.
        WaitingForPods,
        /// Too many updated Pods keep restarting.
        PodsRestarting,
        /// Too many Pods of a step that is waiting are down.
        PodsNotReady,
        /// `minPodEvictionIntervalSeconds` has not passed.
        WaitingForInterval,
        /// `pauseRequested` is true.
        PauseRequested,
        /// `versionLeak: Pause` met a leak.
        LeakFound,
        /// A partition no longer holds the old revision.
        HoldLost,
        /// What was asked for is reached.
        Completed,
        /// No progress for `progressDeadlineSeconds`.
        ProgressDeadlineExceeded,
        /// Somebody deleted the StatefulSet.
        StatefulSetDeleted,
        /// The API server refuses the StatefulSet.
        InvalidStatefulSet,
        /// The StatefulSet cannot be written for a reason that may pass.
        CannotWriteStatefulSet,
        /// The budget has no room.
        BudgetExhausted,
        /// The budget can never have room.
        BudgetNeverAllows,
        /// The budget's own controller cannot compute it, or has not yet.
        BudgetNotReady,
        /// More than one budget selects the Pods.
        AmbiguousBudget,
        /// Unready Pods use up the budget that their own eviction asks for.
        UnhealthyPodsHoldBudget,
        /// Under OrderedReady no Pod would come back above one that is not ready.
        LowerPodNotReady,
        /// Something other than a budget refuses the eviction.
        EvictionRefused,
        /// The API server is overloaded.
        ApiServerBusy,
        /// Service discovery cannot be reached.
        DiscoveryUnreachable,
        /// A service that was seen in this rollout is gone from service discovery.
        ServiceVanished,
        /// Another rollout owns the StatefulSet.
        OwnedByAnother,
        /// Pods are at several revisions, so no partition can hold them.
        CannotHold,
    }
);

impl Reason {
    /// Whether it is somebody else's turn: the rollout cannot move by waiting alone.
    pub fn blocks(self) -> bool {
        matches!(
            self,
            Self::BudgetExhausted
                | Self::BudgetNeverAllows
                | Self::BudgetNotReady
                | Self::AmbiguousBudget
                | Self::UnhealthyPodsHoldBudget
                | Self::LowerPodNotReady
                | Self::EvictionRefused
                | Self::ApiServerBusy
                | Self::DiscoveryUnreachable
                | Self::ServiceVanished
                | Self::OwnedByAnother
                | Self::CannotHold
                | Self::CannotWriteStatefulSet
                | Self::HoldLost
                | Self::PodsRestarting
                | Self::PodsNotReady
        )
    }
}
