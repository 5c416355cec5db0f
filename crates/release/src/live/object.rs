//! The cached form of the watched objects. One type serves all kinds: a field that a kind lacks is
//! empty. There are tens of thousands, so the spec is kept as text.

use api::batches::names::IN_PROGRESSING;
use api::bedrock::pod_version;
use bedrock::{ATTEMPT_ANNOTATION, VERSION_LABEL};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::model::Moment;

pub const RELEASE_URL: &str = "sluice.dev/release-url";
/// The identity of the attempt that wrote the object's spec.
pub const IDENTITY: &str = "sluice.dev/release-identity";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ObjectKind {
    StatefulsetRollout,
    Rollout,
    StatefulSet,
    Deployment,
    PodDisruptionBudget,
}

impl ObjectKind {
    pub const ALL: [Self; 5] = [
        Self::StatefulsetRollout,
        Self::Rollout,
        Self::StatefulSet,
        Self::Deployment,
        Self::PodDisruptionBudget,
    ];

    pub fn rollout(is_deployment: bool) -> Self {
        if is_deployment { Self::Rollout } else { Self::StatefulsetRollout }
    }

    pub fn workload(is_deployment: bool) -> Self {
        if is_deployment { Self::Deployment } else { Self::StatefulSet }
    }

    /// The name of the resource in URLs and commands.
    pub fn plural(self) -> &'static str {
        match self {
            Self::StatefulsetRollout => "statefulsetrollouts",
            Self::Rollout => "rollouts",
            Self::StatefulSet => "statefulsets",
            Self::Deployment => "deployments",
            Self::PodDisruptionBudget => "poddisruptionbudgets",
        }
    }
}

impl std::fmt::Display for ObjectKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Debug::fmt(self, f)
    }
}

#[derive(Clone, Debug, Default)]
pub struct LiveObject {
    pub name: Box<str>,

    manifest: Box<str>,
    /// When it was created, or a condition last changed.
    pub changed: Moment,
    pub generation: i64,
    /// The status describes this generation.
    pub is_current: bool,
    pub version: Box<str>,
    /// The id of the release that wrote it.
    pub release: Box<str>,
    pub attempt: Box<str>,
    pub identity: Box<str>,
    /// The hash of the Pod spec.
    pub pod_spec: Box<str>,
    /// The workload that a rollout manages.
    pub manages: Box<str>,
    /// A Rollout is releasing this workload.
    pub is_held: bool,
    pub paused: bool,
    /// `spec.percent`, or the size of a Rollout's current step.
    pub percent: u8,
    pub phase: Box<str>,
    pub step_waits: bool,
    pub update_revision: Box<str>,
    pub replicas: u32,
    /// The Pods that exist, including a surge.
    pub total: u32,
    pub updated: u32,
    pub ready: u32,
    pub first_ordinal: u32,
    /// The letter of each Pod in a StatefulsetRollout's status.
    pub letters: Box<str>,
    pub leaked: Box<[String]>,
    pub slack_url: Option<Box<str>>,
    /// Only the conditions that report a problem.
    problems: Box<[LiveCondition]>,
}

#[derive(Clone, Debug)]
pub struct LiveCondition {
    kind: Box<str>,
    pub reason: Box<str>,
    pub message: Box<str>,
    pub since: Moment,
}

impl LiveObject {
    /// The object with only its spec.
    pub(crate) fn manifest(&self) -> Value {
        serde_json::from_str(&self.manifest).unwrap_or_default()
    }

    /// The condition of this type, if it reports a problem.
    pub fn problem(&self, kind: &str) -> Option<&LiveCondition> {
        self.problems.iter().find(|condition| &*condition.kind == kind)
    }

