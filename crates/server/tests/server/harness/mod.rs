//! A release service with embedded clusters, each with an operator and its webhook.

mod cluster;
mod database;

use std::collections::BTreeMap;
use std::time::Duration;

use ::cluster::Clock;
use release::model::{
    LaunchRequest, ListQuery, ReasonCode, ReleaseEvent, ReleaseState, ReleaseVerb, ReleaseView,
    Through, VerbRequest, VerbResponse,
};
use release::settings::{ClusterSettings, ReleaseTimings};
use release::{Call, Caller, ErrorCode, ReleaseSettings};
use server::{Database, Fleet, Releases, ServiceError};
use support::tokio_clock;
use tokio::task::JoinHandle;

pub(crate) use cluster::{Interference, TestCluster, is_review, is_write};
pub(crate) use database::{TestDatabase, on_both_databases};

pub(crate) const PATIENCE: Duration = Duration::from_secs(120);
pub(crate) const POLL: Duration = Duration::from_millis(50);

pub(crate) struct Rig {
    pub releases: Releases,
    pub database: TestDatabase,
    clusters: BTreeMap<String, TestCluster>,
    driver: JoinHandle<()>,
}

impl Rig {
    pub(crate) async fn start(clusters: &[&str]) -> Self {
        Self::with(clusters, |_| {}).await
    }

    pub(crate) async fn with(clusters: &[&str], change: impl FnOnce(&mut ReleaseSettings)) -> Self {
        Self::on(TestDatabase::sqlite(), clusters, change).await
    }

    pub(crate) async fn on(
        database: TestDatabase,
        names: &[&str],
        change: impl FnOnce(&mut ReleaseSettings),
    ) -> Self {
        let mut settings = settings();
        change(&mut settings);
        let mut clusters = BTreeMap::new();
        for name in names {
            clusters.insert((*name).to_owned(), TestCluster::start().await);
        }
        Self::over(database, clusters, settings).await
    }

    /// A service for clusters that exist already.
    pub(crate) async fn over(
        database: TestDatabase,
        clusters: BTreeMap<String, TestCluster>,
        settings: ReleaseSettings,
    ) -> Self {
        let releases = open(settings, &database, &clusters).await;
        let driver = tokio::spawn(releases.clone().run(std::future::pending()));
        Self { releases, database, clusters, driver }
    }

    /// Stops the service wherever it is, without a shutdown.
    pub(crate) async fn kill(&mut self) {
        if !self.driver.is_finished() {
            self.driver.abort();
            let _ = (&mut self.driver).await;
        }
        self.releases.database().close().await;
    }

    /// Kills the service and starts another on the same database, with empty caches.
    pub(crate) async fn restart(&mut self) {
        self.restart_with(|_| {}).await;
    }

    pub(crate) async fn restart_with(&mut self, change: impl FnOnce(&mut ReleaseSettings)) {
        self.kill().await;
        let mut settings = self.releases.settings().clone();
        change(&mut settings);
        self.releases = open(settings, &self.database, &self.clusters).await;
        self.driver = tokio::spawn(self.releases.clone().run(std::future::pending()));
    }

    /// Another service on the same database and clusters. The caller runs it.
    pub(crate) async fn replica(&self) -> Releases {
        open(self.releases.settings().clone(), &self.database, &self.clusters).await
    }

    pub(crate) fn cluster(&self, name: &str) -> &TestCluster {
        &self.clusters[name]
    }

    /// Adds the hash of the current plan.
    pub(crate) async fn planned(&self, request: LaunchRequest) -> LaunchRequest {
        let plan = self.releases.plan(&caller(), &request).await.unwrap();
        LaunchRequest { plan: Some(plan.hash), ..request }
    }

    pub(crate) async fn launch(&self, request: LaunchRequest) -> ReleaseView {
        eventually("a stable plan", async || {
            match self.releases.launch(&call(), &self.planned(request.clone()).await).await {
                Err(error) if error.code() == ErrorCode::PlanChanged => None,
                launched => Some(launched.unwrap()),
            }
        })
        .await
    }

    /// Launches in a single phase and waits for the end.
    pub(crate) async fn install(&self, request: LaunchRequest) -> ReleaseView {
        let id = self.launch(LaunchRequest { phases: vec![100], ..request }).await.id;
        self.until_all(&id, ReasonCode::Succeeded).await
    }

    pub(crate) async fn verb(&self, id: &str, verb: ReleaseVerb) -> VerbResponse {
        self.try_verb(id, verb).await.unwrap()
    }

