//! The task that watches Consul: one watch for each service that any active rollout names.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cluster::backoff::Backoff;
use cluster::cache::readings::Reading;
use consul::{Consul, HealthWatch, QueryError, ServiceHealth, ServiceKey};
use futures::stream::{self, AbortHandle, BoxStream, SelectAll, Stream, StreamExt};
use jiff::SignedDuration;
use objects::{Front, Subject};
use tracing::warn;

use crate::{Context, Inbox};

/// How long a reading is trusted. A working watch confirms it about twice in this time.
pub(crate) const MAX_AGE: SignedDuration = SignedDuration::from_secs(60);

type QueryResult = Result<ServiceHealth, QueryError>;

struct SharedWatch {
    rollouts: BTreeSet<Subject>,
    abort: AbortHandle,
}

struct Watches {
    consul: Consul,
    context: Context,
    services: BTreeMap<ServiceKey, SharedWatch>,
    results: SelectAll<BoxStream<'static, (ServiceKey, QueryResult)>>,
    /// Differs for each watch, so that they do not all retry at once.
    seed: u64,
}

pub(crate) async fn run(consul: Consul, context: Context, mut inbox: Inbox) {
    let seed = context.settings.seed;
    let mut watches =
        Watches { consul, context, services: BTreeMap::new(), results: SelectAll::new(), seed };
    loop {
        tokio::select! {
            biased;
            subject = inbox.next() => match subject {
                Some(subject) => watches.subscribe(&subject),
                None => return,
            },
            Some((service, result)) = watches.results.next() => watches.report(service, result),
        }
    }
}

impl Watches {
    /// Starts and stops watches to match what `rollout` needs now.
    fn subscribe(&mut self, rollout: &Subject) {
        if rollout.front != Front::StatefulsetRollout {
            return;
        }
        let triggers = &self.context.triggers;
        let wanted = triggers.caches.wanted_services(&rollout.key);
        self.services.retain(|service, watch| {
            if !wanted.contains(service) {
                watch.rollouts.remove(rollout);
            }
            if watch.rollouts.is_empty() {
                watch.abort.abort();
                triggers.caches.forget_service(service);
            }
            !watch.rollouts.is_empty()
        });
        for service in wanted {
            let watch = self.services.entry(service.clone()).or_insert_with(|| {
                self.seed = self.seed.wrapping_add(1);
                let watch = HealthWatch::new(self.consul.clone(), service.clone());
                let (results, abort) = stream::abortable(results(watch, Backoff::new(self.seed)));
                self.results.push(results.map(move |result| (service.clone(), result)).boxed());
                SharedWatch { rollouts: BTreeSet::new(), abort }
            });
            // A running watch has a reading already, and may not report again for a while.
            if watch.rollouts.insert(rollout.clone()) && watch.rollouts.len() > 1 {
                triggers.wake(rollout.clone());
            }
        }
    }

    fn report(&self, service: ServiceKey, value: QueryResult) {
        let Context { triggers, clock, metrics, .. } = &self.context;
        let Some(watch) = self.services.get(&service) else { return };
        if let Err(error) = &value {
            metrics.error("consul");
            warn!(service = service.name, %error, "cannot read a service's health");
        }
        triggers.caches.report_service(service, Reading { at: clock.now(), value });
        for rollout in &watch.rollouts {
            triggers.wake(rollout.clone());
        }
    }
}

/// The results of a watch, with a backoff after each error.
fn results(watch: HealthWatch, backoff: Backoff) -> impl Stream<Item = QueryResult> {
    stream::unfold((watch, backoff, Duration::ZERO), |(mut watch, mut backoff, pause)| async move {
        tokio::time::sleep(pause).await;
        let result = watch.next().await;
        let pause = if result.is_ok() {
            backoff.reset();
            Duration::ZERO
        } else {
            backoff.pause()
        };
        Some((result, (watch, backoff, pause)))
    })
}
