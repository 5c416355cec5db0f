//! Launching a version that already runs, is on its way, or has a past.

use release::model::ReasonCode::{ImageUnavailable, Paused, PhaseReached, RolledBack, Succeeded};
use release::model::ReleaseVerb::{Cancel, Pause, Promote, Rollback};
use release::model::{
    LaunchPlan, LaunchRequest, ReleaseState, ReleaseView, Repeat, RetireRequest, Through,
    VerbRequest, WarningCode,
};
use release::{Call, Caller, ErrorCode};
use serde_json::{Value, json};

use crate::harness::{Rig, call, caller, edited, eventually, on_both_databases, request};

const KINDS: [&str; 2] = ["StatefulSet", "Deployment"];

fn web(kind: &str, version: &str, clusters: &[&str]) -> LaunchRequest {
    let request = edited(request("web", version, clusters), "StatefulSet", kind);
    edited(request, "[1, 50, 100]", "[50, 100]")
}

async fn plan(rig: &Rig, request: &LaunchRequest) -> LaunchPlan {
    rig.releases.plan(&caller(), request).await.unwrap()
}

async fn repeat(rig: &Rig, request: &LaunchRequest) -> (Option<Repeat>, String) {
    let ReleaseView { repeat, id, .. } = rig.launch(request.clone()).await;
    (repeat, id)
}

async fn refusal(rig: &Rig, request: LaunchRequest) -> ErrorCode {
    rig.releases.launch(&call(), &rig.planned(request).await).await.unwrap_err().code()
}

/// The plan, once the caches show that the launch has work to do.
async fn plan_anew(rig: &Rig, request: &LaunchRequest) -> LaunchPlan {
    let check = async || Some(plan(rig, request).await).filter(|it| it.repeat.is_none());
    eventually("a plan for a new release", check).await
}

async fn edit(rig: &Rig, kind: &str, spec: Value) {
    let (path, spec) = match kind {
        "Deployment" => ("deployments/web-dev", spec),
        _ => ("statefulsetrollouts/web-dev", json!({"statefulset": {"spec": spec}})),
    };
    rig.cluster("a").send("PATCH", path, json!({"spec": spec})).await;
}

fn container(image: &str, variable: &str) -> Value {
    let image = format!("registry.example.com/app:{image}");
    let container = json!({"name": "app", "image": image, "env": [{"name": variable}]});
    json!({"template": {"spec": {"containers": [container]}}})
}

async fn for_both_kinds(test: impl AsyncFn(&str)) {
    tokio::join!(Box::pin(test(KINDS[0])), Box::pin(test(KINDS[1])));
}

#[tokio::test]
async fn what_already_runs_makes_no_release_and_keeps_its_way_back() {
    for_both_kinds(async |kind| {
        let (rig, web) = (Rig::start(&["a"]).await, |version| web(kind, version, &["a"]));
        let first = rig.install(web("d1")).await.id;
        let second = rig.install(web("d2")).await.id;
        let events = rig.events().await;
        for supersede in [false, true] {
            let again = LaunchRequest { supersede, ..web("d2") };
            assert_eq!(repeat(&rig, &again).await, (Some(Repeat::AlreadyRuns), second.clone()));
        }
        assert_eq!(rig.events().await, events);

        let harmless = rig.planned(web("d2")).await;
        rig.verb(&second, Rollback).await;
        let as_before = LaunchRequest { phases: vec![100], ..web("d2") };
        assert_eq!(refusal(&rig, as_before).await, ErrorCode::ReleaseInTheWay);
        rig.until_all(&second, RolledBack).await;
        assert_eq!(rig.cluster("a").pods_at("d1").await, 4);
        assert_eq!(repeat(&rig, &web("d1")).await, (Some(Repeat::AlreadyRuns), first));
        let outdated = rig.releases.launch(&call(), &harmless).await;
        assert_eq!(outdated.unwrap_err().code(), ErrorCode::PlanChanged);
        let again = rig.launch(web("d2")).await;
        assert_eq!((again.repeat, again.from.as_deref(), again.phase), (None, Some("d1"), 50));
    })
    .await;
}

