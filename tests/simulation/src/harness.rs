//! A rehearsal's cluster, with operators that hold elections and can be stopped or killed.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use axum::Router;
use cluster::{Durations, Elector};
use controller::admission::Webhook;
use controller::{Controller, ControllerSettings, Integrations, LeaseLost};
use futures::FutureExt;
use kube::Client;
use rehearsal::harness::EPOCH;
use simcluster::cluster::Options;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

/// An embedded cluster in virtual time, with as many operators on it as a test wants.
pub struct Harness(rehearsal::harness::Harness);

impl Deref for Harness {
    type Target = rehearsal::harness::Harness;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Harness {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl Harness {
    /// A cluster made from `seed`, driven in the background. Must be called inside a runtime.
    pub async fn start(seed: u64) -> Self {
        Self::with(seed, |_| {}).await
    }

    /// The same, with Kruise's workloads and their controllers.
    pub async fn with_kruise(seed: u64) -> Self {
        Self::with(seed, |options| options.kruise = true).await
    }

    /// The same, with its options changed.
    pub async fn with(seed: u64, change: impl FnOnce(&mut Options)) -> Self {
        let start = EPOCH.parse().expect("a timestamp");
        Self(rehearsal::harness::Harness::starting_at(start, seed, change).await)
    }

    /// An operator on `router`, with an election of its own under `identity`.
    pub fn operator(
        &self,
        router: Router,
        identity: &str,
        settings: ControllerSettings,
    ) -> Operator {
        self.operator_with(router, identity, settings, |_| {})
    }

    /// The same, connected to systems outside the cluster.
    pub fn operator_integrated(
        &self,
        router: Router,
        identity: &str,
        settings: ControllerSettings,
        integrations: Integrations,
    ) -> Operator {
        self.start_operator(router, identity, settings, integrations, |_| {})
    }

    /// The same, with background tasks that `prepare` adds.
    pub fn operator_with(
        &self,
        router: Router,
        identity: &str,
        settings: ControllerSettings,
        prepare: impl FnOnce(&mut Controller),
    ) -> Operator {
        self.start_operator(router, identity, settings, Integrations::default(), prepare)
    }

    fn start_operator(
        &self,
        router: Router,
        identity: &str,
        settings: ControllerSettings,
        integrations: Integrations,
        prepare: impl FnOnce(&mut Controller),
    ) -> Operator {
        let seed = settings.seed;
        let client = Client::new(router, "default");
        let durations = Durations::default();
        let (elector, leadership) = Elector::new(
            client.clone(),
            self.clock.clone(),
            identity,
            "kube-system",
            durations,
            seed,
        );
        let wiring = self.wiring(settings, integrations);
        let admission = wiring.webhook();
        let mut controller = wiring.controller(client, leadership, identity.to_owned(), seed);
        prepare(&mut controller);
        let stop = Arc::new(Notify::new());
        let stopped = Arc::clone(&stop);
        let task = tokio::spawn(async move {
            let ended = Arc::new(Notify::new());
            let release = Arc::clone(&ended);
            let election = elector.run(async move { release.notified().await }).fuse();
            let mut election = std::pin::pin!(election);
            let run = controller.run(async move { stopped.notified().await });
            let out = tokio::select! {
                biased;
                out = run => out,
                () = &mut election => Err(LeaseLost),
            };
            if out.is_ok() {
                ended.notify_one();
                election.await;
            }
            out
        });
        Operator { task, stop, admission }
    }
}

/// A running operator.
pub struct Operator {
    task: JoinHandle<Result<(), LeaseLost>>,
    stop: Arc<Notify>,
    /// Its admission service.
    pub admission: Webhook,
}

impl Operator {
    /// Kills it where it stands, as signal 9 does.
    pub async fn kill(self) {
        self.task.abort();
        let _ = self.task.await;
    }

    /// The same without waiting, for an operator whose owner lives on.
    pub fn abort(&self) {
        self.task.abort();
    }

    /// Asks it to stop, and waits until it has.
    pub async fn stop(self) -> Result<(), LeaseLost> {
        self.stop.notify_one();
        self.task.await.unwrap_or(Err(LeaseLost))
    }

    /// Whether it has ended by itself: it lost its lease.
    pub fn has_ended(&self) -> bool {
        self.task.is_finished()
    }
}
