//! Checks in a release. Each cluster's operator judges its own Pods and holds its own step. The
//! server draws the conclusions for the whole release, so it never sets the operator's `onFailure`.

mod automatic;
mod hold;
mod objects;
mod pass;
mod verdict;
pub mod way_back;

pub use automatic::act;
pub(super) use automatic::why_manual;
pub(super) use hold::{stop_others, stopped};
pub use objects::{CheckWrite, next_write, objection, pruned, retire, stamp};
pub(super) use pass::hold_follower;
pub(super) use verdict::{
    answered, awaited_approval, check_skip, failure, is_judged, is_waivable, note, retriable,
    rolled_back_for, summary, waive, watching, worded,
};
