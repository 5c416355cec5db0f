//! A launch in a freeze. It is recorded, and takes nothing from the release before it: that one is
//! not stopped, and can be rolled back until the new one writes.

use serde_json::json;

use super::{check_note, go_on, is_held, reason, sentence, view};
use crate::decide::advance::{advance, finish, has_reached};
use crate::decide::plan::LaunchDraft;
use crate::decide::verb::pause_where;
use crate::decide::view::Viewer;
use crate::ids::short_hash;
use crate::model::{LaunchRequest, ReasonCode, ReleaseOutcome, ReleaseState, StateReason};
use crate::record::{AcceptedRequest, Freeze, ReleaseRecord, TargetRecord};
use crate::{ErrorCode, Refusal};

/// Adds the freezes of its service and stage to a draft.
pub fn hold_launch(
    draft: &mut LaunchDraft,
    freezes: &[Freeze],
    request: &LaunchRequest,
    latest: &[ReleaseRecord],
    viewer: Viewer<'_>,
) {
    let (LaunchDraft { plan, release, .. }, now) = (draft, viewer.now);
    release.freezes = freezes.iter().filter(|it| !it.is_over(now)).cloned().collect();
    let active = || freezes.iter().filter(|it| it.is_active(now));
    let Some(longest) = active().max_by_key(|it| it.end) else { return };
    plan.freezes = active().filter_map(|it| view(it, viewer)).collect();
    // So nobody passes a freeze unseen, or starts what the plan showed as held.
    plan.hash = short_hash(&json!([plan.hash, Vec::from_iter(active().map(|it| &it.id))]));
    if request.pass_freeze {
        return go_on(release, |_| true, true, now);
    }
    for planned in &mut plan.targets {
        planned.reason.get_or_insert_with(|| reason(longest, now));
    }
    for target in &mut release.targets {
        // What ran in another namespace has been given up, and must not be rolled back.
        let previous = latest
            .iter()
            .find_map(|old| Some((old, old.target(&target.cluster).filter(|it| it.latest)?)))
            .filter(|(_, it)| it.setup.namespace == target.setup.namespace);
        // A cancellation that is still on its way has to arrive.
        if !previous.is_some_and(|(_, it)| it.needs_write()) {
            target.wanted = 0;
        }
        target.setup.freeze.follows =
            previous.map(|(old, it)| it.follows().unwrap_or(&old.id).to_owned());
    }
}

/// Refuses a pass without a note, and a held launch that would end a release whose Pods move.
pub fn check_launch(
    new: &ReleaseRecord,
    request: &LaunchRequest,
    latest: &[ReleaseRecord],
) -> Result<(), Refusal> {
    check_note(request.pass_freeze, request.note.as_deref())?;
    let freeze = new.targets.iter().find_map(|it| super::in_force(new, it, new.launch().at));
    let moving = latest.iter().find_map(|old| {
        let mut replaced = old.unfinished().filter(|it| new.target(&it.cluster).is_some());
        Some((old, replaced.find(|it| !is_at_rest(it))?))
    });
    let Some((freeze, (old, target))) = freeze.zip(moving) else { return Ok(()) };
    let doing = if target.rolling_back { "rolling back" } else { "on its way to a phase" };
    let detail = format!(
        "{} {} is {doing} in {}, and a launch that is held must not end that.",
        sentence(freeze),
        old.version,
        target.cluster
    );
    Err(Refusal::new(ErrorCode::Frozen, detail)
        .with_remedy("Launch once it has stopped, or pass the freeze with a note."))
}

fn is_at_rest(target: &TargetRecord) -> bool {
    !target.rolling_back
        && !target.needs_write()
        && (target.attempts.is_empty() || target.paused || has_reached(target))
}

/// Ends a held launch where the release before it, `back`, has begun to roll back. Its plan started
/// from a version that no longer runs.
pub fn give_way(held: &ReleaseRecord, back: &ReleaseRecord) -> ReleaseRecord {
    let (mut release, ask) = (held.clone(), back.last_ask());
    let is_taken = |target: &TargetRecord| {
        held.id != back.id
            && target.latest
            && back.target(&target.cluster).is_some_and(|it| it.latest)
    };
    if !held.targets.iter().any(is_taken) {
        return release;
    }
    for target in release.targets.iter_mut().filter(|it| is_taken(it)) {
        target.latest = false;
        if target.outcome.is_none() {
            let message = format!("{} rolled back {} before this started.", ask.by, back.version);
            let label = format!("{} was rolled back", back.version);
            let reason = StateReason::new(ReasonCode::Superseded, label, ask.at, message);
            finish(target, ReleaseOutcome::Superseded, reason);
        }
    }
    // Those that waited for these clusters must not start by themselves.
    let note = Some(format!("{} was rolled back in other clusters", back.version));
    let cause = AcceptedRequest { phase: held.phase(), note, ..ask.clone() };
    pause_where(&mut release, &cause, |it| it.known_state() == ReleaseState::Held && !is_held(it));
    advance(held, &mut release, ask.at);
    release
}
