//! Phrases about Pods that all fronts use.

use crate::account::{PodState, Slot};

/// One Pod in a sentence: `Pod web-3 is not ready: ImagePullBackOff (node n1)`.
pub fn describe(slot: &Slot<'_>) -> String {
    let node = slot.pod.and_then(|pod| pod.node.as_deref());
    let place = node.map(|node| format!(" (node {node})")).unwrap_or_default();
    let name = &slot.name;
    match (slot.state, slot.pod) {
        (PodState::Missing | PodState::Recreating, _) | (_, None) => {
            format!("Pod {name} does not exist yet")
        }
        (PodState::Evicting | PodState::Terminating, Some(pod)) => {
            let until = pod.deletion.map(|at| at.to_string()).unwrap_or_default();
            match (slot.overdue, pod.finalizers.is_empty()) {
                (false, _) => format!("Pod {name} is terminating{place}"),
                (true, false) => format!(
                    "Pod {name} is still terminating{place}, its grace period was over at {until}: it \
                     waits for the controllers of its finalizers ({})",
                    pod.finalizers.join(", ")
                ),
                (true, true) => format!(
                    "Pod {name} is still terminating{place}, its grace period was over at {until}; it \
                     is never force-deleted: if its node is lost, delete the Node or the Pod by hand"
                ),
            }
        }
        (_, Some(pod)) => match &pod.trouble {
            Some(trouble) if trouble.message.is_empty() => {
                format!("Pod {name} is not ready: {}{place}", trouble.reason)
            }
            Some(trouble) => {
                format!("Pod {name} is not ready: {}: {}{place}", trouble.reason, trouble.message)
            }
            None if slot.ready() && slot.state == PodState::Broken => {
                format!("Pod {name} is ready again after a restart{place}")
            }
            None if slot.available && slot.discovered == Some(false) => {
                format!("Pod {name} is not passing in service discovery{place}")
            }
            None if slot.ready() => {
                format!("Pod {name} is ready, but not for minReadySeconds{place}")
            }
            None => format!("Pod {name} is not ready yet{place}"),
        },
    }
}

/// `1 Pod`, `2 Pods`.
pub(crate) fn pods(number: u32) -> String {
    let word = if number == 1 { "Pod" } else { "Pods" };
    format!("{number} {word}")
}

/// The pronoun for that many Pods.
pub(crate) fn them(number: u32) -> &'static str {
    if number == 1 { "it" } else { "them" }
}
