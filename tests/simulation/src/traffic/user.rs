//! What the user does in a run, and what happens to the release.

use std::time::Duration;

use rehearsal::harness::APPLY;
use simcluster::json::{Value, json};
use tokio::time::Instant;

use super::promises::Promises;
use super::provider::{Provider, collection, edited, path};
use super::run::{REPAIR, Run};
use super::scene::reason;
use super::script::{Cue, Mishap, Style, Traffic};
use super::store::{get, text};
use crate::order::ROLLOUTS;
use crate::pods::{NAME, NAMESPACE, count, image, number};
use crate::runner::Runner;

/// How long the user looks at a step before acting.
const LOOK: Duration = Duration::from_secs(8);

impl Run {
    pub(super) async fn release(&mut self, mishaps: &[(Cue, Mishap)]) {
        self.tell_promises(Promises::begin_release);
        self.roll_new("").await;
        for (cue, mishap) in mishaps {
            match *cue {
                Cue::After(seconds) => self.pass(Duration::from_secs(seconds)).await,
                Cue::Ending(seconds) => {
                    let ends =
                        |run: &Self| reason(&run.testbed.rollout(), "Progressing") == "Finalising";
                    self.until("the steps end", |run| ends(run) || run.is_at_rest()).await;
                    self.pass(Duration::from_secs(seconds)).await;
                }
                Cue::Pause(step) => {
                    let has_come = |run: &Self| run.paused_step() >= Some(step) || run.is_at_rest();
                    self.until("the step pauses", has_come).await;
                }
            }
            if !self.is_at_rest() && self.testbed.broken.is_empty() {
                self.inject(*mishap).await;
            }
        }
        self.until("the release ends", Self::is_at_rest).await;
        self.stable.clone_from(&self.image);
    }

    /// After a look, approves a step that waits, and rolls back one that is blocked for lack of Pods.
    pub(super) async fn attend(&mut self) {
        let lacks = ["TooFewStablePods", "StableDown", "TooFewReplicas"];
        let is_blocked = lacks.contains(&reason(&self.testbed.rollout(), "Blocked"))
            || self.has_lost_its_surge();
        let step = self.paused_step().and_then(|it| self.script.steps.get(it as usize - 1));
        let waits = is_blocked || step.is_some_and(|it| it.seconds.is_none());
        self.waits_since = self.waits_since.or(Some(Instant::now())).filter(|_| waits);
        if self.waits_since.take_if(|since| since.elapsed() >= LOOK).is_none() {
            return;
        }
        match is_blocked {
            true => self.roll(self.stable.clone()).await,
            false => self.patch_step(json!({"currentStepState": "StepReady"})).await,
        }
    }

    /// A blue-green CloneSet's controller does not replace lost Pods, nor finish a surge that a third version has cut short.
    fn has_lost_its_surge(&self) -> bool {
        self.script.style == Style::BlueGreen
            && self.script.kind.is_kruise()
            && !reason(&self.testbed.rollout(), "Stuck").is_empty()
            && count(self.testbed.pods().iter().filter(|pod| image(&pod["spec"]) == self.image))
                < self.script.replicas
    }

    fn paused_step(&self) -> Option<u32> {
        let status = &self.testbed.rollout()["status"];
        (status["currentStepState"] == "StepPaused").then(|| number(&status["currentStepIndex"]))
    }

    async fn inject(&mut self, mishap: Mishap) {
        self.log(&format!("{mishap:?}"));
        let style = self.script.style;
        self.tell_promises(|it| it.note(mishap, style));
        let (rollout, workload) = (format!("{ROLLOUTS}/{NAME}"), self.workload_path());
        match mishap {
            Mishap::KillOperator => self.testbed.restart_operator().await,
            Mishap::Apply => self.apply().await,
            Mishap::Edit => self.edit().await,
            Mishap::Restore => self.restore().await,
            Mishap::ExposeCanary => self.expose_canary().await,
            Mishap::Upgrade(reason, message) => self.upgrade(reason, message).await,
            Mishap::LoseNewPods => self.lose_pods(false).await,
            Mishap::LoseOldPods => self.lose_pods(true).await,
            Mishap::Scale(replicas) => {
                // A StatefulSet's controller removes its highest Pods, which are the updated ones.
                if self.script.kind.ordinals || self.script.kind.is_kruise() {
                    self.testbed.recorder.note_disruption();
                }
                self.patch(&workload, json!({"spec": {"replicas": replicas}})).await;
                self.script.replicas = replicas;
            }
            Mishap::JumpBack => self.patch_step(json!({"nextStepIndex": 1})).await,
            Mishap::RollBack => self.roll(self.stable.clone()).await,
            Mishap::GiveShare(share) => self.give_share(share).await,
            Mishap::ThirdVersion => self.third_version().await,
            Mishap::SickVersion => {
                self.roll_new("-sick").await;
                self.proxy.sick = Some(self.image.clone());
                self.pass(Duration::from_secs(60)).await;
                self.roll(self.stable.clone()).await;
                self.proxy.sick = None;
            }
            Mishap::StaleStatus => self.proxy.has_stale_entry = true,
            Mishap::MuteOperator => {
                self.testbed
                    .faults
                    .refuse(|method, path| method != "GET" && !path.contains("/leases"));
            }
            Mishap::LosePreview => {
                let path = format!("/api/v1/namespaces/{NAMESPACE}/services/{NAME}-canary");
                self.testbed.send_as_user("DELETE", &path, json!({})).await;
            }
            Mishap::Forge(status) => {
                let status: Value = serde_json::from_str(status).expect("a script has JSON");
                self.testbed
                    .send_as_user("PATCH", &format!("{rollout}/status"), json!({"status": status}))
                    .await;
            }
            Mishap::Disable => {
                self.patch(&rollout, json!({"spec": {"disabled": true}})).await;
                let ended = |run: &Self| {
                    run.testbed.rollout()["status"]["phase"] == "Disabled" && run.is_updated()
                };
                self.until("the Rollout is disabled", ended).await;
                self.patch(&rollout, json!({"spec": {"disabled": false}})).await;
            }
        }
    }

