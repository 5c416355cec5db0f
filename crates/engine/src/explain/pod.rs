//! Why one Pod does not count as available.

use std::fmt;

use jiff::Timestamp;

use super::PodFault;
use crate::health::Probation;
use crate::world::{CreateFailure, Pod, PodPhase, Trouble};

/// A Pod that a rollout waits for. Reads as `Pod web-3 is not ready: ImagePullBackOff (node n1)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodProblem {
    name: String,
    node: Option<String>,
    symptom: Symptom,
    /// A restarted container, and the failed probe or hook that came before its exit.
    before_exit: Option<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Symptom {
    Missing,
    NotCreated(CreateFailure),
    Terminating,
    Overdue { deadline: Timestamp },
    Finalizers { names: Vec<String> },
    Failing { trouble: Trouble, since: Option<Timestamp> },
    Initializing { container: String },
    Exited { container: String, exit_code: i32 },
    NodeDown(String),
    Gated(String),
    NotReady,
    Restarted { exit_code: Option<i32> },
    Undiscovered(Option<NotPassing>),
    BelowMinReady,
}

impl PodProblem {
    pub(crate) fn of(pod: &Pod) -> Box<Self> {
        let symptom = Symptom::of(pod);
        let shown = pod.trouble.as_ref().or(pod.warning.as_deref()).map(|it| &it.message);
        let before_exit = pod.restart.as_ref().and_then(|restart| {
            let warning = restart.warning.as_ref().filter(|it| Some(*it) != shown)?;
            Some((restart.container.clone(), warning.clone()))
        });
        Box::new(Self { name: pod.name.clone(), node: pod.node.clone(), symptom, before_exit })
    }

    /// The unready Pod that says the most about why Pods are down.
    pub fn worst<'a>(pods: impl IntoIterator<Item = &'a Pod>) -> Option<Box<Self>> {
        let down =
            pods.into_iter().filter(|pod| pod.ready_since.is_none() && pod.deletion.is_none());
        down.min_by_key(|pod| (pod.trouble.is_none(), pod.warning.is_none())).map(Self::of)
    }

    /// The ready Pod that restarted most often, of those that have not stayed ready long enough since.
    pub fn recovering<'a>(
        pods: impl IntoIterator<Item = &'a Pod>,
        now: Timestamp,
    ) -> Option<Box<Self>> {
        let recovering = pods.into_iter().filter(|pod| Probation::is_recovering(pod, now));
        recovering.max_by_key(|pod| pod.restart.as_ref().map(|it| it.count)).map(Self::of)
    }

    /// A Pod that the API server refuses to create.
    pub fn not_created(failure: &CreateFailure) -> Box<Self> {
        Self::new("", None, Symptom::NotCreated(failure.clone()))
    }

    /// The Pod's name; empty if it could not be created.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether the cluster reports an error, so that the Pod is not just starting or terminating.
    pub fn is_error(&self) -> bool {
        matches!(self.symptom, Symptom::Failing { .. } | Symptom::NotCreated(_))
    }

    /// Why the Pod will not start by waiting.
    pub fn fault(&self) -> Option<PodFault> {
        match &self.symptom {
            Symptom::Failing { trouble, .. } => PodFault::of_reason(&trouble.reason),
            Symptom::Exited { .. } => Some(PodFault::Crashing),
            Symptom::NotCreated(_) => Some(PodFault::NotCreated),
            _ => None,
        }
    }

    /// Whether it waits for an init container.
    pub(crate) fn is_initializing(&self) -> bool {
        matches!(self.symptom, Symptom::Initializing { .. })
    }

    /// When that error began.
    pub(crate) fn since(&self) -> Option<Timestamp> {
        match self.symptom {
            Symptom::Failing { since, .. } | Symptom::NotCreated(CreateFailure { since, .. }) => {
                since
            }
            _ => None,
        }
    }

    pub(crate) fn missing(name: &str) -> Box<Self> {
        Self::new(name, None, Symptom::Missing)
    }

    pub(crate) fn terminating(pod: &Pod, overdue: bool) -> Box<Self> {
        Self::new(&pod.name, pod.node.clone(), Symptom::terminating(pod, overdue))
    }

    pub(crate) fn undiscovered(pod: &Pod, why: Option<NotPassing>) -> Box<Self> {
        Self::new(&pod.name, pod.node.clone(), Symptom::Undiscovered(why))
    }

    fn new(name: &str, node: Option<String>, symptom: Symptom) -> Box<Self> {
        Box::new(Self { name: name.to_owned(), node, symptom, before_exit: None })
    }

    pub(super) fn is_ready(&self) -> bool {
        matches!(
            self.symptom,
            Symptom::Restarted { .. } | Symptom::Undiscovered(_) | Symptom::BelowMinReady
        )
    }
}

