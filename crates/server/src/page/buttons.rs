//! Which verbs a release shows as buttons.

use release::ErrorCode;
use release::model::{ReleaseState, ReleaseVerb, ReleaseView, VerbOffer, VerbRequest};

use super::fields::PageUrl;
use super::prelude::*;
use ReleaseVerb::{Cancel, Pause, Promote, Resume, Retry, Rollback};

pub(super) struct VerbButton {
    pub(super) verb: ReleaseVerb,
    pub(super) label: String,
    pub(super) url: PageUrl,
    pub(super) primary: bool,
    /// Whether it asks before it acts.
    pub(super) confirms: bool,
    /// Why it is off.
    pub(super) refusal: Option<String>,
}

/// A release's verbs as links and buttons.
pub(super) trait ReleaseButtons {
    fn offer(&self, verb: ReleaseVerb) -> Option<&VerbOffer>;
    fn allowed(&self, verb: ReleaseVerb) -> Option<&VerbOffer>;
    /// Verbs that move on carry the phase on screen. The others don't, so an old page can stop.
    fn request(&self, verb: ReleaseVerb) -> VerbRequest;
    fn verb_url(&self, verb: ReleaseVerb) -> PageUrl;
    fn verb_label(&self, verb: ReleaseVerb, request: &VerbRequest) -> String;
    /// The way on, the way back, the rest.
    fn buttons(&self) -> Vec<VerbButton>;
    /// Whether a person would look for this verb now.
    fn expects(&self, verb: ReleaseVerb) -> bool;
}

impl ReleaseButtons for ReleaseView {
    fn offer(&self, verb: ReleaseVerb) -> Option<&VerbOffer> {
        Some(self.verbs.as_ref()?.get(verb))
    }

    fn allowed(&self, verb: ReleaseVerb) -> Option<&VerbOffer> {
        self.offer(verb).filter(|offer| offer.allowed)
    }

    fn request(&self, verb: ReleaseVerb) -> VerbRequest {
        VerbRequest {
            from_phase: matches!(verb, Promote | Retry).then_some(self.phase),
            to_version: self.offer(verb).and_then(|offer| offer.to_version.clone()),
            overwrites: self.offer(verb).and_then(|offer| offer.overwrites.clone()),
            // Without a pass, this verb would only be refused.
            pass_freeze: self.offer(verb).is_some_and(|offer| offer.frozen && !offer.allowed),
            ..VerbRequest::default()
        }
    }

    fn verb_url(&self, verb: ReleaseVerb) -> PageUrl {
        PageUrl { path: format!("{}/{verb}", self.path()), query: self.request(verb).fields() }
    }

    fn verb_label(&self, verb: ReleaseVerb, request: &VerbRequest) -> String {
        match (verb, request.to_version.as_ref().or(self.from.as_ref())) {
            (Promote, _)
                if request.skip_checks
                    && !request.pass_freeze
                    && request.to_phase.is_none_or(|to| to == self.phase)
                    && let Some(name) = super::checks::approval(self) =>
            {
                format!("Approve {name}")
            }
            (Promote, _) if request.skip_checks => {
                let to = request.to_phase.or(self.offer(verb).and_then(|it| it.skip_checks_to));
                let on =
                    to.filter(|it| *it > self.phase).map(|it| format!(" and promote to {it}%"));
                let pass = if request.pass_freeze { "Pass the freeze, skip" } else { "Skip" };
                format!("{pass} the checks{}", on.unwrap_or_default())
            }
            (Promote, _) if request.pass_freeze => {
                let phase = request.to_phase.or(self.next_phase()).unwrap_or(100);
                format!("Pass the freeze and promote to {phase}%")
            }
            (Resume | Retry, _) if request.pass_freeze => format!("Pass the freeze and {verb}"),
            (Promote, _) => {
                format!("Promote to {}%", request.to_phase.or(self.next_phase()).unwrap_or(100))
            }
            (Rollback, Some(version)) => format!("Roll back to {version}"),
            (Rollback, None) => "Roll back".to_owned(),
            (Pause, _) => "Pause".to_owned(),
            (Resume, _) => "Resume".to_owned(),
            (Retry, _) => "Retry".to_owned(),
            (Cancel, _) => "Cancel release".to_owned(),
        }
    }

    fn buttons(&self) -> Vec<VerbButton> {
        let main = match self.state {
            ReleaseState::Done
                if self.aftermath().is_some_and(|it| it.state != ReleaseState::Paused) =>
            {
                Some(Rollback)
            }
            ReleaseState::Waiting if self.crashing().is_some() => Some(Rollback),
            ReleaseState::Waiting => Some(Promote),
            ReleaseState::Paused => Some(Resume),
            ReleaseState::Failed => Some(Rollback),
            ReleaseState::Running | ReleaseState::Blocked if self.reason.code.is_pod_trouble() => {
                Some(Rollback)
            }
            _ => None,
        };
        // After a freeze, a resume starts a phase, as a promotion does.
        let was_frozen = self.targets.iter().any(|it| it.reason.code.is_freeze());
        let is_weighty =
            |verb| matches!(verb, Promote | Rollback | Cancel) || (verb == Resume && was_frozen);
        let button = |verb| {
            let offer = self.offer(verb)?;
            let message = offer.message.as_deref().unwrap_or_default();
            let refusal = match offer.code {
                _ if offer.allowed || offer.frozen => None,
                _ if !self.expects(verb) => return None,
                Some(ErrorCode::RoleMissing) => Some(message.to_owned()),
                // It keeps its place, so that no other verb slides under the pointer.
                _ if verb == Promote => Some(format!("Promote is off. {message}")),
                _ => return None,
            };
            Some(VerbButton {
                verb,
                label: self.verb_label(verb, &self.request(verb)),
                url: self.verb_url(verb),
                primary: main == Some(verb) && !offer.frozen,
                confirms: offer.frozen
                    || !offer.side_effects.is_empty()
                    || (verb == Promote
                        && self.targets.iter().any(|it| it.reason.code.is_pod_trouble()))
                    || (self.production && is_weighty(verb)),
                refusal,
            })
        };
        [Resume, Promote, Rollback, Retry, Pause, Cancel].into_iter().filter_map(button).collect()
    }

    fn expects(&self, verb: ReleaseVerb) -> bool {
        let active = !matches!(self.state, ReleaseState::Paused | ReleaseState::Done);
        match verb {
            Promote => active && !self.rolling_back && self.next_phase().is_some(),
            Pause => active,
            Resume => self.state == ReleaseState::Paused,
            Rollback => self.from.is_some() && !self.rolling_back,
            Retry => self.state == ReleaseState::Failed,
            Cancel => self.state != ReleaseState::Done,
        }
    }
}
