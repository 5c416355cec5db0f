//! Runs one seed: a user, an operator, its webhook, faults, crashes; and the result.

mod end;
mod steps;

use std::time::Duration;

use simcluster::json::{Value, json};

use super::floor::Floor;
use super::kind::Kind;
use super::script::{self, Script, Start, Step};
use super::share::ApprovedSteps;
use super::snapshot::Snapshot;
use super::writes::check_write;
use crate::pods::is_ready;
use crate::runner::Runner;
use crate::testbed::{FaultMode, Report, Testbed};

const ROLLOUTS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";
const ROLLOUT: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts/web";
const STATUS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts/web/status";
const BUDGETS: &str = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
const WEBHOOKS: &str = "/apis/admissionregistration.k8s.io/v1";

struct Run {
    testbed: Testbed,
    /// Path of the workload.
    workload: String,
    /// The image before the last one.
    before: String,
    now: String,
    /// How many Pods may run it, by the steps that were allowed so far.
    allowed: u32,
    approved: ApprovedSteps,
    floor: Floor,
    start: Start,
}

/// Runs the script of `seed` under `fault_mode`, with one of these kinds, from an empty cluster to its end.
pub async fn run_seed(seed: u64, kinds: &'static [Kind], fault_mode: FaultMode) -> Report {
    run_script(seed, &Script::of(seed, kinds), fault_mode).await
}

/// Runs a given script.
pub async fn run_script(seed: u64, script: &Script, fault_mode: FaultMode) -> Report {
    let began = tokio::time::Instant::now();
    let mut testbed =
        Testbed::new(seed, script.start.kind.is_kruise(), &fault_mode, check_write).await;
    testbed.gates.min_ready_seconds_strategy = script.start.min_ready_gate;
    let object = script::workload(&script.start, "app:v1");
    let collection = script.start.kind.path();
    let first = "app:v1".to_owned();
    let mut run = Run {
        testbed,
        workload: format!("{collection}/web"),
        before: first.clone(),
        now: first,
        allowed: u32::MAX,
        approved: ApprovedSteps::default(),
        floor: Floor::default(),
        start: script.start.clone(),
    };
    run.testbed.register_webhooks().await;
    run.testbed.start_operator();
    run.testbed.serve_webhook(true);
    if script.start.standby {
        run.testbed.start_standby();
    }
    if script.start.applier {
        run.apply().await;
        run.step(&Step::Scale(script.start.replicas), script).await;
    } else {
        run.testbed.send_as_user("POST", &collection, object).await;
    }
    if let Some(limit) = &script.start.budget {
        run.testbed.send_as_user("POST", BUDGETS, script::budget(&script.start, limit)).await;
    }
    run.testbed.send_as_user("POST", ROLLOUTS, script::rollout(&script.start)).await;
    let begun = |run: &Run| {
        let snapshot = run.snapshot();
        let all = snapshot.updated() == snapshot.replicas()
            && snapshot.pods.iter().all(|pod| is_ready(pod));
        snapshot.phase() == "Healthy" && all
    };
    if !run.within(Duration::from_secs(300), begun).await {
        run.testbed.broken.push("loss: the first template does not get healthy".to_owned());
    }
    for step in &script.steps {
        run.step(step, script).await;
        // One seed in four does not wait, so that the next step comes while Pods are going back.
        if !seed.is_multiple_of(4) {
            run.keeps_share().await;
        }
    }
    let end = run.finish(script).await;
    run.testbed.report(began, end)
}

impl Runner for Run {
    const TICK: Duration = Duration::from_secs(1);
    const PATIENCE: Duration = Duration::from_secs(3600);

    fn testbed(&mut self) -> &mut Testbed {
        &mut self.testbed
    }

    async fn tick(&mut self, span: Duration) {
        let starts = self.testbed.starts();
        self.testbed.advance(span).await;
        if self.testbed.starts() != starts {
            self.testbed.serve_webhook(true);
        }
        self.check_invariants();
    }
}

