//! Where Istio's proxies would send a request, given VirtualServices, DestinationRules, Services and Pods.
//!
//! It judges what Sluice writes, so it shares no code with Sluice. Not modelled: `exportTo`, `workloadSelector`,
//! the kinds Sidecar, Gateway and ServiceEntry, and several VirtualServices for one host.

mod delegates;
mod destinations;
mod matches;
mod request;
mod rules;

use serde_json::Value;

pub use self::request::{Protocol, Request};

/// The objects of a cluster. Each needs its `kind` and namespace; other kinds are ignored.
pub struct Mesh<'a> {
    objects: Vec<&'a Value>,
}

/// What becomes of many equal requests.
#[derive(Clone, Debug, PartialEq)]
pub enum Outcome<'a> {
    /// No rule matches: 404.
    NoRule,
    /// The proxy answers with this `redirect` or `directResponse`.
    Answered(Value),
    /// They are divided among these destinations.
    Forwarded(Vec<Flow<'a>>),
}

/// The requests that go to one destination.
#[derive(Clone, Debug, PartialEq)]
pub struct Flow<'a> {
    /// Their share of all.
    pub percent: f64,
    /// Istio's name for the destination: `outbound|PORT|SUBSET|HOST`.
    pub cluster: String,
    /// The ready Pods that share them evenly. Without any, they fail.
    pub pods: Vec<&'a Value>,
    /// The port on those Pods.
    pub target_port: Value,
    /// The request as it arrives.
    pub request: Request,
    /// All else that the rule asks for, such as timeouts, mirrors and response headers.
    pub settings: Value,
    /// The traffic policy for this subset and port.
    pub policy: Value,
}

impl<'a> Mesh<'a> {
    /// Where Istio prefers the older of two objects, the earlier one here wins.
    pub fn new(objects: impl IntoIterator<Item = &'a Value>) -> Self {
        Self { objects: objects.into_iter().collect() }
    }

    fn all(&self, kind: &'static str) -> impl Iterator<Item = &'a Value> {
        self.objects.iter().copied().filter(move |it| it["kind"] == kind)
    }
}

impl<'a> Outcome<'a> {
    /// Empty unless the requests are forwarded.
    pub fn flows(&self) -> &[Flow<'a>] {
        match self {
            Self::Forwarded(flows) => flows,
            Self::NoRule | Self::Answered(_) => &[],
        }
    }

    /// The percentage of the requests that reach such Pods.
    pub fn percent(&self, counts: impl Fn(&Value) -> bool) -> f64 {
        let pods = self.flows().iter().flat_map(|flow| flow.pods.iter().map(move |it| (flow, it)));
        pods.filter(|(_, pod)| counts(pod))
            .fold(0.0, |sum, (flow, _)| sum + flow.percent / flow.pods.len() as f64)
    }

    /// Whether any of them fails, for want of a rule, Service, port, subset or ready Pod.
    pub fn fails(&self) -> bool {
        match self {
            Self::NoRule => true,
            Self::Answered(_) => false,
            Self::Forwarded(flows) => flows.is_empty() || flows.iter().any(|it| it.pods.is_empty()),
        }
    }
}

/// Istio completes only names without a dot, so `web.shop` is no Service.
fn qualified(host: &str, namespace: &str) -> String {
    if host == "*" || host.contains('.') {
        host.to_owned()
    } else {
        format!("{host}.{namespace}.svc.cluster.local")
    }
}

/// How closely a name or wildcard fits a host, if at all.
fn closeness(pattern: &str, host: &str) -> Option<usize> {
    match pattern.strip_prefix('*') {
        Some(suffix) => host.ends_with(suffix).then_some(suffix.len()),
        None => (pattern == host).then_some(usize::MAX),
    }
}

fn namespace(object: &Value) -> &str {
    text(&object["metadata"]["namespace"])
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn fields(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn without(object: &Value, keys: &[&str]) -> Value {
    let kept = fields(object).filter(|(key, _)| !keys.contains(&key.as_str()));
    kept.map(|(key, value)| (key.clone(), value.clone())).collect()
}
