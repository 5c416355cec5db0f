//! Releases with their targets and attempts, loaded and saved as a whole.

use std::collections::BTreeMap;

use release::model::{ListQuery, Listing, ReleaseOutcome};
use release::record::{Attempt, AttemptResult, ReleaseDetails, ReleaseRecord, TargetRecord};

use super::events::Order;
use super::{Database, Sql, SqlRow, StoreError, Tx};

/// Names a release, and says who may see it.
pub(crate) struct ReleaseKey {
    pub id: String,
    pub service: String,
    pub stage: String,
}

impl ReleaseKey {
    pub(super) fn read(row: &SqlRow) -> Result<Self, StoreError> {
        Ok(Self { id: row.get("id")?, service: row.get("service")?, stage: row.get("stage")? })
    }

    pub(crate) fn of(release: &ReleaseRecord) -> Self {
        Self {
            id: release.id.clone(),
            service: release.service.clone(),
            stage: release.stage.clone(),
        }
    }
}

/// A release whose rows don't hold what we wrote.
pub(crate) struct UnreadableRelease {
    pub key: ReleaseKey,
    pub error: StoreError,
}

type LoadedRelease = Result<ReleaseRecord, UnreadableRelease>;

impl Tx {
    pub(crate) async fn release(&mut self, id: &str) -> Result<Option<ReleaseRecord>, StoreError> {
        let loaded =
            self.load(Sql::new("SELECT * FROM releases WHERE id = ?").bind(id)).await?.pop();
        loaded.transpose().map_err(|unreadable| unreadable.error)
    }

    pub(crate) async fn active_releases(&mut self) -> Result<Vec<LoadedRelease>, StoreError> {
        self.load(Sql::new("SELECT * FROM releases WHERE active = 1")).await
    }

    /// Those that were cancelled in a cluster where nothing was launched since.
    pub(crate) async fn cancelled_releases(&mut self) -> Result<Vec<ReleaseRecord>, StoreError> {
        let sql = Sql::new(
            "SELECT * FROM releases WHERE id IN
               (SELECT release_id FROM targets WHERE latest = 1 AND outcome = 'cancelled')",
        );
        // One that is over and can't be read holds nothing up.
        Ok(self.load(sql).await?.into_iter().flatten().collect())
    }

    pub(crate) async fn active_releases_in(
        &mut self,
        stage: &str,
    ) -> Result<Vec<LoadedRelease>, StoreError> {
        let sql =
            Sql::new("SELECT * FROM releases WHERE active = 1 AND stage = ? ORDER BY position");
        self.load(sql.bind(stage)).await
    }

    pub(crate) async fn active_releases_of(
        &mut self,
        service: &str,
    ) -> Result<Vec<ReleaseRecord>, StoreError> {
        let sql =
            Sql::new("SELECT * FROM releases WHERE active = 1 AND service = ? ORDER BY position");
        let loaded = self.load(sql.bind(service)).await?;
        loaded.into_iter().map(|release| release.map_err(|unreadable| unreadable.error)).collect()
    }

    /// The releases that have changed after a revision, and those in `also`.
    pub(crate) async fn releases_changed(
        &mut self,
        after: i64,
        also: impl Iterator<Item = &String>,
    ) -> Result<Vec<LoadedRelease>, StoreError> {
        let mut wanted = vec![Sql::new("revision > ?").bind(after)];
        wanted.extend(also.map(|id| Sql::new("id = ?").bind(id)));
        self.load(Sql::new("SELECT * FROM releases WHERE ").either(&wanted)).await
    }

    /// The releases that are the newest in some cluster of the stage.
    pub(crate) async fn latest_releases(
        &mut self,
        service: &str,
        stage: &str,
    ) -> Result<Vec<ReleaseRecord>, StoreError> {
        let sql = Sql::new(
            "SELECT * FROM releases WHERE id IN
               (SELECT release_id FROM targets WHERE service = ? AND stage = ? AND latest = 1)
             ORDER BY position",
        );
        let loaded = self.load(sql.bind(service).bind(stage)).await?;
        loaded.into_iter().map(|release| release.map_err(|unreadable| unreadable.error)).collect()
    }

    async fn load(&mut self, select: Sql) -> Result<Vec<LoadedRelease>, StoreError> {
        let mut releases = Vec::new();
        for row in self.fetch(select).await? {
            let key = ReleaseKey::read(&row)?;
            releases.push(match self.read_release(&key, &row).await {
                Err(error @ StoreError::Unreadable(_)) => Err(UnreadableRelease { key, error }),
                read => Ok(self.repaired(read?).await?),
            });
        }
        Ok(releases)
    }

