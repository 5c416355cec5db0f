//! Which samples a look asks for, and in how many requests.

use std::sync::Arc;

use engine::analysis::{
    Answer, Baseline, CheckSource, Number, Query, Rule, Spec, Tolerance, Worse,
};
use fakeservices::{Outage, Service, Services};
use outbound::Client;
use sources::{History, Prometheus, Provider, Sources, latest_look, next_look_due};

use crate::{START, ask, ask_about, ratio, spec, step, time};

fn query(text: &str, rule: Rule) -> Spec {
    spec(CheckSource::Query(Query { query: text.to_owned(), rule, ..Query::default() }))
}

fn comparison(text: &str) -> Spec {
    let tolerance = Tolerance::Percent(Number::new(20.0).expect("finite"));
    query(text, Rule::Compare { worse: Worse::Higher, tolerance })
}

/// A Prometheus whose metrics `cpu` and `rss` are the time.
struct Stage {
    services: Services,
    sources: Sources,
    history: History,
}

impl Stage {
    fn new() -> Self {
        let services = Services::default();
        for metric in ["cpu", "rss"] {
            services.prometheus.set(metric, |sample| Some(sample.at as f64));
        }
        let url = services.url.parse().expect("a URL");
        let prometheus = Arc::new(Prometheus::new(Client::over(services.router()), url));
        Self {
            services,
            sources: Sources::of_prometheus(Provider { client: prometheus, cluster_label: None }),
            history: History::default(),
        }
    }

    /// The answer, and the requests that it took.
    async fn look(&mut self, spec: &Spec, pods: u32, at: i64) -> (Answer, u64) {
        let answer = ask(&self.sources, spec, pods, at, &mut self.history).await;
        (answer, self.services.take_requests().values().sum())
    }
}

/// The times that every one of `pods` series has, in minutes from the start.
fn minutes(answer: &Answer, pods: usize) -> Vec<i64> {
    let Answer::Series { series, .. } = answer else { panic!("{answer:?}") };
    assert_eq!(series.len(), pods);
    assert!(series.iter().all(|it| it.points == series[0].points));
    series[0].points.iter().map(|(at, _)| (at.as_second() - START) / 60).collect()
}

#[tokio::test(start_paused = true)]
async fn a_thousand_pods_take_ten_requests_and_then_five() {
    let (mut stage, spec) = (Stage::new(), comparison("cpu{$pods}"));
    let (answer, requests) = stage.look(&spec, 1000, START + 120).await;
    assert_eq!((minutes(&answer, 1000), requests), (Vec::from_iter(-30..=2), 10));
    let (answer, requests) = stage.look(&spec, 1000, START + 1200).await;
    assert_eq!((minutes(&answer, 1000), requests), ((-30..0).chain(11..=20).collect(), 5));
}

