//! The release server on its SQLite file, with its kills, backups and restores.

use std::path::Path;
use std::time::Duration;

use release::ReleaseSettings;
use release::settings::{ClusterSettings, ReleaseTimings};
use server::{Database, Fleet, Releases};
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{AssertSqlSafe, Connection, Row, SqliteConnection};
use tokio::task::JoinHandle;

use crate::cluster::Cluster;
use crate::time::{Brake, Hold};

/// One life of the server.
pub(crate) struct Process {
    pub releases: Releases,
    driver: JoinHandle<()>,
}

impl Process {
    pub(crate) async fn start(file: &Path, clusters: &[Cluster], brake: &Brake) -> Self {
        let _hold = Hold::new();
        let database = Database::open(file.to_str().unwrap()).await.unwrap();
        brake.follow(&database);
        // Idle time is most of a run's cost, so there are fewer ticks and shorter waits.
        let timings = ReleaseTimings {
            tick: Duration::from_millis(500),
            silent_after: Duration::from_secs(12),
            no_operator_after: Duration::from_secs(20),
            ..ReleaseTimings::default()
        };
        let settings =
            ReleaseSettings { timings, ..ReleaseSettings::new("https://sluice.invalid") };
        let clock = clusters[0].harness.clock.clone();
        let fleet = Fleet::new(clock.clone(), settings.timings);
        for cluster in clusters {
            let settings = ClusterSettings {
                name: cluster.name.to_owned(),
                operator_namespace: Some("kube-system".to_owned()),
                ..Default::default()
            };
            fleet.insert(settings, cluster.server_client());
        }
        let releases = Releases::new(settings, database, fleet, clock).await.unwrap();
        let driver = tokio::spawn(releases.clone().run(std::future::pending()));
        Self { releases, driver }
    }

    /// Stops it wherever it is, without a shutdown.
    pub(crate) async fn kill(&mut self) {
        let _hold = Hold::new();
        self.driver.abort();
        assert!((&mut self.driver).await.unwrap_err().is_cancelled(), "the driver panicked");
        self.releases.database().close().await;
    }
}

pub(crate) async fn back_up(file: &Path, backup: &Path) {
    let _hold = Hold::new();
    let mut connection = connect(file).await;
    execute(&mut connection, format!("VACUUM INTO '{}'", backup.display())).await;
    connection.close().await.unwrap();
}

/// Replaces all tables in one transaction. To a server that is running, that is what a failover to
/// a standby that lags looks like.
pub(crate) async fn restore(file: &Path, backup: &Path) {
    let _hold = Hold::new();
    let mut connection = connect(file).await;
    let attach = format!("PRAGMA foreign_keys = OFF; ATTACH '{}' AS backup", backup.display());
    execute(&mut connection, attach).await;
    // Tables come first, so that no trigger sees the rows arrive.
    let schema = "SELECT type, name, sql FROM backup.sqlite_master WHERE sql IS NOT NULL \
        ORDER BY type != 'table'";
    let mut statements = vec!["BEGIN IMMEDIATE".to_owned()];
    for row in sqlx::raw_sql(schema).fetch_all(&mut connection).await.unwrap() {
        let [kind, name, create]: [String; 3] = [0, 1, 2].map(|column: usize| row.get(column));
        statements.push(match &*kind {
            "table" => format!(
                "DROP TABLE main.{name}; {create}; \
                INSERT INTO main.{name} SELECT * FROM backup.{name}"
            ),
            _ => create,
        });
    }
    execute(&mut connection, statements.join(";\n") + "; COMMIT").await;
    connection.close().await.unwrap();
}

async fn connect(file: &Path) -> SqliteConnection {
    let mut connection =
        SqliteConnection::connect_with(&SqliteConnectOptions::new().filename(file)).await.unwrap();
    // This waits in real time, which a busy machine must not run out of.
    execute(&mut connection, format!("PRAGMA busy_timeout = {}", i32::MAX)).await;
    connection
}

async fn execute(connection: &mut SqliteConnection, statements: String) {
    sqlx::raw_sql(AssertSqlSafe(statements)).execute(connection).await.unwrap();
}
