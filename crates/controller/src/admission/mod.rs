//! The admission and conversion webhook. It uses the same engine and caches as the control loop.
//!
//! [`Webhook`] is a plain tower service: the embedded cluster calls it in process, and the
//! operator serves it over HTTPS. Each path has its own file; [`hooks`] builds the configurations.
//!
//! For our own resources, the webhook only denies what the loop would reject in the status anyway.
//! Until the caches have synced it allows every valid object, so that a restart never stops anyone
//! from pausing. Workload changes are different: once stored they reach Pods before the loop can
//! react, so they are denied until the caches show which Rollout manages the workload.

mod answer;
mod ending;
mod manual_edits;
mod neighbours;
pub mod hooks;
mod rejected;
mod rolled_back;
mod rollout_checks;
mod rollouts;
mod statefulset_rollouts;
mod workloads;

use std::convert::Infallible;
use std::task::{Context as Poller, Poll};

use bytes::Bytes;
use cluster::Clock;
use engine::world::Settings;
use futures::FutureExt;
use futures::future::BoxFuture;
use http::{Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Full, Limited};
use resources::rollout::{CONVERT_PATH, ValidationOptions, convert_review};
use serde_json::Value;

use self::answer::ReviewResult;
use crate::context::Triggers;
use crate::gates::Gates;
use crate::metrics::Metrics;

/// The path that reviews of `StatefulsetRollout`s are posted to.
pub const STATEFULSET_ROLLOUTS: &str = "/admit/statefulsetrollouts";
/// The path that reviews of `Rollout`s and `BatchRelease`s are posted to.
pub const ROLLOUTS: &str = "/admit/rollouts";
/// The path that reviews of `RolloutCheck`s are posted to.
pub const ROLLOUT_CHECKS: &str = "/admit/rolloutchecks";
/// The path that reviews of workloads are posted to.
pub const WORKLOADS: &str = "/admit/workloads";
/// The path that reviews of Services and autoscalers are posted to.
pub const NEIGHBOURS: &str = "/admit/neighbours";
/// The path for updates that concern a rejected revision, and must pass while the operator is down.
pub const REJECTIONS: &str = "/admit/rejections";
/// The path for direct edits of StatefulSets that a `StatefulsetRollout` may manage.
pub const STATEFULSETS: &str = "/admit/statefulsets";

/// A review holds the object twice; etcd takes objects of 1.5 MiB.
const LARGEST: usize = 8 << 20;
/// A list is converted in one request: 10,000 Rollouts with their status are about 40 MiB.
const LARGEST_LIST: usize = 256 << 20;

/// The webhook service. Clones share the caches.
#[derive(Clone)]
pub struct Webhook {
    /// Gives access to the controller's caches.
    pub triggers: Triggers,
    /// The time source.
    pub clock: Clock,
    /// The engine's settings.
    pub settings: Settings,
    /// Options for validating Rollouts.
    pub rules: ValidationOptions,
    /// The feature gates.
    pub gates: Gates,
    /// Counts the reviews.
    pub metrics: Metrics,
}

impl Webhook {
    /// Whether OpenKruise Rollouts is running, in which case we leave its resources alone.
    fn defers_to_kruise(&self) -> bool {
        self.triggers.kruise_manager_runs(self.clock.now())
    }

    /// Answers a review that was posted to a path: an `AdmissionReview` (v1), or a `ConversionReview`
    /// at [`CONVERT_PATH`]; `None` at any other path.
    pub fn answer(&self, path: &str, review: &Value) -> Option<Value> {
        let request = &review["request"];
        let result = match path {
            CONVERT_PATH => return Some(convert_review(review)),
            STATEFULSET_ROLLOUTS | ROLLOUTS if request["operation"] == "DELETE" => {
                ReviewResult::warned(ending::deleted(self, &request["oldObject"]))
            }
            STATEFULSETS => {
                ReviewResult::warned(manual_edits::warning(self, request).into_iter().collect())
            }
            STATEFULSET_ROLLOUTS => statefulset_rollouts::review_request(self, request),
            ROLLOUTS => rollouts::review_request(self, request),
            ROLLOUT_CHECKS => rollout_checks::review_request(request),
            WORKLOADS => workloads::review_request(self, request),
            REJECTIONS => rejected::intent::review_request(self, request),
            NEIGHBOURS => neighbours::review_request(self, request),
            _ => return None,
        };
        self.metrics.admission(result.word());
        Some(result.answer(request))
    }
}

impl<B> tower::Service<Request<B>> for Webhook
where
    B: http_body::Body + Send + 'static,
    B::Data: Send,
    B::Error: Into<Box<dyn std::error::Error + Send + Sync>>,
{
    type Response = Response<Full<Bytes>>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Poller<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let admission = self.clone();
        async move {
            let path = request.uri().path().to_owned();
            let paths = [
                STATEFULSET_ROLLOUTS,
                ROLLOUTS,
                ROLLOUT_CHECKS,
                WORKLOADS,
                STATEFULSETS,
                NEIGHBOURS,
                REJECTIONS,
                CONVERT_PATH,
            ];
            if !paths.contains(&path.as_str()) {
                return Ok(text(StatusCode::NOT_FOUND, "no webhook at this path"));
            }
            let largest = if path == CONVERT_PATH { LARGEST_LIST } else { LARGEST };
            let body = Limited::new(request.into_body(), largest).collect().await;
            let Ok(body) = body.map(http_body_util::Collected::to_bytes) else {
                return Ok(text(
                    StatusCode::BAD_REQUEST,
                    "the body cannot be read, or is too large",
                ));
            };
            let review = match serde_json::from_slice::<Value>(&body) {
                Ok(review) if review["request"]["uid"].is_string() => review,
                _ => {
                    return Ok(text(
                        StatusCode::BAD_REQUEST,
                        "the body is not an admission or conversion review",
                    ));
                }
            };
            if path == ROLLOUTS {
                rollouts::await_workload(&admission, &review["request"]).await;
            }
            let Some(answer) = admission.answer(&path, &review) else {
                return Ok(text(StatusCode::NOT_FOUND, "no webhook at this path"));
            };
            let mut response = Response::new(Full::new(Bytes::from(answer.to_string())));
            let json = header::HeaderValue::from_static("application/json");
            response.headers_mut().insert(header::CONTENT_TYPE, json);
            Ok(response)
        }
        .boxed()
    }
}

fn text(status: StatusCode, message: &'static str) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(Bytes::from_static(message.as_bytes())));
    *response.status_mut() = status;
    response
}

#[cfg(test)]
mod fixture;
#[cfg(test)]
mod tests;
