//! Freezes, with clusters.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use release::ErrorCode;
use release::model::ReasonCode::{
    FreezeEnded, Frozen, InvalidManifest, PhaseReached, RolledBack, Succeeded, Superseded,
};
use release::model::ReleaseVerb::{Cancel, Pause, Promote, Resume, Retry, Rollback};
use release::model::{
    FreezeView, LaunchRequest, LiftRequest, ListQuery, NewFreeze, ReleaseState, SideEffectKind,
    VerbRequest,
};
use server::Releases;
use tokio::time::sleep;

use crate::harness::{
    Interference, Rig, TestDatabase, call, caller, edited, eventually, is_write, on_both_databases,
    request,
};
use crate::phases::{at_first_phase, is_paused, on_both_kinds, web};

on_both_databases!(
    a_held_launch_writes_nothing_until_somebody_resumes_it,
    the_release_before_a_held_launch_can_be_rolled_back,
    a_restore_brings_back_a_freeze_and_what_it_held,
);

on_both_kinds!(
    a_launch_and_its_promotion_each_wait_for_a_resume,
    a_cluster_that_returns_in_a_freeze_does_not_take_its_promotion,
    pausing_a_held_launch_pauses_the_rollout_that_it_took_over,
);

/// Several ticks of the driver.
const A_WHILE: Duration = Duration::from_millis(600);

pub(crate) fn new_freeze(end: &str) -> NewFreeze {
    let (stage, reason) = ("dev".to_owned(), "Year end".to_owned());
    NewFreeze { stage, reason, end: end.to_owned(), ..NewFreeze::default() }
}

pub(crate) async fn freeze(releases: &Releases) -> FreezeView {
    releases.create_freeze(&call(), &new_freeze("1h")).await.unwrap()
}

pub(crate) async fn lift(releases: &Releases, freeze: &FreezeView) {
    releases.lift_freeze(&call(), &freeze.id, &LiftRequest::default(), &|_| true).await.unwrap();
}

/// Counts the server's writes to a cluster from now on.
fn count_writes(rig: &Rig, cluster: &str) -> impl Fn() -> usize + use<> {
    let writes = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&writes);
    rig.cluster(cluster).interfere(move |request| {
        counter.fetch_add(is_write(request).into(), Ordering::SeqCst);
        None
    });
    move || writes.load(Ordering::SeqCst)
}

fn superseding(version: &str) -> LaunchRequest {
    LaunchRequest { supersede: true, ..request("db", version, &["a"]) }
}

async fn a_held_launch_writes_nothing_until_somebody_resumes_it(database: TestDatabase) {
    let mut rig = Rig::on(database, &["a"], |_| {}).await;
    let running = rig.install(request("db", "v1", &["a"])).await;
    rig.install(request("web", "v1", &["a"])).await;
    let only_db = NewFreeze { services: Some(vec!["db".into()]), ..new_freeze("1h") };
    let frozen = rig.releases.create_freeze(&call(), &only_db).await.unwrap();
    rig.install(request("web", "v2", &["a"])).await;

    let writes = count_writes(&rig, "a");
    assert_eq!(rig.launch(request("db", "v1", &["a"])).await.id, running.id);
    let plan = rig.releases.plan(&caller(), &request("db", "v2", &["a"])).await.unwrap();
    assert_eq!(plan.freezes, std::slice::from_ref(&frozen));
    assert_eq!(plan.targets[0].reason.as_ref().unwrap().code, Frozen);
    let held = rig.launch(request("db", "v2", &["a"])).await;
    assert_eq!((held.state, held.reason.code, held.needs_you), (ReleaseState::Held, Frozen, false));
    assert!(held.reason.message.contains("Year end"));
    assert!(held.reason.message.contains(&frozen.end.to_string()));
    assert_eq!(rig.launch(request("db", "v2", &["a"])).await.id, held.id);
    assert_eq!(rig.try_verb(&held.id, Resume).await.unwrap_err().code(), ErrorCode::Frozen);

    rig.restart().await;
    lift(&rig.releases, &frozen).await;
    rig.restart().await;
    sleep(A_WHILE).await;
    let waiting = rig.releases.release(&caller(), &held.id).await.unwrap();
    assert_eq!((waiting.reason.code, waiting.needs_you, writes()), (FreezeEnded, true, 0));

    rig.verb(&held.id, Resume).await;
    rig.until_all(&held.id, PhaseReached).await;
    assert!(writes() > 0);
    // The lifted freeze is nothing to the next launch.
    rig.install(superseding("v3")).await;
}

