//! What a release has changed. It has a screen of its own, because it is large and never changes.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use release::model::{ReleaseChanges, ReleaseView};

use super::frame::{Frame, render};
use super::prelude::*;
use super::text::{self, Figure};
use crate::Problem;

#[derive(Template)]
#[template(path = "changes.html")]
struct ChangesScreen {
    frame: Frame,
    release: ReleaseView,
    kept: ReleaseChanges,
}

pub(super) async fn show(frame: Frame, Path(id): Path<String>) -> Result<Response, Problem> {
    let release = frame.releases().release(&frame.caller, &id).await?;
    let kept = frame.releases().changes(&frame.caller, &id).await?;
    render(&ChangesScreen { frame, release, kept })
}
