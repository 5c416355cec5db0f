//! `status.details`, which all three resources share.

use engine::explain::{BatchDetails, Details, HeldBy, PodFault, StatusDetails, StrandedDetails};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::narrow;

/// What the messages of this status say, for programs.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct StoredDetails {
    /// A hash of those messages. An older operator changes them and leaves the details behind.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub messages_hash: String,

    /// The Pod that is waited for.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub pod: Option<String>,

    /// Why it cannot start: ImageUnavailable, Misconfigured, Crashing, Unschedulable or NotCreated.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub pod_fault: Option<String>,

    /// The annotations for pace and order that hold the rollout.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub annotations: Vec<String>,

    /// Where to lift the hold: Budget, Annotation, Workload or AdmissionPolicy.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub held_by: Option<String>,

    /// The member of the group that is waited for.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub member: Option<String>,

    /// How many Pods are down because of Nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "i64")]
    pub stranded_replicas: Option<i64>,

    /// The first few of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stranded_pods: Vec<String>,

    /// Of a Rollout: the step that its BatchRelease works on.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "i64")]
    pub step: Option<i64>,

    /// Whether that step has its Pods.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub step_ready: bool,

    /// Why it does not, and any surplus.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub step_message: Option<String>,
}

impl StoredDetails {
    /// The details to store beside `messages`.
    pub(crate) fn write(details: &StatusDetails, messages: &[&str]) -> Option<Box<Self>> {
        let Details { pod, fault, annotations, held_by, member, stranded, batch } =
            *details.0.clone()?;
        Some(Box::new(Self {
            messages_hash: hash(messages),
            pod,
            pod_fault: fault.map(|it| it.name().to_owned()),
            annotations,
            held_by: held_by.map(|it| it.name().to_owned()),
            member,
            stranded_replicas: stranded.as_ref().map(|it| it.count.into()),
            stranded_pods: stranded.map(|it| it.pods).unwrap_or_default(),
            step: batch.as_ref().map(|it| it.step.into()),
            step_ready: batch.as_ref().is_some_and(|it| it.ready),
            step_message: batch.and_then(|it| it.message),
        }))
    }

    /// The stored details, if they are those of `messages`.
    pub(crate) fn read(stored: Option<&Self>, messages: &[&str]) -> StatusDetails {
        let current = stored.filter(|it| it.messages_hash == hash(messages));
        StatusDetails(current.cloned().map(|it| Box::new(it.into_engine())))
    }

    fn into_engine(self) -> Details {
        let (pods, ready, message) = (self.stranded_pods, self.step_ready, self.step_message);
        Details {
            pod: self.pod,
            fault: self.pod_fault.as_deref().and_then(PodFault::of),
            annotations: self.annotations,
            held_by: self.held_by.as_deref().and_then(HeldBy::of),
            member: self.member,
            stranded: self.stranded_replicas.map(|it| StrandedDetails { count: narrow(it), pods }),
            batch: self.step.map(|it| BatchDetails { step: narrow(it), ready, message }),
        }
    }
}

/// FNV-1a, which is cheap enough for every read of a status.
fn hash(messages: &[&str]) -> String {
    let mix = |hash: u32, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    format!("h{:08x}", messages.concat().bytes().fold(0x811c_9dc5, mix))
}
