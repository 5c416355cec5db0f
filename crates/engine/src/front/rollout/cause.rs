//! Why a Rollout is where it is.

use super::LostNodes;
use crate::explain::{causes, pods};
use crate::reason::Reason;

causes! {
    /// The condition `Progressing`. Where OpenKruise Rollouts has the same stage, the wording is theirs on
    /// purpose: scripts match on it.
    pub(super) enum Progress about object;

    Initializing => Reason::Initializing,
        "Rollout is in Progressing";
    Restarting => Reason::Initializing,
        "Workload is continuous release";
    Rolling => Reason::InRolling,
        "Rollout is in Progressing";
    Step { step: u32, of: u32, activity: StepActivity } => activity.reason(),
        "Rollout is in step({step}/{of}), and {}", activity.text(object);
    Paused => Reason::Paused,
        "Rollout has been paused, you can resume it by kube-cli";
    ThirdVersion => Reason::InRolling,
        "new version releasing detected in the progress of blue-green release, please rollback first";
    Finalising => Reason::Finalising,
        "Rollout has been completed and some closing work is being done";
    Cancelling => Reason::Cancelling,
        "The workload has been rolled back and the rollout process will be canceled";
    Succeeded => Reason::Completed,
        "Rollout progressing has been completed";
    Cancelled => Reason::Completed,
        "Rollout progressing has been canceled";
    Disabled => Reason::Disabled,
        "Rollout is disabled";
}

causes! {
    /// What the current step is doing.
    pub(super) enum StepActivity about object;

    Updating => Reason::InRolling,
        "upgrade workload to new version";
    Routing => Reason::InRolling,
        "routes its traffic";
    TimedPause { seconds: u32 } => Reason::InRolling,
        "wait duration({seconds} seconds) to enter the next step";
    Diverged => Reason::InRolling, "its pause stands still until its share of the requests is in effect";
    ExtendedPause { seconds: u32 } => Reason::InRolling,
        "waits until its restarted Pods have stayed ready for {seconds} seconds";
    NoCanary => Reason::InRolling,
        "its pause starts when an updated Pod is ready; if the workload is too small for one, scale it up \
         or approve the step";
    AwaitingApproval => Reason::InRolling,
        "you need manually confirm to enter the next step";
    Approved => Reason::InRolling,
        "continues when its Pods are ready";
    Checking => Reason::InRolling,
        "waits for its checks";
    PlanWaits => Reason::InRolling,
        "the changed steps apply when its checks have passed";
}

causes! {
    /// The condition `Blocked`, for problems that a user must fix before any release can run.
    pub(super) enum Obstacle about object;

    OtherManager { holder: String } => Reason::OtherManager,
        "the manager of OpenKruise Rollouts runs on this cluster ({holder})";
    NotServed { error: String } => Reason::NotServed,
        "{error}";
    Withheld => Reason::HeldAfterUpgrade,
        "an earlier version of Sluice did not serve {object}, and an upgrade starts no release and changes no \
         route: to let it go on, edit the Rollout, for example its spec.changeID";
    WithheldRollback => Reason::NotServed,
        "an earlier version of Sluice did not serve {object}, and an upgrade starts no rollback: to let it go \
         on, edit the Rollout, for example its spec.changeID";
    InvalidPlan { error: String } => Reason::InvalidPlan,
        "{error}";
    UnsupportedWorkload { error: String } => Reason::UnsupportedWorkload,
        "{error}";
    Recreates { workload: String } => Reason::UnsupportedWorkload,
        "{workload} has the strategy Recreate, which replaces all Pods at once and allows no steps";
    WorkloadTaken { rival: String, workload: String } => Reason::WorkloadTaken,
        "Rollout {rival} already manages {workload}";
    ReleaseTaken => Reason::ReleaseTaken,
        "{object} is not this Rollout's";
}

