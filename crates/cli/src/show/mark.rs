//! The mark and tone of each phase.

use engine::front::{batch_release, rollout, statefulset_rollout};
use resources::progress::Reported;

use super::paint::Tone;

pub(crate) type Mark = (&'static str, Tone);

const DONE: Mark = ("✔", Tone::Good);
const FAILED: Mark = ("✖", Tone::Bad);
const PAUSED: Mark = ("‖", Tone::Busy);
const MOVING: Mark = ("◌", Tone::Busy);
const IDLE: Mark = ("·", Tone::Faint);

pub(crate) fn of_percent(phase: &Reported<statefulset_rollout::Phase>) -> Mark {
    use statefulset_rollout::Phase;
    match phase.known() {
        Some(Phase::Done) => DONE,
        Some(Phase::Failed) => FAILED,
        Some(Phase::Paused) => PAUSED,
        Some(Phase::InProgress) => MOVING,
        Some(Phase::Pending) | None => IDLE,
    }
}

pub(crate) fn of_steps(phase: Option<&Reported<rollout::Phase>>) -> Mark {
    use rollout::Phase;
    match phase.and_then(Reported::known) {
        Some(Phase::Healthy) => DONE,
        Some(Phase::Progressing | Phase::Terminating | Phase::Disabling) => MOVING,
        Some(Phase::Initial | Phase::Disabled) | None => IDLE,
    }
}

pub(crate) fn of_batch(phase: Option<&Reported<batch_release::Phase>>) -> Mark {
    use batch_release::Phase;
    match phase.and_then(Reported::known) {
        Some(Phase::Completed) => DONE,
        Some(Phase::Preparing | Phase::Progressing | Phase::Finalizing) => MOVING,
        None => IDLE,
    }
}

/// A tick needs every Pod to be ready.
pub(crate) fn health(mark: Mark, ready: i64, replicas: i64) -> Mark {
    match mark {
        DONE if ready == 0 && replicas > 0 => FAILED,
        DONE if ready < replicas => ("!", Tone::Busy),
        mark => mark,
    }
}
