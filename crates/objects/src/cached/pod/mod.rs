//! Cached Pods, decoded straight into the engine's type so that a full Pod is never stored.

mod decode;
#[cfg(test)]
mod tests;

use engine::front::batch_release::PodMarks;
use engine::world::{Pod, PodFields};
use jiff::Timestamp;
use serde::Deserialize;

use super::meta::Owner;
use crate::key::Key;
use crate::labels::Labels;
use crate::source::{Source, Watched};

/// A Pod and its controller.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(from = "decode::Raw")]
pub struct CachedPod {
    /// Its namespace and name.
    pub key: Key,
    /// The controller owner reference, if any.
    pub owner: Option<Owner>,
    /// The Pod as the engine sees it.
    pub pod: Pod,
    /// All its labels.
    pub labels: Labels,
    /// Its batch release labels.
    pub marks: PodMarks,
    /// Its annotation `controller.kubernetes.io/pod-deletion-cost`.
    pub cost: Option<i32>,
    /// The `controller-revision-hash` label of a Deployment's Pod. OpenKruise sets it, but it is
    /// not that Pod's revision.
    pub aliases: String,
    /// Its address in the other IP family, in a dual-stack cluster.
    pub second_ip: Option<Box<str>>,
    /// The address of its node.
    pub host_ip: Option<Box<str>>,
    /// When the last of its running containers started.
    pub started: Option<Timestamp>,
}

impl CachedPod {
    /// The API endpoint to list and watch.
    pub const SOURCE: Source = Source::of("pods", &["/api/v1"]);

    /// Whether a Service that selects it sends it requests.
    pub fn is_serving(&self) -> bool {
        self.pod.is_up()
    }

    /// When a check's warm-up begins. A container can be replaced in place while its Pod stays ready.
    pub fn serving_since(&self) -> Option<Timestamp> {
        self.pod.ready_since.and(self.pod.ready_since.max(self.started))
    }
}

impl Watched for CachedPod {
    fn resource_version(&self) -> &str {
        &self.pod.resource_version
    }
}

impl CachedPod {
    /// Whether `other` is equal in every field that affects a decision.
    pub fn is_equivalent(&self, other: &Self) -> bool {
        let same_version = PodFields {
            resource_version: other.pod.resource_version.clone(),
            ..(*self.pod).clone()
        };
        (&self.owner, &self.marks, self.cost, &self.aliases)
            == (&other.owner, &other.marks, other.cost, &other.aliases)
            && (&self.second_ip, &self.host_ip) == (&other.second_ip, &other.host_ip)
            && self.labels == other.labels
            && same_version == *other.pod
    }
}
