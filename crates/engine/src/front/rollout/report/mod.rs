//! Says why the release is where it is, in conditions, messages and notices.
//!
//! The conditions that store a state, such as `Progressing`, `Stuck` and `RolledBack`, are written with that
//! state, in `advance`.

mod writer;
mod routing;
mod rejection;
mod blocked;
mod warnings;
mod notice;
mod kstatus;
mod details;

use super::cause::Obstacle;
use super::{ConditionKind, Decision};
use writer::Report;

pub(super) fn report(mut cx: Report<'_>) -> Decision {
    routing::report(&mut cx);
    rejection::report(&mut cx);
    blocked::report(&mut cx);
    warnings::stranded_pods(&mut cx);
    warnings::changes_held(&mut cx);
    // These sum up the conditions above.
    notice::report(&mut cx);
    kstatus::report(&mut cx);
    cx.set_details(details::of(&cx));
    cx.into_decision()
}

/// Says only that somebody else drives this Rollout.
pub(super) fn other_manager(mut cx: Report<'_>, manager: &str) -> Decision {
    let why = cx.explain(Obstacle::OtherManager { holder: manager.to_owned() }).with_remedy();
    cx.set_condition(ConditionKind::Blocked, true, why.reason(), why.to_string());
    kstatus::remove(&mut cx);
    notice::report(&mut cx);
    cx.into_decision()
}
