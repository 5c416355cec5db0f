//! Whether a spec repeats a rejected template, and what becomes of the rejection.
//!
//! Its record is both in an annotation, which survives a restore, and in the status, which survives a tool that
//! replaces the whole object.

use super::{StatefulsetRolloutInput, Status};
use crate::rejection::Rejection;

/// A rejection with the fingerprints of its templates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejected {
    /// What people are told.
    pub rejection: Rejection,
    /// The rejected template.
    pub template: String,
    /// The template that the rollback restored.
    pub restored: String,
}

impl Rejected {
    /// Tells it from a later rejection, also of the same template.
    pub(super) fn id(&self) -> String {
        format!("{}@{}", self.template, self.rejection.since.as_second())
    }
}

/// What a status keeps of a rejection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Memory {
    /// The rejection in force.
    pub record: Option<Rejected>,
    /// Whether its rollback overrides the pause that the spec has had ever since.
    pub despite_pause: bool,
    /// Names a rejection that has ended, until its annotation is gone.
    pub ended: Option<String>,
}

impl Memory {
    /// The rejection, if the spec has its template again.
    pub fn held(&self) -> Option<&Rejection> {
        self.record.as_ref().map(|it| &it.rejection).filter(|it| it.held)
    }
}

/// The annotation `sluice.dev/rejected`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Annotation {
    /// A rollback's record.
    Record(Rejected),
    /// A person's wish to end the rejection.
    Retry,
}

/// Which parts of the spec Argo CD or Flux wrote last.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Synced {
    /// Any part.
    pub spec: bool,
    /// The Pod template.
    pub template: bool,
    /// `rolloutIdentity`.
    pub identity: bool,
}

impl Synced {
    /// Every part.
    pub const ALL: Self = Self { spec: true, template: true, identity: true };
}

/// The stored rollout, as far as a rejection concerns it. The default if there is none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Repeat {
    /// Its annotation.
    pub annotation: Option<Annotation>,
    /// The fingerprint of its template.
    pub template: String,
    /// Whether that template is spelled exactly as the last rollback wrote it.
    pub untouched: bool,
    /// Who wrote its spec.
    pub synced: Synced,
    /// `pauseRequested`, even if an abort overrides it.
    pub paused: bool,
    /// Whether the last rollback asks to override it; `None` without that annotation.
    pub despite_pause: Option<bool>,
    /// The template is held, but the cluster no longer has the stable one to stand in for it.
    pub lacks_stable: bool,
}

impl Repeat {
    /// What the status is to remember.
    pub fn judge(&self, rollout: &StatefulsetRolloutInput, status: &Status) -> Memory {
        let before = &status.rejected;
        let (record, is_known) = match (&self.annotation, &before.record) {
            (Some(Annotation::Retry), _) | (None, None) => return Memory::default(),
            (Some(Annotation::Record(it)), _) if before.ended == Some(it.id()) => {
                return self.end();
            }
            (Some(Annotation::Record(it)), Some(known)) if it.id() == known.id() => (known, true),
            (Some(Annotation::Record(it)), _) => (it, false),
            (None, Some(known)) => (known, true),
        };
        let repeats = self.template == record.template;
        // `undo` gives the template that it writes back to the syncer.
        let by_syncer = self.synced.template && !self.untouched;
        // Once it is held, whoever else touches the object does not release it.
        let held = repeats && (record.rejection.held || by_syncer);
        let renamed =
            is_known && !["", status.identity.as_str()].contains(&rollout.identity.as_str());
        if (repeats && !held) || (renamed && !self.synced.identity) {
            return self.end();
        }
        let mut record = record.clone();
        record.rejection.held = held;
        let just_aborted = rollout.rollback.as_ref().is_some_and(|it| it.is_current);
        let despite_pause = self.paused
            && self.despite_pause.unwrap_or(is_known)
            && (before.despite_pause || just_aborted || !is_known);
        Memory { record: Some(record), despite_pause, ended: None }
    }

    /// The memory once the rejection has ended.
    pub(super) fn end(&self) -> Memory {
        let ended = match &self.annotation {
            Some(Annotation::Record(it)) => Some(it.id()),
            Some(Annotation::Retry) | None => None,
        };
        Memory { ended, ..Memory::default() }
    }

    /// Whether the annotation says something else than `memory`.
    pub(super) fn is_behind(&self, memory: &Memory) -> bool {
        self.annotation != memory.record.clone().map(Annotation::Record)
    }
}
