//! Six checks like the guide's, and what Prometheus would answer to them.

use engine::analysis::{
    Answer, Check, CheckSource, Number, Parts, Query, Rule, Series, Spec, Tolerance, Worse,
};

use crate::fleet::time;
use crate::service::{Report, Reports};

const REQUESTS: &str = "sum by (pod) (rate(requests{$pods}[2m]))";
const ERRORS: &str = r#"sum by (pod) (rate(requests{$pods,code=~"5.."}[2m]))"#;

/// `pods` are the reports by Pod name.
pub(crate) fn answered(pods: &[(String, Reports)]) -> (Spec, Vec<Answer>) {
    let number = |value| Number::new(value).expect("a finite number");
    let compare = |worse, tolerance| Rule::Compare { worse, tolerance };
    let answer = |series, parts| Answer::Series { series, parts, warnings: Vec::new() };
    let sum = |of: fn(&Report) -> f64| series(pods, |[a, b]| of(a) + of(b));
    let plain = |text: &str, rule, of| {
        (
            Query { query: text.to_owned(), rule, ..Query::default() },
            answer(sum(of), Parts::default()),
        )
    };
    let errors = |rule| {
        let query = Query {
            query: ERRORS.into(),
            divided_by: Some(REQUESTS.into()),
            rule,
            ..Query::default()
        };
        let parts = Parts {
            denominator: Some(sum(|it| it.requests)),
            unlabelled: Some(sum(|it| it.unlabelled)),
        };
        (
            query,
            answer(series(pods, |[a, b]| (a.errors + b.errors) / (a.requests + b.requests)), parts),
        )
    };
    let all = [
        errors(compare(Worse::Higher, Tolerance::Amount(number(0.005)))),
        errors(Rule::Max(number(0.05))),
        plain("histogram_quantile(0.9, rate(duration{$pods}[2m]))", Rule::default(), |it| {
            it.latency
        }),
        plain("rate(cpu{$pods}[2m])", Rule::default(), |it| it.cpu),
        plain(REQUESTS, compare(Worse::Lower, Tolerance::Percent(50.into())), |it| it.requests),
        plain("increase(restarts{$pods}[2m])", Rule::Max(number(0.05)), |it| it.restarts),
    ];
    let check = |(index, (query, answer))| {
        let (name, source) = (format!("check-{index}"), CheckSource::Query(query));
        (Check::new(&name, source), answer)
    };
    let (checks, answers) = all.into_iter().enumerate().map(check).unzip();
    (Spec { checks, ..Spec::default() }, answers)
}

/// Each sample covers two minutes.
fn series(pods: &[(String, Reports)], value: impl Fn([&Report; 2]) -> f64) -> Vec<Series> {
    let one = |(name, reports): &(String, Reports)| {
        let point = |(minute, report): (&i64, _)| {
            Some((time(*minute), value([reports.get(&(minute - 1))?, report])))
        };
        Series {
            labels: [("pod".to_owned(), name.clone())].into(),
            points: reports.iter().filter_map(point).collect(),
        }
    };
    pods.iter().map(one).collect()
}
