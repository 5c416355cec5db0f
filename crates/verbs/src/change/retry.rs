//! `retry`: a step whose checks failed is watched again, or a rollout starts again under a new identity.
//! A Rollout accepts the Nodes that its DaemonSet has lost, or gives up the turn that a failure keeps.

use api::progress::RolloutProgress;
use cluster::Front;
use engine::front::rollout::ACCEPT_LOST_NODES;
use engine::reason::Reason;
use serde_json::json;

use super::{Edit, checks, spec};
use crate::find::FoundRollout;
use crate::{RefusalReason, VerbError, group, patch};

pub(super) fn decide(found: &FoundRollout, seed: u64) -> Result<Edit, VerbError> {
    if let Some(edit) = accept_failure(found, seed) {
        return Ok(edit);
    }
    let get = found.command("get");
    let check = checks::current(found)?;
    if let Some(failed) = check.as_ref().filter(|it| it.status.has_failed()) {
        return Ok(checks::retry(found, failed));
    }
    match found.front {
        Front::StatefulsetRollout => {
            let identity = identity(seed);
            let message = format!("starts again with rolloutIdentity {identity}");
            Ok(spec(found, &json!({"rolloutIdentity": identity}), message))
        }
        Front::Rollout if check.is_some() => found.refuse(RefusalReason::WrongState, &format!(
            "has no failed check, so there is nothing to retry: it keeps looking by itself. To see why it \
             waits, and the ways out:\n  {get}"
        )),
        Front::Rollout => found.refuse(RefusalReason::Unsupported, &format!(
            "never gives up, so there is nothing to retry: it continues when its Pods are ready. To \
             see why it waits, and the ways out:\n  {get}"
        )),
        Front::BatchRelease => found.refuse(RefusalReason::Unsupported, &format!(
            "never gives up, so there is nothing to retry. To see why it waits:\n  {get}"
        )),
    }
}

/// The failures of a Rollout that wait for a person's word.
fn accept_failure(found: &FoundRollout, seed: u64) -> Option<Edit> {
    let status =
        RolloutProgress::read(&found.raw).ok().filter(|_| found.front == Front::Rollout)?;
    if status.blocked().is_some_and(|it| it.known_reason() == Some(Reason::NodesLost)) {
        let revision = status.canary?.canary_revision?;
        let message = format!("accepts that revision {revision} has lost Nodes, and goes on");
        let annotations = [(ACCEPT_LOST_NODES.to_owned(), revision)].into();
        return Some(Edit::by(patch::annotate(found, &annotations), message));
    }
    let message = format!(
        "stays at the stable revision and gives up its turn in group {}: members with a pending \
         change are updated next",
        group::kept_after_rollback(&status)?
    );
    // Any edit of the spec clears the failure, and this one does nothing else.
    Some(spec(found, &json!({"changeID": identity(seed)}), message))
}

/// Twenty letters and digits, as release platforms write them.
fn identity(seed: u64) -> String {
    let mut random = fastrand::Rng::with_seed(seed);
    std::iter::repeat_with(|| random.alphanumeric()).take(20).collect()
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn an_identity_is_twenty_letters_and_digits_and_never_the_same() {
        assert_eq!(identity(1).len(), 20);
        assert!(identity(1).chars().all(|c| c.is_ascii_alphanumeric()));
        assert_ne!(identity(1), identity(2));
    }
}
