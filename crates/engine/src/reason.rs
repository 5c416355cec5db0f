//! Reason codes shared by the movers and the fronts.

use crate::explain::Remedy;
use crate::names::names;

names!(
    /// The `reason` of a condition, also used by events and metrics. Programs read these codes, so they
    /// never change. `docs/reference/reasons.md` and the resources' pages explain each one.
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
        /// `onFailure: RollBack` has restored the stable revision.
        RolledBack,
        /// A revision that was rolled back has been applied again, and is held.
        RevisionRejected,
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
        /// Service discovery has not answered the first query yet.
        WaitingForDiscovery,
        /// Service discovery cannot be reached.
        DiscoveryUnreachable,
        /// A service that was seen in this rollout is gone from service discovery.
        ServiceVanished,
        /// A service has instances, but none of them belongs to a Pod.
        ServiceUnmatched,
        /// A service that the rollout names does not exist.
        ServiceNotFound,
        /// Another rollout owns the StatefulSet.
        OwnedByAnother,
        /// Pods are at several revisions, so no partition can hold them.
        CannotHold,
        /// The workload was scaled too far down to try a revision whose Pods have not come up.
        TooFewReplicas,
        /// Pods run several revisions, and the record of which one is stable is lost.
        StableRevisionUnknown,
        /// Every Pod is available.
        AllPodsAvailable,
        /// Some Pods are not available.
        PodsNotAvailable,
        /// Nothing blocks the rollout.
        NotBlocked,
        /// Pods were updated outside any step.
        PodsLeaked,
        /// No Pod was updated outside a step.
        NoLeak,
        /// The rollout names an integration that the operator lacks.
        NotConfigured,
        /// As many Pods are down as `sluice.dev/max-unavailable` allows.
        MaxUnavailableReached,
        /// A Pod is down outside the domain whose turn it is.
        OtherDomainDown,
        /// Neither a Pod nor its Node has the label that `sluice.dev/update-by` names.
        DomainLabelMissing,
        /// The operator has not read the Nodes yet.
        WaitingForNodes,
        /// The operator may not read Nodes.
        NodesForbidden,
        /// An annotation needs Sluice to choose the Pods, and a partition or a Deployment does that.
        CannotChoosePods,
        /// An annotation of the rollout cannot be read.
        InvalidAnnotation,
        /// Pods are down because of dead, cordoned or full Nodes.
        NodeUnavailable,
        /// A DaemonSet's new template no longer fits Nodes that the stable one runs on.
        NodesLost,
        /// It is the turn of another member of `sluice.dev/group`.
        WaitingForTurn,
        /// Another member of that group has a Pod down.
        GroupMemberDown,
        /// The step waits for the verdict of its RolloutCheck.
        WaitingForChecks,
        /// A check of the step has failed.
        CheckFailed,
        /// A check of the step can neither pass nor fail.
        CheckInconclusive,

        // Rollout and BatchRelease
        /// A release is starting.
        Initializing,
        /// The release is working through its steps.
        InRolling,
        /// `paused: true`.
        Paused,
        /// All steps are done, and the workload is being handed back.
        Finalising,
        /// The release was rolled back, and the workload is being handed back.
        Cancelling,
        /// Deletion is under way.
        InTerminating,
        /// Ended by `disabled: true`.
        Disabled,
        /// The release is waiting, within its deadline.
        Waiting,
        /// The Rollout asks for an unsupported feature.
        NotServed,
        /// The plan cannot be followed.
        InvalidPlan,
        /// Another Rollout manages the workload.
        WorkloadTaken,
        /// The workload is of a kind that cannot be released.
        UnsupportedWorkload,
        /// The manager of OpenKruise Rollouts is running.
        OtherManager,
        /// A BatchRelease of this name belongs to somebody else.
        ReleaseTaken,
        /// The operator runs without its webhook.
        NoWebhook,
        /// Another writer keeps removing the label that the webhook selects by.
        LabelRemoved,
        /// The API server refuses a write to the workload.
        CannotWriteWorkload,
        /// The workload itself is paused.
        WorkloadPaused,
        /// The workload does not exist.
        WorkloadNotFound,
        /// The release has no revision to go back to.
        NoStableRevision,
        /// The operator may not read or write Services and routes.
        TrafficForbidden,
        /// The Service, Ingress or HTTPRoute of `trafficRoutings` does not exist.
        TrafficTargetNotFound,
        /// The Service or route cannot express what the steps ask for.
        CannotRoute,
        /// No Pod of the stable revision is ready, so the others get all requests.
        StableDown,
        /// No updated Pod is ready to take the step's share.
        CanaryDown,
        /// The stable Pods are too few to take the requests that the step leaves to them.
        TooFewStablePods,
        /// The step's routing is being written.
        RoutingPending,
        /// Another writer has changed the Service or a route.
        RoutingUndone,
        /// A superseded revision gets requests until enough stable Pods are back.
        AbandonedPodsServe,
        /// It is not known whether the Ingress's controller reads canary annotations.
        UnknownIngressController,
        /// The operator may not read what could keep a share from working.
        LookupForbidden,
        /// The Service also selects the Pods of another workload.
        SharedService,
        /// A disruption budget counts old and new Pods together.
        SharedBudget,
        /// A Gateway has stopped updating the HTTPRoute's status.
        StaleRouteStatus,
        /// A BatchRelease is starting.
        Beginning,
        /// The workload is being taken over.
        TakingOver,
        /// Pods are being updated.
        Moving,
        /// A ReplicaSet is being scaled.
        Sizing,
        /// Labels or annotations are being written.
        Labelling,
        /// The batch is ready.
        BatchReady,
        /// The next batch is starting.
        NextBatch,
        /// A blue-green release holds a third version.
        ThirdVersionHeld,
        /// The template is no longer the one being released.
        TemplateChanged,
        /// The release is ending, and the workload stays held.
        LettingGo,
        /// The workload is being handed back.
        GivingBack,
        /// The rolling style is not `Partition`.
        UnsupportedStyle,
        /// The plan is empty.
        NoBatches,
        /// More Pods are updated than the batch allows.
        MoreThanTheBatch,
        /// Pods run a revision that a later change replaced.
        SupersededPods,
        /// The annotation with the user's strategy is unreadable.
        AnnotationSpoilt,
        /// The MinReadySeconds strategy is running a batch.
        MinReadyBatching,
        /// The user's saved values are missing, unreadable or contradictory.
        MinReadyDegradedMissingAnnotations,
        /// The Deployment was switched to Recreate during a release.
        MinReadyDegradedDriftDetected,
        /// The condition has no reason, or an unknown one.
        None = "",
    }
);

