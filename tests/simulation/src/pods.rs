//! What Pods and their budget say in the cluster's store.

use simcluster::behaviour::View;
use simcluster::json::Value;
use simcluster::object::{Collection, Key, Object, PODS, STATEFULSETS};

/// The namespace that simulations run in.
pub const NAMESPACE: &str = "default";
/// The name of the rollout, its workload and its budget.
pub const NAME: &str = "web";
/// Where Rollouts are stored.
pub const ROLLOUTS: Collection = Collection::known("rollouts.kruise.io", "rollouts");
/// Where BatchReleases are stored.
pub const RELEASES: Collection = Collection::known("rollouts.kruise.io", "batchreleases");
/// Where StatefulsetRollouts are stored.
pub const STATEFULSET_ROLLOUTS: Collection =
    Collection::known("bedrock.operator.slack.com", "statefulsetrollouts");

/// The Rollout or StatefulsetRollout of the run.
pub fn rollout(view: &impl View) -> Option<&Object> {
    let mut collections = [ROLLOUTS, STATEFULSET_ROLLOUTS].into_iter();
    collections.find_map(|it| view.get(&Key::new(it, NAMESPACE, NAME)))
}

/// The Pods of the run's StatefulSet.
pub(crate) fn of_statefulset(view: &impl View) -> Vec<Object> {
    let set = view.get(&Key::new(STATEFULSETS, NAMESPACE, NAME));
    let uid = set.and_then(|set| set["metadata"]["uid"].as_str()).unwrap_or("none");
    view.controlled_by(&PODS, uid).cloned().collect()
}

/// Ready and not terminating.
pub fn is_ready(pod: &Value) -> bool {
    let conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
    let mut ready = conditions.filter(|it| it["type"] == "Ready" && it["status"] == "True");
    ready.next().is_some() && is_live(pod)
}

/// Not terminating.
pub fn is_live(pod: &Value) -> bool {
    pod["metadata"]["deletionTimestamp"].is_null()
}

/// The number at the end of its name.
pub fn ordinal(pod: &Value) -> u32 {
    let name = pod["metadata"]["name"].as_str().unwrap_or_default();
    name.rsplit('-').next().and_then(|n| n.parse().ok()).unwrap_or(u32::MAX)
}

/// How many.
pub fn count<'a>(pods: impl Iterator<Item = &'a Object>) -> u32 {
    u32::try_from(pods.count()).expect("few Pods")
}

/// A field that is a number of Pods; 0 where there is none.
pub fn number(value: &Value) -> u32 {
    value.as_u64().and_then(|n| u32::try_from(n).ok()).unwrap_or(0)
}

/// How many of these a budget counts as healthy.
pub fn healthy(pods: &[Object]) -> u32 {
    count(pods.iter().filter(|pod| is_ready(pod)))
}

/// How many of so many Pods the budget wants healthy, when its controller has caught up.
pub fn desired_healthy(budget: &Value, replicas: u32) -> Option<u32> {
    let status = &budget["status"];
    let current = status["observedGeneration"] == budget["metadata"]["generation"]
        && number(&status["expectedPods"]) == replicas;
    current.then(|| number(&status["desiredHealthy"]))
}

/// The one of this name.
pub fn named<'a>(pods: &'a [Object], name: &str) -> Option<&'a Value> {
    pods.iter().find(|pod| pod["metadata"]["name"] == name).map(|pod| &**pod)
}

/// The name of the Pod that a request takes away, if it does.
pub fn removed_pod<'a>(method: &str, path: &[&'a str]) -> Option<&'a str> {
    match (method, path) {
        ("POST", [.., "pods", name, "eviction"]) | ("DELETE", [.., "pods", name]) => Some(*name),
        _ => None,
    }
}

/// The image of a Pod's spec.
pub fn image(spec: &Value) -> &str {
    spec["containers"][0]["image"].as_str().unwrap_or_default()
}
