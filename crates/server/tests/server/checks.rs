//! Releases with checks, judged by each cluster's operator against its own fake Prometheus.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use http::StatusCode;
use release::ErrorCode;
use release::model::ReasonCode::{
    CheckFailed, CheckInconclusive, Checking, ChecksUnavailable, PhaseReached, RolledBack,
    Succeeded, Superseded,
};
use release::model::ReleaseVerb::{Promote, Retry, Rollback};
use release::model::{
    CheckVerdict, LaunchRequest, ReleaseState, ReleaseView, RetireRequest, VerbRequest,
};
use resources::checks::{CHECK_ANNOTATION, CLUSTER_ANNOTATION};
use serde_json::{Value, json};

use crate::freezes::freeze;
use crate::harness::{Interference, Rig, TestCluster, call, caller, edited, eventually, request};
use crate::phases::on_both_kinds;

on_both_kinds!(
    a_good_version_needs_nobody_and_its_way_back_is_not_checked,
    a_failure_in_one_cluster_rolls_back_all,
    a_failure_holds_until_a_person_retries_or_skips,
    an_approval_holds_the_first_pod_and_waives_nothing_else,
    a_way_back_that_the_operator_does_not_know_is_not_checked,
    a_failure_holds_no_rollback_that_drops_the_check,
);

const BY_ITSELF: &str = "promote: Automatic, on_failure: RollBack,";

/// Two phases, in each of which `errors` must stay under 5 for ten seconds.
fn checked(kind: &str, version: &str, clusters: &[&str], keys: &str) -> LaunchRequest {
    let check = "{duration_seconds: 10, warm_up_seconds: 0, \
                 checks: [{name: errors, query: 'sum(errors)', max: 5}]}";
    let orchestration = format!("phases: [25, 100], {keys} check: {check}");
    edited(plain(kind, version, clusters), "phases: [1, 50, 100]", &orchestration)
}

fn plain(kind: &str, version: &str, clusters: &[&str]) -> LaunchRequest {
    edited(request("web", version, clusters), "StatefulSet", kind)
}

fn set_errors(cluster: &TestCluster, value: f64) {
    cluster.services.prometheus.set("errors", move |_| Some(value));
}

fn rollout(kind: &str) -> &'static str {
    if kind == "Deployment" { "rollouts/web-dev" } else { "statefulsetrollouts/web-dev" }
}

async fn annotation(cluster: &TestCluster, kind: &str) -> Value {
    cluster.get(rollout(kind)).await["metadata"]["annotations"][CHECK_ANNOTATION].clone()
}

async fn has_check(cluster: &TestCluster) -> bool {
    cluster.get("rolloutchecks").await["items"][0]["metadata"]["name"] == "web-dev"
}

/// Who, the message and the note of each entry for a verb that was carried out, newest first.
async fn audited(rig: &Rig, id: &str, verb: &str) -> Vec<String> {
    let sql = format!(
        "SELECT actor || '|' || message || '|' || note FROM audit
         WHERE release_id = '{id}' AND verb = '{verb}' AND outcome = 'done' ORDER BY number DESC"
    );
    rig.database.sql(&sql).await.unwrap()
}

fn verdicts(release: &ReleaseView) -> Vec<Option<CheckVerdict>> {
    release.targets.iter().map(|it| Some(it.check.as_ref()?.verdict)).collect()
}

async fn a_good_version_needs_nobody_and_its_way_back_is_not_checked(kind: &str) {
    let (names, mut rig) = (["a", "b"], Rig::start(&["a", "b"]).await);
    // There is no data yet, which would hold a first deployment if that were checked.
    rig.install(checked(kind, "v1", &names, BY_ITSELF)).await;
    names.iter().for_each(|it| set_errors(rig.cluster(it), 1.0));
    let id = rig.launch(checked(kind, "v2", &names, BY_ITSELF)).await.id;
    assert!(!rig.until_all(&id, Checking).await.needs_you);
    assert_eq!(rig.try_verb(&id, Promote).await.unwrap_err().code(), ErrorCode::NothingReached);
    rig.restart().await;

    let done = rig.until_all(&id, Succeeded).await;
    assert_eq!(verdicts(&done), [Some(CheckVerdict::Passed); 2]);
    assert_eq!(
        audited(&rig, &id, "promote").await,
        ["sluice|v2: promoted 25% → 100%|every cluster has passed its checks"]
    );

    names.iter().for_each(|it| set_errors(rig.cluster(it), 9.0));
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    let cluster = rig.cluster("a");
    assert_eq!(
        (cluster.pods_at("v1").await, annotation(cluster, kind).await),
        (4, json!("web-dev"))
    );
    assert!(has_check(cluster).await);
    rig.install(plain(kind, "v3", &names)).await;
    assert!(!has_check(cluster).await);
}