#[tokio::test]
async fn a_freeze_between_a_plan_and_its_launch_is_neither_missed_nor_passed() {
    let rig = Rig::start(&["a"]).await;
    rig.install(request("db", "v1", &["a"])).await;
    let plain = request("db", "v2", &["a"]);
    let passing = LaunchRequest { pass_freeze: true, note: Some("Outage".into()), ..plain.clone() };
    let refusal = async |request| rig.releases.launch(&call(), &request).await.unwrap_err().code();
    for request in [&plain, &passing] {
        let planned = rig.planned(request.clone()).await;
        freeze(&rig.releases).await;
        assert_eq!(refusal(planned).await, ErrorCode::PlanChanged);
    }
    let planned = rig.planned(LaunchRequest { note: None, ..passing.clone() }).await;
    assert_eq!(refusal(planned).await, ErrorCode::NoteRequired);

    let id = rig.launch(passing).await.id;
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(rig.verb(&id, Promote).await.release.reason.code, Frozen);
    let pass = VerbRequest { pass_freeze: true, note: Some("Still".into()), ..Default::default() };
    rig.releases.verb(&call(), &id, Resume, &pass).await.unwrap();
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(rig.cluster("a").pods_at("v2").await, 2);
    let sql = "SELECT verb || ' ' || note FROM audit
        WHERE outcome = 'done' AND message LIKE 'passed the freezes%' ORDER BY number";
    assert_eq!(rig.database.sql(sql).await.unwrap(), ["launch Outage", "resume Still"]);

    rig.verb(&id, Promote).await;
    rig.verb(&id, Pause).await;
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

async fn the_release_before_a_held_launch_can_be_rolled_back(database: TestDatabase) {
    let rig = Rig::on(database, &["a"], |_| {}).await;
    let v1 = rig.install(request("db", "v1", &["a"])).await.id;
    let v2 = rig.install(request("db", "v2", &["a"])).await.id;
    freeze(&rig.releases).await;

    let writes = count_writes(&rig, "a");
    let v3 = rig.launch(superseding("v3")).await.id;
    assert_eq!(rig.verb(&v3, Rollback).await.release.reason.code, RolledBack);
    assert!(rig.try_verb(&v3, Rollback).await.unwrap_err().to_string().contains(&v2));
    rig.launch(superseding("v4")).await;
    let v5 = rig.launch(superseding("v5")).await.id;
    sleep(A_WHILE).await;
    assert_eq!(writes(), 0);

    assert_eq!(rig.try_verb(&v1, Rollback).await.unwrap_err().code(), ErrorCode::NotLatest);
    let offer = rig.releases.release(&caller(), &v2).await.unwrap().verbs.unwrap().rollback;
    assert_eq!(offer.side_effects[0].kind, SideEffectKind::Supersedes);
    rig.verb(&v2, Rollback).await;
    rig.until_all(&v5, Superseded).await;
    rig.until_all(&v2, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

#[tokio::test]
async fn a_held_launch_neither_stops_a_rollback_nor_loses_the_way_back() {
    let rig = Rig::start(&["a"]).await;
    rig.install(request("db", "v1", &["a"])).await;
    let v2 = rig.launch(request("db", "v2", &["a"])).await.id;
    rig.until_all(&v2, PhaseReached).await;
    let frozen = freeze(&rig.releases).await;

    let writes = count_writes(&rig, "a");
    let v3 = rig.launch(superseding("v3")).await;
    sleep(A_WHILE).await;
    assert_eq!((v3.reason.code, v3.from.as_deref(), writes()), (Frozen, Some("v1"), 0));

    rig.cluster("a").interfere(|it| is_write(it).then_some(unavailable()));
    rig.verb(&v3.id, Rollback).await;
    let v4 = rig.planned(superseding("v4")).await;
    assert_eq!(rig.releases.launch(&call(), &v4).await.unwrap_err().code(), ErrorCode::Frozen);
    rig.cluster("a").set_reachable(true);
    rig.until_all(&v3.id, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);

    // The same start, and the way on.
    lift(&rig.releases, &frozen).await;
    let v5 = rig.launch(superseding("v5")).await.id;
    rig.until_all(&v5, PhaseReached).await;
    let frozen = freeze(&rig.releases).await;
    let v6 = rig.launch(LaunchRequest { phases: vec![100], ..superseding("v6") }).await.id;
    lift(&rig.releases, &frozen).await;
    rig.verb(&v6, Resume).await;
    rig.until_states(&v6, &[ReleaseState::Done]).await;
    assert_eq!(rig.cluster("a").pods_at("v6").await, 4);
    assert_eq!(rig.try_verb(&v5, Rollback).await.unwrap_err().code(), ErrorCode::NotLatest);
}

fn unavailable() -> Interference {
    Interference::Refuse(http::StatusCode::BAD_GATEWAY)
}

#[tokio::test]
async fn a_server_that_was_down_for_a_whole_freeze_starts_nothing() {
    let all = ["a", "b"];
    let mut rig = Rig::start(&all).await;
    rig.install(request("db", "v1", &all)).await;
    rig.cluster("a").interfere(|it| is_write(it).then_some(unavailable()));
    let staggered = edited(request("db", "v2", &all), "{phases:", "{first_clusters: [a], phases:");
    let id = rig.launch(staggered).await.id;
    let soon = NewFreeze { start: Some("2s".into()), ..new_freeze("100ms") };
    let end = rig.releases.create_freeze(&call(), &soon).await.unwrap().end;
    rig.kill().await;
    rig.cluster("a").set_reachable(true);
    sleep(end.since(rig.releases.now())).await;

    rig.restart().await;
    rig.until_all(&id, FreezeEnded).await;
    sleep(A_WHILE).await;
    for cluster in all {
        assert_eq!(rig.cluster(cluster).pods_at("v1").await, 4);
    }
    rig.verb(&id, Resume).await;
    rig.until_all(&id, PhaseReached).await;
}

async fn a_launch_and_its_promotion_each_wait_for_a_resume(kind: &str) {
    let rig = Rig::start(&["a"]).await;
    rig.install(web(kind, "v1")).await;
    let frozen = freeze(&rig.releases).await;
    let held = rig.launch(web(kind, "v2")).await;
    assert_eq!(held.reason.code, Frozen);
    let id = held.id;
    let outlast = async |frozen, pods| {
        sleep(A_WHILE).await;
        lift(&rig.releases, &frozen).await;
        sleep(A_WHILE).await;
        rig.until_all(&id, FreezeEnded).await;
        assert_eq!(rig.cluster("a").pods_at("v2").await, pods);
        rig.verb(&id, Resume).await;
        rig.until_all(&id, PhaseReached).await;
        assert_eq!(rig.cluster("a").pods_at("v2").await, pods + 1);
    };
    outlast(frozen, 0).await;

    let frozen = freeze(&rig.releases).await;
    assert_eq!(rig.verb(&id, Promote).await.release.reason.code, Frozen);
    outlast(frozen, 1).await;
    rig.verb(&id, Promote).await;
    rig.until_all(&id, Succeeded).await;
}

async fn pausing_a_held_launch_pauses_the_rollout_that_it_took_over(kind: &str) {
    let (rig, _) = at_first_phase(kind).await;
    freeze(&rig.releases).await;
    let id = rig.launch(LaunchRequest { supersede: true, ..web(kind, "v3") }).await.id;
    assert!(!is_paused(&rig, kind).await);
    rig.verb(&id, Pause).await;
    eventually("the pause", async || is_paused(&rig, kind).await.then_some(())).await;
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

#[tokio::test]
async fn a_restart_in_a_freeze_does_not_repeat_a_rejected_write() {
    let mut rig = Rig::start(&["a"]).await;
    rig.install(request("db", "v1", &["a"])).await;
    let rejection = || Interference::Refuse(http::StatusCode::UNPROCESSABLE_ENTITY);
    rig.cluster("a").interfere(move |it| is_write(it).then(rejection));
    let id = rig.launch(request("db", "v2", &["a"])).await.id;
    rig.until_all(&id, InvalidManifest).await;
    let frozen = freeze(&rig.releases).await;

    // From here on, the cluster would accept it.
    let writes = count_writes(&rig, "a");
    rig.restart().await;
    sleep(A_WHILE).await;
    lift(&rig.releases, &frozen).await;
    sleep(A_WHILE).await;
    assert_eq!(writes(), 0);
    rig.verb(&id, Retry).await;
    rig.until_all(&id, PhaseReached).await;
}

async fn a_cluster_that_returns_in_a_freeze_does_not_take_its_promotion(kind: &str) {
    let (rig, id) = at_first_phase(kind).await;
    rig.cluster("a").set_reachable(false);
    rig.verb(&id, Promote).await;
    let frozen = freeze(&rig.releases).await;
    rig.cluster("a").set_reachable(true);

    rig.until(&id, |it| it.reason.code == Frozen && it.targets[0].seen).await;
    lift(&rig.releases, &frozen).await;
    sleep(A_WHILE).await;
    assert_eq!(rig.cluster("a").pods_at("v2").await, 1);
    rig.verb(&id, Resume).await;
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(rig.cluster("a").pods_at("v2").await, 2);
}

#[tokio::test]
#[ignore = "needs initdb"]
async fn a_freeze_from_one_replica_binds_the_other() {
    let rig = Rig::on(TestDatabase::postgres().await, &["a"], |_| {}).await;
    rig.install(request("db", "v1", &["a"])).await;
    let id = rig.launch(request("db", "v2", &["a"])).await.id;
    rig.until_all(&id, PhaseReached).await;
    let other = rig.replica().await;
    let driver = tokio::spawn(other.clone().run(std::future::pending()));

    let (writes, frozen) = (count_writes(&rig, "a"), freeze(&other).await);
    let offers = rig.releases.release(&caller(), &id).await.unwrap().verbs.unwrap();
    assert!(offers.promote.frozen);
    assert_eq!(rig.verb(&id, Promote).await.release.reason.code, Frozen);
    lift(&other, &frozen).await;
    sleep(A_WHILE).await;
    rig.until_all(&id, FreezeEnded).await;
    assert_eq!(writes(), 0);
    other.verb(&call(), &id, Resume, &VerbRequest::default()).await.unwrap();
    rig.until_all(&id, PhaseReached).await;
    driver.abort();
}

async fn a_restore_brings_back_a_freeze_and_what_it_held(database: TestDatabase) {
    let mut rig = Rig::on(database, &["a"], |_| {}).await;
    let frozen = freeze(&rig.releases).await;
    let id = rig.launch(request("db", "v1", &["a"])).await.id;
    let backup = rig.database.back_up().await;
    lift(&rig.releases, &frozen).await;
    rig.verb(&id, Cancel).await;

    let writes = count_writes(&rig, "a");
    rig.kill().await;
    rig.database.restore(&backup).await;
    rig.restart().await;
    sleep(A_WHILE).await;
    let listed = rig.releases.freezes(&caller(), &ListQuery::default()).await.unwrap();
    assert_eq!((listed.items, writes()), (vec![frozen], 0));
    rig.until_all(&id, Frozen).await;
}
