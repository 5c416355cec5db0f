//! The screens of rollouts, whoever made them. The server and `sluice dashboard` share them.

mod action;
mod detail;
mod list;
mod text;

use axum::Router;
use axum::routing::{MethodRouter, get};

use super::pod;
use super::site::Site;

pub(super) use action::{submit, submit_unaudited};
pub(super) use text::RowText;

/// `submit` carries out a pressed button.
pub(super) fn router<S: Site>(submit: MethodRouter<S>) -> Router<S> {
    let one = "/rollouts/{cluster}/{namespace}/{kind}/{name}";
    Router::new()
        .route("/rollouts", get(list::show::<S>))
        .route(one, get(detail::show::<S>))
        .route(&format!("{one}/{{action}}"), submit.get(action::confirm::<S>))
        .route(&format!("{one}/pods/{{pod}}"), get(pod::of_rollout::<S>))
}
