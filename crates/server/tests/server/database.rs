//! The same tests on SQLite and PostgreSQL, and two replicas on PostgreSQL.

use std::time::Duration;

use cluster::{Clock, chain};
use release::model::{
    ListQuery, ReasonCode, ReleaseState, ReleaseVerb, VerbRequest, VersionRequest,
};
use release::{Call, ErrorCode, IdempotencyKey};
use server::{Database, Fleet, LiveUpdate, Releases};

use crate::harness::{
    Rig, TestDatabase, call, caller, eventually, on_both_databases, request, settings,
};

on_both_databases!(
    releases_are_stored_listed_guarded_and_pruned,
    a_database_of_schema_1_opens_whole,
    input_past_the_databases_limits_is_the_callers_mistake
);

/// The fixture has the migration's checksum, so this also fails if that file is edited.
async fn a_database_of_schema_1_opens_whole(database: TestDatabase) {
    database.sql(include_str!("../../migrations/1-releases.sql")).await.unwrap();
    database.sql(include_str!("fixtures/schema-1.sql")).await.unwrap();
    // Not running yet, so nothing is pruned or compared with a cluster.
    let store = Database::open(&database.location).await.unwrap();
    let fleet = Fleet::new(Clock::system(), settings().timings);
    let service = Releases::new(settings(), store, fleet, Clock::system()).await.unwrap();
    let (caller, all) = (caller(), ListQuery::default());
    let releases = service.releases(&caller, &all).await.unwrap().items;
    let messages: Vec<_> = releases.iter().map(|it| &it.reason.message).collect();
    assert_eq!(messages, ["1% reached in a.", "v1 runs on 4 Pods."]);
    assert_eq!(service.events(&caller, &all).await.unwrap().items.len(), 10);
    assert_eq!(service.versions(&caller, &all).await.unwrap().items.len(), 2);
    assert_eq!(service.services(&caller, &all).await.unwrap().items[0].stages[0].clusters, ["a"]);
    let claims = database.sql("SELECT service || ' ' || workload || ' ' || cluster FROM claims");
    assert_eq!(claims.await.unwrap(), ["web web-dev a"]);
    let id = &releases[0].id;
    let target = service.release(&caller, id).await.unwrap().targets.remove(0);
    assert_eq!((target.updated_replicas, target.replicas, target.seen), (1, 4, true));
    service.verb(&call(), id, ReleaseVerb::Rollback, &VerbRequest::default()).await.unwrap();
    assert_eq!(database.sql("SELECT verb FROM audit").await.unwrap(), ["rollback"]);
    service.database().close().await;

    let rig = Rig::on(database, &["a"], |_| {}).await;
    // This cluster is new, and the rollback did not say that it would create the workload.
    rig.until_all(id, ReasonCode::WorkloadDeleted).await;
    rig.verb(id, ReleaseVerb::Retry).await;
    rig.until_all(id, ReasonCode::RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

async fn releases_are_stored_listed_guarded_and_pruned(database: TestDatabase) {
    let mut rig = Rig::on(database, &["a"], |it| it.timings.lease = Duration::from_secs(3)).await;
    rig.install(request("web", "v1", &["a"])).await;
    let mut launch = rig.planned(request("web", "v2", &["a"])).await;
    launch.note = Some("100% of 'it'?".to_owned());
    let keyed = |hash: &str| Call {
        idempotency: Some(IdempotencyKey {
            path: "/".into(),
            key: "k".into(),
            request_hash: hash.into(),
        }),
        ..call()
    };
    let once = keyed("a");
    let (first, second) =
        tokio::join!(rig.releases.launch(&once, &launch), rig.releases.launch(&once, &launch));
    let (first, second) = (first.unwrap(), second.unwrap());
    assert_eq!(first, second);
    assert_eq!(
        rig.releases.launch(&keyed("b"), &launch).await.unwrap_err().code(),
        ErrorCode::KeyReused
    );
    let id = first.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;

    lists_filter_and_page(&rig).await;
    for (statement, complaint) in [
        ("UPDATE targets SET outcome = NULL, finished = NULL", "unique"),
        ("UPDATE targets SET written = wanted + 1", "check"),
        ("DELETE FROM events WHERE number = 2", "one_oldest_event"),
        ("UPDATE audit SET actor = 'ci'", "append-only"),
        ("DELETE FROM audit", "append-only"),
    ]
    .into_iter()
    .chain(audit_overwrites(&rig.database).map(|statement| (statement, "append-only")))
    {
        let error = rig.database.sql(statement).await.unwrap_err().to_string();
        assert!(error.to_lowercase().contains(complaint), "{statement}: {error}");
    }

    rig.database
        .sql("UPDATE events SET time = 0; UPDATE idempotency SET expires = 0")
        .await
        .unwrap();
    rig.restart().await;
    eventually("pruning", async || (rig.events().await[0].number > 1).then_some(())).await;
    assert!(rig.database.sql("SELECT path FROM idempotency").await.unwrap().is_empty());
    rig.verb(&id, ReleaseVerb::Rollback).await;
    rig.until_all(&id, ReasonCode::RolledBack).await;
    let trail =
        rig.database.sql("SELECT verb || ' ' || outcome FROM audit ORDER BY number").await.unwrap();
    assert_eq!(
        trail.join(", "),
        "launch done, finish done, launch done, launch refused, rollback done, finish done"
    );

    rig.kill().await;
    rig.database.sql("INSERT INTO migrations VALUES (99, '')").await.unwrap();
    let error = chain(&Database::open(&rig.database.location).await.err().unwrap());
    assert!(error.contains("version 99, and this Sluice knows up to version 6"), "{error}");
}

/// Statements that remove entries without an `UPDATE` or `DELETE` of their own.
fn audit_overwrites(database: &TestDatabase) -> [&'static str; 2] {
    if database.is_postgres() {
        [
            "TRUNCATE audit",
            "INSERT INTO audit SELECT * FROM audit ON CONFLICT (number) DO UPDATE SET actor = 'ci'",
        ]
    } else {
        [
            "REPLACE INTO audit SELECT * FROM audit",
            "REPLACE INTO audit (rowid, number, time, keep_until, actor, through, verb, outcome,
               request_id) VALUES (1, 999, 0, 0, 'ci', 'api', 'launch', 'done', '')",
        ]
    }
}

async fn lists_filter_and_page(rig: &Rig) {
    let all = ListQuery::default;
    let first =
        rig.releases.releases(&caller(), &ListQuery { limit: Some(1), ..all() }).await.unwrap();
    for (query, expected) in [
        (all(), "v2 v1"),
        (ListQuery { page_token: first.next_page_token, ..all() }, "v1"),
        (ListQuery { q: Some("% OF 'it'?".into()), ..all() }, "v2"),
        (ListQuery { q: Some("_".into()), ..all() }, ""),
        (ListQuery { service: vec!["\0".into()], ..all() }, ""),
        (ListQuery { state: vec![ReleaseState::Done], cluster: vec!["a".into()], ..all() }, "v1"),
        (ListQuery { needs_you: true, by: vec!["ci".into(), "oncall".into()], ..all() }, "v2"),
    ] {
        let found = rig.releases.releases(&caller(), &query).await.unwrap().items;
        assert_eq!(
            found.iter().map(|it| &*it.version).collect::<Vec<_>>().join(" "),
            expected,
            "{query:?}"
        );
    }
    let versions = rig.releases.versions(&caller(), &all()).await.unwrap().items;
    assert_eq!(
        versions.iter().map(|it| (&*it.name, it.stages[0].runs)).collect::<Vec<_>>(),
        // v2 is at its first phase, so most Pods still run v1.
        [("v2", true), ("v1", true)]
    );
    assert_eq!(rig.releases.event_range().await.unwrap().0, 1);
}

async fn input_past_the_databases_limits_is_the_callers_mistake(database: TestDatabase) {
    let rig = Rig::on(database, &[], |_| {}).await;
    let many = ListQuery { service: vec!["web".to_owned(); 70_000], ..ListQuery::default() };
    let mut errors = vec![rig.releases.releases(&caller(), &many).await.unwrap_err()];
    if rig.database.is_postgres() {
        // Hashes, because PostgreSQL compresses a key before it measures it.
        let name = String::from_iter((0..200u8).map(|it| release::ids::sha256_hex(&[it])));
        let key = IdempotencyKey { path: "/".into(), key: "k".into(), request_hash: "h".into() };
        let mut call = Call { idempotency: Some(key), ..call() };
        call.caller.name = name;
        errors.push(rig.releases.register_version(&call, &version("v1")).await.unwrap_err());
    } else {
        let long = ListQuery { q: Some("a".repeat(60_000)), ..ListQuery::default() };
        rig.releases.register_version(&call(), &version("v1")).await.unwrap();
        errors.push(rig.releases.versions(&caller(), &long).await.unwrap_err());
    }
    for error in errors {
        assert_eq!(error.code(), ErrorCode::InvalidRequest, "{}", chain(&error));
    }
    rig.releases.register_version(&call(), &version("v2")).await.unwrap();
}

/// A version of `search`.
pub(crate) fn version(name: &str) -> VersionRequest {
    let launch = request("search", name, &["a"]);
    VersionRequest {
        service: launch.service,
        version: launch.version,
        bedrock: launch.bedrock.unwrap(),
        images: launch.images,
        git: None,
        title: None,
    }
}

#[tokio::test]
async fn a_mistyped_url_is_refused_without_its_password() {
    for location in [
        "host=db user=sluice password=hidden",
        "postgres:/sluice:hidden@db/sluice",
        "sluice:hidden@db/sluice",
        "jdbc:postgresql://db/sluice?password=hidden",
        "DATABASE=postgres://sluice:hidden@db/sluice",
        "postgres://sluice:12/hidden@db/sluice",
        "postgres://sluice:hidden#1@db/sluice",
        "postgres:///sluice?sslmode=hidden",
        "postgres:///sluice?sslpassword=hidden",
    ] {
        let error = Database::open(location).await.err().unwrap();
        assert!(error.remedy().is_some() && !chain(&error).contains("hidden"), "{error:?}");
    }
}

#[tokio::test]
async fn an_empty_location_is_refused() {
    let error = chain(&Database::open("").await.err().unwrap());
    assert!(error.contains("location is empty"), "{error}");
}

#[tokio::test]
async fn a_file_that_is_no_database_is_named_and_left_alone() {
    let file = TestDatabase::sqlite();
    std::fs::write(&file.location, "clusters: []\n").unwrap();
    let error = chain(&Database::open(&file.location).await.err().unwrap());
    assert!(error.contains(&file.location), "{error}");
    assert!(error.contains("not a database"), "{error}");
    assert_eq!(std::fs::read_to_string(&file.location).unwrap(), "clusters: []\n");
}

#[tokio::test(start_paused = true)]
async fn a_silent_postgres_is_reported_without_the_password() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("postgres://sluice:hidden@{}/sluice", silent.local_addr().unwrap());
    let error = chain(&Database::open(&url).await.err().unwrap());
    assert!(error.contains("accepted no connection") && !error.contains("hidden"), "{error}");
}

