//! Runs one script, and judges the Services and routes twice a second.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use simcluster::behaviour::View;
use simcluster::gateway::http_route_definition;
use simcluster::json::{Value, json};
use simcluster::object::{DEPLOYMENTS, Object, PODS};
use simcluster::server::Server;
use tokio::time::Instant;

use super::network::{self, CANARY, INGRESSES, ROUTES, SERVICES, Shares, endpoints};
use super::script::{Mishap, Release, Script, Style, Traffic};
use crate::batches::run::{WebhookSlot, register_webhooks};
use crate::batches::snapshot::image;
use crate::bedrock;
use crate::order::ROLLOUTS;
use crate::pods::{self, NAME, NAMESPACE, count, is_ready, number};
use crate::testbed::{FaultMode, Report, Testbed};

const TICK: Duration = Duration::from_millis(500);
/// For how many ticks a proxy may go on using routes that have changed.
const PROXY_LAG: usize = 4;
/// How long the user looks at a step before approving it.
const LOOK: Duration = Duration::from_secs(8);
/// The last retry after a fault can be a minute away.
const REPAIR: Duration = Duration::from_secs(90);
/// Longer than any release with all of its mishaps.
const PATIENCE: Duration = Duration::from_secs(1200);

struct Run<'a> {
    script: &'a Script,
    testbed: Testbed,
    server: Arc<Server>,
    webhook: WebhookSlot,
    has_faults: bool,
    replicas: u32,
    /// The image of the template, and that of the last release that ended.
    image: String,
    stable: String,
    versions: u32,
    /// What the routes said at the last ticks; empty until the first Pods are up.
    recent: VecDeque<Shares>,
    paused_since: Option<Instant>,
    /// Whether the release has had nothing but its own steps, so that each must show exactly its share.
    is_plain: bool,
}

/// Runs a script, with these faults in the requests to the cluster.
pub async fn run_script(seed: u64, script: &Script, faults: &FaultMode) -> Report {
    let began = Instant::now();
    let testbed = Testbed::new(seed, script.kind.is_kruise(), faults, network::check_write).await;
    let mut run = Run {
        script,
        server: Arc::clone(&testbed.recorder.server),
        webhook: WebhookSlot::default(),
        testbed,
        has_faults: !matches!(faults, FaultMode::None),
        replicas: script.replicas,
        image: "app:v1".to_owned(),
        stable: "app:v1".to_owned(),
        versions: 1,
        recent: VecDeque::new(),
        paused_since: None,
        is_plain: true,
    };
    let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    run.testbed.send_as_user("POST", definitions, http_route_definition()).await;
    run.testbed.start_operator();
    for (collection, object) in script.objects(&run.image) {
        run.testbed.send_as_user("POST", &collection, object).await;
    }
    register_webhooks(&run.testbed.harness, &run.webhook).await;
    run.pass(Duration::from_secs(2)).await;
    run.apply().await;
    let users = run.user_objects();
    run.until("the first version comes up", Run::is_at_rest).await;
    run.recent.push_back(Shares::default());
    for release in &script.releases {
        run.release(release).await;
        if run.testbed.broken.is_empty() && run.user_objects() != users {
            run.fail(&format!("restore: {:?} is left of {users:?}", run.user_objects()));
        }
    }
    run.testbed.stop_faults();
    run.testbed.advance(REPAIR).await;
    run.testbed.expect_idle().await;
    run.testbed.report(began, run.stable)
}

