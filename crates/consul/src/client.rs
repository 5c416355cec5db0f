//! Single requests to Consul's HTTP API.

use std::sync::Arc;
use std::time::Duration;

use http::header::{ACCEPT_ENCODING, AUTHORIZATION, CONTENT_ENCODING};
use http::{Method, Request, Response};
use outbound::{Client, Secret, SecretError, excerpt};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Semaphore;
use url::Url;

use crate::gzip;

/// Each running query takes a connection, and an agent accepts 200 from one address.
const BLOCKING_QUERIES: usize = 128;
const OTHER_QUERIES: usize = 16;

/// A service in Consul.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ServiceKey {
    /// `None` for the agent's own datacenter.
    pub datacenter: Option<String>,
    /// Name of the service.
    pub name: String,
}

/// Why the health of a service is unknown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// There was no response.
    #[error("Consul: {0}")]
    Transport(#[from] outbound::Error),
    /// The token cannot be read.
    #[error("Consul token: {0}")]
    Token(#[from] SecretError),
    /// An error status, with the start of the body.
    #[error("Consul answers {0} {1:?}{hint}", hint = hint(*.0))]
    Status(u16, String),
    /// The datacenter is misspelled or cut off.
    #[error("Consul has no path to datacenter {wanted:?} (it knows {})", known.join(", "))]
    Datacenter {
        /// The datacenter of the query.
        wanted: String,
        /// Those that the agent knows.
        known: Vec<String>,
    },
    /// The token lacks this permission, so an empty list proves nothing.
    #[error("the operator's Consul token lacks {0}")]
    Hidden(&'static str),
    /// The response cannot be parsed.
    #[error("the response is not from Consul's API ({0})")]
    Unreadable(&'static str),
}

fn hint(status: u16) -> &'static str {
    match status {
        401 | 403 => " (check the operator's Consul token)",
        429 => " (check the agent's connection and rate limits)",
        _ => "",
    }
}

/// A Consul agent. Clones share their connections.
#[derive(Clone, Debug)]
pub struct Consul {
    client: Client,
    address: Url,
    pub(crate) token: Option<Secret>,
    /// `user:password` in Base64, for a proxy in front of the agent.
    pub(crate) basic: Option<Secret>,
    pub(crate) namespace: Option<String>,
    pub(crate) partition: Option<String>,
    pub(crate) blocking_queries: Arc<Semaphore>,
    pub(crate) other_queries: Arc<Semaphore>,
}

impl Consul {
    /// The agent at `address`, without credentials.
    pub fn new(client: Client, address: Url) -> Self {
        Self {
            client,
            address,
            token: None,
            basic: None,
            namespace: None,
            partition: None,
            blocking_queries: Arc::new(Semaphore::new(BLOCKING_QUERIES)),
            other_queries: Arc::new(Semaphore::new(OTHER_QUERIES)),
        }
    }

    /// The URL of `/v1/PATH` in the datacenter of `service`.
    pub(crate) fn url(&self, path: &[&str], service: &ServiceKey) -> Url {
        let mut url = self.address.clone();
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().push("v1").extend(path);
        }
        let scope =
            [("dc", &service.datacenter), ("ns", &self.namespace), ("partition", &self.partition)];
        for (name, value) in scope {
            if let Some(value) = value {
                url.query_pairs_mut().append_pair(name, value);
            }
        }
        url
    }

    /// Sends a GET, or a POST if there is a `body`.
    pub(crate) async fn request<T: DeserializeOwned>(
        &self,
        url: Url,
        body: Option<Value>,
        timeout: Duration,
    ) -> Result<Response<T>, QueryError> {
        let mut request = Request::builder()
            .method(if body.is_some() { Method::POST } else { Method::GET })
            .uri(url.as_str())
            .header(ACCEPT_ENCODING, "gzip");
        if let Some(token) = &self.token {
            request = request.header("x-consul-token", token.header("")?);
        }
        if let Some(basic) = &self.basic {
            request = request.header(AUTHORIZATION, basic.header("Basic ")?);
        }
        let request = request
            .body(body.map(|body| body.to_string()).unwrap_or_default())
            .map_err(|error| outbound::Error::Invalid(error.to_string()))?;
        let (head, mut body) = self.client.send(request, timeout).await?.into_parts();
        if head.headers.get(CONTENT_ENCODING).is_some_and(|encoding| encoding == "gzip") {
            body = gzip::decompress(&body, gzip::LIMIT)
                .ok_or(QueryError::Unreadable("invalid gzip"))?
                .into();
        }
        if !head.status.is_success() {
            return Err(QueryError::Status(head.status.as_u16(), self.redacted(&body)));
        }
        let body = serde_json::from_slice(&body)
            .map_err(|_| QueryError::Unreadable("not the expected JSON"))?;
        Ok(Response::from_parts(head, body))
    }

    /// Errors end up in statuses, and a proxy's error page may echo the request.
    fn redacted(&self, body: &[u8]) -> String {
        let secrets = self.token.iter().chain(&self.basic).filter_map(|secret| secret.read().ok());
        let text = String::from_utf8_lossy(body).into_owned();
        excerpt(secrets.fold(text, |text, secret| text.replace(&secret, "[redacted]")).as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_never_repeats_the_token() {
        let client = Client::over(axum::Router::new());
        let mut consul = Consul::new(client, "http://consul.invalid".parse().unwrap());
        consul.token = Some(Secret::value("sesame"));
        assert_eq!(consul.redacted(b"bad token sesame"), "bad token [redacted]");
    }
}
