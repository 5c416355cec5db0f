//! The task that carries out `status.check.runs`: Jobs, and the hooks and queries that run once.
//!
//! A worker acts only on what the status has stored. It reports one change, and waits until that is stored too.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use cluster::act::job::RunJob;
use cluster::act::secrets;
use cluster::observe::checks::CheckedRelease;
use cluster::{ApiClient, Error};
use engine::analysis::{Check, CheckResult, CheckSource, Reason, Step, Verdict};
use engine::checks::{Intent, JobState, Run};
use futures::future::{AbortHandle, abortable};
use futures::stream::{FuturesUnordered, StreamExt};
use jiff::Timestamp;
use objects::Subject;
use objects::job::Plan;
use resources::canonical::fingerprint;
use serde_json::json;
use sources::{Question, Sources, Tries, latest_look};
use tokio::sync::Notify;
use tracing::{info, warn};

use crate::{Context, Inbox};

/// The pauses between two looks at a Job: short for a smoke test, and longer for a migration.
const JOB_PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(10));
/// The same between two tries that give no result.
const TRY_PAUSES: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(30));
const SLOW_CALL: Duration = Duration::from_secs(2);
/// Fewer requests that fail in a row are not worth a verdict.
const LASTING_FAILURES: u32 = 3;

/// A run among those of its rollout.
type RunId = (String, Timestamp);

/// Runs one [`Worker`] for each open run.
pub(crate) async fn run(sources: Sources, context: Context, mut inbox: Inbox) {
    let mut running = FuturesUnordered::new();
    let mut workers: BTreeMap<Subject, BTreeMap<RunId, (Arc<Notify>, AbortHandle)>> =
        BTreeMap::new();
    loop {
        let subject = tokio::select! {
            biased;
            subject = inbox.next() => subject,
            Some(_) = running.next() => continue,
        };
        // The loop has stopped and could store no result, so the rest is the next leader's.
        let Some(subject) = subject else { return };
        let mut before = workers.remove(&subject).unwrap_or_default();
        for (run, _) in context.triggers.caches.open_runs(&subject) {
            let id = (run.name().to_owned(), run.since);
            let (reconciled, abort) = before.remove(&id).unwrap_or_else(|| {
                let reconciled = Arc::new(Notify::new());
                let worker = Worker {
                    sources: &sources,
                    context: &context,
                    subject: subject.clone(),
                    run,
                    reconciled: Arc::clone(&reconciled),
                    tries: Tries::default(),
                    failures: 0,
                };
                let (working, abort) = abortable(worker.work());
                running.push(working);
                (reconciled, abort)
            });
            reconciled.notify_one();
            workers.entry(subject.clone()).or_default().insert(id, (reconciled, abort));
        }
        // A call that is under way ends here, so no rollback waits for it.
        before.into_values().for_each(|(_, abort)| abort.abort());
    }
}

/// The work on one run.
struct Worker<'a> {
    sources: &'a Sources,
    context: &'a Context,
    subject: Subject,
    /// As it was last seen in the status.
    run: Run,
    reconciled: Arc<Notify>,
    tries: Tries,
    /// How many requests about its Job have failed in a row.
    failures: u32,
}

/// A report that the status has yet to take in.
struct Reported<'a> {
    context: &'a Context,
    release: &'a CheckedRelease,
    run: &'a Run,
}

impl Drop for Reported<'_> {
    fn drop(&mut self) {
        self.context.triggers.caches.forget_run(&self.release.uid, self.run);
    }
}

