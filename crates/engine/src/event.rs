//! The names of Events.
//!
//! `cargo xtask generate` makes `docs/reference/events.md` from them, so links lead from there.

use crate::names::names;

names!(
    /// The `reason` of an Event that is not named after a phase or the reason of a condition.
    EventReason {
        /// A Rollout has updated a step's Pods, or has found its template changed or rolled back.
        Progressing,
        /// A Rollout's step, or a check that waits for a person, was approved.
        Approved,
        /// A Rollout has jumped to another step, as requested.
        Jumped,
        /// A Rollout was paused.
        Paused,
        /// A Rollout was resumed.
        Resumed,
        /// A Rollout's release has finished.
        Completed,
        /// A Rollout's release was rolled back.
        Canceled,
        /// A Rollout was disabled, and hands its workload back.
        Disabling,
        /// A disabled Rollout has handed its workload back.
        Disabled,
        /// A Rollout that lost its status continues [from its checkpoint](../operate/backup.md).
        Restored,
        /// A Rollout's step has made no progress within the deadline.
        Stuck,
        /// Surge Pods started [during a pause](../workloads/min-ready-seconds.md).
        SurgeStarted,
        /// The webhook missed a change.
        ChangeNotHeld,
        /// Sluice restores an annotation that somebody removed from the workload.
        MarkRemoved,
        /// A release was ended early.
        WorkloadReleased,
        /// A bug in Sluice: the Rollout's states formed a cycle, and it may not progress. Report it with the
        /// Rollout's status.
        TooManyTransitions,
        /// A BatchRelease's batch is ready.
        BatchReady,
        /// A BatchRelease has completed.
        ReleaseCompleted,
        /// On a workload: it is still held, but its release no longer exists.
        ReleaseGone,
        /// A StatefulsetRollout has undone a direct edit of its StatefulSet.
        ChangeReverted,
        /// The checks are watching a step.
        CheckWatching,
        /// The step has passed its checks, or a Job or hook has succeeded.
        CheckPassed,
        /// The step may end without having been judged, or a Job or hook was skipped. The Event of an override has its note.
        CheckSkipped,
        /// A check can neither pass nor fail.
        CheckInconclusive,
        /// A check has failed.
        CheckFailed,
        /// A failed check was retried.
        CheckRetried,
        /// The installed CRD lacks `status.check`, so a rollout with checks cannot go on.
        /// [Upgrade](../install/upgrade.md) the CRDs.
        OutdatedCrd = "OutdatedCRD",
        /// An [autoscaler](../guides/canary.md#autoscalers) is held until the release ends.
        AutoscalerHeld,
        /// A held autoscaler asks for more replicas, though no metric is above its target.
        AutoscalerLimited,
        /// An autoscaler is free to scale up, because a metric is above its target.
        AutoscalerAboveTarget,
        /// An autoscaler could not be held, and may scale up for the release's extra Pods.
        AutoscalerNotHeld,
        /// An autoscaler may still be held after the release.
        AutoscalerNotRestored,
    }
);
