//! The release page: HTML drawn by the server, from the same functions that answer `/v1`.
//!
//! Each screen is a module here and a file in `templates/`. Links and forms do everything;
//! `assets/sluice.js` adds live updates by fetching the page again when the stream says so.
//!
//! The screens of rollouts are generic over a `Site`: the server, or the `Dashboard` of `sluice
//! dashboard`, which has the same guards and no store.

pub(crate) mod assets;
mod audit;
mod buttons;
mod changes;
mod checks;
mod choice;
mod fields;
mod frame;
mod freezes;
mod launch;
mod overview;
mod pod;
mod pods;
mod prelude;
mod problem;
mod release;
mod rollouts;
mod sign_in;
mod site;
mod status;
mod text;
mod verb;

use axum::Router;
use axum::middleware::from_fn;
use axum::response::Redirect;
use axum::routing::{get, post};

use crate::http::{Dashboard, Server};

pub(crate) use problem::problem_page;

pub(crate) fn router() -> Router<Server> {
    rollouts::router(post(rollouts::submit))
        .route("/", get(overview::show))
        .route("/releases/{id}", get(release::show))
        .route("/releases/{id}/changes", get(changes::show))
        .route("/releases/{id}/{verb}", get(verb::confirm).post(verb::submit))
        .route("/releases/{id}/targets/{cluster}/pods/{pod}", get(pod::of_release))
        .route("/launch", get(launch::show).post(launch::submit))
        .route("/freezes", get(freezes::show).post(freezes::create))
        .route("/freezes/{freeze}/lift", get(freezes::confirm).post(freezes::lift))
        .route("/audit", get(audit::show))
        .route("/sign-in", get(sign_in::show))
        .route("/assets/{name}", get(assets::serve))
        .route_layer(from_fn(problem::as_page))
}

pub(crate) fn dashboard_router() -> Router<Dashboard> {
    rollouts::router(post(rollouts::submit_unaudited))
        .route("/", get(async || Redirect::to("/rollouts")))
        .route("/assets/{name}", get(assets::serve))
        .route_layer(from_fn(problem::as_page))
}
