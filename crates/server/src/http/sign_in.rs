//! Starts and ends browser sessions.

use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::response::{AppendHeaders, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use http::request::Parts;
use release::ErrorCode;
use release::model::Through;
use serde::Deserialize;

use super::Server;
use super::cookies::{SESSION, SIGN_IN};
use crate::Problem;
use crate::access::{CodeFlow, Proof, SESSION_LIFETIME};

const CALLBACK: &str = "/auth/callback";
/// How long somebody may take at the identity provider.
const FLOW_LIFETIME: Duration = Duration::from_secs(600);

pub(super) fn router() -> Router<Server> {
    Router::new()
        .route("/auth/start", get(start))
        .route(CALLBACK, get(callback))
        .route("/auth/token", post(with_token))
        .route("/auth/sign-out", post(sign_out))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct SignInFields {
    next: String,
    token: String,
    code: String,
    state: String,
    error: Option<String>,
}

fn query(request: &Parts) -> SignInFields {
    serde_urlencoded::from_str(request.uri.query().unwrap_or_default()).unwrap_or_default()
}

/// Keeps a sign-in from leading to another site. Browsers read `\` as `/` and skip tabs.
fn local_path(next: &str) -> &str {
    let plain = next.len() <= 1000 && next.bytes().all(|it| it.is_ascii_graphic() && it != b'\\');
    if plain && next.starts_with('/') && !next.starts_with("//") { next } else { "/" }
}

fn redirect_uri(server: &Server) -> String {
    format!("{}{CALLBACK}", server.releases.settings().public_url)
}

async fn start(State(server): State<Server>, request: Parts) -> Response {
    let Some((issuer, _)) = server.access.provider() else {
        return Redirect::to("/sign-in").into_response();
    };
    let flow = CodeFlow::new(local_path(&query(&request).next));
    match flow.start(issuer, &redirect_uri(&server)).await {
        Ok(url) => {
            let value = serde_urlencoded::to_string(&flow).expect("its fields are strings");
            let cookie = server.set_cookie(SIGN_IN, &value, FLOW_LIFETIME);
            ([cookie], Redirect::to(url.as_str())).into_response()
        }
        Err(error) => try_again(&error.into(), &flow.next),
    }
}

async fn callback(State(server): State<Server>, request: Parts) -> Response {
    let fields = query(&request);
    let flow = server
        .cookie(&request.headers, SIGN_IN)
        .and_then(|cookie| serde_urlencoded::from_str::<CodeFlow>(cookie).ok())
        .filter(|flow| flow.state == fields.state);
    let refused = |detail: &str| Err(Problem::new(ErrorCode::SignInRequired, detail));
    let proof = match (flow.as_ref().zip(server.access.provider()), fields.error) {
        (None, _) => refused("The sign-in took too long, or began in another browser."),
        (_, Some(error)) => refused(&format!("The identity provider answered {error:?}.")),
        (Some((flow, (issuer, _))), None) => flow
            .finish(issuer, &redirect_uri(&server), &fields.code, server.releases.now())
            .await
            .map_err(Problem::from),
    };
    finish(&server, &request, proof, flow.as_ref().map_or("/", |flow| &flow.next)).await
}

async fn with_token(State(server): State<Server>, request: Parts, form: Bytes) -> Response {
    let fields: SignInFields = serde_urlencoded::from_bytes(&form).unwrap_or_default();
    finish(&server, &request, Ok(Proof::token(fields.token.trim())), &fields.next).await
}

async fn finish(
    server: &Server,
    request: &Parts,
    proof: Result<Proof, Problem>,
    next: &str,
) -> Response {
    let mut identified = None;
    let session = async {
        let proof = proof?;
        let principal = identified.insert(server.access.identify(&proof, Through::Page).await?);
        principal.roles.require_any()?;
        server
            .access
            .start_session(&server.call(request, principal), &proof)
            .await
            .map_err(Problem::from)
    };
    match session.await {
        Ok(secret) => {
            let cookies = AppendHeaders([
                server.set_cookie(SESSION, &secret, SESSION_LIFETIME),
                server.set_cookie(SIGN_IN, "", Duration::ZERO),
            ]);
            (cookies, Redirect::to(local_path(next))).into_response()
        }
        Err(problem) => try_again(&server.record_refusal(request, identified, problem).await, next),
    }
}

fn try_again(problem: &Problem, next: &str) -> Response {
    tracing::info!("a sign-in failed: {}", problem.detail);
    let next: String = url::form_urlencoded::byte_serialize(local_path(next).as_bytes()).collect();
    Redirect::to(&format!("/sign-in?error={}&next={next}", problem.code)).into_response()
}

async fn sign_out(State(server): State<Server>, request: Parts) -> Result<Response, Problem> {
    if let Some(secret) = server.cookie(&request.headers, SESSION) {
        let call = server.call(&request, &server.access.anonymous(Through::Page));
        server.access.end_session(&call, secret).await?;
    }
    Ok(([server.set_cookie(SESSION, "", Duration::ZERO)], Redirect::to("/sign-in")).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sign_in_returns_only_to_this_server() {
        assert_eq!(local_path("/audit?by=ci"), "/audit?by=ci");
        for next in ["", "https://a.invalid", "//a.invalid", "/\\a.invalid", "/\t/a.invalid"] {
            assert_eq!(local_path(next), "/", "{next}");
        }
    }
}
