//! Blue-green holds a third version: there is no room for it beside two full sets of Pods.
//!
//! The release stays at its step, with its revisions, until the template is rolled back or returns.

use super::cause::Stage;
use super::{Flow, Reconcile};
use crate::front::Style;

/// Holds a new template; `None` if the release can start over, because it has no Pods of its own.
pub(super) fn hold_third_version(cx: &mut Reconcile<'_>) -> Option<Flow> {
    let begun = cx.release().is_some() || cx.world.evidence.running.len() > 1;
    if cx.world.rollout.style != Style::BlueGreen || !begun {
        return None;
    }
    let message = cx.explain(Stage::ThirdVersion).to_string();
    if !cx.world.status.message.starts_with(&message) {
        cx.notify("Progressing", true, message);
    }
    cx.set_stage(Stage::ThirdVersion);
    Some(Flow::Rest)
}