impl Reason {
    /// Whether the MinReadySeconds strategy has stopped until somebody repairs the Deployment.
    pub(crate) fn is_min_ready_degraded(self) -> bool {
        matches!(
            self,
            Self::MinReadyDegradedMissingAnnotations | Self::MinReadyDegradedDriftDetected
        )
    }

    /// Whether the rollout waits for another member of its group.
    pub(crate) fn is_of_group(self) -> bool {
        matches!(self, Self::WaitingForTurn | Self::GroupMemberDown)
    }

    /// Whether the wait says nothing against the revision, so that no deadline runs.
    pub fn stops_deadline(self) -> bool {
        matches!(self, Self::NodeUnavailable | Self::EvictionRefused) || self.is_of_group()
    }

    /// Whether a block usually clears by itself, and so may come and go with every Pod.
    pub fn is_transient(self) -> bool {
        self.effect() == Effect::BlocksBriefly
    }

    /// Whether a block lasts until somebody changes an object, so that waiting is pointless.
    pub fn needs_person(self) -> bool {
        match self.effect() {
            Effect::BlocksUntilFixed | Effect::PausesUntilAccepted => true,
            Effect::None | Effect::BlocksBriefly | Effect::Blocks => false,
        }
    }

    /// Whether Pods are due for an update and something outside the rollout prevents it.
    pub fn blocks(self) -> bool {
        match self.effect() {
            Effect::BlocksBriefly | Effect::Blocks | Effect::BlocksUntilFixed => true,
            Effect::None | Effect::PausesUntilAccepted => false,
        }
    }

