//! What a user can do about a cause.

use std::fmt;

use crate::annotation::{GROUP, MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST};
use crate::world::ObjectName;

const FIX_NODES: &str = "repair, uncordon or replace the Nodes";

/// A way out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the wording below explains each variant")]
pub enum Remedy {
    FixPod,
    FixPodOrRaiseMaxUnavailable,
    ReadCrashLog,
    DescribePod,
    RollBack,
    RollBackOrRetry,
    ScaleUpOrRollBack,
    NameTarget,
    Pace(Pacing),
    RaiseMaxUnavailable,
    LowerMinAvailable,
    UseAbsoluteMinAvailable,
    KeepOneBudget,
    AllowUnhealthyOrDelete,
    AllowUnhealthyOrReplace,
    DeleteHigherPods,
    StopPreventingLeaks,
    AcceptLeak,
    RestoreDiscovery,
    RestoreService,
    RegisterPods,
    CorrectStatefulSet,
    Recreate,
    DeleteOwner,
    DeleteNamesakeOrUseRollout,
    KeepOneRollout,
    DeleteOrRenameRollout,
    UseRollingUpdate,
    UsePartitionStyle,
    PatchOtherLabel,
    UnpauseWorkload,
    ResumeDeployment,
    ReplaceRelease,
    ReapplyStrategy,
    RestoreAnnotations,
    StopOtherManager,
    EnableWebhook,
    AddLabelToManifest,
    FixPodOrRaiseLimit,
    FixPodOrRemoveUpdateBy,
    LabelOrRemoveUpdateBy,
    AllowNodesOrRemoveUpdateBy,
    RemoveUpdateBy,
    RemoveUpdateLast,
    RemoveOrder,
    UseOnDeleteOrRemoveOrder,
    ReportLeaksOrRemoveOrder,
    RemoveAnnotation,
    RetrySkipOrAbort,
    WaitOrSkipChecks,
    FixNodes,
    FixNodesOrWidenBudget,
    FixNodesOrRaiseLimit,
    FixNodesOrRaiseMaxUnavailable,
    FixPodOrLeaveGroup,
    RollBackOrAcceptLostNodes,
}

