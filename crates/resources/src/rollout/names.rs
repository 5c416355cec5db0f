//! The annotations, labels and finalizers of the group `rollouts.kruise.io`.
//!
//! They are public API: other tools (`kubectl kruise`, Argo CD, scripts) read and write them.

/// The API group.
pub const GROUP: &str = "rollouts.kruise.io";

/// Annotation of a v1alpha1 Rollout (and of a BatchRelease): `partition` or `canary`, in any case;
/// none means canary for a Deployment and partition for all other kinds.
pub const ROLLING_STYLE: &str = "rollouts.kruise.io/rolling-style";

/// Annotation of a v1alpha1 Rollout: the TrafficRouting that v1beta1 has as `trafficRoutingRef`.
pub const TRAFFIC_ROUTING: &str = "rollouts.kruise.io/trafficrouting";

/// Sluice's annotation for data that an API version cannot express; see [`super::convert`].
pub const CONVERSION: &str = "sluice.dev/conversion";

/// Annotation of a workload during a release, JSON `{"rolloutName":"…"}`. Its presence marks the
/// release.
pub const IN_PROGRESSING: &str = "rollouts.kruise.io/in-progressing";

/// Annotation of a workload under a BatchRelease: its owner reference as JSON.
pub const CONTROL_INFO: &str = "batchrelease.rollouts.kruise.io/control-info";

/// Annotation of a Rollout: the hash of its plan.
pub const PLAN_HASH: &str = "rollouts.kruise.io/hash";

/// Label with a release's id, set on a workload by the user and on its Pods by us. OpenKruise's
/// webhook also reads a workload annotation of this name.
pub const ROLLOUT_ID: &str = "rollouts.kruise.io/rollout-id";

/// Label of a Pod: the batch that it was updated in, counted from 1.
pub const BATCH_ID: &str = "rollouts.kruise.io/rollout-batch-id";

/// Label of a Pod: the id of the release for which it needs no update, in a roll back in batches.
pub const NO_NEED_UPDATE: &str = "rollouts.kruise.io/no-need-update";

/// Annotation that a user sets on a Rollout, copied to its BatchRelease: `true` rolls back through
/// the steps.
pub const ROLLBACK_IN_BATCH: &str = "rollouts.kruise.io/rollback-in-batch";

/// Label of a workload that a Rollout names: `deployment`, `statefulset`, `daemonset` or `cloneset`.
/// The webhooks select by it.
pub const WORKLOAD_TYPE: &str = "rollouts.kruise.io/workload-type";

/// Label of a Deployment in release: the pod-template-hash of its stable ReplicaSet.
pub const STABLE_REVISION: &str = "rollouts.kruise.io/stable-revision";

/// Annotation of a Deployment: `{rollingStyle, rollingUpdate, paused, partition}` as JSON.
pub const DEPLOYMENT_STRATEGY: &str = "rollouts.kruise.io/deployment-strategy";

/// Annotation of a Deployment: `{updatedReadyReplicas, expectedUpdatedReplicas}` as JSON.
pub const DEPLOYMENT_EXTRA_STATUS: &str = "rollouts.kruise.io/deployment-extra-status";

/// Annotation of a Deployment under the MinReadySeconds strategy: the `minReadySeconds` to restore.
pub const ORIGINAL_MIN_READY: &str = "rollouts.kruise.io/original-min-ready-seconds";

/// The same for `progressDeadlineSeconds`.
pub const ORIGINAL_PROGRESS_DEADLINE: &str =
    "rollouts.kruise.io/original-progress-deadline-seconds";

/// The same for `maxUnavailable`.
pub const ORIGINAL_MAX_UNAVAILABLE: &str = "rollouts.kruise.io/original-max-unavailable";

/// Sluice's annotation with those three values at the start of the release, as JSON. They set its pace.
pub const INITIAL_AVAILABILITY: &str = "sluice.dev/initial-availability";

/// Sluice's annotation with the `maxUnavailable` that the release has set. Any other value is the user's.
pub const HELD_MAX_UNAVAILABLE: &str = "sluice.dev/held-max-unavailable";

/// Sluice's annotation under the MinReadySeconds strategy: the hash of a template that all Pods run already.
/// While the Deployment has that template, there is nothing to hold.
pub const UNCHANGED_TEMPLATE: &str = "sluice.dev/unchanged-template";