    async fn third_version(&mut self) {
        let second = self.image.clone();
        self.roll_new("").await;
        if self.script.style == Style::BlueGreen {
            // It is held until the template goes back, unless the release had not begun.
            let is_held = |run: &Self| {
                let message = &run.testbed.rollout()["status"]["message"];
                message.as_str().is_some_and(|it| it.contains("please rollback first"))
            };
            self.until("it is held or released", |run| is_held(run) || run.is_at_rest()).await;
            if is_held(self) {
                self.pass(Duration::from_secs(20)).await;
                self.roll(second).await;
            }
        }
    }

    async fn lose_pods(&mut self, stable: bool) {
        self.testbed.recorder.note_disruption();
        for pod in
            self.testbed.pods().iter().filter(|pod| (image(&pod["spec"]) == self.stable) == stable)
        {
            let name = text(&pod["metadata"]["name"]);
            let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{name}");
            self.testbed.send_as_user("DELETE", &path, json!({})).await;
        }
    }

    async fn give_share(&mut self, share: u32) {
        let index = number(&self.testbed.rollout()["status"]["currentStepIndex"]).saturating_sub(1);
        let mut edited = self.script.clone();
        let step = &mut edited.steps[index as usize];
        if edited.style != Style::Partition || step.percent <= 50 {
            step.traffic = Traffic::Share(share);
            let [_, (_, rollout)] = edited.objects();
            self.patch(&format!("{ROLLOUTS}/{NAME}"), rollout).await;
            self.script = edited;
        }
    }

    /// As `kubectl edit` does, with the release's changes in the editor.
    async fn edit(&mut self) {
        self.edits += 1;
        for manifest in self.script.provider.manifests() {
            let name = text(&manifest["metadata"]["name"]);
            loop {
                let live = get(&*self.server.view(), collection(&manifest), name).cloned();
                let live = live.expect("nobody deletes the user's objects");
                let mut wanted = edited(&live, self.edits);
                if wanted["metadata"] == live["metadata"] || !self.testbed.broken.is_empty() {
                    break;
                }
                wanted["apiVersion"] = manifest["apiVersion"].clone();
                self.testbed.send_as_user("PUT", &path(&manifest), wanted).await;
            }
        }
    }

    /// Applies the user's Services and routes. Only the fields of the user's own edits need force.
    pub(super) async fn apply(&mut self) {
        for manifest in self.script.provider.manifests() {
            let (path, object) = (&path(&manifest), edited(&manifest, self.edits));
            if self.edits > 0 {
                let forced = format!("{path}?fieldManager=helm&force=true");
                self.testbed.send_as_user(APPLY, &forced, object.clone()).await;
            }
            // A fault between a write and the one that gives its field back leaves a conflict until the repair.
            let end = Instant::now() + if self.has_faults { REPAIR } else { Duration::ZERO };
            while let Some(refusal) = self.testbed.apply(path, &object).await {
                if Instant::now() >= end {
                    return self.testbed.fail(&format!("apply: {path}: {refusal}"));
                }
                self.tick(Self::TICK).await;
            }
            // The webhook keeps the pin, so there is no reaction time unless its caches are behind. By subsets,
            // the pin is in the route.
            if self.clock.is_hindered || self.script.provider == Provider::IstioSubsets {
                self.tell_promises(Promises::provoke);
            }
            self.judge();
        }
    }

    async fn roll_new(&mut self, suffix: &str) {
        self.versions += 1;
        self.roll(format!("app:v{}{suffix}", self.versions)).await;
    }

    async fn roll(&mut self, image: String) {
        let mut spec = self.script.pod_spec(&image);
        // A merge patch removes a field by a null.
        spec["readinessGates"] = spec["readinessGates"].clone();
        let patch = json!({"spec": {"template": {"spec": spec}}});
        self.patch(&self.workload_path(), patch).await;
        self.image = image;
    }

    /// Tries until a webhook answers.
    pub(super) async fn patch(&mut self, path: &str, patch: Value) {
        self.send_patch(path, &patch).await;
        self.tell_promises(Promises::provoke);
    }

    async fn patch_step(&mut self, fields: Value) {
        let patch = json!({"status": {(self.script.status_field()): fields}});
        self.testbed.send_as_user("PATCH", &format!("{ROLLOUTS}/{NAME}/status"), patch).await;
    }

    fn workload_path(&self) -> String {
        format!("{}/{NAME}", self.script.kind.path())
    }
}
