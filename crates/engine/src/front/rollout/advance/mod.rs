//! Moves a release on.

pub(super) mod transitions;
pub(super) mod phase;
mod withheld;
pub(super) mod protection;
mod progress;
pub(super) mod change;
pub(super) mod blue_green;
mod step;
pub(super) mod health;
pub(super) mod stranded;
pub(super) mod lost_nodes;
pub(super) mod check;
pub(super) mod release;
pub(super) mod traffic;
mod surge;
pub(super) mod finalise;
mod abort;
pub(super) mod history;
pub(super) mod restore;
pub(super) mod stuck;
mod stall;
pub(super) mod rollback;
pub(super) mod rejected;
