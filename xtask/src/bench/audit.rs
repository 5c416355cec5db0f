//! The operator's requests, from the API server's audit log.

use super::clock::Clock;
use anyhow::Context;
use serde_json::Value;

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Request {
    pub(super) sent: f64,
    pub(super) answered: f64,
    pub(super) verb: String,
    /// `pods/eviction`, or the path of what is no resource.
    pub(super) resource: String,
    /// Empty outside of namespaces.
    pub(super) namespace: String,
    pub(super) name: String,
    pub(super) code: u64,
}

impl Request {
    pub(super) fn is_eviction(&self) -> bool {
        self.resource == "pods/eviction"
    }

    pub(super) fn is_refused(&self) -> bool {
        self.code >= 400
    }

    /// One that is answered at once, with 200.
    #[cfg(test)]
    pub(super) fn at(sent: f64, verb: &str, resource: &str, name: &str) -> Self {
        let [verb, resource, name] = [verb, resource, name].map(str::to_owned);
        Self { sent, answered: sent, verb, resource, namespace: String::new(), name, code: 200 }
    }
}

/// The requests in the order of their arrival, without watches and the Lease. A last line that is still
/// being written is left out.
pub(super) fn requests(log: &str, clock: Clock) -> anyhow::Result<Vec<Request>> {
    let mut requests = Vec::new();
    for line in log.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
        let request = line.parse().ok().and_then(|event| request(&event, clock));
        requests.push(request.with_context(|| format!("cannot read the audit log at {line}"))?);
    }
    requests.retain(|request| request.verb != "watch" && request.resource != "leases");
    requests.sort_by(|a, b| a.sent.total_cmp(&b.sent));
    Ok(requests)
}

fn request(event: &Value, clock: Clock) -> Option<Request> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let object = &event["objectRef"];
    let resource = match (object["resource"].as_str(), object["subresource"].as_str()) {
        (Some(resource), Some(part)) => format!("{resource}/{part}"),
        (Some(resource), None) => resource.to_owned(),
        (None, _) => text(&event["requestURI"]),
    };
    Some(Request {
        sent: clock.read(event["requestReceivedTimestamp"].as_str()?)?,
        answered: clock.read(event["stageTimestamp"].as_str()?)?,
        verb: text(&event["verb"]),
        resource,
        namespace: text(&object["namespace"]),
        name: text(&object["name"]),
        code: event["responseStatus"]["code"].as_u64().unwrap_or_default(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn line(second: u32, verb: &str, object: &Value) -> String {
        let event = json!({
            "verb": verb,
            "objectRef": object,
            "requestReceivedTimestamp": format!("2026-01-31T00:00:0{second}.000000Z"),
            "stageTimestamp": "2026-01-31T00:00:09.500000Z",
            "responseStatus": {"code": 429},
        });
        format!("{event}\n")
    }

    #[test]
    fn watches_the_lease_and_half_a_line_are_left_out() {
        let eviction = json!({"resource": "pods", "subresource": "eviction", "name": "web0-3"});
        let log = [
            line(2, "create", &eviction),
            line(1, "patch", &json!({"resource": "pods"})),
            line(3, "watch", &json!({"resource": "pods"})),
            line(4, "update", &json!({"resource": "leases"})),
            r#"{"verb":"#.to_owned(),
        ];
        let refused = |request| Request { answered: 9.5, code: 429, ..request };
        let expected = [
            refused(Request::at(1.0, "patch", "pods", "")),
            refused(Request::at(2.0, "create", "pods/eviction", "web0-3")),
        ];
        assert_eq!(requests(&log.concat(), Clock::MIDNIGHT).unwrap(), expected);
    }
}
