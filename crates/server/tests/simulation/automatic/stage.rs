//! The server and its clusters, what people ask of them, and what must hold at all times.

use std::sync::Arc;
use std::time::Duration;

use fastrand::Rng;
use release::model::{LaunchRequest, ReasonCode, ReleaseVerb, ReleaseView, VerbRequest};
use serde_json::Value;
use tempfile::TempDir;
use tokio::time::Instant;

use super::metrics::Metrics;
use super::{CLUSTERS, FIRST_PHASE, Outcome, Shape, is_bad, require};
use crate::cluster::{Cluster, image};
use crate::process::Process;
use crate::progress::PATIENCE;
use crate::run::{call, caller};
use crate::time::Brake;

const TICK: Duration = Duration::from_millis(500);
const SYNC_INTERVAL: Duration = Duration::from_secs(5);
const DATABASE: &str = "sluice.db";

/// A GitOps tool that keeps applying one Pod template in `a`.
pub(super) struct Syncer {
    pub manager: &'static str,
    pub template: Value,
    pub next: Instant,
}

pub(super) struct Stage {
    pub shape: Shape,
    pub rng: Rng,
    pub clusters: Vec<Cluster>,
    pub server: Process,
    pub syncer: Option<Syncer>,
    /// Each cluster's phase when a freeze began, until a person goes on.
    pub frozen_at: Option<Vec<u8>>,
    /// Whether `a` is back from a rejected version, which no person has asked for since.
    pub is_rejected: bool,
    pub story: Vec<String>,
    /// The id of the last release.
    release: String,
    /// What it has last shown.
    shown: String,
    metrics: Vec<Metrics>,
    began: Instant,
    brake: Arc<Brake>,
    directory: TempDir,
}

impl Stage {
    pub(super) async fn start(seed: u64, shape: Shape, rng: Rng, brake: Arc<Brake>) -> Self {
        let mut clusters = Vec::new();
        for (name, seed) in CLUSTERS.into_iter().zip(seed * 10..) {
            clusters.push(Cluster::start(name, seed, shape.kind, 0.0).await);
        }
        let directory = TempDir::new().unwrap();
        Self {
            shape,
            rng,
            server: Process::start(&directory.path().join(DATABASE), &clusters, &brake).await,
            metrics: clusters.iter().map(Metrics::serve).collect(),
            clusters,
            syncer: None,
            frozen_at: None,
            is_rejected: false,
            story: vec![format!("seed {seed}: {shape:?}")],
            release: String::new(),
            shown: String::new(),
            began: Instant::now(),
            brake,
            directory,
        }
    }

    pub(super) async fn launch(
        &mut self,
        version: &str,
        clusters: &[&str],
    ) -> Outcome<ReleaseView> {
        self.tell(&format!("launch of {version} in {clusters:?}"));
        let request = LaunchRequest {
            service: "web".to_owned(),
            stage: "prod".to_owned(),
            version: Some(version.to_owned()),
            bedrock: Some(self.shape.bedrock_yaml()),
            images: [("app".to_owned(), image(version))].into(),
            clusters: clusters.iter().map(ToString::to_string).collect(),
            supersede: true,
            ..LaunchRequest::default()
        };
        let releases = &self.server.releases;
        let plan = releases.plan(&caller(), &request).await.map_err(|it| it.to_string())?;
        let request = LaunchRequest { plan: Some(plan.hash), ..request };
        let release = releases.launch(&call(), &request).await.map_err(|it| it.to_string())?;
        self.release.clone_from(&release.id);
        Ok(release)
    }

    pub(super) async fn verb(&mut self, verb: ReleaseVerb) -> Outcome {
        self.tell(verb.name());
        let request =
            VerbRequest { from_phase: Some(self.view().await.phase), ..VerbRequest::default() };
        let answer = self.server.releases.verb(&call(), &self.release, verb, &request).await;
        answer.map(drop).map_err(|it| it.to_string())
    }

    pub(super) async fn view(&self) -> ReleaseView {
        self.server.releases.release(&caller(), &self.release).await.unwrap()
    }

    pub(super) async fn until(
        &mut self,
        what: &str,
        holds: impl Fn(&Self, &ReleaseView) -> bool,
    ) -> Outcome<ReleaseView> {
        let end = Instant::now() + PATIENCE;
        loop {
            let release = self.tick().await?;
            if holds(self, &release) {
                return Ok(release);
            }
            if Instant::now() >= end {
                return Err(format!(
                    "waited in vain for {what}: {}",
                    server::http::summary(&release)
                ));
            }
        }
    }

    pub(super) async fn wait(&mut self, seconds: u64) -> Outcome<ReleaseView> {
        let end = Instant::now() + Duration::from_secs(seconds);
        self.until("time to pass", |_, _| Instant::now() >= end).await
    }

    pub(super) fn bad_pods(&self, cluster: usize) -> usize {
        self.clusters[cluster].workload.pods().iter().filter(|it| is_bad(it)).count()
    }

    pub(super) fn tell(&mut self, line: &str) {
        self.story.push(format!("{:6.1} {line}", self.began.elapsed().as_secs_f64()));
    }

    async fn tick(&mut self) -> Outcome<ReleaseView> {
        if let Some(syncer) = self.syncer.as_mut().filter(|it| it.next <= Instant::now()) {
            syncer.next += SYNC_INTERVAL;
            self.clusters[0].sync(syncer.manager, &syncer.template).await;
        }
        if self.rng.u8(..200) == 0 {
            self.tell("the server is killed");
            self.server.kill().await;
            let file = self.directory.path().join(DATABASE);
            self.server = Process::start(&file, &self.clusters, &self.brake).await;
        }
        tokio::time::sleep(TICK).await;
        self.metrics.iter().zip(&self.clusters).for_each(|(it, cluster)| it.scrape(cluster));
        let release = self.view().await;
        let shown =
            format!("{:?}", Vec::from_iter(release.targets.iter().map(|it| &it.reason.label)));
        if shown != self.shown {
            self.tell(&shown);
            self.shown = shown;
        }
        self.check(&release).map(|()| release)
    }

    fn check(&self, release: &ReleaseView) -> Outcome {
        let [first, second] = [0, 1].map(|it| self.bad_pods(it));
        require(
            !is_bad(&release.version) || release.phase == FIRST_PHASE,
            "a bad version is promoted",
        )?;
        require(first.max(second) <= 1, "a bad version has left its first phase")?;
        require(second == 0 || !self.shape.staggered, "a bad version has left its first cluster")?;
        require(first == 0 || !self.is_rejected, "a sync has started a rejected version")?;
        for target in release.targets.iter().filter(|it| it.rolling_back) {
            use ReasonCode::{CheckFailed, CheckInconclusive, Checking};
            let is_checked =
                matches!(target.reason.code, Checking | CheckFailed | CheckInconclusive);
            require(!is_checked, "checks hold a rollback")?;
        }
        let targets = release.targets.iter().zip(&self.clusters);
        for ((target, cluster), &phase) in targets.zip(self.frozen_at.iter().flatten()) {
            let pods = cluster.workload.pods().iter().filter(|it| **it == release.version).count();
            let allowed = (self.shape.replicas * usize::from(phase)).div_ceil(100);
            require(target.phase <= phase && pods <= allowed, "it went on in or after a freeze")?;
        }
        Ok(())
    }
}
