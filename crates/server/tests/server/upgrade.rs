//! A database that an earlier Sluice wrote opens whole, and its unfinished releases go on.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::Clock;
use http::Request;
use release::model::{ListQuery, ReasonCode, ReleaseVerb};
use serde_json::{Value, json};
use server::http::{Server, ServerSettings};
use server::{Database, Fleet, Releases};

use crate::harness::{Rig, TestCluster, TestDatabase, caller, on_both_databases, settings};

on_both_databases!(every_row_of_c10266d_is_read, the_releases_of_c10266d_go_on);

const CI: (&str, &str) = ("authorization", "Bearer ci-secret-for-tests");
const AUDITOR: (&str, &str) = ("authorization", "Bearer auditor-secret-for-tests");

/// Loads the dump, and returns the objects that its cluster had.
async fn load(database: &TestDatabase) -> &'static str {
    let (dump, objects) = if database.location.starts_with("postgres:") {
        (
            include_str!("fixtures/c10266d/postgres.sql"),
            include_str!("fixtures/c10266d/postgres-cluster.jsonl"),
        )
    } else {
        (
            include_str!("fixtures/c10266d/sqlite.sql"),
            include_str!("fixtures/c10266d/sqlite-cluster.jsonl"),
        )
    };
    database.sql(dump).await.unwrap();
    objects
}

