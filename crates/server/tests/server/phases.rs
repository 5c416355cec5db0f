//! The verbs, on both kinds of workload.

use release::ErrorCode;
use release::model::ReasonCode::{
    ChangedSincePlan, ImageUnavailable, PhaseReached, PodsCrash, RolledBack, Succeeded, Superseded,
    WorkloadDeleted,
};
use release::model::ReleaseVerb::{Cancel, Pause, Promote, Resume, Retry, Rollback};
use release::model::{LaunchRequest, ReleaseState, ReleaseView};
use serde_json::{Value, json};
use server::Problem;

use crate::harness::{Rig, caller, edited, eventually, request};

macro_rules! on_both_kinds {
    ($($test:ident),+ $(,)?) => {$(
        mod $test {
            #[tokio::test]
            async fn statefulset() {
                super::$test("StatefulSet").await;
            }

            #[tokio::test]
            async fn deployment() {
                super::$test("Deployment").await;
            }
        }
    )+};
}
pub(crate) use on_both_kinds;

on_both_kinds!(
    a_release_takes_its_phases_and_rolls_back_after_the_end,
    a_rollback_skips_a_superseded_version,
    a_canary_that_its_probe_kills_cannot_be_promoted_between_two_restarts,
    an_adopted_workload_is_restored_as_it_was_found,
    a_change_by_hand_stops_the_release_until_a_retry
);

pub(crate) fn web(kind: &str, version: &str) -> LaunchRequest {
    edited(request("web", version, &["a"]), "StatefulSet", kind)
}

pub(crate) async fn at_first_phase(kind: &str) -> (Rig, String) {
    let rig = Rig::start(&["a"]).await;
    let first = rig.launch(web(kind, "v1")).await;
    assert_eq!((first.phase, first.phases.len()), (100, 1));
    rig.until_all(&first.id, Succeeded).await;
    assert_eq!(
        rig.try_verb(&first.id, Rollback).await.unwrap_err().code(),
        ErrorCode::NoEarlierVersion
    );
    let plan = rig.releases.plan(&caller(), &web(kind, "v2")).await.unwrap();
    let paths: Vec<_> = plan.changes.iter().map(|change| &change.path).collect();
    assert!(
        paths.iter().all(|path| path.ends_with("/image") || path.ends_with("~1version")),
        "{paths:?}"
    );
    let id = rig.launch(web(kind, "v2")).await.id;
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(rig.cluster("a").pods_at("v2").await, 1);
    (rig, id)
}

pub(crate) async fn is_paused(rig: &Rig, kind: &str) -> bool {
    match kind {
        "Deployment" => {
            rig.cluster("a").get("rollouts/web-dev").await["spec"]["strategy"]["paused"] == true
        }
        _ => {
            rig.cluster("a").get("statefulsetrollouts/web-dev").await["spec"]["pauseRequested"]
                == true
        }
    }
}

