//! What the operator meets: Jobs, which the embedded cluster lacks, a server for hooks, and one for notifications.
//! The stage `node` runs the same with Kubernetes' own Jobs.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::{Json, Router};
use http::{HeaderMap, Method, StatusCode, Uri};
use outbound::signature;
use serde_json::{Value, json};
use simulation::send;
use tokio::sync::Notify;
use tokio::time::Instant;

pub(super) const SECRET: &str = "open-sesame";
const JOB_TIME: Duration = Duration::from_secs(20);

/// What the Job of a CronJob does.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Program {
    #[default]
    Succeeds,
    Fails,
    Hangs,
    LacksImage,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) programs: BTreeMap<String, Program>,
    pub(super) jobs: BTreeMap<String, (Value, Option<Instant>)>,
    pub(super) created: u32,
    /// Each start of a Job and each call of a hook, with the cluster as it was then.
    pub(super) log: Vec<String>,
    /// The keys that the hooks got, by path.
    pub(super) keys: BTreeMap<String, Vec<String>>,
    /// The status of a path; 200 unless it is here.
    pub(super) answers: BTreeMap<String, u16>,
    pub(super) notifications: Vec<Value>,
    pub(super) is_forbidden: bool,
    /// How many more points the operator survives. There is one before and one after each write or call.
    pub(super) points_left: Option<u32>,
    pub(super) points: u32,
}

#[derive(Clone)]
pub(super) struct Outside {
    state: Arc<Mutex<State>>,
    cluster: Router,
    pub(super) crashed: Arc<Notify>,
}

