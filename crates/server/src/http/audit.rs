//! Serves the audit trail, and records refusals that never reach the release service.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use axum::Json;
use axum::body::Body;
use axum::extract::{MatchedPath, State};
use axum::response::{IntoResponse, Response};
use futures::{StreamExt, stream};
use http::request::Parts;
use http::{HeaderMap, header};
use release::model::{AuditEntry, AuditPage, AuditQuery, Listing, Moment, ReleaseVerb, Through};
use release::{Caller, ErrorCode};

use super::extract::{prefers, through};
use super::query::ReadOptions;
use super::text::json;
use super::{Filters, Server};
use crate::Problem;
use crate::access::Principal;

pub(super) const NDJSON: &str = "application/x-ndjson";

/// Entries can't be deleted, so callers without any role must not be able to fill the disk.
#[derive(Default)]
pub(super) struct RefusalLimit(Mutex<(Moment, u32)>);

impl RefusalLimit {
    const PER_MINUTE: u32 = 60;

    fn admits(&self, now: Moment) -> bool {
        let (start, count) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if now.since(*start) >= Duration::from_secs(60) {
            (*start, *count) = (now, 0);
        }
        *count = count.saturating_add(1);
        *count <= Self::PER_MINUTE
    }
}

/// The verb that a write to this path asks for, and the release that it names.
fn intent(path: &str) -> Option<(&str, Option<&str>)> {
    let segments: Vec<&str> = path.strip_prefix("/v1").unwrap_or(path).split('/').skip(1).collect();
    let verb = match segments[..] {
        ["releases", id, verb] => return Some((ReleaseVerb::from_name(verb)?.name(), Some(id))),
        ["releases" | "launch"] => "launch",
        ["versions"] => "register",
        ["tokens"] => "createToken",
        ["tokens", _] => "revokeToken",
        ["stages", _, "callback"] => "callback",
        ["auth", "sign-out"] => "signOut",
        ["auth", _] => "signIn",
        _ => return None,
    };
    Some((verb, None))
}

impl Server {
    /// Audits the refusal of a write, and returns the problem to answer with.
    pub(super) async fn refuse(&self, request: &mut Parts, problem: Problem) -> Problem {
        if request.method.is_safe() || request.extensions.get::<MatchedPath>().is_none() {
            return problem;
        }
        let principal = self.principal(request).await.ok();
        self.record_refusal(request, principal, problem).await
    }

    pub(super) async fn record_refusal(
        &self,
        request: &Parts,
        principal: Option<Principal>,
        problem: Problem,
    ) -> Problem {
        let Some((verb, release)) = intent(request.uri.path()) else { return problem };
        let now = self.releases.now();
        let principal = principal.unwrap_or_else(|| self.access.anonymous(through(request)));
        let foreign = matches!(problem.code, ErrorCode::CrossSite | ErrorCode::UnknownHost);
        if (foreign || principal.roles.grants.is_empty()) && !self.refusals.admits(now) {
            let detail = format!("Too many requests were refused in this minute. {problem}");
            return Problem::new(ErrorCode::TooManyRequests, detail);
        }
        let mut entry = self.call(request, &principal).audit_entry(verb, now);
        let system = Caller::unrestricted("sluice", Through::System);
        if let Some(id) = release
            && let Ok(release) = self.releases.release(&system, id).await
        {
            entry.service = Some(release.service);
            entry.stage = Some(release.stage);
            entry.release = Some(release.id);
        }
        // The detail may quote the request, at any length.
        let message = outbound::excerpt(problem.detail.as_bytes());
        self.releases.audit_refusal(entry, problem.code, message).await;
        problem
    }

    /// One page of the entries that the caller may see.
    pub(crate) async fn audit(
        &self,
        principal: &Principal,
        query: &AuditQuery,
    ) -> Result<AuditPage, Problem> {
        let (database, grants) = (self.releases.database(), &principal.roles.grants);
        let Listing { items, next_page_token } = database.audit_entries(grants, query).await?;
        Ok(AuditPage {
            items,
            next_page_token,
            counts: database.audit_counts(grants, query).await?,
        })
    }
}

pub(super) async fn list(
    State(server): State<Server>,
    principal: Principal,
    Filters(query): Filters<AuditQuery>,
    options: ReadOptions,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    if !options.export && !prefers(&headers, NDJSON) {
        return Ok(Json(server.audit(&principal, &query).await?).into_response());
    }
    let start = query.page_token.clone();
    let read = move |page_token| {
        let query = AuditQuery { limit: Some(200), page_token, ..query.clone() };
        let (database, roles) = (server.releases.database().clone(), principal.roles.clone());
        async move {
            database.audit_entries(&roles.grants, &query).await.map(lines).map_err(Problem::from)
        }
    };
    // The first page decides the status. A later error breaks the connection, so that a partial
    // export can't pass for a whole one.
    let (first, next) = read(start).await?;
    let rest = stream::try_unfold(next, move |token| {
        let page = token.is_some().then(|| read(token));
        async move { futures::future::OptionFuture::from(page).await.transpose() }
    });
    let headers = [
        (header::CONTENT_TYPE, NDJSON),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"audit.ndjson\""),
    ];
    Ok((headers, Body::from_stream(stream::iter([Ok(first)]).chain(rest))).into_response())
}

fn lines(page: Listing<AuditEntry>) -> (String, Option<String>) {
    (page.items.iter().map(|entry| json(entry) + "\n").collect(), page.next_page_token)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_are_limited_for_each_minute() {
        let limit = RefusalLimit::default();
        let admitted =
            |millis| (0..100).filter(|_| limit.admits(Moment::from_millis(millis))).count();
        assert_eq!([100_000, 159_999, 160_000].map(admitted), [60, 0, 60]);
    }
}
