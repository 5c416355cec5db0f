//! Why a BatchRelease is where it is.

use super::decision::Original;
use super::min_ready::{Availability, SavedValuesError};
use super::world::Rolling;
use crate::explain::{
    Cause, Details, Explanation, PodProblem, StatusDetails, causes, clause, listed, pods,
};
use crate::reason::Reason;
use crate::world::Strategy;

causes! {
    /// The cause behind `status.message` and the conditions.
    pub(super) enum ReleaseCause about object;

    // The release cannot run
    UnsupportedKind => Reason::UnsupportedWorkload,
        "{object} is not of a kind that can be released in batches";
    Missing => Reason::WorkloadNotFound,
        "{object} does not exist; the release continues when it is back";
    Deleting => Reason::WorkloadNotFound,
        "{object} is being deleted";
    Owned { owner: String } => Reason::OwnedByAnother,
        "{object} belongs to {owner}";
    RestoredCopy => Reason::OwnedByAnother,
        "{object} belongs to the Rollout of this name, which replaces this restored copy of its BatchRelease";
    UnsupportedStyle { style: String } => Reason::UnsupportedStyle,
        "rollingStyle {style} is not supported";
    InvalidPlan { error: String } => Reason::InvalidPlan,
        "releasePlan is invalid: {error}";
    NoBatches => Reason::NoBatches,
        "releasePlan.batches is empty: there is nothing to release";
    WriteRefused { error: String } => Reason::CannotWriteWorkload,
        "{object} cannot be written: {error}";
    SavedValuesLost { error: SavedValuesError, fallback: Availability }
        => Reason::MinReadyDegradedMissingAnnotations,
        "the saved settings of {object} are damaged ({error}), so no more Pods are updated; ending the \
         release now would restore {fallback}";
    Recreates => Reason::MinReadyDegradedDriftDetected,
        "{object} has the strategy Recreate, which replaces all Pods at once and allows no batches";
    CanaryUnselected { label: String } => Reason::CannotWriteWorkload,
        "patchPodTemplateMetadata sets the label {label}, so the selector of {object} would not match the Pods \
         of its canary Deployment";

    // It writes
    Starting => Reason::Beginning,
        "starting the release";
    TakingOver => Reason::TakingOver,
        "taking over {object} and holding its Pods";
    TakingOverAgain => Reason::TakingOver,
        "another writer removed the hold from {object}; taking it over again";
    Evicting { names: Vec<String>, updated: u32, target: u32 } => Reason::Moving,
        "updating {}; {updated} of {target} Pods are updated or about to be", listed(names);
    LoweringPartition { to: crate::quantity::IntOrPercent, updated: u32, target: u32 } => Reason::Moving,
        "lowering the partition to {to}; {updated} of {target} Pods are updated or about to be";
    RaisingPartition { updated: u32, target: u32 } => Reason::Moving,
        "raising the partition; {updated} of {target} Pods are updated or about to be";
    CreatingReplicaSet { size: u32 } => Reason::Sizing,
        "creating the new ReplicaSet with {}", pods(*size);
    ScalingReplicaSet { name: String, size: u32 } => Reason::Sizing,
        "scaling ReplicaSet {name} to {}", pods(*size);
    CreatingCanary { size: u32 } => Reason::Sizing,
        "creating a canary Deployment with {}", pods(*size);
    ScalingCanary { name: String, size: u32 } => Reason::Sizing,
        "scaling canary Deployment {name} to {}", pods(*size);
    HidingCanarySet { set: String } => Reason::Sizing,
        "taking the canary's ReplicaSet {set} out of the selector of {object}";
    EmptyingCanarySet { set: String } => Reason::Sizing,
        "removing the Pods of ReplicaSet {set}, whose canary Deployment is gone";
    MovingWindow { to: crate::quantity::IntOrPercent } => Reason::Moving,
        "setting maxUnavailable of {object} to {to}";
    Pausing => Reason::Moving,
        "pausing {object}, whose controller would otherwise replace its only Pod";
    Unpausing => Reason::Moving,
        "ending the release's pause of {object}";
    Surging { to: crate::quantity::IntOrPercent } => Reason::Moving,
        "setting maxSurge of {object} to {to}";
    Closing => Reason::Moving,
        "holding the new template of {object}";
    RaisingMinReady { name: String } => Reason::Sizing,
        "raising minReadySeconds of ReplicaSet {name}";
    LoweringMinReady { name: String } => Reason::Sizing,
        "restoring minReadySeconds of ReplicaSet {name}";
    Unsaturating { name: String } => Reason::Sizing,
        "preparing to scale down ReplicaSet {name}";
    Labelling { count: usize } => Reason::Labelling,
        "labelling {} with the batch number", pods(*count);
    LabellingUpToDate { count: usize } => Reason::Labelling,
        "labelling {} as needing no update", pods(*count);
    Publishing => Reason::Labelling,
        "writing the batch's counts to {object}";

    // It waits
    NotObserved { generation: i64 } => Reason::WaitingForController,
        "waiting for the controller of {object} to see generation {generation}";
    Held { cause: Cause } => cause.reason(),
        "{}", cause.text(object);
    BatchPending { lacks: Shortfall, held: Option<Box<Cause>>, pod: Option<Box<PodProblem>> }
        => held.as_deref().map_or(lacks.reason(), Cause::reason),
        "{}{}{}", lacks.text(object),
        clause(held.as_ref().map(|cause| cause.text(object))), clause(pod.as_ref());
    RefusedBeforeRestart { message: String } => Reason::EvictionRefused, "{message}";
    Paused { updated: u32, target: u32 } => Reason::Paused,
        "the Rollout is paused; {updated} of {target} Pods run the new revision";
    WorkloadPaused { updated: u32, target: u32 } => Reason::WorkloadPaused,
        "{object} was paused during the release; {updated} of {target} Pods run the new revision";
    Routed => Reason::Waiting,
        "the last updated Pod of {object} stays until the Rollout has routed its requests elsewhere";
    PausedBefore => Reason::WorkloadPaused,
        "{object} was paused before the change, so its release has not begun";
    Superseded { current: String, released: String } => Reason::TemplateChanged,
        "{object} is now at revision {current}, but this is a release of {released}, so no more Pods are \
         updated";
    BatchReady { batch: u32, of: usize, last_allowed: bool } => Reason::BatchReady,
        "batch {batch} of {of} is ready{}", clause(last_allowed.then_some("batchPartition allows no more"));
    BatchSize { batch: u32, target: u32, most: u32 } => Reason::MinReadyBatching,
        "batch {batch} updates up to {}: its target of {target} plus a surge of {}",
        pods(*most), most.saturating_sub(*target);
    NextBatch { batch: u32, of: usize } => Reason::NextBatch,
        "starting batch {batch} of {of}";

    // It ends
    LeavingHeld => Reason::LettingGo,
        "ending the release; {object} stays held";
    HandingBack => Reason::GivingBack,
        "handing {object} back with its own strategy";
    CanaryStays { name: String, ready: u32, replicas: u32 } => Reason::WaitingForPods,
        "{object} is updating its own Pods, of which {ready} of {replicas} are ready; canary Deployment {name} \
         is removed afterwards";
    CanaryEmptying { name: String } => Reason::WaitingForController,
        "waiting for canary Deployment {name} to remove its Pods";
    DeletingCanary { name: String } => Reason::Sizing,
        "deleting canary Deployment {name}";
    StrategyLost { annotation: String, fallback: Original } => Reason::AnnotationSpoilt,
        "annotation {annotation} of {object} cannot be read, so the strategy saved in it is lost: it will be \
         handed back with {}", strategy(*fallback);
    LeftHeld => Reason::Completed,
        "the release has ended; {object} stays held";
    LeftToRollout => Reason::Completed,
        "the release has ended; the Rollout hands {object} back";
    HandedBack => Reason::Completed,
        "{object} was handed back";
    Aborted { done: bool } => if *done { Reason::Completed } else { Reason::GivingBack },
        "`sluice abort` has handed {object} back";
    Abandoned { cause: Box<ReleaseCause> } => Reason::Completed,
        "{}", cause.text(object);
    /// Completed earlier: the stored message stays.
    Stored { message: String } => Reason::Completed,
        "{message}";
}

