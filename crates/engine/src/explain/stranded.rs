//! [Stranded](crate::stranded) Pods in words.

use std::fmt;

use jiff::Timestamp;

use super::{Cause, Explain, Hold, StrandedDetails, pods};
use crate::remedy::Remedy;
use crate::stranded::is_lasting;
use crate::world::{NodeState, ObjectName, Pod};

/// How many Pods a message names.
const NAMED: usize = 3;

/// Stranded Pods for a message: `1 Pod is down because of Nodes: web-3 (Node n1 is unreachable)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StrandedPods {
    count: usize,
    named: Vec<Pod>,
}

impl StrandedPods {
    /// `None` if there is none.
    pub(crate) fn new<'a>(pods: impl IntoIterator<Item = &'a Pod>) -> Option<Self> {
        let mut pods: Vec<&Pod> = pods.into_iter().collect();
        pods.sort_by_key(|pod| &pod.name);
        let count = pods.len();
        (count > 0).then(|| Self { count, named: pods.into_iter().take(NAMED).cloned().collect() })
    }

    /// Those of `pods` that are stranded for more than a moment.
    pub(crate) fn lasting<'a>(
        pods: impl IntoIterator<Item = &'a Pod>,
        now: Timestamp,
    ) -> Option<Self> {
        Self::new(pods.into_iter().filter(|pod| is_lasting(pod, now)))
    }

    pub(crate) fn count(&self) -> u32 {
        u32::try_from(self.count).unwrap_or(u32::MAX)
    }

    pub(crate) fn details(&self) -> StrandedDetails {
        StrandedDetails {
            count: self.count(),
            pods: self.named.iter().map(|pod| pod.name.clone()).collect(),
        }
    }

    /// The hold of a rollout that waits for nothing else.
    pub(crate) fn hold(self, workload: ObjectName, remedy: Remedy) -> Hold {
        Cause::Stranded { stranded: self }.about(workload).remedy(remedy)
    }
}

impl fmt::Display for StrandedPods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let named: Vec<String> =
            self.named.iter().map(|pod| format!("{} ({})", pod.name, cause(pod))).collect();
        let verb = if self.count == 1 { "is" } else { "are" };
        write!(f, "{} {verb} down because of Nodes: {}", pods(self.count), named.join(", "))?;
        match self.count - named.len() {
            0 => Ok(()),
            more => write!(f, " and {more} more"),
        }
    }
}

/// What is wrong with a stranded Pod's Node.
pub(crate) fn cause(pod: &Pod) -> String {
    let node = pod.node.as_deref().unwrap_or_default();
    match pod.node_state {
        NodeState::NotReady => format!("Node {node} is not ready"),
        NodeState::Unconfirmed => {
            let due = if pod.deletion.is_some() { "stopped" } else { "started" };
            format!("Node {node} has not {due} it, and may be unreachable")
        }
        NodeState::NoneFits => {
            let said = pod.trouble.as_ref().map_or("", |it| it.message.as_str());
            // The rest is about preemption.
            let said = said.split(". ").next().unwrap_or(said).trim_end_matches('.');
            format!("Unschedulable: {}", said.replace("were unschedulable", "were cordoned"))
        }
        _ => format!("Node {node} is unreachable"),
    }
}
