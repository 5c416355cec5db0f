//! Freezes: what they hold, and what lets it go on.
//!
//! A freeze that has begun holds every step forward that a cluster has not taken yet, and goes on
//! holding it after its end. Only a person's verb clears it for a target: for good once it is over,
//! and for one phase with a pass. So no end has to be noticed in time, or at all.

mod admin;
mod launch;
mod time;

use super::advance::has_reached;
use crate::model::{FreezeState, Moment, ReasonCode, ReleaseEvent, StateReason};
use crate::record::{AcceptedRequest, Freeze, ReleaseRecord, TargetRecord};
use crate::{ErrorCode, Refusal};

pub use admin::{create, events, lift, may_change, view};
pub use launch::{check_launch, give_way, hold_launch};

const PASS_REMEDY: &str = "Resume it after the freeze, or pass the freeze with a note.";

/// The freeze that keeps a target from a phase: of several, the one that holds it longest.
fn blocker<'a>(
    release: &'a ReleaseRecord,
    target: &TargetRecord,
    phase: u8,
    now: Moment,
) -> Option<&'a Freeze> {
    let holds = |freeze: &&Freeze| {
        // By the clock of the replica that lifted it, it may not have begun.
        let has_begun = freeze.has_begun(now) || (freeze.is_over(now) && is_held(target));
        has_begun && target.setup.freeze.cleared.get(&freeze.id).is_none_or(|up_to| *up_to < phase)
    };
    let freezes = release.freezes.iter().filter(|_| !target.rolling_back).filter(holds);
    freezes.max_by_key(|it| (it.is_active(now), it.has_begun(now), it.end))
}

/// The freeze in force that keeps a target from the release's phase.
pub(super) fn in_force<'a>(
    release: &'a ReleaseRecord,
    target: &TargetRecord,
    now: Moment,
) -> Option<&'a Freeze> {
    blocker(release, target, release.phase(), now).filter(|it| it.is_active(now))
}

/// Why a freeze keeps a target from a phase.
pub(super) fn hold(
    release: &ReleaseRecord,
    target: &TargetRecord,
    phase: u8,
    now: Moment,
) -> Option<StateReason> {
    blocker(release, target, phase, now).map(|freeze| reason(freeze, now))
}

/// Whether a freeze holds the target, or has left it waiting for a person.
pub(super) fn is_held(target: &TargetRecord) -> bool {
    target.outcome.is_none()
        && (target.setup.freeze.paused
            || target.known_reason().is_some_and(|it| it.code.is_freeze()))
}

/// A first installation goes to 100% in any phase.
fn attempted_phase(release: &ReleaseRecord, target: &TargetRecord) -> u8 {
    target.percent().min(release.phase())
}

/// Whether the write that a target needs would move Pods on against a freeze.
pub fn holds_write(release: &ReleaseRecord, target: &TargetRecord, now: Moment) -> bool {
    let moves_on = target.outcome.is_none()
        && !target.paused
        && !target.attempts.is_empty()
        && !has_reached(target);
    moves_on
        && target.needs_write()
        && blocker(release, target, attempted_phase(release, target), now).is_some()
}

/// Turns such writes into pauses. Withholding one is not enough: it may be under way, or have
/// arrived without an answer. One that the cluster has rejected stays a failure, for `retry`.
pub(super) fn stop_writes(release: &mut ReleaseRecord, now: Moment) {
    for index in 0..release.targets.len() {
        let target = &release.targets[index];
        if holds_write(release, target, now) && !target.write_waits_for_person() {
            let target = &mut release.targets[index];
            (target.paused, target.setup.freeze.paused) = (true, true);
            target.request_write();
        }
    }
}

/// Records that a person wants the selected targets to go on with the release's phase. That clears
/// the freezes that are over, and with `passes` those in force.
pub(super) fn go_on(
    release: &mut ReleaseRecord,
    is_selected: impl Fn(&TargetRecord) -> bool,
    passes: bool,
    now: Moment,
) {
    let phase = release.phase();
    let cleared = release.freezes.iter().filter_map(|freeze| match freeze.state(now) {
        FreezeState::Ended | FreezeState::Lifted => Some((freeze.id.clone(), 100)),
        FreezeState::Active if passes => Some((freeze.id.clone(), phase)),
        FreezeState::Active | FreezeState::Scheduled => None,
    });
    let cleared: Vec<_> = cleared.collect();
    for index in 0..release.targets.len() {
        let target = &mut release.targets[index];
        if target.outcome.is_some() || !is_selected(target) {
            continue;
        }
        target.setup.freeze.cleared.extend(cleared.iter().cloned());
        if blocker(release, &release.targets[index], phase, now).is_some() {
            continue;
        }
        let target = &mut release.targets[index];
        if std::mem::take(&mut target.setup.freeze.paused) {
            target.paused = false;
            target.request_write();
        } else {
            pause_inherited(target);
        }
    }
}

/// Asks for the pause of an inherited rollout, which a held launch leaves out.
pub(super) fn pause_inherited(target: &mut TargetRecord) {
    if target.setup.inherits_rollout && target.wanted == 0 {
        target.request_write();
    }
}

/// Adds the event that names the freezes which a request passes.
pub(super) fn emit_pass(release: &mut ReleaseRecord, ask: &AcceptedRequest) {
    let passed = release.freezes.iter().filter(|it| it.is_active(ask.at));
    let passed: Vec<_> = passed.map(|it| format!("\"{}\" ({})", it.reason, it.id)).collect();
    if !passed.is_empty() {
        let noun = if passed.len() == 1 { "freeze" } else { "freezes" };
        let message = format!("passed the {noun} {} for {}%", passed.join(", "), ask.phase);
        release.emit_ask(ReleaseEvent::FREEZE_PASSED, ask, message);
    }
}

pub(super) fn check_note(passes: bool, note: Option<&str>) -> Result<(), Refusal> {
    if passes && note.is_none_or(|it| it.trim().is_empty()) {
        return Err(Refusal::new(ErrorCode::NoteRequired, "Passing a freeze needs a note.")
            .with_remedy("Say why it can't wait."));
    }
    Ok(())
}

/// The refusal of a verb that would go on in a freeze, if one is in force.
pub(super) fn refusal(release: &ReleaseRecord, now: Moment) -> Option<Refusal> {
    let freeze = release.unfinished().find_map(|it| in_force(release, it, now))?;
    Some(Refusal::new(ErrorCode::Frozen, sentence(freeze)).with_remedy(PASS_REMEDY))
}

/// It names no service: the reader may not be allowed to know of the others.
pub(super) fn sentence(Freeze { reason, end, created_by, stage, .. }: &Freeze) -> String {
    format!("The freeze \"{reason}\" in {stage}, set by {created_by}, lasts until {end}.")
}

fn reason(freeze: &Freeze, now: Moment) -> StateReason {
    let (since, how) = match &freeze.lifted {
        Some(lift) => (lift.at, format!("was lifted by {}", lift.by)),
        None if freeze.is_over(now) => (freeze.end, "ended".to_owned()),
        None => {
            let label =
                format!("frozen until {}", freeze.end.timestamp().strftime("%-d %b %R UTC"));
            return StateReason::new(ReasonCode::Frozen, label, now, sentence(freeze))
                .with_remedy(PASS_REMEDY.to_owned());
        }
    };
    let message =
        format!("The freeze \"{}\" {how} at {since}. Nothing starts by itself.", freeze.reason);
    StateReason::new(ReasonCode::FreezeEnded, "the freeze is over", since, message)
        .with_remedy("Resume to go on, or cancel.".to_owned())
}
