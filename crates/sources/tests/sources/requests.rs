//! What a request to Prometheus carries, and what is made of a refusal.

use std::sync::{Arc, Mutex};

use axum::Router;
use engine::analysis::Answer;
use http::StatusCode;
use http::request::Parts;
use jiff::SignedDuration;
use outbound::{Client, Secret};
use sources::{Credentials, Prometheus, Range};

use crate::time;

type Received = Arc<Mutex<Vec<(Parts, String)>>>;

/// A Prometheus that always answers the same.
fn answering(status: u16, answer: &str) -> (Prometheus, Received) {
    let answer = answer.to_owned();
    replying(move |_| (status, answer.clone()))
}

/// One whose status and body depend on the form.
fn replying(
    reply: impl Fn(&str) -> (u16, String) + Clone + Send + Sync + 'static,
) -> (Prometheus, Received) {
    let received = Received::default();
    let log = Arc::clone(&received);
    let router = Router::new().fallback(move |head: Parts, body: String| {
        let (status, answer) = reply(&body);
        log.lock().expect("no holder panics").push((head, body));
        std::future::ready((StatusCode::from_u16(status).expect("a status"), answer))
    });
    let url = "http://mimir.invalid/prometheus/".parse().expect("a URL");
    (Prometheus::new(Client::over(router), url), received)
}

async fn ask(prometheus: &Prometheus) -> Answer {
    let range = Range { start: time(60), end: time(600), step: SignedDuration::from_secs(60) };
    prometheus.query_range("shop", "a+b&c", range).await
}