impl Worker<'_> {
    /// Goes on until it is aborted, which is when its run is over.
    async fn work(mut self) {
        let (shortest, longest) = if self.run.job.is_some() { JOB_PAUSES } else { TRY_PAUSES };
        let mut pause = shortest;
        loop {
            let release = self.context.triggers.caches.checked_release(&self.subject);
            let Some(((run, intent), release)) = self.stored().zip(release) else {
                self.reconciled.notified().await;
                continue;
            };
            self.run = run;
            let next = match self.run.job {
                _ if !self.context.is_leader() => self.run.clone(),
                Some(_) => self.advance_job(&release, intent).await,
                None => self.call(&release, intent).await,
            };
            if next != self.run {
                self.store(&release, &next).await;
            }
            if next.job != self.run.job || next.result.reason != self.run.result.reason {
                pause = shortest;
            }
            if next.job == self.run.job {
                let changed = self.until(|_, now| now != intent);
                let _ = tokio::time::timeout(pause, changed).await;
                // A breach is tried again at a steady pace.
                let is_deciding = next.job.is_none() && next.result.verdict == Verdict::Watching;
                pause = if is_deciding { shortest } else { (pause * 3 / 2).min(longest) };
            }
        }
    }

    fn stored(&self) -> Option<(Run, Intent)> {
        let open = self.context.triggers.caches.open_runs(&self.subject);
        open.into_iter().find(|(it, _)| it.is_same(&self.run))
    }

    /// Waits for a reconcile after which the run meets the condition.
    async fn until(&self, condition: impl Fn(&Run, Intent) -> bool) {
        while !self.stored().is_some_and(|(run, intent)| condition(&run, intent)) {
            self.reconciled.notified().await;
        }
    }

    async fn store(&self, release: &CheckedRelease, next: &Run) {
        let (Context { triggers, .. }, key) = (self.context, &self.subject.key);
        let (kind, detail) = (self.subject.front.kind(), &next.result.message);
        if next.result.reason == Reason::Unreachable {
            self.context.metrics.error("check");
            warn!(
                kind,
                namespace = key.namespace,
                name = key.name,
                detail,
                "a check got no answer"
            );
        } else {
            info!(kind, namespace = key.namespace, name = key.name, detail, "a check has moved on");
        }
        triggers.caches.report_run(&release.uid, next.clone());
        let _reported = Reported { context: self.context, release, run: next };
        triggers.wake(self.subject.clone());
        self.until(|it, _| (&it.result, &it.job) == (&next.result, &next.job)).await;
    }

    fn check<'a>(&self, release: &'a CheckedRelease) -> Option<&'a Check> {
        release.spec.as_ref()?.checks.iter().find(|it| it.name == self.run.name())
    }

    async fn call(&mut self, release: &CheckedRelease, intent: Intent) -> Run {
        let Context { client, clock, .. } = self.context;
        let asked = release.spec.as_deref().zip(self.check(release));
        let Some((spec, check)) = asked.filter(|_| intent == Intent::Finish) else {
            return self.run.clone();
        };
        let Subject { front, key } = &self.subject;
        // Without the UID, which a restore changes.
        let identity = json!([
            front.kind(),
            key.to_string(),
            release.watch.revision,
            self.run.since.as_second()
        ]);
        let question = Question {
            spec,
            step: &Step::default(),
            variables: &release.variables(),
            at: latest_look(spec, clock.now()),
            calls: &BTreeMap::new(),
            secrets: &secrets::read(client, &key.namespace, &[check]).await,
            key: &fingerprint(&identity),
        };
        let attempt = tokio::select! {
            biased;
            attempt = self.sources.attempt(question, check) => attempt,
            never = self.show_slow_call(release, check) => match never {},
        };
        // The status keeps no numbers of a run.
        let result = CheckResult { limit: None, ..self.tries.add(check, &attempt) };
        Run { result, ..self.run.clone() }
    }

    /// Clears a stale `NotConfigured`: a missing setting fails at once, so a slow call is really under way.
    async fn show_slow_call(&self, release: &CheckedRelease, check: &Check) -> Infallible {
        if self.run.result.reason == Reason::NotConfigured {
            tokio::time::sleep(SLOW_CALL).await;
            self.store(release, &Run::begin(check, self.run.step, self.run.since)).await;
        }
        std::future::pending().await
    }

    async fn advance_job(&mut self, release: &CheckedRelease, intent: Intent) -> Run {
        let Context { client, clock, metrics, .. } = self.context;
        let (rollout, run) = (&self.subject, &self.run);
        let job = self.check(release).and_then(|check| match &check.source {
            CheckSource::Job(job) => Some(job),
            _ => None,
        });
        let plan = job.zip(release.workload.as_ref());
        let plan =
            plan.map(|(job, workload)| Plan { rollout, uid: &release.uid.0, run, job, workload });
        let api = &ApiClient { client: client.clone(), clock: clock.clone() };
        let error = match (RunJob { api, rollout, run, intent, plan }).advance().await {
            Ok(next) => {
                self.failures = 0;
                return next;
            }
            Err(error) => error,
        };
        self.failures += 1;
        metrics.error("job");
        let has_result = run.job.as_ref().is_some_and(|it| it.state >= JobState::Finished);
        if has_result || (error.is_transient() && self.failures < LASTING_FAILURES) {
            let (kind, key) = (rollout.front.kind(), &rollout.key);
            warn!(kind, namespace = key.namespace, name = key.name, %error, "a request about a Job failed");
            return run.clone();
        }
        Run { result: held(run, &error), ..run.clone() }
    }
}

/// The result of a run whose Job cannot be reached.
fn held(run: &Run, error: &Error) -> CheckResult {
    let (reason, why) = match error {
        Error::Refused { code: 403, message, .. } if message.contains(" cannot ") => (
            Reason::NotConfigured,
            "the operator may not run Jobs; set the chart value checks.jobs, or install with --check-jobs".to_owned(),
        ),
        Error::Refused { .. } => (Reason::NotConfigured, error.to_string()),
        _ => (Reason::Unreachable, error.to_string()),
    };
    CheckResult::held(run.name(), reason, &why)
}