impl Symptom {
    fn of(pod: &Pod) -> Self {
        if pod.is_lost() {
            return Self::NodeDown(super::stranded::cause(pod));
        }
        match (pod.trouble.as_ref().or(pod.warning.as_deref()), pod.ready_since, &pod.restart) {
            (Some(trouble), ..) => {
                Self::Failing { trouble: trouble.clone(), since: pod.unready_since }
            }
            (None, None, restart) => {
                let initializing = |name: &String| Self::Initializing { container: name.clone() };
                let exited = restart.as_ref().and_then(|it| {
                    Some(Self::Exited { container: it.container.clone(), exit_code: it.exit_code? })
                });
                let gated = pod.readiness_gate.clone().map(Self::Gated);
                pod.init_container
                    .as_ref()
                    .map(initializing)
                    .or(gated)
                    .or(exited)
                    .unwrap_or(Self::NotReady)
            }
            (None, Some(_), Some(restart)) => Self::Restarted { exit_code: restart.exit_code },
            (None, Some(_), None) => Self::BelowMinReady,
        }
    }

    fn terminating(pod: &Pod, overdue: bool) -> Self {
        // Only a kubelet reports that containers have ended, so that Pod's Node is not lost.
        let ended = pod.phase == PodPhase::Finished;
        match pod.deletion {
            _ if (ended || overdue) && !pod.finalizers.is_empty() => {
                Self::Finalizers { names: pod.finalizers.clone() }
            }
            Some(deadline) if overdue && !ended => Self::Overdue { deadline },
            _ => Self::Terminating,
        }
    }
}

impl fmt::Display for PodProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node.as_ref().map(|node| format!(" (node {node})")).unwrap_or_default();
        if !self.name.is_empty() {
            write!(f, "Pod {} ", self.name)?;
        }
        match &self.symptom {
            Symptom::NotCreated(failure) => {
                write!(f, "Pods cannot be created: {}", failure.message)
            }
            Symptom::Missing => write!(f, "does not exist yet"),
            Symptom::Terminating => write!(f, "is terminating{node}"),
            Symptom::Overdue { deadline } => write!(
                f,
                "is still terminating{node}, its grace period ended at {deadline}; it is never \
                 force-deleted: if its node is lost, delete the Node or the Pod by hand"
            ),
            Symptom::Finalizers { names } => {
                write!(
                    f,
                    "is terminating{node}; it waits for its finalizers ({})",
                    names.join(", ")
                )
            }
            Symptom::Failing { trouble: Trouble { reason, message }, .. } if message.is_empty() => {
                write!(f, "is not ready: {reason}{node}")
            }
            Symptom::Failing { trouble: Trouble { reason, message }, .. } => {
                write!(f, "is not ready: {reason}: {message}{node}")
            }
            Symptom::Initializing { container } => {
                write!(f, "is not ready: it waits for init container {container}{node}")
            }
            Symptom::Exited { container, exit_code } => {
                write!(
                    f,
                    "is not ready after container {container} ended with exit code {exit_code}{node}"
                )
            }
            Symptom::Gated(gate) => {
                write!(f, "is not ready: it waits for readiness gate {gate}{node}")
            }
            Symptom::NotReady => write!(f, "is not ready{node}"),
            Symptom::NodeDown(cause) => write!(f, "is not ready: {cause}"),
            Symptom::Restarted { exit_code: Some(code) } => {
                write!(f, "is ready again after a restart with exit code {code}{node}")
            }
            Symptom::Restarted { exit_code: None } => {
                write!(f, "is ready again after a restart{node}")
            }
            Symptom::Undiscovered(None) => write!(f, "is not passing in service discovery{node}"),
            Symptom::Undiscovered(Some(why)) => {
                write!(f, "is not passing in service discovery: {why}{node}")
            }
            Symptom::BelowMinReady => write!(f, "is ready, but not yet for minReadySeconds{node}"),
        }?;
        match &self.before_exit {
            Some((container, warning)) => {
                write!(f, "; before container {container} ended: {warning}")
            }
            None => Ok(()),
        }
    }
}

/// Why a service does not list a Pod as passing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotPassing {
    pub(crate) service: String,
    /// `None` if the Pod has no instance.
    pub(crate) check: Option<String>,
}

impl fmt::Display for NotPassing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let check = self.check.as_deref().unwrap_or("not registered");
        write!(f, "{check} in service {}", self.service)
    }
}
