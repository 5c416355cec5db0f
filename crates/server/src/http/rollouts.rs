//! The handlers for rollouts, and for the Events and logs of Pods.

use axum::Json;
use axum::extract::State;
use release::Caller;
use release::model::{
    PodQuery, PodReport, RolloutDetail, RolloutKey, RolloutKind, RolloutList, RolloutOutcome,
    RolloutQuery, RolloutRequest,
};
use view::RolloutAction;

use super::extract::{Posted, Segments};
use super::{Filters, Server};
use crate::Problem;

/// The parts of a [`RolloutKey`], and what follows them in a path.
type Below<T> = Segments<(String, String, RolloutKind, String, T)>;

pub(super) async fn list(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<RolloutQuery>,
) -> Result<Json<RolloutList>, Problem> {
    Ok(Json(server.releases.rollouts().await?.list(&caller, &query)?))
}

pub(super) async fn read(
    State(server): State<Server>,
    caller: Caller,
    Segments(key): Segments<RolloutKey>,
) -> Result<Json<RolloutDetail>, Problem> {
    Ok(Json(server.releases.rollouts().await?.detail(&caller, &key).await?))
}

pub(super) async fn act(
    State(server): State<Server>,
    Segments((cluster, namespace, kind, name, action)): Below<RolloutAction>,
    Posted(call, request): Posted<RolloutRequest>,
) -> Result<Json<RolloutOutcome>, Problem> {
    let key = RolloutKey { cluster, namespace, kind, name };
    Ok(Json(server.releases.rollout_action(&call, &key, action, &request).await?))
}

pub(super) async fn pod(
    State(server): State<Server>,
    caller: Caller,
    Segments((cluster, namespace, kind, name, pod)): Below<String>,
    Filters(query): Filters<PodQuery>,
) -> Result<Json<PodReport>, Problem> {
    let key = RolloutKey { cluster, namespace, kind, name };
    Ok(Json(server.releases.rollouts().await?.pod(&caller, &key, &pod, &query).await?))
}

pub(super) async fn release_pod(
    State(server): State<Server>,
    caller: Caller,
    Segments((id, cluster, pod)): Segments<(String, String, String)>,
    Filters(query): Filters<PodQuery>,
) -> Result<Json<PodReport>, Problem> {
    Ok(Json(server.releases.release_pod(&caller, &id, &cluster, &pod, &query).await?))
}
