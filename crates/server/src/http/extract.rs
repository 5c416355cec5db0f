//! Extractors for the caller, the path and the body. All of them reject with a [`Problem`].

use std::net::{IpAddr, SocketAddr};

use axum::body::to_bytes;
use axum::extract::{ConnectInfo, FromRequest, FromRequestParts, Path, Request};
use http::HeaderMap;
use http::header::{self, AsHeaderName};
use http::request::Parts;
use release::ids::sha256_hex;
use release::model::Through;
use release::{Call, Caller, ErrorCode, IdempotencyKey};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{Server, cookies, errors};
use crate::Problem;
use crate::access::{Credential, Principal};

pub(super) fn header_text(headers: &HeaderMap, name: impl AsHeaderName) -> Option<&str> {
    headers.get(name)?.to_str().ok()
}

pub(super) fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = header_text(headers, header::AUTHORIZATION)?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then_some(token.trim())
}

/// Whether `Accept` starts with this type. Many libraries list `text/plain` after JSON.
pub(super) fn prefers(headers: &HeaderMap, media_type: &str) -> bool {
    header_text(headers, header::ACCEPT).is_some_and(|accept| accept.starts_with(media_type))
}

pub(super) fn through(request: &Parts) -> Through {
    let agent = header_text(&request.headers, header::USER_AGENT).unwrap_or_default();
    match request.uri.path() {
        path if path.starts_with("/v1/stages/") => Through::Operator,
        path if !path.starts_with("/v1/") => Through::Page,
        _ if agent.starts_with("sluice-cli/") => Through::Cli,
        _ => Through::Api,
    }
}

impl Server {
    pub(super) fn credential(&self, headers: &HeaderMap) -> Credential {
        match (bearer(headers), self.cookie(headers, cookies::SESSION)) {
            (Some(token), _) => Credential::Bearer(token.to_owned()),
            (None, Some(session)) => Credential::Session(session.to_owned()),
            (None, None) => Credential::Missing,
        }
    }

    /// Authenticates a request once, however many extractors ask.
    pub(super) async fn principal(&self, request: &mut Parts) -> Result<Principal, Problem> {
        if let Some(known) = request.extensions.get::<Result<Principal, Problem>>() {
            return known.clone();
        }
        let credential = self.credential(&request.headers);
        let principal =
            self.access.authenticate(&credential, through(request)).await.map_err(Problem::from);
        request.extensions.insert(principal.clone());
        principal
    }

    pub(super) fn call(&self, request: &Parts, principal: &Principal) -> Call {
        let id = request.extensions.get::<RequestId>().map_or("", |id| &id.0);
        let address = self.address(request).map(|ip| ip.to_canonical().to_string());
        Call { address, ..Call::new(principal.caller(), id) }
    }

    fn address(&self, request: &Parts) -> Option<IpAddr> {
        // The proxy wrote the last entry. The client may have made up the others.
        let forwarded = request.headers.get_all("x-forwarded-for").iter().next_back();
        forwarded
            .filter(|_| self.access.settings.behind_proxy)
            .and_then(|line| line.to_str().ok()?.rsplit(',').next()?.trim().parse().ok())
            .or_else(|| Some(request.extensions.get::<ConnectInfo<SocketAddr>>()?.ip()))
    }
}

/// Identifies a request in errors, logs and the audit trail.
#[derive(Clone)]
pub(crate) struct RequestId(pub(crate) String);

impl FromRequestParts<Server> for RequestId {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, _: &Server) -> Result<Self, Problem> {
        request.extensions.get().cloned().ok_or_else(errors::internal)
    }
}

/// Requires at least one role. A refused write is audited.
impl FromRequestParts<Server> for Principal {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, server: &Server) -> Result<Self, Problem> {
        let principal = server.principal(request).await;
        match principal.and_then(|it| Ok(it.roles.require_any().map(|()| it)?)) {
            Ok(principal) => Ok(principal),
            Err(problem) => Err(server.refuse(request, problem).await),
        }
    }
}

impl FromRequestParts<Server> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, server: &Server) -> Result<Self, Problem> {
        Ok(Principal::from_request_parts(request, server).await?.caller())
    }
}

