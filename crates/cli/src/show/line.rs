//! A rollout in one line, for lists of changes.

use objects::Front;
use server::http::printable;
use verbs::resource;
use view::Summary;

use super::mark;
use super::paint::Paint;

/// `RolloutInProgress  25%  3 updated (target 5) of 20; … — moving 2 Pods`.
pub(crate) fn line(all: &Summary, paint: Paint) -> String {
    let (mark, tone) = mark::of(all);
    let reason = match all.explanation().as_str() {
        "" => String::new(),
        reason => format!(" — {reason}"),
    };
    let state = paint.text(tone, &format!("{mark} {}", all.phase_word()));
    state + &printable(&format!("  {}  {}{reason}", progress(all), all.counts()))
}

/// A BatchRelease's message does not have the state of its batch.
pub(super) fn progress(all: &Summary) -> String {
    match all.front {
        Front::BatchRelease | Front::TrafficRouting => {
            format!("{} {}", all.progress(), all.step_state)
        }
        Front::Rollout | Front::StatefulsetRollout => all.progress(),
    }
}

/// `rollout shop/web`.
pub(crate) fn title(all: &Summary) -> String {
    format!("{} {}/{}", resource::word(all.front), all.namespace, all.name)
}

/// `rollout/web`.
pub(crate) fn argument(all: &Summary) -> String {
    format!("{}/{}", resource::word(all.front), all.name)
}
