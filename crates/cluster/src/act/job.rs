//! Takes the Job of a run one state further.
//!
//! It is created suspended, and started only once the status has its UID. So after any crash, a Job that is not
//! recorded has not run, and one that is recorded is never created again.
//!
//! RBAC, only with the chart value `checks.jobs`: `get` on `cronjobs`; `get`, `create`, `patch` and `delete` on
//! `jobs`; `list` on `services`.

use engine::analysis::{CheckResult, Reason, Verdict};
use engine::checks::{Intent, JobRecord, JobState, Run};
use http::Method;
use objects::job::{self, Outcome, Plan};
use objects::subject::Subject;
use serde_json::{Value, json};

use crate::act::ApiClient;
use crate::error::Error;
use crate::wire::{self, ApiRequest, Content};

/// The Job of one run.
pub struct RunJob<'a> {
    /// For its requests.
    pub api: &'a ApiClient,
    /// The rollout.
    pub rollout: &'a Subject,
    /// As the status has it.
    pub run: &'a Run,
    /// What the release wants of it.
    pub intent: Intent,
    /// What to create it from; `None` while the RolloutCheck or the workload is missing.
    pub plan: Option<Plan<'a>>,
}

impl RunJob<'_> {
    /// The run as it is to be stored.
    ///
    /// # Errors
    /// A request failed. The call can be repeated.
    pub async fn advance(&self) -> Result<Run, Error> {
        let Some(record) = &self.run.job else { return Ok(self.run.clone()) };
        match (record.state, self.intent, self.plan) {
            (JobState::Announced, Intent::Finish, Some(plan)) => self.create(plan).await,
            (JobState::Announced, Intent::Abandon, _) => match self.cancel().await {
                // Without the permission, none was created either.
                Err(Error::Refused { .. }) => Ok(self.in_state(JobState::Cancelled)),
                other => other,
            },
            (JobState::Created | JobState::Started, ..) => self.follow(record).await,
            (JobState::Finished, ..) => {
                if let Some(found) = self.find(record).await? {
                    self.write(Method::PATCH, &job::release_patch(&found)).await?;
                }
                Ok(self.in_state(JobState::Released))
            }
            _ => Ok(self.run.clone()),
        }
    }

    async fn create(&self, plan: Plan<'_>) -> Result<Run, Error> {
        let (namespace, source) = (&self.rollout.key.namespace, &plan.job.cron_job);
        let path = format!("/apis/batch/v1/namespaces/{namespace}/cronjobs/{source}");
        let manifest =
            match found(wire::get(&self.api.client, &format!("CronJob {source}"), &path).await)? {
                Some(cron_job) => job::manifest(plan, &cron_job, &self.list("services", "").await?),
                None => Err(format!(
                    "CronJob {source} does not exist; create it, with spec.suspend: true"
                )),
            };
        let created = match manifest {
            Ok(manifest) => self.write(Method::POST, &manifest).await,
            Err(why) => {
                let what = format!("cannot run: {why}");
                return Ok(self.says(Verdict::Inconclusive, Reason::NotConfigured, &what));
            }
        };
        let created = match created {
            // The answer to an earlier try was lost.
            Err(Error::Conflict { .. }) => self.get().await?,
            other => other?,
        };
        let uid = created["metadata"]["uid"].as_str().unwrap_or_default().to_owned();
        let job = Some(JobRecord { state: JobState::Created, name: self.name(), uid });
        Ok(Run { job, ..self.running() })
    }

    async fn follow(&self, record: &JobRecord) -> Result<Run, Error> {
        let Some(found) = self.find(record).await? else {
            let gone = self.unknown("was deleted before its result was stored");
            return Ok(Run { job: self.in_state(JobState::Released).job, ..gone });
        };
        if job::is_held(&found) {
            match self.intent {
                Intent::Finish => {
                    drop(self.write(Method::PATCH, &job::start_patch(&record.uid)).await?);
                }
                Intent::Abandon => return self.cancel().await,
                Intent::Wait => {}
            }
            return Ok(self.running());
        }
        // A Pod that runs is ready, so most looks at a long Job need no list.
        let is_busy =
            record.state == JobState::Started && found["status"]["ready"].as_u64() > Some(0);
        let selector =
            format!("?labelSelector=batch.kubernetes.io%2Fcontroller-uid%3D{}", record.uid);
        let outcome = match job::outcome(&found, &[], self.api.clock.now()) {
            Outcome::Complete => Outcome::Complete,
            Outcome::Starting | Outcome::Stuck(_) if is_busy => Outcome::Running,
            _ => job::outcome(&found, &self.list("pods", &selector).await?, self.api.clock.now()),
        };
        let has_run = record.state == JobState::Started;
        if matches!(outcome, Outcome::Stuck(_)) && self.intent == Intent::Abandon && !has_run {
            return self.cancel().await;
        }
        let (state, run) = self.judge(record, outcome);
        Ok(Run { job: self.in_state(state).job, ..run })
    }

    fn judge(&self, record: &JobRecord, outcome: Outcome) -> (JobState, Run) {
        let (name, namespace) = (&record.name, &self.rollout.key.namespace);
        let failed = |why: String| {
            self.says(Verdict::Failed, Reason::JobFailed, &format!("has failed: {why}"))
        };
        let cannot_start = |why: String| {
            let what = format!(
                "cannot start: {why}. Details: `kubectl describe pods,job -n {namespace} -l batch.kubernetes.io/job-name={name}`"
            );
            self.says(Verdict::Inconclusive, Reason::CannotStart, &what)
        };
        let ended = match outcome {
            Outcome::Starting => return (record.state, self.running()),
            Outcome::Running => return (JobState::Started, self.running()),
            Outcome::Stuck(why) => return (record.state, cannot_start(why)),
            Outcome::Complete => self.says(
                Verdict::Passed,
                Reason::Succeeded,
                &format!("has passed: Job {name} is complete"),
            ),
            Outcome::Failed(why) => failed(format!(
                "{why}. Its log: `kubectl logs -n {namespace} job/{name} --all-containers`"
            )),
            Outcome::DeadlineExceeded(seconds) if self.run.result.reason == Reason::CannotStart => {
                cannot_start(format!(
                    "its Pod did not run within {seconds} s, so correct the CronJob and retry"
                ))
            }
            Outcome::DeadlineExceeded(seconds) if record.state == JobState::Started => {
                failed(format!(
                    "Job {name} ran for more than {seconds} s, and Kubernetes has deleted its Pods"
                ))
            }
            Outcome::DeadlineExceeded(_) => {
                self.unknown("ran out of time, and nobody saw its Pod start")
            }
            Outcome::NeverRan(why) => {
                cannot_start(format!("{why}, so correct the CronJob and retry"))
            }
            Outcome::Disrupted => self.unknown("has lost its Pod, as in a drain"),
        };
        (JobState::Finished, ended)
    }

    /// Deletes a Job whose program has not run.
    async fn cancel(&self) -> Result<Run, Error> {
        let mut options = json!({"propagationPolicy": "Background"});
        if let Some(record) = self.run.job.as_ref().filter(|it| !it.uid.is_empty()) {
            options["preconditions"] = json!({"uid": record.uid});
        }
        found(self.write(Method::DELETE, &options).await)?;
        Ok(self.in_state(JobState::Cancelled))
    }

    /// The recorded Job, unless it is gone. One that a restore has created under its name is another.
    async fn find(&self, record: &JobRecord) -> Result<Option<Value>, Error> {
        Ok(found(self.get().await)?.filter(|it| it["metadata"]["uid"] == *record.uid))
    }

    async fn get(&self) -> Result<Value, Error> {
        let name = self.name();
        wire::get(&self.api.client, &format!("Job {name}"), &format!("{}/{name}", self.jobs()))
            .await
    }

    async fn list(&self, resource: &str, query: &str) -> Result<Vec<Value>, Error> {
        let path = format!("/api/v1/namespaces/{}/{resource}{query}", self.rollout.key.namespace);
        let mut list = wire::get(&self.api.client, &format!("the {resource}"), &path).await?;
        Ok(list["items"].as_array_mut().map(std::mem::take).unwrap_or_default())
    }

    async fn write(&self, method: Method, body: &Value) -> Result<Value, Error> {
        let (name, jobs) = (self.name(), self.jobs());
        let (verb, path, content) = match method {
            Method::POST => ("create", jobs, Content::Json),
            Method::PATCH => ("patch", format!("{jobs}/{name}"), Content::MergePatch),
            _ => ("delete", format!("{jobs}/{name}"), Content::Json),
        };
        let object = &format!("Job {name}");
        let request = ApiRequest { verb, object, method, path, content, body: Some(body) };
        wire::request_json(&self.api.client, &request).await
    }

    fn jobs(&self) -> String {
        format!("/apis/batch/v1/namespaces/{}/jobs", self.rollout.key.namespace)
    }

    fn name(&self) -> String {
        job::name(self.rollout, self.run)
    }

    fn in_state(&self, state: JobState) -> Run {
        Run { job: self.run.job.clone().map(|job| JobRecord { state, ..job }), ..self.run.clone() }
    }

    fn running(&self) -> Run {
        self.says(Verdict::Watching, Reason::Running, &format!("runs as Job {}", self.name()))
    }

    fn unknown(&self, why: &str) -> Run {
        let what = format!(
            "has no known result: Job {} {why}. Find out whether it ran. Only a retry clears this, and runs it again",
            self.name()
        );
        self.says(Verdict::Inconclusive, Reason::OutcomeUnknown, &what)
    }

    fn says(&self, verdict: Verdict, reason: Reason, what: &str) -> Run {
        let name = self.run.name();
        let result = CheckResult::without_numbers(name, verdict, reason, format!("{name} {what}."));
        Run { result, ..self.run.clone() }
    }
}

fn found(answer: Result<Value, Error>) -> Result<Option<Value>, Error> {
    match answer {
        Err(Error::Gone { .. }) => Ok(None),
        other => other.map(Some),
    }
}