async fn a_failure_in_one_cluster_rolls_back_all(kind: &str) {
    let (names, rig) = (["a", "b"], Rig::start(&["a", "b"]).await);
    rig.install(plain(kind, "v1", &names)).await;
    set_errors(rig.cluster("a"), 1.0);
    set_errors(rig.cluster("b"), 9.0);
    let id = rig.launch(checked(kind, "v2", &names, BY_ITSELF)).await.id;

    let back = rig.until_all(&id, RolledBack).await;
    let errors = &back.targets[1].check.as_ref().unwrap().checks[0];
    assert_eq!((errors.verdict, errors.limit), (CheckVerdict::Failed, Some(5.0)));
    for name in names {
        assert_eq!(rig.cluster(name).pods_at("v1").await, 4);
        // Without the check's name, an older operator forgets when v2 ran.
        let kept = &rig.cluster(name).get(rollout(kind)).await["metadata"]["annotations"];
        assert_eq!([&kept[CHECK_ANNOTATION], &kept[CLUSTER_ANNOTATION]], ["web-dev", name]);
    }
    assert_eq!(
        audited(&rig, &id, "rollback").await,
        ["sluice|v2: asked to roll back to v1|on_failure: RollBack, after the failure in b"]
    );
    let again = rig.releases.plan(&caller(), &checked(kind, "v2", &names, BY_ITSELF)).await;
    assert!(again.unwrap().warnings[0].message.contains("check errors failed"));
}

async fn a_failure_holds_until_a_person_retries_or_skips(kind: &str) {
    let rig = Rig::start(&["a"]).await;
    let cluster = rig.cluster("a");
    rig.install(plain(kind, "v1", &["a"])).await;
    set_errors(cluster, 9.0);
    let id = rig.launch(checked(kind, "v2", &["a"], "promote: Automatic,")).await.id;
    let failed = rig.until_all(&id, CheckFailed).await;
    assert_eq!(
        (failed.state, &*failed.reason.label),
        (ReleaseState::Failed, "check errors failed")
    );
    assert_eq!(rig.try_verb(&id, Promote).await.unwrap_err().code(), ErrorCode::ClusterFailed);

    rig.verb(&id, Retry).await;
    let since = |it: &ReleaseView| it.targets[0].check.as_ref().unwrap().since;
    assert!(since(&rig.until_all(&id, CheckFailed).await) > since(&failed));
    assert_eq!(cluster.pods_at("v2").await, 1);

    // The second phase does not inherit the waiver of the first.
    for (phase, end) in [(25, CheckFailed), (100, Succeeded)] {
        let (from_phase, note) = (Some(phase), Some("known".to_owned()));
        let skip = VerbRequest { from_phase, skip_checks: true, note, ..VerbRequest::default() };
        rig.releases.verb(&call(), &id, Promote, &skip).await.unwrap();
        rig.until(&id, |it| it.reason.code == end && it.targets[0].phase == 100).await;
    }
    assert_eq!(
        audited(&rig, &id, "promote").await,
        [100, 25].map(|it| format!("oncall|skipped the checks at {it}% in a|known"))
    );

    assert_eq!(annotation(cluster, kind).await, "web-dev");
    rig.releases.retire(&call(), "web", &RetireRequest::default()).await.unwrap();
    eventually("the removal", async || (!has_check(cluster).await).then_some(())).await;
    assert_eq!((cluster.pods_at("v2").await, annotation(cluster, kind).await), (4, Value::Null));
}

