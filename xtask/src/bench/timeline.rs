//! What the watches showed of one namespace, and what follows from that alone. Times are those of `clock`.

use super::manifests::IMAGE;
use serde_json::Value;
use std::collections::BTreeMap;

/// When a Pod was first seen in each state.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Life {
    pub(super) name: String,
    pub(super) revision: u32,
    pub(super) created: f64,
    pub(super) ready: Option<f64>,
    pub(super) stopping: Option<f64>,
    pub(super) gone: Option<f64>,
}

/// From `at` on, an object had this value.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Level {
    pub(super) at: f64,
    pub(super) name: String,
    pub(super) value: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Timeline {
    /// By UID.
    pub(super) pods: BTreeMap<String, Life>,
    /// The budgets' `disruptionsAllowed`.
    pub(super) allowed: Vec<Level>,
    /// The ReplicaSets' `spec.replicas`, by revision.
    pub(super) sizes: BTreeMap<u32, Vec<Level>>,
    /// When the last Pod event came.
    pub(super) changed: f64,
}

/// From the first Pod that changes to the last one ready.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Span {
    pub(super) start: f64,
    pub(super) end: f64,
}

impl Span {
    pub(super) fn seconds(self) -> f64 {
        self.end - self.start
    }
}

impl Timeline {
    /// Takes in an event of a watch. `None` if it is not about one of the benchmark's objects.
    pub(super) fn record(&mut self, at: f64, event: &Value) -> Option<()> {
        let object = &event["object"];
        let name = object["metadata"]["name"].as_str()?.to_owned();
        match object["kind"].as_str()? {
            "Pod" => {
                let uid = object["metadata"]["uid"].as_str()?.to_owned();
                let new =
                    Life { name, revision: revision(object)?, created: at, ..Life::default() };
                let life = self.pods.entry(uid).or_insert(new);
                let is_gone = event["type"] == "DELETED";
                if is_gone || !object["metadata"]["deletionTimestamp"].is_null() {
                    life.stopping.get_or_insert(at);
                } else if is_ready(object) {
                    life.ready.get_or_insert(at);
                }
                life.gone = is_gone.then_some(at);
                self.changed = at;
            }
            "PodDisruptionBudget" => {
                let value = object["status"]["disruptionsAllowed"].as_u64()?;
                self.allowed.push(Level { at, name, value });
            }
            "ReplicaSet" => {
                let value = object["spec"]["replicas"].as_u64()?;
                let sizes = self.sizes.entry(revision(&object["spec"]["template"])?).or_default();
                sizes.push(Level { at, name, value });
            }
            _ => return None,
        }
        Some(())
    }

    /// Whether there are exactly so many Pods, all ready and at the revision.
    pub(super) fn has_only(&self, pods: usize, revision: u32) -> bool {
        let present = || self.pods.values().filter(|pod| pod.gone.is_none());
        present().count() == pods
            && present().all(|pod| {
                pod.revision == revision && pod.ready.is_some() && pod.stopping.is_none()
            })
    }

    pub(super) fn of(&self, revision: u32) -> impl Iterator<Item = &Life> {
        self.pods.values().filter(move |pod| pod.revision == revision)
    }

    /// The release of a revision, which follows the one before it.
    pub(super) fn span(&self, revision: u32) -> Option<Span> {
        let stops = self.of(revision - 1).filter_map(|pod| pod.stopping);
        let start = stops.chain(self.of(revision).map(|pod| pod.created)).reduce(f64::min)?;
        let end = self.of(revision).filter_map(|pod| pod.ready).reduce(f64::max)?;
        Some(Span { start, end })
    }

    /// By how many the ready Pods fell short at most during that release.
    pub(super) fn most_down(&self, revision: u32) -> i32 {
        let down = self.of(revision - 1).filter_map(|pod| Some((pod.stopping?, 1)));
        let up = self.of(revision).filter_map(|pod| Some((pod.ready?, -1)));
        let mut changes: Vec<(f64, i32)> = up.chain(down).collect();
        changes.sort_by(|a, b| a.0.total_cmp(&b.0));
        let (mut down, mut most) = (0, 0);
        for (_, change) in changes {
            down += change;
            most = most.max(down);
        }
        most
    }
}

/// Of a Pod or a template.
fn revision(pod: &Value) -> Option<u32> {
    pod["spec"]["containers"][0]["image"].as_str()?.strip_prefix(IMAGE)?.parse().ok()
}

fn is_ready(pod: &Value) -> bool {
    let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
    conditions.any(|it| it["type"] == "Ready" && it["status"] == "True")
}

#[cfg(test)]
impl Timeline {
    /// Pods that went from revision 0 to 1: name, and the times stopping, gone, created and ready.
    pub(super) fn of_replacements(pods: &[(&str, [f64; 4])]) -> Self {
        let mut timeline = Self::default();
        for &(name, [stopping, gone, created, ready]) in pods {
            let pod = Life { name: name.to_owned(), ready: Some(0.0), ..Life::default() };
            let old = Life { stopping: Some(stopping), gone: Some(gone), ..pod.clone() };
            let new = Life { revision: 1, created, ready: Some(ready), ..pod };
            timeline.pods.extend([(format!("old {name}"), old), (format!("new {name}"), new)]);
        }
        timeline
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn event(kind: &str, revision: u32, ready: &str, deleted: Option<&str>) -> Value {
        json!({"type": kind, "object": {
            "kind": "Pod",
            "metadata": {"name": "web0-0", "uid": revision.to_string(), "deletionTimestamp": deleted},
            "spec": {"containers": [{"image": format!("app:v{revision}")}]},
            "status": {"conditions": [{"type": "Ready", "status": ready}]},
        }})
    }

    #[test]
    fn a_release_runs_from_the_first_stop_until_the_last_pod_is_first_ready() {
        let mut timeline = Timeline::default();
        for (at, event, is_released) in [
            (1.0, event("ADDED", 0, "True", None), false),
            (2.0, event("MODIFIED", 0, "True", None), false),
            (3.0, event("MODIFIED", 0, "True", Some("soon")), false),
            (4.0, event("DELETED", 0, "False", Some("soon")), false),
            (5.0, event("ADDED", 1, "False", None), false),
            (6.0, event("MODIFIED", 1, "True", None), true),
            (7.0, event("MODIFIED", 1, "True", None), true),
        ] {
            timeline.record(at, &event).unwrap();
            assert_eq!(timeline.has_only(1, 1), is_released, "at {at}");
        }
        assert_eq!(timeline.span(1), Some(Span { start: 3.0, end: 6.0 }));
    }

    #[test]
    fn a_surge_starts_the_release_and_makes_up_for_pods_that_are_down() {
        let timeline = Timeline::of_replacements(&[
            ("a", [3.0, 4.0, 1.0, 2.0]),
            ("b", [3.0, 4.0, 5.0, 6.0]),
            ("c", [4.0, 5.0, 5.0, 7.0]),
        ]);
        assert_eq!(timeline.span(1), Some(Span { start: 1.0, end: 7.0 }));
        assert_eq!(timeline.most_down(1), 2);
    }
}
