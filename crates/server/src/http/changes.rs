//! The handlers that change something. For launches, verbs and versions, the release service
//! checks the role and writes the audit entry.

use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use http::request::Parts;
use http::{HeaderMap, StatusCode, header};
use release::Call;
use release::model::{
    LaunchRequest, NewToken, ReleaseVerb, ReleaseView, RetireRequest, Retirement, VerbRequest,
    VerbResponse, VersionRequest,
};

use super::extract::{Posted, Segments, bearer, header_text, json_object, typed};
use super::text::json;
use super::{Server, etag};
use crate::Problem;
use crate::access::{CallbackProof, Principal};

pub(super) async fn launch(
    State(server): State<Server>,
    Posted(call, request): Posted<LaunchRequest>,
) -> Result<Response, Problem> {
    if request.validate_only {
        return Ok(Json(server.releases.plan(&call.caller, &request).await?).into_response());
    }
    let release = server.releases.launch(&call, &request).await?;
    let location = [(header::LOCATION, format!("/v1/releases/{}", release.id))];
    let status = if release.repeat.is_some() { StatusCode::OK } else { StatusCode::CREATED };
    Ok((status, location, Json(release)).into_response())
}

pub(super) async fn verb(
    State(server): State<Server>,
    Segments((id, verb)): Segments<(String, ReleaseVerb)>,
    headers: HeaderMap,
    Posted(call, request): Posted<VerbRequest>,
) -> Result<Json<VerbResponse>, Problem> {
    let expected = headers.get(header::IF_MATCH);
    let unchanged = |release: &ReleaseView| {
        expected.is_none_or(|tags| etag::is_listed(tags, &etag::of(json(release).as_bytes())))
    };
    Ok(Json(server.releases.verb_if(&call, &id, verb, &request, &unchanged).await?))
}

pub(super) async fn register_version(
    State(server): State<Server>,
    Posted(call, request): Posted<VersionRequest>,
) -> Result<Response, Problem> {
    let (created, version) = server.releases.register_version(&call, &request).await?;
    let status = if created { StatusCode::CREATED } else { StatusCode::OK };
    let location = format!("/v1/versions/{}/{}", version.service, version.name);
    Ok((status, [(header::LOCATION, location)], Json(version)).into_response())
}

pub(super) async fn retire(
    State(server): State<Server>,
    Segments(service): Segments<String>,
    Posted(call, request): Posted<RetireRequest>,
) -> Result<Json<Retirement>, Problem> {
    Ok(Json(server.releases.retire(&call, &service, &request).await?))
}

pub(super) async fn callback(
    State(server): State<Server>,
    Segments(attempt): Segments<String>,
    request: Parts,
    body: Bytes,
) -> Result<StatusCode, Problem> {
    let accept = async {
        if let Some(operators) = &server.access.operators {
            let signature = header_text(&request.headers, outbound::signature::HEADER);
            let proof = CallbackProof { token: bearer(&request.headers), signature, body: &body };
            operators.authenticate(&server.releases, &attempt, proof).await?;
        }
        server
            .releases
            .callback(&attempt, &typed(json_object(&body)?)?)
            .await
            .map_err(Problem::from)
    };
    match accept.await {
        Ok(()) => Ok(StatusCode::NO_CONTENT),
        Err(problem) => Err(server.record_refusal(&request, None, problem).await),
    }
}

pub(super) async fn create_token(
    State(server): State<Server>,
    principal: Principal,
    mut request: Parts,
    Posted(call, token): Posted<NewToken>,
) -> Result<impl IntoResponse, Problem> {
    match server.access.create_token(&principal, &call, token).await {
        Ok(token) => Ok((StatusCode::CREATED, [(header::CACHE_CONTROL, "no-store")], Json(token))),
        Err(error) => Err(server.refuse(&mut request, error.into()).await),
    }
}

pub(super) async fn revoke_token(
    State(server): State<Server>,
    principal: Principal,
    call: Call,
    Segments(id): Segments<String>,
    mut request: Parts,
) -> Result<StatusCode, Problem> {
    match server.access.revoke_token(&principal, &call, &id).await {
        Ok(()) => Ok(StatusCode::NO_CONTENT),
        Err(error) => Err(server.refuse(&mut request, error.into()).await),
    }
}
