//! The release page: HTML drawn by the server, from the same functions that answer `/v1`.
//!
//! Each screen is a module here and a file in `templates/`. Links and forms do everything;
//! `assets/sluice.js` adds live updates by fetching the page again when the stream says so.

mod assets;
mod audit;
mod buttons;
mod checks;
mod choice;
mod fields;
mod frame;
mod freezes;
mod launch;
mod overview;
mod pods;
mod prelude;
mod problem;
mod release;
mod sign_in;
mod status;
mod text;
mod verb;

use axum::Router;
use axum::middleware::from_fn;
use axum::routing::get;

use crate::http::Server;

pub(crate) use problem::problem_page;

pub(crate) fn router() -> Router<Server> {
    Router::new()
        .route("/", get(overview::show))
        .route("/releases/{id}", get(release::show))
        .route("/releases/{id}/{verb}", get(verb::confirm).post(verb::submit))
        .route("/launch", get(launch::show).post(launch::submit))
        .route("/freezes", get(freezes::show).post(freezes::create))
        .route("/freezes/{freeze}/lift", get(freezes::confirm).post(freezes::lift))
        .route("/audit", get(audit::show))
        .route("/sign-in", get(sign_in::show))
        .route("/assets/{name}", get(assets::serve))
        .route_layer(from_fn(problem::as_page))
}
