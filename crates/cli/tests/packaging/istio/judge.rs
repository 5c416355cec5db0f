//! A step changes which version a request reaches, and nothing else.

use super::steps;
use crate::shell::text;
use fakeservices::istio::{Flow, Mesh, Outcome, Request};
use serde_json::Value;

const NEW: &str = "the new Pods";

/// What must be equal with and without a release.
#[derive(Debug, PartialEq)]
struct Arrival<'a> {
    pods: String,
    port: &'a Value,
    request: Request,
    settings: &'a Value,
    policy: &'a Value,
}

/// For each arrival, the percentage that is found less the one that is expected.
#[derive(Default)]
struct Balance<'a>(Vec<(Arrival<'a>, f64)>);

impl<'a> Balance<'a> {
    /// Adds `factor` times what one Pod gets of the flow.
    fn add(&mut self, flow: &'a Flow<'_>, pods: String, request: Request, factor: f64) {
        let Flow { target_port: port, settings, policy, .. } = flow;
        let arrival = Arrival { pods, port, request, settings, policy };
        let percent = factor * flow.percent / flow.pods.len() as f64;
        match self.0.iter_mut().find(|(it, _)| *it == arrival) {
            Some((_, sum)) => *sum += percent,
            None => self.0.push((arrival, percent)),
        }
    }
}

pub(super) fn is_new(pod: &Value) -> bool {
    pod["spec"]["containers"][0]["image"] == "web:v2"
}

/// Compares the objects at a step with the user's own.
pub(super) fn judge(
    own: &[Value],
    routed: &[Value],
    step: &Value,
    requests: &[Request],
) -> Result<(), String> {
    let (own, routed) = (Mesh::new(own.iter().filter(|it| !is_new(it))), Mesh::new(routed));
    requests.iter().filter(|it| steps::decides(step, it)).try_for_each(|request| {
        compare(&own.send(request), &routed.send(request), step, request)
            .map_err(|why| format!("step {step}\n{request:?}\n{why}"))
    })
}

fn compare(
    before: &Outcome<'_>,
    after: &Outcome<'_>,
    step: &Value,
    request: &Request,
) -> Result<(), String> {
    assert!(!before.fails(), "the user's own routes fail {request:?}");
    if before.flows().is_empty() && before != after {
        return Err(format!("{before:?} became {after:?}"));
    }
    let mut balance = Balance::default();
    for flow in before.flows() {
        let is_released = flow.cluster.ends_with(&format!("|{}", request.host));
        let moved = if is_released { steps::fraction(step, request) } else { 0.0 };
        for pod in &flow.pods {
            balance.add(flow, group(pod), flow.request.clone(), moved - 1.0);
            balance.add(flow, NEW.to_owned(), steps::changed(step, flow.request.clone()), -moved);
        }
    }
    for flow in after.flows() {
        flow.pods.iter().for_each(|pod| balance.add(flow, group(pod), flow.request.clone(), 1.0));
    }
    let wrong = balance.0.iter().filter(|(_, percent)| percent.abs() > 1e-6);
    let wrong = Vec::from_iter(wrong.map(|(it, percent)| format!("{percent:+.2}% {it:?}")));
    if wrong.is_empty() { Ok(()) } else { Err(wrong.join("\n")) }
}

fn group(pod: &Value) -> String {
    if is_new(pod) {
        return NEW.to_owned();
    }
    let (metadata, labels) = (&pod["metadata"], &pod["metadata"]["labels"]);
    [&metadata["namespace"], &labels["app"], &labels["track"]].map(text).join("/")
}