/// Annotation of a Deployment or CloneSet in a blue-green release: the user's `maxUnavailable`, `maxSurge`,
/// `minReadySeconds` and `progressDeadlineSeconds` as JSON, and a CloneSet's `partition` and `paused`.
pub const ORIGINAL_DEPLOYMENT_STRATEGY: &str = "rollouts.kruise.io/original-deployment-strategy";

/// Sluice's annotation in a blue-green release: `{"maxSurge", "open"}` as JSON. The operator writes it together
/// with those fields, so any other value is the user's.
pub const HELD_SURGE: &str = "sluice.dev/held-surge";

/// Sluice's annotation of a paused Deployment: `user` if it was paused before the change, `release` if the
/// MinReadySeconds strategy or blue-green has paused it.
pub const PAUSED_BY: &str = "sluice.dev/paused-by";

/// Label `true` of a Deployment whose ReplicaSets we scale.
pub const CONTROLLED_BY_ADVANCED: &str =
    "rollouts.kruise.io/controlled-by-advanced-deployment-controller";

/// Sluice's label `true` of a Deployment that is held in the canary style. It is no annotation, because
/// Kubernetes would copy that to the ReplicaSets and back.
pub const CANARY_STYLE: &str = "sluice.dev/canary-style";

/// Label of a canary Deployment: the name of the Deployment that it copies.
pub const CANARY_DEPLOYMENT: &str = "rollouts.kruise.io/canary-deployment";

/// Sluice's annotation of a canary Deployment: the hash of the template that it copies, before any patch.
pub const CANARY_TEMPLATE: &str = "sluice.dev/canary-template";

/// Finalizer of a canary Deployment.
pub const CANARY_FINALIZER: &str = "finalizer.rollouts.kruise.io/batch-release";

/// Annotation of a native DaemonSet: `{"canary-revision", "stable-revision"}` as JSON.
pub const DAEMONSET_REVISION: &str = "rollouts.kruise.io/daemonset-revision";

/// Annotation of a native DaemonSet: `{"partition", "batch-revision"}` as JSON.
pub const DAEMONSET_ADVANCED_CONTROL: &str = "rollouts.kruise.io/daemonset-advanced-control";

/// Annotation of a native DaemonSet: the type of its update strategy before the release.
pub const DAEMONSET_ORIGINAL_STRATEGY: &str =
    "rollouts.kruise.io/daemonset-original-update-strategy";

/// Sluice's annotation on a workload held by a partition: its previous `updateStrategy`, as JSON.
pub const ORIGINAL_STRATEGY: &str = "sluice.dev/original-update-strategy";

/// Sluice's annotation with the partition that holds a workload, as a number or a percentage. The
/// operator writes it together with the partition, so the webhook can recognise and revert a
/// partition that someone else lowers.
pub const HELD_PARTITION: &str = "sluice.dev/held-partition";

/// Sluice's annotation on a BatchRelease: `true` pauses it, even in the middle of a batch.
pub const PAUSED: &str = "sluice.dev/paused";

/// Annotation of ours, of a workload that `sluice abort` handed back without the operator: the resourceVersion
/// that this update replaced. It exempts that one update from the webhook. The operator removes it.
pub const ABORTED: &str = "sluice.dev/aborted";

/// Sluice's annotation on a workload whose release was aborted: this one rollback ignores
/// [`ROLLBACK_IN_BATCH`].
pub const SKIP_STEPS: &str = "sluice.dev/skip-steps";

/// Sluice's annotation on a workload or StatefulsetRollout after a rollback: the paths in the Pod template that
/// the user's tool may fail to change again, as a JSON list.
pub const RESTORED_FIELDS: &str = "sluice.dev/restored-fields";

/// Label of a RolloutHistory: the name of its Rollout.
pub const ROLLOUT_NAME: &str = "rollouts.kruise.io/rollout-name";

/// Finalizer of a Rollout.
pub const ROLLOUT_FINALIZER: &str = "rollouts.kruise.io/rollout";

/// Finalizer of a BatchRelease.
pub const BATCH_RELEASE_FINALIZER: &str = "rollouts.kruise.io/batch-release-finalizer";

/// Label of a Pod: the revision of a StatefulSet, DaemonSet or CloneSet; put on Pods of Deployments
/// too during a release.
pub const CONTROLLER_REVISION_HASH: &str = "controller-revision-hash";

/// Label of a Pod of a Deployment, by Kubernetes.
pub const POD_TEMPLATE_HASH: &str = "pod-template-hash";

/// The Lease of the OpenKruise Rollouts manager. While it is renewed, that manager drives the
/// workloads.
pub const KRUISE_LEASE: &str = "71ddec2c.kruise.io";
