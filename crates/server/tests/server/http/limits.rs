//! What one caller may use up, and that the others go on.

use std::time::Duration;

use futures::future::join_all;
use http::Request;
use outbound::Secret;
use release::limits::{self, FEWEST_CONNECTIONS, REFUSAL_CHARACTERS, REFUSALS_PER_MINUTE};
use serde_json::{Value, json};
use server::client::{ClientError, ReleaseClient};
use server::http::Server;
use tokio::time::timeout;
use tower::ServiceExt;

use super::{CLUSTERS, TestApi, URL, build, secret};
use crate::harness::{self, eventually};

const MANUAL: &str = include_str!("../../../../../docs/releases/limits.md");

fn server(api: &TestApi) -> Server {
    Server::with(api.rig.releases.clone(), api.settings.clone(), &api.provider.client()).unwrap()
}

/// Sends a request until it gets 429, and returns how often it was refused before.
async fn exhaust(api: &TestApi, who: &str, path: &str, body: &Value) -> usize {
    for refused in 0..3 * REFUSALS_PER_MINUTE as usize {
        let reply = api.post(who, path, body).await;
        if reply.status == 429 {
            assert_eq!(reply.header("retry-after"), "60");
            return refused;
        }
    }
    panic!("{who} is never limited");
}

#[tokio::test]
async fn refusals_are_limited_for_each_caller_and_stop_no_rollback() {
    let api = TestApi::start().await;
    let release = api.waiting_release().await;
    let text = "x".repeat(2000);
    let launch = json!({"service": text, "stage": text, "version": text, "note": text});
    let refused = exhaust(&api, "viewer", "/v1/releases", &launch).await;
    let audit = api.get("admin", "/v1/audit?by=viewer&limit=200").await;
    assert_eq!(audit.items().len(), refused);
    assert!(audit.items()[0].to_string().len() < 7 * REFUSAL_CHARACTERS);
    assert_eq!(api.post("billing", "/v1/releases", &launch).await.status, 403);

    let refused = exhaust(&api, "admin", "/v1/releases", &json!({"unknown": 1})).await;
    assert!(refused >= REFUSALS_PER_MINUTE as usize);
    assert_eq!(api.post("admin", &format!("{release}/rollback"), &json!({})).await.status, 200);
}

#[tokio::test]
async fn a_long_poll_ends_with_its_token() {
    let api = TestApi::start().await;
    let request = json!({"name": "ci", "roles": [{"role": "view"}]});
    let token = api.post("admin", "/v1/tokens", &request).await;
    let first = api.send(token.text("secret"), "GET /v1/releases", &[], "").await;
    let headers = [("if-none-match", first.header("etag"))];
    let poll = api.send(token.text("secret"), "GET /v1/releases?wait=60s", &headers, "");
    tokio::pin!(poll);
    timeout(Duration::from_millis(500), &mut poll).await.unwrap_err();

    let change = async {
        let revoke = format!("DELETE /v1/tokens/{}", token.text("id"));
        api.send(&secret("admin"), &revoke, &[], "").await;
        api.rig.launch(harness::request("search", "v1", CLUSTERS)).await;
    };
    assert_eq!(tokio::join!(poll, change).0.status, 401);
}

#[tokio::test]
async fn streams_and_long_polls_are_limited_for_each_caller() {
    let mut api = TestApi::start().await;
    api.client = outbound::Client::over(server(&api).with_open_files(0).router());
    let follow = async |who| {
        let token = Some(Secret::value(secret(who)));
        ReleaseClient::new(api.client.clone(), URL, token).follow(&[]).await
    };
    let count = limits::streams_per_caller(FEWEST_CONNECTIONS);
    let mut streams = join_all((0..count).map(|_| follow("viewer"))).await;
    assert!(streams.iter().all(Result::is_ok));
    assert!(matches!(follow("viewer").await, Err(ClientError::Refused(it)) if it.status == 429));
    let any = [("if-none-match", "*")];
    let poll = api.send(&secret("viewer"), "GET /v1/releases?wait=60s", &any, "").await;
    assert_eq!(poll.text("detail"), "viewer has 6 streams and long polls open already.");

    assert!(follow("admin").await.is_ok());
    streams.pop();
    eventually("room for a stream", async || follow("viewer").await.ok()).await;
}

