//! Why a StatefulsetRollout is in its phase.

use crate::checks::CheckCause;
use crate::explain::{
    Cause, Explanation, Hold, PodProblem, StrandedPods, causes, clause, listed, pods,
};
use crate::quantity::Percent;
use crate::reason::Reason;
use crate::remedy::Pacing;
use crate::world::BudgetLimit;

causes! {
    /// The cause behind `status.reason`.
    pub(crate) enum PhaseCause about object;

    // The StatefulSet
    Creating => Reason::Creating,
        "creating {object}";
    Created => Reason::Creating,
        "{object} was created and is not in the cache yet";
    Applying => Reason::Applying,
        "applying the spec of {object}";
    NotObserved { generation: i64 } => Reason::WaitingForController,
        "waiting for the controller of {object} to see generation {generation}";
    Owned { owner: String } => Reason::OwnedByAnother,
        "{object} belongs to {owner}";
    PodNamesTaken { other: String } => Reason::OwnedByAnother,
        "{other} already uses the Pod names {0}-0, {0}-1, …, so {object} can have no Pods", object.name;
    Invalid { error: String } => Reason::InvalidStatefulSet,
        "the API server refuses {object}: {error}";
    WriteRefused { error: String } => Reason::CannotWriteStatefulSet,
        "{object} cannot be written: {error}";
    Deleting => Reason::StatefulSetDeleted,
        "{object} is being deleted";
    Deleted => Reason::StatefulSetDeleted,
        "{object} was deleted";
    StableGone { rejection: String } => Reason::RevisionRejected,
        "{object} is not written, because its stable template is gone; {rejection}";

    // Its partition
    Settling { revision: String } => Reason::Settling,
        "preparing {object} to hold revision {revision} when the template changes";
    RemovingPartition => Reason::Settling,
        "removing the partition of {object}, which holds no Pod";
    RaisingPartition { updated: u32, target: u32 } => Reason::Applying,
        "raising the partition of {object}: {} updated or about to be, {target} wanted", pods(*updated);
    HoldLost { stable: String, update: String } => Reason::HoldLost,
        "{object} was scaled to 0, so its partition no longer holds revision {stable}: Pods start at {update}";
    HoldingAgain { revision: String } => Reason::Settling,
        "making the partition of {object} hold revision {revision} again";

    // Its Pods
    StableUnknown => Reason::StableRevisionUnknown,
        "the Pods of {object} run several revisions, and there is no record of which one is stable, so no Pod is \
         replaced, and a lost one comes back at the newest template";
    Updating {
        names: Vec<String>, partition: Option<u32>, updated: u32, replicas: u32, target: u32,
        budget: Option<(String, BudgetLimit, u32)>, pacing: Option<Pacing>
    } => Reason::Evicting,
        "updating {}{}; {updated} of {replicas} updated before, {target} wanted{}{}", listed(names),
        clause(partition.map(|partition| format!("lowering the partition to {partition}"))),
        clause(budget.as_ref().map(|(name, limit, allowed)| {
            format!("PodDisruptionBudget {name} ({limit}) allows {allowed}")
        })),
        clause(*pacing);
    Held { cause: Cause } => cause.reason(), "{}", cause.text(object);
    Paused { updated: u32, replicas: u32, target: u32 } => Reason::PauseRequested,
        "pauseRequested is true; {updated} of {replicas} Pods updated, {target} wanted";
    Leaked { names: Vec<String> } => Reason::LeakFound,
        "{} came back at the update revision outside any step ({})", pods(names.len()), listed(names);

    // Its checks
    Check { cause: CheckCause, step: u32, waiting: Option<u8> } => cause.reason(),
        "at {step}%, {}{}", cause.text(object),
        clause(waiting.map(|percent| format!("{percent}% follows the pass")));

    // The end
    Empty => Reason::Completed,
        "the StatefulSet is scaled to 0, nothing to update";
    Reached { updated: u32, replicas: u32, percent: Percent } => Reason::Completed,
        "{updated} of {replicas} Pods run the update revision ({percent})";
    ReachedWithout { updated: u32, replicas: u32, percent: Percent, stranded: StrandedPods } => Reason::Completed,
        "{updated} of {replicas} Pods run the update revision ({percent}); {stranded}";
    Exceeded { updated: u32, replicas: u32, target: u32, percent: Percent } => Reason::Completed,
        "{updated} of {replicas} Pods run the update revision, more than the {target} of {percent}; updated \
         Pods are not reverted";
    NoProgress {
        seconds: i64, awaited: u32, replicas: u32, pod: Option<Box<PodProblem>>, annotation: Option<&'static str>
    } => Reason::ProgressDeadlineExceeded,
        "no progress for {seconds} s with {awaited} of {replicas} Pods not available{}{}", clause(pod.as_ref()),
        clause(annotation.map(|name| format!("the others are held until the annotation {name} is removed")));
    /// Carried over from the stored status, because the facts behind it may be gone.
    Stored { reason: Reason, message: String } => *reason,
        "{message}";
}

impl From<Hold> for Explanation<PhaseCause> {
    fn from(hold: Hold) -> Self {
        hold.map(|cause| PhaseCause::Held { cause })
    }
}
