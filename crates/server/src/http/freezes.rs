//! The handlers for freezes. The release service checks the role and writes the audit entry.

use axum::Json;
use axum::extract::State;
use axum::response::IntoResponse;
use http::{HeaderMap, StatusCode, header};
use release::Caller;
use release::model::{FreezeView, LiftRequest, ListQuery, Listing, NewFreeze};

use super::extract::{Posted, Segments};
use super::text::json;
use super::{Filters, Server, etag};
use crate::Problem;

pub(super) async fn list(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<ListQuery>,
) -> Result<Json<Listing<FreezeView>>, Problem> {
    Ok(Json(server.releases.freezes(&caller, &query).await?))
}

pub(super) async fn read(
    State(server): State<Server>,
    caller: Caller,
    Segments(id): Segments<String>,
) -> Result<Json<FreezeView>, Problem> {
    Ok(Json(server.releases.freeze(&caller, &id).await?))
}

pub(super) async fn create(
    State(server): State<Server>,
    Posted(call, request): Posted<NewFreeze>,
) -> Result<impl IntoResponse, Problem> {
    let freeze = server.releases.create_freeze(&call, &request).await?;
    let location = [(header::LOCATION, format!("/v1/freezes/{}", freeze.id))];
    Ok((StatusCode::CREATED, location, Json(freeze)))
}

pub(super) async fn lift(
    State(server): State<Server>,
    Segments(id): Segments<String>,
    headers: HeaderMap,
    Posted(call, request): Posted<LiftRequest>,
) -> Result<Json<FreezeView>, Problem> {
    let expected = headers.get(header::IF_MATCH);
    let unchanged = |freeze: &FreezeView| {
        expected.is_none_or(|tags| etag::is_listed(tags, &etag::of(json(freeze).as_bytes())))
    };
    Ok(Json(server.releases.lift_freeze(&call, &id, &request, &unchanged).await?))
}