causes! {
    /// What a batch lacks to be ready.
    pub(super) enum Shortfall about object;

    Updated { updated: u32, desired: u32 } => Reason::WaitingForPods,
        "{updated} of {desired} Pods run the new revision";
    Forgone { updated: u32, desired: u32 } => Reason::WaitingForPods,
        "{updated} of {desired} Pods run the new revision, and {object} starts no more beside its old ones; \
         raise failureThreshold to go on without them, or roll back";
    Available { available: u32, desired: u32, tolerated: u32 } => Reason::WaitingForPods,
        "{available} of {desired} Pods of the new revision are available{}",
        clause((*tolerated > 0).then(|| format!("{tolerated} may be missing")));
    AnyAvailable => Reason::WaitingForPods,
        "no Pod of the new revision is available";
    Labelled { labelled: u32, planned: u32 } => Reason::WaitingForPods,
        "{labelled} of {planned} Pods have their batch label";
}

fn strategy(original: Original) -> String {
    match original {
        Original::Strategy(Strategy::OnDelete) => "OnDelete".to_owned(),
        Original::Strategy(Strategy::RollingUpdate { partition: 0 }) => "RollingUpdate".to_owned(),
        Original::Strategy(Strategy::RollingUpdate { partition }) => {
            format!("RollingUpdate and the partition {partition}")
        }
        Original::Availability(own) => own.to_string(),
        Original::Rolling(Rolling { max_surge, max_unavailable }) => {
            format!("RollingUpdate, maxSurge {max_surge} and maxUnavailable {max_unavailable}")
        }
    }
}

/// What a message says, as data. `stored` are the details of the stored message.
pub(super) fn details(why: &Explanation<ReleaseCause>, stored: &StatusDetails) -> StatusDetails {
    let details = match &why.cause {
        ReleaseCause::RefusedBeforeRestart { .. } => return stored.clone(),
        ReleaseCause::Held { cause } => Details::of(cause, why.remedy),
        ReleaseCause::BatchPending { held, pod, .. } => {
            let held = held.as_ref().map(|cause| Details::of(cause, why.remedy));
            held.unwrap_or_default().with_pod(pod.as_deref())
        }
        _ => Details::default(),
    };
    StatusDetails(Some(details.into()))
}