#[tokio::test]
async fn a_repeat_joins_the_release_unless_it_asks_for_something_else() {
    for_both_kinds(async |kind| {
        let rig = Rig::start(&["a", "b"]).await;
        let everywhere = |version| web(kind, version, &["a", "b"]);
        rig.install(everywhere("d1")).await;
        let d2 = LaunchRequest { clusters: vec!["a".into()], supersede: true, ..everywhere("d2") };
        let (d2, call) = (rig.planned(d2).await, call());
        // One caller's launches would take turns.
        let other = Call::new(Caller::unrestricted("ci", Through::Ci), "test");
        let (one, two) =
            tokio::join!(rig.releases.launch(&call, &d2), rig.releases.launch(&other, &d2));
        let (one, two) = (one.unwrap(), two.unwrap());
        assert_eq!((&one.id, one.repeat.xor(two.repeat)), (&two.id, Some(Repeat::UnderWay)));

        let joined = (Some(Repeat::UnderWay), one.id.clone());
        rig.until_all(&one.id, PhaseReached).await;
        assert_eq!(repeat(&rig, &d2).await, joined);
        rig.verb(&one.id, Pause).await;
        assert_eq!(repeat(&rig, &d2).await, joined);
        assert_eq!(rig.until_all(&one.id, Paused).await.state, ReleaseState::Paused);

        let faster = LaunchRequest { phases: vec![60, 100], supersede: false, ..d2.clone() };
        for other in [faster, everywhere("d2")] {
            assert_eq!(refusal(&rig, other).await, ErrorCode::ReleaseInTheWay);
        }
        rig.verb(&one.id, Cancel).await;
        let again = rig.launch(d2).await;
        assert_eq!((again.repeat, again.from.as_deref()), (None, Some("d1")));
    })
    .await;
}

#[tokio::test]
async fn a_cluster_that_runs_the_version_takes_no_phases_and_stays_through_a_rollback() {
    for_both_kinds(async |kind| {
        let rig = Rig::start(&["a", "b"]).await;
        let web =
            |version| edited(web(kind, version, &["a", "b"]), "100]", "100], first_clusters: [b]");
        rig.install(web("d1")).await;
        rig.install(LaunchRequest { clusters: vec!["a".into()], ..web("d2") }).await;
        let pods = async || {
            let pods = rig.cluster("a").get("pods").await["items"].take();
            let staying = pods.as_array().unwrap().iter().map(|it| &it["metadata"]);
            let staying = staying.filter(|it| it["deletionTimestamp"].is_null());
            Vec::from_iter(staying.map(|it| it["uid"].clone()))
        };
        let before = pods().await;
        let id = rig.launch(web("d2")).await.id;
        let release = rig.until_states(&id, &[ReleaseState::Done, ReleaseState::Waiting]).await;
        assert!(release.targets.iter().all(|it| it.from.as_deref() == Some("d1")));
        assert_eq!(pods().await, before);
        assert_eq!(repeat(&rig, &web("d2")).await, (Some(Repeat::UnderWay), id.clone()));

        rig.verb(&id, Rollback).await;
        rig.until_states(&id, &[ReleaseState::Done, ReleaseState::Done]).await;
        assert_eq!(pods().await, before);
        assert_eq!(rig.cluster("b").pods_at("d1").await, 4);
    })
    .await;
}

