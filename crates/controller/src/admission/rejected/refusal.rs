//! The updates that are refused while a revision is held, because they would give it Pods.

use engine::rejection::Rejection;
use objects::WorkloadKey;
use resources::rejection::Record;

use crate::admission::answer::ReviewResult;

pub(super) fn restart(workload: &WorkloadKey, record: &Record) -> ReviewResult {
    ReviewResult::invalid(format!(
        "{workload} cannot be restarted, because that would release a rejected version; a Pod that you \
         delete comes back at the stable one. Its {}",
        Rejection::from(&record.rejected).message()
    ))
}

pub(super) fn scaling(workload: &WorkloadKey, record: &Record) -> ReviewResult {
    ReviewResult::unavailable(format!(
        "{workload} would scale up from zero at the rejected {}: try again when the operator has put the \
         stable template back, or apply a fix or a revert",
        Rejection::from(&record.rejected).title()
    ))
}
