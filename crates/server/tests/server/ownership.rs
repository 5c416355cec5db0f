//! Which service a workload belongs to, what stays listed, and retiring a service.

use cluster::Clock;
use release::ErrorCode;
use release::model::{
    LaunchRequest, ListQuery, ReasonCode, ReleaseVerb, RetireRequest, VersionRequest,
};
use serde_json::json;
use server::{Database, Fleet, Problem, Releases};

use crate::harness::{
    Rig, TestCluster, TestDatabase, call, caller, edited, eventually, on_both_databases, request,
    settings,
};

on_both_databases!(a_workload_stays_with_its_service_until_that_is_retired);

fn in_stage(stage: &str, launch: LaunchRequest) -> LaunchRequest {
    LaunchRequest { stage: stage.into(), ..edited(launch, "dev:", &format!("{stage}:")) }
}

/// Two services whose workloads are both called `web-eu-dev`.
fn rivals(version: &str) -> [LaunchRequest; 2] {
    let smaller = edited(request("web", version, &["a"]), "replicas: 4", "replicas: 3");
    [request("web-eu", version, &["a"]), in_stage("eu-dev", smaller)]
}

async fn register(rig: &Rig, launch: LaunchRequest) {
    let LaunchRequest { service, version, bedrock, images, .. } = launch;
    let bedrock = bedrock.unwrap();
    let build = VersionRequest { service, version, bedrock, images, ..VersionRequest::default() };
    rig.releases.register_version(&call(), &build).await.unwrap();
}

async fn refusal(rig: &Rig, launch: &LaunchRequest) -> String {
    let problem = Problem::from(rig.releases.launch(&call(), launch).await.unwrap_err());
    assert_eq!(Problem::from(rig.releases.plan(&caller(), launch).await.unwrap_err()), problem);
    problem.to_string()
}

/// Waits until the caches agree.
async fn expect_listed(rig: &Rig, expected: &[&str]) {
    eventually(&format!("{expected:?}"), async || {
        let all = rig.releases.workloads(&caller(), &ListQuery::default()).await.unwrap().items;
        let found = all.iter().map(|it| {
            let version = it.version.as_deref().unwrap_or("?");
            format!("{}/{} {} {version}", it.service, it.stage, it.cluster)
        });
        (found.collect::<Vec<_>>() == expected).then_some(())
    })
    .await;
}

async fn a_workload_stays_with_its_service_until_that_is_retired(database: TestDatabase) {
    let rig = Rig::on(database, &["a"], |_| {}).await;
    let ([first, second], [update, _]) = (rivals("v1"), rivals("v2"));
    register(&rig, second.clone()).await;
    rig.install(first).await;
    register(&rig, in_stage("lab", request("web-eu", "branch", &["a"]))).await;
    assert!(refusal(&rig, &second).await.contains("retire web-eu in dev"));
    expect_listed(&rig, &["web-eu/dev a v1"]).await;

    let id = rig.launch(update).await.id;
    let retire = async |validate_only| {
        let request = RetireRequest { validate_only, ..RetireRequest::default() };
        rig.releases.retire(&call(), "web-eu", &request).await
    };
    assert_eq!(retire(false).await.unwrap_err().code(), ErrorCode::ReleaseInTheWay);
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    rig.verb(&id, ReleaseVerb::Cancel).await;
    let trial = retire(true).await.unwrap();
    assert_eq!((trial.stages.join(" "), trial.kept.len()), ("dev".to_owned(), 1));
    assert_eq!(retire(false).await.unwrap().stages, trial.stages);
    assert_eq!(retire(false).await.unwrap_err().code(), ErrorCode::NotFound);
    let audit = "SELECT outcome FROM audit WHERE verb = 'retire' ORDER BY number";
    assert_eq!(rig.database.sql(audit).await.unwrap(), ["refused", "done", "refused"]);
    assert!(rig.events().await.iter().any(|it| it.message == "retired web-eu"));
    let overview = rig.releases.overview(&caller(), &ListQuery::default()).await.unwrap();
    assert_eq!(Vec::from_iter(overview.services.iter().map(|it| &it.name)), ["web"]);

    let rollback = async || {
        let offer = rig.releases.release(&caller(), &id).await.unwrap().verbs.unwrap().rollback;
        let code = rig.try_verb(&id, ReleaseVerb::Rollback).await.unwrap_err().code();
        assert_eq!((offer.allowed, offer.code), (false, Some(code)));
        code
    };
    assert_eq!(rollback().await, ErrorCode::NotOwner);
    rig.install(second).await;
    expect_listed(&rig, &["web/eu-dev a v1"]).await;
    let rollout = rig.cluster("a").get("statefulsetrollouts/web-eu-dev").await;
    assert_eq!(rollout["metadata"]["labels"][bedrock::SERVICE_LABEL], "web");
    let old = rig.releases.release(&caller(), &id).await.unwrap();
    assert_eq!(old.targets[0].replicas, 4, "it shows its successor's Pods");
    assert_eq!(rollback().await, ErrorCode::NotOwner);
    assert!(refusal(&rig, &rivals("v3")[0]).await.contains("retire web in eu-dev"));

    // Before there were claims, both could launch.
    let migration = concat!(
        "DROP TABLE claims;",
        include_str!("../../migrations/4-claims.sql"),
        "ALTER TABLE claims ADD COLUMN namespace TEXT;"
    );
    rig.database.sql(migration).await.unwrap();
    assert_eq!(rig.database.sql("SELECT service FROM claims").await.unwrap(), ["web-eu"]);
}

