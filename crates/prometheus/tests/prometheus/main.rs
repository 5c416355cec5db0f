//! The crate against fakes, in virtual time.

mod looks;
mod requests;
mod urls;

use std::collections::BTreeMap;

use engine::analysis::{Answer, Check, OnNoData, Pod, Source, Spec, Step, Variables};
use jiff::Timestamp;
use prometheus::{History, Question, Sources};

/// When the release starts, in Unix seconds.
const START: i64 = 6_000;

fn time(seconds: i64) -> Timestamp {
    Timestamp::from_second(seconds).expect("a small number")
}

/// One check named `one`, and a look each minute.
fn spec(source: Source) -> Spec {
    let check = Check { name: "one".to_owned(), source, on_no_data: OnNoData::Hold };
    Spec { checks: vec![check], ..Spec::default() }
}

/// The answer to that check, where `web-0` of so many Pods is updated.
async fn ask(sources: &Sources, spec: &Spec, pods: u32, at: i64, history: &mut History) -> Answer {
    let ready_since = Some(time(0));
    let pod = |number| Pod { name: format!("web-{number}"), updated: number == 0, ready_since };
    let step =
        Step { started_at: time(START), reached_at: None, pods: (0..pods).map(pod).collect() };
    let variables = Variables { namespace: "shop", name: "web", revision: "r2" };
    let calls = BTreeMap::from([("one".to_owned(), vec![(time(START), true)])]);
    let question =
        Question { spec, step: &step, variables: &variables, at: time(at), calls: &calls };
    sources.answers(question, history).await.remove(0)
}
