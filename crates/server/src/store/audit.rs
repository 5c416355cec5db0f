//! Reads the audit trail.

use release::model::{
    AccessRole, AuditCounts, AuditEntry, AuditOutcome, AuditQuery, ListQuery, Listing, RoleGrant,
    Through,
};

use super::events::Order;
use super::{Database, Sql, SqlRow, StoreError};

const SEARCHED: &[&str] = &[
    "actor",
    "verb",
    "service",
    "stage",
    "cluster",
    "namespace",
    "rollout",
    "before",
    "after",
    "note",
    "message",
    "request_id",
];

impl Database {
    /// One page of the entries that `grants` may see, newest first.
    pub(crate) async fn audit_entries(
        &self,
        grants: &[RoleGrant],
        query: &AuditQuery,
    ) -> Result<Listing<AuditEntry>, StoreError> {
        let outcomes: Vec<String> = query.outcome.iter().map(ToString::to_string).collect();
        let sql = Sql::new("SELECT * FROM audit WHERE 1 = 1").any_of("outcome", &outcomes);
        let (limit, page_token) = (query.limit, query.page_token.clone());
        let page = ListQuery { limit, page_token, ..ListQuery::default() };
        let sql = filter(sql, grants, query);
        self.page(sql, "number", Order::NewestFirst, &page, |row| read(row).map(Some)).await
    }

    pub(crate) async fn audit_counts(
        &self,
        grants: &[RoleGrant],
        query: &AuditQuery,
    ) -> Result<AuditCounts, StoreError> {
        let mut counts = AuditCounts::default();
        for (outcome, count) in [
            (AuditOutcome::Done, &mut counts.done),
            (AuditOutcome::Refused, &mut counts.refused),
            (AuditOutcome::Failed, &mut counts.failed),
        ] {
            let sql = Sql::new("SELECT COUNT(*) AS n FROM (SELECT 1 FROM audit WHERE outcome = ?");
            let sql = filter(sql.bind(outcome.name()), grants, query).push(" LIMIT 1000) AS found");
            if let Some(row) = self.fetch(sql).await?.first() {
                *count = row.get::<i64>("n")? as u32;
            }
        }
        Ok(counts)
    }
}

fn filter(sql: Sql, grants: &[RoleGrant], query: &AuditQuery) -> Sql {
    visible(sql, grants)
        .push(" AND time >= ?")
        .bind(query.since.unwrap_or_default())
        .any_of("actor", &query.by)
        .any_of("service", &query.service)
        .any_of("stage", &query.stage)
        .any_of("release_id", &query.release)
        .contains(SEARCHED, query.q.as_deref())
}

/// Entries without a service, a stage or a namespace, such as sign-ins and tokens, are for administrators
/// without limits.
fn visible(sql: Sql, grants: &[RoleGrant]) -> Sql {
    if grants.iter().any(|grant| grant.role == AccessRole::Admin && grant.is_unlimited()) {
        return sql;
    }
    let allowed = |grant: &RoleGrant| {
        let sql = matching(
            Sql::new("COALESCE(service, stage) IS NOT NULL"),
            "service",
            grant.services.as_deref(),
        );
        matching(sql, "stage", grant.stages.as_deref())
    };
    let of_rollouts = |grant: &RoleGrant| {
        matching(Sql::new("namespace IS NOT NULL"), "namespace", grant.namespaces.as_deref())
    };
    let with_services = grants.iter().filter(|it| it.has_services()).map(allowed);
    let with_rollouts = grants.iter().filter(|it| it.namespaces.is_some() || it.is_unlimited());
    sql.push(" AND ")
        .either(&with_services.chain(with_rollouts.map(of_rollouts)).collect::<Vec<_>>())
}

fn matching(sql: Sql, column: &'static str, patterns: Option<&[String]>) -> Sql {
    let Some(patterns) = patterns else { return sql };
    let mut conditions = vec![Sql::new(column).push(" IS NULL")];
    conditions.extend(patterns.iter().map(|pattern| match pattern.strip_suffix('*') {
        Some(prefix) => {
            Sql::new("substr(").push(column).push(", 1, length(?)) = ?").bind(prefix).bind(prefix)
        }
        None => Sql::new(column).push(" = ?").bind(pattern),
    }));
    sql.push(" AND ").either(&conditions)
}

fn read(row: &SqlRow) -> Result<AuditEntry, StoreError> {
    Ok(AuditEntry {
        number: row.get("number")?,
        time: row.get("time")?,
        by: row.get("actor")?,
        through: Through::from_name(&row.get::<String>("through")?).unwrap_or(Through::Api),
        verb: row.get("verb")?,
        service: row.get("service")?,
        stage: row.get("stage")?,
        cluster: row.get("cluster")?,
        release: row.get("release_id")?,
        namespace: row.get("namespace")?,
        rollout: row.get("rollout")?,
        before: row.get("before")?,
        after: row.get("after")?,
        note: row.get("note")?,
        message: row.get("message")?,
        outcome: AuditOutcome::from_name(&row.get::<String>("outcome")?)
            .unwrap_or(AuditOutcome::Failed),
        request_id: row.get("request_id")?,
        address: row.get("address")?,
    })
}
