//! Plays a script, and checks the promises after every step.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::select_all;
use release::model::{
    LaunchRequest, ReleaseOutcome, ReleaseVerb, ReleaseView, Through, VerbRequest, VerbResponse,
};
use release::{Call, Caller};
use server::ServiceError;
use simcluster::fault::Rates;
use tempfile::TempDir;
use tokio::time::Instant;

use crate::cluster::{Cluster, image};
use crate::ledger::Wish;
use crate::link::LinkState;
use crate::process::{Process, back_up, restore};
use crate::progress::{self, PATIENCE};
use crate::script::{ClusterName, Script, Step};
use crate::time::{Brake, in_virtual_time};

const PHASES: [u8; 3] = [1, 50, 100];

/// Returns the story of a run that broke a promise.
pub(crate) fn play(script: &Script) -> Result<(), String> {
    in_virtual_time(async |brake| {
        let mut run = Run::start(script, brake).await;
        let result = run.play().await;
        if result.is_err() {
            run.tell_the_end().await;
        }
        run.server.kill().await;
        result.map_err(|broken| format!("{}\nBROKEN {broken}", run.story.join("\n")))
    })
}

struct Run<'a> {
    script: &'a Script,
    clusters: Vec<Cluster>,
    server: Process,
    brake: Arc<Brake>,
    database: PathBuf,
    /// Each file, with what had been asked of each cluster by then.
    backups: Vec<(PathBuf, Vec<Wish>)>,
    /// How many images were built.
    builds: u32,
    began: Instant,
    story: Vec<String>,
    directory: TempDir,
}

impl<'a> Run<'a> {
    async fn start(script: &'a Script, brake: Arc<Brake>) -> Self {
        let Script { seed, kind, staggered, fault_rate, .. } = script;
        let mut clusters = Vec::new();
        for (name, seed) in script.clusters.iter().zip(seed * 10..) {
            clusters.push(Cluster::start(name, seed, *kind, *fault_rate).await);
        }
        let directory = TempDir::new().unwrap();
        let database = directory.path().join("sluice.db");
        Self {
            script,
            server: Process::start(&database, &clusters, &brake).await,
            clusters,
            brake,
            database,
            backups: Vec::new(),
            builds: 0,
            began: Instant::now(),
            story: vec![format!(
                "seed {seed}: {kind:?}, staggered: {staggered}, fault rate: {fault_rate}"
            )],
            directory,
        }
    }

    async fn play(&mut self) -> Result<(), String> {
        for step in &self.script.steps {
            self.step(*step).await?;
        }
        self.recover().await
    }

    /// Whatever has happened, one launch must bring every cluster to a new version. A server that
    /// blocked everything would pass all other checks.
    async fn recover(&mut self) -> Result<(), String> {
        for &name in self.script.clusters {
            self.cluster(name).faults.set_rates(Rates::NONE);
            self.step(Step::Link(name, LinkState::Up)).await?;
        }
        // The watches reconnect, and the last faults wear off.
        self.step(Step::Wait(Duration::from_secs(30))).await?;
        self.step(Step::Settle).await?;
        self.step(Step::Launch { crashes: false, only: None }).await?;
        for _ in PHASES {
            self.step(Step::Settle).await?;
            self.verb(ReleaseVerb::Promote, self.script.clusters[0], true).await?;
        }
        let (release, version) =
            (self.latest(self.script.clusters[0]).await?, format!("v{}", self.builds));
        let pods: Vec<_> = self.clusters.iter().flat_map(|it| it.workload.pods()).collect();
        let succeeded =
            release.as_ref().and_then(|it| it.outcome) == Some(ReleaseOutcome::Succeeded);
        if !succeeded || pods.iter().any(|tag| *tag != version) {
            let reason = release.map(|it| it.reason);
            return Err(format!("{version} has not succeeded: {reason:?}. The Pods run {pods:?}."));
        }
        match self.server.releases.stats().pending_writes {
            0 => Ok(()),
            writes => Err(format!("{writes} writes are still pending")),
        }
    }