async fn every_row_of_c10266d_is_read(database: TestDatabase) {
    load(&database).await;
    let mut stored = BTreeMap::new();
    for (list, key, query) in [
        ("releases", "id", "SELECT id FROM releases"),
        ("services", "name", "SELECT name FROM services"),
        ("versions", "name", "SELECT name FROM versions"),
        ("events", "type", "SELECT type FROM events"),
        ("audit", "requestId", "SELECT request_id FROM audit"),
        ("tokens", "id", "SELECT id FROM tokens"),
    ] {
        stored.insert((list, key), database.sql(query).await.unwrap());
    }
    let api = OldApi::open(&database).await;

    for ((list, key), mut rows) in stored {
        let items = api.items(list).await;
        let mut listed: Vec<_> = items.iter().map(|it| text(&it[key])).collect();
        rows.sort();
        listed.sort_unstable();
        assert!(!rows.is_empty());
        assert_eq!(listed, rows, "{list}");
    }

    let (mut releases, mut paths) = (Vec::new(), Vec::new());
    for summary in api.items("releases").await {
        let path = format!("/v1/releases/{}", text(&summary["id"]));
        let release = api.send("GET", &path, &[CI], "").await;
        let [service, version] = ["service", "version"].map(|field| text(&release[field]));
        let build = api.send("GET", &format!("/v1/versions/{service}/{version}"), &[CI], "").await;
        assert!(text(&build["bedrock"]).contains(&format!("  {service}:")));
        let images = build["images"].as_object().unwrap().values();
        assert_eq!(release["images"], images.cloned().collect::<Value>());
        let changes = api.send("GET", &format!("{path}/changes"), &[CI], "").await;
        assert_eq!(changes, json!({"omitted": 0}));
        let target = &release["targets"][0];
        releases.push(json!([
            service,
            version,
            target["from"],
            target["reason"]["code"],
            target["updatedReplicas"],
            release["note"],
        ]));
        paths.push(path);
    }
    assert_eq!(
        releases,
        [
            json!(["api", "v3", "v2", "Paused", 1, null]),
            json!(["web", "v3", "v1", "PhaseReached", 1, "100% of 'it'?"]),
            json!(["api", "v2", "v1", "Succeeded", 2, null]),
            json!(["web", "v2", "v1", "RolledBack", 2, null]),
            json!(["api", "v1", null, "Succeeded", 2, null]),
            json!(["web", "v1", null, "Succeeded", 2, null]),
        ]
    );

    let role = json!({"role": "release", "services": ["web", "api"], "stages": ["dev"]});
    assert_eq!(api.send("GET", "/v1/me", &[CI], "").await["roles"], json!([role]));
    let session = ("cookie", "sluice-session=session-secret-for-tests");
    assert_eq!(api.send("GET", "/v1/me", &[session], "").await["name"], "token:auditor");

    // A new rollback of this release would be refused.
    let (rollback, once) = (format!("{}/rollback", paths[3]), ("idempotency-key", "once"));
    let repeated = api.send("POST", &rollback, &[CI, once], r#"{"note":"More errors"}"#).await;
    assert_eq!(repeated["release"]["rollingBack"], true);
}

async fn the_releases_of_c10266d_go_on(database: TestDatabase) {
    let objects = load(&database).await;
    let cluster = TestCluster::start().await;
    let objects = objects.lines().map(|line| serde_json::from_str(line).unwrap());
    cluster.harness.cluster.server().restore(objects.collect()).unwrap();
    // The server that wrote it was killed, and its lease must not depend on today's date.
    database.sql("DELETE FROM leases").await.unwrap();
    let rig = Rig::over(database, [("a".to_owned(), cluster)].into(), settings()).await;

    let releases = rig.releases.releases(&caller(), &ListQuery::default()).await.unwrap().items;
    let (api, web) = (&releases[0].id, &releases[1].id);
    let freeze = crate::freezes::freeze(&rig.releases).await;
    let refused = rig.try_verb(api, ReleaseVerb::Resume).await.unwrap_err();
    assert_eq!(refused.code(), release::ErrorCode::Frozen);
    crate::freezes::lift(&rig.releases, &freeze).await;
    rig.verb(api, ReleaseVerb::Resume).await;
    for id in [api, web] {
        rig.until_all(id, ReasonCode::PhaseReached).await;
        rig.verb(id, ReleaseVerb::Promote).await;
    }
    for id in [api, web] {
        rig.until_all(id, ReasonCode::Succeeded).await;
    }
    assert_eq!(rig.cluster("a").pods_at("v3").await, 4);

    for id in [api, web] {
        rig.verb(id, ReleaseVerb::Rollback).await;
    }
    for (id, version) in [(api, "v2"), (web, "v1")] {
        rig.until_all(id, ReasonCode::RolledBack).await;
        assert_eq!(rig.cluster("a").pods_at(version).await, 2);
    }
}

/// A server with sign-in whose clock shows the time of the dump. It has no driver, so nothing is
/// pruned or compared with a cluster.
struct OldApi {
    client: outbound::Client,
    _secret: tempfile::NamedTempFile,
}

impl OldApi {
    async fn open(database: &TestDatabase) -> Self {
        let last = database.sql("SELECT CAST(MAX(time) AS TEXT) FROM audit").await.unwrap();
        let time = jiff::Timestamp::from_millisecond(last[0].parse().unwrap()).unwrap();
        let clock = Clock::starting_at(time);
        let store = Database::open(&database.location).await.unwrap();
        let fleet = Fleet::new(clock.clone(), settings().timings);
        let releases = Releases::new(settings(), store, fleet, clock).await.unwrap();

        let secret = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&secret, "admin-secret-for-tests").unwrap();
        let admin = json!({"name": "admin", "file": secret.path(), "roles": [{"role": "admin"}]});
        let access = serde_json::from_value(json!({"tokens": [admin]})).unwrap();
        let settings = ServerSettings { access, ..ServerSettings::default() };
        let nobody = outbound::Client::over(axum::Router::new());
        let server = Server::with(releases, settings, &nobody).unwrap();
        Self { client: outbound::Client::over(server.router()), _secret: secret }
    }

    async fn send(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Value {
        let mut request = Request::builder().method(method).uri(settings().public_url + path);
        for &(name, value) in headers {
            request = request.header(name, value);
        }
        let request = request.body(body.to_owned()).unwrap();
        let response = self.client.send(request, Duration::from_secs(120)).await.unwrap();
        let body = serde_json::from_slice(response.body()).unwrap();
        assert_eq!(response.status(), 200, "{path}: {body}");
        body
    }

    async fn items(&self, list: &str) -> Vec<Value> {
        let page = self.send("GET", &format!("/v1/{list}?limit=200"), &[AUDITOR], "").await;
        page["items"].as_array().unwrap().clone()
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not text"))
}
