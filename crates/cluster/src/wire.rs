//! Sends single API requests, with a timeout and no retry. Every write of this crate, and every
//! request of a command, goes through here.
//!
//! We bypass `kube::Api` because in kube 5.0.0 its eviction drops the preconditions, and its errors
//! drop the `Retry-After` header that we need to back off.

use std::time::Duration;

use http::{Method, Request, Response, header};
use http_body_util::BodyExt;
use kube::Client;
use kube::client::Body;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::error::Error;

/// The request timeout. Without it a hanging request would block its rollout forever.
pub const TIME_OUT: Duration = Duration::from_secs(10);

/// The content type of a request body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// A whole object.
    Json,
    /// A JSON merge patch.
    MergePatch,
    /// A JSON patch.
    JsonPatch,
    /// A server-side apply.
    Apply,
}

impl Content {
    fn name(self) -> &'static str {
        match self {
            Self::Json => "application/json",
            Self::JsonPatch => "application/json-patch+json",
            Self::MergePatch => "application/merge-patch+json",
            // JSON is YAML: the server takes it under this name in every release.
            Self::Apply => "application/apply-patch+yaml",
        }
    }
}

/// A request to be made.
#[derive(Debug)]
pub(crate) struct ApiRequest<'a, B = Value> {
    pub(crate) verb: &'static str,
    /// Kind and key, for errors.
    pub(crate) object: &'a str,
    pub(crate) method: Method,
    /// Path and query.
    pub(crate) path: String,
    pub(crate) content: Content,
    pub(crate) body: Option<&'a B>,
}

/// The server's response, successful or not.
#[derive(Clone, Debug, PartialEq)]
pub struct ApiResponse {
    /// The HTTP status.
    pub code: u16,
    /// The header `Retry-After`, else `details.retryAfterSeconds`.
    pub(crate) retry_after: Option<u32>,
    /// `null` if the body is not JSON.
    pub body: Value,
    /// `message` of a Status, else the text of the body.
    pub message: String,
}

impl ApiResponse {
    /// Whether the code and, for a Status, the body say success: kube has seen a 201 with a
    /// `Failure` inside.
    pub(crate) fn succeeded(&self) -> bool {
        (200..300).contains(&self.code) && self.body["status"] != "Failure"
    }

    /// The status code to act on. A `Failure` inside a 2xx response supplies its own.
    pub(crate) fn effective_code(&self) -> u16 {
        if (200..300).contains(&self.code) && !self.succeeded() {
            let inner = self.body["code"].as_u64().and_then(|code| u16::try_from(code).ok());
            return inner.filter(|code| *code >= 400).unwrap_or(500);
        }
        // Our patches carry a UID as a precondition. If the object was replaced under its name, the server
        // calls that an invalid change of an immutable field; for us it is a conflict.
        if self.code == 422 && self.causes().any(|cause| cause["field"] == "metadata.uid") {
            return 409;
        }
        self.code
    }

    /// Whether a cause of this reason is among `details.causes`.
    pub(crate) fn has_cause(&self, reason: &str) -> bool {
        self.causes().any(|cause| cause["reason"] == reason)
    }

    pub(crate) fn causes(&self) -> impl Iterator<Item = &Value> {
        self.body["details"]["causes"].as_array().into_iter().flatten()
    }

    /// The body on success, else the classified error.
    pub(crate) fn or_error(self, verb: &'static str, object: &str) -> Result<Value, Error> {
        if self.succeeded() {
            return Ok(self.body);
        }
        let (object, message) = (object.to_owned(), self.message.clone());
        Err(match self.effective_code() {
            409 => Error::Conflict { object, message },
            404 | 410 => Error::Gone { object, message },
            429 | 500.. => Error::Unknown { verb, object, message, retry_after: self.retry_after },
            code => Error::Refused { verb, object, code, message: with_remedy(code, message) },
        })
    }
}

fn with_remedy(code: u16, message: String) -> String {
    match code {
        // The server's message names the account, the verb and the resource.
        403 => format!(
            "{message}; the operator's account needs this permission, or a policy has to allow it; \
             `sluice install` prints the roles that it needs"
        ),
        401 => format!("{message}; the operator's credentials are not accepted"),
        _ => message,
    }
}

/// Sends a request and returns the body of a successful response.
pub(crate) async fn request_json(client: &Client, ask: &ApiRequest<'_>) -> Result<Value, Error> {
    send(client, ask).await?.or_error(ask.verb, ask.object)
}

/// Reads the whole object at `path`. `object` names it in errors.
pub(crate) async fn get(client: &Client, object: &str, path: &str) -> Result<Value, Error> {
    let (verb, method, content) = ("get", Method::GET, Content::Json);
    let ask = ApiRequest { verb, object, method, path: path.to_owned(), content, body: None };
    request_json(client, &ask).await
}

