//! The `PodSpec` of a cluster: the service's own keys, then each `pod_spec` that applies.

use serde_json::{Value, json};

use super::merge::{CONTAINER_LISTS, merge};
use super::mistakes::Mistakes;
use super::render::without_nulls;
use super::{ServiceSpec, StageSpec};

/// A cluster's `PodSpec`. Images are as the file names them.
#[derive(Debug, Clone, PartialEq)]
pub struct PodSpecs {
    /// From `containers`, `volumes` and `service_account` alone.
    pub base: Value,
    /// With the `pod_spec` of the service, the stage and the cluster.
    pub merged: Value,
}

impl ServiceSpec {
    pub fn pod_specs(&self, stage: &StageSpec, cluster: &str) -> PodSpecs {
        let base = self.base_pod();
        let mut merged = base.clone();
        let of_cluster = stage.cluster_overrides.get(cluster).and_then(|it| it.pod_spec.as_ref());
        for patch in self.pod_spec.iter().chain(&stage.pod_spec).chain(of_cluster) {
            // `parse` has refused a file with mistakes.
            merge(&mut merged, patch, "", &mut Mistakes::default());
        }
        PodSpecs { base, merged }
    }

    pub(crate) fn base_pod(&self) -> Value {
        let containers = self.containers.iter().map(|spec| {
            let mut container = json!(spec);
            container["name"] = spec.name().into();
            container
        });
        without_nulls(json!({
            "containers": containers.collect::<Value>(),
            "serviceAccountName": self.service_account,
            "volumes": self.volumes,
        }))
    }

    /// Every `pod_spec` of the service, its stages and their clusters.
    pub(crate) fn patches(&self) -> impl Iterator<Item = &Value> {
        let of_stages = self.stages.values().flat_map(|stage| {
            let of_clusters = stage.cluster_overrides.values().flat_map(|it| &it.pod_spec);
            stage.pod_spec.iter().chain(of_clusters)
        });
        self.pod_spec.iter().chain(of_stages)
    }

    /// Every image that the service names, in any stage or cluster.
    pub(crate) fn images(&self) -> impl Iterator<Item = &str> {
        let patched = self.patches().flat_map(containers);
        let own = self.containers.iter().map(|it| it.image.as_str());
        own.chain(patched.filter_map(|(_, _, container)| container["image"].as_str()))
    }
}

/// The containers and init containers of a `PodSpec` or a patch, each with its list and index.
pub(crate) fn containers(pod: &Value) -> impl Iterator<Item = (&'static str, usize, &Value)> {
    CONTAINER_LISTS
        .into_iter()
        .flat_map(|list| entries(&pod[list]).map(move |(index, it)| (list, index, it)))
}

/// The entries of a list that may be absent, with their indexes.
pub(crate) fn entries(list: &Value) -> impl DoubleEndedIterator<Item = (usize, &Value)> {
    list.as_array().map_or(&[][..], Vec::as_slice).iter().enumerate()
}
