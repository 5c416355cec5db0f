//! Datadog, against a fake that gives only the answers of its API's documentation.

#![allow(clippy::unwrap_used, reason = "a test that panics has failed")]

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::{Json, Router};
use engine::analysis::{
    self, Answer, Check, CheckResult, CheckSource, Language, Number, Query, Reason, Rule, Spec,
    Step, Tolerance, Variables, Verdict, Worse, judge,
};
use http::{HeaderMap, StatusCode};
use outbound::{Client, Secret};
use serde_json::{Value, json};
use sources::{Datadog, History, Provider, Question, Sources};

use crate::{START, step, time};

const API_KEY: &str = "0123456789abcdef0123456789abcdef";
/// When every check has a whole window.
const END: i64 = START + 900;

/// The value of a query for a tag, in the bucket that starts at a Unix time.
type Metric = fn(&str, &str, i64) -> Option<f64>;

struct Stage {
    sources: Sources,
    history: History,
    requests: Arc<Mutex<Vec<Value>>>,
    /// Replaces the next answer.
    next: Arc<Mutex<Option<Response>>>,
}

impl Stage {
    fn new(metric: Metric) -> Self {
        let (requests, next) =
            (Arc::<Mutex<Vec<Value>>>::default(), Arc::<Mutex<Option<Response>>>::default());
        let (seen, replaced) = (Arc::clone(&requests), Arc::clone(&next));
        let serve = async move |headers: HeaderMap, Json(body): Json<Value>| {
            assert_eq!(
                [&headers["dd-api-key"], &headers["dd-application-key"]],
                [API_KEY, "application"]
            );
            assert_eq!(body["data"]["type"], "timeseries_request");
            let asked = body["data"]["attributes"].clone();
            seen.lock().unwrap().push(asked.clone());
            replaced
                .lock()
                .unwrap()
                .take()
                .unwrap_or_else(|| Json(timeseries(&asked, metric)).into_response())
        };
        let client = Client::over(Router::new().route("/api/v2/query/timeseries", post(serve)));
        let url = "http://datadog.invalid".parse().unwrap();
        let datadog =
            Datadog::new(client, url, Secret::value(API_KEY), Secret::value("application"));
        let providers = [(Provider::DATADOG.to_owned(), Provider::new(datadog))].into();
        Self {
            sources: Sources { providers, ..Sources::default() },
            history: History::default(),
            requests,
            next,
        }
    }

    async fn answers(&mut self, spec: &Spec, at: i64) -> Vec<Answer> {
        let variables =
            Variables { namespace: "shop", name: "web", version: "V2+a", ..Variables::default() };
        let (calls, secrets) = (&BTreeMap::new(), &BTreeMap::new());
        let question = Question {
            spec,
            step: &reached(),
            variables: &variables,
            at: time(at),
            calls,
            secrets,
            key: "",
        };
        self.sources.answers(question, &mut self.history).await
    }

    async fn look(&mut self, checks: &[Check], at: i64) -> Vec<CheckResult> {
        let spec = Spec { checks: checks.to_vec(), ..Spec::default() };
        judge(&spec, &reached(), &self.answers(&spec, at).await, time(at)).checks
    }

    fn take_requests(&self) -> Vec<Value> {
        std::mem::take(&mut *self.requests.lock().unwrap())
    }
}

/// It has the bucket that begins at `to`, although that is not over.
fn timeseries(asked: &Value, metric: Metric) -> Value {
    let [from, to, interval] = ["from", "to", "interval"].map(|it| asked[it].as_i64().unwrap());
    let times = Vec::from_iter((from..=to).step_by(interval.try_into().unwrap()));
    let (mut series, mut values) = (Vec::new(), Vec::new());
    for (index, formula) in asked["formulas"].as_array().unwrap().iter().enumerate() {
        let named =
            asked["queries"].as_array().unwrap().iter().find(|it| it["name"] == formula["formula"]);
        let query = named.unwrap()["query"].as_str().unwrap();
        let tags = match query.contains("by {version}") {
            true => {
                vec!["version:v0".to_owned(), "version:v1".to_owned(), "version:v2_a".to_owned()]
            }
            false => (0..6).map(|it| format!("pod_name:web-{it}")).collect(),
        };
        for tag in tags {
            let row = Vec::from_iter(times.iter().map(|at| metric(query, &tag, at / 1000)));
            if row.iter().any(Option::is_some) {
                series.push(json!({"group_tags": [tag], "query_index": index, "unit": null}));
                values.push(row);
            }
        }
    }
    json!({"data": {"type": "timeseries_response", "attributes": {"series": series, "times": times, "values": values}}})
}

