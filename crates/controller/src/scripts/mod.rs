//! Runs users' scripts beside the loop, so that a slow one holds up only its own Rollout.

mod schedule;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use objects::Subject;
use objects::traffic::script::{Call, Output};
use script::{Cause, Failure};
use tokio::time::{Instant, sleep_until};
use tracing::debug;

use self::schedule::Schedule;
use crate::{Context, Inbox};

/// The calls of one subject that have ended.
#[derive(Default)]
struct Batch {
    results: Vec<(Call, Output)>,
    /// A failure that may not repeat itself.
    setback: Option<Cause>,
}

pub(crate) async fn run(context: Context, mut inbox: Inbox) {
    let (caches, on_threads) = (&context.triggers.caches, context.settings.scripts_on_threads);
    let (mut schedule, mut running) = (Schedule::default(), FuturesUnordered::new());
    loop {
        while let Some(subject) = schedule.start() {
            let calls = caches.due_scripts(&subject, true);
            running.push(execute(subject, calls, on_threads));
        }
        let retry = schedule.next_retry();
        let (subject, is_retry) = tokio::select! {
            biased;
            Some((subject, batch)) = running.next() => {
                let Batch { results, setback } = batch;
                schedule.finish(&subject, setback.as_ref(), Instant::now());
                caches.store_scripts(&subject, results);
                continue;
            }
            subject = inbox.next() => match subject {
                Some(subject) => (subject, false),
                None => return,
            },
            Some(subject) = async { let (at, subject) = retry?; sleep_until(at).await; Some(subject) } => (subject, true),
        };
        match caches.due_scripts(&subject, is_retry).into_iter().next() {
            Some(call) => schedule.add(subject, call.key),
            None if is_retry => schedule.forget(&subject),
            None => {}
        }
    }
}

async fn execute(subject: Subject, calls: Vec<Call>, on_thread: bool) -> (Subject, Batch) {
    debug!(%subject, runs = calls.len(), "running scripts");
    let batch = match on_thread {
        true => tokio::task::spawn_blocking(|| one_by_one(calls)).await.unwrap_or_default(),
        false => one_by_one(calls),
    };
    (subject, batch)
}

/// An endless script costs its second once, and not for each step.
fn one_by_one(calls: Vec<Call>) -> Batch {
    let mut batch = Batch::default();
    let mut slow: Option<(String, Failure)> = None;
    for call in calls {
        let result = match &slow {
            Some((key, failure)) if *key == call.key => Err(failure.clone()),
            _ => script::run(&call.source, &call.input),
        };
        if let Err(failure @ Failure { cause: Cause::Time | Cause::Machine(_), .. }) = &result {
            batch.setback = Some(failure.cause.clone());
            slow = Some((call.key.clone(), failure.clone()));
        }
        batch.results.push((call, result.map_err(|it| it.to_string())));
    }
    batch
}