    // No wildcard here or below: a new reason must not compile until it is classified.
    #[rustfmt::skip]
    fn effect(self) -> Effect {
        use Reason::*;
        match self {
            BudgetExhausted | BudgetNotReady | ApiServerBusy | MaxUnavailableReached
            | OtherDomainDown | NodeUnavailable | GroupMemberDown => Effect::BlocksBriefly,
            UnhealthyPodsHoldBudget | LowerPodNotReady | EvictionRefused | DiscoveryUnreachable
            | ServiceVanished | TooFewReplicas | CannotWriteStatefulSet | CannotWriteWorkload
            | PodsRestarting | PodsNotReady | DomainLabelMissing | CheckInconclusive
            | TrafficTargetNotFound
            | StableDown | TooFewStablePods => Effect::Blocks,
            BudgetNeverAllows | AmbiguousBudget | OwnedByAnother | CannotHold | HoldLost
            | StableRevisionUnknown | ServiceUnmatched | MinReadyDegradedMissingAnnotations
            | MinReadyDegradedDriftDetected | WorkloadPaused | NodesForbidden | CannotChoosePods
            | ThirdVersionHeld | RevisionRejected
            | InvalidAnnotation | CheckFailed | TrafficForbidden | CannotRoute | NodesLost => Effect::BlocksUntilFixed,
            LeakFound => Effect::PausesUntilAccepted,
            Creating | Applying | WaitingForController | Settling | Evicting | WaitingForPods
            | WaitingForInterval | PauseRequested | Completed | ProgressDeadlineExceeded
            | RolledBack | StatefulSetDeleted | InvalidStatefulSet | WaitingForDiscovery
            | ServiceNotFound | AllPodsAvailable | PodsNotAvailable | NotBlocked | PodsLeaked
            | NoLeak | NotConfigured | Initializing | InRolling | Paused | Finalising | Cancelling
            | InTerminating | Disabled | Waiting | NotServed | InvalidPlan | WorkloadTaken
            | UnsupportedWorkload | OtherManager | ReleaseTaken | NoWebhook | LabelRemoved
            | WorkloadNotFound | NoStableRevision | Beginning | TakingOver | Moving | Sizing
            | Labelling | BatchReady | NextBatch | TemplateChanged | LettingGo | GivingBack
            | UnsupportedStyle | NoBatches | MoreThanTheBatch | SupersededPods | AnnotationSpoilt
            | MinReadyBatching | WaitingForNodes | WaitingForChecks | WaitingForTurn | CanaryDown
            | RoutingPending | RoutingUndone | AbandonedPodsServe | UnknownIngressController
            | LookupForbidden | SharedService | SharedBudget | StaleRouteStatus
            | Self::None => Effect::None,
        }
    }

