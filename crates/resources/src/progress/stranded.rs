//! The Pods that are down because of Nodes.

use engine::Named;
use engine::explain::{Details, PodFault, StrandedDetails};
use engine::reason::Reason;
use engine::stranded::is_stranded;
use engine::world::Pod;
use jiff::Timestamp;

use super::Condition;

/// What the operator says of stranded Pods.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stranded {
    pub count: u32,
    /// The first few.
    pods: Vec<String>,
    /// `1 Pod is down because of Nodes: web-3 (Node n1 is unreachable)`.
    pub message: String,
}

impl Stranded {
    pub(super) fn read<K: Named>(condition: &Condition<K>, details: &Details) -> Option<Self> {
        condition.known_reason().filter(|it| *it == Reason::NodeUnavailable)?;
        let StrandedDetails { count, pods } = details.stranded.clone()?;
        Some(Self { count, pods, message: condition.message.clone() })
    }

    /// Whether the message names this Pod.
    pub fn names(&self, pod: &str) -> bool {
        self.pods.iter().any(|it| it == pod)
    }

    /// Whether the Pod is one of them. Those that the message only counts are told by what they show.
    pub fn includes(&self, pod: &Pod, now: Timestamp) -> bool {
        let fault = pod.trouble.as_ref().and_then(|it| PodFault::of_reason(&it.reason));
        let has_no_node = fault == Some(PodFault::Unschedulable);
        let has_more = self.count as usize > self.pods.len();
        !pod.is_up()
            && (self.names(&pod.name) || (has_more && (has_no_node || is_stranded(pod, now))))
    }
}
