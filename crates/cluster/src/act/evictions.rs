//! Sends a group's evictions, overlapping and paced.
//!
//! The API server charges each eviction to the budget's status. If anyone else has just written that, it
//! sleeps for 500 ms and tries again. Evictions sent all at once would collide with each other, and sent one
//! after another they would each wait for those that sleep. The budget's controller also writes that
//! status, just after each eviction. So the next one is sent when the previous one is answered and the
//! controller has confirmed it, or when either is overdue.

use std::time::Duration;

use engine::action::Victim;
use engine::world::Refusal;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use objects::subject::WorkloadKey;
use tokio::time::{Instant, sleep, timeout_at};
use tracing::{Instrument, debug};

use super::work::ActionRun;
use super::{ActReport, ApiClient};
use crate::act::disrupt::{Disruption, Removal, disrupt};
use crate::cache::Caches;

/// The longest wait for an answer before the next eviction is sent: one that does not sleep takes less.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(70);

/// The longest wait after that answer for the budget's controller to confirm the eviction.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_millis(30);

/// With this many evictions unanswered, the server is not asleep but overloaded, and the next one waits.
const MOST_UNANSWERED: usize = 16;

/// How long the workload's controller has to see a partition. After that a later reconcile evicts the Pods.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(1);

/// How often the caches are asked while a controller is awaited.
const CACHE_POLL: Duration = Duration::from_millis(2);

/// The evictions that an action left without an answer. Each yields the report of its one Pod.
pub type LateAnswers = FuturesUnordered<BoxFuture<'static, ActReport>>;

impl ActionRun<'_> {
    /// Removes Pods in their order, and stops at a refusal that would apply to the next Pod too.
    pub(super) async fn disrupt(&mut self, caches: &Caches, pods: &[Victim], way: Removal) {
        let namespace = self.subject.key.namespace.clone();
        for (sent, pod) in pods.iter().enumerate() {
            while self.report.late.len() >= MOST_UNANSWERED {
                self.next_answer().await;
            }
            // Evicting a Pod that was replaced would cost the budget a slot, although the request fails.
            if caches.has_left(&namespace, pod) {
                continue;
            }
            if self.report.ends_group() || !self.may() {
                return self.leave(&pods[sent..]);
            }
            let request = request(self.api_client.clone(), namespace.clone(), pod.clone(), way);
            self.report.unanswered.insert(pod.uid.clone());
            self.report.late.push(request.in_current_span().boxed());
            let deadline = Instant::now() + ANSWER_TIMEOUT;
            while self.report.unanswered.contains(&pod.uid)
                && timeout_at(deadline, self.next_answer()).await.is_ok()
            {}
            let charged = way == Removal::Evict && self.report.accepted.contains(&pod.uid);
            if charged && sent + 1 < pods.len() {
                self.await_confirmation(caches, &namespace, pod).await;
            }
        }
    }

    async fn await_confirmation(&mut self, caches: &Caches, namespace: &str, pod: &Victim) {
        let deadline = Instant::now() + CONFIRMATION_TIMEOUT;
        while caches.is_eviction_unconfirmed(namespace, pod) && Instant::now() < deadline {
            // An earlier refusal that arrives meanwhile ends the group.
            tokio::select! { biased;
                Some(answer) = self.report.late.next() => self.report.add_answer(answer),
                () = sleep(CACHE_POLL) => {}
            }
        }
    }

    /// Evicts the Pods that a write to the workload has opened, once its controller has seen that write.
    /// `generation` is the workload's after the write; `None` if the write was not made.
    pub(super) async fn evict_opened(
        &mut self,
        caches: &Caches,
        workload: &WorkloadKey,
        generation: Option<i64>,
        pods: &[Victim],
    ) {
        let Some(generation) = generation.filter(|_| !pods.is_empty()) else {
            return self.leave(pods);
        };
        let deadline = Instant::now() + CONTROLLER_TIMEOUT;
        while !caches.is_observed(workload, generation) {
            if Instant::now() >= deadline {
                return self.leave(pods);
            }
            sleep(CACHE_POLL).await;
        }
        self.disrupt(caches, pods, Removal::Evict).await;
    }

    async fn next_answer(&mut self) {
        if let Some(answer) = self.report.late.next().await {
            self.report.add_answer(answer);
        }
    }

    fn leave(&mut self, pods: &[Victim]) {
        let left = pods.iter().map(|pod| (pod.uid.clone(), Refusal::NotTried));
        self.report.refused.extend(left);
    }
}

impl ActReport {
    fn add_answer(&mut self, answer: Self) {
        self.unanswered.retain(|uid| Some(uid) != answer.answered.as_ref());
        self.accepted.extend(answer.accepted);
        self.refused.extend(answer.refused);
        self.refusal = self.refusal.take().or(answer.refusal);
        self.hold_until = self.hold_until.max(answer.hold_until);
        self.failed = self.failed.take().or(answer.failed);
    }

    fn ends_group(&self) -> bool {
        self.failed.is_some() || self.refused.values().any(|refusal| *refusal != Refusal::Gone)
    }
}

async fn request(api_client: ApiClient, namespace: String, pod: Victim, way: Removal) -> ActReport {
    let disruption = disrupt(&api_client.client, &namespace, &pod, way).await;
    debug!(pod = pod.name, ?disruption, "requested a Pod's removal");
    let (uid, now) = (pod.uid, api_client.clock.now());
    let mut report =
        ActReport { acted_at: Some(now), answered: Some(uid.clone()), ..ActReport::default() };
    match disruption {
        Ok(Disruption::Accepted) => report.accepted = [uid].into(),
        Ok(Disruption::Refused { refusal, retry_after }) => {
            report.refusal =
                Some((uid.clone(), refusal.clone())).filter(|_| refusal != Refusal::Gone);
            if matches!(refusal, Refusal::Overloaded(_)) {
                report.hold(retry_after, now);
            }
            report.refused = [(uid, refusal)].into();
        }
        Err(error) => {
            report.refusal = Some((uid, Refusal::Failed(error.to_string())));
            report.failed = Some(error);
        }
    }
    report
}
