//! The audit trail.

use askama::Template;
use axum::response::Response;
use release::model::{AuditEntry, AuditOutcome, AuditPage, AuditQuery};

use super::fields::Tab;
use super::frame::{Frame, render};
use super::prelude::*;
use super::text::Figure;
use crate::Problem;
use crate::access::Principal;
use crate::http::Filters;

#[derive(Template)]
#[template(path = "audit.html")]
struct AuditScreen {
    frame: Frame,
    trail: AuditPage,
}

pub(super) async fn show(
    frame: Frame,
    principal: Principal,
    Filters(query): Filters<AuditQuery>,
) -> Result<Response, Problem> {
    let trail = frame.server.audit(&principal, &query).await?;
    render(&AuditScreen { frame, trail })
}

impl AuditScreen {
    fn tabs(&self) -> [Tab; 3] {
        let counts = self.trail.counts;
        [
            ("All", "", None),
            ("Refused", "refused", Some(counts.refused)),
            ("Failed", "failed", Some(counts.failed)),
        ]
        .map(|(label, value, count)| self.frame.url.tab(label, "outcome", value, count))
    }

    fn days(&self) -> impl Iterator<Item = &[AuditEntry]> {
        self.trail.items.chunk_by(|a, b| a.time.format("%F") == b.time.format("%F"))
    }
}
