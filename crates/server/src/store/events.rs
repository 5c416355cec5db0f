//! The numbered events, and paging through numbered rows.

use release::model::{ListQuery, Listing, ReleaseEvent};

use super::{Database, Sql, SqlRow, StoreError, Tx, only};

/// The direction of a list.
#[derive(Clone, Copy)]
pub(super) enum Order {
    NewestFirst,
    After(i64),
}

impl Tx {
    pub(crate) async fn append_event(&mut self, mut event: ReleaseEvent) -> Result<(), StoreError> {
        event.number = self.next_number("event").await?;
        let sql = Sql::new("INSERT INTO events VALUES (?, ?, ?, ?, ?, ?, ?, ?)")
            .bind(event.number)
            .bind((event.number > 1).then_some(event.number - 1))
            .bind(event.time)
            .bind(&event.kind)
            .bind(event.release.as_ref())
            .bind(event.service.as_ref())
            .bind(event.stage.as_ref())
            .bind_json(&event);
        self.execute(sql).await.map(drop)
    }
}

impl Database {
    pub(crate) async fn events(
        &self,
        query: &ListQuery,
        keep: impl Fn(&ReleaseEvent) -> bool,
    ) -> Result<Listing<ReleaseEvent>, StoreError> {
        let sql = Sql::new("SELECT number, data FROM events WHERE time >= ?")
            .bind(query.since.unwrap_or_default())
            .any_of("release_id", &query.release)
            .any_of("service", &query.service)
            .any_of("stage", &query.stage);
        let order = query.after.map_or(Order::NewestFirst, Order::After);
        self.page(sql, "number", order, query, move |row| Ok(Some(row.json("data")?).filter(&keep)))
            .await
    }

    pub(crate) async fn event_range(&self) -> Result<(i64, i64), StoreError> {
        let sql = Sql::new(
            "SELECT COALESCE((SELECT MIN(number) FROM events), 0) AS oldest,
               COALESCE((SELECT MAX(number) FROM events), 0) AS newest",
        );
        let rows = self.fetch(sql).await?;
        Ok((only(&rows)?.get("oldest")?, only(&rows)?.get("newest")?))
    }

    /// Reads rows in the order of a unique integer column until `read` has accepted a page of them.
    pub(super) async fn page<T>(
        &self,
        select: Sql,
        column: &'static str,
        order: Order,
        query: &ListQuery,
        read: impl Fn(&SqlRow) -> Result<Option<T>, StoreError>,
    ) -> Result<Listing<T>, StoreError> {
        let (mut cursor, beyond, direction) = match order {
            Order::NewestFirst => (i64::MAX, " < ? ORDER BY ", " DESC LIMIT ?"),
            Order::After(number) => (number, " > ? ORDER BY ", " LIMIT ?"),
        };
        if let Some(token) = &query.page_token {
            cursor = token.parse().map_err(StoreError::PageToken)?;
        }
        let batch = query.page_size().max(50) + 1;
        let mut items = Vec::new();
        loop {
            let sql = select.clone().push(" AND ").push(column).push(beyond).bind(cursor);
            let rows = self.fetch(sql.push(column).push(direction).bind(batch)).await?;
            for row in &rows {
                if let Some(item) = read(row)? {
                    if items.len() == query.page_size() {
                        return Ok(Listing { items, next_page_token: Some(cursor.to_string()) });
                    }
                    items.push(item);
                }
                cursor = row.get(column)?;
            }
            if rows.len() < batch {
                return Ok(Listing { items, next_page_token: None });
            }
        }
    }
}
