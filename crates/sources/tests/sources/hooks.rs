//! Hooks: what is sent, and how an answer is tested.

#![allow(clippy::unwrap_used, reason = "a test that panics has failed")]

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::body::{Body as Stream, Bytes};
use axum::response::{IntoResponse, Response};
use engine::analysis::{
    Answer, Body, Check, CheckSource, Expectation, ExpectedValue, Header, HeaderValue, Hook,
    Number, OnBreach, Reason, Spec, Step, Variables, Verdict, When,
};
use http::{HeaderMap, Method, StatusCode, Uri};
use outbound::Client;
use proptest::prelude::*;
use serde_json::{Value, json};
use sources::{Attempt, Hooks, Question, Sources, Tries};

use crate::time;

const SECRET: &str = "open-sesame";
/// Quotes, line ends, and all that means something in a URL, a header or JSON.
const AWKWARD: &str = r#"(["'\\\r\n\t\x00 /?#&=%:@.$,{}é😀a]|\$name){0,12}"#;

type Received = (Method, Uri, HeaderMap, Bytes);

fn check(hook: Hook) -> Check {
    Check { when: When::BeforeTraffic, ..Check::new("smoke", CheckSource::Hook(hook)) }
}

fn header(name: &str, value: HeaderValue) -> Header {
    Header { name: name.to_owned(), value }
}

fn secret() -> Header {
    header("authorization", HeaderValue::Secret { name: "smoke".into(), key: "token".into() })
}

fn expecting(path: &[&str], value: ExpectedValue) -> Hook {
    let (field, path) = (path.join("."), path.iter().map(ToString::to_string).collect());
    Hook { expect: Some(Expectation { field, path, value }), ..Hook::get("http://hook.invalid/") }
}

/// One try in the cluster of this name, and the requests that it has made.
fn attempt(
    hook: Hook,
    cluster: &str,
    answer: impl Fn() -> Response + Clone + Send + Sync + 'static,
) -> (Attempt, Vec<Received>) {
    let received = Arc::new(Mutex::new(Vec::new()));
    let record = Arc::clone(&received);
    let server = Router::new().fallback(async move |method, uri, headers, body| {
        record.lock().unwrap().push((method, uri, headers, body));
        answer()
    });
    let hooks = Some(Hooks::new(Client::over(server), vec!["hook.invalid".parse().unwrap()]));
    let sources = Sources { hooks, cluster: Some(cluster.to_owned()), ..Sources::default() };
    let question = Question {
        spec: &Spec::default(),
        step: &Step::default(),
        // The operator's name for the cluster wins over this one of the rollout's annotation.
        variables: &Variables {
            namespace: "shop",
            name: "web",
            revision: "r2",
            step: 2,
            cluster: "annotated",
            ..Variables::default()
        },
        at: time(0),
        calls: &BTreeMap::new(),
        secrets: &[(("smoke".into(), "token".into()), Ok(format!("{SECRET}\n")))].into(),
        key: "run",
    };
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    let attempt = runtime.unwrap().block_on(sources.attempt(question, &check(hook)));
    (attempt, std::mem::take(&mut *received.lock().unwrap()))
}

fn answered(hook: Hook, body: &Value) -> Attempt {
    let body = body.to_string();
    attempt(hook, "eu", move || body.clone().into_response()).0
}

fn ok() -> Response {
    StatusCode::OK.into_response()
}

#[test]
fn flaggers_body_has_its_five_fields() {
    let metadata = [("type", "bash"), ("cmd", "curl $name-canary.$namespace/$step $HOME")];
    let body =
        Some(Body::Flagger(metadata.map(|(key, it)| (key.to_owned(), it.to_owned())).into()));
    let hook = Hook {
        method: "POST".into(),
        body,
        headers: vec![secret()],
        ..Hook::get("http://hook.invalid/")
    };
    let (_, received) = attempt(hook, "eu", ok);
    let [(method, _, headers, body)] = &received[..] else { panic!("{received:?}") };
    assert_eq!(
        serde_json::from_slice::<Value>(body).unwrap(),
        json!({"name": "web", "namespace": "shop", "phase": "Progressing", "checksum": "r2",
            "metadata": {"type": "bash", "cmd": "curl web-canary.shop/2 $HOME"}})
    );
    let sent = ["content-type", "idempotency-key", "authorization"]
        .map(|it| headers[it].to_str().unwrap());
    assert_eq!((method.as_str(), sent), ("POST", ["application/json", "run-smoke", SECRET]));
}

