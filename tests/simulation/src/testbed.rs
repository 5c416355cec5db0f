//! The setup of one run: a cluster, one or two operators, faults, crashes, and a request recorder.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use controller::ControllerSettings;
use controller::admission::Webhook;
use fakeservices::Services;
use rehearsal::harness::{APPLY, send};
use simcluster::behaviour::View;
use simcluster::fault::{FaultPlan, Faults, Rates, When};
use simcluster::json::{Value, json};
use simcluster::object::{Object, PODS};

use crate::harness::{Harness, Operator};
use crate::pods::{self, NAMESPACE};
use crate::recorder::{RequestRecorder, WriteCheck};
use crate::services::integrations;

/// Which faults a run injects.
#[derive(Clone, Debug)]
pub enum FaultMode {
    /// None.
    None,
    /// Each kind at this rate, from this seed.
    Rate(u64, f64),
    /// One crash of the operator, at its n-th write.
    Crash(u64, When),
}

/// The result of a run.
#[derive(Debug)]
pub struct Report {
    /// Promises broken, and ends not reached.
    pub broken: Vec<String>,
    /// Every request of the operator.
    pub log: Vec<String>,
    /// Requests by kind.
    pub kinds: BTreeMap<String, u64>,
    /// Writes of the operator.
    pub writes: u64,
    /// The virtual time that it took.
    pub took: Duration,
    /// Where the Pods and the rollout ended.
    pub end: String,
}

impl Report {
    /// How many writes there were up to the last that is not about the lease.
    pub fn writes_until_done(&self) -> u64 {
        let is_write = |line: &&String| {
            let method = line.split(' ').nth(1).unwrap_or_default();
            method != "GET"
        };
        let writes: Vec<&String> = self.log.iter().filter(is_write).collect();
        let last = writes.iter().rposition(|line| !line.contains("/leases")).unwrap_or(0);
        u64::try_from(last + 1).unwrap_or(u64::MAX)
    }
}

/// A cluster with its operators and their faults.
pub struct Testbed {
    /// The cluster.
    pub harness: Harness,
    /// Records the operators' requests.
    pub recorder: RequestRecorder,
    /// Faults in the operator's requests.
    pub faults: Faults,
    /// Faults in the standby's requests.
    pub standby_faults: Faults,
    /// Promises broken so far, other than those that the recorder found.
    pub broken: Vec<String>,
    /// The systems outside the cluster.
    pub services: Services,
    /// The feature gates of the operators that start from now on.
    pub gates: controller::Gates,
    /// How long those operators wait for the answer to an eviction. At zero, a whole group goes in one instant.
    pub(crate) eviction_time: Duration,
    client: kube::Client,
    operator: Option<Operator>,
    standby: Option<Operator>,
    starts: u32,
    /// The admission service that answers the webhooks now, if any.
    webhook: Arc<Mutex<Option<Webhook>>>,
}

impl Testbed {
    /// An empty cluster, with or without Kruise, and no operator yet.
    pub async fn new(seed: u64, kruise: bool, fault_mode: &FaultMode, check: WriteCheck) -> Self {
        let harness = Harness::with(seed, |options| options.kruise = kruise).await;
        let server = Arc::clone(harness.cluster.server());
        let recorder = RequestRecorder::new(server, harness.clock.clone(), Some(check));
        let plan = match fault_mode {
            FaultMode::Rate(seed, rate) => FaultPlan::new(*seed, Rates::all(*rate)),
            _ => FaultPlan::new(seed, Rates::NONE),
        };
        let faults = Faults::new(plan.clone());
        let standby_faults = Faults::new(FaultPlan { seed: !plan.seed, ..plan });
        if let FaultMode::Crash(number, when) = fault_mode {
            faults.crash_at(*number, *when);
        }
        let client = harness.client();
        Self {
            harness,
            recorder,
            faults,
            standby_faults,
            broken: Vec::new(),
            services: Services::default(),
            gates: controller::Gates::default(),
            eviction_time: Duration::ZERO,
            client,
            operator: None,
            standby: None,
            starts: 0,
            webhook: Arc::default(),
        }
    }

    /// The result of the run; `end` describes its final state.
    pub fn report(mut self, began: tokio::time::Instant, end: String) -> Report {
        let mut recording = self.recorder.recording();
        let twice = recording.evicted.iter().filter(|(_, times)| **times > 1);
        let mut broken: Vec<String> = twice
            .map(|(uid, times)| format!("evicted {times} times while it stood: {uid}"))
            .collect();
        broken.append(&mut recording.broken);
        let (log, kinds) =
            (std::mem::take(&mut recording.log), std::mem::take(&mut recording.kinds));
        drop(recording);
        broken.append(&mut self.broken);
        Report { broken, log, kinds, writes: self.faults.writes(), took: began.elapsed(), end }
    }

    /// Starts the operator under a new identity.
    pub fn start_operator(&mut self) {
        self.operator = Some(self.spawn_operator("operator", &self.faults.clone()));
    }

    /// Starts the other operator, which waits for the lease.
    pub fn start_standby(&mut self) {
        self.standby = Some(self.spawn_operator("standby", &self.standby_faults.clone()));
    }

