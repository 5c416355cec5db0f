//! Gives back the fields that Sluice still owns. See [`objects::ownership`].

use cluster::act::borrowed::Borrowed;
use jiff::Timestamp;
use tracing::debug;

use super::Scope;
use super::state::ReconcileState;
use crate::backoff::Attempt;

/// Returns when to try again, if fields are left.
pub(super) async fn give_back(
    scope: &Scope<'_>,
    borrowed: Vec<Borrowed>,
    state: &mut ReconcileState,
) -> Option<Timestamp> {
    let repair = &mut state.repair;
    // The caches lag behind the last repair.
    if borrowed.is_empty() || borrowed == repair.done || !scope.context().is_leader() {
        return None;
    }
    let attempt = Attempt { key: "give-back".to_owned(), urgent: false, revertible: false };
    if let Some(until) = repair.backoff.until(&attempt, scope.now()) {
        return Some(until);
    }
    for object in &borrowed {
        match object.give_back(&scope.api_client().client).await {
            Ok(version) => {
                debug!(title = object.title, version, "gave fields back");
                state.unseen.note(object.title, &version);
            }
            Err(error) if error.is_gone() => {}
            Err(error) => {
                let what = "cannot give fields back yet; a server-side apply may conflict";
                scope.log_failure(&error, what);
                return Some(repair.backoff.action_failed(&attempt, &error, scope.now()));
            }
        }
    }
    repair.backoff.action_succeeded(&attempt, scope.now());
    repair.done = borrowed;
    None
}
