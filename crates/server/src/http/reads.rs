//! The handlers that change nothing.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use http::request::Parts;
use http::{HeaderMap, header};
use release::Caller;
use release::model::{CallerView, ListQuery};
use serde::Serialize;
use tokio::time::{Instant, sleep, sleep_until};

use super::extract::{Segments, prefers};
use super::query::ReadOptions;
use super::stream::{self, EVENT_STREAM, PROGRESS_INTERVAL};
use super::text::{json, summary};
use super::{Filters, Server, etag};
use crate::Problem;
use crate::access::Principal;

type Reply = Result<Response, Problem>;

fn reply(result: Result<impl Serialize, impl Into<Problem>>) -> Reply {
    Ok(Json(result.map_err(Into::into)?).into_response())
}

pub(super) async fn release(
    State(server): State<Server>,
    caller: Caller,
    Segments(id): Segments<String>,
    options: ReadOptions,
    headers: HeaderMap,
) -> Reply {
    let as_text = prefers(&headers, "text/plain");
    let read = || async {
        let release = server.releases.release(&caller, &id).await?;
        Ok(if as_text { summary(&release) } else { json(&release) })
    };
    let body = when_changed(&server, &caller, &headers, options.wait, read).await?;
    let media_type = if as_text { "text/plain; charset=utf-8" } else { "application/json" };
    Ok(([(header::CONTENT_TYPE, media_type)], body).into_response())
}

pub(super) async fn releases(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<ListQuery>,
    options: ReadOptions,
    headers: HeaderMap,
) -> Reply {
    let read = || async { Ok(json(&server.releases.releases(&caller, &query).await?)) };
    let body = when_changed(&server, &caller, &headers, options.wait, read).await?;
    Ok(([(header::CONTENT_TYPE, "application/json")], body).into_response())
}

/// Reads a body, and waits up to `seconds` for it to differ from the one that the client has.
async fn when_changed<F: Future<Output = Result<String, Problem>>>(
    server: &Server,
    caller: &Caller,
    headers: &HeaderMap,
    seconds: u64,
    read: impl Fn() -> F,
) -> Result<String, Problem> {
    let deadline = Instant::now() + Duration::from_secs(seconds);
    let known = headers.get(header::IF_NONE_MATCH).filter(|_| seconds > 0);
    let mut waiting = None;
    loop {
        let mut updates = server.releases.subscribe();
        let turn = server.releases.read_turn(caller).await?;
        let body = read().await;
        if waiting.is_some() {
            // After the read, so that nothing newer than a revocation gets out.
            server.access.authenticate(&server.credential(headers), caller.through).await?;
        }
        drop(turn);
        let body = body?;
        if !known.is_some_and(|known| etag::is_listed(known, &etag::of(body.as_bytes()))) {
            return Ok(body);
        }
        if waiting.is_none() {
            waiting = Some(server.admit_stream(caller)?);
        }
        tokio::select! { biased;
            () = server.stopped() => return Ok(body),
            () = sleep_until(deadline) => return Ok(body),
            _ = updates.recv() => sleep(PROGRESS_INTERVAL).await,
        }
    }
}

pub(super) async fn pods(
    State(server): State<Server>,
    caller: Caller,
    Segments((id, cluster)): Segments<(String, String)>,
    options: ReadOptions,
) -> Reply {
    reply(server.releases.pods(&caller, &id, &cluster, options.nodes).await)
}

pub(super) async fn changes(
    State(server): State<Server>,
    caller: Caller,
    Segments(id): Segments<String>,
) -> Reply {
    reply(server.releases.changes(&caller, &id).await)
}

pub(super) async fn overview(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<ListQuery>,
) -> Reply {
    reply(server.releases.overview(&caller, &query).await)
}

pub(super) async fn workloads(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<ListQuery>,
) -> Reply {
    reply(server.releases.workloads(&caller, &query).await)
}

pub(super) async fn services(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<ListQuery>,
) -> Reply {
    reply(server.releases.services(&caller, &query).await)
}

pub(super) async fn clusters(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<ListQuery>,
) -> Reply {
    reply(server.releases.clusters(&caller, &query).await)
}

pub(super) async fn versions(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<ListQuery>,
) -> Reply {
    reply(server.releases.versions(&caller, &query).await)
}

pub(super) async fn version(
    State(server): State<Server>,
    caller: Caller,
    Segments((service, name)): Segments<(String, String)>,
) -> Reply {
    reply(server.releases.version(&caller, &service, &name).await)
}

pub(super) async fn events(
    State(server): State<Server>,
    caller: Caller,
    Filters(query): Filters<ListQuery>,
    headers: HeaderMap,
) -> Reply {
    if prefers(&headers, EVENT_STREAM) {
        return stream::open(server, caller, query, &headers).await;
    }
    reply(server.releases.events(&caller, &query).await)
}

/// Needs no role, so that people can find out that they have none.
pub(super) async fn me(State(server): State<Server>, mut request: Parts) -> Reply {
    reply(server.principal(&mut request).await.map(|Principal { roles, expires, .. }| CallerView {
        name: roles.holder.clone(),
        roles: roles.grants.clone(),
        expires,
    }))
}

pub(super) async fn tokens(
    State(server): State<Server>,
    principal: Principal,
    Filters(query): Filters<ListQuery>,
) -> Reply {
    principal.roles.require_admin()?;
    reply(server.releases.database().tokens(&query).await)
}
