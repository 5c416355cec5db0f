//! Strong ETags, which are a hash of the body.

use axum::body::{Body, HttpBody, to_bytes};
use axum::response::{IntoResponse, Response};
use http::{HeaderValue, StatusCode, header};
use release::ids::sha256_hex;

use super::errors;

pub(super) fn of(body: &[u8]) -> String {
    format!("\"{}\"", &sha256_hex(body)[..32])
}

/// Whether `If-Match` or `If-None-Match` names the tag. Proxies that compress add `W/` to ours.
pub(super) fn is_listed(header: &HeaderValue, tag: &str) -> bool {
    let mut listed = header.to_str().unwrap_or_default().split(',').map(str::trim);
    listed.any(|listed| listed == "*" || listed.trim_start_matches("W/") == tag)
}

/// Tags a response unless it is streamed, and answers 304 if the client has it.
pub(super) async fn apply(response: Response, known: Option<&HeaderValue>) -> Response {
    if response.status() != StatusCode::OK || response.body().size_hint().exact().is_none() {
        return response;
    }
    let (mut head, body) = response.into_parts();
    let Ok(body) = to_bytes(body, usize::MAX).await else {
        return errors::internal().into_response();
    };
    let tag = of(&body);
    head.headers.insert(header::ETAG, tag.parse().expect("a hash is a valid header value"));
    if known.is_some_and(|known| is_listed(known, &tag)) {
        head.status = StatusCode::NOT_MODIFIED;
        return Response::from_parts(head, Body::empty());
    }
    Response::from_parts(head, body.into())
}
