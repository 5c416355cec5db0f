//! What the user and the cluster do for each step of a script.

use std::time::Duration;

use simcluster::json::{Value, json};

use super::{ROLLOUT, ROLLOUTS, Run, STATUS, WEBHOOKS};
use crate::pods::{image, number};
use crate::rollout::kind::HeldBy;
use crate::rollout::script::{self, Script, Start, Step};
use crate::runner::Runner;

const BUDGET: &str = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/web";
const PODS: &str = "/api/v1/namespaces/default/pods";

impl Run {
    pub(super) async fn step(&mut self, step: &Step, script: &Script) {
        let seconds = |n: &u32| Duration::from_secs(u64::from(*n));
        let start = &script.start;
        match step {
            Step::Roll(image) => self.roll(start, image).await,
            Step::RollUnlabelled(image) => {
                let labels = json!({"rollouts.kruise.io/workload-type": null});
                self.change(&json!({"metadata": {"labels": labels}})).await;
                self.change_unseen(start, image).await;
            }
            Step::RollWithoutWebhook(image) => {
                for plural in ["validating", "mutating"] {
                    let path = format!("{WEBHOOKS}/{plural}webhookconfigurations/sluice");
                    self.testbed.send_as_user("DELETE", &path, json!({})).await;
                }
                self.testbed.restart_operator().await;
                self.testbed.serve_webhook(true);
                self.change_unseen(start, image).await;
                self.advance(Duration::from_secs(30)).await;
                self.testbed.register_webhooks().await;
            }
            Step::CrashLoop(image) => self.crash_loop(start, image).await,
            Step::RollBack => {
                let before = self.before.clone();
                self.roll(start, &before).await;
            }
            Step::Approve => self.approve().await,
            Step::Jump(to) => {
                let status = json!({"canaryStatus": {"nextStepIndex": to}});
                if self.snapshot().is_in_release() {
                    self.testbed.send_as_user("PATCH", STATUS, json!({"status": status})).await;
                }
            }
            Step::Pause(span) => {
                self.strategy(json!({"paused": true})).await;
                self.advance(seconds(span)).await;
                self.strategy(json!({"paused": false})).await;
            }
            Step::Replan(steps) => {
                // In mid-release there are as many steps as there were.
                let rollout = self.snapshot().rollout;
                let has = &rollout["spec"]["strategy"]["canary"]["steps"];
                let length = |steps: &Value| steps.as_array().map(Vec::len);
                if length(has) == length(steps) {
                    self.strategy(json!({"canary": {"steps": steps}})).await;
                }
            }
            Step::Scale(replicas) if !start.kind.nodes => {
                self.testbed.recorder.note_disruption();
                // Its own controller gives both templates their share at once, whatever a step says in numbers.
                self.allowed = u32::MAX;
                self.change(&json!({"spec": {"replicas": replicas}})).await;
            }
            Step::Scale(_) => {}
            Step::Disable(span) => {
                // From here on its own controller goes on with it.
                self.allowed = u32::MAX;
                self.testbed
                    .send_as_user("PATCH", ROLLOUT, json!({"spec": {"disabled": true}}))
                    .await;
                self.advance(seconds(span)).await;
                self.testbed
                    .send_as_user("PATCH", ROLLOUT, json!({"spec": {"disabled": false}}))
                    .await;
            }
            Step::Delete(span) => {
                self.allowed = u32::MAX;
                self.testbed.send_as_user("DELETE", ROLLOUT, json!({})).await;
                self.advance(seconds(span)).await;
                if !self
                    .within(Duration::from_secs(600), |run| run.snapshot().rollout.is_null())
                    .await
                {
                    self.testbed.broken.push("loss: the Rollout does not go".to_owned());
                }
                self.testbed.send_as_user("POST", ROLLOUTS, script::rollout(start)).await;
            }
            Step::Lose(number) => {
                if let Some(pod) = self.pod(*number) {
                    self.note_unheld_loss(start);
                    self.testbed.recorder.note_disruption();
                    self.testbed.send_as_user("DELETE", &format!("{PODS}/{pod}"), json!({})).await;
                }
            }
            Step::Drain(number) => {
                if let Some(name) = self.pod(*number) {
                    self.note_unheld_loss(start);
                    self.testbed.recorder.note_disruption();
                    self.testbed.evict(&name).await;
                }
            }
            Step::Close(span) => {
                if start.budget.is_some() {
                    self.testbed.send_as_user("PATCH", BUDGET, script::limit(start, false)).await;
                    self.advance(seconds(span)).await;
                    self.testbed.send_as_user("PATCH", BUDGET, script::limit(start, true)).await;
                }
            }
            Step::Restore => {
                self.allowed = u32::MAX;
                let backup = self.testbed.lose_everything(&start.kind.collection).await;
                self.testbed.serve_webhook(true);
                // Until the new operator leads, and so sees the objects arrive one by one.
                self.advance(Duration::from_secs(20)).await;
                self.testbed.restore(backup).await;
            }
            Step::Meddle if start.applier => {
                self.allowed = u32::MAX;
                self.apply().await;
            }
            Step::Meddle => {
                let field = start.kind.strategy();
                let mut patch = json!({"spec": {field: start.strategy}});
                if start.kind.held == HeldBy::Sizes {
                    patch["spec"]["paused"] = json!(false);
                    patch["spec"]["minReadySeconds"] = json!(start.min_ready);
                }
                self.change(&patch).await;
            }
            Step::Silence(span) => {
                self.testbed.serve_webhook(false);
                let end = tokio::time::Instant::now() + seconds(span);
                while tokio::time::Instant::now() < end {
                    self.testbed.advance(Duration::from_secs(1)).await;
                }
                self.testbed.serve_webhook(true);
            }
            Step::Wait(span) => self.advance(seconds(span)).await,
            Step::Kill => {
                self.testbed.serve_webhook(false);
                self.testbed.restart_operator().await;
                self.testbed.serve_webhook(true);
            }
            Step::LoseLease(span) => {
                self.testbed.faults.refuse(|_, path| path.contains("/leases"));
                self.advance(seconds(span)).await;
                self.testbed.faults.accept();
            }
        }
    }

