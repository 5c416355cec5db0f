//! Watches Pods, budgets and ReplicaSets. An event gets the time of its arrival, since the objects' own
//! timestamps have whole seconds.

use super::clock::Clock;
use super::timeline::{Span, Timeline};
use crate::processes::Plane;
use anyhow::{Context, bail, ensure};
use serde_json::Value;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io::{BufRead, BufReader};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

const COLLECTIONS: [&str; 3] =
    ["/api/v1/pods", "/apis/policy/v1/poddisruptionbudgets", "/apis/apps/v1/replicasets"];

#[derive(Default)]
struct Shared {
    /// By namespace.
    timelines: BTreeMap<String, Timeline>,
    /// Each collection's kubectl.
    processes: BTreeMap<&'static str, Child>,
    /// When a watch had to be opened again.
    reopened: Vec<f64>,
    /// Why the timelines are no longer complete.
    ended: Option<String>,
}

/// The watches end when it is dropped.
pub(super) struct Watches {
    shared: Arc<Mutex<Shared>>,
}

impl Watches {
    pub(super) fn start(plane: &Plane, clock: Clock) -> Self {
        let shared = Arc::default();
        for collection in COLLECTIONS {
            let (kubectl, shared) = (plane.kubectl(), Arc::clone(&shared));
            std::thread::spawn(move || {
                let Err(error) = follow(&kubectl, collection, clock, &shared);
                lock(&shared).ended.get_or_insert(format!("the watch of {collection}: {error:#}"));
            });
        }
        Self { shared }
    }

    /// Whether a watch had to be opened again, so that some events came late.
    pub(super) fn had_gap(&self, span: Span) -> bool {
        lock(&self.shared).reopened.iter().any(|at| (span.start..=span.end).contains(at))
    }

    /// Looks at a namespace's timeline. Events wait meanwhile, so `look` has to be quick.
    pub(super) fn read<T>(
        &self,
        namespace: &str,
        look: impl FnOnce(&Timeline) -> T,
    ) -> anyhow::Result<T> {
        let mut shared = lock(&self.shared);
        if let Some(why) = &shared.ended {
            bail!("{why}");
        }
        Ok(look(shared.timelines.entry(namespace.to_owned()).or_default()))
    }
}

impl Drop for Watches {
    fn drop(&mut self) {
        let mut shared = lock(&self.shared);
        shared.ended = Some("the benchmark is over".to_owned());
        for process in shared.processes.values_mut() {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

/// Records a collection's events. The API server closes a watch that falls behind in a burst, so it is
/// opened again where it ended.
fn follow(
    kubectl: &Command,
    collection: &'static str,
    clock: Clock,
    shared: &Mutex<Shared>,
) -> anyhow::Result<Infallible> {
    let mut version = String::new();
    loop {
        for line in BufReader::new(open(kubectl, collection, &version, shared)?).lines() {
            let at = clock.now();
            let line = line?;
            version = record(at, &line, shared).with_context(|| format!("cannot read {line}"))?;
        }
        let mut process = lock(shared).processes.remove(collection).expect("it was opened above");
        let status = process.wait()?;
        ensure!(status.success(), "kubectl ended with {status}");
        lock(shared).reopened.push(clock.now());
    }
}

fn open(
    kubectl: &Command,
    collection: &'static str,
    version: &str,
    shared: &Mutex<Shared>,
) -> anyhow::Result<ChildStdout> {
    let mut shared = lock(shared);
    ensure!(shared.ended.is_none(), "the watches have ended");
    let path = format!("{collection}?watch=true&timeoutSeconds=86400&resourceVersion={version}");
    let mut watch = Command::new(kubectl.get_program());
    // With `--raw`, kubectl only copies bytes.
    watch.args(kubectl.get_args()).args(["get", "--raw", &path]);
    let mut process = watch.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?;
    let events = process.stdout.take().expect("it was piped a moment ago");
    shared.processes.insert(collection, process);
    Ok(events)
}

/// Returns the event's resourceVersion.
fn record(at: f64, line: &str, shared: &Mutex<Shared>) -> Option<String> {
    // Unlike the generic `from_str`, this is compiled with serde_json, which is optimised.
    let event: Value = line.parse().ok()?;
    let text = |field| event["object"]["metadata"][field].as_str().map(str::to_owned);
    lock(shared).timelines.entry(text("namespace")?).or_default().record(at, &event)?;
    text("resourceVersion")
}

fn lock(shared: &Mutex<Shared>) -> MutexGuard<'_, Shared> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}