    pub(super) async fn read_release(
        &mut self,
        key: &ReleaseKey,
        row: &SqlRow,
    ) -> Result<ReleaseRecord, StoreError> {
        let mut release = ReleaseRecord {
            targets: self.targets(&key.id).await?,
            id: key.id.clone(),
            service: key.service.clone(),
            stage: key.stage.clone(),
            version: row.get("version")?,
            phases: row.json("phases")?,
            asked: row.json("asked")?,
            details: row.json("details")?,
            event_count: row.get("event_count")?,
            freezes: Vec::new(),
            new_events: Vec::new(),
        };
        if release.details.images.is_empty() {
            release.details.images = self.built_images(&key.service, &release.version).await?;
        }
        self.add_freezes(&mut release, row.get("position")?).await?;
        Ok(release)
    }

    /// A release from before version 0.5.0 has no images of its own.
    async fn built_images(&mut self, service: &str, name: &str) -> Result<Vec<String>, StoreError> {
        let sql = Sql::new("SELECT images FROM versions WHERE service = ? AND name = ?");
        let rows = self.fetch(sql.bind(service).bind(name)).await?;
        let images = rows.first().and_then(|it| it.json::<BTreeMap<String, String>>("images").ok());
        Ok(images.unwrap_or_default().into_values().collect())
    }

    async fn targets(&mut self, release: &str) -> Result<Vec<TargetRecord>, StoreError> {
        let mut attempts: BTreeMap<String, Vec<Attempt>> = BTreeMap::new();
        let sql = Sql::new("SELECT * FROM attempts WHERE release_id = ? ORDER BY position");
        for row in self.fetch(sql.bind(release)).await? {
            attempts.entry(row.get("cluster")?).or_default().push(attempt(&row)?);
        }
        let sql = Sql::new("SELECT * FROM targets WHERE release_id = ? ORDER BY position");
        let rows = self.fetch(sql.bind(release)).await?;
        rows.iter()
            .map(|row| {
                let cluster: String = row.get("cluster")?;
                Ok(TargetRecord {
                    attempts: attempts.remove(&cluster).unwrap_or_default(),
                    cluster,
                    from_version: row.get("from_version")?,
                    objects: row.get("objects")?,
                    earlier_objects: row.get("earlier_objects")?,
                    setup: row.json("setup")?,
                    latest: row.get("latest")?,
                    held_successor: None,
                    rolling_back: row.get("rolling_back")?,
                    paused: row.get("paused")?,
                    wanted: row.get("wanted")?,
                    written: row.get("written")?,
                    observed: row.json("observed")?,
                    outcome: row.get("outcome")?,
                    finished: row.get("finished")?,
                })
            })
            .collect()
    }

    /// Writes the rows that differ from `before`, and the new events.
    pub(crate) async fn save_release(
        &mut self,
        before: Option<&ReleaseRecord>,
        release: &ReleaseRecord,
    ) -> Result<(), StoreError> {
        let sql = match before {
            Some(_) => Sql::new(
                "UPDATE releases SET phase = ?, asked = ?, state = ?, active = ?, event_count = ?,
                   revision = ? WHERE id = ?"),
            None => Sql::new(
                "INSERT INTO releases (service, stage, version, phases, note, launched, launched_by,
                   through, details, position, phase, asked, state, active, event_count, revision, id)
                 VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
                .bind(&release.service).bind(&release.stage).bind(&release.version).bind_json(&release.phases).bind(release.launch().note.as_ref())
                .bind(release.launch().at).bind(&release.launch().by).bind(release.launch().through.name()).bind_json(&release.details).bind(self.revision),
        };
        let sql = sql
            .bind(release.phase())
            .bind_json(&release.asked)
            .bind(release.state().name())
            .bind(release.is_active())
            .bind(release.event_count)
            .bind(self.revision)
            .bind(&release.id);
        self.execute(sql).await?;
        for (position, target) in release.targets.iter().enumerate() {
            let old = before.and_then(|before| before.targets.get(position));
            if old == Some(target) {
                continue;
            }
            self.execute(upsert_target(release, position, target)).await?;
            for (position, attempt) in target.attempts.iter().enumerate() {
                if old.and_then(|old| old.attempts.get(position)) != Some(attempt) {
                    self.execute(upsert_attempt(&release.id, &target.cluster, position, attempt))
                        .await?;
                }
            }
        }
        for event in &release.new_events {
            self.append_event(event.clone()).await?;
        }
        Ok(())
    }
}

impl Database {
    /// The release and cluster of an attempt.
    pub(crate) async fn find_attempt(
        &self,
        id: &str,
    ) -> Result<Option<(String, String)>, StoreError> {
        let rows = self
            .fetch(Sql::new("SELECT release_id, cluster FROM attempts WHERE id = ?").bind(id))
            .await?;
        rows.first().map(|row| Ok((row.get("release_id")?, row.get("cluster")?))).transpose()
    }