impl Remedy {
    /// The annotation that makes ready Pods wait for one that is down, if this remedy removes it.
    pub(crate) fn lifts(self) -> Option<&'static str> {
        match self {
            Self::FixPodOrRemoveUpdateBy | Self::RemoveUpdateBy => Some(UPDATE_BY),
            Self::RemoveUpdateLast => Some(UPDATE_LAST),
            _ => None,
        }
    }

    /// The remedy in words, for the object that the cause concerns.
    pub fn text(self, object: &ObjectName) -> String {
        let ObjectName { kind, namespace, name, container } = object;
        match self {
            Self::FixPod => "fix that Pod".into(),
            Self::FixPodOrRaiseMaxUnavailable => {
                format!("fix that Pod, or raise maxUnavailable of the {kind}")
            }
            Self::ReadCrashLog => {
                let container =
                    container.as_ref().map(|it| format!(" -c {it}")).unwrap_or_default();
                format!(
                    "check `kubectl logs --previous {name}{container} -n {namespace}`, or roll back"
                )
            }
            Self::DescribePod => {
                format!("check `kubectl describe pod {name} -n {namespace}`, or roll back")
            }
            Self::EnableWebhook => "start the operator with --webhook-bind-address".into(),
            Self::AddLabelToManifest => {
                "add that label, with the value that Sluice gives it, to the workload's manifest".into()
            }
            Self::Pace(pacing) => pacing.to_string(),
            Self::RollBack => "roll back".into(),
            Self::RollBackOrRetry => {
                "roll back by applying the earlier template, or try again with a new \
                     rolloutIdentity"
                    .into()
            }
            Self::ScaleUpOrRollBack => "scale it to 2 or more, or roll back".into(),
            Self::NameTarget => {
                "choose one with `sluice undo --to-revision`, or apply a new template".into()
            }
            Self::RaiseMaxUnavailable => "set maxUnavailable to at least 1".into(),
            Self::LowerMinAvailable => {
                "lower minAvailable, or put maxUnavailable of at least 1 in its place".into()
            }
            Self::UseAbsoluteMinAvailable => "give it minAvailable as a number".into(),
            Self::KeepOneBudget => "delete one or narrow its selector".into(),
            Self::AllowUnhealthyOrDelete => {
                "set its unhealthyPodEvictionPolicy to AlwaysAllow, or delete the Pod".into()
            }
            Self::AllowUnhealthyOrReplace => {
                "set its unhealthyPodEvictionPolicy to AlwaysAllow, or unhealthyPods: Replace in \
                     the rollout"
                    .into()
            }
            Self::DeleteHigherPods => "delete the Pods above it by hand, or roll back".into(),
            Self::StopPreventingLeaks => {
                "set percent to 100, or versionLeak to Report for this rollout".into()
            }
            Self::AcceptLeak => {
                "to continue, set a new rolloutIdentity or change versionLeak".into()
            }
            Self::RestoreDiscovery => {
                "fix that, or remove spec.serviceDiscovery to continue without it".into()
            }
            Self::RestoreService => {
                "bring it back, or remove it from serviceDiscovery.serviceNames".into()
            }
            Self::RegisterPods => {
                "register each Pod with its IP address or the metadata pod-uid, or remove the service \
                     from serviceDiscovery.serviceNames"
                    .into()
            }
            Self::CorrectStatefulSet => "correct spec.statefulset".into(),
            Self::Recreate => {
                "to create it again, change the rollout's spec or rolloutIdentity".into()
            }
            Self::DeleteOwner => format!("delete that one, or name another {kind}"),
            Self::DeleteNamesakeOrUseRollout => {
                "delete that workload, or name another StatefulSet; to release it as it is, \
                     create a Rollout (rollouts.kruise.io) for it in place of this resource"
                    .into()
            }
            Self::KeepOneRollout => "delete one of the two".into(),
            Self::DeleteOrRenameRollout => "delete it, or give the Rollout another name".into(),
            Self::UseRollingUpdate => "set spec.strategy.type to RollingUpdate".into(),
            Self::UsePartitionStyle => "set it to Partition".into(),
            Self::PatchOtherLabel => {
                "remove that label from the patch, or use one that the selector does not name".into()
            }
            Self::UnpauseWorkload => "remove `paused: true` from its updateStrategy".into(),
            Self::ResumeDeployment => {
                format!("to begin it: kubectl rollout resume deployment/{name} -n {namespace}")
            }
            Self::ReplaceRelease => {
                "a Rollout starts the next release by itself; without one, delete this \
                     BatchRelease and create another"
                    .into()
            }
            Self::ReapplyStrategy => format!("apply its own strategy to the {kind} again"),
            Self::RestoreAnnotations => format!(
                "to continue, correct the annotations rollouts.kruise.io/original-*, or apply your own values \
                 of these fields to the {kind} again"
            ),
            Self::StopOtherManager => "stop it, and Sluice continues where it left off".into(),
            Self::FixPodOrRaiseLimit => format!("fix that Pod, or raise the rollout's annotation {MAX_UNAVAILABLE}"),
            Self::FixPodOrRemoveUpdateBy => format!("fix that Pod, or {}", remove(UPDATE_BY)),
            Self::LabelOrRemoveUpdateBy => format!("add the label, or {}", remove(UPDATE_BY)),
            Self::AllowNodesOrRemoveUpdateBy => {
                format!("let its service account list and watch nodes, or {}", remove(UPDATE_BY))
            }
            Self::RemoveUpdateBy => format!("to go on without waiting, {}", remove(UPDATE_BY)),
            Self::RemoveUpdateLast => format!("to go on without waiting, {}", remove(UPDATE_LAST)),
            Self::FixNodes => FIX_NODES.into(),
            Self::FixNodesOrWidenBudget => format!("{FIX_NODES}, or let the PodDisruptionBudget allow more"),
            Self::FixNodesOrRaiseLimit => format!("{FIX_NODES}, or raise the rollout's annotation {MAX_UNAVAILABLE}"),
            Self::FixNodesOrRaiseMaxUnavailable => format!("{FIX_NODES}, or raise maxUnavailable of the {kind}"),
            Self::FixPodOrLeaveGroup => format!("fix that member, or {}", remove(GROUP)),
            Self::RollBackOrAcceptLostNodes => {
                "roll back with `sluice abort`, or accept the loss with `sluice retry`".into()
            }
            Self::RemoveOrder => "remove that from the rollout's annotations".into(),
            Self::UseOnDeleteOrRemoveOrder => format!(
                "remove that from the rollout's annotations, or roll back and give the {kind} the \
                 updateStrategy OnDelete"
            ),
            Self::ReportLeaksOrRemoveOrder => {
                "remove that from the rollout's annotations, or set versionLeak to Report or Pause".into()
            }
            Self::RemoveAnnotation => "or else remove the annotation".into(),
            Self::RetrySkipOrAbort => {
                "roll back with `sluice abort`, watch again with `sluice retry`, or override with \
                     `sluice approve --skip-checks`"
                    .into()
            }
            Self::WaitOrSkipChecks => {
                "the rollout continues once that clears, or with `sluice approve --skip-checks`".into()
            }
        }
    }
}

fn remove(annotation: &str) -> String {
    format!("remove the rollout's annotation {annotation}")
}

/// Why Pods are updated one at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pacing {
    /// No disruption budget selects them, and no annotation sets a limit.
    NoBudget,
    /// The StatefulSet creates them in order.
    OrderedReady,
}

impl fmt::Display for Pacing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoBudget => write!(
                f,
                "no PodDisruptionBudget selects the Pods, so they are updated one at a time; to go faster, \
                 create one or give the rollout the annotation {MAX_UNAVAILABLE}"
            ),
            Self::OrderedReady => {
                f.write_str("podManagementPolicy OrderedReady updates Pods one at a time")
            }
        }
    }
}
