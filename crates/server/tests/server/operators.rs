//! A missing operator is noticed from its Lease.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use http::StatusCode;
use jiff::SignedDuration;
use release::model::ReasonCode::{NoOperator, PhaseReached, RolledBack, Succeeded};
use release::model::ReleaseVerb::{Pause, Promote, Resume, Rollback};
use release::model::{LaunchRequest, ListQuery, ReleaseState};
use release::settings::ClusterSettings;
use serde_json::{Value, json};
use simulation::{Operator, send};

use crate::harness::{
    Interference, Rig, TestCluster, TestDatabase, caller, edited, eventually, request, settings,
};

/// The harness's operators have their Lease here.
pub(crate) const HOME: &str = "kube-system";

fn operator(cluster: &TestCluster, name: &str) -> Operator {
    let mut settings = controller::ControllerSettings::default();
    settings.engine.interval = SignedDuration::from_millis(100);
    settings.rollout.initial_wait = SignedDuration::ZERO;
    cluster.harness.operator(cluster.harness.router(), name, settings)
}

/// With a new webhook: the first one knows nothing of what has happened since.
pub(crate) async fn replace_operator(cluster: &TestCluster) -> Operator {
    for kind in ["validating", "mutating"] {
        let path = format!("/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations");
        send(&cluster.client, "DELETE", &path, &Value::Null).await.unwrap();
    }
    let second = operator(cluster, "second");
    cluster.harness.admit_by(second.admission.clone()).await;
    second
}

/// The webhook outlives the operator, so no write is refused for the lack of one.
pub(crate) async fn start(operator_namespace: Option<&str>) -> (Rig, Operator) {
    let cluster = TestCluster::without_operator().await;
    let operator = operator(&cluster, "first");
    cluster.harness.admit_by(operator.admission.clone()).await;
    let mut settings = settings();
    settings.timings.silent_after = Duration::from_secs(3);
    settings.timings.no_operator_after = Duration::from_secs(8);
    settings.timings.needs_you_after = Duration::from_secs(3);
    let operator_namespace = operator_namespace.map(str::to_owned);
    settings.clusters =
        vec![ClusterSettings { name: "a".into(), operator_namespace, ..Default::default() }];
    (
        Rig::over(TestDatabase::sqlite(), [("a".to_owned(), cluster)].into(), settings).await,
        operator,
    )
}

pub(crate) fn launch(service: &str, kind: &str, version: &str) -> LaunchRequest {
    edited(request(service, version, &["a"]), "StatefulSet", kind)
}

pub(crate) async fn at_first_phase(rig: &Rig, service: &str, kind: &str) -> String {
    rig.install(launch(service, kind, "v1")).await;
    let id = rig.launch(launch(service, kind, "v2")).await.id;
    rig.until_all(&id, PhaseReached).await.id
}

/// Counts the server's requests for Leases, and refuses them if there is a status to do it with.
fn count_reads(rig: &Rig, refusal: Option<StatusCode>) -> impl Fn() -> usize + use<> {
    let reads = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&reads);
    rig.cluster("a").interfere(move |request| {
        let is_lease = request.uri().path().contains("/leases");
        counter.fetch_add(is_lease.into(), Ordering::Relaxed);
        refusal.filter(|_| is_lease).map(Interference::Refuse)
    });
    move || reads.load(Ordering::Relaxed)
}

#[tokio::test]
async fn every_kind_and_verb_is_blocked_until_an_operator_is_back() {
    let (mut rig, first) = start(Some(HOME)).await;
    let mut releases = Vec::new();
    for (index, kind) in ["StatefulSet", "Deployment"].into_iter().enumerate() {
        for verb in [Promote, Resume, Rollback] {
            releases.push((kind, format!("{verb}-{index}"), verb));
        }
    }
    let prepare = releases.iter().map(async |(kind, service, verb)| {
        let id = at_first_phase(&rig, service, kind).await;
        if *verb == Resume {
            rig.verb(&id, Promote).await;
            rig.verb(&id, Pause).await;
            rig.until(&id, |it| it.asked.seen_by == 1).await;
        }
        (id, *verb)
    });
    let releases = futures::future::join_all(prepare).await;
    first.stop().await.unwrap();

    let mut expected = Vec::new();
    for (id, verb) in releases {
        rig.verb(&id, verb).await;
        expected.push((id, if verb == Rollback { RolledBack } else { PhaseReached }));
    }
    for (service, kind) in [("set", "StatefulSet"), ("app", "Deployment")] {
        expected.push((rig.launch(launch(service, kind, "v1")).await.id, Succeeded));
    }
    for (id, _) in &expected {
        let release = rig.until(id, |it| it.reason.message.contains("kube-system/sluice")).await;
        let found = (release.state, release.reason.code, release.needs_you);
        assert_eq!(found, (ReleaseState::Blocked, NoOperator, true));
        assert_eq!(release.reason.command.unwrap(), "kubectl --context a -n kube-system get pods");
    }
    let clusters = rig.releases.clusters(&caller(), &ListQuery::default()).await.unwrap();
    assert!(!clusters.items[0].has_operator);

    // A new server has watched nothing yet. It keeps the alarm, and its plans go by the Lease's age.
    rig.restart().await;
    eventually("the plan", async || {
        let plan = rig.releases.plan(&caller(), &launch("new", "Deployment", "v1")).await.unwrap();
        let reason = plan.targets[0].reason.clone().filter(|it| it.code == NoOperator)?;
        assert!(reason.message.contains("kube-system/sluice"), "{reason:?}");
        Some(())
    })
    .await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert!(rig.events().await.iter().all(|it| it.kind != "target.unblocked"));

    let _second = replace_operator(rig.cluster("a")).await;
    for (id, code) in &expected {
        rig.until_all(id, *code).await;
    }
}

#[tokio::test]
async fn a_lease_that_may_not_be_read_changes_nothing_and_is_seldom_asked_for() {
    let (rig, operator) = start(Some(HOME)).await;
    let (started, reads) =
        (tokio::time::Instant::now(), count_reads(&rig, Some(StatusCode::FORBIDDEN)));
    let id = at_first_phase(&rig, "web", "StatefulSet").await;
    operator.kill().await;
    rig.verb(&id, Promote).await;
    let release = rig.until_all(&id, NoOperator).await;
    assert!(release.reason.message.starts_with("No operator has looked at"), "{release:?}");
    assert!((1..=2 + started.elapsed().as_secs() / 8).contains(&(reads() as u64)), "{}", reads());
    assert!(rig.events().await.iter().all(|it| it.kind != "cluster.silent"));
}

#[tokio::test]
async fn a_left_over_lease_raises_no_alarm_and_is_not_read_without_a_release() {
    let (rig, _operator) = start(None).await;
    let lease = json!({
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {"name": "sluice"},
        "spec": {"holderIdentity": "gone", "leaseDurationSeconds": 1},
    });
    let path = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
    send(&rig.cluster("a").client, "POST", path, &lease).await.unwrap();
    let reads = count_reads(&rig, None);
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(reads(), 0);

    rig.install(launch("web", "Deployment", "v1")).await;
    let id = rig.launch(launch("web", "Deployment", "v2-broken")).await.id;
    let before = reads();
    eventually("longer than the Lease may rest", async || (reads() > before + 16).then_some(()))
        .await;
    assert!(rig.events().await.iter().all(|it| it.kind != "target.blocked"));

    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    tokio::time::sleep(Duration::from_millis(500)).await;
    let before = reads();
    tokio::time::sleep(Duration::from_millis(1500)).await;
    assert_eq!(reads(), before);
}