impl FromRequestParts<Server> for Call {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, server: &Server) -> Result<Self, Problem> {
        let principal = Principal::from_request_parts(request, server).await?;
        Ok(server.call(request, &principal))
    }
}

/// The variable parts of the path.
pub(crate) struct Segments<T>(pub(crate) T);

impl<S: Send + Sync, T: DeserializeOwned + Send> FromRequestParts<S> for Segments<T> {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, state: &S) -> Result<Self, Problem> {
        match Path::from_request_parts(request, state).await {
            Ok(Path(segments)) => Ok(Self(segments)),
            Err(_) => Err(errors::not_found(&request.uri)),
        }
    }
}

/// An authenticated POST with its idempotency key and JSON body. A refusal is audited.
pub(super) struct Posted<T>(pub(super) Call, pub(super) T);

impl<T: DeserializeOwned + Send> FromRequest<Server> for Posted<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, server: &Server) -> Result<Self, Problem> {
        let (mut parts, body) = request.into_parts();
        let call = Call::from_request_parts(&mut parts, server).await?;
        // The middleware has read the body and limited its size.
        let body = to_bytes(body, usize::MAX).await.map_err(|_| errors::internal())?;
        let posted = json_object(&body).and_then(|body| {
            if parts.uri.query().is_some_and(|query| !query.is_empty()) {
                // Ignoring `?validateOnly=true` would carry out what was meant as a trial.
                return Err(Problem::invalid("", "A POST takes no query parameters.")
                    .with_remedy("Put them in the JSON body."));
            }
            Ok(Self(Call { idempotency: idempotency_key(&parts, &body)?, ..call }, typed(body)?))
        });
        match posted {
            Ok(posted) => Ok(posted),
            Err(problem) => Err(server.refuse(&mut parts, problem).await),
        }
    }
}

fn idempotency_key(request: &Parts, body: &Value) -> Result<Option<IdempotencyKey>, Problem> {
    let Some(key) = request.headers.get("idempotency-key") else { return Ok(None) };
    // The IETF draft quotes the value; most clients don't.
    let key = key.to_str().unwrap_or_default().trim_matches('"');
    if !(1..=255).contains(&key.len()) {
        let rule = "Idempotency-Key must have 1 to 255 ASCII characters.";
        return Err(Problem::new(ErrorCode::Unreadable, rule));
    }
    Ok(Some(IdempotencyKey {
        path: request.uri.path().to_owned(),
        key: key.to_owned(),
        request_hash: sha256_hex(body.to_string().as_bytes()),
    }))
}

/// Parses a body. An empty one counts as `{}`, so that a pause needs no arguments.
pub(super) fn json_object(body: &[u8]) -> Result<Value, Problem> {
    let detail = match serde_json::from_slice::<Value>(body) {
        _ if body.is_empty() => return Ok(json!({})),
        Ok(value) if has_nul(&value) => "The body contains a NUL character.".to_owned(),
        Ok(value) if value.is_object() => return Ok(value),
        Ok(_) => "The body must be a JSON object.".to_owned(),
        Err(error) => format!("The body is not JSON: {error}."),
    };
    Err(Problem::new(ErrorCode::Unreadable, detail))
}

fn has_nul(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains('\0'),
        Value::Array(items) => items.iter().any(has_nul),
        Value::Object(fields) => fields.iter().any(|(key, it)| key.contains('\0') || has_nul(it)),
        _ => false,
    }
}

/// Converts JSON to a request type. An error points to its field.
pub(super) fn typed<T: DeserializeOwned>(value: Value) -> Result<T, Problem> {
    use serde_path_to_error::Segment;
    serde_path_to_error::deserialize(value).map_err(|error| {
        let step = |segment: &Segment| match segment {
            Segment::Seq { index } => format!("/{index}"),
            key => format!("/{}", key.to_string().replace('~', "~0").replace('/', "~1")),
        };
        let pointer: String = error.path().iter().map(step).collect();
        Problem::invalid(&pointer, format!("{error}."))
    })
}
