//! What happens to every request: guards, the size limit, error bodies, ETags, headers and metrics.

use std::panic::AssertUnwindSafe;

use axum::body::Body;
use axum::extract::{MatchedPath, Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures::{FutureExt, StreamExt};
use http::header;
use http::request::Parts;
use release::ErrorCode;
use release::limits::{BODY_BYTES, BODY_TIME, SMALL_BODY_BYTES};
use tokio::time::{Instant, timeout_at};

use super::extract::RequestId;
use super::quota::Share;
use super::{Server, errors, etag, guard};
use crate::Problem;
use crate::random::uuid_v7;
use crate::service::Turn;

pub(super) async fn handle(
    State(server): State<Server>,
    mut request: Request,
    next: Next,
) -> Response {
    let (started, id) = (Instant::now(), uuid_v7(server.releases.now()));
    let method = request.method().clone();
    let route = request.extensions().get::<MatchedPath>().cloned();
    let route = route.as_ref().map_or("other", MatchedPath::as_str);
    let known = request.headers().get(header::IF_NONE_MATCH).cloned();
    request.extensions_mut().insert(RequestId(id.clone()));

    let work = admit_and_run(server.clone(), request, next);
    let response = if method.is_safe() {
        AssertUnwindSafe(work).catch_unwind().await.ok()
    } else {
        // A change and its audit entry must finish even if the client hangs up.
        tokio::spawn(work).await.ok()
    };
    let mut response = response.unwrap_or_else(|| errors::internal().into_response());
    errors::write_body(&mut response, &id);
    if method.is_safe() {
        response = etag::apply(response, known.as_ref()).await;
    }
    let headers = response.headers_mut();
    guard::add_headers(headers);
    headers.insert("x-request-id", id.parse().expect("a UUID is a valid header value"));

    let status = response.status().as_u16();
    server.metrics.observe(route, &method, status, started.elapsed());
    tracing::debug!(request_id = id, %method, route, status, "request");
    response
}

async fn admit_and_run(server: Server, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let (body, _share) = match admit(&server, &mut parts, body).await {
        Ok(admitted) => admitted,
        Err(problem) => return server.refuse(&mut parts, problem).await.into_response(),
    };
    match read_turn(&server, &mut parts).await {
        Ok(_turn) => next.run(Request::from_parts(parts, body)).await,
        Err(problem) => problem.into_response(),
    }
}

/// Makes a caller's reads take turns. The handler refuses a caller who is unknown.
async fn read_turn(server: &Server, request: &mut Parts) -> Result<Option<Turn>, Problem> {
    // Long polls take a turn for each look, and assets need no database.
    let exempt = ["/v1/releases", "/v1/releases/{id}", "/assets/{name}"];
    let route = request.extensions.get::<MatchedPath>();
    if !request.method.is_safe() || route.is_none_or(|route| exempt.contains(&route.as_str())) {
        return Ok(None);
    }
    let Ok(principal) = server.principal(request).await else { return Ok(None) };
    Ok(Some(server.releases.read_turn(&principal.caller()).await?))
}

async fn admit(
    server: &Server,
    request: &mut Parts,
    body: Body,
) -> Result<(Body, Option<Share>), Problem> {
    guard::check_host(&server.hosts, request)?;
    guard::check_site(&server.releases.settings().public_url, request)?;
    // PostgreSQL can't even compare such text.
    if request.uri.path_and_query().is_some_and(|it| it.as_str().contains("%00")) {
        return Err(Problem::new(ErrorCode::Unreadable, "The URL contains a NUL character."));
    }
    let incomplete = || Problem::new(ErrorCode::Unreadable, "The body did not arrive in full.");
    let deadline = Instant::now() + BODY_TIME;
    let (mut chunks, mut whole, mut share) = (body.into_data_stream(), Vec::new(), None);
    while let Some(chunk) = timeout_at(deadline, chunks.next()).await.map_err(|_| incomplete())? {
        whole.extend_from_slice(&chunk.map_err(|_| incomplete())?);
        if whole.len() > BODY_BYTES {
            return Err(Problem::new(ErrorCode::TooLarge, "The body is larger than 1 MiB."));
        }
        if whole.len() > SMALL_BODY_BYTES && share.is_none() {
            share = Some(server.admit_large_body(server.principal(request).await.ok())?);
        }
    }
    Ok((whole.into(), share))
}
