//! Runs one seed: a user, a database that elects its leader, an operator, faults and crashes.

use std::sync::Arc;
use std::time::Duration;

use jiff::SignedDuration;
use simcluster::behaviour::View;
use simcluster::json::{Value, json};
use simcluster::object::{self, Key, Object};
use simcluster::server::Server;
use tokio::time::Instant;

use super::script::{Script, Step};
use crate::order_ledger::{self as ledger, Ledger, ROLE, ZONE, leads, name};
use crate::pods::{self, NAME, NAMESPACE, image, is_ready, removed_pod};
use crate::recorder::{AfterWrite, CACHE_LAG, RequestRecorder};
use crate::runner::Runner;
use crate::testbed::{FaultMode, Report, Testbed};
use crate::{rollout, statefulset_rollout};

pub(crate) const STATEFULSET_ROLLOUTS: &str =
    "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts";
pub(crate) const ROLLOUTS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";
const PODS: &str = "/api/v1/namespaces/default/pods";
/// Two in each zone.
pub(super) const NODES: u32 = 6;
/// How long a change takes to reach the operator when no request fails.
const WATCH_LAG: SignedDuration = SignedDuration::from_millis(10);
/// As on a real server, and long enough for the lead to move between two evictions.
const EVICTION_TIME: Duration = Duration::from_millis(35);

struct Run<'a> {
    script: &'a Script,
    testbed: Testbed,
    server: Arc<Server>,
    rng: fastrand::Rng,
    /// The image that is asked for, and that of the last finished release.
    image: String,
    stable: String,
    /// The Pods that are sick, and until when.
    sick: Vec<(Object, Instant)>,
}

/// Runs a script. If it is one with failing requests, each kind of fault comes at `rate`.
pub async fn run_script(seed: u64, script: &Script, rate: f64) -> Report {
    let began = Instant::now();
    let faults = if script.faulty { FaultMode::Rate(seed, rate) } else { FaultMode::None };
    let testbed = Testbed::new(seed, false, &faults, check_write).await;
    let mut run = Run {
        script,
        server: Arc::clone(&testbed.recorder.server),
        testbed,
        rng: fastrand::Rng::with_seed(seed),
        image: "app:v1".to_owned(),
        stable: String::new(),
        sick: Vec::new(),
    };
    run.set_up().await;
    for step in &script.steps {
        run.step(step).await;
    }
    run.expect_rest().await;
    let evicted = run.with_ledger(|ledger| ledger.evicted.len());
    let end = format!("{} after {evicted} evictions", run.stable);
    run.testbed.report(began, end)
}

/// Checks each removal of a Pod by the ledger, and each write by the promises that hold without annotations too.
fn check_write(recorder: &RequestRecorder, method: &str, path: &str) -> Option<AfterWrite> {
    let rollout = pods::rollout(&*recorder.server.view())?.clone();
    let (usual, announcer) = match rollout["kind"] == "Rollout" {
        true => {
            let key = Key::new(pods::RELEASES, NAMESPACE, NAME);
            let release = recorder.server.view().get(&key).cloned().unwrap_or_default();
            (rollout::writes::check_write(recorder, method, path), release)
        }
        false => (statefulset_rollout::writes::check_write(recorder, method, path), rollout),
    };
    let parts: Vec<&str> = path.split('/').collect();
    let Some(pod) = removed_pod(method, &parts).map(str::to_owned) else { return usual };
    let now = recorder.now();
    recorder.recording().ledger.as_mut()?.look(&recorder.server, now);
    Some(Box::new(move |recorder| {
        let mut broken = usual.map(|check| check(recorder)).unwrap_or_default();
        if let Some(ledger) = &mut recorder.recording().ledger {
            broken.extend(ledger.removed(&pod, &announcer["status"]["domain"], now));
        }
        broken
    }))
}

