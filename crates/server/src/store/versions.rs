//! Services, versions and documents.

use std::collections::BTreeMap;

use bedrock::Objects;
use release::ids::sha256_hex;
use release::model::{ListQuery, Listing};
use release::record::{StageClusters, VersionRecord};
use serde::de::DeserializeOwned;

use super::events::Order;
use super::{Database, Sql, SqlRow, StoreError, Tx, only};

const SELECT: &str = "SELECT * FROM versions JOIN documents ON hash = bedrock WHERE 1 = 1";

impl Tx {
    /// Stores a text under its hash, and returns the hash.
    pub(crate) async fn put_document(&mut self, body: &str) -> Result<String, StoreError> {
        let hash = sha256_hex(body.as_bytes());
        let sql = Sql::new("INSERT INTO documents VALUES (?, ?) ON CONFLICT DO NOTHING");
        self.execute(sql.bind(&hash).bind(body)).await?;
        Ok(hash)
    }

    pub(crate) async fn version(
        &mut self,
        service: &str,
        name: &str,
    ) -> Result<Option<VersionRecord>, StoreError> {
        let sql = Sql::new(SELECT).push(" AND service = ? AND name = ?").bind(service).bind(name);
        self.fetch(sql).await?.first().map(version).transpose()
    }

    pub(crate) async fn insert_version(
        &mut self,
        version: &VersionRecord,
        stages: &StageClusters,
    ) -> Result<(), StoreError> {
        let bedrock = self.put_document(&version.bedrock).await?;
        let sql = Sql::new("INSERT INTO versions VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")
            .bind(&version.service)
            .bind(&version.name)
            .bind(bedrock)
            .bind_json(&version.images)
            .bind_json(&version.git)
            .bind(version.title.as_ref())
            .bind(version.created)
            .bind(&version.created_by)
            .bind(self.revision);
        self.execute(sql).await?;
        self.save_service(&version.service, stages).await
    }

    pub(crate) async fn save_service(
        &mut self,
        name: &str,
        stages: &StageClusters,
    ) -> Result<(), StoreError> {
        let sql = Sql::new(
            "INSERT INTO services VALUES (?, ?, ?) ON CONFLICT (name)
             DO UPDATE SET stages = excluded.stages, revision = excluded.revision",
        );
        self.execute(sql.bind(name).bind_json(stages).bind(self.revision)).await.map(drop)
    }

    /// Empty if the service is unknown.
    pub(crate) async fn service_stages(&mut self, name: &str) -> Result<StageClusters, StoreError> {
        let sql = Sql::new("SELECT stages FROM services WHERE name = ?").bind(name);
        self.fetch(sql).await?.first().map_or(Ok(StageClusters::new()), |row| row.json("stages"))
    }

    pub(crate) async fn services_changed(
        &mut self,
        after: i64,
    ) -> Result<Vec<(String, StageClusters)>, StoreError> {
        let rows =
            self.fetch(Sql::new("SELECT * FROM services WHERE revision > ?").bind(after)).await?;
        rows.iter().map(|row| Ok((row.get("name")?, row.json("stages")?))).collect()
    }
}

impl Database {
    pub(crate) async fn objects(&self, hash: &str) -> Result<Objects, StoreError> {
        self.document(hash).await
    }

    pub(crate) async fn document<T: DeserializeOwned>(&self, hash: &str) -> Result<T, StoreError> {
        only(&self.fetch(Sql::new("SELECT body FROM documents WHERE hash = ?").bind(hash)).await?)?
            .json("body")
    }

    pub(crate) async fn versions(
        &self,
        query: &ListQuery,
        keep: impl Fn(&VersionRecord) -> bool,
    ) -> Result<Listing<VersionRecord>, StoreError> {
        let sql = Sql::new(SELECT)
            .push(" AND created >= ?")
            .bind(query.since.unwrap_or_default())
            .any_of("service", &query.service)
            .any_of("created_by", &query.by)
            .contains(&["service", "name", "title", "git"], query.q.as_deref());
        self.page(sql, "position", Order::NewestFirst, query, move |row| {
            // A stored origin may have a password, which a search must not reveal letter by letter.
            let matches = |it: &VersionRecord| {
                let git = serde_json::json!(it.git).to_string();
                let mut texts = [&it.service, &it.name, &git].into_iter().chain(&it.title);
                texts.any(|text| query.matches_text(text))
            };
            Ok(Some(version(row)?).filter(matches).filter(&keep))
        })
        .await
    }

    /// The order in which these pairs of service and version became known.
    pub(crate) async fn version_order(
        &self,
        versions: &[(String, String)],
    ) -> Result<BTreeMap<(String, String), i64>, StoreError> {
        let mut order = BTreeMap::new();
        for chunk in versions.chunks(200) {
            let mut sql = Sql::new("SELECT service, name, position FROM versions WHERE ");
            for (index, (service, name)) in chunk.iter().enumerate() {
                sql = sql.push(if index == 0 { "" } else { " OR " });
                sql = sql.push("(service = ? AND name = ?)").bind(service).bind(name);
            }
            for row in self.fetch(sql).await? {
                order.insert((row.get("service")?, row.get("name")?), row.get("position")?);
            }
        }
        Ok(order)
    }
}

fn version(row: &SqlRow) -> Result<VersionRecord, StoreError> {
    Ok(VersionRecord {
        service: row.get("service")?,
        name: row.get("name")?,
        bedrock: row.get("body")?,
        images: row.json("images")?,
        git: row.json("git")?,
        title: row.get("title")?,
        created: row.get("created")?,
        created_by: row.get("created_by")?,
    })
}
