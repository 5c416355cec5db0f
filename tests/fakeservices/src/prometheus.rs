//! Prometheus's range queries. It evaluates no PromQL: a test says what each Pod's value is at each time.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use serde_json::{Value, json};

type Metric = Arc<dyn Fn(Sample<'_>) -> Option<f64> + Send + Sync>;

/// A Prometheus. Clones share its metrics.
#[derive(Clone, Default)]
pub struct FakePrometheus(Arc<Mutex<BTreeMap<String, Metric>>>);

/// What a query asks for.
#[derive(Clone, Copy, Debug)]
pub struct Sample<'a> {
    /// Empty if the query has no matcher for it.
    pub namespace: &'a str,
    /// Empty if the query names no Pods.
    pub pod: &'a str,
    /// Unix time in seconds.
    pub at: i64,
}

impl FakePrometheus {
    /// Answers the queries that mention `metric` with `value`, also for times in the past. The first known metric
    /// of a query counts, so a numerator stands for its ratio.
    pub fn set(
        &self,
        metric: &str,
        value: impl Fn(Sample<'_>) -> Option<f64> + Send + Sync + 'static,
    ) {
        self.0.lock().expect("no holder panics").insert(metric.to_owned(), Arc::new(value));
    }

    pub(crate) fn router(&self) -> Router {
        Router::new().route("/api/v1/query_range", post(query_range)).with_state(self.clone())
    }

    fn metric(&self, query: &str) -> Option<Metric> {
        // Its series have every label, so `code=""` selects none.
        if query.match_indices(r#"="""#).any(|(at, _)| !query[..at].ends_with('!')) {
            return None;
        }
        let metrics = self.0.lock().expect("no holder panics");
        let mut words = query.split(|it: char| !it.is_alphanumeric() && it != '_');
        words.find_map(|word| metrics.get(word).cloned())
    }
}

async fn query_range(
    State(fake): State<FakePrometheus>,
    body: String,
) -> (StatusCode, Json<Value>) {
    let form: BTreeMap<String, String> = serde_urlencoded::from_str(&body).expect("a form");
    let [start, end, step] =
        ["start", "end", "step"].map(|name| form[name].parse::<i64>().expect("whole seconds"));
    let query = &form["query"];
    if query.matches(['(', '{', '[']).count() != query.matches([')', '}', ']']).count() {
        let error = json!({"status": "error", "errorType": "bad_data", "error": "parse error"});
        return (StatusCode::BAD_REQUEST, Json(error));
    }
    let (metric, namespace) = (fake.metric(query), matcher(query, "namespace="));
    let series = |pod: &str| {
        let metric = metric.as_ref()?;
        let times = (0..=(end - start) / step).map(|number| start + number * step);
        let point = |at| Some(json!([at, metric(Sample { namespace, pod, at })?.to_string()]));
        let values: Vec<Value> = times.filter_map(point).collect();
        let labels = if pod.is_empty() { json!({}) } else { json!({"pod": pod}) };
        (!values.is_empty()).then(|| json!({"metric": labels, "values": values}))
    };
    let result: Value =
        matcher(query, "pod=~").replace('\\', "").split('|').filter_map(series).collect();
    let answer = json!({"status": "success", "data": {"resultType": "matrix", "result": result}});
    (StatusCode::OK, Json(answer))
}

/// The quoted text after `prefix`.
fn matcher<'a>(query: &'a str, prefix: &str) -> &'a str {
    let rest = query.split_once(prefix).map_or("", |(_, rest)| rest);
    rest.split('"').nth(1).unwrap_or_default()
}
