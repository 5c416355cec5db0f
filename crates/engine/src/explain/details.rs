//! What the messages of a status say, as data, so that no reader has to parse them.

use super::{Cause, PodFault, PodProblem};
use crate::annotation::{MAX_UNAVAILABLE, UPDATE_BY};
use crate::names::names;
use crate::remedy::Remedy;

/// `status.details`; `None` beside a message that was stored without them.
///
/// Any two are equal. They only repeat the messages, so they are never worth a write of their own, and a
/// CRD that prunes them causes no loop. No decision may depend on them.
#[derive(Clone, Debug, Default, Eq)]
pub struct StatusDetails(pub Option<Box<Details>>);

impl PartialEq for StatusDetails {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

/// The facts in the message about what a rollout waits for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Details {
    /// The Pod that it names.
    pub pod: Option<String>,
    /// Why that Pod cannot start, or cannot be created.
    pub fault: Option<PodFault>,
    /// The rollout's annotations for pace and order that hold it.
    pub annotations: Vec<String>,
    /// Where to lift the hold, if the reason does not tell.
    pub held_by: Option<HeldBy>,
    /// The member of its group that it waits for.
    pub member: Option<String>,
    /// The Pods that are down because of Nodes.
    pub stranded: Option<StrandedDetails>,
    /// Of a Rollout: what its BatchRelease reported last.
    pub batch: Option<BatchDetails>,
}

names!(
    /// The limit that stranded Pods use up, or what refuses an eviction.
    HeldBy {
        /// The PodDisruptionBudget.
        Budget,
        /// `sluice.dev/max-unavailable`, or its default.
        Annotation,
        /// The workload's `maxUnavailable`.
        Workload,
        /// A ValidatingAdmissionPolicy.
        AdmissionPolicy,
    }
);

/// The Pods that are down because of Nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StrandedDetails {
    /// How many there are.
    pub count: u32,
    /// The names of the first few.
    pub pods: Vec<String>,
}

/// The state of a Rollout's BatchRelease, for pipelines that may not read it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchDetails {
    /// The step that it works on, from 1.
    pub step: u32,
    /// Whether that step has its Pods.
    pub ready: bool,
    /// Why it does not, and any surplus, in words.
    pub message: Option<String>,
}

impl Details {
    /// Those of a hold.
    pub(crate) fn of(cause: &Cause, remedy: Option<Remedy>) -> Self {
        let mut details = Self::default().with_pod(cause.pod());
        let mut annotations = Vec::from_iter(remedy.and_then(annotation));
        details.held_by = match remedy {
            Some(Remedy::FixNodesOrWidenBudget) => Some(HeldBy::Budget),
            Some(Remedy::FixNodesOrRaiseLimit) => Some(HeldBy::Annotation),
            Some(Remedy::FixNodesOrRaiseMaxUnavailable) => Some(HeldBy::Workload),
            _ => None,
        };
        match cause {
            Cause::BrokenBelowPartition { hold } => return Self::of(&hold.cause, hold.remedy),
            Cause::LimitReached { .. } => annotations.push(MAX_UNAVAILABLE),
            Cause::CannotChoosePods { annotations: orders } => annotations.extend(orders),
            Cause::Stranded { stranded } => details.stranded = Some(stranded.details()),
            Cause::OutOfTurn { member, .. } | Cause::MemberDown { member, .. } => {
                details.member = Some(member.to_string());
            }
            // The API server has no code for it.
            Cause::EvictionRefused { answer, .. }
                if answer.contains("ValidatingAdmissionPolicy") =>
            {
                details.held_by = Some(HeldBy::AdmissionPolicy);
            }
            _ => {}
        }
        annotations.dedup();
        Self { annotations: annotations.into_iter().map(str::to_owned).collect(), ..details }
    }

    /// Names this Pod, unless one with a fault is named already.
    pub(crate) fn with_pod(self, pod: Option<&PodProblem>) -> Self {
        let Some(pod) = pod.filter(|_| self.fault.is_none()) else { return self };
        let name = Some(pod.name().to_owned()).filter(|name| !name.is_empty());
        Self { pod: name, fault: pod.fault(), ..self }
    }
}

/// The annotation that a remedy raises or removes.
fn annotation(remedy: Remedy) -> Option<&'static str> {
    match remedy {
        Remedy::FixPodOrRaiseLimit | Remedy::FixNodesOrRaiseLimit => Some(MAX_UNAVAILABLE),
        Remedy::LabelOrRemoveUpdateBy | Remedy::AllowNodesOrRemoveUpdateBy => Some(UPDATE_BY),
        _ => remedy.lifts(),
    }
}
