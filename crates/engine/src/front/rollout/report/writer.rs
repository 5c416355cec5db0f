//! All that a report can write.

use std::ops::Deref;

use crate::Named;
use crate::explain::Details;
use crate::front::rollout::{ConditionKind, Decision, Reconcile};
use crate::notice::Notice;
use crate::reason::Reason;

/// A reconcile that has been decided. All of it can be read, but its step, routing, proposals and requeue can
/// no longer change.
pub(crate) struct Report<'a>(Reconcile<'a>);

impl<'a> From<Reconcile<'a>> for Report<'a> {
    fn from(cx: Reconcile<'a>) -> Self {
        Self(cx)
    }
}

impl<'a> Deref for Report<'a> {
    type Target = Reconcile<'a>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl Report<'_> {
    pub(super) fn set_condition(
        &mut self,
        kind: ConditionKind,
        holds: bool,
        reason: Reason,
        message: String,
    ) {
        self.0.status.set_condition(kind, holds, reason, message, self.0.now);
    }

    pub(super) fn remove_condition(&mut self, kind: ConditionKind) {
        self.0.status.remove_condition(kind);
    }

    /// Moves a condition to the end, because scripts read the first one as `Progressing`.
    pub(super) fn put_last(&mut self, kind: ConditionKind) {
        self.0.status.conditions.sort_by_key(|it| it.kind == kind);
    }

    pub(super) fn set_message(&mut self, message: String) {
        self.0.status.message = message;
    }

    pub(super) fn set_details(&mut self, details: Option<Box<Details>>) {
        self.0.status.details.0 = details;
    }

    pub(super) fn notify(&mut self, reason: impl Named, warning: bool, text: impl Into<String>) {
        self.0.notify(reason, warning, text);
    }

    pub(super) fn send(&mut self, notice: Notice) {
        self.0.notices.push(notice);
    }

    pub(super) fn warn_once(&mut self, reason: Reason, text: impl Into<String>) {
        self.0.warn_once(reason, text);
    }

    pub(super) fn into_decision(self) -> Decision {
        self.0.into_decision()
    }
}
