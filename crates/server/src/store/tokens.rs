//! API tokens, stored by the hash of their secret.

use release::model::{ListQuery, Listing, Moment, TokenView};

use super::{Database, Sql, SqlRow, StoreError, Tx};

const COLUMNS: &str = "id, name, owner, roles, expires, last_used";

fn read(row: &SqlRow) -> Result<TokenView, StoreError> {
    Ok(TokenView {
        id: row.get("id")?,
        name: row.get("name")?,
        owner: row.get("owner")?,
        roles: row.json("roles")?,
        expires: row.get("expires")?,
        last_used: row.get("last_used")?,
        secret: None,
    })
}

impl Database {
    pub(crate) async fn token(&self, hash: &str) -> Result<Option<TokenView>, StoreError> {
        let sql = Sql::new("SELECT ").push(COLUMNS).push(" FROM tokens WHERE hash = ?").bind(hash);
        self.fetch(sql).await?.first().map(read).transpose()
    }

    pub(crate) async fn tokens(&self, query: &ListQuery) -> Result<Listing<TokenView>, StoreError> {
        let size = query.page_size();
        let sql = Sql::new("SELECT ")
            .push(COLUMNS)
            .push(" FROM tokens WHERE id >= ? ORDER BY id LIMIT ?")
            .bind(query.page_token.as_deref().unwrap_or_default())
            .bind(size as i64 + 1);
        let rows = self.fetch(sql).await?;
        Ok(Listing {
            items: rows.iter().take(size).map(read).collect::<Result<_, _>>()?,
            next_page_token: rows.get(size).map(|row| row.get("id")).transpose()?,
        })
    }

    pub(crate) async fn record_token_use(&self, id: &str, now: Moment) -> Result<(), StoreError> {
        let mut tx = self.begin().await?;
        tx.execute(Sql::new("UPDATE tokens SET last_used = ? WHERE id = ?").bind(now).bind(id))
            .await?;
        tx.commit().await
    }
}

impl Tx {
    pub(crate) async fn insert_token(
        &mut self,
        token: &TokenView,
        hash: &str,
    ) -> Result<(), StoreError> {
        let sql = Sql::new("INSERT INTO tokens (id, hash, name, owner, roles, expires)")
            .push(" VALUES (?, ?, ?, ?, ?, ?)")
            .bind(&token.id)
            .bind(hash)
            .bind(&token.name)
            .bind(&token.owner)
            .bind_json(&token.roles)
            .bind(token.expires);
        self.execute(sql).await.map(drop)
    }

    pub(crate) async fn delete_token(&mut self, id: &str) -> Result<Option<TokenView>, StoreError> {
        let sql = Sql::new("DELETE FROM tokens WHERE id = ? RETURNING ").push(COLUMNS).bind(id);
        self.fetch(sql).await?.first().map(read).transpose()
    }
}