#[test]
fn a_runner_that_is_down_and_a_redirect_are_no_breach() {
    let post = Hook { method: "POST".into(), ..Hook::get("http://hook.invalid/") };
    for (status, is_breach) in [(412, true), (500, true), (503, false), (403, false), (307, false)]
    {
        let answer = move || {
            (StatusCode::from_u16(status).unwrap(), [("location", "http://hook.invalid/next")])
                .into_response()
        };
        let (attempt, received) = attempt(post.clone(), "eu", answer);
        assert_eq!(
            (matches!(attempt, Attempt::Breach(_)), received.len()),
            (is_breach, 1),
            "{status}"
        );
        assert!(!matches!(attempt, Attempt::Good(_)));
    }
}

#[test]
fn a_field_is_held_against_its_value_and_a_missing_one_is_no_breach() {
    let equal = |value: Value| expecting(&["a", "0", "b"], ExpectedValue::Equal(value.to_string()));
    let within =
        || expecting(&["a", "0", "b"], ExpectedValue::Within(Number::new(0.5), Number::new(1.0)));
    for (hook, found, expect) in [
        (equal(json!(true)), json!(true), r#"Good("a.0.b is true")"#),
        (equal(json!(true)), json!("true"), r#"Breach("a.0.b is \"true\", but must be true")"#),
        (equal(json!(1)), json!(1.0), "Good"),
        (equal(json!(u64::MAX)), json!(u64::MAX - 1), "Breach"),
        (equal(json!("$revision")), json!("r2"), "Good"),
        (equal(json!(1)), json!({"private": 1}), r#"Breach("a.0.b is not 1")"#),
        (
            equal(json!(1)),
            Value::Null,
            r#"Unanswered(Unreachable("the answer has no field a.0.b with a value"))"#,
        ),
        (within(), json!("0.5"), "Good"),
        (
            within(),
            json!(1.01),
            r#"Breach("a.0.b is 1.01, but must be at least 0.5 and at most 1")"#,
        ),
        (within(), json!("NaN"), r#"Unanswered(Unreachable("the answer has no number in a.0.b"))"#),
    ] {
        let attempt = format!("{:?}", answered(hook, &json!({"a": [{"b": found}]})));
        assert!(attempt.starts_with(expect), "{attempt}");
    }
}

#[test]
fn an_echo_of_a_secret_is_not_quoted() {
    let hook =
        Hook { headers: vec![secret()], ..expecting(&["a"], ExpectedValue::Equal("1".into())) };
    assert_eq!(answered(hook, &json!({"a": SECRET})), Attempt::Breach("a is not 1".into()));
}

#[test]
fn only_three_breaches_in_a_row_fail_and_a_gate_never_does() {
    let (bad, down) =
        (Attempt::Breach("no".into()), Attempt::Unanswered(Answer::Unreachable("down".into())));
    for (on_breach, last) in
        [(OnBreach::Fail, Verdict::Failed), (OnBreach::Hold, Verdict::Inconclusive)]
    {
        let (check, mut tries) = (Check { on_breach, ..check(Hook::get("")) }, Tries::default());
        let results = [&bad, &bad, &down, &bad, &bad, &bad].map(|it| tries.add(&check, it));
        let (watching, held) = (Verdict::Watching, Verdict::Inconclusive);
        assert_eq!(
            results.each_ref().map(|it| it.verdict),
            [watching, watching, held, watching, watching, last]
        );
        assert_eq!(results[5].reason, Reason::Breached);
    }
}

proptest! {
    #[test]
    fn a_variable_stays_text_in_the_url_the_headers_and_the_body(value in AWKWARD) {
        prop_assume!(!value.is_empty());
        let hook = Hook {
            method: "PUT".into(),
            headers: vec![header("x-cluster", HeaderValue::Text("is $cluster".into()))],
            body: Some(Body::Json(json!({"a": ["\\$cluster\n"], "$name": 1}).to_string())),
            ..Hook::get("http://hook.invalid/a/$cluster/b?c=$cluster&d=1")
        };
        let (attempt, received) = attempt(hook, &value, ok);
        if [".", ".."].contains(&value.as_str()) {
            prop_assert!(matches!((attempt, &received[..]), (Attempt::Unanswered(Answer::BadQuery(_)), [])));
            return Ok(());
        }
        let [(_, uri, headers, body)] = &received[..] else { panic!("{attempt:?}") };
        let decoded = |text: &str| String::from_iter(url::form_urlencoded::parse(text.replace('&', "%26").replace('=', "%3D").as_bytes()).map(|it| it.0));
        prop_assert_eq!(Vec::from_iter(uri.path().split('/').map(decoded)), ["", "a", &value, "b"]);
        let query = Vec::from_iter(url::form_urlencoded::parse(uri.query().unwrap().as_bytes()).into_owned());
        prop_assert_eq!(query, [("c".to_owned(), value.clone()), ("d".to_owned(), "1".to_owned())]);
        prop_assert_eq!((headers.len(), decoded(headers["x-cluster"].to_str().unwrap())), (3, format!("is {value}")));
        let body: Value = serde_json::from_slice(body).unwrap();
        prop_assert_eq!(body, json!({"a": [format!("\\{value}\n")], "web": 1}));
    }

    #[test]
    fn any_text_is_compared_exactly_and_quoted_on_one_line(key in AWKWARD, wanted in AWKWARD, other in AWKWARD) {
        prop_assume!(!wanted.is_empty());
        for found in [&wanted, &other, &other.repeat(100)] {
            let hook = expecting(&[&key], ExpectedValue::Equal(json!("$cluster").to_string()));
            let body = json!({&key: found}).to_string();
            let (is_good, why) = match attempt(hook, &wanted, move || body.clone().into_response()).0 {
                Attempt::Good(why) => (true, why),
                Attempt::Breach(why) => (false, why),
                other => panic!("{other:?}"),
            };
            prop_assert_eq!(is_good, *found == wanted);
            prop_assert!(why.chars().count() < 300 && !why.contains(char::is_control), "{}", why);
        }
    }

    #[test]
    fn no_bytes_pass_but_the_right_json(body in r#"(\{"a":|true|\}|\[|"|\n|\\|é){0,6}"#, depth in 0..400_usize) {
        let body = if depth > 200 { "[".repeat(depth * 100) } else { body };
        let is_right = serde_json::from_str::<Value>(&body).is_ok_and(|it| it["a"] == true);
        let hook = expecting(&["a"], ExpectedValue::Equal("true".into()));
        let (attempt, _) = attempt(hook, "eu", move || body.clone().into_response());
        prop_assert_eq!(matches!(attempt, Attempt::Good(_)), is_right);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, ..ProptestConfig::default() })]

    #[test]
    fn little_of_an_answer_of_100_mb_is_read(chunk in 1000..500_000_usize, is_tested: bool) {
        let read = Arc::new(AtomicUsize::new(0));
        let (counted, spaces) = (Arc::clone(&read), Bytes::from(vec![b' '; chunk]));
        let answer = move || {
            let (counted, spaces) = (Arc::clone(&counted), spaces.clone());
            let padding = std::iter::repeat_n(spaces, 100_000_000_usize.div_ceil(chunk));
            let chunks = [Bytes::from(r#"{"a": true}"#)].into_iter().chain(padding).map(move |it| {
                counted.fetch_add(it.len(), Ordering::Relaxed);
                Ok::<_, String>(it)
            });
            Stream::from_stream(futures::stream::iter(chunks)).into_response()
        };
        let mut hook = expecting(&["a"], ExpectedValue::Equal("true".into()));
        hook.expect.take_if(|_| !is_tested);
        let (attempt, _) = attempt(hook, "eu", answer);
        let too_large = Answer::Unreachable("the response is larger than 1048576 bytes".into());
        let expect = if is_tested { Attempt::Unanswered(too_large) } else { Attempt::Good("the answer is 200 OK".into()) };
        prop_assert_eq!(attempt, expect);
        prop_assert!(read.load(Ordering::Relaxed) <= (1 << 20) + chunk);
    }
}