    async fn step(&mut self, step: Step) -> Result<(), String> {
        self.story.push(format!("{:8.3} {step:?}", self.began.elapsed().as_secs_f64()));
        match step {
            Step::Wait(span) => self.wait(span).await,
            Step::Launch { crashes, only } => self.launch(crashes, only).await?,
            Step::Settle => self.settle().await?,
            Step::Verb { verbs, cluster, everywhere } => {
                for verb in verbs {
                    if self.verb(verb, cluster, everywhere || verb == ReleaseVerb::Promote).await? {
                        break;
                    }
                }
            }
            Step::Kill => self.restart().await,
            Step::KillAtWrite(name, number, when) => {
                let faults = &self.cluster(name).faults;
                faults.crash_at(faults.writes() + number, when);
            }
            Step::Link(name, state) => self.cluster(name).set_link(state),
            Step::Hotfix(name) => {
                let tag = self.build("hotfix");
                self.cluster(name).set_image(&tag).await;
            }
            Step::Revert(name) => {
                let previous = self.cluster(name).ledger().previous_tag();
                if let Some(tag) = previous {
                    self.cluster(name).set_image(&tag).await;
                }
            }
            Step::Scale(name, replicas) => self.cluster(name).scale(replicas).await,
            Step::Backup => self.back_up().await,
            Step::Restore { older, restart } => self.restore(older, restart).await,
        }
        self.check_writes()?;
        self.check_releases(progress::is_recorded).await
    }

    /// It must be settled twice in a row, so that a state which is about to end does not count.
    async fn settle(&mut self) -> Result<(), String> {
        let (end, mut was_settled) = (Instant::now() + PATIENCE, false);
        loop {
            self.wait(Duration::from_secs(2)).await;
            self.check_writes()?;
            match self.check_releases(progress::is_settled).await {
                Ok(()) if was_settled => return Ok(()),
                Err(broken) if Instant::now() >= end => return Err(broken),
                result => was_settled = result.is_ok(),
            }
        }
    }

    fn check_writes(&mut self) -> Result<(), String> {
        for &name in self.script.clusters {
            let news = std::mem::take(&mut self.cluster(name).ledger().news);
            for line in news {
                let line = line.map_err(|broken| format!("in {name}, {broken}"))?;
                self.tell(&format!("in {name}, {line}"));
            }
            let cluster = self.cluster(name);
            if cluster.workload.template() != *cluster.ledger().template() {
                return Err(format!("in {name}, nobody's write changed the template"));
            }
        }
        Ok(())
    }

    async fn check_releases(&self, check: progress::Check) -> Result<(), String> {
        for cluster in &self.clusters {
            if let Some(release) = self.latest(cluster.name).await? {
                progress::check(check, cluster, &release)?;
            }
        }
        Ok(())
    }

    async fn tell_the_end(&mut self) {
        for &name in self.script.clusters {
            let release = self.latest(name).await.unwrap_or_default();
            let target =
                release.and_then(|it| it.targets.into_iter().find(|it| it.cluster == name));
            let shown = target.map(|it| (it.state, it.reason.message));
            let pods = self.cluster(name).workload.pods();
            self.tell(&format!("{name} ends with {pods:?}, shown as {shown:?}"));
        }
    }

    /// Lets time pass, and starts the server again whenever it is killed at a write.
    async fn wait(&mut self, span: Duration) {
        let end = Instant::now() + span;
        loop {
            let crashes = self.clusters.iter().map(|it| Box::pin(it.faults.crashed()));
            if tokio::time::timeout_at(end, select_all(crashes)).await.is_err() {
                return;
            }
            self.tell("the server is killed at a write");
            self.restart().await;
        }
    }

    async fn restart(&mut self) {
        self.server.kill().await;
        self.server = Process::start(&self.database, &self.clusters, &self.brake).await;
    }

    async fn back_up(&mut self) {
        let file = self.directory.path().join(format!("backup-{}.db", self.backups.len()));
        back_up(&self.database, &file).await;
        let wishes = self.clusters.iter().map(|it| it.ledger().wish().clone());
        self.backups.push((file, wishes.collect()));
    }

    async fn restore(&mut self, older: usize, restart: bool) {
        let (file, wishes) = &self.backups[self.backups.len().saturating_sub(older + 1)];
        if restart {
            self.server.kill().await;
        }
        restore(&self.database, file).await;
        for (cluster, wish) in self.clusters.iter().zip(wishes) {
            cluster.ledger().restored(wish);
        }
        if restart {
            self.server = Process::start(&self.database, &self.clusters, &self.brake).await;
        }
    }

