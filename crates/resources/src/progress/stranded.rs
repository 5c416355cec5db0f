//! The Pods that are down because of Nodes. A status has them only in a message.

use engine::Named;
use engine::reason::Reason;
use engine::stranded::is_stranded;
use engine::world::Pod;
use jiff::Timestamp;

use super::Condition;

/// What the operator says of stranded Pods.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stranded {
    pub count: u32,
    /// `1 Pod is down because of Nodes: web-3 (Node n1 is unreachable)`.
    pub message: String,
}

impl Stranded {
    pub(super) fn read<K: Named>(condition: &Condition<K>) -> Option<Self> {
        condition.known_reason().filter(|it| *it == Reason::NodeUnavailable)?;
        let (before, _) = condition.message.split_once(" down because of Nodes")?;
        let count = before.rsplit(' ').find_map(|word| word.parse().ok())?;
        Some(Self { count, message: condition.message.clone() })
    }

    /// Whether the message names this Pod.
    pub fn names(&self, pod: &str) -> bool {
        self.message.contains(&format!(" {pod} ("))
    }

    /// Whether the Pod is one of them. Those that the message only counts are told by what they show.
    pub fn includes(&self, pod: &Pod, now: Timestamp) -> bool {
        let has_no_node = pod.trouble.as_ref().is_some_and(|it| it.reason == "Unschedulable");
        let has_more = self.message.contains(") and ");
        !pod.is_up()
            && (self.names(&pod.name) || (has_more && (has_no_node || is_stranded(pod, now))))
    }
}
