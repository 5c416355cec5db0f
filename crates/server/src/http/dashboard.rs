//! The HTTP side of `sluice dashboard`: the server's guards and stream, without a store or sign-in.

use std::convert::Infallible;
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures::stream;
use release::ErrorCode;
use release::limits::SMALL_BODY_BYTES;
use tokio::time::{interval, sleep};

use super::stream::{PING_INTERVAL, PROGRESS_INTERVAL, ping, progress, respond};
use super::{RequestId, errors, guard};
use crate::random::uuid_v7;
use crate::{Problem, Rollouts};

/// The pages of rollouts for one person. Whoever reaches them acts with the rights of the clusters'
/// clients, so they must only be served on loopback.
#[derive(Clone)]
pub struct Dashboard {
    pub(crate) rollouts: Rollouts,
    url: Arc<str>,
}

impl Dashboard {
    /// A dashboard that is served at `url`.
    pub fn new(rollouts: Rollouts, url: &str) -> Self {
        Self { rollouts, url: url.into() }
    }

    /// Adds the stream to the pages, and puts them all behind the guards.
    pub(crate) fn guarded(&self, pages: Router<Self>) -> Router {
        pages
            .route("/v1/events", get(events))
            .method_not_allowed_fallback(errors::method_not_allowed)
            .layer(from_fn_with_state(self.clone(), handle))
            .with_state(self.clone())
    }

    async fn admit(&self, request: Request) -> Result<Request, Problem> {
        let (parts, body) = request.into_parts();
        guard::check_host(&guard::LOOPBACK, &parts)
            .map_err(|problem| problem.with_remedy(format!("Open {}.", self.url)))?;
        guard::check_site(&self.url, &parts)?;
        let body = to_bytes(body, SMALL_BODY_BYTES).await.map_err(|_| {
            Problem::new(ErrorCode::Unreadable, "The form is too large, or did not arrive in full.")
        })?;
        Ok(Request::from_parts(parts, body.into()))
    }
}

async fn handle(State(dashboard): State<Dashboard>, mut request: Request, next: Next) -> Response {
    let id = uuid_v7(dashboard.rollouts.now());
    request.extensions_mut().insert(RequestId(id.clone()));
    let mut response = match dashboard.admit(request).await {
        Ok(request) if request.method().is_safe() => next.run(request).await,
        // A change must finish even if the browser hangs up.
        Ok(request) => tokio::spawn(next.run(request))
            .await
            .unwrap_or_else(|_| errors::internal().into_response()),
        Err(problem) => problem.into_response(),
    };
    errors::write_body(&mut response, &id);
    guard::add_headers(response.headers_mut());
    response
}

/// The frames of the server's stream that need no store.
async fn events(State(Dashboard { rollouts, .. }): State<Dashboard>) -> Response {
    let start = (rollouts.changes(), interval(PING_INTERVAL), rollouts);
    let frames = stream::unfold(start, async |(mut changes, mut pings, rollouts)| {
        let frame = tokio::select! { biased;
            _ = pings.tick() => ping(rollouts.now()),
            changed = changes.changed() => {
                changed.ok()?;
                sleep(PROGRESS_INTERVAL).await;
                changes.mark_unchanged();
                progress(&Default::default())
            }
        };
        Some((Ok::<_, Infallible>(frame), (changes, pings, rollouts)))
    });
    respond(Body::from_stream(frames))
}