    /// What is lost where nothing holds the old template comes back at the new one.
    fn note_unheld_loss(&mut self, start: &Start) {
        let held = matches!(start.kind.held, HeldBy::Sizes | HeldBy::Partition);
        if !held || start.strategy["type"] == "OnDelete" {
            self.allowed = self.allowed.saturating_add(1);
        }
    }

    /// The name of one of the Pods.
    fn pod(&self, number: u32) -> Option<String> {
        let snapshot = self.snapshot();
        let index = usize::try_from(number).unwrap_or(0) % snapshot.pods.len().max(1);
        Some(snapshot.pods.get(index)?["metadata"]["name"].as_str()?.to_owned())
    }

    /// A change that no webhook sees: the workload's controller runs ahead until the operator holds it.
    async fn change_unseen(&mut self, start: &Start, image: &str) {
        self.testbed.recorder.note_disruption();
        self.roll(start, image).await;
    }

    /// An approval must not take a step past Pods that keep crashing.
    async fn crash_loop(&mut self, start: &Start, flaky: &str) {
        self.roll(start, flaky).await;
        self.advance(Duration::from_secs(90)).await;
        let before = self.snapshot();
        let mut new = before.pods.iter().filter(|pod| image(&pod["spec"]) == flaky);
        let crashed =
            new.all(|pod| number(&pod["status"]["containerStatuses"][0]["restartCount"]) > 1);
        let step = usize::try_from(before.step()).unwrap_or(0).saturating_sub(1);
        let pause = &before.rollout["spec"]["strategy"]["canary"]["steps"][step]["pause"];
        if !before.is_in_release() || before.updated() == 0 || !crashed || *pause != json!({}) {
            return;
        }
        self.approve().await;
        if self.within(Duration::from_secs(120), |run| run.snapshot().step() > before.step()).await
        {
            self.testbed.broken.push(format!("health: {flaky} passed step {}", before.step()));
        }
    }
}
