//! How the Pods of a rehearsal behave. Their images and annotations have no say in it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use engine::explain::PodFault;
use jiff::{SignedDuration, Timestamp};
use resources::rollout::names::{CONTROLLER_REVISION_HASH, POD_TEMPLATE_HASH};
use simcluster::behaviour::kruise::in_place;
use simcluster::behaviour::kubelet::script::Script;
use simcluster::behaviour::select;
use simcluster::json::Value;
use simcluster::object;
use simcluster::object::pod;

use crate::Options;
use crate::snapshot::Snapshot;

const ASSUMED_START_UP: SignedDuration = SignedDuration::from_secs(10);
const ASSUMED_JITTER: u8 = 10;
/// Longer than any rehearsal.
const NEVER: SignedDuration = SignedDuration::from_hours(24 * 365);
/// A Pod that seems to have taken longer has been unready since its start.
const LONGEST_OBSERVED: SignedDuration = SignedDuration::from_hours(1);
const SCHEDULER: &str = "default-scheduler";

/// How long Pods take from their creation until they are ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StartUp {
    /// Each Pod draws one. Sorted, and never empty.
    pub(crate) times: Vec<SignedDuration>,
    /// Whether the live Pods took these times.
    pub(crate) is_observed: bool,
    /// In percent, either way.
    pub(crate) jitter: u8,
}

impl StartUp {
    pub(crate) fn new(options: &Options, live: Option<&Snapshot>) -> Self {
        let live = live.filter(|_| options.start_up.is_none());
        let mut times = live.map(observed).unwrap_or_default();
        let is_observed = !times.is_empty();
        if !is_observed {
            times.push(options.start_up.map_or(ASSUMED_START_UP, signed));
        }
        let assumed = if is_observed { 0 } else { ASSUMED_JITTER };
        Self { times, is_observed, jitter: options.jitter.map_or(assumed, |it| it.get()) }
    }

    pub(crate) fn longest(&self) -> SignedDuration {
        self.times.last().copied().unwrap_or_default() * (100 + i32::from(self.jitter)) / 100
    }

    fn draw(&self, rng: &mut fastrand::Rng) -> SignedDuration {
        let per_mille = i32::from(self.jitter) * 10;
        self.times[rng.usize(..self.times.len())] * (1000 + rng.i32(-per_mille..=per_mille)) / 1000
    }
}

pub(crate) fn signed(span: std::time::Duration) -> SignedDuration {
    SignedDuration::try_from(span).unwrap_or(NEVER).min(NEVER)
}

/// A condition only has its last transition, so Pods that restarted or are far off the median are left out.
fn observed(live: &Snapshot) -> Vec<SignedDuration> {
    let selector = live.workload["spec"]["selector"].clone().into();
    let start_up = |pod: Value| {
        let ready = pod::condition(&pod, "Ready").filter(|it| it["status"] == "True")?;
        let created = pod::time(&pod["metadata"]["creationTimestamp"])?;
        let took = pod::time(&ready["lastTransitionTime"])?.duration_since(created);
        let counts = select::selects(&selector, object::labels(&pod)) && !has_restarted(&pod);
        (counts && took <= LONGEST_OBSERVED).then_some(took.max(SignedDuration::ZERO))
    };
    let mut times: Vec<_> = live.pods().map(|it| it.clone().into()).filter_map(start_up).collect();
    times.sort();
    let median = times.get(times.len().saturating_sub(1) / 2).copied().unwrap_or_default();
    times.retain(|it| *it <= median * 5 + SignedDuration::from_mins(1));
    times
}

fn has_restarted(pod: &Value) -> bool {
    let mut containers = pod["status"]["containerStatuses"].as_array().into_iter().flatten();
    containers.any(|it| it["restartCount"].as_u64().unwrap_or(0) > 0)
}

/// The value of a Pod's revision label.
pub(crate) fn revision(pod: &Value) -> &str {
    let label = |key| object::label(pod, key);
    label(CONTROLLER_REVISION_HASH).or_else(|| label(POD_TEMPLATE_HASH)).unwrap_or_default()
}

/// The Pod without what other controllers would have to do for it. `None` if it needs none of them.
pub(crate) fn simplified(pod: &Value) -> Option<Value> {
    let mut plain = pod.clone();
    if pod["spec"]["schedulerName"].as_str().is_some_and(|it| it != SCHEDULER) {
        plain["spec"]["schedulerName"] = SCHEDULER.into();
    }
    if let Some(gates) = pod["spec"]["readinessGates"].as_array() {
        let own = gates.iter().filter(|it| it["conditionType"] == in_place::GATE);
        let own: Vec<Value> = own.cloned().collect();
        // An empty list would be dropped at the next update, and count as a change of the spec.
        match own.is_empty() {
            true => plain["spec"].as_object_mut()?.remove("readinessGates"),
            false => plain["spec"].as_object_mut()?.insert("readinessGates", own.into()),
        };
    }
    for (part, field) in [("spec", "schedulingGates"), ("metadata", "finalizers")] {
        if pod[part].get(field).is_some() {
            plain[part].as_object_mut().map(|it| it.remove(field));
        }
    }
    (plain != *pod).then_some(plain)
}

