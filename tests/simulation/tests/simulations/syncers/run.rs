//! Runs one script: a broken version, its rollback, the mishaps, and a fix.

use std::time::Duration;

use scenarios::Env;
use scenarios::gitops::{BROKEN, FIXED, STABLE, Syncer, Tool, is_held};
use simcluster::json::json;
use simulation::pods::{NAMESPACE, count, image, is_ready};
use simulation::recorder::WriteCheck;
use simulation::testbed::Testbed;
use simulation::{FaultMode, Report, rollout, statefulset_rollout};
use tokio::time::Instant;

use super::ledger::Ledger;
use super::script::{Mishap, Script, Start};

const TICK: Duration = Duration::from_secs(1);
const PATIENCE: Duration = Duration::from_secs(900);
const NODES: u32 = 3;

struct Run<'a> {
    script: &'a Script,
    testbed: Testbed,
    syncer: Syncer,
    ledger: Ledger,
    replicas: u32,
}

pub(crate) async fn run(seed: u64, script: &Script) -> Report {
    let began = Instant::now();
    let (check, replicas, gate): (WriteCheck, _, _) = match &script.start {
        Start::StatefulsetRollout(start) => {
            (statefulset_rollout::writes::check_write, start.replicas, false)
        }
        Start::Rollout(start) => {
            (rollout::writes::check_write, start.replicas, start.min_ready_gate)
        }
    };
    let faults = FaultMode::Rate(seed, 0.02);
    let mut testbed = Testbed::new(seed, script.kind().is_kruise(), &faults, check).await;
    testbed.gates.min_ready_seconds_strategy = gate;
    testbed.start_operator();
    let (client, namespace) = (testbed.harness.client(), NAMESPACE.to_owned());
    let env = Env { client, namespace, look: TICK, patience: 1, services: Default::default() };
    let (syncer, ledger) = (Syncer::new(&env, script.tool), Default::default());
    let mut run = Run { script, testbed, syncer, ledger, replicas };
    run.testbed.register_webhooks().await;
    if let Err(broken) = run.play().await {
        run.testbed.broken.push(format!("{} {broken}", run.testbed.harness.clock.now()));
    }
    run.testbed.report(began, String::new())
}

impl Run<'_> {
    async fn play(&mut self) -> Result<(), String> {
        self.release(STABLE).await?;
        self.wait(20).await?;
        self.commit(BROKEN);
        self.until("rolled back", |run| run.ledger.rolled_back).await?;
        if let Some(mishap) = self.script.early {
            self.suffer(mishap).await;
        }
        self.until("held", Self::holds).await?;
        for mishap in &self.script.later {
            self.suffer(*mishap).await;
            self.until(&format!("held after {mishap:?}"), Self::holds).await?;
        }
        self.testbed.stop_faults();
        if self.script.tool != Tool::HelmRemediating {
            self.rest().await?;
        }
        self.release(FIXED).await
    }

    fn commit(&mut self, image: &str) {
        let [wanted, good] = [image, STABLE].map(|it| self.script.manifests(it, self.replicas));
        self.syncer.commit(wanted, good);
    }

    async fn release(&mut self, image: &str) -> Result<(), String> {
        self.commit(image);
        self.until(&format!("done with {image}"), |run| {
            let status = &run.testbed.rollout()["status"];
            let done = status["phase"] == "Healthy" || status["phase"] == "RolloutDone";
            done && status["rejected"].is_null() && run.all_run(image)
        })
        .await
    }

    async fn suffer(&mut self, mishap: Mishap) {
        self.testbed.recorder.note_disruption();
        match mishap {
            Mishap::Kill => self.testbed.restart_operator().await,
            Mishap::Lose(number) => {
                let pods = self.testbed.pods();
                let stable = pods.iter().filter(|pod| image(&pod["spec"]) == STABLE);
                let names = stable.filter_map(|pod| pod["metadata"]["name"].as_str());
                if let Some(name) = names.cycle().nth(number) {
                    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{name}");
                    self.testbed.send_as_user("DELETE", &path, json!({})).await;
                }
            }
            Mishap::Scale(replicas) => {
                self.replicas = replicas;
                self.commit(BROKEN);
            }
            // The tool is stopped meanwhile, or it would install the repository afresh.
            Mishap::Restore => {
                let backup = self.testbed.lose_everything(&self.script.kind().collection).await;
                self.testbed.advance(Duration::from_secs(20)).await;
                self.testbed.serve_webhook(true);
                self.testbed.restore(backup).await;
            }
        }
    }

    async fn rest(&mut self) -> Result<(), String> {
        // The last retry after a fault can be a minute away.
        self.wait(90).await?;
        let before = self.testbed.recorder.recording().log.len();
        self.wait(30).await?;
        let is_noise = |line: &&String| {
            let answers = self.script.tool.retries() && line.contains("rollouts/web/status");
            !(answers || line.contains(" GET ") || line.contains("/leases/"))
        };
        let recording = self.testbed.recorder.recording();
        let noise = recording.log[before..].iter().find(is_noise);
        noise.map_or(Ok(()), |line| Err(format!("stillness: {line}")))
    }

    async fn wait(&mut self, seconds: u64) -> Result<(), String> {
        let end = Instant::now() + Duration::from_secs(seconds);
        self.until("later", |_| Instant::now() >= end).await
    }

    async fn until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) -> Result<(), String> {
        let end = Instant::now() + PATIENCE;
        while Instant::now() < end {
            self.tick().await?;
            if holds(self) {
                return Ok(());
            }
        }
        let pods = self.testbed.pods();
        let images = Vec::from_iter(pods.iter().map(|pod| image(&pod["spec"])));
        Err(format!("loss: never {what}: {images:?} {}", self.testbed.rollout()["status"]))
    }

    async fn tick(&mut self) -> Result<(), String> {
        self.testbed.serve_webhook(true);
        // An operator that has just started cannot answer yet, and the next sync tries again.
        if let Err(refused) = self.syncer.poll().await
            && !refused.message.contains("try again")
        {
            return Err(format!("the cluster refuses a sync: {}", refused.message));
        }
        self.testbed.advance(TICK).await;
        let late = self.ledger.look(&self.testbed.recorder.server, &self.script.kind().collection);
        late.first().map_or(Ok(()), |pod| Err(format!("rejected: Pod {pod} got {BROKEN}")))
    }

    fn holds(&self) -> bool {
        self.all_run(STABLE) && is_held(&(&*self.testbed.rollout()).into())
    }

    fn all_run(&self, wanted: &str) -> bool {
        let pods = self.testbed.pods();
        count(pods.iter()) == if self.script.kind().nodes { NODES } else { self.replicas }
            && pods.iter().all(|pod| is_ready(pod) && image(&pod["spec"]) == wanted)
    }
}
