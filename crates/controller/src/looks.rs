//! The task that takes the looks which `status.check` asks for, judges them, and reports each as a reading.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cluster::act::secrets;
use cluster::observe::checks::Wanted;
use engine::analysis::{Answer, Pod, Spec, Step, judge, needs_answer};
use engine::checks::{Reading, Watch};
use futures::FutureExt;
use futures::stream::{FuturesUnordered, StreamExt};
use jiff::{SignedDuration, Timestamp};
use objects::Subject;
use resources::canonical::fingerprint;
use serde_json::json;
use sources::{History, Question, Sources, latest_look, next_look_due};
use tokio::sync::Notify;
use tracing::warn;

use crate::{Context, Inbox};

/// Stands for "until something changes", which is beyond the range of tokio's timers.
const LONGEST_PAUSE: Duration = Duration::from_secs(86_400);

/// Runs one [`Looker`] for each rollout that wants looks.
pub(crate) async fn run(sources: Sources, context: Context, mut inbox: Inbox) {
    let mut running = FuturesUnordered::new();
    let mut reconciled: BTreeMap<Subject, Arc<Notify>> = BTreeMap::new();
    loop {
        let subject = tokio::select! {
            biased;
            subject = inbox.next() => subject,
            Some(ended) = running.next() => {
                reconciled.remove(&ended);
                continue;
            }
        };
        // The loop has stopped and could record no look, so the rest is the next leader's.
        let Some(subject) = subject else { return };
        if let Some(reconciled) = reconciled.get(&subject) {
            reconciled.notify_one();
        } else if context.triggers.caches.wanted_looks(&subject).is_some() {
            let notify = Arc::clone(reconciled.entry(subject.clone()).or_default());
            let (history, last) = (History::default(), None);
            let looker = Looker {
                sources: &sources,
                context: &context,
                subject: subject.clone(),
                history,
                last,
                taken_at: Timestamp::MIN,
            };
            running.push(looker.run(notify).map(|()| subject));
        }
    }
}

/// The looks at one rollout.
struct Looker<'a> {
    sources: &'a Sources,
    context: &'a Context,
    subject: Subject,
    history: History,
    last: Option<LastLook>,
    taken_at: Timestamp,
}

struct LastLook {
    wanted: Wanted,
    at: Timestamp,
    earlier_pods: Vec<Pod>,
    answers: Vec<Answer>,
}

impl Looker<'_> {
    /// Ends when the rollout wants no more looks.
    async fn run(mut self, reconciled: Arc<Notify>) {
        let Context { triggers, clock, .. } = self.context;
        while let Some(wanted) = triggers.caches.wanted_looks(&self.subject) {
            let pause = self.due(&wanted).duration_since(clock.now());
            if !pause.is_positive() {
                let uid = wanted.uid.clone();
                let Some(reading) = self.look(wanted).await else { continue };
                triggers.caches.report_look(uid, reading);
                triggers.wake(self.subject.clone());
                continue;
            }
            let _ = tokio::time::timeout(
                pause.unsigned_abs().min(LONGEST_PAUSE),
                reconciled.notified(),
            )
            .await;
        }
    }

    /// At once if there is something new to look at. An edit of the checks waits for the next look.
    fn due(&self, wanted: &Wanted) -> Timestamp {
        let same = |last: &&LastLook| {
            (&last.wanted.uid, &last.wanted.watch) == (&wanted.uid, &wanted.watch)
                && last.wanted.runs == wanted.runs
        };
        let Some(last) = self.last.as_ref().filter(same) else { return Timestamp::MIN };
        match (&last.wanted.spec, &wanted.spec) {
            // The status expects the next look by the interval that it knows.
            (Ok(before), Ok(now)) => {
                let due = |spec: &Spec| next_look_due(spec, spec.look_at_or_before(last.at));
                due(before).min(due(now))
            }
            (before, now) if before == now => Timestamp::MAX,
            _ => Timestamp::MIN,
        }
    }

    /// `None` if the status has just moved on.
    async fn look(&mut self, wanted: Wanted) -> Option<Reading> {
        let Context { triggers, clock, client, .. } = self.context;
        let (watch, now) = (wanted.watch.clone(), clock.now());
        let spec = match wanted.spec.clone() {
            Ok(spec) => spec,
            Err(why) => {
                self.last = Some(LastLook {
                    wanted,
                    at: now,
                    earlier_pods: Vec::new(),
                    answers: Vec::new(),
                });
                return Some(Reading::not_configured(watch, why, now));
            }
        };
        let at = latest_look(&spec, now);
        let (step, lacks_pods) = triggers.caches.watched_step(&self.subject, &watch)?;
        let answers = match self.last.take().filter(|last| last.serves(&wanted, &step, at)) {
            Some(last) => last.answers,
            None => {
                let release = triggers.caches.checked_release(&self.subject)?;
                let asked = Vec::from_iter(spec.checks.iter().filter(|it| needs_answer(it, &step)));
                let key = json!([wanted.uid.0, watch.revision, watch.step, at.as_second()]);
                let question = Question {
                    spec: &spec,
                    step: &step,
                    variables: &release.variables(),
                    at,
                    calls: &triggers.caches.earlier_calls(&self.subject),
                    secrets: &secrets::read(client, &self.subject.key.namespace, &asked).await,
                    key: &fingerprint(&key),
                };
                let answers = self.sources.answers(question, &mut self.history).await;
                self.report_outages(&spec, &answers);
                answers
            }
        };
        let look = judge(&spec, &step, &answers, at);
        // The status takes only a later reading, and a run can end within the instant of a look.
        self.taken_at = clock.now().max(self.taken_at + SignedDuration::from_micros(1));
        let mut reading = Reading::new(watch, &spec, look, self.taken_at);
        reading.spec_hash.clone_from(&wanted.spec_hash);
        if lacks_pods {
            reading.hold_for_missing_pods(&spec, &step);
        }
        self.last = Some(LastLook { wanted, at, earlier_pods: step.earlier_pods(), answers });
        Some(reading)
    }

    fn report_outages(&self, spec: &Spec, answers: &[Answer]) {
        let (kind, key) = (self.subject.front.kind(), &self.subject.key);
        for (check, answer) in spec.checks.iter().zip(answers) {
            if let Answer::Unreachable(error) = answer {
                self.context.metrics.error("check");
                warn!(
                    kind,
                    namespace = key.namespace,
                    name = key.name,
                    check = check.name,
                    error,
                    "a check got no answer"
                );
            }
        }
    }
}

impl LastLook {
    /// A step that is reached, routed or approved between two looks is judged again, and so is one whose run has
    /// moved on, but nobody is asked twice.
    fn serves(&self, wanted: &Wanted, step: &Step, at: Timestamp) -> bool {
        let Watch { reached_at, traffic, awaits_approval, when, .. } = self.wanted.watch;
        let mut same = Wanted { runs: self.wanted.runs.clone(), ..wanted.clone() };
        same.watch = Watch { reached_at, traffic, awaits_approval, when, ..same.watch };
        let mut answers = wanted.spec.iter().flat_map(|spec| &spec.checks).zip(&self.answers);
        (self.at, &self.wanted) == (at, &same)
            && self.earlier_pods == step.earlier_pods()
            && answers.all(|(check, it)| *it != Answer::NotAsked || !needs_answer(check, step))
    }
}
