//! Every reason: its paragraph in the manual, its [`Effect`], and its [`Remedy`] if it has one.
//!
//! `cargo xtask generate` makes `docs/reference/reasons.md` from this table, so links lead from there.

use super::{Effect, Section, reasons};
use crate::names::names;
use crate::remedy::Remedy;

reasons! {
    "Progress" {
        /// Sluice is creating the StatefulSet. For 30 s it cannot tell a deletion from a stale cache, and
        /// reports this too.
        Creating: Informs;
        /// Sluice is writing the StatefulSet. If this recurs, find the other writer with `kubectl get sts
        /// NAME -o yaml --show-managed-fields`.
        Applying: Informs;
        /// The workload's controller has not seen the last write. If this lasts, kube-controller-manager or
        /// Kruise is down or overloaded.
        WaitingForController: Informs;
        /// Sluice is [preparing the partition](../guides/version-leak.md#how-prevent-works).
        Settling: Informs;
        /// Sluice is replacing Pods.
        Evicting: Informs;
        /// Updated Pods are [not available yet](../operate/stuck.md#new-pods-do-not-come-up).
        WaitingForPods: Informs;
        /// `minPodEvictionIntervalSeconds` has not passed.
        WaitingForInterval: Informs;
        /// Run `sluice resume` to continue.
        PauseRequested: Informs;
        /// The rollout has reached `percent`. More Pods may be updated after the first creation, a leak or a
        /// lowered `percent`.
        Completed: Informs;
    }

    "Pods and revisions" {
        /// More updated Pods [keep restarting](../guides/steps.md#pods-that-restart) than `failureThreshold`
        /// allows; a StatefulsetRollout allows none. Read `kubectl logs --previous`, then abort or release a
        /// fix.
        PodsRestarting: Blocks, ReadCrashLog;
        /// A Rollout waits after a step, and more updated Pods are down than `failureThreshold` allows.
        PodsNotReady: Blocks, DescribePod;
        /// Under `OrderedReady`, the controller creates no Pod while one with a lower ordinal is unready. Fix
        /// that Pod.
        LowerPodNotReady: Blocks, FixPod;
        /// There was no progress within [the deadline](../operate/stuck.md#the-deadline-has-passed).
        ProgressDeadlineExceeded: Informs, RollBackOrRetry;
        /// [`onFailure: RollBack`](../guides/rollback.md#automatically) has restored the stable revision.
        /// Release a fix, or clear the failure with `sluice retry`.
        RolledBack: Informs;
        /// Argo CD or Flux has applied a revision again that `onFailure` or an abort took back, and it is
        /// kept from the Pods. Apply a fixed template, revert to the stable one, or release it again with
        /// `sluice retry`. Where the webhook has [kept the stable template](webhooks.md#a-rejected-revision),
        /// your tool may not apply a revert; follow it with `sluice retry` then.
        RevisionRejected: BlocksUntilFixed;
        /// The workload was scaled to one Pod or none before the updated Pods had come up, and the deadline
        /// stands still. Scale it to 2 or more, or abort. To update the last Pod without a canary, run
        /// `sluice approve --step` with a step of all Pods, or `sluice retry` on a StatefulsetRollout.
        TooFewReplicas: Blocks, ScaleUpOrRollBack;
        /// Pods run several revisions, and [the record of the stable one is
        /// lost](../operate/backup.md#without-a-checkpoint).
        StableRevisionUnknown: BlocksUntilFixed, NameTarget;
        /// A Pod [leaked](../guides/version-leak.md) under `versionLeak: Pause`. Continue with `sluice retry`
        /// or another `versionLeak`, or roll back. `sluice resume` does not end this pause.
        LeakFound: PausesUntilAccepted, AcceptLeak;
        /// Under `versionLeak: Prevent`, the StatefulSet was scaled to 0, so all Pods will start updated, and
        /// the rollout pauses. Apply the earlier template before you scale up, or accept it with `sluice
        /// retry` or another `versionLeak`.
        HoldLost: BlocksUntilFixed, AcceptLeak;
        /// `versionLeak: Prevent` needs all Pods ready at one revision. For this rollout, set `percent: 100`
        /// or `versionLeak: Report`.
        CannotHold: BlocksUntilFixed, StopPreventingLeaks;
    }

    /// These come from the [RolloutCheck](rolloutcheck.md) that a rollout names. `sluice get` shows each
    /// check's numbers.
    "Checks" {
        /// A StatefulsetRollout waits for the first look of its step, or for the pass.
        WaitingForChecks: Informs;
        /// The updated Pods are worse than a check allows, and neither a recovery nor removing the checks
        /// clears that. `onFailure: RollBack` rolls back at once. Otherwise run `sluice abort`, watch a fresh
        /// duration with `sluice retry`, or override the step with `sluice approve --skip-checks --note
        /// TEXT`.
        CheckFailed: BlocksUntilFixed, RetrySkipOrAbort;
        /// A check can neither pass nor fail: it is borderline, has no data, a bad query or no address, or
        /// Prometheus does not answer. Sluice keeps looking and continues by itself. It never rolls back for
        /// this, but updated Pods that are down still run into the deadline.
        CheckInconclusive: Blocks, WaitOrSkipChecks;
    }

    "Budgets and evictions" {
        /// Something else uses up the budget. Fix the unready Pods, wait for the drain or the other rollout,
        /// or widen the budget. A refused eviction is retried after 10 s, or five times
        /// `--reconcile-interval` if that is longer.
        BudgetExhausted: BlocksBriefly, FixPodOrRaiseMaxUnavailable;
        /// The budget requires every Pod to be healthy. Set `maxUnavailable` to at least 1, or `minAvailable`
        /// below the number of Pods.
        BudgetNeverAllows: BlocksUntilFixed, RaiseMaxUnavailable;
        /// The disruption controller has not seen the budget's last change yet, or cannot compute it, often
        /// because it selects Pods without a scalable owner.
        BudgetNotReady: BlocksBriefly;
        /// The Eviction API refuses Pods that two budgets select. Delete one, or narrow its selector.
        AmbiguousBudget: BlocksUntilFixed, KeepOneBudget;
        /// The budget refuses to evict an unready old Pod. Give it `unhealthyPodEvictionPolicy: AlwaysAllow`,
        /// or set `unhealthyPods: Replace` in a StatefulsetRollout.
        UnhealthyPodsHoldBudget: Blocks, AllowUnhealthyOrDelete;
        /// A policy, a missing permission or a webhook refuses the eviction, with whatever code; or that
        /// webhook is down; or the request has failed five times in a row. The message quotes the answer.
        /// Sluice asks again after 10 s or more, and the time counts from the first refusal.
        EvictionRefused: Blocks;
        /// The API server returned 429. Sluice waits as long as it asks, or 5 s. If this is frequent, check
        /// API Priority and Fairness.
        ApiServerBusy: BlocksBriefly;
    }

    "Nodes and groups" {
        /// [Stranded Pods](../guides/nodes.md#stranded-pods) use up the pace, hold the next zone or the
        /// leader, or are too many to end with. Repair, uncordon or replace their Nodes, or let more Pods be
        /// down.
        NodeUnavailable: BlocksBriefly, FixNodes;
        /// A DaemonSet's template [no longer fits Nodes](../guides/nodes.md#a-daemonset-that-loses-nodes)
        /// that the stable one runs on. Roll back, or accept that with `sluice retry`.
        NodesLost: BlocksUntilFixed, RollBackOrAcceptLostNodes;
        /// Another member of the [group](../guides/groups.md) has the turn. No deadline runs.
        WaitingForTurn: Informs;
        /// Another member of the group has a Pod down. Fix it, or remove `sluice.dev/group` from one of the
        /// two.
        GroupMemberDown: BlocksBriefly, FixPodOrLeaveGroup;
    }

    /// These come from the rollout's [annotations for pace and order](../guides/pace-and-order.md). Removing
    /// one takes effect at once: `kubectl annotate KIND NAME sluice.dev/update-by-`.
    "Domains, leaders and the limit" {
        /// Old Pods that are not ready use up `sluice.dev/max-unavailable`. Fix them, or raise it. An unready
        /// leader that uses up the pace has this reason too, because it goes last.
        MaxUnavailableReached: BlocksBriefly, FixPodOrRaiseLimit;
        /// A Pod is down outside the domain whose turn it is under `sluice.dev/update-by`, so no ready Pod is
        /// evicted, even in a rollback. The deadline keeps running, except in a StatefulsetRollout's
        /// rollback. Fix the Pod, or remove the annotation.
        OtherDomainDown: BlocksBriefly, FixPodOrRemoveUpdateBy;
        /// Neither a Pod nor its Node has the label that `sluice.dev/update-by` names. Add the label, or
        /// correct or remove the annotation. A rollback is not blocked, and evicts one ready Pod at a time.
        DomainLabelMissing: Blocks, LabelOrRemoveUpdateBy;
        /// The operator is reading the labels of the Nodes.
        WaitingForNodes: Informs;
        /// The Pods do not have the label that `sluice.dev/update-by` names, and the operator may not `list`
        /// and `watch` Nodes. Grant [the permission](permissions.md), or remove the annotation. A rollback is
        /// not blocked, and evicts one ready Pod at a time.
        NodesForbidden: BlocksUntilFixed, AllowNodesOrRemoveUpdateBy;
        /// `sluice.dev/update-by` and `sluice.dev/update-last` need Sluice to choose the Pods, but a
        /// partition or a Deployment does. Remove them. To keep them, use `versionLeak: Report` or `Pause` in
        /// a StatefulsetRollout; under a Rollout, roll back and give the workload the update strategy
        /// `OnDelete`. A rollback is not blocked.
        CannotChoosePods: BlocksUntilFixed, RemoveOrder;
        /// One of the three annotations cannot be read, and no webhook refused it. Correct or remove it. A
        /// rollback is not blocked, and evicts one ready Pod at a time.
        InvalidAnnotation: BlocksUntilFixed, RemoveAnnotation;
    }

    "The workload" {
        /// The StatefulSet was deleted, and the rollout has failed. Any change of the rollout's spec, such as
        /// `sluice retry`, recreates it.
        StatefulSetDeleted: Informs, Recreate;
        /// The API server rejects the StatefulSet, and the rollout has failed. Correct `spec.statefulset`. To
        /// change an immutable field, run `kubectl delete statefulset NAME --cascade=orphan`, then `sluice
        /// retry`; reapplying the same manifest is not enough. The Pods keep running and are adopted.
        InvalidStatefulSet: Informs, CorrectStatefulSet;
        /// A missing [permission](permissions.md), a quota, another webhook or a terminating namespace
        /// refuses the write.
        CannotWriteStatefulSet: Blocks;
        /// The same holds for a Rollout's workload, its ReplicaSets, its Pods' labels or its [canary
        /// Deployment](../guides/canary.md#the-second-deployment).
        CannotWriteWorkload: Blocks;
        /// The template changed again during a [blue-green release](../guides/blue-green.md), and gets no
        /// Pods. Roll back and apply it again, or return to the template that is being released.
        ThirdVersionHeld: BlocksUntilFixed, RollBack;
        /// Remove `paused: true` from the Kruise workload, or resume [the Deployment that you
        /// paused](../workloads/deployment.md#your-own-pause).
        WorkloadPaused: BlocksUntilFixed, UnpauseWorkload;
        /// Another StatefulsetRollout has this StatefulSet, or an Advanced StatefulSet has its name, so that
        /// their Pods' names would collide. Delete one of the two, or choose another name.
        OwnedByAnother: BlocksUntilFixed, DeleteOwner;
        /// An annotation `rollouts.kruise.io/original-*` is missing, unreadable or contradicts another.
        /// Correct it, or apply [your own values](../workloads/min-ready-seconds.md#your-own-values) again.
        MinReadyDegradedMissingAnnotations: BlocksUntilFixed, RestoreAnnotations;
        /// The Deployment was switched to `Recreate` under the MinReadySeconds strategy. Set `RollingUpdate`
        /// again.
        MinReadyDegradedDriftDetected: BlocksUntilFixed, UseRollingUpdate;
    }

    /// Only a Rollout with [`trafficRoutings`](rollout.md#traffic-routing) has these. While one blocks, no
    /// further step begins, unless all routed steps are behind it. Those from `UnknownIngressController` on
    /// are [warnings](../guides/traffic.md#what-is-refused-and-what-is-warned-of) in
    /// `status.trafficWarnings`.
    "Traffic" {
        /// The operator may not read or change Services and routes. The message names the [chart value or
        /// flag](../install/helm.md#traffic-routing) that allows it.
        TrafficForbidden: BlocksUntilFixed;
        /// A Service or route does not exist, or the CRD of its kind is missing or too old.
        /// Create it, or correct `trafficRoutings`. That field cannot change during a release, so abort
        /// first.
        TrafficTargetNotFound: Blocks;
        /// The objects exist, but cannot carry the steps. For example, the route does not lead to the
        /// Service, another object has the name `<service>-canary`, or a step's matches would exceed the
        /// limits of an HTTPRoute. It also blocks a share that [would not
        /// work](../guides/traffic.md#what-is-refused-and-what-is-warned-of). The message names the object
        /// and the change that it needs.
        CannotRoute: BlocksUntilFixed;
        /// No Pod of the stable revision is ready, so the Service is unpinned and the other Pods get all
        /// requests. The pin returns with a third of the replicas. If the new version is the fix, jump to a
        /// step without routing or with `traffic: 100%`: `sluice approve NAME --step N`.
        StableDown: Blocks;
        /// After a jump back or a third version, less than a third of the replicas is ready at the stable
        /// revision. A pin would overload those. Roll back, or jump to a step without routing. A step that
        /// updates every Pod by its size, as with one replica, reports this and goes on.
        TooFewStablePods: Blocks;
        /// No updated Pod is ready, so the step's share goes to the stable Pods. It returns with a ready Pod,
        /// and a share of 100% with three quarters of the step's Pods.
        CanaryDown: Informs;
        /// Sluice is changing the Service or its routes.
        RoutingPending: Informs;
        /// Another writer has removed the pin or the weights, and Sluice writes them again. If it repeats,
        /// see [GitOps](../guides/gitops.md).
        RoutingUndone: Informs;
        /// A third version waits while the Pods of the second go back to the stable revision.
        AbandonedPodsServe: Informs;
        /// The IngressClass is missing, its controller is not known to read canary annotations, or
        /// `classType` overrides the refusal. Measure a step's share, or use an HTTPRoute.
        UnknownIngressController: Informs;
        /// The operator may not read IngressClasses, BackendTLSPolicies or OpenKruise Rollouts' scripts, so
        /// it cannot refuse what will not work. Grant it [the permission](permissions.md). A look-up that has
        /// not loaded within 10 s counts too.
        LookupForbidden: Informs;
        /// The Service also selects another workload's Pods, which get no requests while it is pinned. Give
        /// each workload its own Service.
        SharedService: Informs;
        /// A VirtualService routes to a subset with only some of the workload's Pods, and that subset's share goes
        /// to all new Pods. If the Pods differ in role, give each role its own Service.
        PartialSubset: Informs;
        /// Another VirtualService of the same host, or a DestinationRule in another namespace, may not work as usual
        /// during a routed step. The message names it, and the remedy.
        SharedHost: Informs;
        /// A disruption budget counts old and new Pods together, so in a routed step a drain may evict every
        /// old one, or more than usual. In batches, allow fewer disruptions. In the canary style, set
        /// `maxUnavailable` to a number. In blue-green, add the old `pod-template-hash` to its selector
        /// during the release.
        SharedBudget: Informs;
        /// A Gateway was behind on the HTTPRoute before the release, or did not confirm a rollback. Sluice
        /// waits only for the grace period. Check its controller, or remove that parent from the route.
        StaleRouteStatus: Informs;
    }

    "Consul" {
        /// [Consul](../guides/consul.md#what-holds-a-rollout) has not answered yet.
        WaitingForDiscovery: Informs;
        /// Consul does not answer, or the token may not read the service. No Pod is evicted, and the deadline
        /// stands still. To continue or roll back without Consul, remove `spec.serviceDiscovery`.
        DiscoveryUnreachable: Blocks, RestoreDiscovery;
        /// A service disappeared from Consul during the rollout. Register it again, or remove it from
        /// `serviceNames`.
        ServiceVanished: Blocks, RestoreService;
        /// [No instance belongs to a Pod](../guides/consul.md#which-instance-is-a-pods), and the deadline
        /// stands still. Register each Pod, or remove the service from `serviceNames`.
        ServiceUnmatched: BlocksUntilFixed, RegisterPods;
    }

    "A Rollout's progress" {
        /// A release is starting.
        Initializing: Informs;
        /// The release is working through its steps.
        InRolling: Informs;
        /// The spec has `paused: true`.
        Paused: Informs;
        /// All steps are done, and the workload is being handed back.
        Finalising: Informs;
        /// The release was rolled back, and the workload is being handed back.
        Cancelling: Informs;
        /// Deletion is under way.
        InTerminating: Informs;
        /// `disabled: true` has ended the release.
        Disabled: Informs;
        /// The release is waiting, within its deadline.
        Waiting: Informs;
    }

    /// [Its conditions](rollout.md#conditions) report these, and the message has the fix.
    "A Rollout's setup" {
        /// The Rollout asks for an unsupported feature, or an earlier version refused it and its rollback
        /// [waits for an edit](../install/upgrade.md#rollouts-that-were-refused).
        NotServed: Informs;
        /// An earlier version refused the Rollout. Its release
        /// [waits for an edit or a rollback](../install/upgrade.md#rollouts-that-were-refused).
        HeldAfterUpgrade: Informs;
        /// The steps, batches or routing cannot be followed.
        InvalidPlan: Informs;
        /// Another Rollout manages the workload.
        WorkloadTaken: Informs, KeepOneRollout;
        /// The workload is of a kind that cannot be released, or is a StatefulSet that belongs to a
        /// StatefulsetRollout.
        UnsupportedWorkload: Informs;
        /// The manager of OpenKruise Rollouts is running.
        OtherManager: Informs, StopOtherManager;
        /// A BatchRelease of this name belongs to somebody else.
        ReleaseTaken: Informs, DeleteOrRenameRollout;
        /// The operator runs without its webhook.
        NoWebhook: Informs, EnableWebhook;
        /// Another writer keeps removing the label that the webhook selects by.
        LabelRemoved: Informs, AddLabelToManifest;
        /// The workload does not exist.
        WorkloadNotFound: Informs;
        /// The release has no revision to go back to.
        NoStableRevision: Informs;
    }

    "A BatchRelease's conditions" {
        /// A BatchRelease is starting.
        Beginning: Informs;
        /// The workload is being taken over.
        TakingOver: Informs;
        /// Pods are being updated.
        Moving: Informs;
        /// A ReplicaSet is being scaled.
        Sizing: Informs;
        /// Labels or annotations are being written.
        Labelling: Informs;
        /// The batch is ready.
        BatchReady: Informs;
        /// The next batch is starting.
        NextBatch: Informs;
        /// The template is no longer the one being released.
        TemplateChanged: Informs, ReplaceRelease;
        /// The release is ending, and the workload stays held.
        LettingGo: Informs;
        /// The workload is being handed back.
        GivingBack: Informs;
        /// The `rollingStyle` is not supported.
        UnsupportedStyle: Informs, UsePartitionStyle;
        /// The plan is empty.
        NoBatches: Informs;
        /// More Pods are updated than the batch allows.
        MoreThanTheBatch: Informs;
        /// Pods run a revision that a later change replaced.
        SupersededPods: Informs;
        /// The annotation with the user's strategy is unreadable.
        AnnotationSpoilt: Informs, ReapplyStrategy;
        /// The MinReadySeconds strategy is running a batch.
        MinReadyBatching: Informs;
    }

    "A StatefulsetRollout's other conditions" {
        /// Every Pod is available.
        AllPodsAvailable: Informs;
        /// Some Pods are not available.
        PodsNotAvailable: Informs;
        /// Nothing blocks the rollout.
        NotBlocked: Informs;
        /// Pods were updated outside any step.
        PodsLeaked: Informs;
        /// No Pod was updated outside a step.
        NoLeak: Informs;
        /// The rollout names an integration that the operator lacks.
        NotConfigured: Informs;
        /// A service that the rollout names does not exist.
        ServiceNotFound: Informs;
    }
}
