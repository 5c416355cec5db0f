//! Follows the health of one service.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use http::Response;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep_until};

use crate::client::{Consul, QueryError, ServiceKey};
use crate::instances::Instances;
use crate::similar;

/// Short, because a dead connection looks like a quiet service until the query times out.
const WAIT: &str = "30s";
/// Consul waits up to 7 s for a leader before it reports an error.
const TIMEOUT: Duration = Duration::from_secs(12);
/// The wait, Consul's jitter of a sixteenth, and [`TIMEOUT`].
const BLOCKING_TIMEOUT: Duration = Duration::from_secs(44);
/// The minimum time between two queries. Each change of an instance returns the whole list, so blocking queries
/// are a millisecond apart for each instance, between these bounds.
const LEAST_SPACING: Duration = Duration::from_millis(250);
const SPACING: Duration = Duration::from_secs(1);
/// The time between two queries that cannot block.
const POLL: Duration = Duration::from_secs(5);

/// What Consul says about a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServiceHealth {
    /// The service has these instances.
    Registered(Instances),
    /// There is no such service, and the token would be allowed to see it.
    Missing {
        /// Names in the catalog that may have been meant, closest first.
        similar: Vec<String>,
    },
}

/// A series of queries about one service.
pub struct HealthWatch {
    consul: Consul,
    service: ServiceKey,
    last: Last,
    /// From the last look at the catalog.
    similar: Vec<String>,
    asked_at: Option<Instant>,
    /// The minimum time before the next blocking query.
    spacing: Duration,
}

/// The last answer, with its index.
#[derive(Clone, Copy, PartialEq)]
enum Last {
    Unknown,
    Registered(u64),
    Missing(u64),
}

impl HealthWatch {
    /// A watch that has not made any request yet.
    pub fn new(consul: Consul, service: ServiceKey) -> Self {
        Self {
            consul,
            service,
            last: Last::Unknown,
            similar: Vec::new(),
            asked_at: None,
            spacing: SPACING,
        }
    }

    /// The current health: at once the first time, then after a change or about 30 s.
    ///
    /// # Errors
    /// The health is unknown. The caller should back off and call again.
    pub async fn next(&mut self) -> Result<ServiceHealth, QueryError> {
        // After an error, the next query starts without an index.
        let last = std::mem::replace(&mut self.last, Last::Unknown);
        let (blocking, pause) = match last {
            Last::Unknown => (None, SPACING),
            // A blocking query on a missing service wakes for changes of other services.
            Last::Missing(_) => (None, POLL),
            Last::Registered(index) => {
                match Arc::clone(&self.consul.blocking_queries).try_acquire_owned() {
                    Ok(permit) => (Some((index, permit)), self.spacing),
                    Err(_) => (None, POLL),
                }
            }
        };
        if let Some(at) = self.asked_at {
            sleep_until(at + pause).await;
        }
        self.asked_at = Some(Instant::now());
        let (mut index, mut instances) = self.health(blocking.as_ref().map(|it| it.0)).await?;
        // Even a hidden instance changes the index, so one check for each index is enough.
        if instances.is_empty() && last != Last::Missing(index) && self.exists().await? {
            // Its first instance may have registered between the two requests.
            (index, instances) = self.health(None).await?;
            if instances.is_empty() {
                return Err(QueryError::Hidden("node:read on the service's nodes"));
            }
        }
        if instances.is_empty() {
            self.last = Last::Missing(index);
            return Ok(ServiceHealth::Missing { similar: self.similar.clone() });
        }
        // A lower index means that a snapshot was restored. Index 0 would never block.
        if !matches!(last, Last::Registered(before) if index.max(1) < before) {
            self.last = Last::Registered(index.max(1));
        }
        let count = u64::try_from(instances.len()).unwrap_or(u64::MAX);
        self.spacing = Duration::from_millis(count).clamp(LEAST_SPACING, SPACING);
        Ok(ServiceHealth::Registered(instances))
    }

    async fn health(&self, after: Option<u64>) -> Result<(u64, Instances), QueryError> {
        let path = ["health", "service", &self.service.name];
        let response = match after {
            None => self.ask(&path, None).await,
            Some(index) => {
                let mut url = self.consul.url(&path, &self.service);
                url.query_pairs_mut()
                    .extend_pairs([("index", &*index.to_string()), ("wait", WAIT)]);
                self.consul.request(url, None, BLOCKING_TIMEOUT).await
            }
        };
        let (head, instances): (_, Instances) = match response {
            Ok(response) => response.into_parts(),
            Err(error) => return Err(self.explain(error).await),
        };
        let header = |name: &str| head.headers.get(name)?.to_str().ok();
        if instances.is_empty() && header("x-consul-results-filtered-by-acls") == Some("true") {
            return Err(QueryError::Hidden(
                "service:read on the service, or node:read on its nodes",
            ));
        }
        let index = header("x-consul-index").and_then(|index| index.parse().ok());
        Ok((index.ok_or(QueryError::Unreadable("no X-Consul-Index"))?, instances))
    }

    /// Whether the catalog has the service. Consul silently omits what a token may not read, so this asks
    /// about the permission first. Reading another service would not prove it: rules can name single services.
    async fn exists(&mut self) -> Result<bool, QueryError> {
        let name = &self.service.name;
        let mut question = json!({"Resource": "service", "Segment": name, "Access": "read"});
        let Consul { namespace, partition, .. } = &self.consul;
        for (field, value) in [("Namespace", namespace), ("Partition", partition)] {
            if value.is_some() {
                question[field] = json!(value);
            }
        }
        match self.ask::<Value>(&["internal", "acl", "authorize"], Some(json!([question]))).await {
            Ok(answer) if answer.body()[0]["Allow"] == true => {}
            Ok(_) => return Err(QueryError::Hidden("service:read on the service")),
            Err(QueryError::Status(_, text)) if text.contains("ACL support disabled") => {}
            Err(error) => return Err(error),
        }
        let catalog: Response<BTreeMap<String, IgnoredAny>> =
            self.ask(&["catalog", "services"], None).await?;
        self.similar = similar::names(name, catalog.body().keys());
        Ok(catalog.body().keys().any(|known| known.eq_ignore_ascii_case(name)))
    }

    /// Adds the known datacenters to an error about an unknown one.
    async fn explain(&self, error: QueryError) -> QueryError {
        if matches!(&error, QueryError::Status(_, text) if text.contains("No path to datacenter"))
            && let Some(wanted) = self.service.datacenter.clone()
            && let Ok(known) = self.ask::<Vec<String>>(&["catalog", "datacenters"], None).await
        {
            // Consul sorts by latency, which would keep changing the status.
            let mut known = known.into_body();
            known.sort();
            return QueryError::Datacenter { wanted, known };
        }
        error
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        path: &[&str],
        body: Option<Value>,
    ) -> Result<Response<T>, QueryError> {
        let _permit = self.consul.other_queries.acquire().await;
        self.consul.request(self.consul.url(path, &self.service), body, TIMEOUT).await
    }
}