#[tokio::test]
async fn without_its_database_the_server_learns_the_owner_from_the_objects() {
    let mut rig = Rig::start(&["a"]).await;
    let [first, second] = rivals("v1");
    rig.install(first).await;
    rig.kill().await;
    rig.database = TestDatabase::sqlite();
    rig.restart().await;
    assert!(refusal(&rig, &second).await.contains("If web-eu in dev has given it up"));
    let [update, _] = rivals("v2");
    assert_eq!(rig.launch(update).await.from.as_deref(), Some("v1"));
}

#[tokio::test]
async fn a_release_says_nothing_of_a_workload_that_has_gone_to_another_service() {
    let rig = Rig::start(&["a"]).await;
    let ([first, _], [update, _]) = (rivals("v1"), rivals("v2"));
    rig.install(first).await;
    let id = rig.launch(update).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    let template = json!({"spec": {"containers": [{"name": "app", "image": "app:hidden"}]}});
    let theirs = json!({
        "metadata": {"labels": {bedrock::SERVICE_LABEL: "web"}},
        "spec": {"statefulset": {"spec": {"template": template}}},
    });
    rig.cluster("a").send("PATCH", "statefulsetrollouts/web-eu-dev", theirs).await;

    let blocked = rig.until_all(&id, ReasonCode::ChangedSincePlan).await;
    assert_eq!(blocked.reason.message, "The workload web-eu-dev in a belongs to another service.");
    let offers = blocked.verbs.as_ref().unwrap();
    assert_eq!([offers.retry.code, offers.rollback.code], [Some(ErrorCode::NotOwner); 2]);
    assert!(offers.cancel.allowed);
    let cancelled = rig.verb(&id, ReleaseVerb::Cancel).await;
    let said = json!([blocked, cancelled, rig.events().await]).to_string();
    assert!(!said.contains("hidden"), "{said}");
}

#[tokio::test]
#[ignore = "needs initdb"]
async fn two_replicas_give_a_workload_to_one_service() {
    let rig = Rig::on(TestDatabase::postgres().await, &["a"], |_| {}).await;
    let (other, call) = (rig.replica().await, call());
    for round in 0..5 {
        let launches = [
            request(&format!("x{round}-eu"), "v1", &["a"]),
            in_stage("eu-dev", request(&format!("x{round}"), "v1", &["a"])),
        ];
        let [a, b] = launches.map(|launch| rig.planned(launch));
        let (a, b) = tokio::join!(a, b);
        let (a, b) = tokio::join!(rig.releases.launch(&call, &a), other.launch(&call, &b));
        let refusals: Vec<_> = [a, b].into_iter().filter_map(Result::err).collect();
        let [refusal] = &refusals[..] else { panic!("{refusals:?}") };
        assert!(refusal.to_string().contains("belongs to another service"), "{refusal}");
    }
}