#[tokio::test(start_paused = true)]
async fn up_to_two_thousand_pods_take_ten_requests_for_the_same_samples() {
    let (mut stage, spec) = (Stage::new(), comparison("cpu{$pods}"));
    let times = Vec::from_iter((-30..0).chain(11..=20));
    for (pods, expect) in [(1250, 7), (1250, 7), (1251, 8), (2000, 10), (2000, 10)] {
        let (answer, requests) = stage.look(&spec, pods, START + 1200).await;
        assert_eq!((minutes(&answer, pods as usize), requests), (times.clone(), expect), "{pods}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_history_long_ago_has_requests_of_its_own() {
    let (answer, requests) =
        Stage::new().look(&comparison("cpu{$pods}"), 1001, START + 270 * 60).await;
    assert_eq!((minutes(&answer, 1001), requests), ((-30..0).chain(261..=270).collect(), 12));
}

#[tokio::test(start_paused = true)]
async fn the_history_is_asked_for_again_for_a_new_pod_or_another_query() {
    let mut stage = Stage::new();
    for (text, pods, expect) in
        [("cpu{$pods}", 3, 2), ("cpu{$pods}", 3, 1), ("cpu{$pods}", 4, 2), ("rss{$pods}", 4, 2)]
    {
        let (answer, requests) = stage.look(&comparison(text), pods, START).await;
        assert_eq!((minutes(&answer, pods as usize), requests), (Vec::from_iter(-30..=0), expect));
    }
}

#[tokio::test(start_paused = true)]
async fn an_outage_is_not_remembered_as_an_empty_history() {
    let (mut stage, spec) = (Stage::new(), comparison("cpu{$pods}"));
    for outage in [Outage::Away, Outage::Slow, Outage::Nonsense] {
        stage.services.set_outage(Service::Prometheus, Some(outage));
        let (answer, _) = stage.look(&spec, 3, START).await;
        assert!(matches!(answer, Answer::Unreachable(_)), "{answer:?}");
    }
    stage.services.set_outage(Service::Prometheus, None);
    assert_eq!(minutes(&stage.look(&spec, 3, START).await.0, 3).len(), 31);
}

#[tokio::test(start_paused = true)]
async fn nothing_is_asked_that_the_judgement_does_not_use() {
    let mut stage = Stage::new();
    let limit = Rule::Max(Number::new(1.0).unwrap());
    let (answer, requests) = stage.look(&query("sum(cpu)", limit), 1000, START + 60).await;
    assert_eq!((minutes(&answer, 1), requests), (vec![0, 1], 1));
    // There is no stable Pod.
    assert_eq!(stage.look(&comparison("cpu{$pods}"), 1, START).await, (Answer::NotAsked, 0));
}

#[tokio::test(start_paused = true)]
async fn a_look_before_the_start_finds_a_syntax_error_and_leaves_the_history_for_later() {
    let mut stage = Stage::new();
    let (answer, requests) = stage.look(&comparison("sum(cpu{$pods}"), 3, START - 60).await;
    assert_eq!((answer, requests), (Answer::BadQuery("parse error".into()), 1));
}

#[tokio::test(start_paused = true)]
async fn without_an_address_a_query_is_not_configured() {
    let spec = comparison("cpu{$pods}");
    let answer = ask(&Sources::default(), &spec, 3, START, &mut History::default()).await;
    assert!(matches!(answer, Answer::NotConfigured(why) if why.contains("--prometheus-url")));
}

#[test]
fn looks_are_aligned_and_half_an_interval_late() {
    let spec = Spec::default();
    assert_eq!([629, 630].map(|now| latest_look(&spec, time(now))), [540, 600].map(time));
    assert_eq!(next_look_due(&spec, time(540)), time(630));
}

#[tokio::test(start_paused = true)]
async fn the_parts_of_a_ratio_cost_two_requests_for_any_fleet_and_their_history_two_more() {
    let (mut stage, spec) = (Stage::new(), ratio("cpu{$pods,mode='user'}", "rss{$pods}"));
    for expect in [10 + 4, 5 + 2] {
        let (answer, requests) = stage.look(&spec, 1000, START + 1200).await;
        let Answer::Series { parts, .. } = answer else { panic!("{answer:?}") };
        let lengths = Vec::from_iter(parts.denominator.unwrap().iter().map(|it| it.points.len()));
        assert_eq!((lengths, parts.unlabelled, requests), (vec![40; 26], Some(vec![]), expect));
    }
}

#[tokio::test(start_paused = true)]
async fn equal_queries_of_one_look_are_sent_once() {
    let mut spec = ratio("cpu{$pods}", "rss{$pods}");
    spec.checks.extend([spec.checks[0].clone(), comparison("rss{$pods}").checks.remove(0)]);
    assert_eq!(Stage::new().look(&spec, 12, START).await.1, 4);
}

#[tokio::test(start_paused = true)]
async fn the_history_of_pods_that_are_gone_is_asked_for_once_none_is_stable() {
    let (mut stage, spec) = (Stage::new(), ratio("cpu{$pods}", "rss{$pods}"));
    for (pods, expect) in [(2, false), (1, true)] {
        let mut step = step(pods);
        step.baseline = Some(Baseline { pods: vec!["gone".into()], compared: Vec::new() });
        let answer = ask_about(&stage.sources, &spec, &step, START, &mut stage.history).await;
        let Answer::Series { series, parts, .. } = answer else { panic!("{answer:?}") };
        for series in [series, parts.denominator.unwrap()] {
            let gone = series.iter().find(|it| it.labels["pod"] == "gone");
            assert_eq!(gone.map(|it| it.points[0].0), expect.then(|| time(START - 1800)));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_cluster_without_a_name_holds_the_checks_that_need_one() {
    for (label, spec, is_held) in [
        (None, comparison("cpu{$pods}"), false),
        (None, ratio("cpu{$pods}", "rss{$pods,site='$cluster'}"), true),
        (
            None,
            spec(CheckSource::Hook(engine::analysis::Hook::get("http://$cluster.invalid"))),
            true,
        ),
        (Some("site"), comparison("cpu{$pods}"), true),
        (Some("site"), query("sum(cpu)", Rule::Max(Number::ZERO)), false),
    ] {
        let mut stage = Stage::new();
        stage
            .sources
            .providers
            .values_mut()
            .for_each(|it| it.cluster_label = label.map(str::to_owned));
        let (answer, _) = stage.look(&spec, 3, START).await;
        let held = matches!(&answer, Answer::NotConfigured(why) if why.contains("--cluster-name"));
        assert_eq!(held, is_held, "{spec:?}");
    }
}
