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
    Router::new()
        .route("/rollouts", get(list::show::<S>))
        .route("/rollouts/{cluster}/{namespace}/{kind}/{name}", get(detail::show::<S>))
        .route(
            "/rollouts/{cluster}/{namespace}/{kind}/{name}/{action}",
            submit.get(action::confirm::<S>),
        )
        .route(
            "/rollouts/{cluster}/{namespace}/{kind}/{name}/pods/{pod}",
            get(pod::of_rollout::<S>),
        )
}
