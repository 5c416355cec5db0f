//! Refuses requests that a foreign web page could have caused, and limits what a browser allows.

use std::sync::Arc;

use http::request::Parts;
use http::uri::{Authority, Uri};
use http::{HeaderMap, HeaderValue, header};
use release::{ErrorCode, ReleaseSettings};

use super::extract::header_text;
use crate::Problem;

pub(super) const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

/// Set on every response that does not have its own.
const HEADERS: [(&str, &str); 5] = [
    (
        "content-security-policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
         connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'",
    ),
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "same-origin"),
    ("cache-control", "private, no-cache"),
    ("vary", "Accept"),
];

pub(super) fn add_headers(headers: &mut HeaderMap) {
    for (name, value) in HEADERS {
        headers.entry(name).or_insert(HeaderValue::from_static(value));
    }
}

pub(super) fn allowed_hosts(settings: &ReleaseSettings, extra: &[String]) -> Arc<[String]> {
    // Only the name counts, also where `extra` has a port or a whole URL.
    let urls = settings.callback_url.iter().chain([&settings.public_url]).chain(extra);
    let mut hosts: Vec<String> =
        urls.filter_map(|url| Some(url.trim().parse::<Uri>().ok()?.host()?.to_owned())).collect();
    hosts.extend(LOOPBACK.map(String::from));
    hosts.into()
}

fn authority(request: &Parts) -> &str {
    let in_uri = request.uri.authority().map(Authority::as_str);
    header_text(&request.headers, header::HOST).or(in_uri).unwrap_or_default()
}

/// Stops DNS rebinding, by which a foreign page reaches a server on loopback under its own name.
pub(super) fn check_host(allowed: &[impl AsRef<str>], request: &Parts) -> Result<(), Problem> {
    let authority = authority(request).parse::<Authority>();
    let host = authority.as_ref().map_or("", Authority::host);
    if allowed.iter().any(|allowed| allowed.as_ref().eq_ignore_ascii_case(host)) {
        return Ok(());
    }
    Err(Problem::new(ErrorCode::UnknownHost, format!("This server is not called {host:?}."))
        .with_remedy("Use its public address, or add the name to --allowed-hosts."))
}

/// Stops cross-site request forgery. Browsers send at least one of the two headers with a write;
/// other clients send neither.
pub(super) fn check_site(public_url: &str, request: &Parts) -> Result<(), Problem> {
    let same_origin =
        match (request.headers.get("sec-fetch-site"), request.headers.get(header::ORIGIN)) {
            (Some(site), _) => site == "same-origin" || site == "none",
            // A proxy may have replaced the Host header, as nginx does by default.
            (None, Some(origin)) if origin == public_url => true,
            (None, Some(origin)) => Uri::try_from(origin.as_bytes())
                .is_ok_and(|origin| origin.authority().is_some_and(|it| it == authority(request))),
            (None, None) => true,
        };
    if same_origin || request.method.is_safe() {
        return Ok(());
    }
    Err(Problem::new(ErrorCode::CrossSite, "A page of another site sent this request.")
        .with_remedy("Open this server's own page and try again."))
}
