//! A workload's Pods for the engine, with the state of their Nodes and the Events that explain them.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use engine::history::ReleaseHistory;
use engine::world::{NodeState, Pod, PodPhase};
use objects::cached::event::add_warnings;
use objects::kind::Kind;
use objects::scheduling::stays_on;
use objects::workload::Snapshot;

use crate::cache::Stores;

/// What the scheduler says of Nodes, as opposed to a missing volume claim.
const ABOUT_NODES: [&str; 4] = ["node(s)", "Insufficient", "Too many pods", "no nodes available"];

/// The reasons with which a kubelet ends the Pods of a Node that shuts down.
const SHUTDOWN: [&str; 2] = ["Terminated", "NodeShutdown"];

impl Stores {
    /// The Pods of a workload whose template has the revision `update`.
    pub(crate) fn engine_pods(
        &self,
        snapshot: &Snapshot<'_>,
        update: &str,
        history: &ReleaseHistory,
    ) -> Vec<Pod> {
        let proven = LazyCell::new(|| {
            let ready =
                snapshot.pods.iter().filter(|it| it.pod.is_up() && it.pod.revision != update);
            let ready = ready.map(|it| it.pod.revision.as_str());
            ready.chain(history.finished.iter().map(String::as_str)).collect::<BTreeSet<_>>()
        });
        let pods = snapshot.pods.iter().map(|seen| {
            let mut pod = self.on_its_node(&seen.pod);
            let mut events = self.events.owned_by(&seen.pod.uid.0).peekable();
            if events.peek().is_some() {
                add_warnings(&mut pod, events);
            }
            let fares_alike = |refusal: &str, other: &str| {
                let [own, other] = [&seen.pod.revision, other].map(|it| snapshot.scheduling(it));
                own.zip(other).is_some_and(|(own, other)| own.shares_refusal(other, refusal))
            };
            // A new template may be the fault, or for an old Pod the fix.
            let blameless =
                refusal(&seen.pod).is_some_and(|refusal| match pod.revision == update {
                    true => proven.iter().any(|other| fares_alike(refusal, other)),
                    false => fares_alike(refusal, update),
                });
            if blameless {
                pod.node_state = NodeState::NoneFits;
            }
            pod
        });
        let mut pods: Vec<Pod> = pods.collect();
        match snapshot.kind {
            Kind::StatefulSet | Kind::AdvancedStatefulSet => {}
            Kind::Deployment | Kind::CloneSet => pods.retain(|pod| !is_replaced(pod)),
            Kind::DaemonSet | Kind::AdvancedDaemonSet => {
                let unproven = !history.finished.iter().any(|it| it == update);
                exclude_lost_daemons(snapshot, &mut pods, unproven.then_some(update));
            }
        }
        pods
    }

    /// The Pod with the state of its Node, which knows better than the Pod.
    pub(crate) fn on_its_node(&self, seen: &Pod) -> Pod {
        let mut pod = seen.clone();
        let Some(node) = seen.node.as_deref().and_then(|name| self.nodes.get(name)) else {
            return pod;
        };
        if pod.node_state != node.state {
            pod.node_state = node.state;
        }
        // It could not recover before its Node did.
        if pod.unready_since.is_some() && pod.unready_since < node.ready_since {
            pod.unready_since = node.ready_since;
        }
        pod
    }
}

/// Why the scheduler finds no Node for the Pod.
fn refusal(pod: &Pod) -> Option<&str> {
    let trouble = pod.trouble.as_ref().filter(|it| it.reason == "Unschedulable")?;
    ABOUT_NODES.iter().any(|words| trouble.message.contains(words)).then_some(&trouble.message)
}

/// Whether a Pod went down with its Node, and a controller that is free to use others has replaced it.
fn is_replaced(pod: &Pod) -> bool {
    let shut_down = pod.phase == PodPhase::Finished
        && pod.trouble.as_ref().is_some_and(|it| SHUTDOWN.contains(&it.reason.as_str()));
    shut_down || (pod.is_lost() && pod.deletion.is_some())
}

/// Leaves out the Pods of dead Nodes that the DaemonSet no longer counts.
///
/// But a network or storage agent can take its own Node down. Until most Pods of an `unproven` revision are up,
/// those on dead Nodes go on counting, and one that crashes there is its own fault.
fn exclude_lost_daemons(snapshot: &Snapshot<'_>, pods: &mut Vec<Pod>, unproven: Option<&str>) {
    let new = || pods.iter().filter(|pod| Some(pod.revision.as_str()) == unproven);
    let (lost, up) =
        (new().filter(|pod| pod.is_lost()).count(), new().filter(|pod| pod.is_up()).count());
    let suspect = unproven.filter(|_| lost >= up);
    let (status, template) = (&snapshot.seen.status, &snapshot.spec()["template"]);
    // Until the Node is tainted, the DaemonSet counts it in any case.
    let counted =
        pods.len() <= status.desired_number_scheduled as usize && status.number_misscheduled == 0;
    pods.retain_mut(|pod| {
        let suspect = Some(pod.revision.as_str()) == suspect;
        if suspect && pod.node_state == NodeState::NotReady && pod.trouble.is_some() {
            pod.node_state = NodeState::Healthy;
        }
        !pod.is_lost() || suspect || counted || stays_on(template, pod.node_state)
    });
}
