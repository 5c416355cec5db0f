//! The time between evictions: with an API server that is slow to answer, and with `--reconcile-interval`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use controller::ControllerSettings;
use jiff::SignedDuration;
use simcluster::json::{Value, json};
use simulation::rollout::kind::Kind;
use simulation::rollout::script::{self, Start};
use simulation::rollout::snapshot::Snapshot;
use simulation::{Harness, in_virtual_time, send, wait_for};

const ROLLOUTS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";
const BUDGETS: &str = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";

/// The virtual time to update 100 Pods, 25 at once, if every third eviction and every label is delayed.
async fn release(eviction: Duration, label: Duration) -> Duration {
    let harness = Harness::with(1, |options| options.start_up = SignedDuration::from_secs(5)).await;
    let evictions = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&evictions);
    let slow = harness.router().layer(from_fn(move |request: Request, next: Next| {
        let path = request.uri().path();
        let delay = if path.ends_with("/eviction") {
            eviction * u32::from(counted.fetch_add(1, Ordering::Relaxed).is_multiple_of(3))
        } else {
            label * u32::from(request.method() == "PATCH" && path.contains("/pods/"))
        };
        async move {
            tokio::time::sleep(delay).await;
            next.run(request).await
        }
    }));
    let operator = harness.operator(slow, "one", ControllerSettings::default());
    harness.admit_by(operator.admission.clone()).await;
    let start = Start {
        kind: Kind::named("StatefulSet").expect("a kind"),
        replicas: 100,
        management: "Parallel",
        strategy: json!({"type": "RollingUpdate"}),
        budget: None,
        min_ready: 0,
        steps: json!([{"replicas": "100%"}]),
        back_in_batches: false,
        rollout_id: false,
        standby: false,
        min_ready_gate: false,
        applier: false,
        rolls_back: false,
    };
    let client = harness.client();
    let request = async |method: &str, path: &str, body: Value| {
        send(&client, method, path, &body).await.expect("the cluster takes it");
    };
    request("POST", &start.kind.path(), script::workload(&start, "app:v1")).await;
    request("POST", BUDGETS, script::budget(&start, &json!("25%"))).await;
    request("POST", ROLLOUTS, script::rollout(&start)).await;
    super::wait(60).await;
    let (began, set) = (tokio::time::Instant::now(), format!("{}/web", start.kind.path()));
    request("PATCH", &set, script::image(&start, "app:v2")).await;
    super::wait(10).await;
    let done = || async {
        let snapshot = Snapshot::read(harness.cluster.server());
        (snapshot.updated(), snapshot.ready()) == (100, 100)
    };
    wait_for(Duration::from_secs(600), done).await.expect("the release ends");
    assert!((90..=100).contains(&evictions.load(Ordering::Relaxed)), "none is repeated");
    began.elapsed()
}

#[test]
#[ignore = "slow"]
fn sleeping_evictions_and_slow_labels_hold_up_no_other_pod() {
    let took = |eviction, label| {
        in_virtual_time(release(Duration::from_millis(eviction), Duration::from_millis(label)))
    };
    let (plain, sleeping, labels) = (took(0, 0), took(500, 0), took(0, 5000));
    // One after another, the 34 that sleep would take 17 s.
    assert!(sleeping < plain + Duration::from_secs(4), "{sleeping:?} against {plain:?}");
    assert!(labels < plain + Duration::from_secs(1), "{labels:?} against {plain:?}");
}

/// The time between the evictions of two Pods that go one at a time and start in 1 s.
async fn gap(interval: SignedDuration) -> Duration {
    let harness = Harness::with(1, |options| options.start_up = SignedDuration::from_secs(1)).await;
    let (sent, mut times) = tokio::sync::mpsc::unbounded_channel();
    let router = harness.router().layer(from_fn(move |request: Request, next: Next| {
        if request.uri().path().ends_with("/eviction") {
            sent.send(tokio::time::Instant::now()).expect("the test listens");
        }
        next.run(request)
    }));
    let mut settings = ControllerSettings::default();
    settings.engine.interval = interval;
    let _operator = harness.operator(router, "one", settings);
    super::request(
        &harness,
        "POST",
        super::STATEFULSET_ROLLOUTS,
        super::statefulset_rollout("app:v1"),
    )
    .await;
    super::wait(30).await;
    let (path, update) =
        (format!("{}/web", super::STATEFULSET_ROLLOUTS), super::statefulset_rollout("app:v2"));
    super::request(&harness, "PATCH", &path, update).await;
    super::wait(60).await;
    let first = times.try_recv().expect("an eviction");
    times.try_recv().expect("an eviction") - first
}

#[test]
fn the_next_pod_goes_when_the_last_is_ready_unless_an_interval_is_set() {
    let [unset, set] =
        [0, 7].map(|seconds| in_virtual_time(gap(SignedDuration::from_secs(seconds))));
    assert!((1000..2000).contains(&unset.as_millis()), "{unset:?}");
    assert_eq!(set.as_secs(), 7);
}
