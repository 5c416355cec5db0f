//! Watches a kind only while somebody needs it, so that its CRD and permission matter only to those who ask.

use std::marker::PhantomData;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, join};
use kube::Client;
use objects::source::{Source, Watched};
use tokio::sync::Notify;
use tokio::sync::watch::Sender;
use tracing::{info, warn};

use super::{WatchUpdate, watch};
use crate::backoff::Backoff;

/// How long work waits for an advisory kind. It is enough for three retries.
const PATIENCE: Duration = Duration::from_secs(10);

/// The switch of one watch.
pub(crate) struct OnDemand<T> {
    needed: Sender<bool>,
    kind: PhantomData<fn() -> T>,
}

/// What to watch.
pub(crate) struct WatchRequest {
    client: Client,
    source: Source,
    namespace: Option<String>,
    seed: u64,
    advisory: bool,
}

/// What an [`OnDemand`] tells its store.
pub(crate) enum WatchReport<T> {
    Update(WatchUpdate<T>),
    /// The time for the first list of an advisory kind is over.
    Overdue,
    /// Nobody needs the kind any more, so what is stored goes stale.
    Stopped,
}

/// Not generic, so that each kind's watch is compiled once.
type OnReport<'a, T> = dyn Fn(WatchReport<T>) + Send + Sync + 'a;

impl<T> Default for OnDemand<T> {
    fn default() -> Self {
        Self { needed: Sender::new(false), kind: PhantomData }
    }
}

impl<T: Watched> OnDemand<T> {
    /// Starts or stops the watch.
    pub(crate) fn set_needed(&self, now: bool) {
        self.needed.send_if_modified(|needed| std::mem::replace(needed, now) != now);
    }

    /// Watches whenever the kind is needed. Runs until dropped.
    pub(crate) fn run(
        &self,
        request: WatchRequest,
        report: Box<OnReport<'static, T>>,
    ) -> BoxFuture<'static, ()> {
        let mut needed = self.needed.subscribe();
        async move {
            while needed.wait_for(|needed| *needed).await.is_ok() {
                tokio::select! {
                    biased;
                    _ = needed.wait_for(|needed| !needed) => {}
                    () = request.run(&*report) => {}
                }
                info!("no rollout needs {} any more", request.source.title);
                report(WatchReport::Stopped);
            }
        }
        .boxed()
    }
}

impl WatchRequest {
    pub(crate) fn new(client: &Client, source: Source, namespace: Option<&str>, seed: u64) -> Self {
        let namespace = namespace.map(str::to_owned);
        Self { client: client.clone(), source, namespace, seed, advisory: false }
    }

    /// For a kind without which releases go on.
    pub(crate) fn advisory(self) -> Self {
        Self { advisory: true, ..self }
    }

    /// Lists and watches until dropped.
    pub(crate) async fn run<T: Watched>(&self, report: &OnReport<'_, T>) {
        info!("watching {}", self.source.title);
        let limit = async {
            if self.advisory {
                tokio::time::sleep(PATIENCE).await;
                report(WatchReport::Overdue);
            }
        };
        join(self.follow(report), limit).await;
    }

    /// Lists and watches until `is_last` says so of an update.
    pub(crate) async fn until<T: Watched>(
        &self,
        is_last: &mut (dyn FnMut(WatchUpdate<T>) -> bool + Send),
    ) {
        let ended = Notify::new();
        let on_update = |update| {
            if is_last(update) {
                ended.notify_one();
            }
        };
        let (client, namespace) = (self.client.clone(), self.namespace.clone());
        tokio::select! {
            biased;
            () = ended.notified() => {}
            () = watch(client, self.source, namespace, self.seed, on_update) => {}
        }
    }

    /// Starts with a new list after each refusal: a watch that is merely open again may yet be refused.
    async fn follow<T: Watched>(&self, report: &OnReport<'_, T>) {
        let mut backoff = Backoff::new(self.seed);
        let mut logged = false;
        loop {
            let mut listed = false;
            let mut is_refusal = |update: WatchUpdate<T>| {
                listed |= matches!(update, WatchUpdate::All(..));
                let refused = matches!(update, WatchUpdate::Broken { forbidden: true, .. });
                if refused && self.advisory && !std::mem::replace(&mut logged, true) {
                    warn!("may not watch {}; releases go on", self.source.title);
                }
                // The next list decides, or a role without `watch` would make findings come and go.
                if !(refused && self.advisory && listed) {
                    report(WatchReport::Update(update));
                }
                refused
            };
            self.until::<T>(&mut is_refusal).await;
            tokio::time::sleep(backoff.pause()).await;
        }
    }
}