causes! {
    /// The condition `Stuck`: what should happen without a user's help.
    pub(super) enum Awaited about object;

    Batch { step: u32, of: u32, updated: u32, ready: u32 } => Reason::Waiting,
        "step {step}/{of}: {} updated, {ready} of them ready", pods(*updated);
    Health => Reason::Waiting,
        "the updated Pods are not healthy";
    Routes { service: String } => Reason::Waiting,
        "waiting for the Service {service} and its routes to change, and for the grace period";
    Gateway { why: String } => Reason::Waiting,
        "{why}: check the Gateway's controller, or disable the Rollout to go on without it";
    Shared { name: String, what: &'static str } => Reason::Waiting,
        "waiting for TrafficRouting {name} to {what}: see its status and Events";
    CanaryPod { service: String } => Reason::Waiting,
        "no updated Pod that the Service {service} would select is ready, so none gets requests: see the \
         Pods and the Service's selector";
    AbandonedPods { service: String } => Reason::Waiting,
        "the Service {service} stays pinned while it would select ready Pods of another revision: delete \
         those that stay";
    StablePods { ready: u32, replicas: u32 } => Reason::Waiting,
        "{ready} of {replicas} Pods are ready at the stable revision, and new Pods would get ordinary \
         requests until more are back";
    Share => Reason::Waiting, "the step's share of the requests is not in effect";
    HandBack => Reason::Waiting,
        "waiting for the BatchRelease to hand the workload back";
    ReleaseDeletion => Reason::Waiting,
        "waiting for the BatchRelease to be deleted";
    RemainingPods { updated: u32, replicas: u32 } => Reason::Waiting,
        "{updated} of {replicas} Pods run the current template";
}

causes! {
    /// The condition `StableRevisionKnown`.
    pub(super) enum NoStable about object;

    Unknown => Reason::StableRevisionUnknown,
        "the Pods run several revisions, and {object} has no record of which one is stable, so no Pod is replaced, \
         and a lost one comes back at the newest template";
    NoWayBack => Reason::NoStableRevision,
        "{object} has no record of a stable revision, so this release can neither be aborted nor revert Pods";
}

causes! {
    /// The condition `ChangesHeld`: why the next change may not be held.
    pub(super) enum UnheldCause about object;

    NoWebhook { workload: String } => Reason::NoWebhook,
        "the operator runs without its webhook, so a change of {workload} can reach more Pods than the first \
         step allows";
    LabelRemoved { workload: String } => Reason::LabelRemoved,
        "another writer keeps removing the label rollouts.kruise.io/workload-type from {workload}, so a \
         change can reach more Pods than the first step allows";
}

causes! {
    /// The condition `Blocked`, for a DaemonSet's change that no step could hold.
    pub(super) enum Narrowed about object;

    LostNodes { workload: String, lost: LostNodes } => Reason::NodesLost,
        "the new template of {workload} has lost {lost} by its nodeSelector, affinity or tolerations, which \
         steps cannot hold";
}

causes! {
    /// The condition `TrafficDiverged`.
    pub(super) enum Divergence about object;
    StableDown { service: String } => Reason::StableDown,
        "no Pod of the stable revision is ready, so Service {service} selects every revision; repair \
         those Pods, roll back, or jump to a step without routing or with traffic: 100%";
    TooFewStablePods { service: String, ready: u32, replicas: u32 } => Reason::TooFewStablePods,
        "{ready} of {replicas} Pods are ready at the stable revision, too few to take all requests of \
         Service {service}; roll back, or jump to a step without routing";
    NoOldPodLeft => Reason::TooFewStablePods,
        "the step updates every Pod; add replicas, or use the canary style or blue-green";
    CanaryDown => Reason::CanaryDown, "no updated Pod is ready; see the Pods, or roll back";
    Undone { service: String } => Reason::RoutingUndone,
        "another writer has changed Service {service} or its routes, which are being written again; \
         give a GitOps tool the rules of the GitOps guide";
    AbandonedPods => Reason::AbandonedPodsServe,
        "a superseded revision keeps serving until enough stable Pods are back";
    Pending { service: String } => Reason::RoutingPending,
        "Service {service} and its routes are being changed";
}
