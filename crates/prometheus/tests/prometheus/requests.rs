//! What a request to Prometheus carries, and what is made of a refusal.

use std::sync::{Arc, Mutex};

use axum::Router;
use engine::analysis::Answer;
use http::StatusCode;
use http::request::Parts;
use jiff::SignedDuration;
use outbound::{Client, Secret};
use prometheus::{Credentials, Prometheus, Range};

use crate::time;

type Received = Arc<Mutex<Vec<(Parts, String)>>>;

/// A Prometheus that always answers the same.
fn answering(status: u16, answer: &str) -> (Prometheus, Received) {
    let (received, answer) = (Received::default(), answer.to_owned());
    let log = Arc::clone(&received);
    let router = Router::new().fallback(move |head: Parts, body: String| {
        log.lock().expect("no holder panics").push((head, body));
        std::future::ready((StatusCode::from_u16(status).expect("a status"), answer.clone()))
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
                Answer::Series { series, warnings } => {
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
