//! Who has paused a Deployment. `spec.paused` is also how a release holds one, so an annotation tells them apart.

use resources::rollout::names::PAUSED_BY;
use serde_json::{Value, json};

use super::Draft;
use crate::json::annotation;

/// A pause that is not the default strategy's hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PausedBy {
    /// The user, before the change. The release waits until they resume the Deployment.
    User,
    /// The MinReadySeconds strategy, where no window can hold the Pods.
    Release,
}

impl PausedBy {
    pub(super) fn of(object: &Value) -> Option<Self> {
        let word = annotation(object, PAUSED_BY).filter(|_| is_paused(object))?;
        [Self::User, Self::Release].into_iter().find(|by| by.word() == word)
    }

    fn word(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Release => "release",
        }
    }
}

pub(super) fn is_paused(object: &Value) -> bool {
    object["spec"]["paused"] == true
}

/// Writes the annotation, unless `object` has it already.
pub(super) fn record(draft: &mut Draft, object: &Value, by: Option<PausedBy>) {
    let word = by.map(PausedBy::word);
    if annotation(object, PAUSED_BY) != word {
        draft.annotate(PAUSED_BY, json!(word));
    }
}

/// Pauses or resumes the Deployment, and records that.
pub(super) fn set(draft: &mut Draft, object: &Value, by: Option<PausedBy>) {
    record(draft, object, by);
    if is_paused(object) != by.is_some() {
        draft.set(&["spec", "paused"], json!(by.map(|_| true)));
    }
}
