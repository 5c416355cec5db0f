//! Warning Events: the only place where Kubernetes records a probe's output, a volume that does not mount,
//! or why a StatefulSet cannot create a Pod.

use engine::world::{CreateFailure, Pod, PodPhase, Trouble};
use jiff::Timestamp;
use serde::Deserialize;

use super::meta::{Meta, Owner, null_is_empty};
use crate::key::Key;
use crate::watch::{Source, Watched};

/// A failed probe of a running Pod.
const PROBE: &str = "Unhealthy";
/// What keeps a scheduled Pod pending.
const SETUP: [&str; 4] =
    ["FailedAttachVolume", "FailedMount", "FailedMapVolume", "FailedCreatePodSandBox"];
/// A controller could not create a Pod.
pub const FAILED_CREATE: &str = "FailedCreate";
/// How many characters of a message are kept. A probe may print 10 KiB.
const MESSAGE_LIMIT: usize = 500;

/// A warning Event.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(from = "Raw")]
pub struct CachedEvent {
    pub(crate) key: Key,
    resource_version: String,
    /// The object that it is about.
    pub object: Owner,
    /// The CamelCase reason.
    pub reason: String,
    /// The message, on one line.
    pub message: String,
    /// When it last occurred.
    pub last: Option<Timestamp>,
    first: Option<Timestamp>,
}

impl CachedEvent {
    /// The API endpoint to list and watch.
    pub const SOURCE: Source =
        Source { fields: Some("type=Warning"), ..Source::of("events", &["/api/v1"]) };

    /// Whether [`pod_warning`] or [`create_failure`] can use it.
    pub(crate) fn is_cause(&self) -> bool {
        match self.reason.as_str() {
            FAILED_CREATE => self.object.workload_kind().is_some(),
            reason => self.object.kind == "Pod" && (reason == PROBE || SETUP.contains(&reason)),
        }
    }
}

/// The latest Event that explains why the Pod is not ready.
pub fn pod_warning<'a>(
    pod: &Pod,
    events: impl IntoIterator<Item = &'a CachedEvent>,
) -> Option<Box<Trouble>> {
    if pod.ready_since.is_some() || pod.deletion.is_some() {
        return None;
    }
    let reasons: &[&str] = if pod.phase == PodPhase::Pending { &SETUP } else { &[PROBE] };
    // The probe that made the Pod unready failed a moment before the condition changed.
    let from = pod.unready_since.map(|since| since.as_second() - 60);
    let current = events.into_iter().filter(|event| {
        event.object.uid == pod.uid.0
            && reasons.contains(&event.reason.as_str())
            && event.last.map(Timestamp::as_second) >= from
    });
    let event = current.max_by_key(|event| event.last)?;
    Some(Box::new(Trouble { reason: event.reason.clone(), message: event.message.clone() }))
}

/// The latest refusal to create a Pod of the workload `uid`, unless one was created after it.
pub fn create_failure<'a>(
    uid: &str,
    pods: impl IntoIterator<Item = &'a Pod>,
    events: impl IntoIterator<Item = &'a CachedEvent>,
) -> Option<CreateFailure> {
    let refusals =
        events.into_iter().filter(|event| event.object.uid == uid && event.reason == FAILED_CREATE);
    let event = refusals.max_by_key(|event| event.last)?;
    let current = pods.into_iter().all(|pod| Some(pod.created) <= event.last);
    current.then(|| CreateFailure { message: event.message.clone(), since: event.first })
}

/// Shortens text from a container or a webhook, and removes the control characters that a terminal would obey.
pub fn one_line(text: &str) -> String {
    let words =
        text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
    let mut line = words.collect::<Vec<_>>().join(" ");
    if let Some((end, _)) = line.char_indices().nth(MESSAGE_LIMIT) {
        line = format!("{}…", &line[..end]);
    }
    line
}

impl Watched for CachedEvent {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Raw {
    metadata: Meta,
    involved_object: Owner,
    reason: String,
    message: String,
    first_timestamp: Option<String>,
    last_timestamp: Option<String>,
    #[serde(deserialize_with = "null_is_empty")]
    series: RawSeries,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawSeries {
    last_observed_time: Option<String>,
}

impl From<Raw> for CachedEvent {
    fn from(raw: Raw) -> Self {
        // Clients write these times, and one that is out of range must not break the watch.
        let time = |text: Option<String>| {
            text.and_then(|it| it.parse().ok()).or(raw.metadata.creation_timestamp)
        };
        Self {
            first: time(raw.first_timestamp),
            last: time(raw.series.last_observed_time.or(raw.last_timestamp)),
            key: raw.metadata.key(),
            resource_version: raw.metadata.resource_version,
            object: raw.involved_object,
            reason: raw.reason,
            message: one_line(&raw.message),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;
    use crate::cached::CachedPod;

    fn event(uid: &str, reason: &str, time: &str) -> CachedEvent {
        let last = format!("2026-01-01T{time}:00Z");
        let object = json!({"uid": uid});
        from_value(json!({"involvedObject": object, "reason": reason, "lastTimestamp": last}))
            .unwrap()
    }

    fn pod(phase: &str, ready: &str) -> Pod {
        let noon = "2026-01-01T12:00:00Z";
        let ready = json!({"type": "Ready", "status": ready, "lastTransitionTime": noon});
        let pod = json!({
            "metadata": {"uid": "pod", "creationTimestamp": noon},
            "status": {"phase": phase, "conditions": [ready]},
        });
        from_value::<CachedPod>(pod).unwrap().pod
    }

    #[test]
    fn only_an_event_about_the_current_outage_explains_a_pod() {
        let explains = |phase, ready, event| pod_warning(&pod(phase, ready), [&event]).is_some();
        assert!(explains("Running", "False", event("pod", PROBE, "12:01")));
        assert!(explains("Pending", "False", event("pod", "FailedMount", "12:01")));
        assert!(!explains("Running", "False", event("pod", "FailedMount", "12:01")));
        assert!(!explains("Running", "True", event("pod", PROBE, "12:01")));
        assert!(!explains("Running", "False", event("pod", PROBE, "11:30")));
        assert!(!explains("Running", "False", event("predecessor", PROBE, "12:01")));
    }

    #[test]
    fn a_refusal_is_over_once_a_pod_was_created() {
        let refused = |time| {
            create_failure("set", [&pod("Running", "True")], [&event("set", FAILED_CREATE, time)])
                .is_some()
        };
        assert_eq!(["11:59", "12:00"].map(refused), [false, true]);
    }

    #[test]
    fn the_output_of_a_probe_becomes_one_short_line() {
        assert_eq!(one_line("failed:\n\t\x1b[31m503\r\n"), "failed: [31m503");
        assert_eq!(one_line(&"é".repeat(9000)).chars().count(), MESSAGE_LIMIT + 1);
    }
}
