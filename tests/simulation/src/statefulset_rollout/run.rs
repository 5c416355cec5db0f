//! Runs one seed: a user, an operator, faults, crashes; and the result.

use std::time::Duration;

use fakeservices::Service;
use jiff::Timestamp;
use simcluster::json::{Value, json};
use simcluster::object::STATEFULSETS;

use super::outages;
use super::script::{self, Script, Step};
use super::snapshot::Snapshot;
use super::writes::check_write;
use crate::pods::is_ready;
use crate::runner::Runner;
use crate::services;
use crate::testbed::{FaultMode, Report, Testbed};

const ROLLOUTS: &str = "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts";
const ROLLOUT: &str =
    "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts/web";
const SET: &str = "/apis/apps/v1/namespaces/default/statefulsets/web";
const BUDGETS: &str = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
const BUDGET: &str = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/web";
const PODS: &str = "/api/v1/namespaces/default/pods";

struct Run {
    testbed: Testbed,
    consul_down_since: Option<Timestamp>,
    /// What the applier wrote last.
    manifest: Value,
}

/// Runs the script of `seed` under `fault_mode`, from an empty cluster to its end.
pub async fn run_seed(seed: u64, fault_mode: FaultMode) -> Report {
    run_script(seed, &Script::of(seed), fault_mode).await
}

/// Runs a given script.
pub async fn run_script(seed: u64, script: &Script, fault_mode: FaultMode) -> Report {
    let began = tokio::time::Instant::now();
    let mut run = Run {
        testbed: Testbed::new(seed, false, &fault_mode, check_write).await,
        consul_down_since: None,
        manifest: Value::Null,
    };
    run.testbed.start_operator();
    if script.start.standby {
        run.testbed.start_standby();
    }
    run.act(script).await;
    let end = run.finish(script).await;
    if script.uses_services() {
        outages::check_callbacks(&mut run.testbed);
        outages::check_messages(&mut run.testbed);
    }
    run.testbed.report(began, end)
}

impl Runner for Run {
    const TICK: Duration = Duration::from_secs(1);
    const PATIENCE: Duration = Duration::from_secs(3600);

    fn testbed(&mut self) -> &mut Testbed {
        &mut self.testbed
    }

    async fn tick(&mut self, span: Duration) {
        self.testbed.advance(span).await;
    }
}

impl Run {
    async fn act(&mut self, script: &Script) {
        let mut rollout = script::rollout(&script.start, "app:v1");
        if script.uses_services() {
            services::connect(&mut rollout, &self.testbed.services);
            services::spawn_registrar(&self.testbed.harness, &self.testbed.services);
        }
        if script.start.applier {
            self.manifest = rollout;
            self.apply().await;
        } else {
            self.testbed.send_as_user("POST", ROLLOUTS, rollout).await;
        }
        if let Some(limit) = &script.start.budget {
            self.testbed.send_as_user("POST", BUDGETS, script::budget(limit)).await;
        }
        self.within(Duration::from_secs(400), Self::is_done).await;
        for step in &script.steps {
            self.step(step, script).await;
        }
    }