    /// The ids of matching releases, newest first. `keep` gets the service and stage.
    pub(crate) async fn release_ids(
        &self,
        query: &ListQuery,
        keep: impl Fn(&str, &str) -> bool,
    ) -> Result<Listing<String>, StoreError> {
        let states: Vec<String> = query.state.iter().map(ToString::to_string).collect();
        let mut sql = Sql::new("SELECT id, service, stage, details, position FROM releases")
            .push(" WHERE launched >= ?")
            .bind(query.since.unwrap_or_default())
            .any_of("id", &query.release)
            .any_of("service", &query.service)
            .any_of("stage", &query.stage)
            .any_of("state", &states)
            .any_of("launched_by", &query.by)
            .contains(&["service", "version", "note", "launched_by"], query.q.as_deref());
        if !query.cluster.is_empty() {
            sql = sql
                .push(" AND EXISTS (SELECT 1 FROM targets WHERE release_id = id")
                .any_of("cluster", &query.cluster)
                .push(")");
        }
        self.page(sql, "position", Order::NewestFirst, query, move |row| {
            let (id, service, stage): (String, String, String) =
                (row.get("id")?, row.get("service")?, row.get("stage")?);
            // Unreadable details must not fail the list. Reading the release reports them.
            let commit = row.json::<ReleaseDetails>("details").ok().and_then(|it| it.git.commit);
            Ok((query.matches_commit(commit.as_deref()) && keep(&service, &stage)).then_some(id))
        })
        .await
    }
}

fn attempt(row: &SqlRow) -> Result<Attempt, StoreError> {
    Ok(Attempt {
        id: row.get("id")?,
        percent: row.get("percent")?,
        rolling_back: row.get("rolling_back")?,
        identity: row.get("identity")?,
        asked: row.get("asked")?,
        seen: row.get("seen")?,
        ended: row.get("ended")?,
        result: row.get("result")?,
        callback: row.get("callback")?,
    })
}

fn upsert_target(release: &ReleaseRecord, position: usize, target: &TargetRecord) -> Sql {
    Sql::new(
        "INSERT INTO targets (release_id, cluster, service, stage, position, from_version, objects,
           earlier_objects, setup, latest, rolling_back, paused, wanted, written, observed, outcome,
           finished)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
         ON CONFLICT (release_id, cluster) DO UPDATE SET setup = excluded.setup,
           from_version = excluded.from_version, earlier_objects = excluded.earlier_objects,
           latest = excluded.latest, rolling_back = excluded.rolling_back, paused = excluded.paused,
           wanted = excluded.wanted, written = excluded.written, observed = excluded.observed,
           outcome = excluded.outcome, finished = excluded.finished",
    )
    .bind(&release.id)
    .bind(&target.cluster)
    .bind(&release.service)
    .bind(&release.stage)
    .bind(position)
    .bind(target.from_version.as_ref())
    .bind(&target.objects)
    .bind(target.earlier_objects.as_ref())
    .bind_json(&target.setup)
    .bind(target.latest)
    .bind(target.rolling_back)
    .bind(target.paused)
    .bind(target.wanted)
    .bind(target.written)
    .bind_json(&target.observed)
    .bind(target.outcome.map(ReleaseOutcome::name))
    .bind(target.finished)
}

fn upsert_attempt(release: &str, cluster: &str, position: usize, attempt: &Attempt) -> Sql {
    Sql::new(
        "INSERT INTO attempts (id, release_id, cluster, position, percent, rolling_back, identity,
           asked, seen, ended, result, callback)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
         ON CONFLICT (id) DO UPDATE SET seen = excluded.seen, ended = excluded.ended,
           result = excluded.result, callback = excluded.callback",
    )
    .bind(&attempt.id)
    .bind(release)
    .bind(cluster)
    .bind(position)
    .bind(attempt.percent)
    .bind(attempt.rolling_back)
    .bind(&attempt.identity)
    .bind(attempt.asked)
    .bind(attempt.seen)
    .bind(attempt.ended)
    .bind(attempt.result.map(AttemptResult::name))
    .bind(attempt.callback.as_ref())
}
