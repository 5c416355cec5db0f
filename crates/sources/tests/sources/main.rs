//! The crate against fakes, in virtual time, and against VictoriaMetrics.

mod datadog;
mod hooks;
mod looks;
mod promql;
mod ratios;
mod requests;
mod urls;
mod victoria;

use std::collections::BTreeMap;

use engine::analysis::{Answer, Check, CheckSource, Pod, Query, Spec, Step, Variables};
use jiff::Timestamp;
use sources::{History, Question, Sources};

/// When the release starts, in Unix seconds.
const START: i64 = 6_000;

fn time(seconds: i64) -> Timestamp {
    Timestamp::from_second(seconds).expect("a small number")
}

/// One check named `one`, and a look each minute.
fn spec(source: CheckSource) -> Spec {
    let check = Check::new("one", source);
    Spec { checks: vec![check], ..Spec::default() }
}

fn ratio(numerator: &str, denominator: &str) -> Spec {
    let (query, divided_by) = (numerator.to_owned(), Some(denominator.to_owned()));
    spec(CheckSource::Query(Query { query, divided_by, ..Query::default() }))
}

/// `web-0` of so many Pods is updated.
fn step(pods: u32) -> Step {
    let ready = Pod { ready_since: Some(time(0)), ..Pod::default() };
    let pod = |number| Pod { name: format!("web-{number}"), updated: number == 0, ..ready };
    Step { started_at: time(START), pods: (0..pods).map(pod).collect(), ..Step::default() }
}

async fn ask(sources: &Sources, spec: &Spec, pods: u32, at: i64, history: &mut History) -> Answer {
    ask_about(sources, spec, &step(pods), at, history).await
}

/// The answer to the first check.
async fn ask_about(
    sources: &Sources,
    spec: &Spec,
    step: &Step,
    at: i64,
    history: &mut History,
) -> Answer {
    let variables =
        Variables { namespace: "shop", name: "web", revision: "r2", ..Variables::default() };
    let calls = BTreeMap::from([("one".to_owned(), vec![(time(START), true)])]);
    let question = Question {
        spec,
        step,
        variables: &variables,
        at: time(at),
        calls: &calls,
        secrets: &BTreeMap::new(),
        key: "k",
    };
    sources.answers(question, history).await.remove(0)
}