impl Outside {
    pub(super) fn new(cluster: Router) -> Self {
        Self { state: Arc::default(), cluster, crashed: Arc::default() }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// The API server, with Jobs.
    pub(super) fn api(&self) -> Router {
        let this = self.clone();
        self.mortal(
            self.cluster
                .clone()
                .layer(from_fn(move |request, next| this.clone().serve(request, next))),
        )
    }

    /// The hooks, and the receiver of notifications at `/notify`.
    pub(super) fn web(&self) -> Router {
        let this = self.clone();
        self.mortal(Router::new().fallback(
            async move |uri: Uri, headers: HeaderMap, body: String| {
                let (path, header) =
                    (uri.path()[1..].to_owned(), |name| headers[name].to_str().unwrap());
                let scene = this.scene().await;
                let mut state = this.state();
                let status =
                    StatusCode::from_u16(*state.answers.get(&path).unwrap_or(&200)).unwrap();
                if path == "notify" {
                    let signed = header(signature::HEADER);
                    let time = signed[2..signed.find(',').unwrap()].parse().unwrap();
                    signature::verify(SECRET, signed, body.as_bytes(), time).unwrap();
                    state
                        .notifications
                        .extend(status.is_success().then(|| serde_json::from_str(&body).unwrap()));
                    return status;
                }
                if path == "private" && header("authorization") != SECRET {
                    return StatusCode::UNAUTHORIZED;
                }
                state.log.push(format!("call {path}: {scene}"));
                state.keys.entry(path).or_default().push(header("idempotency-key").to_owned());
                status
            },
        ))
    }

    /// The Pods by image, and those that the live Service selects.
    pub(super) async fn scene(&self) -> String {
        let client = kube::Client::new(self.cluster.clone(), "default");
        let get = async |path: &str| {
            send(&client, "GET", &format!("/api/v1/namespaces/default/{path}"), &Value::Null)
                .await
                .unwrap()
        };
        let (pods, service) = (get("pods").await, get("services/web").await);
        let new = pods["items"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|it| it["spec"]["containers"][0]["image"] != "app:v1");
        let selector = service["spec"]["selector"].as_object().unwrap();
        let live = new
            .clone()
            .filter(|pod| selector.iter().all(|(key, it)| pod["metadata"]["labels"][key] == *it));
        format!("{} new, {} live", new.count(), live.count())
    }

    /// Never answers the request at which the operator is to die.
    fn mortal(&self, router: Router) -> Router {
        let this = self.clone();
        router.layer(from_fn(move |request: Request, next: Next| {
            let this = this.clone();
            async move {
                let path = request.uri().path();
                let is_of_checks =
                    ["/jobs", "rollouts/web/status"].iter().any(|it| path.contains(it));
                let counts =
                    request.method() != Method::GET && (is_of_checks || !path.starts_with("/api"));
                this.point(counts).await;
                let response = next.run(request).await;
                this.point(counts).await;
                response
            }
        }))
    }

    async fn point(&self, counts: bool) {
        let dies = counts && {
            let mut state = self.state();
            state.points += 1;
            let left = state.points_left.take();
            state.points_left = left.and_then(|it| it.checked_sub(1));
            left == Some(0)
        };
        if dies {
            self.crashed.notify_one();
            std::future::pending::<()>().await;
        }
    }

    async fn serve(self, request: Request, next: Next) -> Response {
        let (uri, method) = (request.uri().to_string(), request.method().clone());
        if let Some((_, uid)) = uri.split_once("controller-uid%3D") {
            let state = self.state();
            let job = state.jobs.values().find(|it| it.0["metadata"]["uid"] == uid);
            return Json(json!({"items": Vec::from_iter(job.and_then(|it| state.run(it).1))}))
                .into_response();
        }
        let Some(path) = uri.strip_prefix("/apis/batch/v1/namespaces/default/") else {
            return next.run(request).await;
        };
        let body = to_bytes(request.into_body(), usize::MAX).await.unwrap();
        let (body, scene) = (serde_json::from_slice(&body).unwrap_or_default(), self.scene().await);
        match self.state().batch(&method, path, body, &scene) {
            Ok(object) => Json(object).into_response(),
            Err((code, message)) => {
                let status = json!({"kind": "Status", "status": "Failure", "code": code, "message": message});
                (StatusCode::from_u16(code).unwrap(), Body::from(status.to_string()))
                    .into_response()
            }
        }
    }
}

impl State {
    fn batch(
        &mut self,
        method: &Method,
        path: &str,
        mut body: Value,
        scene: &str,
    ) -> Result<Value, (u16, &'static str)> {
        const GONE: (u16, &str) = (404, "not found");
        if self.is_forbidden {
            return Err((403, "User sluice cannot get resource cronjobs"));
        }
        if let Some(name) = path.strip_prefix("cronjobs/") {
            let pod = json!({"spec": {"containers": [{"name": name, "image": "tools"}]}});
            return Ok(
                json!({"spec": {"suspend": true, "jobTemplate": {"spec": {"template": pod}}}}),
            );
        }
        let Some(name) = path.strip_prefix("jobs/") else {
            let name = body["metadata"]["name"].as_str().unwrap().to_owned();
            if self.jobs.contains_key(&name) {
                return Err((409, "already exists"));
            }
            assert_eq!(body["spec"]["suspend"], true);
            self.created += 1;
            body["metadata"]["uid"] = json!(format!("job{}", self.created));
            self.jobs.insert(name, (body.clone(), None));
            return Ok(body);
        };
        if method == Method::DELETE {
            return self.jobs.remove(name).map(|it| it.0).ok_or(GONE);
        }
        let (job, started) = self.jobs.get_mut(name).ok_or(GONE)?;
        if body["spec"]["suspend"] == false {
            job["spec"]["suspend"] = json!(false);
            *started = Some(Instant::now());
            self.log.push(format!("job {}: {scene}", cron_job(job)));
        }
        let job = self.run(&self.jobs[name]).0;
        if body["spec"]["ttlSecondsAfterFinished"].is_number() {
            // At once, so that nothing can rest on its being there.
            self.jobs.remove(name);
        }
        Ok(job)
    }

    /// The Job and its Pod as they are now.
    fn run(&self, (job, started): &(Value, Option<Instant>)) -> (Value, Option<Value>) {
        let Some(age) = started.map(|it| it.elapsed()) else { return (job.clone(), None) };
        let is_late = age.as_secs() >= job["spec"]["activeDeadlineSeconds"].as_u64().unwrap();
        let exit = |code: u8| Some(json!({"terminated": {"exitCode": code, "reason": "Error"}}));
        let (end, state) = match self.programs.get(cron_job(job)).copied().unwrap_or_default() {
            Program::Succeeds if age >= JOB_TIME => (Some(("Complete", "")), exit(0)),
            Program::Fails if age >= JOB_TIME => {
                (Some(("Failed", "BackoffLimitExceeded")), exit(1))
            }
            _ if is_late => (Some(("Failed", "DeadlineExceeded")), None),
            Program::LacksImage => (None, Some(json!({"waiting": {"reason": "ImagePullBackOff"}}))),
            _ => (None, Some(json!({"running": {}}))),
        };
        let conditions =
            end.map(|(kind, reason)| json!([{"type": kind, "status": "True", "reason": reason}]));
        let mut job = job.clone();
        job["status"] = json!({"conditions": conditions});
        (job, state.map(|state| json!({"status": {"containerStatuses": [{"name": "main", "state": state}]}})))
    }
}

fn cron_job(job: &Value) -> &str {
    job["spec"]["template"]["spec"]["containers"][0]["name"].as_str().unwrap()
}
