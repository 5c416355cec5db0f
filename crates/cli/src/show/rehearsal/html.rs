//! The report as one page that needs no other file, with the stylesheet of the release page.

use askama::Template;
use rehearsal::Report;
use rehearsal::report::{EventKind, Outcome};

use super::plot;

#[derive(Template)]
#[template(path = "rehearsal.html")]
struct Page<'a> {
    reports: &'a [Report],
}

pub(crate) fn page(reports: &[Report]) -> String {
    Page { reports }.render().expect("text and numbers can be written to a string")
}

/// The state whose mark and colour the answer gets.
fn state(report: &Report) -> &'static str {
    match report.outcome {
        Outcome::Finishes if report.has_too_few() => "s-failed",
        Outcome::Finishes => "s-done",
        Outcome::RolledBack => "s-back",
        Outcome::NeverFinishes => "s-blocked",
    }
}

/// The same for a row of the timeline; most have none.
fn event_state(kind: &EventKind) -> Option<&'static str> {
    match kind {
        EventKind::Step => Some("s-runs"),
        EventKind::Wait => Some("s-waits"),
        EventKind::Block => Some("s-blocked"),
        EventKind::Incident => Some("s-failed"),
        EventKind::Rollback => Some("s-back"),
        EventKind::End => Some("s-done"),
        EventKind::Domain | EventKind::Traffic | EventKind::Pods => None,
    }
}
