//! Plays a step's looks again from recorded answers.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};

use super::grid::{Tick, WINDOW};
use super::verdict::Judge;
use super::{Answer, Look, Spec, Step, Verdict};

/// The look that would have ended the step: the first that fails, or that lets it end once its `pause` is
/// over. Otherwise the last up to `end_at`, and `None` if there is no look in that time.
pub fn replay(
    spec: &Spec,
    step: &Step,
    answers: &[Answer],
    end_at: Timestamp,
    pause: SignedDuration,
) -> Option<Look> {
    let grid = spec.grid();
    let period = grid.at_or_after(step.started_at)..=grid.at_or_before(end_at);
    let paused_until = step.reached_at.map(|reached_at| grid.after_waiting(reached_at, pause));
    let judge = Judge::new(spec, step, answers);

    // Between these, windows are empty and verdicts stay as they are. So the work depends on the size
    // of the answers, not on the length of the period.
    let events: BTreeSet<Tick> = judge.eventful_times().collect();
    let mut ticks: BTreeSet<Tick> = events.into_iter().flat_map(|at| at..=at + WINDOW).collect();
    ticks.extend([*period.start(), *period.end()].into_iter().chain(paused_until));

    let mut last = None;
    for tick in ticks.into_iter().filter(|tick| period.contains(tick)) {
        let verdict = last.insert(judge.look(tick)).verdict();
        let may_end = paused_until.is_some_and(|until| tick >= until);
        if verdict == Verdict::Failed || (may_end && verdict.lets_step_end()) {
            break;
        }
    }
    last
}