async fn an_approval_holds_the_first_pod_and_waives_nothing_else(kind: &str) {
    let rig = Rig::start(&["a"]).await;
    let cluster = rig.cluster("a");
    rig.install(plain(kind, "v1", &["a"])).await;
    set_errors(cluster, 9.0);
    let launch = checked(kind, "v2", &["a"], "promote: Automatic,");
    let id =
        rig.launch(edited(launch, "checks: [", "checks: [{name: go, approval: true}, ")).await.id;
    let waiting = rig.until(&id, |it| it.reason.label == "needs approval").await;
    assert!(waiting.needs_you);
    assert_eq!(cluster.pods_at("v2").await, 0);

    let note = Some("go ahead".to_owned());
    let approve =
        VerbRequest { from_phase: Some(25), skip_checks: true, note, ..VerbRequest::default() };
    rig.releases.verb(&call(), &id, Promote, &approve).await.unwrap();
    let failed = rig.until_all(&id, CheckFailed).await;
    assert_eq!((&*failed.reason.label, failed.targets[0].phase), ("check errors failed", 25));
    assert_eq!(cluster.pods_at("v2").await, 1);
    assert_eq!(audited(&rig, &id, "promote").await, ["oncall|approved go at 25% in a|go ahead"]);
}

#[tokio::test]
async fn a_rollback_by_itself_ends_a_launch_that_a_freeze_holds() {
    let (kind, names, rig) = ("StatefulSet", ["a", "b"], Rig::start(&["a", "b"]).await);
    rig.install(plain(kind, "v1", &names)).await;
    // Without data, b waits until a has finished.
    set_errors(rig.cluster("a"), 1.0);
    let launch = edited(checked(kind, "v2", &names, "on_failure: RollBack,"), "[25, 100]", "[100]");
    let id = rig.launch(launch).await.id;
    rig.until(&id, |it| it.targets[0].reason.code == Succeeded).await;
    freeze(&rig.releases).await;
    let only_a = LaunchRequest { clusters: vec!["a".into()], ..plain(kind, "v3", &names) };
    let held = rig.launch(only_a).await.id;

    set_errors(rig.cluster("b"), 9.0);
    rig.until_all(&held, Superseded).await;
    rig.until_all(&id, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

#[tokio::test]
async fn a_check_of_somebody_else_is_replaced_only_once_it_is_handed_over() {
    let (kind, rig) = ("StatefulSet", Rig::start(&["a"]).await);
    let cluster = rig.cluster("a");
    rig.install(plain(kind, "v1", &["a"])).await;
    let theirs = json!({"apiVersion": resources::checks::API_VERSION, "kind": resources::checks::KIND,
        "metadata": {"name": "web-dev"},
        "spec": {"checks": [{"name": "theirs", "query": "sum(up)", "min": 1}]}});
    cluster.send("POST", "rolloutchecks", theirs).await;
    let first_check =
        async || cluster.get("rolloutchecks/web-dev").await["spec"]["checks"][0]["name"].clone();

    let launch = checked(kind, "v2", &["a"], "");
    let mut plan = rig.releases.plan(&caller(), &launch).await.unwrap();
    assert!(plan.targets.remove(0).reason.unwrap().message.contains("sluice.dev/service=web"));
    let id = rig.launch(launch).await.id;
    rig.until_all(&id, ChecksUnavailable).await;
    assert_eq!((first_check().await, cluster.pods_at("v2").await), (json!("theirs"), 0));

    let label = json!({"metadata": {"labels": {"sluice.dev/service": "web"}}});
    cluster.send("PATCH", "rolloutchecks/web-dev", label).await;
    eventually("our check", async || (first_check().await == "errors").then_some(())).await;
}

#[tokio::test]
async fn a_cluster_that_is_not_set_up_for_checks_stops_only_releases_that_have_them() {
    let (kind, rig) = ("StatefulSet", Rig::start(&["a"]).await);
    let (cluster, requests) = (rig.cluster("a"), Arc::new(AtomicUsize::new(0)));
    let refuse = |code| {
        let requests = Arc::clone(&requests);
        cluster.interfere(move |request| {
            request.uri().path().contains("rolloutchecks").then(|| {
                requests.fetch_add(1, Ordering::SeqCst);
                Interference::Refuse(code)
            })
        });
    };
    refuse(StatusCode::FORBIDDEN);
    rig.install(plain(kind, "v1", &["a"])).await;
    assert_eq!(requests.load(Ordering::SeqCst), 0);

    let launch = checked(kind, "v2", &["a"], BY_ITSELF);
    for (code, words) in [
        (StatusCode::NOT_FOUND, "a has no definition of RolloutCheck"),
        (StatusCode::FORBIDDEN, "The server may not write RolloutChecks in a"),
    ] {
        refuse(code);
        let mut plan = rig.releases.plan(&caller(), &launch).await.unwrap();
        let reason = plan.targets.remove(0).reason.unwrap();
        assert!(
            reason.code == ChecksUnavailable && reason.message.starts_with(words),
            "{reason:?}"
        );
    }
    let id = rig.launch(launch).await.id;
    assert_eq!(rig.until_all(&id, ChecksUnavailable).await.state, ReleaseState::Blocked);
    assert_eq!(cluster.pods_at("v2").await, 0);

    // Missing data neither promotes nor rolls back.
    cluster.interfere(|_| None);
    assert_eq!(rig.until_all(&id, CheckInconclusive).await.state, ReleaseState::Blocked);

    // The way back asks nothing about checks, and one that can't be removed stops no launch.
    refuse(StatusCode::FORBIDDEN);
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    let next = rig.launch(plain(kind, "v3", &["a"])).await.id;
    rig.until_all(&next, PhaseReached).await;
}

async fn a_way_back_that_the_operator_does_not_know_is_not_checked(kind: &str) {
    let rig = Rig::start(&["a"]).await;
    let cluster = rig.cluster("a");
    rig.install(plain(kind, "v1", &["a"])).await;
    set_errors(cluster, 1.0);
    let id = rig.launch(edited(checked(kind, "v2", &["a"], ""), "[25, 100]", "[100]")).await.id;
    rig.until_all(&id, Succeeded).await;
    let newest = &cluster.get(rollout(kind)).await["status"]["history"]["finished"][0];
    let forgotten = json!({"status": {"history": {"finished": [newest]}}});
    cluster.send("PATCH", &format!("{}/status", rollout(kind)), forgotten).await;

    set_errors(cluster, 9.0);
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    assert_eq!((cluster.pods_at("v1").await, annotation(cluster, kind).await), (4, Value::Null));
}

async fn a_failure_holds_no_rollback_that_drops_the_check(kind: &str) {
    let rig = Rig::start(&["a"]).await;
    let cluster = rig.cluster("a");
    rig.install(plain(kind, "v1", &["a"])).await;
    set_errors(cluster, 9.0);
    cluster.interfere(|request| {
        let is_revision = ["/controllerrevisions/", "/replicasets/"]
            .iter()
            .any(|it| request.uri().path().contains(it));
        is_revision.then_some(Interference::Refuse(StatusCode::FORBIDDEN))
    });
    let id = rig.launch(checked(kind, "v2", &["a"], BY_ITSELF)).await.id;
    rig.until_all(&id, RolledBack).await;
    assert_eq!((cluster.pods_at("v1").await, annotation(cluster, kind).await), (4, Value::Null));
}

#[tokio::test]
async fn a_cluster_that_drops_or_refuses_a_field_of_the_check_is_named() {
    type Answer = fn() -> Interference;
    let (kind, rig) = ("Deployment", Rig::start(&["a"]).await);
    let cluster = rig.cluster("a");
    rig.install(plain(kind, "v1", &["a"])).await;
    let launch = edited(checked(kind, "v2", &["a"], ""), "max: 5", "max: 5, steps: [100]");
    let older: [(Answer, &str); 2] = [
        (|| Interference::Refuse(StatusCode::UNPROCESSABLE_ENTITY), "a refuses the RolloutCheck"),
        (|| Interference::Mutate("\"steps\"", "\"unknown\""), "in a is too old for steps"),
    ];
    for (answer, words) in older {
        cluster.interfere(move |request| {
            let writes = request.method() != http::Method::GET;
            (writes && request.uri().path().contains("rolloutchecks")).then(answer)
        });
        let mut plan = rig.releases.plan(&caller(), &launch).await.unwrap();
        let reason = plan.targets.remove(0).reason.unwrap();
        assert!(reason.code == ChecksUnavailable && reason.message.contains(words), "{reason:?}");
    }
    let id = rig.launch(launch).await.id;
    rig.until_all(&id, ChecksUnavailable).await;
    assert_eq!((has_check(cluster).await, cluster.pods_at("v2").await), (false, 0));

    cluster.interfere(|_| None);
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(
        cluster.get("rolloutchecks/web-dev").await["spec"]["checks"][0]["steps"],
        json!([2])
    );
}
