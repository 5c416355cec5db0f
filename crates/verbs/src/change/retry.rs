//! `retry`: a step whose checks failed is watched again, or a rollout starts again under a new identity.
//! A Rollout accepts the Nodes that its DaemonSet has lost, or gives up the turn that a failure keeps.
//! After a rollback, both resources forget the rejected revision.

use engine::front::rollout::ACCEPT_LOST_NODES;
use engine::reason::Reason;
use engine::rejection::Rejection;
use objects::Front;
use resources::progress::RolloutProgress;
use resources::rejection::{ANNOTATION, RETRY};
use resources::rollout::Rollout;
use serde_json::{Value, json};
use view::state::kept_after_rollback;
use view::{kind, rejected};

use super::{Edit, checks, spec};
use crate::find::{self, FoundRollout};
use crate::read::decoded;
use crate::{RefusalReason, Session, VerbError, patch};

/// A Rollout's workload, if [`decide`] needs it.
pub(super) async fn workload(
    session: &Session,
    found: &FoundRollout,
) -> Result<Option<Value>, VerbError> {
    if found.front != Front::Rollout || rejected::of(&found.raw).is_none() {
        return Ok(None);
    }
    let rollout: Rollout = decoded(&found.raw, "rollout")?;
    find::workload(session, &found.namespace, &rollout.spec.workload_ref).await
}

pub(super) fn decide(
    found: &FoundRollout,
    workload: Option<&Value>,
    seed: u64,
) -> Result<Edit, VerbError> {
    if let Some(rejection) = rejected::of(&found.raw) {
        return forget(found, workload, &rejection, seed);
    }
    if let Some(edit) = accept_failure(found, seed) {
        return Ok(edit);
    }
    let get = found.command("get");
    let check = checks::current(found)?;
    if let Some(failed) = check.as_ref().filter(|it| it.status.can_be_retried()) {
        return Ok(checks::retry(found, failed));
    }
    let awaits_run = check
        .as_ref()
        .is_some_and(|it| it.status.wanted().is_some() && it.status.awaited_run().is_some());
    match found.front {
        Front::StatefulsetRollout if !awaits_run => {
            let identity = identity(seed);
            let message = format!("starts again with rolloutIdentity {identity}");
            Ok(spec(found, &json!({"rolloutIdentity": identity}), message))
        }
        Front::Rollout | Front::StatefulsetRollout if check.is_some() => found.refuse(RefusalReason::WrongState, &format!(
            "has no failed check, so there is nothing to retry: it keeps looking by itself. To see why it \
             waits, and the ways out:\n  {get}"
        )),
        Front::Rollout => found.refuse(RefusalReason::Unsupported, &format!(
            "never gives up, so there is nothing to retry: it continues when its Pods are ready. To \
             see why it waits, and the ways out:\n  {get}"
        )),
        Front::StatefulsetRollout | Front::BatchRelease | Front::TrafficRouting => found.refuse(RefusalReason::Unsupported, &format!(
            "never gives up, so there is nothing to retry. To see why it waits:\n  {get}"
        )),
    }
}

/// Ends a rejection, on the object that has the template.
fn forget(
    found: &FoundRollout,
    workload: Option<&Value>,
    rejection: &Rejection,
    seed: u64,
) -> Result<Edit, VerbError> {
    let forgets = format!("forgets that {} was rejected", rejection.title());
    let message = |has_template| match has_template {
        true => format!("{forgets}, and releases it again"),
        false => format!(
            "{forgets}. Its template stays the stable one, so the next sync or apply of that revision releases it"
        ),
    };
    let mut body = json!({"metadata": {"annotations": {ANNOTATION: RETRY}}});
    if found.front == Front::StatefulsetRollout {
        body["spec"] = json!({"rolloutIdentity": identity(seed)});
        return Ok(Edit::by(patch::merge(found, body), message(rejection.held)));
    }
    let rollout: Rollout = decoded(&found.raw, "rollout")?;
    let Some((kind, workload)) = kind::of(&rollout.spec.workload_ref).zip(workload) else {
        let message = format!(
            "cannot retry {}: its workload does not exist, or may not be read. For details:\n  {}",
            rejection.title(),
            found.command("get")
        );
        return found.refuse(RefusalReason::NoWorkload, &message);
    };
    let write = patch::merge_workload(found, kind, workload, body);
    let has_template = rejected::has_template(workload);
    Ok(match accept_failure(found, seed).filter(|_| !has_template) {
        Some(mut edit) => {
            edit.writes.push(write);
            edit.message.push_str(&format!(". It {forgets}, so the next sync releases it"));
            edit
        }
        None => Edit::by(write, message(has_template)),
    })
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
        kept_after_rollback(&status)?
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
