//! The calls of checks that have a `url`.

use engine::analysis::Answer;
use http::Request;
use outbound::{AllowedHost, Client};
use url::Url;

use crate::client::TIMEOUT;

/// The hosts that checks may call.
#[derive(Clone, Debug)]
pub struct Urls {
    client: Client,
    allowed: Vec<AllowedHost>,
}

impl Urls {
    /// Calls only the `allowed` hosts, through `client`.
    pub fn new(client: Client, allowed: Vec<AllowedHost>) -> Self {
        Self { client, allowed }
    }
}

/// Whether one GET of `url` is a breach. Tenants choose the URL and read the error, so the request has no
/// credentials, and the body is never read.
pub(crate) async fn is_breach(urls: Option<&Urls>, url: &str) -> Result<bool, Answer> {
    let invalid = || {
        Answer::BadQuery("the url must be http(s)://HOST[:PORT][/PATH], without a user".to_owned())
    };
    let url = Url::parse(url).ok().filter(is_plain).ok_or_else(invalid)?;
    let Some(urls) = urls.filter(|it| it.allowed.iter().any(|host| host.matches(&url))) else {
        let (host, port) =
            (url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or_default());
        return Err(Answer::NotConfigured(format!(
            "{host}:{port} is not allowed; add it to --check-allow"
        )));
    };
    let request = Request::get(url.as_str()).body("").map_err(|_| invalid())?;
    let response = urls.client.stream(request, TIMEOUT).await;
    let status = response.map_err(|error| Answer::Unreachable(error.to_string()))?.status();
    match status.as_u16() {
        200..=299 => Ok(false),
        412 | 500 | 503 => Ok(true),
        _ => Err(Answer::Unreachable(format!(
            "the answer is {status}, but only 2xx is good, and 412, 500 or 503 a breach"
        ))),
    }
}

fn is_plain(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
        && url.username().is_empty()
        && url.password().is_none()
}