/// Sends a request and reads the whole response. An error means that none arrived; the write may
/// still have taken effect.
pub(crate) async fn send(client: &Client, ask: &ApiRequest<'_>) -> Result<ApiResponse, Error> {
    send_within(client, ask, TIME_OUT).await
}

/// [`send`] with another time-out.
pub(crate) async fn send_within(
    client: &Client,
    ask: &ApiRequest<'_>,
    limit: Duration,
) -> Result<ApiResponse, Error> {
    Ok(ApiResponse::from(&response(client, ask, limit).await?))
}

/// Sends a request and decodes only what `T` has of a successful response: a status may have
/// thousands of rows.
pub(crate) async fn request<T: DeserializeOwned>(
    client: &Client,
    ask: &ApiRequest<'_, impl Serialize>,
) -> Result<T, Error> {
    let response = response(client, ask, TIME_OUT).await?;
    match serde_json::from_slice(response.body()) {
        Ok(decoded) if response.status().is_success() => Ok(decoded),
        decoded => {
            ApiResponse::from(&response).or_error(ask.verb, ask.object)?;
            let object = ask.object.to_owned();
            decoded.map_err(|error| Error::Unreadable { object, message: error.to_string() })
        }
    }
}

async fn response(
    client: &Client,
    ask: &ApiRequest<'_, impl Serialize>,
    limit: Duration,
) -> Result<Response<Vec<u8>>, Error> {
    let body = ask.body.map(|body| (ask.content, encode(body)));
    let response = exchange_bytes(client, ask.method.clone(), &ask.path, body, limit).await;
    response.map_err(|error| Error::Unknown {
        verb: ask.verb,
        object: ask.object.to_owned(),
        message: chain(&error),
        retry_after: None,
    })
}

fn encode(body: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(body).expect("a request's body is JSON")
}

/// Why a request got no response.
#[derive(Debug, thiserror::Error)]
pub enum SendError {
    /// It was not sent, because its path is no URI.
    #[error(transparent)]
    Invalid(#[from] http::Error),
    /// The connection failed or broke.
    #[error(transparent)]
    Connection(#[from] kube::Error),
    /// The time limit passed.
    #[error("no answer within {} s", .0.as_secs())]
    TimedOut(Duration),
}

/// Sends a request and reads the whole response, whatever its status.
pub async fn exchange(
    client: &Client,
    method: Method,
    path: &str,
    body: Option<(Content, &Value)>,
    limit: Duration,
) -> Result<Response<Vec<u8>>, SendError> {
    let body = body.map(|(content, body)| (content, encode(body)));
    exchange_bytes(client, method, path, body, limit).await
}

async fn exchange_bytes(
    client: &Client,
    method: Method,
    path: &str,
    body: Option<(Content, Vec<u8>)>,
    limit: Duration,
) -> Result<Response<Vec<u8>>, SendError> {
    let request =
        Request::builder().method(method).uri(path).header(header::ACCEPT, "application/json");
    let request = match body {
        Some((content, bytes)) => {
            request.header(header::CONTENT_TYPE, content.name()).body(Body::from(bytes))?
        }
        None => request.body(Body::from(Vec::new()))?,
    };
    let response = async {
        let (head, body) = client.send(request).await?.into_parts();
        Ok(Response::from_parts(head, body.collect().await?.to_bytes().into()))
    };
    tokio::time::timeout(limit, response).await.map_err(|_| SendError::TimedOut(limit))?
}

impl From<&Response<Vec<u8>>> for ApiResponse {
    fn from(response: &Response<Vec<u8>>) -> Self {
        let header =
            response.headers().get(header::RETRY_AFTER).and_then(|value| value.to_str().ok());
        let from_header = header.and_then(|value| value.trim().parse().ok());
        let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let from_body = body["details"]["retryAfterSeconds"].as_u64();
        let from_body = from_body.and_then(|seconds| u32::try_from(seconds).ok());
        let message = match body["message"].as_str() {
            Some(message) => message.to_owned(),
            None => String::from_utf8_lossy(response.body()).trim().chars().take(1000).collect(),
        };
        Self {
            code: response.status().as_u16(),
            retry_after: from_header.or(from_body),
            body,
            message,
        }
    }
}

/// Formats an error with its sources, since the outer layers of a connection error are
/// uninformative.
pub fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut next = error.source();
    while let Some(cause) = next {
        let words = cause.to_string();
        if !text.contains(&words) {
            text = format!("{text}: {words}");
        }
        next = cause.source();
    }
    text
}