    pub fn read(object: &Value) -> Self {
        let (metadata, spec, status) = (&object["metadata"], &object["spec"], &object["status"]);
        let annotations = &metadata["annotations"];
        let workload = spec.pointer("/statefulset/spec").unwrap_or(spec);
        let generation = metadata["generation"].as_i64().unwrap_or(0);
        let canary = &status["canaryStatus"];
        let step = (count(&canary["currentStepIndex"]) as usize).saturating_sub(1);
        let percent = spec["percent"].as_u64().and_then(|percent| percent.try_into().ok());
        let version = [&workload["template"], object]
            .into_iter()
            .find_map(|it| it["metadata"]["labels"][VERSION_LABEL].as_str());
        let managed =
            spec.pointer("/workloadRef/name").or(spec.pointer("/statefulset/metadata/name"));
        Self {
            name: text(&metadata["name"]),

            manifest: json!({"spec": spec}).to_string().as_str().into(),
            changed: items(&status["conditions"])
                .map(|it| time(&it["lastTransitionTime"]))
                .fold(time(&metadata["creationTimestamp"]), Moment::max),
            generation,
            is_current: status["observedGeneration"].as_i64() >= Some(generation),
            version: version
                .map_or_else(|| pod_version(&workload["template"]).version.into(), Box::from),
            release: text(&annotations[RELEASE_URL]).rsplit('/').next().unwrap_or_default().into(),
            attempt: text(
                spec.pointer("/bapi/stageId").unwrap_or(&annotations[ATTEMPT_ANNOTATION]),
            ),
            identity: text(&annotations[IDENTITY]),
            pod_spec: workload
                .pointer("/template/spec")
                .map(api::canonical::fingerprint)
                .unwrap_or_default()
                .into(),
            manages: text(managed.unwrap_or(&metadata["name"])),
            is_held: annotations[IN_PROGRESSING].is_string(),
            paused: spec["pauseRequested"] == true || spec["strategy"]["paused"] == true,
            percent: percent.or_else(|| step_percents(object).get(step).copied()).unwrap_or(100),
            phase: text(&status["phase"]),
            step_waits: canary["currentStepState"] == "StepPaused",
            update_revision: text(&status["updateRevision"]),
            replicas: count(workload.get("replicas").unwrap_or(&status["replicas"])),
            total: count(&status["replicas"]),
            updated: count(&status["updatedReplicas"]),
            ready: count(&status["readyReplicas"]),
            first_ordinal: count(&workload["ordinals"]["start"]),
            letters: items(&status["Pods"]).map(letter).collect(),
            leaked: items(&status["Pods"])
                .filter(|pod| pod["leaked"] == true)
                .map(|pod| text(&pod["name"]).into())
                .collect(),
            slack_url: slack_url(&status["slackMessage"]),
            problems: items(&status["conditions"]).filter_map(problem).collect(),
        }
    }
}

/// The steps of a Rollout. One that is not a percentage counts as 0.
pub fn step_percents(rollout: &Value) -> Vec<u8> {
    let percent = |step: &Value| step["replicas"].as_str()?.strip_suffix('%')?.parse().ok();
    items(&rollout["spec"]["strategy"]["canary"]["steps"])
        .map(|step| percent(step).unwrap_or(0))
        .collect()
}

fn problem(condition: &Value) -> Option<LiveCondition> {
    let is_problem = match condition["type"].as_str()? {
        "Blocked" | "Stuck" | "ReplicaFailure" => condition["status"] == "True",
        "Progressing" => condition["status"] == "False" && condition["reason"] != "Completed",
        _ => false,
    };
    is_problem.then(|| LiveCondition {
        kind: text(&condition["type"]),
        reason: text(&condition["reason"]),
        message: text(&condition["message"]),
        since: time(&condition["lastTransitionTime"]),
    })
}

fn letter(pod: &Value) -> char {
    match pod["state"].as_str().unwrap_or_default() {
        "Broken" | "OldUnready" => 'b',
        _ if pod["leaked"] == true => 'l',
        "Updated" => 'n',
        "Old" => 'o',
        _ => 'm',
    }
}

fn slack_url(message: &Value) -> Option<Box<str>> {
    let (channel, ts) = (message["channel"].as_str()?, message["ts"].as_str()?.replace('.', ""));
    let is_id = |id: &str| !id.is_empty() && id.chars().all(|c| c.is_ascii_alphanumeric());
    (is_id(channel) && is_id(&ts))
        .then(|| format!("https://slack.com/archives/{channel}/p{ts}").into())
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> Box<str> {
    value.as_str().unwrap_or_default().into()
}

fn count(value: &Value) -> u32 {
    value.as_u64().and_then(|number| number.try_into().ok()).unwrap_or(0)
}

fn time(value: &Value) -> Moment {
    Moment::deserialize(value).unwrap_or_default()
}