#[tokio::test]
async fn a_workload_that_has_changed_is_launched_again() {
    for_both_kinds(async |kind| {
        let (rig, web) = (Rig::start(&["a"]).await, |version| web(kind, version, &["a"]));
        rig.install(web("d1")).await;
        rig.install(web("d2")).await;
        let mend = async |way_back: &str, phases: &[u8]| {
            let plan = plan_anew(&rig, &web("d2")).await;
            assert_eq!((&*plan.rollback.unwrap().to_version, &*plan.phases), (way_back, phases));
            let release = rig.launch(web("d2")).await;
            if release.phase < 100 {
                rig.until_all(&release.id, PhaseReached).await;
                rig.verb(&release.id, Promote).await;
            }
            rig.until_all(&release.id, Succeeded).await;
            assert_eq!(repeat(&rig, &web("d2")).await, (Some(Repeat::AlreadyRuns), release.id));
        };
        rig.cluster("a").send("DELETE", "poddisruptionbudgets/web-dev", Value::Null).await;
        mend("d1", &[100]).await;
        let retire = RetireRequest::default();
        rig.releases.retire(&call(), "web", &retire).await.unwrap();
        mend("d1", &[100]).await;

        edit(&rig, kind, json!({"replicas": 2})).await;
        plan_anew(&rig, &web("d2")).await;
        edit(&rig, kind, container("d2", "DEBUG")).await;
        eventually("the edit", async || {
            (!plan(&rig, &web("d2")).await.targets[0].already_runs).then_some(())
        })
        .await;
        assert_eq!(plan(&rig, &web("d2")).await.rollback.unwrap().to_version, "d1");

        let holder = if kind == "Deployment" { "deployments" } else { "statefulsetrollouts" };
        rig.cluster("a").send("DELETE", &format!("{holder}/web-dev"), Value::Null).await;
        assert_eq!(repeat(&rig, &web("d2")).await.0, None);
    })
    .await;
}

#[tokio::test]
async fn a_silent_cluster_is_not_said_to_run_the_version() {
    let mut rig = Rig::start(&["a"]).await;
    let web = |version| web("StatefulSet", version, &["a"]);
    rig.install(web("d1")).await;
    rig.install(web("d2")).await;
    rig.cluster("a").set_reachable(false);
    rig.restart().await;
    let release = rig.launch(web("d2")).await;
    assert_eq!((release.repeat, release.from.as_deref()), (None, Some("d1")));
    assert_eq!(repeat(&rig, &web("d2")).await, (Some(Repeat::UnderWay), release.id.clone()));
    assert_eq!(plan(&rig, &web("d3")).await.rollback.unwrap().to_version, "d2");

    rig.cluster("a").set_reachable(true);
    rig.until_all(&release.id, Succeeded).await;
}

#[tokio::test]
async fn a_failed_release_is_not_joined() {
    let rig = Rig::start(&["a"]).await;
    let web = |version| {
        let quick = "100], progress_deadline_seconds: 1";
        edited(web("StatefulSet", version, &["a"]), "100]", quick)
    };
    rig.install(request("web", "d1", &["a"])).await;
    let id = rig.launch(web("broken")).await.id;
    rig.until_states(&id, &[ReleaseState::Failed]).await;
    assert_eq!(refusal(&rig, web("broken")).await, ErrorCode::ReleaseInTheWay);
    let again = rig.launch(LaunchRequest { supersede: true, ..web("broken") }).await;
    assert_eq!((again.repeat, again.from.as_deref()), (None, Some("d1")));
}

on_both_databases!(a_stored_way_back_to_the_same_version_leads_to_the_one_before);

async fn a_stored_way_back_to_the_same_version_leads_to_the_one_before(
    database: crate::harness::TestDatabase,
) {
    let mut rig = Rig::on(database, &["a"], |_| {}).await;
    let web = |version| web("StatefulSet", version, &["a"]);
    rig.install(web("d1")).await;
    rig.install(web("d2")).await;
    rig.cluster("a").send("DELETE", "poddisruptionbudgets/web-dev", Value::Null).await;
    plan_anew(&rig, &web("d2")).await;
    let id = rig.install(web("d2")).await.id;
    // As version 0.3.0 stored a repeat.
    rig.kill().await;
    let store =
        "UPDATE targets SET from_version = 'd2', earlier_objects = objects WHERE latest = 1";
    rig.database.sql(store).await.unwrap();
    rig.restart().await;

    let request = VerbRequest { to_version: Some("d1".into()), ..VerbRequest::default() };
    rig.releases.verb(&call(), &id, Rollback, &request).await.unwrap();
    assert_eq!(rig.until_all(&id, RolledBack).await.reason.label, "back on d1");
    assert_eq!(rig.cluster("a").pods_at("d1").await, 4);
}

