//! Why one Pod does not count as available.

use std::fmt;

use jiff::Timestamp;

use crate::account::{PodState, Slot};
use crate::world::{Pod, Trouble};

/// A Pod that a rollout waits for. Reads as `Pod web-3 is not ready: ImagePullBackOff (node n1)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodProblem {
    name: String,
    node: Option<String>,
    symptom: Symptom,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Symptom {
    Missing,
    Terminating,
    Overdue { deadline: Timestamp, finalizers: Vec<String> },
    Failing(Trouble),
    NotReady,
    Restarted,
    Undiscovered,
    BelowMinReady,
}

impl PodProblem {
    pub(crate) fn of(pod: &Pod) -> Box<Self> {
        Box::new(Self { name: pod.name.clone(), node: pod.node.clone(), symptom: Symptom::of(pod) })
    }

    pub(crate) fn of_slot(slot: &Slot<'_>) -> Box<Self> {
        let symptom = match (slot.state, slot.pod) {
            (_, None) => Symptom::Missing,
            (PodState::Evicting | PodState::Terminating, Some(pod)) => match pod.deletion {
                Some(deadline) if slot.overdue => {
                    Symptom::Overdue { deadline, finalizers: pod.finalizers.clone() }
                }
                _ => Symptom::Terminating,
            },
            _ if slot.available && slot.discovered == Some(false) => Symptom::Undiscovered,
            (_, Some(pod)) => Symptom::of(pod),
        };
        Box::new(Self {
            name: slot.name.clone(),
            node: slot.pod.and_then(|pod| pod.node.clone()),
            symptom,
        })
    }

    pub(super) fn is_ready(&self) -> bool {
        matches!(self.symptom, Symptom::Restarted | Symptom::Undiscovered | Symptom::BelowMinReady)
    }
}

impl Symptom {
    fn of(pod: &Pod) -> Self {
        match (&pod.trouble, pod.ready_since) {
            (Some(trouble), _) => Self::Failing(trouble.clone()),
            (None, None) => Self::NotReady,
            (None, Some(_)) if pod.restart.is_some() => Self::Restarted,
            (None, Some(_)) => Self::BelowMinReady,
        }
    }
}

impl fmt::Display for PodProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node.as_ref().map(|node| format!(" (node {node})")).unwrap_or_default();
        write!(f, "Pod {} ", self.name)?;
        match &self.symptom {
            Symptom::Missing => write!(f, "does not exist yet"),
            Symptom::Terminating => write!(f, "is terminating{node}"),
            Symptom::Overdue { deadline, finalizers } => {
                write!(f, "is still terminating{node}, its grace period ended at {deadline}; ")?;
                if finalizers.is_empty() {
                    f.write_str(
                        "it is never force-deleted: if its node is lost, delete the Node or the \
                         Pod by hand",
                    )
                } else {
                    write!(f, "it waits for its finalizers ({})", finalizers.join(", "))
                }
            }
            Symptom::Failing(Trouble { reason, message }) if message.is_empty() => {
                write!(f, "is not ready: {reason}{node}")
            }
            Symptom::Failing(Trouble { reason, message }) => {
                write!(f, "is not ready: {reason}: {message}{node}")
            }
            Symptom::NotReady => write!(f, "is not ready{node}"),
            Symptom::Restarted => write!(f, "is ready again after a restart{node}"),
            Symptom::Undiscovered => write!(f, "is not passing in service discovery{node}"),
            Symptom::BelowMinReady => write!(f, "is ready, but not yet for minReadySeconds{node}"),
        }
    }
}
