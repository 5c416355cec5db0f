//! A stand-in for a Gateway. The embedded cluster's Pods serve no requests, so it works out which Pod each
//! request would reach, from the HTTPRoute's weights, the Services' selectors and the Pods' readiness.

use std::collections::BTreeMap;
use std::fmt;

use serde_json::Value;
use verbs::Session;

use super::super::batches::NAME;
use crate::exit::Failure;

/// How many requests are sent at a time.
pub(super) const BURST: u64 = 100;

/// Who answered the requests of one burst.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Answers {
    by_version: BTreeMap<String, u64>,
    /// Those that met a Service that is missing or has no ready Pod.
    pub(super) failed: u64,
}

/// Sends a burst through the demo's route.
pub(super) async fn send(session: &Session) -> Result<Answers, Failure> {
    let namespace = &session.namespace;
    let path = format!("{}/{NAME}", super::routes(namespace));
    let list =
        async |kind| session.list(&format!("/api/v1/namespaces/{namespace}/{kind}"), kind).await;
    let services = async || {
        Ok::<_, Failure>((session.get(&path, "httproute").await?, list("services").await?))
    };
    loop {
        let (before, pods) = (services().await?, list("pods").await?);
        // The reads are not one snapshot, so they only count if nothing was routed in between.
        if services().await? == before {
            return Ok(route(&before.0, &before.1, &pods));
        }
    }
}

fn route(route: &Value, services: &[Value], pods: &[Value]) -> Answers {
    let backends = route["spec"]["rules"][0]["backendRefs"].as_array().into_iter().flatten();
    let weight = |backend: &Value| backend["weight"].as_u64().unwrap_or(1);
    let total = backends.clone().map(weight).sum::<u64>().max(1);
    let mut answers = Answers::default();
    for backend in backends {
        let requests = BURST * weight(backend) / total;
        let service = services.iter().find(|it| it["metadata"]["name"] == backend["name"]);
        let endpoints = pods.iter().filter(|pod| service.is_some_and(|it| is_endpoint(pod, it)));
        let mut turns = endpoints.cycle();
        for _ in 0..requests {
            match turns.next().and_then(version) {
                Some(version) => *answers.by_version.entry(version.to_owned()).or_default() += 1,
                None => answers.failed += 1,
            }
        }
    }
    answers
}

fn is_endpoint(pod: &Value, service: &Value) -> bool {
    let mut selector = service["spec"]["selector"].as_object().into_iter().flatten();
    let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
    selector.all(|(key, value)| pod["metadata"]["labels"][key] == *value)
        && conditions.any(|it| it["type"] == "Ready" && it["status"] == "True")
        && pod["metadata"]["deletionTimestamp"].is_null()
}

fn version(pod: &Value) -> Option<&str> {
    pod["spec"]["containers"][0]["image"].as_str()?.rsplit(':').next()
}

impl fmt::Display for Answers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "of {BURST} requests, ")?;
        for (version, count) in &self.by_version {
            write!(f, "{count} reach {version}, ")?;
        }
        write!(f, "{} fail", self.failed)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn requests_follow_the_weights_and_fail_at_an_empty_service() {
        let backends = json!([{"name": "web", "weight": 80}, {"name": "web-canary", "weight": 20}]);
        let service =
            |name: &str| json!({"metadata": {"name": name}, "spec": {"selector": {"side": name}}});
        let pod = json!({
            "metadata": {"labels": {"side": "web"}},
            "spec": {"containers": [{"image": "web:v1"}]},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        });
        let rules = json!({"spec": {"rules": [{"backendRefs": backends}]}});
        let answers = route(&rules, &[service("web"), service("web-canary")], &[pod]);
        assert_eq!(answers.to_string(), "of 100 requests, 80 reach v1, 20 fail");
    }
}
