//! A database that an earlier Sluice wrote opens whole, and its unfinished releases go on.

mod features;
mod record;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use cluster::Clock;
use http::{Request, Response};
use release::model::{ListQuery, ReasonCode, ReleaseVerb};
use serde_json::{Value, json};
use server::http::{Server, ServerSettings};
use server::{Database, Fleet, Releases};

use crate::harness::{Rig, TestCluster, TestDatabase, caller, on_both_databases, settings};

/// The folder in `fixtures` that a commit wrote.
#[derive(Clone, Copy)]
struct Dump {
    schema: usize,
    commit: &'static str,
}

/// Lists the dumps, and makes the tests of each.
macro_rules! dumps {
    ($($name:ident: $schema:literal at $commit:literal,)+) => {
        const DUMPS: &[Dump] = &[$($name::DUMP),+];
        $(mod $name {
            use super::*;

            pub(super) const DUMP: Dump = Dump { schema: $schema, commit: $commit };

            on_both_databases!(every_row_is_read, the_releases_go_on);

            async fn every_row_is_read(database: TestDatabase) {
                super::every_row_is_read(DUMP, database).await;
            }

            async fn the_releases_go_on(database: TestDatabase) {
                super::the_releases_go_on(DUMP, database).await;
            }
        })+
    };
}

dumps! {
    schema_2: 2 at "c10266d",
    schema_3: 3 at "f76c44c",
    schema_4: 4 at "eb42305",
    schema_5: 5 at "b49eb0b",
    schema_6: 6 at "2d010f6",
}

const CI: (&str, &str) = ("authorization", "Bearer ci-secret-for-tests");
const AUDITOR: (&str, &str) = ("authorization", "Bearer auditor-secret-for-tests");

/// The files of a commit's dump and of its cluster's objects.
fn files(commit: &str, database: &TestDatabase) -> [PathBuf; 2] {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/server/fixtures").join(commit);
    let engine = if database.is_postgres() { "postgres" } else { "sqlite" };
    [".sql", "-cluster.jsonl"].map(|ending| folder.join(format!("{engine}{ending}")))
}

async fn schema(database: &TestDatabase) -> usize {
    database.sql("SELECT checksum FROM migrations").await.unwrap().len()
}

/// Loads the dump, and returns the objects that its cluster had.
async fn load(dump: Dump, database: &TestDatabase) -> String {
    let [sql, objects] =
        files(dump.commit, database).map(|it| std::fs::read_to_string(it).unwrap());
    database.sql(&sql).await.unwrap();
    assert_eq!(schema(database).await, dump.schema);
    objects
}

#[tokio::test]
async fn every_schema_has_a_dump() {
    let database = TestDatabase::sqlite();
    Database::open(&database.location).await.unwrap().close().await;
    // `database.rs` opens schema 1.
    for schema in 2..=schema(&database).await {
        assert!(DUMPS.iter().any(|it| it.schema == schema), "record a dump of schema {schema}");
    }
}

/// Migrates, and checks that every column still has the values that it had.
async fn migrate(database: &TestDatabase) {
    let columns = if database.is_postgres() {
        "SELECT CAST(table_name || ' ' || column_name AS TEXT) FROM information_schema.columns
         WHERE table_schema = 'public' AND table_name <> 'migrations'"
    } else {
        "SELECT t.name || ' ' || c.name FROM sqlite_schema t, pragma_table_info(t.name) c
         WHERE t.type = 'table' AND t.name <> 'migrations'"
    };
    let columns = database.sql(columns).await.unwrap();
    let queries = columns.iter().map(|name| {
        let (table, column) = name.split_once(' ').unwrap();
        format!(r#"SELECT '{name} ' || COALESCE(CAST("{column}" AS TEXT), 'NULL') FROM {table}"#)
    });
    let query = Vec::from_iter(queries).join(" UNION ALL ");
    let before = database.sql(&query).await.unwrap();
    Database::open(&database.location).await.unwrap().close().await;
    let mut after = database.sql(&query).await.unwrap();
    for value in before {
        let found = after.iter().position(|it| *it == value);
        after.swap_remove(found.unwrap_or_else(|| panic!("{value} is lost")));
    }
}

async fn every_row_is_read(dump: Dump, database: TestDatabase) {
    load(dump, &database).await;
    migrate(&database).await;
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
        let release = api.send("GET", &path, &[AUDITOR], "").await;
        let [service, version] = ["service", "version"].map(|field| text(&release[field]));
        let build =
            api.send("GET", &format!("/v1/versions/{service}/{version}"), &[AUDITOR], "").await;
        assert!(text(&build["bedrock"]).contains(&format!("  {service}:")));
        let images = build["images"].as_object().unwrap().values();
        assert_eq!(release["images"], images.cloned().collect::<Value>());
        let changes = api.send("GET", &format!("{path}/changes"), &[AUDITOR], "").await;
        let target = &release["targets"][0];
        if dump.schema < 6 {
            assert_eq!(changes, json!({"omitted": 0}));
        } else if target["from"].is_string() {
            assert!(
                changes["changes"].to_string().contains(&format!("app:{version}")),
                "{changes}"
            );
        }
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
    features::are_read(dump, &api, &releases.split_off(6)).await;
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

async fn the_releases_go_on(dump: Dump, database: TestDatabase) {
    let cluster = TestCluster::restored(&load(dump, &database).await).await;
    features::prepare(&cluster).await;
    // The server that wrote it was killed, and its lease must not depend on today's date.
    database.sql("DELETE FROM leases").await.unwrap();
    if dump.schema >= 5 {
        // Nor must its freeze, which now ends in 2100.
        database.sql("UPDATE freezes SET ends = 4102444800000").await.unwrap();
    }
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
    features::go_on(dump, &rig).await;
}

/// A server with sign-in.
struct OldApi {
    client: outbound::Client,
    _secret: tempfile::NamedTempFile,
}

impl OldApi {
    /// Its clock shows the time of the dump. It has no driver, so nothing is pruned or compared
    /// with a cluster.
    async fn open(database: &TestDatabase) -> Self {
        let last = database.sql("SELECT CAST(MAX(time) AS TEXT) FROM audit").await.unwrap();
        let time = jiff::Timestamp::from_millisecond(last[0].parse().unwrap()).unwrap();
        let clock = Clock::starting_at(time);
        let store = Database::open(&database.location).await.unwrap();
        let fleet = Fleet::new(clock.clone(), settings().timings);
        Self::over(Releases::new(settings(), store, fleet, clock).await.unwrap())
    }

    fn over(releases: Releases) -> Self {
        let secret = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&secret, "admin-secret-for-tests").unwrap();
        let admin = json!({"name": "admin", "file": secret.path(), "roles": [{"role": "admin"}]});
        let access = serde_json::from_value(json!({"tokens": [admin]})).unwrap();
        let settings = ServerSettings { access, ..ServerSettings::default() };
        let nobody = outbound::Client::over(axum::Router::new());
        let server = Server::with(releases, settings, &nobody).unwrap();
        Self { client: outbound::Client::over(server.router()), _secret: secret }
    }

    async fn respond(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Response<axum::body::Bytes> {
        let mut request = Request::builder().method(method).uri(settings().public_url + path);
        for &(name, value) in headers {
            request = request.header(name, value);
        }
        let request = request.body(body.to_owned()).unwrap();
        self.client.send(request, Duration::from_secs(120)).await.unwrap()
    }

    async fn send(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Value {
        let response = self.respond(method, path, headers, body).await;
        let body = serde_json::from_slice(response.body()).unwrap();
        assert!(response.status().is_success(), "{path}: {body}");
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
