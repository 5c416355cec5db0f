//! The five methods of Slack's Web API that we call.

use std::num::NonZeroU32;
use std::time::Duration;

use http::header::{AUTHORIZATION, CONTENT_TYPE, RETRY_AFTER};
use http::{Request, StatusCode};
use outbound::{Client, Secret};
use serde::Deserialize;
use serde_json::Value;

use crate::failure::{Failure, FailureKind};
use crate::text::clean;

const TIMEOUT: Duration = Duration::from_secs(30);

/// How to reach a Slack workspace.
#[derive(Clone, Debug)]
pub struct Workspace {
    /// The HTTP client.
    pub client: Client,
    /// The base address, which ends in `/api`.
    pub url: String,
    /// A bot token.
    pub token: Secret,
    /// This operator's share of the app's edits.
    pub edits_per_minute: NonZeroU32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Method {
    Post,
    Update,
    Delete,
    History,
    Replies,
}

impl Method {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Post => "chat.postMessage",
            Self::Update => "chat.update",
            Self::Delete => "chat.delete",
            Self::History => "conversations.history",
            Self::Replies => "conversations.replies",
        }
    }

    pub(crate) fn reads(self) -> bool {
        matches!(self, Self::History | Self::Replies)
    }
}

/// The fields that we use of any method's response.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Reply {
    ok: bool,
    error: String,
    errors: Value,
    needed: Value,
    pub(crate) response_metadata: Value,
    pub(crate) channel: String,
    pub(crate) ts: String,
    pub(crate) message: Option<Posted>,
    pub(crate) messages: Option<Vec<Posted>>,
}

/// A message as Slack returns it.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Posted {
    pub(crate) ts: String,
    pub(crate) thread_ts: Option<String>,
    pub(crate) metadata: Value,
}

impl Workspace {
    /// What Slack grants an app in one workspace.
    pub const EDITS_PER_MINUTE: NonZeroU32 = NonZeroU32::new(50).expect("not zero");

    /// A workspace in which this operator is the app's only user.
    pub fn new(client: Client, url: impl Into<String>, token: Secret) -> Self {
        Self { client, url: url.into(), token, edits_per_minute: Self::EDITS_PER_MINUTE }
    }

    /// Calls `method` once.
    pub(crate) async fn call(&self, method: Method, arguments: &Value) -> Result<Reply, Failure> {
        let request = self.request(method, arguments)?;
        let token = self.token.read().unwrap_or_default();
        // A proxy's error may quote the request.
        let scrub = |it: Failure| Failure::new(it.kind, clean(&it.detail.replace(&token, ""), 400));
        self.send(method, request).await.map_err(scrub)
    }

    fn request(&self, method: Method, arguments: &Value) -> Result<Request<String>, Failure> {
        let bearer = self.token.bearer();
        let bearer = bearer.map_err(|error| Failure::new(FailureKind::Token, error.to_string()))?;
        let url = format!("{}/{}", self.url.trim_end_matches('/'), method.name());
        // Only methods that write accept JSON.
        let (request, body) = if method.reads() {
            let query = serde_urlencoded::to_string(arguments).expect("the arguments are flat");
            (Request::get(format!("{url}?{query}")), String::new())
        } else {
            let request =
                Request::post(url).header(CONTENT_TYPE, "application/json; charset=utf-8");
            (request, arguments.to_string())
        };
        let request = request.header(AUTHORIZATION, bearer).body(body);
        request.map_err(|error| Failure::new(FailureKind::NotSent, error.to_string()))
    }

    async fn send(&self, method: Method, request: Request<String>) -> Result<Reply, Failure> {
        let response = self.client.send(request, TIMEOUT).await.map_err(|error| {
            let unsent = matches!(error, outbound::Error::Connect(_) | outbound::Error::Invalid(_));
            let kind = if unsent { FailureKind::NotSent } else { FailureKind::Unknown };
            Failure::new(kind, error.to_string())
        })?;
        let status = response.status();
        let reply: Reply = serde_json::from_slice(response.body()).unwrap_or_default();
        let limited = ["ratelimited", "rate_limited"].contains(&&*reply.error);
        if limited || status == StatusCode::TOO_MANY_REQUESTS {
            let seconds = response.headers().get(RETRY_AFTER);
            let seconds = seconds.and_then(|it| it.to_str().ok()?.parse().ok()).unwrap_or(60);
            let wait = Duration::from_secs(u64::clamp(seconds, 1, 3600));
            return Err(Failure::new(FailureKind::RateLimited(wait), "ratelimited"));
        }
        if status != StatusCode::OK {
            let refused = method.reads() && status.is_client_error();
            let kind = if refused { FailureKind::Request } else { FailureKind::Unknown };
            return Err(Failure::new(kind, format!("HTTP {status}")));
        }
        reply.checked(method)
    }
}

impl Reply {
    /// Most failures come with HTTP 200.
    fn checked(self, method: Method) -> Result<Self, Failure> {
        if !self.error.is_empty() {
            let more = [&self.needed, &self.errors, &self.response_metadata["messages"]];
            let more = more.into_iter().filter(|it| !it.is_null());
            let detail = more.fold(self.error.clone(), |all, it| format!("{all} {it}"));
            return Err(Failure::new(FailureKind::of(&self.error, method.reads()), detail));
        }
        // These go into a status, where an oversized value would make every write fail.
        let is_id = |id: &str| (1..=128).contains(&id.len());
        let complete = match method {
            Method::Post => is_id(&self.channel) && is_id(&self.ts),
            Method::Update | Method::Delete => true,
            Method::History | Method::Replies => {
                self.messages.iter().flatten().all(|it| is_id(&it.ts))
            }
        };
        if self.ok && complete {
            return Ok(self);
        }
        Err(Failure::new(FailureKind::Unknown, "the response is not from Slack's API"))
    }
}
