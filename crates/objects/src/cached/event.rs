//! Warning Events: the only place where Kubernetes records a probe's output, why a container was killed, a
//! volume that does not mount, or why a StatefulSet cannot create a Pod.

use engine::world::{CreateFailure, Pod, PodPhase, Restart, Trouble};
use jiff::Timestamp;
use serde::Deserialize;

use super::meta::{Meta, Owner};
use crate::json::null_is_empty;
use crate::key::Key;
use crate::source::{Source, Watched};

/// A failed probe of a running Pod.
const PROBE: &str = "Unhealthy";
/// A failed `postStart` hook, after which the kubelet kills the container.
const HOOK: &str = "FailedPostStartHook";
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
    pub key: Key,
    resource_version: String,
    /// The object that it is about.
    pub object: Owner,
    /// The container that it is about, if any.
    container: Option<String>,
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

    /// Whether [`add_warnings`] or [`create_failure`] can use it.
    pub fn is_cause(&self) -> bool {
        match self.reason.as_str() {
            FAILED_CREATE => self.object.workload_kind().is_some(),
            reason => {
                self.object.kind == "Pod"
                    && ([PROBE, HOOK].contains(&reason) || SETUP.contains(&reason))
            }
        }
    }

    /// Whether it reports a failure for which the kubelet may have killed this container. The Event `Killing`
    /// would be certain, but it is no warning, and watching all Events costs too much.
    fn may_explain(&self, restart: &Restart) -> bool {
        let failed = |probe: &str| self.reason == PROBE && self.message.starts_with(probe);
        let kills = self.reason == HOOK || failed("Liveness probe");
        let recent = self.last.is_some_and(|last| restart.at.duration_since(last).as_secs() <= 60);
        // A startup probe also fails in a normal start. The kubelet drops most Events of a Pod that has many,
        // so an old one still counts if the exit code fits.
        let fits =
            if restart.looks_killed() { kills || failed("Startup probe") } else { kills && recent };
        // The Event of a hook may follow the exit by a moment.
        let began = self.first.is_none_or(|first| first.duration_since(restart.at).as_secs() <= 2);
        fits && began && self.container.as_ref().is_none_or(|it| *it == restart.container)
    }
}

/// Adds the Events that explain why the Pod is not ready, and why its container was restarted.
pub fn add_warnings<'a>(pod: &mut Pod, events: impl IntoIterator<Item = &'a CachedEvent>) {
    let events: Vec<_> = events.into_iter().filter(|it| it.object.uid == pod.uid.0).collect();
    pod.warning = why_unready(pod, &events);
    if let Some(restart) = &mut pod.restart {
        let event = events.iter().filter(|it| it.may_explain(restart)).max_by_key(|it| it.last);
        restart.warning = event.map(|it| it.message.clone());
    }
}

/// The latest Event that explains why the Pod is not ready.
fn why_unready(pod: &Pod, events: &[&CachedEvent]) -> Option<Box<Trouble>> {
    if pod.ready_since.is_some() || pod.deletion.is_some() {
        return None;
    }
    let set_up = pod.phase != PodPhase::Pending || pod.init_container.is_some();
    let reasons: &[&str] = if set_up { &[PROBE] } else { &SETUP };
    // The probe that made the Pod unready failed a moment before the condition changed.
    let from = pod.unready_since.map(|since| since.as_second() - 60);
    let current = events.iter().filter(|event| {
        reasons.contains(&event.reason.as_str()) && event.last.map(Timestamp::as_second) >= from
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
    involved_object: RawObject,
    reason: String,
    message: String,
    first_timestamp: Option<String>,
    last_timestamp: Option<String>,
    #[serde(deserialize_with = "null_is_empty")]
    series: RawSeries,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawObject {
    #[serde(flatten)]
    object: Owner,
    /// `spec.containers{web}`.
    field_path: Option<String>,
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
        let RawObject { object, field_path } = raw.involved_object;
        let container = field_path.as_deref().and_then(|it| it.strip_suffix('}')?.split_once('{'));
        Self {
            first: time(raw.first_timestamp),
            last: time(raw.series.last_observed_time.or(raw.last_timestamp)),
            key: raw.metadata.key(),
            resource_version: raw.metadata.resource_version,
            object,
            container: container.map(|(_, name)| name.to_owned()),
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
        let explains = |phase, ready, event| {
            let mut pod = pod(phase, ready);
            add_warnings(&mut pod, [&event]);
            pod.warning.is_some()
        };
        assert!(explains("Running", "False", event("pod", PROBE, "12:01")));
        assert!(explains("Pending", "False", event("pod", "FailedMount", "12:01")));
        assert!(!explains("Running", "False", event("pod", "FailedMount", "12:01")));
        assert!(!explains("Running", "True", event("pod", PROBE, "12:01")));
        assert!(!explains("Running", "False", event("pod", PROBE, "11:30")));
        assert!(!explains("Running", "False", event("predecessor", PROBE, "12:01")));
    }

    #[test]
    fn a_restart_keeps_the_failure_that_the_kubelet_kills_for() {
        let (liveness, startup) = ("Liveness probe failed: 404", "Startup probe failed: refused");
        for (reason, message, container, time, exit_code, kept) in [
            (PROBE, liveness, "web", "11:59", 0, true),
            (PROBE, liveness, "web", "11:59", 2, true),
            (PROBE, liveness, "web", "11:50", 143, true),
            (PROBE, liveness, "web", "11:50", 1, false),
            (PROBE, liveness, "web", "12:01", 0, false),
            (PROBE, liveness, "proxy", "11:59", 0, false),
            (PROBE, startup, "web", "11:59", 137, true),
            (PROBE, startup, "web", "11:59", 1, false),
            (PROBE, "Readiness probe failed: 503", "web", "11:59", 0, false),
            (HOOK, "PostStartHook failed", "web", "12:00", 137, true),
        ] {
            let time = format!("2026-01-01T{time}:00Z");
            let path = format!("spec.containers{{{container}}}");
            let event: CachedEvent = from_value(json!({
                "involvedObject": {"kind": "Pod", "uid": "pod", "fieldPath": path},
                "reason": reason, "message": message, "firstTimestamp": time, "lastTimestamp": time,
            }))
            .unwrap();
            assert!(event.is_cause());
            let mut pod = pod("Running", "True");
            pod.restart = Some(Restart {
                container: "web".into(),
                at: pod.created,
                exit_code: Some(exit_code),
                ..Restart::default()
            });
            add_warnings(&mut pod, [&event]);
            let warning = pod.restart.take().unwrap().warning;
            assert_eq!(warning.as_deref(), kept.then_some(message), "{time} {exit_code} {path}");
        }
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