impl Run {
    /// What holds at any time: no more Pods run the template than any step allowed so far.
    fn check_invariants(&mut self) {
        let snapshot = self.snapshot();
        self.approved.record(&snapshot, snapshot.step());
        let spec = &snapshot.workload["spec"];
        let by = &snapshot.workload["metadata"]["annotations"]["sluice.dev/paused-by"];
        if self.testbed.gates.min_ready_seconds_strategy
            && ((spec["paused"] == true && by != "release")
                || spec["strategy"]["type"] == "Recreate")
        {
            self.testbed.broken.push(format!("strategy: paused or at Recreate: {spec}"));
        }
        let (now, undisturbed) =
            (self.testbed.harness.clock.now(), self.testbed.recorder.is_undisturbed());
        let fallen = self.floor.violation(&self.start, &snapshot, undisturbed);
        self.testbed.broken.extend(fallen.map(|message| format!("{now} {message}")));
        if self.start.rolls_back && snapshot.image() != self.now {
            // The operator has rolled back, to Pods that are there already.
            self.allowed = u32::MAX;
        }
        if !snapshot.is_in_release() || !snapshot.is_observed() || !undisturbed {
            return;
        }
        self.allowed = self.allowed.max(snapshot.target());
        let (new, allowed) = (snapshot.updated(), snapshot.with_surge(self.allowed));
        if new > allowed {
            let reason = snapshot.reason();
            self.testbed
                .broken
                .push(format!("{now} leak: {new} Pods run the template, {allowed} may ({reason})"));
        }
    }

    /// Gives the operator ten minutes to bring every version within its step.
    async fn keeps_share(&mut self) {
        let violation = |run: &Self| run.approved.violation(&run.snapshot());
        if !self.within(Duration::from_secs(600), |run| violation(run).is_none()).await {
            self.testbed.broken.extend(violation(self));
        }
    }

    fn snapshot(&self) -> Snapshot {
        Snapshot::read(self.testbed.harness.cluster.server())
    }

    /// A change of the workload, until the webhook takes it: an operator that has just died is back in a
    /// moment.
    async fn change(&mut self, patch: &Value) {
        for _ in 0..60 {
            if self.testbed.try_send("PATCH", &self.workload.clone(), patch).await {
                return;
            }
            self.advance(Duration::from_secs(2)).await;
        }
        self.testbed.broken.push(format!("the workload cannot be changed: {patch}"));
    }

    async fn roll(&mut self, start: &Start, image: &str) {
        let before = std::mem::replace(&mut self.now, image.to_owned());
        if before != image && !script::is_bad(&before) {
            self.before = before;
        }
        // What goes back finds Pods that are there already; what was just scaled makes them.
        let fresh = self.testbed.recorder.is_undisturbed()
            && self.snapshot().pods.iter().all(|pod| crate::pods::image(&pod["spec"]) != image);
        self.allowed = if fresh { 0 } else { u32::MAX };
        if start.applier {
            self.apply().await;
        } else {
            self.change(&script::image(start, image)).await;
        }
    }

    /// Applies the whole manifest, which leaves `replicas` to an autoscaler.
    async fn apply(&mut self) {
        let mut manifest = script::workload(&self.start, &self.now);
        if let Some(spec) = manifest["spec"].as_object_mut() {
            spec.remove("replicas");
        }
        for _ in 0..60 {
            match self.testbed.apply(&self.workload, &manifest).await {
                Some(refusal) if refusal.contains("webhook") => {}
                refusal => return self.testbed.broken.extend(refusal),
            }
            self.advance(Duration::from_secs(2)).await;
        }
        self.testbed.broken.push(format!("the workload cannot be applied: {manifest}"));
    }

    async fn approve(&mut self) {
        let snapshot = self.snapshot();
        if snapshot.step_state() == "StepPaused" {
            self.allowed = self.allowed.max(snapshot.target_at(snapshot.step() + 1));
            // A jump back may leave the approved step before the next sample sees it.
            self.approved.record(&snapshot, snapshot.step() + 1);
            let status = json!({"canaryStatus": {"currentStepState": "StepReady"}});
            self.testbed.send_as_user("PATCH", STATUS, json!({"status": status})).await;
        }
    }

    async fn strategy(&mut self, strategy: Value) {
        self.testbed.send_as_user("PATCH", ROLLOUT, json!({"spec": {"strategy": strategy}})).await;
    }
}