impl Run<'_> {
    async fn release(&mut self, release: &Release) {
        self.is_plain = true;
        self.roll_new().await;
        for (after, mishap) in &release.mishaps {
            self.pass(Duration::from_secs(*after)).await;
            if !self.is_at_rest() && self.testbed.broken.is_empty() {
                self.befall(*mishap).await;
            }
        }
        self.until("the release ends", Self::is_at_rest).await;
        self.stable.clone_from(&self.image);
    }

    async fn befall(&mut self, mishap: Mishap) {
        self.is_plain &= mishap == Mishap::KillOperator;
        let (rollout, workload) = (format!("{ROLLOUTS}/{NAME}"), self.workload_path());
        match mishap {
            Mishap::KillOperator => self.testbed.restart_operator().await,
            Mishap::Apply => self.apply().await,
            Mishap::LoseNewPods => {
                self.testbed.recorder.note_disruption();
                for pod in self.pods().iter().filter(|pod| image(&pod["spec"]) != self.stable) {
                    let name = pod["metadata"]["name"].as_str().unwrap_or_default();
                    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{name}");
                    self.testbed.send_as_user("DELETE", &path, json!({})).await;
                }
            }
            Mishap::Scale(replicas) => {
                // A StatefulSet's controller removes its highest Pods, which are the updated ones.
                if self.script.kind.ordinals || self.script.kind.is_kruise() {
                    self.testbed.recorder.note_disruption();
                }
                self.replicas = replicas;
                self.patch(&workload, json!({"spec": {"replicas": replicas}})).await;
            }
            Mishap::JumpBack => self.patch_step(json!({"nextStepIndex": 1})).await,
            Mishap::RollBack => self.roll(self.stable.clone()).await,
            Mishap::ThirdVersion => {
                let second = self.image.clone();
                self.roll_new().await;
                if self.script.style == Style::BlueGreen {
                    // It is held until the template goes back, unless the release had not begun.
                    let is_held = |run: &Self| {
                        let message = &run.rollout()["status"]["message"];
                        message.as_str().is_some_and(|it| it.contains("please rollback first"))
                    };
                    self.until("it is held or released", |run| is_held(run) || run.is_at_rest())
                        .await;
                    if is_held(self) {
                        self.pass(Duration::from_secs(20)).await;
                        self.roll(second).await;
                    }
                }
            }
            Mishap::Disable => {
                self.patch(&rollout, json!({"spec": {"disabled": true}})).await;
                let ended =
                    |run: &Self| run.rollout()["status"]["phase"] == "Disabled" && run.is_updated();
                self.until("the Rollout is disabled", ended).await;
                self.patch(&rollout, json!({"spec": {"disabled": false}})).await;
            }
        }
    }

    /// Applies the user's Service and route without force.
    async fn apply(&mut self) {
        for (path, object) in self.script.network() {
            // A fault between a write and the one that gives its field back leaves a conflict until the repair.
            let end = Instant::now() + if self.has_faults { REPAIR } else { Duration::ZERO };
            while let Some(refusal) = self.testbed.apply(&path, &object).await {
                if Instant::now() >= end {
                    return self.fail(&format!("apply: {path}: {refusal}"));
                }
                self.tick().await;
            }
        }
    }

    async fn roll_new(&mut self) {
        self.versions += 1;
        self.roll(format!("app:v{}", self.versions)).await;
    }

    async fn roll(&mut self, image: String) {
        let patch = bedrock::script::image(&image)["spec"]["statefulset"].take();
        self.patch(&self.workload_path(), patch).await;
        self.image = image;
    }

    /// Tries until a webhook answers.
    async fn patch(&mut self, path: &str, patch: Value) {
        let end = Instant::now() + PATIENCE;
        while !self.testbed.try_send("PATCH", path, &patch).await && Instant::now() < end {
            self.tick().await;
        }
    }

    async fn patch_step(&mut self, fields: Value) {
        let patch = json!({"status": {(format!("{}Status", self.script.field())): fields}});
        self.testbed.send_as_user("PATCH", &format!("{ROLLOUTS}/{NAME}/status"), patch).await;
    }

    async fn pass(&mut self, span: Duration) {
        let end = Instant::now() + span;
        self.until("time passes", |_| Instant::now() >= end).await;
    }

    async fn until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) {
        let end = Instant::now() + PATIENCE;
        while self.testbed.broken.is_empty() {
            self.tick().await;
            if holds(self) {
                return;
            }
            if Instant::now() >= end {
                self.fail(&format!("loss: never {what}"));
            }
        }
    }

    async fn tick(&mut self) {
        *self.webhook.lock().expect("no holder panics") = self.testbed.admission();
        self.testbed.advance(TICK).await;
        if self.recent.is_empty() {
            return;
        }
        self.recent.push_front(Shares::read(&*self.server.view()));
        self.recent.truncate(PROXY_LAG);
        let waits = self.rollout()["status"]["currentStepState"] == "StepPaused";
        self.paused_since = self.paused_since.or(Some(Instant::now())).filter(|_| waits);
        let looked = self.paused_since.is_some_and(|since| since.elapsed() >= LOOK);
        if let Some(broken) = self.check_requests().or_else(|| self.check_step(looked)) {
            self.fail(&broken);
        }
        if looked {
            self.paused_since = None;
            self.patch_step(json!({"currentStepState": "StepReady"})).await;
        }
    }

    /// No request fails, even through a proxy that lags.
    fn check_requests(&self) -> Option<String> {
        // Replacing a lone Pod that has an ordinal takes it down first.
        let lone = self.replicas == 1 && self.script.kind.ordinals;
        let view = self.server.view();
        let empty = self.recent.iter().find_map(|shares| shares.empty_service(&*view))?;
        (self.testbed.recorder.is_undisturbed() && !lone).then(|| format!("empty: {empty}"))
    }

    /// A routed step gives its Pods no requests but its own, and those once it is `reached`.
    fn check_step(&self, reached: bool) -> Option<String> {
        let rollout = self.rollout();
        let status = &rollout["status"];
        let index = (number(&status["currentStepIndex"]) as usize).checked_sub(1)?;
        let steps = self.script.steps.get(..=index)?;
        let step = steps.last()?;
        let keeps_old = self.script.style != Style::Partition
            || (step.percent * self.replicas).div_ceil(100) < self.replicas;
        let rolls = status["phase"] == "Progressing" && status["currentStepState"] != "Completed";
        let routed = steps.iter().all(|it| it.traffic != Traffic::Unrouted);
        if !(self.is_plain && rolls && keeps_old && routed) {
            return None;
        }
        let view = self.server.view();
        let other = |service, wanted: &str| {
            endpoints(&*view, service).iter().any(|pod| image(&pod["spec"]) != wanted)
        };
        if other(NAME, &self.stable) || other(CANARY, &self.image) {
            return Some(format!(
                "leak: a Service has Pods of the other side in step {}",
                index + 1
            ));
        }
        let wanted = match step.traffic {
            Traffic::Share(canary) => Shares { canary, matched: false },
            Traffic::Header | Traffic::Unrouted => Shares { canary: 0, matched: true },
        };
        let found = Shares::read(&*view);
        (reached && found != wanted).then(|| format!("share: {found:?} in step {}", index + 1))
    }

    fn fail(&mut self, what: &str) {
        let (now, rollout) = (self.testbed.recorder.now(), self.rollout());
        self.testbed.broken.push(format!("{now} {what}: {}", rollout["status"]));
    }

    fn is_updated(&self) -> bool {
        let pods = self.pods();
        count(pods.iter()) == self.replicas
            && pods.iter().all(|pod| is_ready(pod) && image(&pod["spec"]) == self.image)
    }

    fn is_at_rest(&self) -> bool {
        let rollout = self.rollout();
        let status = &rollout["status"];
        let held = network::get(&*self.server.view(), self.script.kind.collection.clone(), NAME)
            .is_some_and(|it| {
                !it["metadata"]["annotations"]["rollouts.kruise.io/in-progressing"].is_null()
            });
        self.is_updated() && !held && status["phase"] == "Healthy" && status["traffic"].is_null()
    }

    /// What must be as before after a release: the Services and routes, and which Deployments there are.
    fn user_objects(&self) -> Vec<Value> {
        let view = self.server.view();
        let network = [SERVICES, INGRESSES, ROUTES];
        let network = network.iter().flat_map(|kind| view.list(kind, Some(NAMESPACE)));
        let network = network.map(|it| json!([it["metadata"]["annotations"], it["spec"]]));
        let deployments = view.list(&DEPLOYMENTS, Some(NAMESPACE));
        network.chain(deployments.map(|it| it["metadata"]["name"].clone())).collect()
    }

    fn workload_path(&self) -> String {
        format!("{}/{NAME}", self.script.kind.path())
    }

    fn rollout(&self) -> Object {
        pods::rollout(&*self.server.view()).cloned().unwrap_or_default()
    }

    fn pods(&self) -> Vec<Object> {
        self.server.view().list(&PODS, Some(NAMESPACE)).cloned().collect()
    }
}