    pub(crate) async fn try_verb(
        &self,
        id: &str,
        verb: ReleaseVerb,
    ) -> Result<VerbResponse, ServiceError> {
        let from_phase = Some(self.releases.release(&caller(), id).await?.phase);
        self.releases
            .verb(&call(), id, verb, &VerbRequest { from_phase, ..VerbRequest::default() })
            .await
    }

    pub(crate) async fn until(
        &self,
        id: &str,
        reached: impl Fn(&ReleaseView) -> bool,
    ) -> ReleaseView {
        let release = tokio_clock::poll(PATIENCE, Duration::from_millis(100), async || {
            let release = self.releases.release(&caller(), id).await.unwrap();
            if reached(&release) { Ok(release) } else { Err(release.targets) }
        });
        release.await.unwrap_or_else(|targets| panic!("the release is stuck: {targets:?}"))
    }

    /// Waits until every target has this reason.
    pub(crate) async fn until_all(&self, id: &str, code: ReasonCode) -> ReleaseView {
        self.until(id, |release| release.targets.iter().all(|target| target.reason.code == code))
            .await
    }

    pub(crate) async fn until_states(&self, id: &str, states: &[ReleaseState]) -> ReleaseView {
        self.until(id, |release| release.targets.iter().map(|target| &target.state).eq(states))
            .await
    }

    /// The first 200 events.
    pub(crate) async fn events(&self) -> Vec<ReleaseEvent> {
        let query = ListQuery { after: Some(0), limit: Some(200), ..ListQuery::default() };
        self.releases.events(&caller(), &query).await.unwrap().items
    }
}

impl Drop for Rig {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

async fn open(
    settings: ReleaseSettings,
    database: &TestDatabase,
    clusters: &BTreeMap<String, TestCluster>,
) -> Releases {
    let fleet = Fleet::new(Clock::system(), settings.timings);
    for (name, cluster) in clusters {
        let listed = settings.clusters.iter().find(|it| it.name == *name).cloned();
        fleet.insert(
            ClusterSettings { name: name.clone(), ..listed.unwrap_or_default() },
            cluster.service_client(),
        );
    }
    let database = Database::open(&database.location).await.unwrap();
    Releases::new(settings, database, fleet, Clock::system()).await.unwrap()
}

pub(crate) fn settings() -> ReleaseSettings {
    let timings = ReleaseTimings {
        tick: Duration::from_millis(100),
        retry: Duration::from_millis(400),
        ..ReleaseTimings::default()
    };
    ReleaseSettings { timings, ..ReleaseSettings::new("http://127.0.0.1:8088") }
}

pub(crate) fn caller() -> Caller {
    Caller::unrestricted("oncall", Through::Api)
}

pub(crate) fn call() -> Call {
    Call::new(caller(), "test")
}

/// A StatefulSet of 4 Pods in `dev`. `broken` or `crash` in the version does that to the image.
pub(crate) fn request(service: &str, version: &str, clusters: &[&str]) -> LaunchRequest {
    let bedrock = format!(
        "images:
  app: {{dockerfile: Dockerfile}}
services:
  {service}:
    kind: StatefulSet
    disruption_policy: {{max_unavailable: 50%}}
    containers: [{{image: app}}]
    stages:
      dev:
        orchestration: {{phases: [1, 50, 100]}}
        clusters: {clusters:?}
        replicas: 4
"
    );
    LaunchRequest {
        service: service.to_owned(),
        stage: "dev".to_owned(),
        version: Some(version.to_owned()),
        bedrock: Some(bedrock),
        images: [("app".to_owned(), format!("registry.example.com/app:{version}"))].into(),
        ..LaunchRequest::default()
    }
}

/// Replaces text in a request's `bedrock.yaml`.
pub(crate) fn edited(request: LaunchRequest, from: &str, to: &str) -> LaunchRequest {
    let bedrock = request.bedrock.filter(|text| text.contains(from)).unwrap().replace(from, to);
    LaunchRequest { bedrock: Some(bedrock), ..request }
}

pub(crate) async fn eventually<T>(what: &str, mut check: impl AsyncFnMut() -> Option<T>) -> T {
    let attempt = async || check().await.ok_or(());
    let value = tokio_clock::poll(PATIENCE, POLL, attempt);
    value.await.unwrap_or_else(|()| panic!("timed out waiting for {what}"))
}