#[tokio::test]
async fn a_workload_is_listed_for_as_long_as_it_runs() {
    let rig = Rig::start(&["a", "b"]).await;
    rig.install(request("web", "v1", &["a", "b"])).await;
    expect_listed(&rig, &["web/dev a v1", "web/dev b v1"]).await;
    let kept = async |launch| {
        let plan = rig.releases.plan(&caller(), &launch).await.unwrap();
        Vec::from_iter(plan.kept.iter().map(ToString::to_string))
    };
    let only_a = LaunchRequest { clusters: vec!["a".into()], ..request("web", "v2", &["a", "b"]) };
    assert_eq!(kept(only_a).await, [""; 0]);
    assert_eq!(kept(request("web", "v2", &["a"])).await, ["b keeps v1"]);
    rig.install(request("web", "v2", &["a"])).await;
    expect_listed(&rig, &["web/dev a v2", "web/dev b v1"]).await;

    register(&rig, in_stage("lab", request("web", "branch", &["a"]))).await;
    expect_listed(&rig, &["web/dev a v2", "web/dev b v1"]).await;
    let stages = async || {
        let services = rig.releases.services(&caller(), &ListQuery::default()).await.unwrap();
        let stages = services.items[0].stages.iter();
        Vec::from_iter(stages.map(|it| format!("{} {}", it.name, it.clusters.join(" "))))
    };
    assert_eq!(stages().await, ["dev a b", "lab a"]);

    for kind in ["statefulsetrollouts", "statefulsets"] {
        let orphan = json!({"propagationPolicy": "Orphan"});
        rig.cluster("b").send("DELETE", &format!("{kind}/web-dev"), orphan).await;
        eventually("the deletion", async || {
            rig.cluster("b").get(kind).await["items"].get(0).is_none().then_some(())
        })
        .await;
    }
    expect_listed(&rig, &["web/dev a v2"]).await;
    assert_eq!(kept(request("web", "v3", &["a"])).await, [""; 0]);

    let dev = RetireRequest { stage: Some("dev".into()), ..RetireRequest::default() };
    let retired = rig.releases.retire(&call(), "web", &dev).await.unwrap();
    assert_eq!(Vec::from_iter(retired.kept.iter().map(ToString::to_string)), ["a keeps v2"]);
    assert_eq!(stages().await, ["lab a"]);
    assert_eq!(rig.cluster("a").pods_at("v2").await, 4);
}

#[tokio::test]
async fn a_copied_kubeconfig_does_not_open_a_reserved_cluster() {
    let cluster = TestCluster::without_operator().await;
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let server = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, cluster.harness.router()).into_future());
    let directory = tempfile::tempdir().unwrap();
    for (file, server) in [("a", server.clone()), ("copy", server + "/")] {
        let config = json!({"current-context": "main",
            "clusters": [{"name": "main", "cluster": {"server": server}}],
            "contexts": [{"name": "main", "context": {"cluster": "main"}}]});
        std::fs::write(directory.path().join(file), config.to_string()).unwrap();
    }
    let mut settings = settings();
    settings.kubeconfig_directory = Some(directory.path().into());
    settings.stages[2].clusters = Some(vec!["a".into()]);
    let fleet = Fleet::connect(&settings, Clock::system()).await.unwrap();
    let database = Database::open(":memory:").await.unwrap();
    let releases = Releases::new(settings, database, fleet, Clock::system()).await.unwrap();
    eventually("both names", async || {
        let clusters = releases.clusters(&caller(), &ListQuery::default()).await.unwrap().items;
        (Vec::from_iter(clusters.iter().flat_map(|it| &it.aliases)) == ["copy", "a"]).then_some(())
    })
    .await;
    let refusal = releases.plan(&caller(), &request("web", "v1", &["copy"])).await.unwrap_err();
    assert!(refusal.to_string().contains("of a, which the server reserves for prod"), "{refusal}");
    releases.plan(&caller(), &in_stage("prod", request("web", "v1", &["a"]))).await.unwrap();
}
