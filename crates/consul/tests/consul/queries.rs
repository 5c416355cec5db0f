//! Indexes, pacing and timeouts, and answers that a healthy Consul 1.7 does not give.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::response::{IntoResponse, Response};
use consul::{Consul, ServiceHealth};
use http::{StatusCode, Uri};
use tokio::time::{Instant, timeout};

use crate::watch;

const ONE: &str = r#"[{"Node": {}, "Service": {}}]"#;

/// Gives the responses in order and then hangs. The log has each request's second and URL.
fn scripted(responses: impl IntoIterator<Item = Response>) -> (Consul, impl Fn() -> Vec<String>) {
    let state = Arc::new(Mutex::new((VecDeque::from_iter(responses), Vec::new())));
    let (shared, start) = (Arc::clone(&state), Instant::now());
    let router = Router::new().fallback(move |uri: Uri| {
        let (responses, log) = &mut *shared.lock().expect("no panic");
        let uri = uri.to_string().replace("http://consul.invalid/v1/", "");
        log.push(format!("{} {uri}", start.elapsed().as_secs_f64()));
        let response = responses.pop_front();
        async move {
            let Some(response) = response else { return std::future::pending().await };
            response
        }
    });
    let address = "http://consul.invalid".parse().expect("a URL");
    let log = move || state.lock().expect("no panic").1.clone();
    (Consul::new(outbound::Client::over(router), address), log)
}

fn at(index: u64, body: &'static str) -> Response {
    ([("x-consul-index", index)], body).into_response()
}

#[tokio::test(start_paused = true)]
async fn the_index_is_dropped_after_a_restore_an_error_and_a_timeout() {
    let error = (StatusCode::INTERNAL_SERVER_ERROR, at(1, "No cluster leader")).into_response();
    let (consul, log) = scripted([at(9, ONE), at(4, ONE), at(0, ONE), error, at(5, ONE)]);
    let mut watch = watch(&consul, "east", "a/b?");
    for ok in [true, true, true, false, true, false, false] {
        assert_eq!(watch.next().await.is_ok(), ok);
    }
    assert_eq!(
        log().join(", ").replace(" health/service/a%2Fb%3F?dc=east", ""),
        "0, 0.25&index=9&wait=30s, 1.25, 1.5&index=1&wait=30s, 2.5, 2.75&index=5&wait=30s, 46.75"
    );
}

#[tokio::test(start_paused = true)]
async fn a_missing_service_is_polled_and_checked_once_for_each_index() {
    let allowed = || at(0, r#"[{"Allow": true}]"#);
    let missing = [at(3, "[]"), allowed(), at(3, "{}"), at(3, "[]")];
    let just_registered = [at(4, "[]"), allowed(), at(5, r#"{"WEB": []}"#), at(5, ONE)];
    let (consul, log) = scripted(missing.into_iter().chain(just_registered));
    let mut watch = watch(&consul, "east", "web");
    for missing in [true, true, false] {
        assert_eq!(matches!(watch.next().await.unwrap(), ServiceHealth::Missing { .. }), missing);
    }
    assert_eq!(log()[3..5], ["5 health/service/web?dc=east", "10 health/service/web?dc=east"]);
}

#[tokio::test(start_paused = true)]
async fn a_doubtful_answer_is_never_a_missing_service() {
    let filtered = ([("x-consul-results-filtered-by-acls", "true")], at(3, "[]")).into_response();
    for (responses, expect) in [
        (vec![filtered], "token lacks"),
        (vec!["[]".into_response()], "X-Consul-Index"),
        (vec![at(3, "null")], "JSON"),
        (vec![at(3, "[{}]")], "JSON"),
        (vec![at(3, "[]"), at(3, "[]")], "token lacks"),
        (vec![at(3, "[]"), StatusCode::UNAUTHORIZED.into_response()], "401"),
    ] {
        let error = watch(&scripted(responses).0, "east", "web").next().await.unwrap_err();
        assert!(error.to_string().contains(expect), "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn many_services_stay_below_the_agents_connection_limit() {
    let (consul, log) = scripted((0..300).map(|_| at(1, ONE)));
    let watches = (0..300).map(async |number| {
        let mut watch = watch(&consul, "east", &format!("web-{number}"));
        (watch.next().await, watch.next().await)
    });
    timeout(Duration::from_secs(10), futures::future::join_all(watches)).await.unwrap_err();
    let open = &log()[300..];
    assert_eq!((open.len(), open.iter().filter(|it| it.contains("index=")).count()), (144, 128));
}
