//! Freezes, and what a release has to know of them.

use release::model::{ListQuery, Listing, Moment};
use release::record::{Freeze, ReleaseRecord, TargetRecord, TargetSetup};

use super::events::Order;
use super::{Database, Sql, SqlRow, StoreError, Tx};

impl Tx {
    pub(crate) async fn freeze(&mut self, id: &str) -> Result<Option<Freeze>, StoreError> {
        Ok(self.freezes(Sql::new("SELECT * FROM freezes WHERE id = ?").bind(id)).await?.pop())
    }

    /// Those in force and those to come.
    pub(crate) async fn open_freezes(&mut self, now: Moment) -> Result<Vec<Freeze>, StoreError> {
        self.freezes(Sql::new("SELECT * FROM freezes WHERE lifted IS NULL AND ends > ?").bind(now))
            .await
    }

    /// Adds what is stored beside a release. `position` is the revision of its launch.
    pub(super) async fn add_freezes(
        &mut self,
        release: &mut ReleaseRecord,
        position: i64,
    ) -> Result<(), StoreError> {
        if release.is_active() {
            // The order of the transactions tells a lift from before the launch; clocks could not.
            let sql = Sql::new(
                "SELECT * FROM freezes
                 WHERE stage = ? AND ends > ? AND (lifted IS NULL OR revision > ?)",
            );
            let launched = release.asked.first().map(|it| it.at).unwrap_or_default();
            let sql = sql.bind(&release.stage).bind(launched).bind(position);
            let mut freezes = self.freezes(sql).await?;
            freezes.retain(|it| it.covers(&release.service, &release.stage));
            release.freezes = freezes;
        }
        if release.targets.iter().all(|it| it.latest) {
            return Ok(());
        }
        let sql = Sql::new(
            "SELECT cluster, setup, version FROM targets JOIN releases ON id = release_id
             WHERE targets.service = ? AND targets.stage = ? AND latest = 1 AND wanted = 0",
        );
        for row in self.fetch(sql.bind(&release.service).bind(&release.stage)).await? {
            // A newer release that can't be read must not hide this one.
            let follows = row.json::<TargetSetup>("setup").ok().and_then(|it| it.freeze.follows);
            let cluster: String = row.get("cluster")?;
            let is_followed = |target: &&mut TargetRecord| {
                target.cluster == cluster && follows.as_ref() == Some(&release.id)
            };
            if let Some(target) = release.targets.iter_mut().find(is_followed) {
                target.held_successor = Some(row.get("version")?);
            }
        }
        Ok(())
    }

    async fn freezes(&mut self, select: Sql) -> Result<Vec<Freeze>, StoreError> {
        self.fetch(select.push(" ORDER BY position")).await?.iter().map(read).collect()
    }

    pub(crate) async fn save_freeze(&mut self, freeze: &Freeze) -> Result<(), StoreError> {
        let sql = Sql::new(
            "INSERT INTO freezes VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
             ON CONFLICT (id) DO UPDATE SET lifted = excluded.lifted, revision = excluded.revision",
        )
        .bind(&freeze.id)
        .bind(&freeze.stage)
        .bind_json(&freeze.services)
        .bind(&freeze.reason)
        .bind(freeze.start)
        .bind(freeze.end)
        .bind(freeze.created)
        .bind(&freeze.created_by)
        .bind(freeze.lifted.as_ref().map(|it| serde_json::json!(it).to_string()))
        .bind(self.revision)
        .bind(self.revision);
        self.execute(sql).await.map(drop)
    }
}

impl Database {
    /// The freezes that `show` accepts, newest first, among those that were to end after `time`.
    pub(crate) async fn freezes<T>(
        &self,
        query: &ListQuery,
        time: Moment,
        show: impl Fn(&Freeze) -> Option<T>,
    ) -> Result<Listing<T>, StoreError> {
        let sql = Sql::new("SELECT * FROM freezes WHERE ends > ?").bind(time);
        let sql = sql.any_of("stage", &query.stage);
        self.page(sql, "position", Order::NewestFirst, query, move |row| Ok(show(&read(row)?)))
            .await
    }
}

fn read(row: &SqlRow) -> Result<Freeze, StoreError> {
    let is_lifted = row.get::<Option<String>>("lifted")?.is_some();
    Ok(Freeze {
        id: row.get("id")?,
        stage: row.get("stage")?,
        services: row.json("services")?,
        reason: row.get("reason")?,
        start: row.get("starts")?,
        end: row.get("ends")?,
        created: row.get("created")?,
        created_by: row.get("created_by")?,
        lifted: is_lifted.then(|| row.json("lifted")).transpose()?,
    })
}
