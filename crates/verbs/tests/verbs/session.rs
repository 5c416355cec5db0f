use fakeapi::FakeApi;
use kube::{Client, Config};
use serde_json::{Value, json};
use verbs::session::escaped;
use verbs::{Session, VerbError};

fn status(code: u16, reason: &str, message: &str, details: &Value) -> Value {
    json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code,
        "reason": reason, "message": message, "details": details})
}

#[tokio::test(start_paused = true)]
async fn classifies_error_responses_and_keeps_their_source() {
    async fn check(answer: &Value, variant: &str, says: &[&str]) {
        let session = FakeApi::default().with("/x", answer).session();
        let failure = session.get("/x", "pod a/b").await.unwrap_err();
        assert!(format!("{failure:?}").starts_with(variant), "{failure:?}");
        let source = std::error::Error::source(&failure).unwrap();
        assert_eq!(source.to_string(), answer["message"]);
        for says in says {
            assert!(failure.to_string().contains(says), "{failure}");
        }
    }
    let (none, named) = (json!({}), json!({"name": "b"}));
    check(
        &status(404, "NotFound", "pods \"b\" not found", &named),
        "NotFound",
        &["pod a/b does not exist"],
    )
    .await;
    check(
        &status(404, "NotFound", "no such path", &none),
        "NotServed",
        &["does not serve this kind"],
    )
    .await;
    check(
        &status(403, "Forbidden", "user x cannot get", &named),
        "Forbidden",
        &["cannot get pod a/b", "user x"],
    )
    .await;
    check(&status(401, "Unauthorized", "Unauthorized", &none), "Forbidden", &["credentials"]).await;
    check(
        &status(409, "Conflict", "modified", &named),
        "Conflict",
        &["somebody else", "try again"],
    )
    .await;
    check(&status(422, "Invalid", "spec.percent: too large", &named), "Failed", &["spec.percent"])
        .await;
    check(
        &status(503, "ServiceUnavailable", "etcd", &none),
        "Unreachable",
        &["is unavailable", "etcd"],
    )
    .await;
}

#[tokio::test]
async fn an_unreachable_server_is_named_by_its_address() {
    // A port that was free a moment ago: nobody listens there.
    let port = std::net::TcpListener::bind("127.0.0.1:0")
        .expect("the fixture works")
        .local_addr()
        .expect("the fixture works")
        .port();
    let mut config =
        Config::new(format!("http://127.0.0.1:{port}").parse().expect("the fixture works"));
    config.default_retry = false;
    let client = Client::try_from(config).expect("the fixture works");
    let session =
        Session::new(client, "default", &format!("http://127.0.0.1:{port}/"), fakeapi::noon());
    let failure = session.get("/x", "pod a/b").await.unwrap_err();
    assert!(matches!(failure, VerbError::Unreachable(_)));
    let expect = format!("cannot reach the cluster at http://127.0.0.1:{port}: Connection refused");
    assert!(failure.to_string().starts_with(&expect), "{failure}");
}

#[tokio::test(start_paused = true)]
async fn a_list_is_read_page_by_page() {
    let page =
        |name: &str, next: &str| json!({"items": [{"n": name}], "metadata": {"continue": next}});
    let pages = [page("a", "t=1"), page("b", "")];
    let items = FakeApi::default()
        .with_each("/x", &pages)
        .session()
        .list("/x", "xs")
        .await
        .expect("the fixture works");
    assert_eq!(items, [json!({"n": "a"}), json!({"n": "b"})]);
}

#[test]
fn escapes_reserved_characters() {
    assert_eq!(escaped("a in (b,c)"), "a%20in%20%28b%2Cc%29");
}
