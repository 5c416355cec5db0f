//! A provider with another language gets no PromQL.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use engine::analysis::{Answer, CheckSource, Parts, Pod, Query, Spec, Variables};
use futures::future::BoxFuture;
use sources::{History, MetricProvider, Range, Sources};

use crate::{START, ask, spec};

#[derive(Debug, Default)]
struct English {
    asked: Mutex<BTreeSet<String>>,
}

impl MetricProvider for English {
    fn text(&self, query: &Query) -> String {
        format!("{} per {}", query.query, query.divided_by.as_deref().unwrap_or("second"))
    }

    fn expand(
        &self,
        variables: &Variables<'_>,
        _: &Spec,
        _: &Query,
        text: &str,
        _: &[Pod],
    ) -> Vec<String> {
        vec![text.replace("$pods", variables.name)]
    }

    fn query_range<'a>(&'a self, _: &'a str, query: &'a str, _: Range) -> BoxFuture<'a, Answer> {
        self.asked.lock().expect("no holder panics").insert(query.to_owned());
        Box::pin(async {
            Answer::Series { series: vec![], parts: Parts::default(), warnings: vec![] }
        })
    }
}

#[tokio::test(start_paused = true)]
async fn every_query_is_in_the_language_of_the_provider() {
    let provider = Arc::new(English::default());
    let sources = Sources { metrics: Some(provider.clone()), ..Sources::default() };
    let (query, divided_by) = ("errors of $pods".into(), Some("calls of $pods".into()));
    let spec = spec(CheckSource::Query(Query { query, divided_by, ..Query::default() }));
    let answer = ask(&sources, &spec, 3, START + 600, &mut History::default()).await;
    assert!(matches!(answer, Answer::Series { .. }), "{answer:?}");
    let asked = Vec::from_iter(provider.asked.lock().unwrap().clone());
    assert_eq!(asked, ["calls of web", "errors of web", "errors of web per calls of web"]);
}
