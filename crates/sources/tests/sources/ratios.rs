//! What is made of a ratio whose parts are missing or refused.

use std::sync::Arc;

use axum::Router;
use engine::analysis::{Answer, Parts, Series, Spec};
use outbound::Client;
use sources::{History, Prometheus, Provider, Sources, render};

use crate::{START, ask, ratio, time};

/// The first look at three Pods, where `reply` answers each query.
async fn look(spec: &Spec, reply: fn(&str) -> Answer) -> Answer {
    let router = Router::new().fallback(move |form: String| async move {
        let (_, query) = url::form_urlencoded::parse(form.as_bytes()).next().expect("a query");
        render(&reply(&query)).expect("an answer to a query")
    });
    let url = "http://prometheus.invalid".parse().expect("a URL");
    let prometheus = Arc::new(Prometheus::new(Client::over(router), url));
    ask(
        &Sources::of_prometheus(Provider { client: prometheus, cluster_label: None }),
        spec,
        3,
        START,
        &mut History::default(),
    )
    .await
}

/// One point for each of these Pods.
fn points(pods: &[(&str, f64)]) -> Answer {
    let one = |&(pod, value): &(&str, f64)| Series {
        labels: [("pod".to_owned(), pod.to_owned())].into(),
        points: vec![(time(START), value)],
    };
    Answer::Series {
        series: pods.iter().map(one).collect(),
        parts: Parts::default(),
        warnings: Vec::new(),
    }
}

fn values(answer: &Answer) -> Vec<(Option<&str>, f64)> {
    let Answer::Series { series, .. } = answer else { panic!("{answer:?}") };
    series.iter().map(|it| (it.labels.get("pod").map(String::as_str), it.points[0].1)).collect()
}

#[tokio::test(start_paused = true)]
async fn a_positive_numerator_without_a_denominator_is_infinite() {
    let reply = |query: &str| match query {
        _ if query.starts_with("bad") => points(&[("web-0", 2.0), ("web-1", 1.0), ("web-2", 0.0)]),
        _ => points(&[]),
    };
    let answer = look(&ratio("bad{$pods}", "good{$pods}"), reply).await;
    assert_eq!(values(&answer), [(Some("web-0"), f64::INFINITY), (Some("web-1"), f64::INFINITY)]);
    assert_eq!(values(&look(&ratio("bad", "good"), reply).await), [(None, f64::INFINITY)]);
}

#[tokio::test(start_paused = true)]
async fn samples_that_arrive_during_a_look_are_no_breach() {
    let reply = |query: &str| points(if query.contains('/') { &[] } else { &[("web-0", 2.0)] });
    assert_eq!(values(&look(&ratio("bad{$pods}", "good{$pods}"), reply).await), []);
}

#[tokio::test(start_paused = true)]
async fn a_refusal_of_the_unlabelled_query_is_passed_over_but_an_outage_is_not() {
    fn failing(query: &str, failure: fn(String) -> Answer) -> Answer {
        if query.contains(r#"code="""#) { failure("no".into()) } else { points(&[("web-0", 1.0)]) }
    }
    let spec = ratio("all{$pods,code='500'}", "all{$pods}");
    let answer = look(&spec, |query| failing(query, Answer::BadQuery)).await;
    let Answer::Series { parts, .. } = answer else { panic!("{answer:?}") };
    assert!(parts.denominator.is_some() && parts.unlabelled.is_none());
    let answer = look(&spec, |query| failing(query, Answer::Unreachable)).await;
    assert_eq!(answer, Answer::Unreachable("no".into()));
}
