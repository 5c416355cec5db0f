//! Serves the audit trail, and records refusals that never reach the release service.

use axum::Json;
use axum::body::Body;
use axum::extract::{FromRequestParts, MatchedPath, Path, State};
use axum::response::{IntoResponse, Response};
use futures::{StreamExt, stream};
use http::request::Parts;
use http::{HeaderMap, header};
use release::model::{
    AuditEntry, AuditPage, AuditQuery, Listing, ReleaseVerb, RolloutKey, Through,
};
use release::{Caller, ErrorCode};
use view::RolloutAction;

use super::extract::{prefers, through};
use super::query::ReadOptions;
use super::text::json;
use super::{Filters, Server};
use crate::Problem;
use crate::access::Principal;
use crate::service::Refused;

pub(super) const NDJSON: &str = "application/x-ndjson";

/// The verb that a write to this path asks for, and the release that it names.
fn intent(path: &str) -> Option<(&str, Option<&str>)> {
    let segments: Vec<&str> = path.strip_prefix("/v1").unwrap_or(path).split('/').skip(1).collect();
    let verb = match segments[..] {
        ["releases", id, verb] => return Some((ReleaseVerb::from_name(verb)?.name(), Some(id))),
        ["rollouts", _, _, _, _, action] => RolloutAction::from_name(action)?.name(),
        ["releases" | "launch"] => "launch",
        ["versions"] => "register",
        ["services", _, "retire"] => "retire",
        ["freezes"] => "freeze",
        ["freezes", _, "lift"] => "liftFreeze",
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
        let who = match foreign || principal.roles.grants.is_empty() {
            true => Refused::Stranger,
            false => Refused::Caller(principal.roles.holder.clone()),
        };
        let mut entry = self.call(request, &principal).audit_entry(verb, now);
        let system = Caller::unrestricted("sluice", Through::System);
        if let Some(id) = release
            && let Ok(release) = self.releases.release(&system, id).await
        {
            entry.service = Some(release.service);
            entry.stage = Some(release.stage);
            entry.release = Some(release.id);
        }
        if let Ok(Path(key)) =
            Path::<RolloutKey>::from_request_parts(&mut request.clone(), &()).await
        {
            entry = entry.about(&key);
        }
        // The detail may quote the request, at any length.
        let message = outbound::excerpt(problem.detail.as_bytes());
        let audited = self.releases.audit_refusal(who, entry, problem.code, message).await;
        audited.map_or_else(Problem::from, |()| problem)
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
    let credential = server.credential(&headers);
    // The first page is read in the request's own turn.
    let read = move |page_token, is_first: bool| {
        let query = AuditQuery { limit: Some(200), page_token, ..query.clone() };
        let (server, credential) = (server.clone(), credential.clone());
        let (roles, caller) = (principal.roles.clone(), principal.caller());
        async move {
            let _turn =
                if is_first { None } else { Some(server.releases.read_turn(&caller).await?) };
            let page = server.releases.database().audit_entries(&roles.grants, &query).await?;
            // A slow client can make an export outlast its token.
            server.access.authenticate(&credential, caller.through).await?;
            Ok::<_, Problem>(lines(page))
        }
    };
    // The first page decides the status. A later error breaks the connection, so that a partial
    // export can't pass for a whole one.
    let (first, next) = read(start, true).await?;
    let rest = stream::try_unfold(next, move |token| {
        let page = token.is_some().then(|| read(token, false));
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
