//! A stand-in for Prometheus inside the process. The embedded cluster's Pods serve no requests, so it makes
//! up their metrics. It evaluates no PromQL: a query gets the series of the metric and the Pods that it names.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use axum::extract::{Query, State};
use axum::routing::post;
use axum::{Json, Router};
use jiff::Timestamp;
use outbound::Client;
use serde::Deserialize;
use serde_json::{Value, json};
use verbs::Session;

/// A Pod whose image has this in its name answers slowly. The word `slow` would delay its start instead.
pub(super) const SLUGGISH: &str = "laggy";

/// Each metric, its usual value, and how many times that a sluggish Pod has.
const METRICS: [(&str, f64, f64); 3] = [
    ("pod:request_errors:ratio", 0.001, 1.0),
    ("pod:request_seconds:p90", 0.12, 1.8),
    ("pod:cpu_cores:used", 0.4, 1.05),
];

/// The form of a range query. Times are in seconds.
#[derive(Deserialize)]
struct RangeQuery {
    query: String,
    start: i64,
    end: i64,
    step: usize,
}

/// A client that reaches the stand-in, which knows the Pods of the session's cluster.
pub(crate) fn stand_in(session: &Session) -> Client {
    Client::over(
        Router::new().route("/api/v1/query_range", post(answer)).with_state(session.clone()),
    )
}

async fn answer(State(session): State<Session>, form: String) -> Json<Value> {
    let error = |kind: &str, why: &str| json!({"status": "error", "errorType": kind, "error": why});
    // A form is encoded like the query of an address.
    let asked = format!("/?{form}").parse().ok().and_then(|uri| Query::try_from_uri(&uri).ok());
    let Some(Query(asked)) = asked else { return Json(error("bad_data", "not a range query")) };
    Json(match session.list("/api/v1/pods", "pods").await {
        Ok(pods) => json!({
            "status": "success",
            "data": {"resultType": "matrix", "result": series(&asked, &pods)},
        }),
        Err(failure) => error("unavailable", &failure.to_string()),
    })
}

fn series(asked: &RangeQuery, pods: &[Value]) -> Vec<Value> {
    let is_separator = |it: char| !it.is_alphanumeric() && !"_:-".contains(it);
    let words: BTreeSet<&str> = asked.query.split(is_separator).collect();
    let of_pod = |pod: &Value| {
        let (metric, usual, factor) = METRICS.into_iter().find(|it| words.contains(it.0))?;
        let name = pod["metadata"]["name"].as_str().filter(|name| words.contains(name))?;
        pod["metadata"]["namespace"].as_str().filter(|namespace| words.contains(namespace))?;
        let created: Timestamp = pod["metadata"]["creationTimestamp"].as_str()?.parse().ok()?;
        let image = pod["spec"]["containers"][0]["image"].as_str()?;
        let level = if image.contains(SLUGGISH) { usual * factor } else { usual };
        let times = (asked.start..=asked.end).step_by(asked.step.max(1));
        let points = times
            .filter(|at| *at >= created.as_second())
            .map(|at| json!([at, (level * noise((metric, name, at))).to_string()]));
        let points = Vec::from_iter(points);
        (!points.is_empty()).then(|| json!({"metric": {"pod": name}, "values": points}))
    };
    pods.iter().filter_map(of_pod).collect()
}

/// A factor within 5% of one. A sample that is asked for again is the same.
fn noise(sample: impl Hash) -> f64 {
    let mut hasher = DefaultHasher::new();
    sample.hash(&mut hasher);
    0.95 + 0.1 * f64::from(hasher.finish() as u8) / f64::from(u8::MAX)
}

#[cfg(test)]
mod tests {
    use fakeapi::FakeApi;

    use super::*;

    /// The clusters of the demo's release server are namespaces.
    #[tokio::test]
    async fn a_query_gets_the_pods_of_the_namespace_that_it_names() {
        let pod = |namespace| {
            json!({"spec": {"containers": [{"image": "web:v1"}]}, "metadata": {
                "namespace": namespace, "name": "web-0", "creationTimestamp": "1970-01-01T00:00:00Z"}})
        };
        let api =
            FakeApi::default().with("/api/v1/pods", &json!({"items": [pod("lab"), pod("eu-1")]}));
        let query = "pod:cpu_cores:used{namespace=%22lab%22,pod=~%22web-0%22}";
        let form = format!("query={query}&start=0&end=60&step=60");
        let Json(body) = answer(State(api.session()), form).await;
        assert_eq!(body["data"]["result"].as_array().map(Vec::len), Some(1), "{body}");
    }
}