#[tokio::test]
async fn a_way_back_from_the_cluster_is_named_by_the_version_that_has_its_image() {
    for_both_kinds(async |kind| {
        let rig = Rig::start(&["a"]).await;
        let web = |version, tag| LaunchRequest {
            images: [("app".to_owned(), format!("registry.example.com/app:{tag}"))].into(),
            phases: vec![100],
            ..web(kind, version, &["a"])
        };
        rig.install(web("second", "2")).await;
        edit(&rig, kind, container("2", "DEBUG")).await;
        // The only release of its version has nothing else to go back to.
        assert_eq!(plan_anew(&rig, &web("second", "2")).await.rollback, None);
        assert_eq!(plan(&rig, &web("third", "3")).await.rollback.unwrap().to_version, "second");
    })
    .await;
}

#[tokio::test]
async fn a_plan_names_a_rollback_and_a_skipped_stage() {
    let rig = Rig::start(&["a"]).await;
    let web = |version, stage: &str| {
        let prod = "stages:\n      prod: {clusters: [a], replicas: 1}";
        let request = edited(request("web", version, &["a"]), "stages:", prod);
        LaunchRequest { stage: stage.to_owned(), ..request }
    };
    let warnings = async |version, stage| {
        let warnings = plan(&rig, &web(version, stage)).await.warnings;
        Vec::from_iter(warnings.into_iter().map(|it| (it.code, it.message)))
    };
    let skips = |words: &str| [(WarningCode::SkippedStage, words.to_owned())];
    assert_eq!(warnings("v1", "dev").await, []);
    assert_eq!(warnings("v1", "prod").await, skips("v1 skips dev: it was never launched there."));
    rig.install(web("v1", "dev")).await;
    assert_eq!(warnings("v1", "prod").await, []);

    let id = rig.launch(web("broken", "dev")).await.id;
    let trouble = rig.until_all(&id, ImageUnavailable).await.reason.label;
    assert_eq!(
        warnings("broken", "prod").await,
        skips("broken skips dev: it has not succeeded there.")
    );
    let request = VerbRequest { note: Some("typo".into()), ..VerbRequest::default() };
    rig.releases.verb(&call(), &id, Rollback, &request).await.unwrap();
    rig.until_all(&id, RolledBack).await;
    for stage in ["dev", "prod"] {
        let [(code, words)] = &warnings("broken", stage).await[..] else { panic!("{stage}") };
        assert_eq!(*code, WarningCode::RolledBack);
        assert!(words.starts_with("broken was rolled back in dev by oncall at "), "{words}");
        assert!(words.ends_with(&format!(": {trouble}, \"typo\".")), "{words}");
    }
}

#[tokio::test]
async fn a_freeze_does_not_hold_a_repeat() {
    let rig = Rig::start(&["a"]).await;
    let web = |version| web("StatefulSet", version, &["a"]);
    let first = rig.install(web("d1")).await.id;
    crate::freezes::freeze(&rig.releases).await;
    assert!(plan(&rig, &web("d1")).await.freezes.is_empty());
    assert_eq!(repeat(&rig, &web("d1")).await, (Some(Repeat::AlreadyRuns), first));
    let held = rig.launch(web("d2")).await;
    assert!(held.reason.code.is_freeze());
    let again = LaunchRequest { supersede: true, ..web("d2") };
    assert_eq!(repeat(&rig, &again).await, (Some(Repeat::UnderWay), held.id));
    let passing = LaunchRequest { pass_freeze: true, note: Some("Fix".into()), ..web("d2") };
    assert_eq!(refusal(&rig, passing).await, ErrorCode::ReleaseInTheWay);
}