/// Five Pods, of which `web-0` is updated.
fn reached() -> Step {
    let mut step = Step { reached_at: Some(time(START)), ..step(5) };
    step.pods[0].ready_since = step.reached_at;
    step
}

fn check(
    name: &str,
    query: &str,
    change: impl FnOnce(&mut Query, &mut analysis::Datadog),
) -> Check {
    let mut datadog = analysis::Datadog { version_tag: None, delay_seconds: 60 };
    let [pod_label, namespace_label] = ["pod_name", "kube_namespace"].map(|it| Some(it.to_owned()));
    let mut query =
        Query { query: query.to_owned(), pod_label, namespace_label, ..Query::default() };
    change(&mut query, &mut datadog);
    Check::new(name, CheckSource::Query(Query { language: Language::Datadog(datadog), ..query }))
}

fn latency() -> Check {
    check("latency", "avg:latency{$pods} by {pod_name}", |_, _| {})
}

fn errors() -> Check {
    check("errors", "sum:errors{$pods AND code:5*} by {pod_name}.as_count()", |query, _| {
        query.divided_by = Some("sum:hits{$pods} by {pod_name}.as_count()".to_owned());
        let tolerance = Tolerance::Amount(Number::new(0.005).unwrap());
        query.rule = Rule::Compare { worse: Worse::Higher, tolerance };
    })
}

fn by_version() -> Check {
    check("latency", "p95:latency{service:$name} by {version}", |_, it| {
        it.version_tag = Some("version".into());
    })
}

fn outcomes(results: &[CheckResult]) -> Vec<(Verdict, Reason)> {
    results.iter().map(|it| (it.verdict, it.reason)).collect()
}

const PASSED: (Verdict, Reason) = (Verdict::Passed, Reason::WithinLimit);
const WORSE: (Verdict, Reason) = (Verdict::Failed, Reason::WorseThanStable);

#[tokio::test(start_paused = true)]
async fn all_checks_of_a_look_share_one_request_and_the_history_is_asked_for_once() {
    // Only the updated Pod has errors, so the others have no series of them.
    let mut stage = Stage::new(|query, tag, at| match query.contains("errors") {
        true => (tag == "pod_name:web-0" && at >= START).then_some(5.0),
        false => Some(100.0),
    });
    for (at, buckets) in [(END, 45), (END + 60, 10)] {
        assert_eq!(outcomes(&stage.look(&[latency(), errors()], at).await), [PASSED, WORSE]);
        let [asked] = &stage.take_requests()[..] else { panic!("not one request") };
        let [from, to] = ["from", "to"].map(|it| asked[it].as_i64().unwrap() / 1000);
        assert_eq!((to, (to - from) / 60), (at - 60, buckets + i64::from(at == END)));
        assert_eq!(
            Vec::from_iter(asked["queries"].as_array().unwrap().iter().map(|it| &it["query"])),
            [
                "avg:latency{kube_namespace:shop,pod_name:web-*} by {pod_name}",
                "sum:errors{kube_namespace:shop AND pod_name:web-* AND code:5*} by {pod_name}.as_count()",
                "sum:hits{kube_namespace:shop,pod_name:web-*} by {pod_name}.as_count()",
            ]
        );
    }
}