/// Whether a live Pod is down for longer than its start explains.
pub(crate) fn is_broken(pod: &Value, start_up: &StartUp, now: Timestamp) -> bool {
    let created = pod::time(&pod["metadata"]["creationTimestamp"]).unwrap_or(now);
    let is_late =
        now.duration_since(created) > start_up.longest() * 2 + SignedDuration::from_secs(30);
    let waiting = &pod["status"]["containerStatuses"][0]["state"]["waiting"]["reason"];
    let fails = waiting.as_str().and_then(PodFault::of_reason).is_some();
    pod::is_active(pod) && !pod::is_ready(pod) && (is_late || fails || has_restarted(pod))
}

/// Decides the fate of each Pod when a kubelet first sees it.
pub(crate) struct Fates(Mutex<Draws>);

struct Draws {
    rng: fastrand::Rng,
    start_up: StartUp,
    shut_down: SignedDuration,
    /// The revisions that are not being released; `None` until the change.
    old: Option<BTreeSet<String>>,
    /// Whether the first, second, … new Pod fails. It repeats.
    failing: Vec<bool>,
    new_pods: usize,
    /// By UID, with the revision: an update in place is a new start.
    known: BTreeMap<String, (String, Fate)>,
}

#[derive(Clone, Copy, Default)]
struct Fate {
    until_running: SignedDuration,
    until_ready: SignedDuration,
    crashes: bool,
}

impl Fates {
    pub(crate) fn new(seed: u64, start_up: StartUp, options: &Options, replicas: u32) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed);
        let replicas = replicas.max(1);
        let bad = options.fail.map_or(0, |it| it.of(replicas));
        let mut failing: Vec<bool> = (0..replicas).map(|it| it < bad).collect();
        rng.shuffle(&mut failing);
        let (shut_down, known) = (signed(options.shut_down), BTreeMap::new());
        Self(Mutex::new(Draws { rng, start_up, shut_down, old: None, failing, new_pods: 0, known }))
    }

    fn draws(&self) -> MutexGuard<'_, Draws> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Until now, Pods start at once.
    pub(crate) fn begin(&self, old: BTreeSet<String>) {
        self.draws().old = Some(old);
    }

    /// A live Pod goes on as it is: one that is starting gets ready, and a broken one does not.
    pub(crate) fn adopt(&self, pod: &Value, now: Timestamp) {
        let draws = &mut *self.draws();
        let start_up = draws.start_up.draw(&mut draws.rng);
        let state = &pod["status"]["containerStatuses"][0]["state"];
        let created = pod::time(&pod["metadata"]["creationTimestamp"]).unwrap_or(now);
        let fate = if is_broken(pod, &draws.start_up, now) {
            Fate { until_ready: NEVER, crashes: has_restarted(pod), ..Fate::default() }
        } else if let Some(running) = pod::time(&state["running"]["startedAt"]) {
            Fate { until_ready: start_up - running.duration_since(created), ..Fate::default() }
        } else {
            Fate { until_running: start_up, ..Fate::default() }
        };
        draws.known.insert(object::uid(pod).to_owned(), (revision(pod).to_owned(), fate));
    }

    pub(crate) fn script(&self, pod: &Value) -> Script {
        let mut draws = self.draws();
        let (uid, revision) = (object::uid(pod), revision(pod));
        let known = draws.known.get(uid).filter(|(of, _)| of == revision).map(|(_, fate)| *fate);
        let fate = known.unwrap_or_else(|| {
            let fate = draws.draw(revision);
            draws.known.insert(uid.to_owned(), (revision.to_owned(), fate));
            fate
        });
        Script {
            broken: None,
            crashes: fate.crashes,
            startup: fate.until_running,
            ready_after: fate.until_ready,
            crash_after: None,
            fails_liveness: false,
            terminate_after: draws.shut_down,
        }
    }
}

impl Draws {
    fn draw(&mut self, revision: &str) -> Fate {
        let Some(old) = &self.old else { return Fate::default() };
        let mut fate = Fate { until_running: self.start_up.draw(&mut self.rng), ..Fate::default() };
        if !old.contains(revision) {
            if self.failing[self.new_pods % self.failing.len()] {
                fate.until_ready = NEVER;
            }
            self.new_pods += 1;
        }
        fate
    }
}
