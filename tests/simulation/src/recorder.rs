//! Sits between an operator and the cluster. Records every request, and checks each write against the
//! promises by comparing the store before and after it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use axum::Router;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use cluster::Clock;
use http::HeaderValue;
use jiff::{SignedDuration, Timestamp};
use simcluster::json::Value;
use simcluster::server::Server;

use crate::order_ledger::Ledger;
use crate::pods::{is_live, is_ready, rollout};
use crate::stable::ReadyRevisions;

/// How long the operator's caches may miss that somebody else removed a Pod.
pub(crate) const CACHE_LAG: SignedDuration = SignedDuration::from_secs(60);

/// Runs after a write, and returns the promises that it broke.
pub type AfterWrite = Box<dyn FnOnce(&RequestRecorder) -> Vec<String> + Send>;

/// Runs before a request, given its method and path; `None` if the request needs no check.
pub type WriteCheck = fn(&RequestRecorder, &str, &str) -> Option<AfterWrite>;

/// Records and checks an operator's requests; clones share the recording.
#[derive(Clone)]
pub struct RequestRecorder {
    /// The cluster.
    pub server: Arc<Server>,
    clock: Clock,
    recording: Arc<Mutex<Recording>>,
    /// Checks each write, at the cost of two snapshots of all Pods.
    check: Option<WriteCheck>,
}

/// The requests so far, and what their checks found.
#[derive(Debug, Default)]
pub struct Recording {
    /// Every request in order: time, method, path, status.
    pub log: Vec<String>,
    /// How many of each kind.
    pub kinds: BTreeMap<String, u64>,
    /// Promises that were broken.
    pub broken: Vec<String>,
    /// Evictions that were accepted, by UID.
    pub evicted: BTreeMap<String, u32>,
    /// The results that statuses have shown, each of which needs a callback.
    pub results: BTreeSet<String>,
    /// When somebody else last removed a Pod.
    disrupted_at: Option<Timestamp>,
    ready: ReadyRevisions,
    /// The zones and the leader, in runs that have them.
    pub(crate) ledger: Option<Ledger>,
}

impl RequestRecorder {
    /// A recorder for `server`; without a check it only counts.
    pub fn new(server: Arc<Server>, clock: Clock, check: Option<WriteCheck>) -> Self {
        Self { server, clock, recording: Arc::default(), check }
    }

    /// Records the requests to a router.
    pub fn wrap(&self, router: Router) -> Router {
        router.layer(from_fn_with_state(self.clone(), watch))
    }

    /// Notes on each request what the rollout was when it was sent, before a fault can delay it.
    pub(crate) fn at_client(&self, router: Router) -> Router {
        router.layer(from_fn_with_state(self.clone(), stamp))
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    fn is_paused(&self) -> bool {
        rollout(&*self.server.view()).is_some_and(|it| {
            it["spec"]["strategy"]["paused"] == true || it["spec"]["pauseRequested"] == true
        })
    }

    fn step(&self) -> u64 {
        let view = self.server.view();
        let step = rollout(&*view)
            .and_then(|it| it["status"]["canaryStatus"]["currentStepIndex"].as_u64());
        step.unwrap_or(0)
    }

    /// Notes that somebody other than the operator removed a Pod.
    pub fn note_disruption(&self) {
        self.recording().disrupted_at = Some(self.clock.now());
    }

    /// Notes that a Pod was taken away by the operator. What promises that broke, or `None` where it was going
    /// already.
    pub fn note_eviction(
        &self,
        victim: Option<&Value>,
        name: &str,
        (healthy, desired): (u32, Option<u32>),
    ) -> Option<Vec<String>> {
        let victim = victim.filter(|pod| is_live(pod))?;
        let uid = victim["metadata"]["uid"].to_string();
        *self.recording().evicted.entry(uid).or_default() += 1;
        let short = desired.filter(|desired| is_ready(victim) && healthy < *desired);
        let broken = short.map(|desired| {
            format!("budget: {healthy} healthy after evicting {name}, {desired} wanted")
        });
        Some(broken.into_iter().collect())
    }

    /// The recording so far.
    pub fn recording(&self) -> std::sync::MutexGuard<'_, Recording> {
        self.recording.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the operator's caches must have seen every disruption by now.
    pub fn is_undisturbed(&self) -> bool {
        let now = self.clock.now();
        self.recording().disrupted_at.is_none_or(|at| now.duration_since(at) > CACHE_LAG)
    }
}

/// The header of a write that was sent before a pause. Nobody can call it back.
const BEFORE_PAUSE: &str = "sent-before-pause";

/// The header with the Rollout's step when a write was sent. A jump back cannot call it back either.
const SENT_AT_STEP: &str = "sent-at-step";

async fn stamp(
    State(recorder): State<RequestRecorder>,
    mut request: Request,
    next: Next,
) -> Response {
    if request.method() != "GET" && !recorder.is_paused() {
        request.headers_mut().insert(BEFORE_PAUSE, HeaderValue::from_static("true"));
    }
    if request.method() != "GET" {
        request.headers_mut().insert(SENT_AT_STEP, recorder.step().into());
    }
    next.run(request).await
}

async fn watch(State(recorder): State<RequestRecorder>, request: Request, next: Next) -> Response {
    let method = request.method().as_str().to_owned();
    let uri = request.uri().clone();
    let path = uri.path().to_owned();
    let after_write = recorder.check.and_then(|check| check(&recorder, &method, &path));
    let in_flight = request.headers().contains_key(BEFORE_PAUSE);
    let sent_at = request.headers().get(SENT_AT_STEP).and_then(|it| it.to_str().ok()?.parse().ok());
    let jumped_back = sent_at.is_some_and(|step: u64| step > recorder.step());
    let response = next.run(request).await;
    let status = response.status().as_u16();
    let after_write = after_write.filter(|_| response.status().is_success());
    let mut broken = after_write.map(|after_write| after_write(&recorder)).unwrap_or_default();
    broken.retain(|message| !(in_flight && message.starts_with("pause:")));
    broken.retain(|message| !(jumped_back && message.starts_with("target:")));
    let now = recorder.clock.now();
    let mut recording = recorder.recording();
    if recorder.check.is_some() && path.ends_with("/status") {
        broken.extend(recording.ready.check(&recorder.server));
    }
    recording.log.push(format!("{now} {method} {uri} {status}"));
    recording.broken.extend(broken.into_iter().map(|message| format!("{now} {message}")));
    *recording.kinds.entry(kind(&method, &path, uri.query().unwrap_or_default())).or_default() += 1;
    response
}

/// What a request is, for counting: verb and resource.
fn kind(method: &str, path: &str, query: &str) -> String {
    let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
    let after_namespace = parts.iter().position(|part| *part == "namespaces").map(|at| at + 2);
    let resource = match after_namespace {
        Some(at) => parts.get(at..).unwrap_or_default(),
        None => parts.get(parts.len().saturating_sub(1)..).unwrap_or_default(),
    };
    let (name, sub) = match resource {
        [name, _, sub, ..] => (*name, format!("/{sub}")),
        [name, ..] => (*name, String::new()),
        [] => ("?", String::new()),
    };
    let verb = match method {
        "GET" if query.contains("watch=") => "watch",
        "GET" if resource.len() < 2 => "list",
        "GET" => "get",
        "POST" => "create",
        "PUT" => "update",
        "PATCH" => "patch",
        "DELETE" => "delete",
        other => other,
    };
    format!("{verb} {name}{sub}")
}
