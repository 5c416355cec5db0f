//! Slack's Web API, with its rate and size limits. A channel exists once somebody posts to its name.

mod limits;
mod methods;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Json, Router};
use serde_json::{Value, json};
use tokio::time::Instant;

pub use limits::check_message;

/// The only token that is accepted.
pub const TOKEN: &str = "fake-slack-token";

/// One workspace. Clones share it.
#[derive(Clone, Default)]
pub struct FakeSlack(Arc<Mutex<Inner>>);

#[derive(Default)]
struct Inner {
    channels: methods::Channels,
    calls: Vec<SlackCall>,
    script: Option<Script>,
}

type Script = Box<dyn FnMut(&str, &Value) -> Option<Mishap> + Send>;

/// A call that arrived.
#[derive(Clone, Debug)]
pub struct SlackCall {
    /// When.
    pub at: Instant,
    /// Such as `chat.update`.
    pub method: String,
    /// Its body or query.
    pub arguments: Value,
    /// The code with which it was refused.
    pub error: Option<&'static str>,
}

/// What goes wrong with a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mishap {
    /// It is refused with this code. `ratelimited` asks for a wait of 30 seconds.
    Error(&'static str),
    /// It takes effect, but is never answered.
    NoAnswer,
}

impl FakeSlack {
    /// Serves `/api/METHOD`.
    pub fn router(&self) -> Router {
        Router::new().route("/api/{method}", any(serve)).with_state(self.clone())
    }

    /// The messages in a channel, oldest first and without replies.
    pub fn messages(&self, channel: &str) -> Vec<Value> {
        self.lock().channels.thread(channel, &Value::Null)
    }

    /// The replies to a message.
    pub fn replies(&self, channel: &str, parent: &Value) -> Vec<Value> {
        self.lock().channels.thread(channel, &parent["ts"])
    }

    /// Deletes a message, as a person would.
    pub fn delete(&self, message: &Value) {
        self.lock().channels.call("chat.delete", message).expect("the message exists");
    }

    /// All calls so far.
    pub fn calls(&self) -> Vec<SlackCall> {
        self.lock().calls.clone()
    }

    /// Lets `script` pick a mishap for each call from its method and arguments.
    pub fn script(&self, script: impl FnMut(&str, &Value) -> Option<Mishap> + Send + 'static) {
        self.lock().script = Some(Box::new(script));
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().expect("no call panicked")
    }
}

async fn serve(
    State(slack): State<FakeSlack>,
    Path(method): Path<String>,
    Query(query): Query<BTreeMap<String, String>>,
    headers: HeaderMap,
    body: String,
) -> Response {
    // As in Slack, only methods that write read JSON.
    let json = serde_json::from_str(&body).ok().filter(|_| method.starts_with("chat."));
    let authorized =
        headers.get("authorization").is_some_and(|it| *it == format!("Bearer {TOKEN}"));
    let response = slack.lock().answer(method, json.unwrap_or_else(|| json!(query)), authorized);
    match response {
        Some(response) => response,
        None => std::future::pending().await,
    }
}

impl Inner {
    fn answer(&mut self, method: String, arguments: Value, authorized: bool) -> Option<Response> {
        let mishap = self.script.as_mut().and_then(|script| script(&method, &arguments));
        let call = SlackCall { at: Instant::now(), method, arguments, error: None };
        let wait = limits::retry_after(&self.calls, &call, &self.channels);
        let result = match mishap {
            _ if !authorized => Err("invalid_auth"),
            Some(Mishap::Error(code)) => Err(code),
            _ if wait.is_some() => Err("ratelimited"),
            _ => self.channels.call(&call.method, &call.arguments),
        };
        let error = result.as_ref().err().copied();
        self.calls.push(SlackCall { error, ..call });
        let body = Json(result.unwrap_or_else(|code| json!({"ok": false, "error": code})));
        if error == Some("ratelimited") {
            let header = [("retry-after", wait.unwrap_or(30).to_string())];
            return Some((StatusCode::TOO_MANY_REQUESTS, header, body).into_response());
        }
        (mishap != Some(Mishap::NoAnswer)).then(|| body.into_response())
    }
}
