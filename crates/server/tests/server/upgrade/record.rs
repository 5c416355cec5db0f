//! Records the dumps of a schema. It needs `sqlite3` and PostgreSQL:
//!
//! `SLUICE_VERSION=… cargo test -p server --test server upgrade::record -- --ignored`

use release::ids::sha256_hex;
use release::model::LaunchRequest;
use tokio::process::Command;

use super::*;
use crate::harness::{edited, request};

const COLLECTIONS: [(&str, &[&str]); 6] = [
    ("apis/bedrock.operator.slack.com/v1", &["statefulsetrollouts"]),
    ("apis/rollouts.kruise.io/v1beta1", &["rollouts", "batchreleases"]),
    ("apis/sluice.dev/v1alpha1", &["rolloutchecks"]),
    ("apis/apps/v1", &["statefulsets", "controllerrevisions", "deployments", "replicasets"]),
    ("apis/policy/v1", &["poddisruptionbudgets"]),
    ("api/v1", &["pods"]),
];

/// Two Pods in two phases. `api` is a Deployment, and every other service a StatefulSet.
pub(super) fn launch(service: &str, version: &str) -> LaunchRequest {
    let small = edited(request(service, version, &["a"]), "replicas: 4", "replicas: 2");
    let kind = if service == "api" { "Deployment" } else { "StatefulSet" };
    edited(edited(small, "[1, 50, 100]", "[50, 100]"), "StatefulSet", kind)
}

pub(super) async fn to_first_phase(rig: &Rig, request: LaunchRequest) -> String {
    let id = rig.launch(request).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await.id
}

/// Returns its secret.
async fn create_token(api: &OldApi, name: &str, role: &Value) -> String {
    let admin = ("authorization", "Bearer admin-secret-for-tests");
    let token = json!({"name": name, "roles": [role]}).to_string();
    text(&api.send("POST", "/v1/tokens", &[admin], &token).await["secret"]).to_owned()
}

/// Makes what every dump has, and returns the secrets by name.
async fn fill(rig: &Rig) -> [(&'static str, String); 3] {
    let api = OldApi::over(rig.releases.clone());
    let role = json!({"role": "release", "services": ["web", "api"], "stages": ["dev"]});
    let ci = create_token(&api, "ci", &role).await;
    let auditor = create_token(&api, "auditor", &json!({"role": "admin"})).await;
    let signed_in = api.respond("POST", "/auth/token", &[], &format!("token={auditor}")).await;
    let cookie = signed_in.headers()["set-cookie"].to_str().unwrap();
    let session = cookie.split(['=', ';']).nth(1).unwrap().to_owned();

    rig.install(launch("web", "v1")).await;
    rig.install(launch("api", "v1")).await;

    let id = to_first_phase(rig, launch("web", "v2")).await;
    let (rollback, bearer) = (format!("/v1/releases/{id}/rollback"), format!("Bearer {ci}"));
    let headers = [("authorization", bearer.as_str()), ("idempotency-key", "once")];
    api.send("POST", &rollback, &headers, r#"{"note":"More errors"}"#).await;
    rig.until_all(&id, ReasonCode::RolledBack).await;

    let id = to_first_phase(rig, launch("api", "v2")).await;
    rig.verb(&id, ReleaseVerb::Promote).await;
    rig.until_all(&id, ReasonCode::Succeeded).await;

    let note = Some("100% of 'it'?".to_owned());
    to_first_phase(rig, LaunchRequest { note, ..launch("web", "v3") }).await;
    let id = to_first_phase(rig, launch("api", "v3")).await;
    rig.verb(&id, ReleaseVerb::Pause).await;
    rig.until_all(&id, ReasonCode::Paused).await;
    [("ci", ci), ("auditor", auditor), ("session", session)]
}

async fn statements(database: &TestDatabase) -> String {
    let location = database.location.as_str();
    let output = if database.is_postgres() {
        Command::new("pg_dump").args(["--inserts", "--no-owner", location]).output().await
    } else {
        Command::new("sqlite3").args([location, ".dump"]).output().await
    };
    let output = output.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    // Only psql knows the commands with a backslash.
    let is_sql = |line: &&str| !line.starts_with("--") && !line.starts_with(['\\', '\n']);
    str::from_utf8(&output.stdout).unwrap().split_inclusive('\n').filter(is_sql).collect()
}

async fn objects(cluster: &TestCluster) -> String {
    let get = async |path: &str| {
        simulation::send(&cluster.client, "GET", path, &Value::Null).await.unwrap()
    };
    let mut lines = String::new();
    for (group, plurals) in COLLECTIONS {
        for plural in plurals {
            let path = format!("/{group}/namespaces/default/{plural}");
            for item in get(&path).await["items"].as_array().unwrap() {
                // Items of a list may lack `apiVersion` and `kind`.
                let object = get(&format!("{path}/{}", text(&item["metadata"]["name"]))).await;
                lines += &format!("{object}\n");
            }
        }
    }
    lines
}

async fn record(commit: &str, database: TestDatabase) {
    let [sql_file, objects_file] = files(commit, &database);
    assert!(!sql_file.exists(), "a commit is recorded only once");
    let mut rig = Rig::on(database, &["a"], |_| {}).await;
    features::fill(&rig).await;
    let secrets = fill(&rig).await;
    // Lets the pause reach the cluster.
    tokio::time::sleep(Duration::from_secs(2)).await;
    rig.kill().await;

    let mut sql = statements(&rig.database).await;
    for (name, secret) in secrets {
        let known = format!("{name}-secret-for-tests");
        assert!(!sql.contains(&secret), "the secret of {name} is stored");
        sql = sql.replace(&sha256_hex(secret.as_bytes()), &sha256_hex(known.as_bytes()));
    }
    let head = format!(
        "-- Written by the release server of commit {commit}, driven by upgrade/record.rs. The only edit:\n\
         -- the hashes of the two tokens and the cookie are those of NAME-secret-for-tests. Never edit.\n"
    );
    std::fs::create_dir_all(sql_file.parent().unwrap()).unwrap();
    std::fs::write(objects_file, objects(rig.cluster("a")).await).unwrap();
    std::fs::write(sql_file, head + &sql).unwrap();
}

#[tokio::test]
#[ignore = "writes fixtures"]
async fn dumps_of_this_schema() {
    let commit = std::env::var("SLUICE_VERSION").expect("SLUICE_VERSION names the folder");
    let postgres = TestDatabase::postgres().await;
    tokio::join!(record(&commit, TestDatabase::sqlite()), record(&commit, postgres));
}
