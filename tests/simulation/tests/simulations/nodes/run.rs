//! Runs one script.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use simcluster::fault::Fate;
use simcluster::json::json;
use simulation::FaultMode;
use simulation::testbed::Testbed;
use tokio::time::Instant;

use super::ledger::Ledger;
use super::member::{Member, is_bad};
use super::script::{Script, Step};
use super::shape::Shape;
use super::world::{NODES, Trouble};

pub(crate) struct Run {
    pub(crate) testbed: Testbed,
    pub(crate) shapes: Vec<Shape>,
    ledger: Arc<Mutex<Ledger>>,
}

/// Returns the promises that were broken. A traced run prints all that happens.
pub(crate) async fn run(seed: u64, script: &Script, traced: bool) -> Vec<String> {
    let (began, shapes) = (Instant::now(), script.shapes.clone());
    let kruise = shapes[0].kind().is_some_and(|it| it.is_kruise());
    let testbed = Testbed::new(seed, kruise, &FaultMode::None, |_, _, _| None).await;
    let ledger = Ledger::new(Arc::clone(&testbed.recorder.server), &shapes, traced);
    let ledger = Arc::new(Mutex::new(ledger));
    let mut run = Run { testbed, shapes, ledger: Arc::clone(&ledger) };
    run.testbed.faults.on_write(move |moment| {
        up_to_date(&ledger).on_write(moment);
        Fate::Continue
    });
    run.set_up_cluster().await;
    run.wait(1).await;
    for (collection, object) in script.shapes.iter().flat_map(Shape::objects) {
        run.testbed.send_as_user("POST", &collection, object).await;
    }
    run.finish().await;
    for step in &script.steps {
        run.step(step).await;
    }
    let broken = std::mem::take(&mut run.ledger().broken);
    broken.into_values().chain(run.testbed.report(began, String::new()).broken).collect()
}

fn up_to_date(ledger: &Mutex<Ledger>) -> MutexGuard<'_, Ledger> {
    let mut ledger = ledger.lock().expect("no holder panics");
    ledger.look();
    ledger
}

impl Run {
    pub(crate) fn ledger(&self) -> MutexGuard<'_, Ledger> {
        up_to_date(&self.ledger)
    }

    fn member<T>(&self, index: usize, with: impl FnOnce(&mut Member) -> T) -> T {
        with(&mut self.ledger().members[index])
    }

    async fn step(&mut self, step: &Step) {
        self.ledger().trace(|| format!("STEP {step:?}"));
        match *step {
            Step::Roll(index, ref image) => self.roll(index, image).await,
            Step::Approve(index) => self.approve(index).await,
            Step::RollBack(index) => {
                let stable = self.member(index, |it| it.is_releasing().then(|| it.stable.clone()));
                if let Some(stable) = stable {
                    self.roll(index, &stable).await;
                }
            }
            Step::Begin(trouble, seconds) => self.begin(trouble, seconds).await,
            Step::UpgradePool => {
                for node in 0..NODES {
                    self.begin(Trouble::Drain(node), 10).await;
                    self.wait(12).await;
                }
            }
            Step::Lose(number) => self.lose(number).await,
            Step::Kill => {
                self.testbed.restart_operator().await;
                self.serve_webhooks();
                let mut ledger = self.ledger();
                ledger.restarted = ledger.now();
            }
            Step::Wait(seconds) => self.wait(seconds).await,
            Step::Finish => self.finish().await,
        }
    }

    async fn roll(&mut self, index: usize, image: &str) {
        let (path, patch) = self.shapes[index].change(image, 50);
        self.member(index, |it| it.asked = Some(image.to_owned()));
        // The webhook of an operator that has just started refuses.
        for _ in 0..30 {
            if self.testbed.try_send("PATCH", &path, &patch).await {
                return;
            }
            self.wait(1).await;
        }
        self.testbed.broken.push(format!("{image} is not admitted"));
    }

    /// A Rollout gets the approval when its step waits for it.
    async fn approve(&mut self, index: usize) {
        let new = self.member(index, |it| it.approved.insert(it.release.image.clone()));
        let shape = &self.shapes[index];
        if new && shape.kind.is_none() {
            let all = json!({"spec": {"percent": 100}});
            self.testbed.send_as_user("PATCH", &shape.rollout_path(), all).await;
        }
    }

    async fn begin(&mut self, trouble: Trouble, seconds: u64) {
        let end = self.ledger().now() + seconds;
        self.ledger().troubles.push((trouble, end));
        self.apply(trouble).await;
    }

    /// Ends the troubles that last no longer than `until`.
    async fn heal(&mut self, until: u64) {
        let now = self.ledger().now();
        let over: Vec<_> = self.ledger().troubles.extract_if(.., |it| it.1 <= until).collect();
        for (trouble, _) in over {
            self.ledger().trace(|| format!("END of {trouble:?}"));
            self.ledger().healed = now;
            self.apply(trouble).await;
        }
    }

    async fn wait(&mut self, seconds: u64) {
        for _ in 0..seconds {
            self.testbed.advance(Duration::from_secs(1)).await;
            let now = self.ledger().now();
            self.heal(now).await;
            self.work().await;
            for (index, shape) in self.shapes.iter().enumerate() {
                let waits = |it: &mut Member| {
                    let state = &it.rollout["status"]["canaryStatus"]["currentStepState"];
                    it.is_releasing() && it.is_approved() && state == "StepPaused"
                };
                if self.member(index, waits) {
                    let path = format!("{}/status", shape.rollout_path());
                    let ready = json!({"canaryStatus": {"currentStepState": "StepReady"}});
                    self.testbed.send_as_user("PATCH", &path, json!({"status": ready})).await;
                }
            }
            self.ledger().judge_state();
        }
    }

    async fn finish(&mut self) {
        self.heal(u64::MAX).await;
        for index in 0..self.shapes.len() {
            if self.member(index, |it| it.release.failed || is_bad(&it.release.image)) {
                let fix = format!("app:fix-{}", self.ledger().now());
                self.roll(index, &fix).await;
            }
            self.approve(index).await;
        }
        for _ in 0..80 {
            self.wait(5).await;
            if self.ledger().members.iter().all(Member::is_done) {
                return self.wait(5).await;
            }
        }
        let mut ledger = self.ledger();
        let open = ledger.members.iter().filter(|it| !it.is_done());
        let open: Vec<String> = open.map(Member::says).collect();
        ledger.report([format!("end: all is healed, but {}", open.join("; "))]);
    }
}