#[tokio::test(start_paused = true)]
async fn a_query_is_a_form_with_the_headers_and_the_files_current_credentials() {
    let (mut prometheus, received) = answering(200, "");
    prometheus.headers = vec!["X-Scope-OrgID=team-$namespace".parse().unwrap()];
    let file = tempfile::NamedTempFile::new().unwrap();
    let secret = Secret::file(file.path());
    for (credentials, content, expect) in [
        (Credentials::Bearer(secret.clone()), "one\n", "Bearer one"),
        (Credentials::Bearer(secret.clone()), "two\n", "Bearer two"),
        (Credentials::Basic(secret), "a:b\n", "Basic YTpi"),
    ] {
        prometheus.credentials = Some(credentials);
        std::fs::write(&file, content).unwrap();
        ask(&prometheus).await;
        let (head, body) = received.lock().unwrap().pop().unwrap();
        assert_eq!(
            (head.method.as_str(), head.uri.path()),
            ("POST", "/prometheus/api/v1/query_range")
        );
        assert_eq!(
            [&head.headers["authorization"], &head.headers["x-scope-orgid"]],
            [expect, "team-shop"]
        );
        assert_eq!(body, "query=a%2Bb%26c&start=60&end=600&step=60&partial_response=false");
    }
    std::fs::write(&file, "").unwrap();
    assert!(matches!(ask(&prometheus).await, Answer::Unreachable(why) if why.contains("is empty")));
    assert!(received.lock().unwrap().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_refusal_has_its_remedy_and_never_repeats_a_secret() {
    let timeout = r#"{"status": "error", "errorType": "timeout", "error": "query timed out"}"#;
    let data = r#"{"status": "success", "data": {"resultType": "matrix", "result": []}}"#;
    for (status, body, expect) in [
        (401, "bad token sesame", r#"401 "bad token [redacted]"; check the credentials"#),
        (403, "bad key sesame-of-the-header", "bad key [redacted]"),
        (404, "page not found", "check the path in --prometheus-url"),
        (302, "", "redirects are not followed"),
        (503, timeout, r#"503 "query timed out""#),
        (200, &data.replacen('{', r#"{"isPartial": true,"#, 1), "the answer is partial"),
        (500, data, "the answer is 500"),
        (200, "<html>sesame", "no JSON at line 1, column 1; check --prometheus-url"),
        (200, &" ".repeat(5 << 20), "larger than 4194304 bytes; make the query"),
    ] {
        let (mut prometheus, _) = answering(status, body);
        prometheus.credentials = Some(Credentials::Bearer(Secret::value("sesame")));
        prometheus.headers = vec!["X-Key=sesame-of-the-header".parse().unwrap()];
        let Answer::Unreachable(why) = ask(&prometheus).await else { panic!("{status}") };
        assert!(
            why.contains(expect) && !why.contains("sesame") && !why.contains("-of-the"),
            "{why}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn no_warning_or_error_repeats_a_secret_however_it_is_written() {
    let late = format!("{}sesame", "x".repeat(196));
    for echo in ["sesame", r"\u0073esame", "dXNlcjpzZXNhbWU=", "key-of-the-team-shop", &late] {
        let data = r#"{"resultType": "matrix", "result": [{"metric": {"pod": "sesame-0"}}]}"#;
        let warning = format!(r#"{{"status": "success", "data": {data}, "warnings": ["{echo}"]}}"#);
        let error = format!(r#"{{"status": "error", "errorType": "bad_data", "error": "{echo}"}}"#);
        for (status, body) in [(200, &warning), (200, &error), (400, &error)] {
            let (mut prometheus, _) = answering(status, body);
            prometheus.credentials = Some(Credentials::Basic(Secret::value("user:sesame")));
            prometheus.headers = vec!["X-Key=key-of-the-team-$namespace".parse().unwrap()];
            let words = match ask(&prometheus).await {
                Answer::Series { series, warnings, .. } => {
                    assert_eq!(series[0].labels["pod"], "sesame-0", "data stays as it is");
                    warnings.concat()
                }
                Answer::BadQuery(words) => words,
                other => panic!("{other:?}"),
            };
            let rest = words.trim_start_matches('x');
            assert!(rest == "[redacted]" || rest == "[red", "{status} {body}: {words}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_server_is_given_fifteen_seconds() {
    let client = Client::over(Router::new().fallback(std::future::pending::<()>));
    let prometheus = Prometheus::new(client, "http://prometheus.invalid".parse().unwrap());
    assert_eq!(ask(&prometheus).await, Answer::Unreachable("no response within 15s".into()));
}

fn sent_partial_response(received: &Received) -> Vec<bool> {
    let received = received.lock().expect("no holder panics");
    received.iter().map(|(_, form)| form.contains("partial_response")).collect()
}

#[tokio::test(start_paused = true)]
async fn a_refused_parameter_is_left_out_from_then_on() {
    let refusal = r#"{"error": {"code": 400, "message": "Unknown name \"partial_response\""}}"#;
    let data = r#"{"status": "success", "isPartial": false, "data": {"resultType": "matrix"}}"#;
    let (google, received) =
        replying(
            move |form| {
                if form.contains("partial") { (400, refusal.into()) } else { (200, data.into()) }
            },
        );
    for client in [google.clone(), google] {
        assert!(matches!(ask(&client).await, Answer::Series { .. }));
    }
    assert_eq!(sent_partial_response(&received), [true, false, false]);
}

#[tokio::test(start_paused = true)]
async fn a_bad_query_that_mentions_the_parameter_does_not_turn_it_off() {
    let (thanos, received) = answering(400, "unknown function partial_response");
    for _ in 0..2 {
        assert!(matches!(ask(&thanos).await, Answer::BadQuery(_)));
    }
    assert_eq!(sent_partial_response(&received), [true, false, true, false]);
}

#[tokio::test(start_paused = true)]
async fn the_statuses_400_and_422_are_a_bad_query_whatever_the_body() {
    for status in [400, 422] {
        for body in ["too long", r#"{"status": "error", "error": "too long"}"#] {
            let (prometheus, received) = answering(status, body);
            let why = format!(r#"the answer is {status} "too long""#);
            assert_eq!(ask(&prometheus).await, Answer::BadQuery(why));
            assert_eq!(sent_partial_response(&received), [true]);
        }
    }
}