#[tokio::test]
async fn waiting_long_polls_leave_their_caller_its_reads() {
    let (api, viewer) = (TestApi::start().await, secret("viewer"));
    let any = [("if-none-match", "*")];
    let polls =
        (0..2 * limits::READS).map(|_| api.send(&viewer, "GET /v1/releases?wait=60s", &any, ""));
    let reads = async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        join_all((0..2 * limits::READS).map(|_| api.get("viewer", "/v1/overview"))).await
    };
    tokio::select! { biased;
        _ = join_all(polls) => panic!("the reads waited for the polls"),
        replies = reads => assert!(replies.iter().all(|reply| reply.status == 200)),
    }
}

#[tokio::test]
async fn large_bodies_that_never_end_hold_up_nobody_with_a_role() {
    let api = TestApi::start().await;
    let router = server(&api).router();
    let stalled = || {
        let start = Ok::<_, std::io::Error>(vec![b' '; limits::SMALL_BODY_BYTES + 1]);
        let body =
            futures::StreamExt::chain(futures::stream::iter([start]), futures::stream::pending());
        let request = Request::post(format!("{URL}/v1/versions"));
        router.clone().oneshot(request.body(axum::body::Body::from_stream(body)).unwrap())
    };
    let requests = (0..=limits::LARGE_BODIES_WITHOUT_ROLE).map(|_| Box::pin(stalled()));
    let (first, _, _others) = futures::future::select_all(requests).await;
    assert_eq!(first.unwrap().status(), 429);

    let large = " ".repeat(limits::SMALL_BODY_BYTES) + &build("search", "v1").to_string();
    let request = Request::post(format!("{URL}/v1/versions"))
        .header("authorization", format!("Bearer {}", secret("admin")));
    assert_eq!(router.clone().oneshot(request.body(large).unwrap()).await.unwrap().status(), 201);
}

#[test]
fn the_manual_states_the_limits() {
    use bedrock::limits as file;
    use limits::*;
    let rows = [
        ("| a request's body |", BODY_BYTES >> 20),
        ("| time for a body", BODY_TIME.as_secs() as usize),
        ("| a note,", TEXT_CHARACTERS),
        ("| a key |", file::KEY_BYTES),
        ("| stages", file::STAGES),
        ("| containers", file::CONTAINERS),
        ("| clusters", file::CLUSTERS),
        ("| the different Pods", file::MERGED_BYTES >> 20),
        ("| mistakes", file::MISTAKES),
        ("| a service's objects in one", OBJECT_BYTES >> 20),
        ("| a launch's objects", LAUNCH_BYTES >> 20),
        ("| changes", LISTED_CHANGES),
        ("| files read or planned", WORKERS),
        ("| reads of", READS),
        ("| waiting for", TURN_TIME.as_secs() as usize),
        ("| bodies over", SMALL_BODY_BYTES >> 10),
        ("| bodies over", LARGE_BODIES),
        ("| bodies over", LARGE_BODIES_WITHOUT_ROLE),
        ("| refused", REFUSALS_PER_MINUTE as usize),
        ("| each text", REFUSAL_CHARACTERS),
        ("| connections", CONNECTIONS),
        ("| event streams", streams(CONNECTIONS)),
        ("| event streams", streams_per_caller(CONNECTIONS)),
        ("The server raises", FILES_PER_CLUSTER),
        ("The server raises", SPARE_FILES),
        ("Connections get", FEWEST_CONNECTIONS),
    ];
    assert_eq!([11_727, 11_728].map(|files| connections(files, 200) == CONNECTIONS), [false, true]);
    for (start, number) in rows {
        let row =
            MANUAL.lines().find(|line| line.starts_with(start)).expect(start).replace(',', "");
        assert!(row.split(' ').any(|word| word == number.to_string()), "{number} in {row}");
    }
}