    async fn launch(&mut self, crashes: bool, only: Option<ClusterName>) -> Result<(), String> {
        let version = self.build(if crashes { "crash-v" } else { "v" });
        let mut request = LaunchRequest {
            service: "web".to_owned(),
            stage: "prod".to_owned(),
            version: Some(version.clone()),
            bedrock: Some(bedrock_yaml(self.script)),
            images: [("app".to_owned(), image(&version))].into(),
            clusters: only.into_iter().map(str::to_owned).collect(),
            supersede: true,
            ..LaunchRequest::default()
        };
        let releases = &self.server.releases;
        let launched = async {
            request.plan = Some(releases.plan(&caller(), &request).await?.hash);
            releases.launch(&call(), &request).await
        };
        let launched = launched.await;
        let Some(release) = self.answer(launched)? else { return Ok(()) };
        let from: Vec<_> = release.targets.iter().map(|it| (&it.cluster, &it.from)).collect();
        self.tell(&format!("{version} is launched at {}%, from {from:?}", release.phase));
        for cluster in &self.clusters {
            if only.is_none_or(|name| name == cluster.name) {
                cluster.ledger().launched(&release.id, &version, release.phase);
            } else {
                cluster.ledger().left_behind();
            }
        }
        Ok(())
    }

    /// Returns whether it was accepted.
    async fn verb(
        &mut self,
        verb: ReleaseVerb,
        cluster: ClusterName,
        everywhere: bool,
    ) -> Result<bool, String> {
        let Some(before) = self.latest(cluster).await? else { return Ok(false) };
        let request = VerbRequest {
            from_phase: Some(before.phase),
            clusters: if everywhere { Vec::new() } else { vec![cluster.to_owned()] },
            ..VerbRequest::default()
        };
        let answer = self.server.releases.verb(&call(), &before.id, verb, &request).await;
        let Some(VerbResponse { release, results }) = self.answer(answer)? else {
            return Ok(false);
        };
        // The results also name clusters in which it only has side effects.
        let taken =
            results.iter().filter(|it| it.code.is_none() && (everywhere || it.cluster == cluster));
        let taken: Vec<_> = taken.map(|it| it.cluster.as_str()).collect();
        self.tell(&format!("{verb} of {} is accepted in {taken:?}", release.version));
        for target in &release.targets {
            let mut ledger = self.cluster(&target.cluster).ledger();
            if taken.contains(&&*target.cluster) {
                let back = target.from.clone().filter(|_| target.outcome.is_none());
                ledger.accepted(verb, release.phase, back);
            } else if matches!(verb, ReleaseVerb::Rollback | ReleaseVerb::Cancel) {
                ledger.left_behind();
            }
        }
        Ok(true)
    }

    /// The server may refuse a request, but not fail.
    fn answer<T>(&mut self, answer: Result<T, ServiceError>) -> Result<Option<T>, String> {
        match answer {
            Ok(answer) => Ok(Some(answer)),
            Err(error) if error.code().status() < 500 => {
                self.tell(&format!("refused: {}", error.code()));
                Ok(None)
            }
            Err(error) => Err(::cluster::chain(&error)),
        }
    }

    /// The release that was last launched in a cluster, of those in the database.
    async fn latest(&self, cluster: ClusterName) -> Result<Option<ReleaseView>, String> {
        let Some(id) = self.cluster(cluster).ledger().wish().release.clone() else {
            return Ok(None);
        };
        let release = self.server.releases.release(&caller(), &id).await;
        release.map(Some).map_err(|error| ::cluster::chain(&error))
    }

    fn cluster(&self, name: &str) -> &Cluster {
        self.clusters.iter().find(|it| it.name == name).unwrap()
    }

    /// A tag that no other image has.
    fn build(&mut self, prefix: &str) -> String {
        self.builds += 1;
        format!("{prefix}{}", self.builds)
    }

    fn tell(&mut self, line: &str) {
        self.story.push(format!("{:11}{line}", ""));
    }
}

pub(crate) fn caller() -> Caller {
    Caller::unrestricted("oncall", Through::Api)
}

pub(crate) fn call() -> Call {
    Call::new(caller(), "simulation")
}

fn bedrock_yaml(script: &Script) -> String {
    let Script { kind, clusters, .. } = script;
    let first = &clusters[..usize::from(script.staggered)];
    format!(
        "images:
  app: {{dockerfile: Dockerfile}}
services:
  web:
    kind: {kind:?}
    disruption_policy: {{max_unavailable: 50%}}
    containers: [{{image: app}}]
    stages:
      prod:
        clusters: {clusters:?}
        replicas: 2
        orchestration:
          phases: {PHASES:?}
          first_clusters: {first:?}
          progress_deadline_seconds: 30
"
    )
}
