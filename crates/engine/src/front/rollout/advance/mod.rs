//! Moves a release on, and proposes the writes for that.
//!
//! The state machine has three levels: the Rollout's `phase`, the `progress` of a release through its stages,
//! and the states of a `step`. The other modules are rules that these ask.

mod transitions;
pub(super) mod phase;
mod withheld;
mod protection;
mod progress;
pub(super) mod change;
pub(super) mod blue_green;
mod step;
pub(super) mod health;
mod stranded;
pub(super) mod lost_nodes;
pub(super) mod check;
pub(super) mod release;
pub(super) mod traffic;
mod surge;
mod finalise;
mod abort;
mod recreated;
mod history;
pub(super) mod restore;
mod stuck;
mod deadline;
mod upkeep;
mod rollback;
mod rejected;

use super::Reconcile;

pub(super) fn advance(cx: &mut Reconcile<'_>) {
    // No step may count on a share that is about to be taken away.
    traffic::protect(cx);
    transitions::follow(cx, phase::next);
    react(cx);
    record(cx);
    upkeep::propose(cx);
}

/// The rules that apply wherever the transitions have come to rest.
fn react(cx: &mut Reconcile<'_>) {
    // The deadline stands still while the checks hold Pods, and either of them can cause a rollback.
    check::pause_or_close(cx);
    deadline::run(cx);
    rollback::propose(cx);

    traffic::propose(cx);
    traffic::shared::follow(cx);
    rejected::follow(cx);
    stranded::wake_when_lasting(cx);
    phase::wake_when_overdue(cx);
}

/// Brings the rest of the status up to date, in any order.
fn record(cx: &mut Reconcile<'_>) {
    history::record(cx);
    traffic::record(cx);
    lost_nodes::record(cx);
    restore::forget_doubt(cx);
    finalise::close_step(cx);
}