#[tokio::test(start_paused = true)]
async fn no_bucket_counts_that_ends_within_the_delay() {
    let mut stage = Stage::new(|_, _, at| Some(at as f64));
    let late = check("late", "avg:late{$pods} by {pod_name}", |_, it| it.delay_seconds = 590);
    let answers =
        stage.answers(&Spec { checks: vec![latency(), late], ..Spec::default() }, END).await;
    let last = |answer: &Answer| *answer.series()[0].points.last().unwrap();
    assert_eq!(last(&answers[0]), (time(END), (END - 120) as f64));
    assert_eq!(last(&answers[1]), (time(END), (END - 660) as f64));
    assert_eq!(stage.take_requests().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn versions_are_compared_by_their_tag() {
    fn series(tag: &str, at: i64, updated: f64) -> Option<f64> {
        match tag {
            "version:v0" => (at < START - 1500).then_some(900.0),
            "version:v1" => Some(100.0),
            _ => (at >= START).then_some(updated),
        }
    }
    let same: Metric = |_, tag, _| (tag == "version:v2_a").then_some(100.0);
    let noisy: Metric = |_, tag, at| series(tag, at, if at % 120 == 0 { 220.0 } else { 70.0 });
    for (metric, expect) in [
        ((|_, tag, at| series(tag, at, 105.0)) as Metric, PASSED),
        (|_, tag, at| series(tag, at, 150.0), WORSE),
        (noisy, PASSED),
        (same, (Verdict::Inconclusive, Reason::BadQuery)),
    ] {
        let results = Stage::new(metric).look(&[by_version()], END).await;
        assert_eq!(outcomes(&results), [expect], "{results:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn errors_hold_the_step_and_show_no_key() {
    let data = |times: Value| json!({"attributes": {"series": [], "times": times, "values": []}});
    for (status, body, reason, words) in [
        (
            200,
            json!({"data": data(json!([])), "errors": "query timed out"}),
            Reason::Unreachable,
            "200: query timed out",
        ),
        (
            200,
            json!({"data": data(json!([0, 300_000]))}),
            Reason::BadQuery,
            "raise durationSeconds to 3000",
        ),
        (200, json!({"data": data(json!([]))}), Reason::NoData, "finds no series"),
        (200, json!("welcome"), Reason::Unreachable, "no answer of Datadog's API"),
        (400, json!({"errors": ["bad query"]}), Reason::BadQuery, "bad query"),
        (403, json!({"errors": [API_KEY]}), Reason::Unreachable, "timeseries_query"),
        (502, json!({}), Reason::Unreachable, "Datadog answers 502"),
    ] {
        let mut stage = Stage::new(|_, _, _| Some(1.0));
        *stage.next.lock().unwrap() =
            Some((StatusCode::from_u16(status).unwrap(), Json(body)).into_response());
        let result = stage.look(&[latency()], END).await.remove(0);
        assert_eq!((result.verdict, result.reason), (Verdict::Inconclusive, reason), "{result:?}");
        assert!(result.message.contains(words) && !result.message.contains(API_KEY), "{result:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn nothing_is_asked_until_the_rate_limit_resets() {
    for status in [StatusCode::TOO_MANY_REQUESTS, StatusCode::OK] {
        let mut stage = Stage::new(|_, _, _| Some(1.0));
        let headers = [("X-RateLimit-Remaining", "0"), ("X-RateLimit-Reset", "130")];
        *stage.next.lock().unwrap() = Some((status, headers, "{}").into_response());
        let (began, mut seen) = (tokio::time::Instant::now(), Vec::new());
        for look in 0..3 {
            tokio::time::sleep_until(began + Duration::from_secs(60 * look)).await;
            let result = stage.look(&[latency()], END).await.remove(0);
            seen.push((result.reason, stage.take_requests().len(), began.elapsed().as_secs()));
        }
        assert_eq!(
            seen,
            [
                (Reason::Unreachable, 1, 0),
                (Reason::Unreachable, 0, 60),
                (Reason::WithinLimit, 1, 130)
            ]
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_check_goes_only_to_the_provider_that_it_names() {
    let mut stage = Stage::new(|_, _, _| Some(1.0));
    let elsewhere =
        check("a", "avg:a{$pods} by {pod_name}", |query, _| query.provider = Some("eu".into()));
    let query =
        Query { query: "up{$pods}".into(), provider: Some("datadog".into()), ..Query::default() };
    let results = stage.look(&[elsewhere, Check::new("b", CheckSource::Query(query))], END).await;
    assert!(results[0].message.contains("no metric provider eu, only datadog"), "{results:?}");
    assert!(results[1].message.contains("another language"), "{results:?}");
    assert_eq!(stage.take_requests().len(), 0);
}
