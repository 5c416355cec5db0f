//! The command line's client for the release API.

mod events;

use std::time::Duration;

use http::{Method, Request, StatusCode, header};
use outbound::Secret;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Problem;
use crate::random::random_hex;

pub use events::{EventStream, StreamItem};

const TIMEOUT: Duration = Duration::from_secs(60);
const ATTEMPTS: u32 = 3;
/// After this long without an answer, the user is told what the command waits for.
const NOTICE_AFTER: Duration = Duration::from_secs(3);
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// The server's own explanation.
    #[error(transparent)]
    Refused(Problem),
    /// There was no answer, or only a proxy's.
    #[error("{0}")]
    Unreachable(String),
    /// The request can't be made, or the answer is not a release server's.
    #[error("{0}")]
    Invalid(String),
}

impl ClientError {
    /// Whether the same request may succeed later.
    pub fn is_temporary(&self) -> bool {
        match self {
            Self::Refused(problem) => problem.status == 503,
            Self::Unreachable(_) => true,
            Self::Invalid(_) => false,
        }
    }
}

/// A client that retries temporary failures. An idempotency key makes that safe for a POST.
#[derive(Clone)]
pub struct ReleaseClient {
    transport: outbound::Client,
    url: String,
    token: Option<Secret>,
    on_delay: fn(&str),
}

impl ReleaseClient {
    /// A client for the server at `url`.
    pub fn new(transport: outbound::Client, url: &str, token: Option<Secret>) -> Self {
        Self { transport, url: url.trim_end_matches('/').to_owned(), token, on_delay: |_| {} }
    }

    /// Calls `notify` with the server's URL, once for each request whose answer is slow to come.
    #[must_use]
    pub fn on_delay(self, notify: fn(&str)) -> Self {
        Self { on_delay: notify, ..self }
    }

    /// Reads `path` with the parameters in `query`.
    pub async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, &str)],
    ) -> Result<T, ClientError> {
        self.send(self.request(Method::GET, &with_query(path, query), &[], String::new())?).await
    }

    /// Posts `body` as JSON.
    pub async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, ClientError> {
        let body = serde_json::to_string(body).map_err(invalid)?;
        let headers = [("content-type", "application/json"), ("idempotency-key", &random_hex(16))];
        self.send(self.request(Method::POST, path, &headers, body)?).await
    }

    async fn noting_delay<T>(&self, answer: impl Future<Output = T>) -> T {
        let mut answer = std::pin::pin!(answer);
        if let Ok(answer) = tokio::time::timeout(NOTICE_AFTER, &mut answer).await {
            return answer;
        }
        (self.on_delay)(&self.url);
        answer.await
    }

    async fn send<T: DeserializeOwned>(&self, request: Request<String>) -> Result<T, ClientError> {
        self.noting_delay(Box::pin(self.send_with_retries(request))).await
    }

    async fn send_with_retries<T: DeserializeOwned>(
        &self,
        request: Request<String>,
    ) -> Result<T, ClientError> {
        for _ in 1..ATTEMPTS {
            match self.send_once(request.clone()).await {
                Err(error) if error.is_temporary() => {}
                result => return result,
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
        self.send_once(request).await
    }

    async fn send_once<T: DeserializeOwned>(
        &self,
        request: Request<String>,
    ) -> Result<T, ClientError> {
        let response = self.transport.send(request, TIMEOUT).await;
        let (head, body) = response.map_err(|error| self.unreachable(error))?.into_parts();
        if !head.status.is_success() {
            return Err(self.failure(head.status, &body));
        }
        serde_json::from_slice(&body)
            .map_err(|error| invalid(format!("cannot read the answer of {}: {error}", self.url)))
    }

    fn request(
        &self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        body: String,
    ) -> Result<Request<String>, ClientError> {
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.url))
            .header(header::USER_AGENT, concat!("sluice-cli/", env!("CARGO_PKG_VERSION")));
        if let Some(token) = &self.token {
            request = request.header(header::AUTHORIZATION, token.bearer().map_err(invalid)?);
        }
        for &(name, value) in headers {
            request = request.header(name, value);
        }
        request.body(body).map_err(invalid)
    }

    fn failure(&self, status: StatusCode, body: &[u8]) -> ClientError {
        match serde_json::from_slice(body) {
            Ok(problem) => ClientError::Refused(problem),
            Err(_) if status.is_server_error() => self.unreachable(status),
            Err(_) => invalid(format!(
                "{} does not answer like a release server: {status} {}",
                self.url,
                outbound::excerpt(body)
            )),
        }
    }

    fn unreachable(&self, why: impl std::fmt::Display) -> ClientError {
        ClientError::Unreachable(format!("no answer from {}: {why}", self.url))
    }
}

fn with_query(path: &str, query: &[(&str, &str)]) -> String {
    format!("{path}?{}", serde_urlencoded::to_string(query).expect("these are pairs of strings"))
}

fn invalid(error: impl std::fmt::Display) -> ClientError {
    ClientError::Invalid(error.to_string())
}