#[tokio::test]
async fn a_second_server_on_an_sqlite_file_is_refused() {
    let file = TestDatabase::sqlite();
    let _first = Database::open(&file.location).await.unwrap();
    let error = chain(&Database::open(&file.location).await.err().unwrap());
    assert!(error.contains("another server is using"), "{error}");
}

#[tokio::test]
#[ignore = "needs initdb"]
async fn two_replicas_accept_one_promotion_and_the_survivor_finishes() {
    let database = TestDatabase::postgres().await;
    let (a, b) =
        tokio::join!(Database::open(&database.location), Database::open(&database.location));
    a.unwrap();
    b.unwrap();
    let mut rig = Rig::on(database, &["a"], |it| it.timings.lease = Duration::from_secs(3)).await;
    rig.install(request("web", "v1", &["a"])).await;
    let other = rig.replica().await;
    let mut updates = other.subscribe();
    tokio::spawn(other.clone().run(std::future::pending()));
    let id = rig.launch(request("web", "v2", &["a"])).await.id;
    eventually("the other replica to hear of it", async || {
        updates.try_recv().ok().filter(|it| *it == LiveUpdate::Events)
    })
    .await;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    assert!(!(rig.releases.stats().leader && other.stats().leader));

    let (call, press) = (call(), VerbRequest { from_phase: Some(1), ..VerbRequest::default() });
    let presses = [&rig.releases, &other]
        .map(|replica| replica.verb(&call, &id, ReleaseVerb::Promote, &press));
    let refusals: Vec<_> = futures::future::join_all(presses)
        .await
        .into_iter()
        .filter_map(|it| Some(it.err()?.code()))
        .collect();
    assert_eq!(refusals, [ErrorCode::PhaseChanged]);

    rig.kill().await;
    rig.releases = other;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    assert_eq!(rig.cluster("a").pods_at("v2").await, 2);
    rig.verb(&id, ReleaseVerb::Promote).await;
    rig.until_all(&id, ReasonCode::Succeeded).await;
}
