//! The buttons of a rollout.

use engine::quantity::Percent;
use release::limits::TEXT_CHARACTERS;
use release::model::{OwningRelease, RolloutKey, RolloutKind, RolloutOutcome, RolloutRequest};
use release::{Caller, ErrorCode, Refusal};
use verbs::VerbError;
use verbs::change::offer::{Effect, Press, take};
use view::RolloutAction;

use super::{Located, Rollouts, name, refusal, sentence};
use crate::random::random_hex;

impl Rollouts {
    /// Takes an offer of [`Rollouts::detail`], unless the rollout has changed since. It is not audited.
    pub async fn act(
        &self,
        caller: &Caller,
        key: &RolloutKey,
        action: RolloutAction,
        request: &RolloutRequest,
    ) -> Result<RolloutOutcome, Refusal> {
        let Located { row, .. } = self.locate(caller, key)?;
        caller.permissions.may_change_rollouts(&key.namespace)?;
        if let Some(OwningRelease { url, .. }) = &row.release {
            // Only the remedy names it, because the audit trail shows the detail to others.
            let place = url.as_ref().map(|url| format!(": {url}"));
            let detail = format!("The {key} belongs to a release.");
            return Err(Refusal::new(ErrorCode::BelongsToRelease, detail)
                .with_remedy(format!("Change it there{}", place.as_deref().unwrap_or("."))));
        }
        // The Event can't tell who used the server's account.
        let by = self.server.as_ref().map_or(String::new(), |_| format!("{}: ", caller.name));
        let note = by + request.note.as_deref().unwrap_or_default().trim();
        let press = Press { note: &note, ..press(key.kind, action, request)? };
        let session = self.session(&row)?;
        let taken = take(&session, &name(key), press).await;
        self.readings.forget(key);
        if matches!(taken, Err(VerbError::Forbidden(_))) {
            self.reviews.forget(&key.cluster);
        }
        let (Effect { message, before, after }, silence) = taken.map_err(|it| refusal::of(&it))?;
        Ok(RolloutOutcome {
            message: sentence(&format!("the {key} {message}")),
            before,
            after,
            warnings: silence.iter().map(|it| sentence(&it.sentence(session.now()))).collect(),
        })
    }
}

fn press(
    kind: RolloutKind,
    action: RolloutAction,
    request: &RolloutRequest,
) -> Result<Press<'_>, Refusal> {
    if request.seen.is_empty() {
        return Err(Refusal::invalid("/seen", "seen is empty.")
            .with_remedy("Read the rollout, and send seen from its offer."));
    }
    if request.note.as_ref().is_some_and(|it| it.chars().count() > TEXT_CHARACTERS) {
        let detail = format!("A note may have {TEXT_CHARACTERS} characters.");
        return Err(Refusal::invalid("/note", detail));
    }
    let note = request.note.as_deref().unwrap_or_default();
    if action == RolloutAction::SkipChecks && note.trim().is_empty() {
        return Err(Refusal::new(ErrorCode::NoteRequired, "Skipping checks needs a note.")
            .with_remedy("Say why the version may go on without them."));
    }
    let takes_percent = (kind, action) == (RolloutKind::StatefulsetRollout, RolloutAction::Approve);
    let percent = match (takes_percent, request.percent) {
        (true, percent) => percent.and_then(|it| Percent::new(it.into()).ok()).ok_or(
            "The approval of a StatefulsetRollout needs the percentage to go to, at most 100.",
        ),
        (false, None) => Ok(Percent::ALL),
        (false, Some(_)) => Err("Only the approval of a StatefulsetRollout takes a percentage."),
    };
    Ok(Press {
        action,
        seen: &request.seen,
        note,
        percent: percent.map_err(|detail| Refusal::invalid("/percent", detail))?,
        seed: u64::from_str_radix(&random_hex(8), 16).expect("eight bytes in hex"),
    })
}
