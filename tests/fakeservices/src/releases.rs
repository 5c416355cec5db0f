//! The release API's callback route.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use axum::{Json, Router};
use serde_json::Value;

/// A receiver that accepts callbacks for any stage. Clones share its state.
#[derive(Clone, Default)]
pub struct FakeReleases(Arc<Mutex<BTreeMap<String, StageState>>>);

#[derive(Default)]
struct StageState {
    status: Option<StatusCode>,
    received: Vec<ReceivedCallback>,
}

/// One request, accepted or not.
#[derive(Clone, Debug, PartialEq)]
pub struct ReceivedCallback {
    /// The header `Idempotency-Key`.
    pub key: String,
    /// The body.
    pub body: Value,
}

impl FakeReleases {
    /// Sets the status of the responses for a stage. The default is 204.
    pub fn respond(&self, stage: &str, status: u16) {
        self.with(stage, |it| it.status = StatusCode::from_u16(status).ok());
    }

    /// The requests for a stage, in order.
    pub fn received(&self, stage: &str) -> Vec<ReceivedCallback> {
        self.with(stage, |it| it.received.clone())
    }

    fn with<T>(&self, stage: &str, access: impl FnOnce(&mut StageState) -> T) -> T {
        access(self.0.lock().expect("no holder panics").entry(stage.to_owned()).or_default())
    }

    pub(crate) fn router(&self) -> Router {
        Router::new().route("/v1/stages/{stage}/callback", post(callback)).with_state(self.clone())
    }
}

async fn callback(
    State(releases): State<FakeReleases>,
    Path(stage): Path<String>,
    headers: HeaderMap,
    Json(body): Json<Value>,
) -> StatusCode {
    let key = headers["idempotency-key"].to_str().expect("an ASCII key").to_owned();
    releases.with(&stage, |it| {
        it.received.push(ReceivedCallback { key, body });
        it.status.unwrap_or(StatusCode::NO_CONTENT)
    })
}