    fn spawn_operator(&mut self, who: &str, faults: &Faults) -> Operator {
        self.starts += 1;
        let router =
            self.recorder.at_client(faults.wrap(self.recorder.wrap(self.harness.router())));
        let eviction_time = self.eviction_time;
        let router = router.layer(from_fn(move |request: Request, next: Next| async move {
            let slow = request.uri().path().ends_with("/eviction") && !eviction_time.is_zero();
            let response = next.run(request).await;
            if slow {
                tokio::time::sleep(eviction_time).await;
            }
            response
        }));
        let settings = ControllerSettings {
            seed: self.harness.seed,
            gates: self.gates,
            ..ControllerSettings::default()
        };
        let identity = format!("{who}-{}", self.starts);
        self.harness.operator_integrated(router, &identity, settings, integrations(&self.services))
    }

    /// Lets time pass; an operator that crashes or loses its lease is restarted.
    pub async fn advance(&mut self, span: Duration) {
        let end = tokio::time::Instant::now() + span;
        loop {
            let tick = tokio::time::sleep_until(
                end.min(tokio::time::Instant::now() + Duration::from_secs(1)),
            );
            tokio::select! {
                biased;
                () = self.faults.crashed() => self.restart_operator().await,
                () = tick => {}
            }
            if self.operator.as_ref().is_some_and(Operator::has_ended) {
                self.restart_operator().await;
            }
            if self.standby.as_ref().is_some_and(Operator::has_ended) {
                self.start_standby();
            }
            if tokio::time::Instant::now() >= end {
                return;
            }
        }
    }

    /// Kills the operator and the standby.
    pub(crate) async fn kill_operators(&mut self) {
        for operator in [self.operator.take(), self.standby.take()].into_iter().flatten() {
            operator.kill().await;
        }
    }

    /// Kills the operator and starts another.
    pub async fn restart_operator(&mut self) {
        if let Some(operator) = self.operator.take() {
            operator.kill().await;
        }
        self.start_operator();
    }

    /// Evicts a Pod, as a drain does.
    pub async fn evict(&mut self, pod: &str) {
        let eviction = json!({
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod, "namespace": "default"},
        });
        let path = format!("/api/v1/namespaces/default/pods/{pod}/eviction");
        self.send_as_user("POST", &path, eviction).await;
    }

    /// A request of a user.
    pub async fn send_as_user(&mut self, method: &str, path: &str, body: Value) {
        if let Err(error) = send(&self.client, method, path, &body).await {
            // A Pod that is already gone, a name that is taken, a budget without room.
            let known = matches!(&*error, kube::Error::Api(status) if [404, 409, 429].contains(&status.code));
            if !known {
                self.broken.push(format!("the cluster refuses {method} {path}: {error}"));
            }
        }
    }

    /// A request that may have to wait for the webhook; whether it was taken.
    pub async fn try_send(&mut self, method: &str, path: &str, body: &Value) -> bool {
        match send(&self.client, method, path, body).await {
            Ok(_) => true,
            Err(error) => {
                let text = error.to_string();
                if !text.contains("webhook") {
                    self.broken.push(format!("the cluster refuses {method} {path}: {text}"));
                }
                false
            }
        }
    }

    /// A server-side apply that never forces, as Helm 4 sends it; the refusal, if there is one.
    pub(crate) async fn apply(&self, path: &str, manifest: &Value) -> Option<String> {
        let answer =
            send(&self.client, APPLY, &format!("{path}?fieldManager=helm"), manifest).await;
        answer.err().map(|error| error.to_string())
    }

    /// The admission service of the running operator.
    pub fn admission(&self) -> Option<Webhook> {
        self.operator.as_ref().map(|operator| operator.admission.clone())
    }

    /// Registers the webhooks. Nobody answers them before [`Self::serve_webhook`].
    pub async fn register_webhooks(&self) {
        let webhook = Arc::clone(&self.webhook);
        let current = move || webhook.lock().expect("no holder panics").clone();
        self.harness.admit_by_current(current).await;
    }

    /// Lets the running operator answer the webhooks, or nobody.
    pub fn serve_webhook(&self, serves: bool) {
        *self.webhook.lock().expect("no holder panics") = self.admission().filter(|_| serves);
    }

    /// The Rollout or StatefulsetRollout as it is stored, or null.
    pub fn rollout(&self) -> Object {
        pods::rollout(&*self.recorder.server.view()).cloned().unwrap_or_default()
    }

    /// All Pods of the namespace.
    pub fn pods(&self) -> Vec<Object> {
        self.recorder.server.view().list(&PODS, Some(NAMESPACE)).cloned().collect()
    }

    /// Notes a broken promise, with the time and the rollout's status.
    pub(crate) fn fail(&mut self, what: &str) {
        self.broken.push(format!("{} {what}: {}", self.recorder.now(), self.rollout()["status"]));
    }

    /// How many operators were started: another number means another admission service.
    pub fn starts(&self) -> u32 {
        self.starts
    }

    /// No more faults.
    pub fn stop_faults(&self) {
        self.faults.set_rates(Rates::NONE);
        self.standby_faults.set_rates(Rates::NONE);
    }

    /// Ten minutes in which the only requests allowed are watches and lease renewals.
    pub async fn expect_idle(&mut self) {
        let requests = self.recorder.recording().log.len();
        self.services.take_requests();
        self.advance(Duration::from_secs(600)).await;
        for (service, requests) in self.services.take_requests() {
            self.broken.push(format!("stillness: {requests} requests to {service:?}"));
        }
        let recording = self.recorder.recording();
        let noise: Vec<String> = recording
            .log
            .iter()
            .skip(requests)
            .filter(|line| !line.contains("watch=") && !line.contains("/leases/"))
            .cloned()
            .collect();
        drop(recording);
        self.broken.extend(noise.into_iter().map(|line| format!("stillness: {line}")));
    }
}
