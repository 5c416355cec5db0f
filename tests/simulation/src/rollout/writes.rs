//! The promises about a release in batches, for each write of the operator.

use simcluster::json::Value;

use super::kind::HeldBy;
use super::snapshot::{Snapshot, size};
use crate::pods::removed_pod;
use crate::recorder::{AfterWrite, RequestRecorder};

/// Takes a snapshot before a write, and returns the check to run after it.
pub fn check_write(recorder: &RequestRecorder, method: &str, path: &str) -> Option<AfterWrite> {
    let write = Write::of(method, path)?;
    let before = Snapshot::read(&recorder.server);
    Some(Box::new(move |recorder| {
        violations(recorder, &write, &before, &Snapshot::read(&recorder.server))
    }))
}

/// What says how many Pods run a template.
const MOVED: [&str; 5] = ["deployments", "statefulsets", "daemonsets", "clonesets", "replicasets"];

enum Write {
    /// A Pod is evicted or deleted.
    Evict(String),
    /// Something that says how many Pods may run the template is written.
    Move(String),
}

impl Write {
    fn of(method: &str, path: &str) -> Option<Self> {
        let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
        if let Some(name) = removed_pod(method, &parts) {
            return Some(Self::Evict(name.to_owned()));
        }
        match (method, parts.as_slice()) {
            ("PATCH" | "PUT", [.., kind, name]) if MOVED.contains(kind) => {
                Some(Self::Move(format!("{kind}/{name}")))
            }
            ("POST", [.., "replicasets"]) => Some(Self::Move("a new ReplicaSet".to_owned())),
            _ => None,
        }
    }
}

fn violations(
    recorder: &RequestRecorder,
    write: &Write,
    before: &Snapshot,
    after: &Snapshot,
) -> Vec<String> {
    let mut broken = Vec::new();
    let what = match write {
        Write::Evict(name) => {
            let counts = (after.healthy(), after.desired_healthy());
            let Some(short) = recorder.note_eviction(before.pod(name), name, counts) else {
                return broken;
            };
            broken.extend(short);
            name
        }
        Write::Move(what) if after.has_window() => {
            broken.extend(window(recorder, what, before, after));
            what
        }
        Write::Move(what) => {
            broken.extend(bounds(what, before, after));
            broken.extend(slice(recorder, what, before, after));
            what
        }
    };
    broken.extend(check_target(recorder, what, before, after));
    broken
}

/// What a workload's own controller may replace, asking no budget: no more than the budget lets go.
fn slice(
    recorder: &RequestRecorder,
    what: &str,
    before: &Snapshot,
    after: &Snapshot,
) -> Option<String> {
    let exposed = after.exposed();
    if exposed <= before.exposed() || !before.is_in_release() || !recorder.is_undisturbed() {
        return None;
    }
    let desired = after.desired_healthy()?;
    let left = after.healthy().saturating_sub(exposed);
    (left < desired)
        .then(|| format!("budget: {exposed} Pods opened by {what}, {left} left, {desired} wanted"))
}

/// The step, and the pause.
fn check_target(
    recorder: &RequestRecorder,
    what: &str,
    before: &Snapshot,
    after: &Snapshot,
) -> Vec<String> {
    let mut broken = Vec::new();
    // After the write of an automatic rollback, the stable Pods would count as moved.
    let replaced = before.replicas() != after.replicas() || before.image() != after.image();
    if !before.is_observed() || !before.is_in_release() || replaced || !recorder.is_undisturbed() {
        return broken;
    }
    let (moved, target) = (after.moved(), after.target());
    if moved <= before.moved() {
        return broken;
    }
    if before.rollout["spec"]["strategy"]["paused"] == true {
        broken.push(format!("pause: {what} moved Pods in a pause: {} to {moved}", before.moved()));
    }
    if moved > target {
        broken.push(format!("target: {moved} Pods moved, {target} asked for, by {what}"));
    }
    broken
}

/// Under the MinReadySeconds strategy: the window widens only within the step, outside a pause, and by the
/// user's `maxUnavailable` beyond the ready Pods. Reverting keeps as many Pods ready.
fn window(
    recorder: &RequestRecorder,
    what: &str,
    before: &Snapshot,
    after: &Snapshot,
) -> Option<String> {
    if !before.is_observed() || !before.is_in_release() || !recorder.is_undisturbed() {
        return None;
    }
    let (surge, unavailable) = limits(after);
    let (left, least) = (after.ready_when_scaled(), after.replicas().saturating_sub(unavailable));
    if left < least.min(before.ready_when_scaled()) {
        return Some(format!("ready: {left} Pods are left, {least} have to be, by {what}"));
    }
    let open = |snapshot: &Snapshot| {
        size(&snapshot.workload["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"])
            .of_rounded_down(snapshot.replicas())
    };
    let paused = before.rollout["spec"]["strategy"]["paused"] == true;
    let widest = if paused { 0 } else { after.target().min(after.ready() + unavailable) };
    let widest = widest.max(open(before)).max((surge == 0).into());
    (open(after) > widest)
        .then(|| format!("window: {} Pods, {widest} may be, by {what}", open(after)))
}

/// Of a Deployment: `maxSurge` and `maxUnavailable`.
fn bounds(what: &str, before: &Snapshot, after: &Snapshot) -> Vec<String> {
    let mut broken = Vec::new();
    if after.kind.held != HeldBy::Sizes || !before.is_in_release() {
        return broken;
    }
    let replicas = after.replicas();
    let (surge, unavailable) = limits(after);
    // With only one ReplicaSet that has Pods, its own controller would keep it at all of them, paused or not:
    // the first new Pod comes before an old one goes.
    // So does the first stable Pod on the way back.
    let active = |snapshot: &Snapshot| {
        snapshot.sets.iter().filter(|set| set["spec"]["replicas"] != 0).count()
    };
    let surge = surge.max(u32::from(active(after) > active(before)));
    let (most, least) = (replicas + surge, replicas.saturating_sub(unavailable));
    if after.requested() > most && after.requested() > before.requested() {
        broken
            .push(format!("surge: {} Pods asked for, {most} may be, by {what}", after.requested()));
    }
    if after.available_when_scaled() < least
        && after.available_when_scaled() < before.available_when_scaled()
    {
        broken.push(format!(
            "available: {} Pods are left, {least} have to be, by {what}",
            after.available_when_scaled()
        ));
    }
    broken
}

/// `maxSurge` and `maxUnavailable` in Pods, as the user wrote them: in the annotation while a release lasts.
fn limits(snapshot: &Snapshot) -> (u32, u32) {
    let annotations = &snapshot.workload["metadata"]["annotations"];
    let kept = annotations["rollouts.kruise.io/deployment-strategy"].as_str().unwrap_or("null");
    let kept: Value = serde_json::from_str(kept).unwrap_or_default();
    let live = &snapshot.workload["spec"]["strategy"]["rollingUpdate"];
    let rolling = if kept["rollingUpdate"].is_object() { &kept["rollingUpdate"] } else { live };
    let replicas = snapshot.replicas();
    let surge = match size(&rolling["maxSurge"]) {
        engine::quantity::IntOrPercent::Int(pods) => pods,
        percent => percent.of(replicas),
    };
    let saved = annotations["rollouts.kruise.io/original-max-unavailable"].as_str();
    let saved =
        saved.map(|text| serde_json::from_str::<Value>(text).unwrap_or_else(|_| text.into()));
    let unavailable =
        size(saved.as_ref().unwrap_or(&rolling["maxUnavailable"])).of_rounded_down(replicas);
    (surge, if surge == 0 { unavailable.max(1) } else { unavailable })
}