impl Runner for Run<'_> {
    /// Shorter than any Pod takes to start.
    const TICK: Duration = Duration::from_millis(250);
    const PATIENCE: Duration = Duration::from_secs(900);

    fn testbed(&mut self) -> &mut Testbed {
        &mut self.testbed
    }

    /// Sick Pods recover, and a database without a leader elects one.
    async fn tick(&mut self, span: Duration) {
        self.testbed.advance(span).await;
        while let Some(index) = self.sick.iter().position(|(_, end)| *end <= Instant::now()) {
            let (pod, _) = self.sick.swap_remove(index);
            self.set_ready(&pod, "True").await;
        }
        if !ledger::pods(&self.server).iter().any(|pod| leads(pod) && is_ready(pod)) {
            let number = self.rng.usize(..);
            self.lead(self.ready_pod(number)).await;
        }
        self.check();
    }
}

impl Run<'_> {
    async fn set_up(&mut self) {
        let first = self.server.view().get(&Key::new(object::NODES, "", "node-0")).cloned();
        let status = first.expect("every cluster has a Node")["status"].clone();
        for (number, zone) in (0..NODES).zip(["b", "c", "a"].into_iter().cycle()) {
            let name = format!("node-{number}");
            let node = json!({"metadata": {"name": name}, "status": status});
            self.testbed.send_as_user("POST", "/api/v1/nodes", node).await;
            let labels = json!({"metadata": {"labels": {ZONE: zone}}});
            self.testbed.send_as_user("PATCH", &format!("/api/v1/nodes/{name}"), labels).await;
        }
        let lag = if self.script.faulty { CACHE_LAG } else { WATCH_LAG };
        let mut ledger = Ledger::new(self.script.promises, lag);
        ledger.begin(&self.image, false, self.testbed.recorder.now());
        self.testbed.recorder.recording().ledger = Some(ledger);
        self.testbed.eviction_time = EVICTION_TIME;
        self.testbed.start_operator();
        for (collection, object) in self.script.objects(&self.image) {
            self.testbed.send_as_user("POST", &collection, object).await;
        }
        self.finish().await;
    }

    async fn step(&mut self, step: &Step) {
        match step {
            Step::Roll(image, percent) => self.roll(image.clone(), *percent).await,
            Step::RollBack => self.roll(self.stable.clone(), 100).await,
            Step::Finish => self.finish().await,
            Step::Wait(millis) => self.advance(Duration::from_millis(*millis)).await,
            Step::Lose(number) => self.lose(*number).await,
            Step::LoseAmidGroup(number) => {
                self.next_eviction().await;
                self.lose(*number).await;
            }
            Step::Sicken(number, seconds) => {
                if let Some(pod) = self.ready_pod(*number) {
                    self.set_ready(&pod, "False").await;
                    self.sick.push((pod, Instant::now() + Duration::from_secs(*seconds)));
                }
            }
            Step::Lead(number) => self.lead(self.ready_pod(*number)).await,
            Step::LeadAmidGroup => {
                let zone =
                    self.next_eviction().await.and_then(|it| ledger::zone(&self.server, &it));
                let peer = ledger::pods(&self.server).into_iter().rfind(|pod| {
                    let old = is_ready(pod) && image(&pod["spec"]) != self.image;
                    old && (!self.script.promises.by_zone
                        || ledger::zone(&self.server, pod) == zone)
                });
                self.lead(peer).await;
            }
            Step::Kill => self.testbed.restart_operator().await,
        }
        self.check();
    }

    fn with_ledger<T>(&self, read: impl FnOnce(&mut Ledger) -> T) -> T {
        read(self.testbed.recorder.recording().ledger.as_mut().expect("it is set up first"))
    }

    fn check(&mut self) {
        let now = self.testbed.recorder.now();
        let broken = self.with_ledger(|ledger| {
            ledger.look(&self.server, now);
            ledger.check()
        });
        for message in broken {
            if !self.testbed.broken.iter().any(|known| known.ends_with(&message)) {
                self.testbed.broken.push(format!("{now} {message}"));
            }
        }
    }

    /// Waits up to 20 s for the operator to evict a healthy Pod, and returns at once.
    async fn next_eviction(&mut self) -> Option<Object> {
        let before = self.with_ledger(|ledger| ledger.evicted.len());
        for _ in 0..80 {
            let pods = ledger::pods(&self.server);
            for _ in 0..24 {
                self.testbed.advance(Duration::from_millis(10)).await;
                if let Some(evicted) = self.with_ledger(|it| it.evicted.get(before).cloned()) {
                    return pods.into_iter().find(|pod| name(pod) == evicted);
                }
            }
            self.advance(Duration::from_millis(1)).await;
        }
        None
    }

    fn ready_pod(&self, number: usize) -> Option<Object> {
        let mut pods = ledger::pods(&self.server);
        pods.retain(|pod| is_ready(pod));
        pods.get(number % pods.len().max(1)).cloned()
    }

    async fn lose(&mut self, number: usize) {
        let Some(pod) = self.ready_pod(number) else { return };
        self.testbed.recorder.note_disruption();
        self.testbed.send_as_user("DELETE", &format!("{PODS}/{}", name(&pod)), json!({})).await;
    }

    /// Sets the condition Ready, unless the Pod has been replaced.
    async fn set_ready(&mut self, pod: &Value, status: &str) {
        let same = |it: &Object| it["metadata"]["uid"] == pod["metadata"]["uid"];
        let Some(live) = ledger::pods(&self.server).into_iter().find(same) else { return };
        let mut conditions = live["status"]["conditions"].clone();
        for condition in conditions.as_array_mut().into_iter().flatten() {
            if condition["type"] == "Ready" {
                condition["status"] = json!(status);
                condition["lastTransitionTime"] =
                    json!(format!("{:.0}", self.testbed.recorder.now()));
            }
        }
        self.testbed.recorder.note_disruption();
        let patch = json!({"status": {"conditions": conditions}});
        self.testbed.send_as_user("PATCH", &format!("{PODS}/{}/status", name(pod)), patch).await;
    }

    /// Moves the leader's label, if there is a Pod to take it.
    async fn lead(&mut self, leader: Option<Object>) {
        let Some(leader) = leader else { return };
        let pods = ledger::pods(&self.server);
        let former = pods.iter().filter(|pod| leads(pod) && name(pod) != name(&leader));
        let former = former.map(|pod| (pod, Value::Null));
        for (pod, role) in [(&leader, json!("primary"))].into_iter().chain(former) {
            let patch = json!({"metadata": {"labels": {ROLE: role}}});
            self.testbed.send_as_user("PATCH", &format!("{PODS}/{}", name(pod)), patch).await;
        }
    }

    async fn roll(&mut self, image: String, percent: u8) {
        let (now, rollback) = (self.testbed.recorder.now(), image == self.stable);
        self.with_ledger(|ledger| ledger.begin(&image, rollback, now));
        let mut patch = statefulset_rollout::script::image(&image);
        let collection = if let Some(kind) = self.script.kind {
            patch = patch["spec"]["statefulset"].take();
            kind.path()
        } else {
            patch["spec"]["percent"] = json!(percent);
            STATEFULSET_ROLLOUTS.to_owned()
        };
        self.testbed.send_as_user("PATCH", &format!("{collection}/{NAME}"), patch).await;
        self.image = image;
    }

    /// No annotation may keep a release or a rollback from its end.
    async fn finish(&mut self) {
        if self.script.kind.is_none() {
            let (path, all) =
                (format!("{STATEFULSET_ROLLOUTS}/{NAME}"), json!({"spec": {"percent": 100}}));
            self.testbed.send_as_user("PATCH", &path, all).await;
        }
        self.advance(Duration::from_secs(1)).await;
        if self.within(Self::PATIENCE, Self::is_done).await {
            self.stable.clone_from(&self.image);
        } else {
            self.testbed.fail(&format!("loss: {} does not come to its end", self.image));
        }
    }

    fn is_done(&self) -> bool {
        let (rollout, pods) = (self.testbed.rollout(), ledger::pods(&self.server));
        let status = &rollout["status"];
        let good = pods.iter().filter(|pod| is_ready(pod) && image(&pod["spec"]) == self.image);
        pods::count(good) == self.script.replicas
            && status["observedGeneration"] == rollout["metadata"]["generation"]
            && (status["phase"] == "Healthy" || status["phase"] == "RolloutDone")
    }

    async fn expect_rest(&mut self) {
        self.testbed.stop_faults();
        // The last retry after a fault can be a minute away.
        self.advance(Duration::from_secs(90)).await;
        self.testbed.expect_idle().await;
    }
}