    /// What a user can do about it. A status puts that in words, and the commands turn it into a command
    /// line. A cause that knows more than its reason may name a more exact remedy.
    #[rustfmt::skip]
    pub fn remedy(self) -> Option<Remedy> {
        use Reason::*;
        Some(match self {
            PodsRestarting => Remedy::ReadCrashLog,
            PodsNotReady => Remedy::DescribePod,
            LeakFound | HoldLost => Remedy::AcceptLeak,
            ProgressDeadlineExceeded => Remedy::RollBackOrRetry,
            StatefulSetDeleted => Remedy::Recreate,
            InvalidStatefulSet => Remedy::CorrectStatefulSet,
            BudgetExhausted => Remedy::FixPodOrRaiseMaxUnavailable,
            BudgetNeverAllows => Remedy::RaiseMaxUnavailable,
            AmbiguousBudget => Remedy::KeepOneBudget,
            UnhealthyPodsHoldBudget => Remedy::AllowUnhealthyOrDelete,
            LowerPodNotReady => Remedy::FixPod,
            DiscoveryUnreachable => Remedy::RestoreDiscovery,
            ServiceVanished => Remedy::RestoreService,
            ServiceUnmatched => Remedy::RegisterPods,
            OwnedByAnother => Remedy::DeleteOwner,
            CannotHold => Remedy::StopPreventingLeaks,
            TooFewReplicas => Remedy::ScaleUpOrRollBack,
            StableRevisionUnknown => Remedy::NameTarget,
            WorkloadTaken => Remedy::KeepOneRollout,
            OtherManager => Remedy::StopOtherManager,
            ReleaseTaken => Remedy::DeleteOrRenameRollout,
            NoWebhook => Remedy::EnableWebhook,
            LabelRemoved => Remedy::AddLabelToManifest,
            WorkloadPaused => Remedy::UnpauseWorkload,
            ThirdVersionHeld => Remedy::RollBack,
            TemplateChanged => Remedy::ReplaceRelease,
            UnsupportedStyle => Remedy::UsePartitionStyle,
            AnnotationSpoilt => Remedy::ReapplyStrategy,
            MinReadyDegradedMissingAnnotations => Remedy::RestoreAnnotations,
            MinReadyDegradedDriftDetected => Remedy::UseRollingUpdate,
            MaxUnavailableReached => Remedy::FixPodOrRaiseLimit,
            OtherDomainDown => Remedy::FixPodOrRemoveUpdateBy,
            DomainLabelMissing => Remedy::LabelOrRemoveUpdateBy,
            NodesForbidden => Remedy::AllowNodesOrRemoveUpdateBy,
            CannotChoosePods => Remedy::RemoveOrder,
            InvalidAnnotation => Remedy::RemoveAnnotation,
            NodeUnavailable => Remedy::FixNodes,
            NodesLost => Remedy::RollBackOrAcceptLostNodes,
            GroupMemberDown => Remedy::FixPodOrLeaveGroup,
            CheckFailed => Remedy::RetrySkipOrAbort,
            CheckInconclusive => Remedy::WaitOrSkipChecks,
            Creating | Applying | WaitingForController | Settling | Evicting | WaitingForPods
            | WaitingForInterval | PauseRequested | Completed | RolledBack | CannotWriteStatefulSet
            | BudgetNotReady | EvictionRefused | ApiServerBusy | WaitingForDiscovery
            | ServiceNotFound | AllPodsAvailable | PodsNotAvailable | NotBlocked | PodsLeaked
            | NoLeak | NotConfigured | Initializing | InRolling | Paused | Finalising | Cancelling
            | InTerminating | Disabled | Waiting | NotServed | InvalidPlan | UnsupportedWorkload
            | CannotWriteWorkload | WorkloadNotFound | NoStableRevision | Beginning | TakingOver
            | Moving | Sizing | Labelling | BatchReady | NextBatch | LettingGo | GivingBack
            | NoBatches | MoreThanTheBatch | SupersededPods | MinReadyBatching | WaitingForNodes
            | WaitingForChecks | WaitingForTurn | TrafficForbidden | TrafficTargetNotFound | CannotRoute
            | StableDown | CanaryDown | TooFewStablePods | RoutingPending | RoutingUndone
            | AbandonedPodsServe | UnknownIngressController | LookupForbidden | SharedService
            | SharedBudget | StaleRouteStatus | RevisionRejected
            | Self::None => return Option::None,
        })
    }
}

/// How a reason holds up the Pods that are due for an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Effect {
    None,
    BlocksBriefly,
    /// It may clear by itself.
    Blocks,
    BlocksUntilFixed,
    PausesUntilAccepted,
}
