//! Manifests of a workload `web` with eight Pods, of which two may be down.

use std::time::Duration;

use engine::quantity::Percent;
use manifests::ManifestSet;
use rehearsal::report::{EventKind, Time};
use rehearsal::{Error, Incident, IncidentKind, Options, Rehearsal, Report};
use serde_json::{Value, json};

pub(crate) fn object(api_version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

pub(crate) fn workload(kind: &str, image: &str) -> Value {
    let mut spec = json!({
        "replicas": 8,
        "selector": {"matchLabels": {"app": "web"}},
        "template": {
            "metadata": {"labels": {"app": "web", "team": "shop"}},
            "spec": {"containers": [{"name": "web", "image": image}]},
        },
    });
    if kind == "StatefulSet" {
        (spec["serviceName"], spec["podManagementPolicy"]) = ("web".into(), "Parallel".into());
    }
    object("apps/v1", kind, "web", &spec)
}

/// Two Pods, an approval, then all.
pub(crate) fn rollout(kind: &str) -> Value {
    let spec = json!({
        "workloadRef": {"apiVersion": "apps/v1", "kind": kind, "name": "web"},
        "strategy": {"canary": {"steps": [{"replicas": 2, "pause": {}}, {"replicas": "100%"}]}},
    });
    object("rollouts.kruise.io/v1beta1", "Rollout", "web", &spec)
}

pub(crate) fn budget(name: &str, max_unavailable: u32) -> Value {
    let spec =
        json!({"maxUnavailable": max_unavailable, "selector": {"matchLabels": {"app": "web"}}});
    object("policy/v1", "PodDisruptionBudget", name, &spec)
}

/// The rollout comes first.
pub(crate) fn with_rollout(kind: &str) -> Vec<Value> {
    vec![rollout(kind), workload(kind, "web:v2"), budget("web", 2)]
}

pub(crate) fn with_statefulset_rollout() -> Vec<Value> {
    let spec =
        json!({"percent": 25, "statefulset": {"spec": workload("StatefulSet", "web:v2")["spec"]}});
    vec![
        object("bedrock.operator.slack.com/v1", "StatefulsetRollout", "web", &spec),
        budget("web", 2),
    ]
}

/// The same objects as a member of the group `all`.
pub(crate) fn member(objects: &[Value], name: &str) -> Vec<Value> {
    let text = json!(objects).to_string().replace("web", name);
    let mut objects: Vec<Value> = serde_json::from_str(&text).expect("it is still JSON");
    objects[0]["metadata"]["annotations"] = json!({"sluice.dev/group": "all"});
    objects
}

/// The first is on line 1, the second on line 2, and so on.
pub(crate) fn manifests(objects: &[Value]) -> ManifestSet {
    let text = Vec::from_iter(objects.iter().map(Value::to_string)).join("\n");
    ManifestSet::parse(vec![("web.yaml".to_owned(), text)]).applied("default")
}

/// Pods that start in exactly 20 s.
pub(crate) fn exact() -> Options {
    let start_up = Some(Duration::from_secs(20));
    Options { start_up, jitter: Some(Percent::NONE), ..Options::default() }
}

pub(crate) fn with_incident(seconds: u64, kind: IncidentKind) -> Options {
    Options { incidents: vec![Incident { at: Duration::from_secs(seconds), kind }], ..exact() }
}

pub(crate) fn try_play(objects: &[Value], options: Options) -> Result<Report, Error> {
    let all = manifests(objects);
    Rehearsal::of_files(all.manifests().next().expect("a rollout"), &all, options)?.play()
}

#[track_caller]
pub(crate) fn play(objects: &[Value], options: Options) -> Report {
    try_play(objects, options).expect("the manifests can be rehearsed")
}

pub(crate) fn events(report: &Report, kind: EventKind) -> Vec<&str> {
    report.timeline.iter().filter(|it| it.kind == kind).map(|it| it.what.as_str()).collect()
}

/// The operator's own waits add up to a few seconds.
#[track_caller]
pub(crate) fn assert_about(time: Time, seconds: f64) {
    assert!((seconds..seconds + 8.0).contains(&time.seconds()), "{time}, not {seconds}s");
}