    async fn step(&mut self, step: &Step, script: &Script) {
        let seconds = |n: &u32| Duration::from_secs(u64::from(*n));
        match step {
            Step::Roll { image, percent } if script.start.applier => {
                self.manifest = script::rollout(&script.start, image);
                self.manifest["spec"]["percent"] = json!(percent);
                self.apply().await;
            }
            Step::Scale(replicas) if script.start.applier => {
                self.testbed.recorder.note_disruption();
                self.manifest["spec"]["statefulset"]["spec"]["replicas"] = json!(replicas);
                self.apply().await;
            }
            Step::Restore => {
                let backup = self.testbed.lose_everything(&STATEFULSETS).await;
                // Until the new operator leads, and so sees the objects arrive one by one.
                self.testbed.advance(Duration::from_secs(20)).await;
                self.testbed.restore(backup).await;
            }
            Step::Roll { image, percent } => {
                let mut patch = script::image(image);
                patch["spec"]["percent"] = json!(percent);
                self.testbed.send_as_user("PATCH", ROLLOUT, patch).await;
            }
            Step::Percent(percent) => {
                self.testbed
                    .send_as_user("PATCH", ROLLOUT, json!({"spec": {"percent": percent}}))
                    .await;
            }
            Step::Scale(replicas) => {
                self.testbed.recorder.note_disruption();
                let patch = json!({"spec": {"statefulset": {"spec": {"replicas": replicas}}}});
                self.testbed.send_as_user("PATCH", ROLLOUT, patch).await;
            }
            Step::Pause(span) => {
                self.testbed
                    .send_as_user("PATCH", ROLLOUT, json!({"spec": {"pauseRequested": true}}))
                    .await;
                self.testbed.advance(seconds(span)).await;
                self.testbed
                    .send_as_user("PATCH", ROLLOUT, json!({"spec": {"pauseRequested": false}}))
                    .await;
            }
            Step::Lose(ordinal) => {
                self.testbed.recorder.note_disruption();
                self.testbed
                    .send_as_user("DELETE", &format!("{PODS}/web-{ordinal}"), json!({}))
                    .await;
            }
            Step::Drain(ordinal) => {
                self.testbed.recorder.note_disruption();
                self.testbed.evict(&format!("web-{ordinal}")).await;
            }
            Step::Close(span) => {
                if let Some(limit) = &script.start.budget {
                    self.testbed
                        .send_as_user("PATCH", BUDGET, json!({"spec": {"maxUnavailable": 0}}))
                        .await;
                    self.testbed.advance(seconds(span)).await;
                    self.testbed
                        .send_as_user("PATCH", BUDGET, json!({"spec": {"maxUnavailable": limit}}))
                        .await;
                }
            }
            Step::Restart => {
                let at = self.testbed.harness.clock.now().to_string();
                let annotations = json!({"kubectl.kubernetes.io/restartedAt": at});
                let template = json!({"metadata": {"annotations": annotations}});
                self.testbed
                    .send_as_user("PATCH", SET, json!({"spec": {"template": template}}))
                    .await;
            }
            Step::Retry => {
                let identity = self.testbed.harness.clock.now().to_string();
                self.testbed
                    .send_as_user("PATCH", ROLLOUT, json!({"spec": {"rolloutIdentity": identity}}))
                    .await;
            }
            Step::Wait(span) => self.testbed.advance(seconds(span)).await,
            Step::Outage(service, outage) => {
                self.testbed.services.set_outage(*service, *outage);
                if *service == Service::Consul {
                    let now = self.testbed.harness.clock.now();
                    if let Some(since) = self.consul_down_since {
                        outages::check_gate(&mut self.testbed, since..now);
                    }
                    self.consul_down_since = outage.map(|_| now);
                }
            }
            Step::Kill => self.testbed.restart_operator().await,
            Step::LoseLease(span) => {
                self.testbed.faults.refuse(|_, path| path.contains("/leases"));
                self.testbed.advance(seconds(span)).await;
                self.testbed.faults.accept();
            }
        }
    }

    /// The operator gives a StatefulsetRollout's fields back in a second write, which a crash can delay until
    /// the next leader has the lease. Until then an apply conflicts.
    async fn apply(&mut self) {
        let mut refusal = None;
        for _ in 0..30 {
            refusal = self.testbed.apply(ROLLOUT, &self.manifest).await;
            if refusal.is_none() {
                return;
            }
            self.testbed.advance(Duration::from_secs(2)).await;
        }
        self.testbed.broken.extend(refusal);
    }

    fn is_done(&self) -> bool {
        Snapshot::rollout(self.testbed.harness.cluster.server()).is_done()
    }

    fn snapshot(&self) -> Snapshot {
        Snapshot::read(self.testbed.harness.cluster.server())
    }

    /// Stops the faults and removes every obstacle. The rollout must then finish, and the operator must
    /// go idle.
    async fn finish(&mut self, script: &Script) -> String {
        self.testbed.stop_faults();
        let mut last = script::image(&script.last_image);
        last["spec"]["percent"] = json!(100);
        last["spec"]["pauseRequested"] = json!(false);
        last["spec"]["rolloutIdentity"] = json!("last");
        self.testbed.send_as_user("PATCH", ROLLOUT, last).await;
        if !self.within(Self::PATIENCE, Self::is_done).await {
            let status =
                serde_json::to_string(&self.snapshot().rollout["status"]).unwrap_or_default();
            self.testbed
                .broken
                .push(format!("loss: the rollout does not come to its end: {status}"));
            return status;
        }
        // After an outage, Slack's next retry can be two minutes away.
        let settling = if script.uses_services() { 180 } else { 60 };
        self.testbed.advance(Duration::from_secs(settling)).await;
        self.testbed.expect_idle().await;
        self.reached(script)
    }

    fn reached(&mut self, script: &Script) -> String {
        let snapshot = self.snapshot();
        let images: Vec<&str> = snapshot
            .pods
            .iter()
            .map(|pod| pod["spec"]["containers"][0]["image"].as_str().unwrap_or_default())
            .collect();
        let all = images.iter().all(|image| *image == script.last_image);
        let ready = snapshot.pods.iter().all(|pod| is_ready(pod));
        let count = snapshot.pods.len() == usize::try_from(script.last_replicas).unwrap_or(0);
        let left =
            snapshot.rollout["status"]["evicting"].as_array().is_some_and(|all| !all.is_empty());
        let phase = snapshot.phase();
        let end = format!("{phase} {}/{} {images:?}", snapshot.good(), snapshot.replicas());
        if phase != "RolloutDone" || !all || !ready || !count || left {
            self.testbed.broken.push(format!(
                "loss: ended as {end}, ready {ready}, evicting {left}; wanted {} x {}",
                script.last_replicas, script.last_image
            ));
        }
        end
    }
}