async fn a_release_takes_its_phases_and_rolls_back_after_the_end(kind: &str) {
    let (rig, id) = at_first_phase(kind).await;
    rig.verb(&id, Pause).await;
    rig.until(&id, |release| release.state == ReleaseState::Paused && release.asked.seen_by == 1)
        .await;
    assert!(is_paused(&rig, kind).await);
    rig.verb(&id, Resume).await;
    rig.verb(&id, Promote).await;
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(rig.cluster("a").pods_at("v2").await, 2);
    eventually("the grid", async || {
        let grid = rig.releases.pods(&caller(), &id, "a", true).await.unwrap();
        ((grid.counts.old, grid.counts.new) == (2, 2) && !grid.nodes.is_empty()).then_some(())
    })
    .await;
    rig.verb(&id, Promote).await;
    assert_eq!(rig.until_all(&id, Succeeded).await.reason.message, "v2 runs on 4 Pods.");
    assert_eq!(rig.cluster("a").pods_at("v2").await, 4);

    assert_eq!(rig.verb(&id, Rollback).await.results[0].pods, 4);
    assert_eq!(rig.until_all(&id, RolledBack).await.reason.label, "back on v1");
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

async fn a_rollback_skips_a_superseded_version(kind: &str) {
    let (rig, old) = at_first_phase(kind).await;
    let id = rig.launch(LaunchRequest { supersede: true, ..web(kind, "v3-broken") }).await.id;
    rig.until_all(&old, Superseded).await;
    assert_eq!(rig.try_verb(&old, Rollback).await.unwrap_err().code(), ErrorCode::NotLatest);
    let reason = rig.until_all(&id, ImageUnavailable).await.reason;
    assert!(reason.remedy.unwrap().starts_with("Roll back to v1"));
    assert!(
        reason.command.unwrap().starts_with("kubectl --context a -n default describe pod web-dev-")
    );
    assert_eq!(rig.try_verb(&id, Promote).await.unwrap_err().code(), ErrorCode::NothingReached);

    rig.verb(&id, Cancel).await;
    rig.until(&id, |release| release.asked.seen_by == 1).await;
    assert!(is_paused(&rig, kind).await);
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

async fn a_canary_that_its_probe_kills_cannot_be_promoted_between_two_restarts(kind: &str) {
    let rig = Rig::start(&["a"]).await;
    rig.install(web(kind, "v1")).await;
    let killed =
        "pod_annotations: {simcluster.sluice.dev/liveness-fails-after: 5s}\n    containers:";
    let id = rig.launch(edited(web(kind, "v2"), "containers:", killed)).await.id;
    let reason =
        rig.until(&id, |it| it.reason.message.contains("Liveness probe failed")).await.reason;
    assert_eq!(reason.code, PodsCrash);
    assert!(reason.command.as_ref().is_some_and(|it| it.ends_with(" -c app")), "{reason:?}");

    // The operator blocks no more, because the Pod is ready after its first restart.
    let recovering = |it: &ReleaseView| {
        it.state == ReleaseState::Waiting || it.reason.message.contains("on probation until")
    };
    assert_eq!(rig.until(&id, recovering).await.reason.code, PodsCrash);
    assert_eq!(rig.try_verb(&id, Promote).await.unwrap_err().code(), ErrorCode::NothingReached);
}

async fn an_adopted_workload_is_restored_as_it_was_found(kind: &str) {
    let rig = Rig::start(&["a"]).await;
    let (cluster, labels) = (rig.cluster("a"), json!({"app": "web-dev"}));
    let plural = format!("{}s", kind.to_lowercase());
    let pod = json!({"containers": [{"name": "main", "image": "app:v0"}]});
    let workload = json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "web-dev"},
        "spec": {"replicas": 4, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod}}});
    cluster.send("POST", &plural, workload).await;
    let budget = json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
        "metadata": {"name": "web-dev"},
        "spec": {"minAvailable": 3, "selector": {"matchLabels": labels}}});
    cluster.send("POST", "poddisruptionbudgets", budget).await;
    let path = format!("{plural}/web-dev");
    let found = eventually("4 ready Pods", async || {
        Some(cluster.get(&path).await).filter(|it| it["status"]["readyReplicas"] == 4)
    })
    .await;

    if kind == "StatefulSet" {
        let problem =
            Problem::from(rig.releases.plan(&caller(), &web(kind, "v1")).await.unwrap_err());
        assert_eq!(problem.remedy.as_deref(), Some("Use the names that they have: main."));
    }
    let id = rig.launch(edited(web(kind, "v1"), "image: app", "name: main, image: app")).await.id;
    assert_eq!(rig.until_all(&id, PhaseReached).await.from.as_deref(), Some("v0"));
    assert_eq!(cluster.pods_at("v1").await, 1);
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    assert_eq!(cluster.get(&path).await["spec"]["template"], found["spec"]["template"]);
    assert_eq!(cluster.get("poddisruptionbudgets/web-dev").await["spec"]["minAvailable"], 3);
}

async fn a_change_by_hand_stops_the_release_until_a_retry(kind: &str) {
    let (rig, id) = at_first_phase(kind).await;
    let cluster = rig.cluster("a");
    let session =
        verbs::Session::new(cluster.client.clone(), "default", "a", cluster::Clock::system());
    let name = verbs::name::RolloutName { kind: None, name: "web-dev".to_owned() };
    verbs::change::apply(&session, &name, verbs::change::RolloutVerb::Abort).await.unwrap();
    rig.until_all(&id, ChangedSincePlan).await;
    assert_eq!(rig.try_verb(&id, Promote).await.unwrap_err().code(), ErrorCode::NothingReached);
    rig.verb(&id, Retry).await;
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(cluster.pods_at("v2").await, 1);

    let plural = if kind == "Deployment" { "deployments" } else { "statefulsetrollouts" };
    cluster.send("DELETE", &format!("{plural}/web-dev"), Value::Null).await;
    assert_eq!(rig.until_all(&id, WorkloadDeleted).await.state, ReleaseState::Failed);
    rig.verb(&id, Retry).await;
    rig.until_all(&id, PhaseReached).await;
}
