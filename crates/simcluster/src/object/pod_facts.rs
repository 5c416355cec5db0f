//! What controllers ask of each of their Pods at every look. A stored Pod keeps the answers.

use jiff::{SignedDuration, Timestamp};

use super::pod;
use crate::json::{Text, Value};
use crate::object;
use crate::object::pod::REVISION_LABEL;

pub(crate) const COST: &str = "controller.kubernetes.io/pod-deletion-cost";

/// Texts are empty where the Pod has none.
#[derive(Debug)]
pub struct PodFacts {
    pub name: Text,
    pub uid: Text,
    /// The label of a set's revision.
    pub revision: Text,
    /// The UID of its controller.
    pub controller: Text,
    pub node: Text,
    pub phase: Text,
    pub created: Option<Timestamp>,
    pub ended: bool,
    pub terminating: bool,
    /// Its Ready condition is `True`, whatever its phase.
    pub ready: bool,
    pub ready_since: Option<Timestamp>,
    /// What the user says that deleting it costs.
    pub cost: i32,
    /// Of the container that was restarted most often.
    pub restarts: i64,
}

impl PodFacts {
    pub(crate) fn of(pod: &Value) -> Self {
        let ready = pod::condition(pod, "Ready").filter(|ready| ready["status"] == "True");
        let statuses = pod["status"]["containerStatuses"].as_array().into_iter().flatten();
        Self {
            name: text(&pod["metadata"]["name"]),
            uid: text(&pod["metadata"]["uid"]),
            revision: text(&object::labels(pod)[REVISION_LABEL]),
            controller: object::controller(pod).map(|it| text(&it["uid"])).unwrap_or_default(),
            node: text(&pod["spec"]["nodeName"]),
            phase: text(&pod["status"]["phase"]),
            created: pod::time(&pod["metadata"]["creationTimestamp"]),
            ended: pod::has_ended(pod),
            terminating: object::is_terminating(pod),
            ready: ready.is_some(),
            ready_since: ready.and_then(|ready| pod::time(&ready["lastTransitionTime"])),
            cost: object::annotation(pod, COST).and_then(|text| text.parse().ok()).unwrap_or(0),
            restarts: statuses.filter_map(|it| it["restartCount"].as_i64()).max().unwrap_or(0),
        }
    }

    /// Neither ended nor on its way out.
    pub fn is_active(&self) -> bool {
        !self.ended && !self.terminating
    }

    /// As the StatefulSet controller counts it, terminating or not.
    pub fn is_running_and_ready(&self) -> bool {
        self.ready && self.phase == "Running"
    }

    /// When a ready Pod has been ready for `min_ready_seconds`; `None` when it is not ready.
    pub fn available_at(&self, min_ready_seconds: i64) -> Option<Timestamp> {
        if min_ready_seconds == 0 {
            return self.ready.then_some(Timestamp::MIN);
        }
        self.ready_since?.checked_add(SignedDuration::from_secs(min_ready_seconds)).ok()
    }

    /// How far it is: 0 not running yet, 1 unknown, 2 beyond.
    pub fn stage(&self) -> u8 {
        match self.phase.as_str() {
            "Pending" | "" => 0,
            "Unknown" => 1,
            _ => 2,
        }
    }
}

fn text(value: &Value) -> Text {
    if let Value::String(text) = value { text.clone() } else { Text::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::json::json;

    #[test]
    fn a_ready_pod_is_available_only_after_min_ready_seconds() {
        let at: Timestamp = "2026-01-01T00:00:00Z".parse().unwrap();
        let mut pod = json!({});
        assert_eq!(PodFacts::of(&pod).available_at(10), None);
        pod::set_condition(&mut pod, "Ready", "True", "", "", at);
        assert_eq!(PodFacts::of(&pod).available_at(0), Some(Timestamp::MIN));
        assert_eq!(
            PodFacts::of(&pod).available_at(10),
            Some("2026-01-01T00:00:10Z".parse().unwrap())
        );
    }
}
