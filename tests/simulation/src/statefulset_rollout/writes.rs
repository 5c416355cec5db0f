//! The promises about a `StatefulsetRollout`, for each write of the operator.

use super::outages;
use super::snapshot::Snapshot;
use crate::pods::{NAME, removed_pod};
use crate::recorder::{AfterWrite, RequestRecorder};

/// Takes a snapshot before a write, and returns the check to run after it.
pub fn check_write(recorder: &RequestRecorder, method: &str, path: &str) -> Option<AfterWrite> {
    let write = Write::of(method, path)?;
    let before = Snapshot::read(&recorder.server);
    Some(Box::new(move |recorder| {
        violations(recorder, &write, &before, &Snapshot::read(&recorder.server))
    }))
}

fn violations(
    recorder: &RequestRecorder,
    write: &Write,
    before: &Snapshot,
    after: &Snapshot,
) -> Vec<String> {
    let mut broken = Vec::new();
    match write {
        Write::Evict(name) => {
            let counts = (after.healthy(), after.desired_healthy());
            let Some(short) = recorder.note_eviction(before.pod(name), name, counts) else {
                return broken;
            };
            broken.extend(short);
            broken.extend(check_target(recorder, name, before, after));
        }
        Write::Set => {
            let opened = after.open() > before.open();
            let room =
                before.desired_healthy().map(|desired| before.healthy().saturating_sub(desired));
            if opened && room.is_some_and(|room| after.open() > room) {
                broken.push(format!(
                    "budget: {} ready Pods opened with room for {room:?}",
                    after.open()
                ));
            }
            if after.moved() > before.moved() && after.set["metadata"]["generation"] != 1 {
                // Scaling is applied in a pause too, and new Pods come as they come.
                let of = |snapshot: &Snapshot, field: &str| snapshot.set["spec"][field].clone();
                let same = ["template", "replicas"].iter().all(|f| of(before, f) == of(after, f));
                if same {
                    broken.extend(check_target(recorder, "a partition", before, after));
                }
            }
        }
        Write::Status => {
            broken.extend(check_done(recorder, before, after));
            recorder.recording().results.extend(outages::result(&after.rollout["status"]));
        }
    }
    broken
}

/// The target and the pause.
fn check_target(
    recorder: &RequestRecorder,
    what: &str,
    before: &Snapshot,
    after: &Snapshot,
) -> Vec<String> {
    let mut broken = Vec::new();
    if !before.is_observed() {
        return broken;
    }
    if before.rollout["spec"]["pauseRequested"] == true {
        let set = |snapshot: &Snapshot| {
            let spec = &snapshot.set["spec"];
            let (moved, all) = (snapshot.moved(), snapshot.pods.len());
            format!("{} of {} {moved}/{all}", spec["updateStrategy"], spec["replicas"])
        };
        broken.push(format!(
            "pause: {what} was disturbed in a pause: {} to {}",
            set(before),
            set(after)
        ));
    }
    let (moved, target) = (after.moved(), after.allowed());
    if recorder.is_undisturbed() && moved > target && moved > before.moved() {
        broken.push(format!("target: {moved} Pods moved, {target} asked for, by {what}"));
    }
    broken
}

fn check_done(recorder: &RequestRecorder, before: &Snapshot, after: &Snapshot) -> Option<String> {
    let turned = after.phase() == "RolloutDone" && before.phase() != "RolloutDone";
    if !turned || !after.is_observed() || !recorder.is_undisturbed() {
        return None;
    }
    let (good, target) = (after.good(), after.target());
    (good < target).then(|| format!("truth: RolloutDone with {good} good Pods of {target}"))
}

enum Write {
    Evict(String),
    Set,
    Status,
}

impl Write {
    fn of(method: &str, path: &str) -> Option<Self> {
        let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
        if let Some(name) = removed_pod(method, &parts) {
            return Some(Self::Evict(name.to_owned()));
        }
        match (method, parts.as_slice()) {
            ("PATCH", [.., "statefulsets", NAME]) => Some(Self::Set),
            ("PUT" | "PATCH", [.., "statefulsetrollouts", NAME, "status"]) => Some(Self::Status),
            _ => None,
        }
    }
}
